//! The errors of an installation.

use crate::web::Fault;
use pravo_provider::{FindError, Source, Version};
use std::fmt;
use std::path::Path;

/// The error for a plugin that was not installed: a sentence, and perhaps a line for each source
/// that was queried.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InstallError(String);

impl InstallError {
    /// Creates the error for a provider that no source has in a matching version. `looked` has the
    /// result of each.
    pub(crate) fn nowhere(source: &Source, constraint: &str, looked: &[String]) -> Self {
        let which = match constraint {
            "" => String::new(),
            constraint => format!(" in a version that meets {constraint:?}"),
        };
        let looked: String = looked.iter().map(|line| format!("\n  - {line}")).collect();
        Self(format!(
            "the provider {source} was not found{which}{looked}"
        ))
    }

    /// No source has the version that the lock file names.
    pub(crate) fn locked_nowhere(source: &Source, version: &Version, looked: &[String]) -> Self {
        let looked: String = looked.iter().map(|line| format!("\n  - {line}")).collect();
        Self(format!(
            "the provider {source} was not found in the version {version}, which the lock file \
             names; pass -upgrade to init to choose another{looked}"
        ))
    }

    /// The package of a version cannot be used.
    pub(crate) fn package(
        source: &Source,
        version: &Version,
        location: &str,
        problem: &str,
    ) -> Self {
        Self(format!(
            "the provider {source} {version} was not installed\n  - {location}: {problem}"
        ))
    }

    /// A file or directory of this machine cannot be used.
    pub(crate) fn file(path: &Path, problem: impl fmt::Display) -> Self {
        Self(format!("{}: {problem}", path.display()))
    }
}

impl fmt::Display for InstallError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for InstallError {}

impl From<FindError> for InstallError {
    fn from(error: FindError) -> Self {
        Self(error.to_string())
    }
}

/// The reason why a source gave no result.
#[derive(Debug)]
pub(crate) enum SourceError {
    /// A request to a server failed.
    Server(Fault),
    /// The source was not queried, for this reason.
    Unasked(String),
}

impl From<Fault> for SourceError {
    fn from(fault: Fault) -> Self {
        Self::Server(fault)
    }
}

impl fmt::Display for SourceError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Server(fault) => fault.fmt(f),
            Self::Unasked(reason) => f.write_str(reason),
        }
    }
}
