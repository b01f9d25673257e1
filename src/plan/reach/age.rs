//! The age at which a record is read again.

use pravo_model::{Name, Time};
use std::time::Duration;

/// The refresh age: the maximum age of a record before a plan that uses it reads the object again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Age {
    /// The record is always refreshed.
    Always,
    /// The record is never refreshed because of its age.
    Never,
    /// The record is refreshed once it is older than this duration. The string is the duration as
    /// written.
    Every(Duration, Name),
}

impl Age {
    /// Returns the text as it was written.
    pub fn as_str(&self) -> &str {
        match self {
            Self::Always => "always",
            Self::Never => "never",
            Self::Every(_, text) => text,
        }
    }

    /// Returns true if a record that was read at this time is too old. One that was never read, or
    /// was read in the future, is always too old.
    pub fn is_older(&self, refreshed_at: Option<Time>, now: Time) -> bool {
        match (self, refreshed_at) {
            (_, None) | (Self::Always, _) => true,
            (Self::Never, _) => false,
            (Self::Every(limit, _), Some(at)) => now.since(at) > *limit || is_ahead(at, now),
        }
    }
}

/// Returns true if a time is further in the future than clock skew can explain.
fn is_ahead(at: Time, now: Time) -> bool {
    at.since(now) > Duration::from_secs(60)
}
