//! The result of comparing a state file with the version that pravo has seen last.

use super::TfstateContents;
use pravo_model::meta::TfstateSync;

/// The state file, compared with a sync record.
pub(crate) enum TfstateStatus {
    /// A version that pravo has imported or written, with its digest.
    Known(String),
    /// No file, or one without bytes.
    Missing,
    New(Box<TfstateContents>),
}

impl TfstateStatus {
    /// Returns the digest of the file, unless it is missing.
    pub(crate) fn digest(&self) -> Option<&str> {
        match self {
            Self::Known(digest) => Some(digest),
            Self::Missing => None,
            Self::New(file) => Some(&file.version.sha256),
        }
    }
}

/// A comparison that the search for the dialect has made, and that a plan need not repeat.
pub(crate) struct EarlyComparison {
    pub(crate) place: String,
    pub(crate) sync: TfstateSync,
    pub(crate) status: TfstateStatus,
}

/// A local state file that is missing, or is older than the last one that the state has.
#[derive(Clone)]
pub(crate) struct FileBehind {
    /// The name of the file.
    pub(crate) file: String,
    /// The name of the state.
    pub(crate) state: String,
    pub(crate) is_missing: bool,
    /// True if this checkout has had a newer file, or is a copy. Otherwise it may have got only
    /// pravo's state.
    pub(crate) is_set_back: bool,
}
