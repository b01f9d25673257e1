//! Reads and writes Terraform's state file on a server that keeps one file and one lock.
//!
//! `http` speaks the protocol of that backend, and `workspace` that of `cloud` and `remote`. An
//! answer that a protocol does not document is an error, and never an empty state.

mod http;
mod workspace;

pub use http::{HttpSettings, HttpState};
pub use workspace::{Status, Workspace};

use crate::Options;
use crate::tokens::Tokens;
use crate::web::{Call, Fault, Reply, Web, is_here, shown};
use std::fmt;
use url::Url;

/// The note on a lock of pravo, by which other commands know that it will soon be free.
const LOCK_REASON: &str = "pravo publishes its state";

/// A state file on a server.
pub trait StateServer {
    /// Returns the file, or `None` if the server says that there is no state.
    ///
    /// # Errors
    /// Fails for any other answer.
    fn read(&self) -> Result<Option<Vec<u8>>, ServerError>;

    /// Takes the lock.
    ///
    /// # Errors
    /// Returns [`ServerError::Locked`] if somebody holds it.
    fn lock(&self, lock: &Lock) -> Result<(), ServerError>;

    /// Replaces the file, under the lock.
    ///
    /// # Errors
    /// Fails if the server refuses.
    fn write(&self, lock: &Lock, text: &str) -> Result<(), ServerError>;

    /// Releases the lock.
    ///
    /// # Errors
    /// Fails if the server refuses.
    fn unlock(&self, lock: &Lock) -> Result<(), ServerError>;
}

/// A lock that pravo takes.
pub struct Lock {
    /// Its ID, which `tofu force-unlock` takes.
    pub id: String,
    /// The user and the host.
    pub who: String,
    /// The time, as RFC 3339 writes it.
    pub created: String,
}

/// The failure of a request. No text holds a login.
#[derive(Debug)]
pub enum ServerError {
    /// Somebody holds the lock with this ID.
    Locked(String),
    /// The login is missing, wrong, or lacks a right.
    Denied(String),
    /// Anything else.
    Failed(String),
}

impl fmt::Display for ServerError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Locked(id) => write!(f, "the state is locked, with the ID {id}"),
            Self::Denied(text) | Self::Failed(text) => f.write_str(text),
        }
    }
}

impl From<Fault> for ServerError {
    fn from(fault: Fault) -> Self {
        Self::Failed(fault.to_string())
    }
}

/// A connection that keeps to `PRAVO_OFFLINE`.
struct Client {
    web: Web<'static>,
    is_offline: bool,
}

impl Client {
    fn new(options: &Options, tokens: Tokens) -> Result<Self, ServerError> {
        let web = Web::new(tokens, options.pause, &options.roots, &|_| {});
        Ok(Self {
            web: web.map_err(ServerError::Failed)?,
            is_offline: options.offline,
        })
    }

    fn exchange(&self, call: &Call<'_>) -> Result<Reply, ServerError> {
        self.refuse_if_offline(&call.url)?;
        Ok(self.web.exchange(call)?)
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
fn unexpected(call: &Call<'_>, reply: &Reply, advice: &str) -> ServerError {
    let text = format!(
        "{} answered {} to {}",
        shown(&call.url),
        reply.status,
        call.method
    );
    match reply.status {
        401 | 403 => ServerError::Denied(format!("{text}; {advice}")),
        _ => ServerError::Failed(text),
    }
}
