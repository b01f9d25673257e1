//! The errors of an installation.

use crate::http_client::RequestError;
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
    Server(#[from] RequestError),
    /// The file system failed. The caller adds what was being installed.
    #[error(transparent)]
    Io(#[from] std::io::Error),
    /// The same, with the file or the action that failed.
    #[error("{subject}: {problem}")]
    File {
        /// The path, or the action.
        subject: String,
        /// The error of the system.
        problem: String,
    },
    /// A source address, a constraint, an argument or a manifest is wrong.
    #[error("{0}")]
    Invalid(String),
    /// No source has the package, or it is not installed.
    #[error("{0}")]
    NotFound(String),
    /// The source can't be used: pravo is offline, does not support it, or was refused.
    #[error("{0}")]
    Unavailable(String),
    /// A package is not the one that its source or the lock file describes.
    #[error("{0}")]
    ChecksumMismatch(String),
    /// A package is damaged, too large, or unsafe to unpack.
    #[error("{0}")]
    BadPackage(String),
    /// git has failed.
    #[error("git {command} failed: {output}")]
    Git {
        /// The subcommand.
        command: String,
        /// Its error output, without credentials.
        output: String,
    },
    /// One of the other errors, with the package that it is about.
    #[error("{package}: {cause}")]
    InPackage {
        /// The name of the package, as the start of a message.
        package: String,
        /// The error.
        cause: Box<Self>,
    },
}

impl InstallError {
    /// Creates an [`InstallError::Unavailable`].
    pub fn unavailable(problem: impl fmt::Display) -> Self {
        Self::Unavailable(problem.to_string())
    }

    /// Creates an [`InstallError::File`].
    pub fn io(subject: impl fmt::Display, problem: impl fmt::Display) -> Self {
        Self::File {
            subject: subject.to_string(),
            problem: problem.to_string(),
        }
    }

    pub(crate) fn in_package(self, package: impl fmt::Display) -> Self {
        Self::InPackage {
            package: package.to_string(),
            cause: Box::new(self),
        }
    }

    /// Creates the error for a provider that no source has in a matching version. `looked` has the
    /// result of each.
    pub(crate) fn nowhere(source: &Source, constraint: &str, looked: &[String]) -> Self {
        let which = match constraint {
            "" => String::new(),
            constraint => format!(" in a version that meets {constraint:?}"),
        };
        let looked: String = looked.iter().map(|line| format!("\n  - {line}")).collect();
        Self::NotFound(format!(
            "the provider {source} was not found{which}{looked}"
        ))
    }

    /// A source that may have the provider has not answered. Its error comes first.
    pub(crate) fn unreachable(source: &Source, missed: &[String], looked: &[String]) -> Self {
        let lines = missed
            .iter()
            .chain(looked.iter().filter(|it| !missed.contains(it)));
        let lines: String = lines.map(|line| format!("\n  - {line}")).collect();
        Self::NotFound(format!(
            "the provider {source} could not be downloaded{lines}"
        ))
    }

    /// No source has the version that the lock file names.
    pub(crate) fn locked_nowhere(source: &Source, version: &Version, looked: &[String]) -> Self {
        let looked: String = looked.iter().map(|line| format!("\n  - {line}")).collect();
        Self::NotFound(format!(
            "the provider {source} was not found in the version {version}, which the lock file \
             names; pass -upgrade to init to choose another{looked}"
        ))
    }

    /// The package of a version cannot be used.
    pub(crate) fn package(
        source: &Source,
        version: &Version,
        location: &str,
        problem: Self,
    ) -> Self {
        problem.in_package(format!(
            "the provider {source} {version} was not installed\n  - {location}"
        ))
    }

    /// A file or directory of this machine cannot be used.
    pub(crate) fn file(path: &Path, problem: impl fmt::Display) -> Self {
        Self::io(path.display(), problem)
    }
}

/// The reason why a source gave no result.
#[derive(Debug, thiserror::Error)]
pub(crate) enum SourceError {
    /// A request to a server failed.
    #[error(transparent)]
    Server(#[from] RequestError),
    /// The source was not queried, for this reason.
    #[error("{0}")]
    Unasked(String),
}
