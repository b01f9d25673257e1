//! The errors of an installation.

use crate::web::Fault;
use pravo_provider::{FindError, Source, Version};
use std::fmt;
use std::path::Path;

/// The reason why a plugin or a module was not installed.
#[derive(Debug, thiserror::Error)]
pub enum InstallError {
    /// The source, the constraint or the lock file of a provider is wrong.
    #[error(transparent)]
    Provider(#[from] FindError),
    /// A request to a server failed.
    #[error(transparent)]
    Server(#[from] Fault),
    /// The file system failed. The caller adds what was being installed.
    #[error(transparent)]
    Io(#[from] std::io::Error),
    /// A sentence, and perhaps a line for each source that was queried.
    #[error("{0}")]
    Failed(String),
}

impl InstallError {
    /// Creates an [`InstallError::Failed`].
    pub fn failed(problem: impl fmt::Display) -> Self {
        Self::Failed(problem.to_string())
    }

    /// Creates the error for a provider that no source has in a matching version. `looked` has the
    /// result of each.
    pub(crate) fn nowhere(source: &Source, constraint: &str, looked: &[String]) -> Self {
        let which = match constraint {
            "" => String::new(),
            constraint => format!(" in a version that meets {constraint:?}"),
        };
        let looked: String = looked.iter().map(|line| format!("\n  - {line}")).collect();
        Self::Failed(format!(
            "the provider {source} was not found{which}{looked}"
        ))
    }

    /// No source has the version that the lock file names.
    pub(crate) fn locked_nowhere(source: &Source, version: &Version, looked: &[String]) -> Self {
        let looked: String = looked.iter().map(|line| format!("\n  - {line}")).collect();
        Self::Failed(format!(
            "the provider {source} was not found in the version {version}, which the lock file \
             names; pass -upgrade to init to choose another{looked}"
        ))
    }

    /// The package of a version cannot be used.
    pub(crate) fn package(
        source: &Source,
        version: &Version,
        location: &str,
        problem: &Self,
    ) -> Self {
        Self::Failed(format!(
            "the provider {source} {version} was not installed\n  - {location}: {problem}"
        ))
    }

    /// A file or directory of this machine cannot be used.
    pub(crate) fn file(path: &Path, problem: impl fmt::Display) -> Self {
        Self::Failed(format!("{}: {problem}", path.display()))
    }
}

impl From<String> for InstallError {
    fn from(problem: String) -> Self {
        Self::Failed(problem)
    }
}

impl From<&str> for InstallError {
    fn from(problem: &str) -> Self {
        Self::failed(problem)
    }
}

/// The reason why a source gave no result.
#[derive(Debug, thiserror::Error)]
pub(crate) enum SourceError {
    /// A request to a server failed.
    #[error(transparent)]
    Server(#[from] Fault),
    /// The source was not queried, for this reason.
    #[error("{0}")]
    Unasked(String),
}
