//! Reads and writes Terraform's state file on a server that keeps one file and one lock.
//!
//! `http` speaks the protocol of that backend, and `workspace` that of `cloud` and `remote`. An
//! answer that a protocol does not document is an error, and never an empty state.

mod http;
mod workspace;

pub use http::{HttpSettings, HttpState};
pub use workspace::{Status, Workspace};

use crate::Options;
use crate::http_client::{HttpClient, HttpRequest, HttpResponse, RequestError, is_here, shown};
use crate::tokens::Tokens;
use pravo_model::terraform::LockInfo;
use url::Url;

/// A state file on a server.
pub trait StateServer {
    /// Returns the file, or `None` if the server says that there is no state.
    ///
    /// # Errors
    /// Fails for any other answer.
    fn read(&self) -> Result<Option<Vec<u8>>, ServerError>;

    /// Takes the lock if it is free, and returns its holder.
    ///
    /// # Errors
    /// Fails if the server refuses.
    fn lock(&self, own: &LockInfo) -> Result<LockInfo, ServerError>;

    /// Replaces the file, under the lock.
    ///
    /// # Errors
    /// Fails if the server refuses.
    fn write(&self, own: &LockInfo, text: &str) -> Result<(), ServerError>;

    /// Writes a text if the file still has the `old` bytes, and returns false otherwise.
    ///
    /// # Errors
    /// Fails if the server refuses.
    fn replace(&self, own: &LockInfo, old: Option<&[u8]>, text: &str) -> Result<bool, ServerError> {
        if self.read()?.as_deref() != old {
            return Ok(false);
        }

        // After a lost answer, a server may refuse to take the same version twice.
        let is_written = || {
            self.read()
                .is_ok_and(|it| it.as_deref() == Some(text.as_bytes()))
        };
        match self.write(own, text) {
            Err(error) if !is_written() => Err(error),
            _ => Ok(true),
        }
    }

    /// Releases the lock, unless it is known to have another holder.
    ///
    /// # Errors
    /// Fails if the server refuses.
    fn unlock(&self, own: &LockInfo) -> Result<(), ServerError>;
}

/// The failure of a request. No text holds a login.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub enum ServerError {
    /// The login is missing, wrong, or lacks a right.
    Denied(String),
    /// Anything else.
    Failed(String),
}

impl From<RequestError> for ServerError {
    fn from(request_error: RequestError) -> Self {
        Self::Failed(request_error.to_string())
    }
}

/// A connection that keeps to `PRAVO_OFFLINE`.
struct Client {
    http_client: HttpClient<'static>,
    is_offline: bool,
}

impl Client {
    fn new(options: &Options, tokens: Tokens) -> Result<Self, ServerError> {
        let http_client = HttpClient::new(tokens, options, &|_| {});
        Ok(Self {
            http_client: http_client.map_err(ServerError::Failed)?,
            is_offline: options.offline,
        })
    }

    fn exchange(&self, call: &HttpRequest<'_>) -> Result<HttpResponse, ServerError> {
        self.refuse_if_offline(&call.url)?;
        Ok(self.http_client.exchange(call)?)
    }

    fn refuse_if_offline(&self, url: &Url) -> Result<(), ServerError> {
        if self.is_offline && !is_here(url) {
            return Err(ServerError::Failed(format!(
                "{} is not asked, since PRAVO_OFFLINE is set",
                shown(url)
            )));
        }
        Ok(())
    }
}

/// Returns the error for a status that a call does not expect. `advice` is for a refused login.
fn unexpected(call: &HttpRequest<'_>, response: &HttpResponse, advice: &str) -> ServerError {
    let text = format!(
        "{} answered {} to {}",
        shown(&call.url),
        response.status,
        call.method
    );
    match response.status {
        401 | 403 => ServerError::Denied(format!("{text}; {advice}")),
        _ => ServerError::Failed(text),
    }
}
