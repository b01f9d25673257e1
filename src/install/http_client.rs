//! The HTTP client. It follows redirects itself, so that a token goes only to its own host. It
//! retries if a server is busy or a connection breaks.

mod exchange;

pub(crate) use exchange::{HttpRequest, HttpResponse};

use crate::Event;
use crate::tokens::{Credential, CredentialScope, Tokens};
use reqwest::StatusCode;
use reqwest::blocking::{Client, Response};
use reqwest::header::{CONTENT_RANGE, DATE, HeaderMap, LOCATION, RANGE, RETRY_AFTER};
use serde::de::DeserializeOwned;
use std::collections::HashMap;
use std::error::Error;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;
use url::{Host, Url};

/// The timeout for connecting, and for each read.
pub(crate) const SILENCE: Duration = Duration::from_secs(30);

/// The name by which pravo introduces itself to registries.
pub(crate) const USER_AGENT: &str = concat!("pravo/", env!("CARGO_PKG_VERSION"));
/// The maximum number of redirects.
const REDIRECTS: usize = 5;
/// The largest document that is read, in bytes.
const DOCUMENT: u64 = 16 << 20;
/// The largest archive that is read, in bytes.
const ARCHIVE: u64 = 4 << 30;
/// The maximum number of retries after a broken connection, and for a busy server.
const TRIES: (u32, u32) = (2, 4);
/// The longest that a server may ask to wait.
const LONGEST: Duration = Duration::from_secs(120);

/// A connection to servers.
pub(crate) struct HttpClient<'a> {
    client: Client,
    tokens: Tokens,
    /// The pause before the first retry. Each later one is twice as long.
    pause: Duration,
    listener: &'a dyn Fn(Event<'_>),
    /// The documents that were read, by their addresses, if each is asked for only once.
    documents: Option<Mutex<HashMap<Url, Document>>>,
}

/// The address that has answered, the headers and the body.
type Document = (Url, HeaderMap, Vec<u8>);

/// The error of a request.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{address} {problem}")]
pub struct RequestError {
    /// The address, without what may be secret in it.
    pub(crate) address: String,
    /// The status of the answer, if there was one.
    pub(crate) status: Option<u16>,
    /// The problem, as the end of a sentence that begins with the URL.
    problem: String,
    retryable: Retryable,
}

/// Says if a request is worth retrying.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Retryable {
    /// The answer would be the same.
    Never,
    /// The connection failed.
    Broken,
    /// The server is busy, and may have said how long to wait.
    Busy(Option<Duration>),
}

impl RequestError {
    /// Creates an error about the response from a URL.
    pub(crate) fn new(url: &Url, problem: impl Into<String>) -> Self {
        Self {
            address: shown(url),
            status: None,
            problem: problem.into(),
            retryable: Retryable::Never,
        }
    }

    /// Creates an error about an invalid URL.
    pub(crate) fn text(address: &str, problem: &str) -> Self {
        Self {
            address: format!("{address:?}"),
            status: None,
            problem: problem.into(),
            retryable: Retryable::Never,
        }
    }

    /// Replaces the description of the problem.
    pub(crate) fn but(self, problem: String) -> Self {
        Self { problem, ..self }
    }

