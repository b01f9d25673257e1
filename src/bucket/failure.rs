//! The failure of one attempt at a request, and whether another attempt may succeed.

mod answer;

pub(crate) use answer::{Answer, Api, Meaning};

use std::error::Error;
use std::fmt;
use std::time::Duration;

/// The advice at the end of a temporary failure.
pub(crate) const TRY_LATER: &str = "; try again later";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Cause {
    /// The network or the store has trouble. The request may have been carried out.
    Temporary,
    /// A rate limit or another request on the key has stopped this one. That passes in the same
    /// way, but nothing was done.
    Busy,
    /// The service that gives out credentials has trouble, so the store was not asked.
    LoginDown,
    /// The store has no room. Somebody may make some, but hardly within seconds.
    Full,
    /// The credentials have to be read again.
    Expired,
    /// No credentials could be loaded. That may pass soon, but is no outage of the store.
    NoCredentials,
    /// The credentials are good, and lack a permission.
    Denied,
    /// The bucket does not exist.
    NoBucket,
    /// A retry would fail in the same way.
    Permanent,
}

impl Cause {
    pub(crate) fn is_temporary(self) -> bool {
        matches!(self, Self::Temporary | Self::Busy | Self::LoginDown)
    }
}

/// A failed attempt. Its text may still contain secrets.
#[derive(Clone, Debug)]
pub(crate) struct Failure {
    pub(crate) cause: Cause,
    pub(crate) text: String,
}

impl Failure {
    pub(crate) fn permanent(text: impl Into<String>) -> Self {
        Self {
            cause: Cause::Permanent,
            text: text.into(),
        }
    }

    pub(crate) fn temporary(text: impl Into<String>) -> Self {
        Self {
            cause: Cause::Temporary,
            text: text.into(),
        }
    }

    /// Describes a request without an answer. `ca_variable` names the variable for private
    /// certificates.
    pub(crate) fn unreachable(error: &(dyn Error + 'static), ca_variable: &str) -> Self {
        let mut text = causes(error).last().unwrap_or(error).to_string();
        if text.contains("UnknownIssuer") {
            text.push_str("; if a private CA signed it, name its certificate in ");
            text.push_str(ca_variable);
        }
        if text.contains("CaUsedAsEndEntity") {
            text.push_str(
                "; the store's certificate is marked as a CA, so give the store one with \
                 basicConstraints=CA:FALSE",
            );
        }
        Self::temporary(text)
    }

    pub(crate) fn with_context(mut self, context: &str) -> Self {
        self.text = format!("{context}: {}", self.text);
        self
    }

    pub(crate) fn with_advice(mut self, advice: &str) -> Self {
        self.text = format!("{}; {advice}", self.text);
        self
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl Error for Failure {}

/// Words an answer with its status, its code and the server's own message.
pub(crate) fn describe(server: &str, status: u16, code: &str, message: &str) -> String {
    let mut text = format!("{server} returned {status} {code}")
        .trim_end()
        .to_owned();
    if !message.trim().is_empty() {
        text = format!("{text} ({})", message.trim());
    }
    text.replace(char::is_control, " ")
}

pub(crate) fn causes<'a>(
    error: &'a (dyn Error + 'static),
) -> impl Iterator<Item = &'a (dyn Error + 'static)> {
    std::iter::successors(Some(error), |&error| error.source())
}

/// Gives a transfer 30 seconds, and one more for each 50 kB.
pub(crate) async fn in_time<T>(bytes: usize, work: impl Future<Output = T>) -> Result<T, Failure> {
    let limit = 30 + bytes as u64 / 50_000;
    let done = tokio::time::timeout(Duration::from_secs(limit), work).await;
    done.map_err(|_| Failure::temporary(format!("no response within {limit} seconds")))
}
