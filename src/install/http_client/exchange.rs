//! Requests of any method, whose caller checks the status.

use super::{HttpClient, REDIRECTS, RequestError, RetryBudget, Retryable, host, is_safe, refused};
use crate::tokens::{Credential, CredentialScope};
use reqwest::Method;
use reqwest::blocking::Response;
use reqwest::header::{HeaderMap, LOCATION};
use std::io::Read;
use std::time::Duration;
use url::Url;

/// The largest reply that is read, in bytes.
const LARGEST_REPLY: u64 = 1 << 30;

/// The largest reply that does not state its length, and so may be endless.
const LARGEST_STREAM: u64 = 256 << 20;

/// The time that a server gets to receive and to store a body.
const WRITE_TIMEOUT: Duration = Duration::from_secs(300);

/// A request.
pub(crate) struct HttpRequest<'a> {
    pub(crate) method: Method,
    pub(crate) url: Url,
    pub(crate) credential_scope: CredentialScope<'a>,
    /// They may hold a login, so they are not sent on to another host.
    pub(crate) headers: HeaderMap,
    pub(crate) body: Vec<u8>,
    /// The maximum number of retries, unless it is the usual one.
    pub(crate) retries: Option<u32>,
}

impl HttpRequest<'_> {
    /// Returns true if a URL is on the host of the call, at any port.
    fn stays_on_host(&self, url: &Url) -> bool {
        url.host() == self.url.host()
    }
}

/// The answer of a server.
pub(crate) struct HttpResponse {
    pub(crate) status: u16,
    pub(crate) body: Vec<u8>,
    /// True if a redirect has left the login of the call behind.
    pub(crate) has_lost_login: bool,
}

impl HttpClient<'_> {
    /// Makes a call, and repeats it after a failure that may pass. A `GET` follows any redirect,
    /// and another call only those that keep its method.
    pub(crate) fn exchange(&self, call: &HttpRequest<'_>) -> Result<HttpResponse, RequestError> {
        let mut retries = RetryBudget {
            tries: 0,
            most: call.retries,
        };
        loop {
            match self.exchange_once(call) {
                Ok(reply) => return Ok(reply),
                Err(request_error) => self.wait(&mut retries, request_error)?,
            }
        }
    }

    fn exchange_once(&self, call: &HttpRequest<'_>) -> Result<HttpResponse, RequestError> {
        let mut url = call.url.clone();
        for _ in 0..=REDIRECTS {
            let response = self.send(call, &url)?;
            let location = response.headers().get(LOCATION);
            let status = response.status();
            let follows = matches!(status.as_u16(), 307 | 308)
                || call.method == Method::GET && status.is_redirection();
            let Some(next) = location.filter(|_| follows) else {
                return read_reply(call, &url, response);
            };

            let next = next.to_str().ok().and_then(|next| url.join(next).ok());
            url = next
                .filter(|next| is_safe(next) || !is_safe(&url))
                .ok_or_else(|| {
                    RequestError::new(&call.url, "sends on to an address without TLS")
                })?;
        }
        Err(RequestError::new(
            &call.url,
            format!("is more than {REDIRECTS} redirects away"),
        ))
    }

    /// Sends a call to its own URL, or to one that a redirect has named. The path of the latter may
    /// be a secret, so errors have the first.
    fn send(&self, call: &HttpRequest<'_>, url: &Url) -> Result<Response, RequestError> {
        let mut request = self.client.request(call.method.clone(), url.clone());
        if call.stays_on_host(url) {
            request = request.headers(call.headers.clone());
        }
        if !call.body.is_empty() {
            request = request.body(call.body.clone()).timeout(WRITE_TIMEOUT);
        }

        let credential = self.tokens.of(url, call.credential_scope);
        if let Some(Credential::Bearer(token)) =
            credential.map_err(|it| RequestError::new(&call.url, it))?
        {
            request = request.bearer_auth(&token.0);
        }

        let response = request
            .send()
            .map_err(|error| RequestError::broken(&call.url, &error.without_url()))?;
        let status = response.status();
        tracing::debug!(host = host(url), method = %call.method, %status, "asked a server");
        Ok(response)
    }
}

fn read_reply(
    call: &HttpRequest<'_>,
    url: &Url,
    response: Response,
) -> Result<HttpResponse, RequestError> {
    let refusal = refused(&call.url, &response, CredentialScope::None, false);
    if refusal.retryable != Retryable::Never {
        return Err(refusal);
    }

    let status = response.status().as_u16();
    let stated = response.content_length();
    let limit = stated.map_or(LARGEST_STREAM, |_| LARGEST_REPLY);
    let too_large =
        || RequestError::new(&call.url, format!("returned more than {} MiB", limit >> 20));
    if stated > Some(limit) {
        return Err(too_large());
    }

    let mut body = Vec::new();
    let read = response.take(limit).read_to_end(&mut body);
    read.map_err(|error| RequestError::broken(&call.url, &error))?;
    if body.len() as u64 == limit {
        return Err(too_large());
    }

    let has_lost_headers = !call.headers.is_empty() && !call.stays_on_host(url);
    Ok(HttpResponse {
        status,
        body,
        has_lost_login: has_lost_headers || url.username() != call.url.username(),
    })
}