    fn broken(url: &Url, error: &(dyn Error + 'static)) -> Self {
        Self {
            retryable: Retryable::Broken,
            ..Self::new(url, format!("can't be read: {}", innermost(error)))
        }
    }

    /// Returns true if the server says that there is no such thing.
    pub(crate) fn is_absent(&self) -> bool {
        matches!(self.status, Some(404 | 410))
    }
}

/// Returns an address without a query, which may hold a signature, and without names and passwords.
pub(crate) fn shown(url: &Url) -> String {
    let host = host(url).unwrap_or_default();
    format!("{}://{host}{}", url.scheme(), url.path())
}

/// Returns the text of an error's innermost cause, which says more than the outer ones.
pub(crate) fn innermost(error: &(dyn Error + 'static)) -> String {
    let mut error = error;
    while let Some(source) = error.source() {
        error = source;
    }
    error.to_string()
}

/// The retries that a request has used.
#[derive(Default)]
struct RetryBudget {
    tries: u32,
    /// The maximum, unless the kind of failure decides that.
    most: Option<u32>,
}

impl<'a> HttpClient<'a> {
    /// A connection that sends these tokens. `pause` is the first wait before a repetition.
    ///
    /// # Errors
    /// Fails if the system has no usable certificates.
    pub(crate) fn new(
        tokens: Tokens,
        options: &crate::Options,
        listener: &'a dyn Fn(Event<'_>),
    ) -> Result<Self, String> {
        let wrong = |error: reqwest::Error| format!("could not connect: {}", innermost(&error));
        let mut builder = Client::builder()
            .user_agent(USER_AGENT)
            .redirect(reqwest::redirect::Policy::none())
            .connect_timeout(SILENCE)
            .timeout(SILENCE);
        if let Some(proxy) = options.proxy() {
            builder = builder.proxy(proxy);
        }
        for root in &options.roots {
            let certificate = reqwest::Certificate::from_der(root).map_err(wrong)?;
            builder = builder.tls_certs_merge([certificate]);
        }
        Ok(Self {
            client: builder.build().map_err(wrong)?,
            tokens,
            pause: options.pause,
            listener,
            documents: None,
        })
    }

    /// Makes it ask for each document once. A registry may sign each answer anew, so that two calls
    /// of one module would seem to need two packages.
    pub(crate) fn asking_once(self) -> Self {
        Self {
            documents: Some(Mutex::default()),
            ..self
        }
    }

    /// Runs a download with the credentials in `.netrc`. If the server refuses it and a token is
    /// known, it is run again with that. A signed address must not get a token at once.
    pub(crate) fn with_either_login<T>(
        &self,
        url: &Url,
        token: CredentialScope<'_>,
        mut download: impl FnMut(CredentialScope<'_>) -> Result<T, RequestError>,
    ) -> Result<T, RequestError> {
        match download(CredentialScope::Netrc) {
            Err(RequestError {
                status: Some(401 | 403 | 404),
                ..
            }) if matches!(self.tokens.of(url, token), Ok(Some(_))) => download(token),
            other => other,
        }
    }

    /// Emits an event.
    pub(crate) fn emit(&self, event: Event<'_>) {
        (self.listener)(event);
    }

    /// Reads a document of JSON. Returns as well the address that it came from in the end: what the
    /// document names is relative to that.
    pub(crate) fn json<T: DeserializeOwned>(
        &self,
        url: &Url,
        credential_scope: CredentialScope<'_>,
    ) -> Result<(Url, T), RequestError> {
        let (url, bytes) = self.bytes(url, credential_scope)?;
        let document = serde_json::from_slice(&bytes).map_err(|error| {
            RequestError::new(&url, format!("returned an unexpected response: {error}"))
        })?;
        Ok((url, document))
    }

    /// Reads a document whole.
    pub(crate) fn bytes(
        &self,
        url: &Url,
        credential_scope: CredentialScope<'_>,
    ) -> Result<(Url, Vec<u8>), RequestError> {
        let (url, _, bytes) = self.document(url, credential_scope)?;
        Ok((url, bytes))
    }

    /// Like [`HttpClient::bytes`], with the headers of the response.
    pub(crate) fn document(
        &self,
        url: &Url,
        credential_scope: CredentialScope<'_>,
    ) -> Result<Document, RequestError> {
        let Some(documents) = &self.documents else {
            return self.request_document(url, credential_scope);
        };

        let mut documents = documents.lock().unwrap_or_else(PoisonError::into_inner);
        if !documents.contains_key(url) {
            documents.insert(url.clone(), self.request_document(url, credential_scope)?);
        }
        Ok(documents[url].clone())
    }

    fn request_document(
        &self,
        url: &Url,
        credential_scope: CredentialScope<'_>,
    ) -> Result<Document, RequestError> {
        let read = || {
            let (url, response) = self.open(url, credential_scope, HeaderMap::new())?;
            let headers = response.headers().clone();
            let mut bytes = Vec::new();
            let read = response.take(DOCUMENT + 1).read_to_end(&mut bytes);
            read.map_err(|error| RequestError::broken(&url, &error))?;
            if bytes.len() as u64 > DOCUMENT {
                let limit = DOCUMENT >> 20;
                return Err(RequestError::new(
                    &url,
                    format!("returned more than {limit} MiB"),
                ));
            }
            Ok((url, headers, bytes))
        };
        let mut retries = RetryBudget::default();
        loop {
            match read() {
                Ok(found) => return Ok(found),
                Err(request_error) => self.wait(&mut retries, request_error)?,
            }
        }
    }

    /// Downloads a large file, appending to what `file` already holds. `progress` receives the
    /// bytes so far and the total.
    pub(crate) fn download(
        &self,
        url: &Url,
        credential_scope: CredentialScope<'_>,
        file: &mut File,
        progress: &mut dyn FnMut(u64, Option<u64>),
    ) -> Result<(), RequestError> {
        let mut retries = RetryBudget::default();
        loop {
            let failed =
                |error: io::Error| RequestError::new(url, format!("can't be stored: {error}"));
            let before = file.seek(SeekFrom::End(0)).map_err(failed)?;
            let Err(request_error) = self.piece(url, credential_scope, file, before, progress)
            else {
                return Ok(());
            };
            if file.seek(SeekFrom::End(0)).map_err(failed)? > before {
                retries = RetryBudget::default();
            }
            self.wait(&mut retries, request_error)?;
        }
    }

    /// Continues a download for as long as the connection lasts.
    fn piece(
        &self,
        url: &Url,
        credential_scope: CredentialScope<'_>,
        file: &mut File,
        mut have: u64,
        progress: &mut dyn FnMut(u64, Option<u64>),
    ) -> Result<(), RequestError> {
        let failed = |error: io::Error| RequestError::new(url, format!("can't be stored: {error}"));
        let mut headers = HeaderMap::new();
        if have > 0
            && let Ok(range) = format!("bytes={have}-").parse()
        {
            headers.insert(RANGE, range);
        }
        let (url, mut response) = match self.open(url, credential_scope, headers) {
            Err(request_error) if request_error.status == Some(416) => {
                // The existing bytes are not the start of the server's file.
                file.set_len(0).map_err(failed)?;
                let retryable = Retryable::Broken;
                return Err(RequestError {
                    retryable,
                    ..request_error
                });
            }
            other => other?,
        };
        if start(&response) != Some(have) {
            file.set_len(0).map_err(failed)?;
            have = 0;
        }
        file.seek(SeekFrom::Start(have)).map_err(failed)?;
        let total = response.content_length().map(|rest| have + rest);
        let mut buffer = vec![0; 1 << 16];
        loop {
            if total.unwrap_or(have) > ARCHIVE {
                return Err(RequestError::new(
                    &url,
                    format!("is larger than {} GiB", ARCHIVE >> 30),
                ));
            }
            progress(have, total);
            let read = response.read(&mut buffer);
            let read = read.map_err(|error| RequestError::broken(&url, &error))?;
            if read == 0 {
                return Ok(());
            }
            file.write_all(&buffer[..read]).map_err(failed)?;
            have += read as u64;
        }
    }

    /// Sends one request and follows its redirects. Any status but success is an error.
    fn open(
        &self,
        url: &Url,
        credential_scope: CredentialScope<'_>,
        headers: HeaderMap,
    ) -> Result<(Url, Response), RequestError> {
        let mut url = url.clone();
        for _ in 0..=REDIRECTS {
            let mut request = self.client.get(url.clone()).headers(headers.clone());
            let credential = self.tokens.of(&url, credential_scope);
            let credential = credential.map_err(|problem| RequestError::new(&url, problem))?;
            match &credential {
                Some(Credential::Bearer(token)) => request = request.bearer_auth(&token.0),
                Some(Credential::Basic(user, password)) => {
                    request = request.basic_auth(user, Some(&password.0));
                }
                None => {}
            }
            let response = request
                .send()
                .map_err(|error| RequestError::broken(&url, &error.without_url()))?;
            tracing::debug!(address = shown(&url), status = %response.status(), "asked a server");
            let Some(next) = response
                .headers()
                .get(LOCATION)
                .filter(|_| response.status().is_redirection())
            else {
                return if response.status().is_success() {
                    Ok((url, response))
                } else {
                    Err(refused(
                        &url,
                        &response,
                        credential_scope,
                        credential.is_some(),
                    ))
                };
            };
            let next = next.to_str().ok().and_then(|next| url.join(next).ok());
            // Anything that is read without credentials has a signed checksum, so its transport
            // need not be safe.
            let needs_tls = is_safe(&url) && !matches!(credential_scope, CredentialScope::None);
            let next = next.filter(|next| is_safe(next) || !needs_tls && next.scheme() == "http");
            url =
                next.ok_or_else(|| RequestError::new(&url, "sends on to an address without TLS"))?;
        }
        Err(RequestError::new(
            &url,
            format!("is more than {REDIRECTS} redirects away"),
        ))
    }

    /// Waits before the next try, or gives the fault back where there should be none.
    fn wait(
        &self,
        retries: &mut RetryBudget,
        request_error: RequestError,
    ) -> Result<(), RequestError> {
        let doubled = self.pause * 2u32.pow(retries.tries.min(TRIES.1));
        let (tries, pause) = match request_error.retryable {
            Retryable::Never => return Err(request_error),
            Retryable::Broken => (TRIES.0, doubled),
            Retryable::Busy(asked) => (TRIES.1, asked.unwrap_or(doubled)),
        };
        if pause > LONGEST {
            let problem = format!(
                "{} and asks to wait {} s",
                request_error.problem,
                pause.as_secs()
            );
            return Err(RequestError {
                problem,
                ..request_error
            });
        }
        if retries.tries >= retries.most.unwrap_or(tries) {
            return Err(request_error);
        }
        retries.tries += 1;
        self.emit(Event::Waiting {
            why: &request_error.to_string(),
            pause,
        });
        std::thread::sleep(pause);
        Ok(())
    }
}

/// Returns the host of an address, with its port where that is not the usual one.
pub(crate) fn host(url: &Url) -> Option<String> {
    let name = url.host_str()?;
    Some(match url.port() {
        Some(port) => format!("{name}:{port}"),
        None => name.to_owned(),
    })
}

/// Returns true if a URL can't be tampered with in transit, because it uses TLS or is on this
/// machine.
pub(crate) fn is_safe(url: &Url) -> bool {
    url.scheme() == "https" || (url.scheme() == "http" && is_here(url))
}

/// Returns true if a URL is on this machine.
pub(crate) fn is_here(url: &Url) -> bool {
    match url.host() {
        Some(Host::Domain(name)) => name == "localhost",
        Some(Host::Ipv4(address)) => address.is_loopback(),
        Some(Host::Ipv6(address)) => address.is_loopback(),
        None => false,
    }
}

/// Returns the offset in the file at which a response begins.
fn start(response: &Response) -> Option<u64> {
    if response.status() != StatusCode::PARTIAL_CONTENT {
        return None;
    }
    let range = response.headers().get(CONTENT_RANGE)?.to_str().ok()?;
    range
        .strip_prefix("bytes ")?
        .split('-')
        .next()?
        .parse()
        .ok()
}

/// Builds the error for an unsuccessful status.
fn refused(
    url: &Url,
    response: &Response,
    credential_scope: CredentialScope<'_>,
    known: bool,
) -> RequestError {
    let status = response.status();
    let retryable = match status.as_u16() {
        429 | 503 => Retryable::Busy(retry_after(response.headers())),
        408 | 500..=599 => Retryable::Busy(None),
        _ => Retryable::Never,
    };
    let host = match credential_scope {
        CredentialScope::Registry { host, service } if service.origin() == url.origin() => {
            host.to_owned()
        }
        _ => host(url).unwrap_or_default(),
    };
    let advice = match (status.as_u16(), credential_scope, known) {
        (401 | 403, CredentialScope::None, _) => String::new(),
        (401 | 403, CredentialScope::Netrc, true) => {
            format!("; is the login for {host} in .netrc still valid?")
        }
        (401 | 403, CredentialScope::Netrc, false) => {
            format!("; if it needs credentials, add {host} to .netrc")
        }
        (401 | 403, _, true) => format!("; is the token for {host} still valid?"),
        (401 | 403, _, false) => format!(
            "; no token is known for {host}: write a block credentials \"{host}\" into the CLI \
             configuration"
        ),
        _ => String::new(),
    };
    RequestError {
        address: shown(url),
        status: Some(status.as_u16()),
        problem: format!("answered {status}{advice}"),
        retryable,
    }
}

/// Returns the wait that `Retry-After` asks for.
fn retry_after(headers: &HeaderMap) -> Option<Duration> {
    let text = headers.get(RETRY_AFTER)?.to_str().ok()?;
    if let Ok(seconds) = text.trim().parse() {
        return Some(Duration::from_secs(seconds));
    }
    let time = |text: &str| Some(jiff::fmt::rfc2822::parse(text).ok()?.timestamp());
    let now = time(headers.get(DATE)?.to_str().ok()?)?;
    let seconds = time(text)?.as_second() - now.as_second();
    Some(Duration::from_secs(u64::try_from(seconds).unwrap_or(0)))
}
