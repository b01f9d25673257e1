//! Identifies the user, the process and the run behind a lock or a transaction.

use crate::text::one_line;
use crate::transaction::Commit;
use crate::{ClockAndRng, Time};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::sync::Arc;

/// The id of a transaction. pravo generates version 7 UUIDs, so ids sort by time. Any string of
/// ASCII letters, digits, `.`, `_` and `-` is accepted.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct TransactionId(Arc<str>);

impl TransactionId {
    /// Makes a new id that sorts after all earlier ones.
    pub fn make(clock: &dyn ClockAndRng) -> Self {
        let milliseconds = u64::try_from(clock.now().unix_ms()).unwrap_or(0);
        let random = clock.random();
        let mut tail = [0; 10];
        tail.copy_from_slice(&random[..10]);
        let id = uuid::Builder::from_unix_timestamp_millis(milliseconds, &tail).into_uuid();
        Self(id.to_string().into())
    }

    /// Returns a text that sorts before the IDs of at most this age, and after all older ones.
    pub fn bound(now: Time, age: std::time::Duration) -> String {
        let now = u128::try_from(now.unix_ms()).unwrap_or(0);
        let milliseconds = now.saturating_sub(age.as_millis());
        format!("{:08x}-{:04x}", milliseconds >> 16, milliseconds & 0xffff)
    }

    /// Returns the time at which pravo has made it.
    pub fn time(&self) -> Option<Time> {
        let timestamp = uuid::Uuid::try_parse(&self.0).ok()?.get_timestamp()?;
        let (seconds, nanoseconds) = timestamp.to_unix();
        let since_epoch = std::time::Duration::new(seconds, nanoseconds);
        Time::from_unix_ms(since_epoch.as_millis().try_into().ok()?)
    }

    /// Returns a text that sorts just before this ID.
    #[doc(hidden)]
    pub fn bound_before(&self) -> String {
        let mut text = self.0.to_string();
        text.pop();
        text
    }

    /// Returns the placeholder for a run whose id is lost.
    pub fn unknown() -> Self {
        Self("unknown".into())
    }

    /// Parses an id from a file or the command line.
    ///
    /// # Errors
    /// Fails if the text is not a valid id.
    pub fn parse(text: &str) -> Result<Self, String> {
        let fits = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-');
        let named = !text.is_empty() && text.len() <= 100 && !text.starts_with('.');
        if named && text.chars().all(fits) {
            Ok(Self(text.into()))
        } else {
            Err(format!("{text:?} is not a transaction"))
        }
    }

    /// Returns the text form.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for TransactionId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl Serialize for TransactionId {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.0)
    }
}

impl<'de> Deserialize<'de> for TransactionId {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        Self::parse(&text).map_err(serde::de::Error::custom)
    }
}

/// Returns a random version 4 UUID, such as a lineage.
pub fn random_id(clock: &dyn ClockAndRng) -> String {
    uuid::Builder::from_random_bytes(clock.random())
        .into_uuid()
        .to_string()
}

/// Identifies a machine as `NAME`, `NAME/BOOT` or `NAME/BOOT/NAMESPACE`. The boot id tells apart
/// two machines with the same name, and the process namespace two containers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct HostId(String);

impl HostId {
    /// Creates a host from its name, or from its full text form.
    pub fn new(text: impl Into<String>) -> Self {
        Self(text.into())
    }

    /// Creates a host whose boot id and process namespace are known.
    pub fn known(name: &str, boot: &str, namespace: &str) -> Self {
        Self(format!("{name}/{boot}/{namespace}"))
    }

    /// Returns the host name.
    pub fn name(&self) -> &str {
        self.0.split('/').next().unwrap_or_default()
    }

    /// Returns true if a process id means the same process on both hosts. Parts that only one of
    /// them has are ignored.
    pub fn is_same(&self, other: &Self) -> bool {
        let mut parts = self.0.split('/').zip(other.0.split('/'));
        let named = !self.name().is_empty() && self.name() == other.name();
        named && parts.all(|(a, b)| a == b || a.is_empty() || b.is_empty())
    }

    /// Returns the whole text form.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for HostId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// A running command: who started it, where, and why.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Holder {
    /// The user of the operating system.
    pub user: String,
    /// The machine.
    pub host: HostId,
    /// The process id on that machine.
    pub pid: u32,
    /// The start time of the process, in the operating system's format. This detects a reused
    /// process id.
    pub pid_start: Option<String>,
    /// The command line, as it is recorded.
    pub command: String,
    /// The label given with `--actor`. It is not verified.
    pub actor: Option<String>,
    /// The reason given with `--reason`.
    pub reason: Option<String>,
    /// The git commit of its root. A lock records only the hash.
    pub commit: Option<Commit>,
    /// The value of `-sequence`. Only locks record it.
    pub sequence: Option<u64>,
    /// The stored plan that it stores or applies. Reservations record it.
    pub plan: Option<String>,
}

impl Holder {
    /// Returns the name used in messages and reservations: the actor, or else the user.
    pub fn who(&self) -> &str {
        self.actor.as_deref().unwrap_or(&self.user)
    }

    /// Returns the author of its work: the actor, or else the name of its key in a sealed state, or
    /// else the user.
    pub fn author<'a>(&'a self, key_name: Option<&'a str>) -> &'a str {
        self.actor.as_deref().or(key_name).unwrap_or(&self.user)
    }

    /// Returns a copy for messages, with each text escaped to stay on one line.
    pub fn escaped(&self) -> Self {
        Self {
            user: one_line(&self.user),
            host: HostId(one_line(&self.host.0)),
            command: one_line(&self.command),
            actor: self.actor.as_deref().map(one_line),
            reason: self.reason.as_deref().map(one_line),
            ..self.clone()
        }
    }
}

/// The result of checking if a process is running.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProcessStatus {
    /// The process is running.
    Alive,
    /// The process has exited, or its id now belongs to another process.
    Gone,
    /// The process is on another machine, or can't be checked.
    Unknown,
}

/// The time after which a claim that is not renewed becomes stale.
pub const STALE_AFTER: std::time::Duration = std::time::Duration::from_secs(600);

/// The status of a claim that its holder has to renew.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LeaseStatus {
    /// The claim is held.
    Live,
    /// The holder is gone, so anyone may take the claim over.
    Stale,
    /// The renewal time is more than ten minutes in the future, so the claim would not expire. A
    /// person has to decide.
    ClockAhead,
}

/// Returns the status of a claim. If its process can't be checked, it is stale after ten minutes
/// without renewal.
pub fn lease_status(
    renewed_at: Option<Time>,
    process_status: ProcessStatus,
    now: Time,
) -> LeaseStatus {
    let renewed_at = match (process_status, renewed_at) {
        (ProcessStatus::Alive, _) => return LeaseStatus::Live,
        (ProcessStatus::Unknown, Some(renewed_at)) => renewed_at,
        (ProcessStatus::Gone, _) | (ProcessStatus::Unknown, None) => return LeaseStatus::Stale,
    };
    if now.since(renewed_at) > STALE_AFTER {
        LeaseStatus::Stale
    } else if renewed_at.since(now) > STALE_AFTER {
        LeaseStatus::ClockAhead
    } else {
        LeaseStatus::Live
    }
}
