//! The errors of the store.

use pravo_model::Address;
use std::{fmt, io};

/// An error in reading or writing a state. The message names the location and says what to do.
#[derive(Debug)]
pub enum Error {
    /// An I/O operation failed.
    Io {
        /// The operation, such as `read ./pravo.state/meta.json`.
        what: String,
        /// The underlying error.
        source: io::Error,
    },
    /// The path of the state names a file.
    IsFile {
        /// The path.
        backend: String,
    },
    /// The state was written by a newer pravo.
    Newer {
        /// The path.
        backend: String,
        /// The format it is in.
        format: u64,
    },
    /// An object can't be parsed. It is never treated as missing.
    Broken {
        /// Its path.
        file: String,
        /// The problem, such as `is empty`.
        problem: String,
    },
    /// A signed object that is older than one that is known to have been written.
    Outdated {
        /// Its path.
        file: String,
        /// The evidence, and what to do.
        problem: String,
    },
    /// Another command wrote, made or removed the object in the meantime.
    Conflict {
        /// Its path.
        file: String,
    },
    /// The backend is case-insensitive, so it can't hold both addresses.
    Collision {
        /// The existing address.
        kept: Address,
        /// The address that was asked for.
        wanted: Address,
    },
    /// The object is being written by another process for more than ten seconds.
    Busy {
        /// Its path.
        file: String,
    },
    /// The state or its backend does not support the operation.
    Unfit {
        /// The location of the state.
        backend: String,
        /// The reason, and what to do.
        problem: String,
    },
    /// The state is sealed, and the identity is not one of its readers.
    NotReader {
        /// The location of the state.
        backend: String,
        /// The reason, and what to do.
        problem: String,
    },
    /// The run was interrupted before it had all its locks.
    Stopped,
    /// A write was attempted on a state that was opened for reading.
    ReadOnly {
        /// The path.
        backend: String,
    },
}

impl Error {
    /// The kind of I/O error for a bucket that does not exist. `NotFound` would pass for a missing
    /// object.
    pub const MISSING_BUCKET: io::ErrorKind = io::ErrorKind::AddrNotAvailable;

    /// Returns true if the caller lacks a permission or a key.
    pub fn is_denial(&self) -> bool {
        match self {
            Self::Io { source, .. } => source.kind() == io::ErrorKind::PermissionDenied,
            other => matches!(other, Self::NotReader { .. }),
        }
    }

    /// Returns true if the store has no bucket of that name.
    pub fn is_missing_bucket(&self) -> bool {
        matches!(self, Self::Io { source, .. } if source.kind() == Self::MISSING_BUCKET)
    }

    /// Returns true if one object is unusable, as opposed to a failure of the whole backend.
    pub fn is_damage(&self) -> bool {
        matches!(self, Self::Broken { .. } | Self::Outdated { .. })
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Io { what, source } => write!(f, "cannot {what}: {source}"),
            Self::IsFile { backend } => write!(f, "state at {backend} is a file; want a directory"),
            Self::Newer { backend, format } => {
                write!(
                    f,
                    "state at {backend} was written by a newer pravo (format {format})"
                )
            }
            Self::Broken { file, problem } | Self::Outdated { file, problem } => {
                write!(f, "{file} {problem}")
            }
            Self::Conflict { file } => {
                write!(f, "{file} was written by another command in the meantime")
            }
            Self::Collision { kept, wanted } => write!(
                f,
                "the state cannot keep both {kept} and {wanted}: its backend ignores the case of names; rename one of them"
            ),
            Self::Busy { file } => {
                write!(
                    f,
                    "{file} is held by another process that does not finish writing it"
                )
            }
            Self::Unfit { backend, problem } | Self::NotReader { backend, problem } => {
                write!(f, "state at {backend} {problem}")
            }
            Self::Stopped => f.write_str("stopped before all locks were taken"),
            Self::ReadOnly { backend } => {
                write!(f, "state at {backend} was opened for reading only")
            }
        }
    }
}

impl std::error::Error for Error {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Self::Io { source, .. } => Some(source),
            _ => None,
        }
    }
}
