//! Requests of any method, whose caller judges the status.

use super::{Again, Fault, Patience, REDIRECTS, Web, host, is_safe, refused};
use crate::tokens::{Credential, Login};
use reqwest::Method;
use reqwest::blocking::Response;
use reqwest::header::{HeaderMap, LOCATION};
use std::io::Read;
use url::Url;

/// The largest reply that is read, in bytes.
const LARGEST_REPLY: u64 = 1 << 30;

/// A request.
pub(crate) struct Call<'a> {
    pub(crate) method: Method,
    pub(crate) url: Url,
    pub(crate) login: Login<'a>,
    /// They may hold a login, so they are not sent on to another host.
    pub(crate) headers: HeaderMap,
    pub(crate) body: Vec<u8>,
}

/// The answer of a server.
pub(crate) struct Reply {
    pub(crate) status: u16,
    pub(crate) body: Vec<u8>,
}

impl Web<'_> {
    /// Makes a call. Only a `GET` follows redirects, and is repeated after a failure that may pass.
    /// Any other call is repeated only if the server has limited its rate.
    pub(crate) fn exchange(&self, call: &Call<'_>) -> Result<Reply, Fault> {
        let mut patience = Patience::default();
        loop {
            match self.exchange_once(call) {
                Err(fault) if call.method == Method::GET || fault.status == Some(429) => {
                    self.wait(&mut patience, fault)?;
                }
                result => return result,
            }
        }
    }

    fn exchange_once(&self, call: &Call<'_>) -> Result<Reply, Fault> {
        let mut url = call.url.clone();
        for _ in 0..=REDIRECTS {
            let response = self.send(call, &url)?;
            let location = response.headers().get(LOCATION);
            let follows = call.method == Method::GET && response.status().is_redirection();
            let Some(next) = location.filter(|_| follows) else {
                return read_reply(call, response);
            };

            let next = next.to_str().ok().and_then(|next| url.join(next).ok());
            url = next
                .filter(|next| is_safe(next) || !is_safe(&url))
                .ok_or_else(|| Fault::new(&call.url, "sends on to an address without TLS"))?;
        }
        Err(Fault::new(
            &call.url,
            format!("is more than {REDIRECTS} redirects away"),
        ))
    }

    /// Sends a call to its own URL, or to one that a redirect has named. The path of the latter may
    /// be a secret, so errors have the first.
    fn send(&self, call: &Call<'_>, url: &Url) -> Result<Response, Fault> {
        let mut request = self.client.request(call.method.clone(), url.clone());
        if url.origin() == call.url.origin() {
            request = request.headers(call.headers.clone());
        }
        if !call.body.is_empty() {
            request = request.body(call.body.clone());
        }

        let credential = self.tokens.of(url, call.login);
        if let Some(Credential::Bearer(token)) =
            credential.map_err(|it| Fault::new(&call.url, it))?
        {
            request = request.bearer_auth(&token.0);
        }

        let response = request
            .send()
            .map_err(|error| Fault::broken(&call.url, &error.without_url()))?;
        let status = response.status();
        tracing::debug!(host = host(url), method = %call.method, %status, "asked a server");
        Ok(response)
    }
}

fn read_reply(call: &Call<'_>, response: Response) -> Result<Reply, Fault> {
    let refusal = refused(&call.url, &response, Login::None, false);
    if refusal.again != Again::Never {
        return Err(refusal);
    }

    let status = response.status().as_u16();
    let mut body = Vec::new();
    let read = response.take(LARGEST_REPLY + 1).read_to_end(&mut body);
    read.map_err(|error| Fault::broken(&call.url, &error))?;
    if body.len() as u64 > LARGEST_REPLY {
        return Err(Fault::new(&call.url, "returned more than 1 GiB"));
    }
    Ok(Reply { status, body })
}
