//! The protocol of the backend `http`, which GitLab and others serve.

use super::{Client, ServerError, StateServer, unexpected};
use crate::Options;
use crate::http_client::{HttpRequest, HttpResponse, shown};
use crate::tokens::CredentialScope;
use base64::prelude::{BASE64_STANDARD, Engine};
use md5::{Digest, Md5};
use pravo_model::terraform::LockInfo;
use pravo_provider::find::config::Config;
use reqwest::Method;
use reqwest::header::{AUTHORIZATION, CONTENT_TYPE, HeaderMap, HeaderName, HeaderValue};
use std::collections::BTreeMap;
use url::Url;

const LOGIN_ADVICE: &str = "check username and password, or TF_HTTP_USERNAME and TF_HTTP_PASSWORD";

/// The settings of the backend, by their names there.
pub struct HttpSettings<'a> {
    /// Returns the value of a setting that is a string.
    pub text: &'a dyn Fn(&str) -> Option<String>,
    /// The setting `headers`.
    pub headers: &'a BTreeMap<String, String>,
}

/// A state file behind a URL.
pub struct HttpState {
    client: Client,
    headers: HeaderMap,
    /// The setting `retry_max`.
    retries: Option<u32>,
    update: Endpoint,
    /// The endpoints that take and release the lock, if the backend names both.
    locking: Option<[Endpoint; 2]>,
}

#[derive(Clone)]
struct Endpoint {
    method: Method,
    url: Url,
}

impl HttpState {
    /// Checks the settings. No request is sent yet.
    ///
    /// # Errors
    /// Names a setting that is wrong, without its value.
    pub fn new(options: &Options, settings: &HttpSettings<'_>) -> Result<Self, ServerError> {
        let update = endpoint(settings, "address", "update_method")?;
        let lock = endpoint(settings, "lock_address", "lock_method")?;
        let unlock = endpoint(settings, "unlock_address", "unlock_method")?;
        let retries = (settings.text)("retry_max").map(|it| it.parse());

        Ok(Self {
            client: Client::new(options, options.tokens(&Config::default()))?,
            headers: headers(settings)?,
            retries: retries
                .transpose()
                .map_err(|_| wrong("retry_max", "a whole number"))?,
            update: update.ok_or_else(|| wrong("address", "a URL"))?,
            locking: lock.zip(unlock).map(Into::into),
        })
    }

    /// Returns true if the backend has a lock.
    pub fn has_lock(&self) -> bool {
        self.locking.is_some()
    }

    /// Sends a request, and fails unless its status is one of those `expected`.
    fn send(
        &self,
        to: Endpoint,
        body: String,
        expected: &[u16],
    ) -> Result<HttpResponse, ServerError> {
        let mut headers = self.headers.clone();
        if !body.is_empty() {
            let md5 = BASE64_STANDARD.encode(Md5::digest(&body));
            headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
            headers.extend(
                md5.parse()
                    .ok()
                    .map(|it| (HeaderName::from_static("content-md5"), it)),
            );
        }

        let call = HttpRequest {
            method: to.method,
            url: to.url,
            credential_scope: CredentialScope::None,
            headers,
            body: body.into_bytes(),
            retries: self.retries,
        };
        let response = self.client.exchange(&call)?;
        if expected.contains(&response.status) {
            Ok(response)
        } else {
            Err(unexpected(&call, &response, LOGIN_ADVICE))
        }
    }

    fn locking(&self) -> Result<[Endpoint; 2], ServerError> {
        let missing = || wrong("lock_address and unlock_address", "their URLs");
        self.locking.clone().ok_or_else(missing)
    }
}

impl StateServer for HttpState {
    fn read(&self) -> Result<Option<Vec<u8>>, ServerError> {
        let from = Endpoint {
            method: Method::GET,
            url: self.update.url.clone(),
        };
        let response = self.send(from, String::new(), &[200, 204, 404])?;
        if response.status != 200 && response.has_lost_login {
            return Err(ServerError::Failed(format!(
                "{} sends on to another host, which gets no credentials and shows no state; name that \
                 host in address",
                shown(&self.update.url)
            )));
        }
        Ok((response.status == 200).then_some(response.body))
    }

    fn lock(&self, own: &LockInfo) -> Result<LockInfo, ServerError> {
        let [take, _] = self.locking()?;
        let response = self.send(take, own.to_text(), &[200, 409, 423])?;
        Ok(match response.status {
            200 => own.clone(),
            _ => LockInfo::parse(&response.body),
        })
    }

    fn write(&self, own: &LockInfo, text: &str) -> Result<(), ServerError> {
        let mut to = self.update.clone();
        to.url.query_pairs_mut().append_pair("ID", &own.id);
        self.send(to, text.to_owned(), &[200, 201, 204]).map(drop)
    }

    fn unlock(&self, own: &LockInfo) -> Result<(), ServerError> {
        let [_, release] = self.locking()?;
        let release = || self.send(release.clone(), own.to_text(), &[200]).map(drop);
        let Err(error) = release() else {
            return Ok(());
        };

        // The server may have refused to release the lock twice. Only taking it shows its holder.
        match self.lock(own) {
            Ok(holder) if holder.id == own.id => release(),
            Ok(holder) if !holder.id.is_empty() => Ok(()),
            _ => Err(error),
        }
    }
}

/// Reads the settings of an address and its method. Returns `None` if the address is not set.
fn endpoint(
    settings: &HttpSettings<'_>,
    address: &str,
    method: &str,
) -> Result<Option<Endpoint>, ServerError> {
    let Some(url) = (settings.text)(address) else {
        return Ok(None);
    };
    let url = Url::parse(&url)
        .ok()
        .filter(|it| matches!(it.scheme(), "http" | "https"));
    let verb = (settings.text)(method).unwrap_or_default();

    Ok(Some(Endpoint {
        url: url.ok_or_else(|| wrong(address, "a URL"))?,
        method: verb
            .parse()
            .map_err(|_| wrong(method, "a method of HTTP"))?,
    }))
}

/// Returns the headers of every request, with the credentials.
fn headers(settings: &HttpSettings<'_>) -> Result<HeaderMap, ServerError> {
    let mut all = settings.headers.clone();
    if let Some(user) = (settings.text)("username") {
        let password = (settings.text)("password").unwrap_or_default();
        let credential_scope = BASE64_STANDARD.encode(format!("{user}:{password}"));
        all.insert(
            AUTHORIZATION.to_string(),
            format!("Basic {credential_scope}"),
        );
    }

    let mut headers = HeaderMap::new();
    for (name, value) in all {
        let pair = name
            .parse::<HeaderName>()
            .ok()
            .zip(value.trim().parse::<HeaderValue>().ok());
        let (name, mut value) =
            pair.ok_or_else(|| wrong("headers", "names and values in ASCII"))?;
        value.set_sensitive(true);
        headers.insert(name, value);
    }
    Ok(headers)
}

fn wrong(setting: &str, wanted: &str) -> ServerError {
    ServerError::Failed(format!("{setting}: want {wanted}"))
}
