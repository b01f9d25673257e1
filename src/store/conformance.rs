//! The conformance suite, which checks the guarantees that locks and records need from a backend.
//!
//! It runs in tests, and against a store that nobody has tried yet. A store that accepts a
//! condition but ignores it would make locks useless.

mod alone;
mod races;

use crate::{Durability, Error, Object, ObjectStore, Version, WriteOutcome};
use std::fmt;
use std::sync::Arc;

/// A failure of the conformance suite.
#[derive(Debug)]
pub enum Failure {
    /// The backend broke a rule.
    Wrong {
        /// The rule, in one sentence.
        rule: &'static str,
        /// The observed behaviour.
        seen: String,
    },
    /// A request failed.
    Error(Error),
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Wrong { rule, seen } => write!(f, "the test \"{rule}\" failed (found: {seen})"),
            Self::Error(error) => error.fmt(f),
        }
    }
}

impl std::error::Error for Failure {}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        Self::Error(error)
    }
}

/// Runs the suite on a prepared backend. It uses keys in a directory that nobody else uses, and
/// removes them afterwards. `racers` and `rounds` bound each race.
///
/// # Errors
/// Returns the first rule that is broken.
pub async fn check(
    objects: &Arc<dyn ObjectStore>,
    directory: &str,
    racers: usize,
    rounds: usize,
) -> Result<(), Failure> {
    let backend = Backend {
        objects: Arc::clone(objects),
        directory: directory.to_owned(),
        racers,
    };
    backend.clear().await?;
    alone::check(&backend).await?;
    races::check(&backend, rounds).await?;
    backend.clear().await
}

/// The backend under test, with short names for keys.
#[derive(Clone)]
struct Backend {
    objects: Arc<dyn ObjectStore>,
    directory: String,
    racers: usize,
}

impl Backend {
    fn key(&self, name: &str) -> String {
        format!("{}/{name}", self.directory)
    }

    async fn get(&self, name: &str) -> Result<Option<Object>, Failure> {
        Ok(self.objects.get(&self.key(name)).await?)
    }

    async fn create(&self, name: &str, bytes: &[u8]) -> Result<WriteOutcome, Failure> {
        let bytes = bytes.to_vec();
        Ok(self
            .objects
            .create(&self.key(name), bytes, Durability::Synced)
            .await?)
    }

    /// Creates an object that is known to be absent.
    async fn made(&self, name: &str, bytes: &[u8]) -> Result<Version, Failure> {
        match self.create(name, bytes).await? {
            WriteOutcome::Done(version) => Ok(version),
            WriteOutcome::Refused => wrong("an absent object can be created", "it was refused"),
        }
    }

    async fn replace(
        &self,
        name: &str,
        bytes: &[u8],
        version: &Version,
    ) -> Result<WriteOutcome, Failure> {
        let bytes = bytes.to_vec();
        Ok(self
            .objects
            .replace(&self.key(name), bytes, version, Durability::Synced)
            .await?)
    }

    async fn delete(&self, name: &str, version: &Version) -> Result<bool, Failure> {
        Ok(self.objects.delete(&self.key(name), version).await?)
    }

    async fn list(&self, prefix: &str) -> Result<Vec<String>, Failure> {
        Ok(self.objects.list(&self.key(prefix)).await?)
    }

    async fn clear(&self) -> Result<(), Failure> {
        for key in self.list("").await? {
            if let Some(object) = self.objects.get(&key).await? {
                self.objects.delete(&key, &object.version).await?;
            }
        }
        Ok(())
    }
}

fn wrong<T>(rule: &'static str, seen: impl Into<String>) -> Result<T, Failure> {
    let seen = seen.into();
    Err(Failure::Wrong { rule, seen })
}

/// Returns a failure with the observed behaviour unless a rule holds.
fn holds(rule: &'static str, as_it_must: bool, seen: impl fmt::Debug) -> Result<(), Failure> {
    if as_it_must {
        return Ok(());
    }
    wrong(rule, format!("{seen:?}"))
}

#[cfg(test)]
mod tests;
