//! The result of comparing a state file with the version that pravo has seen last.

use super::TfstateContents;
use pravo_model::Diagnostic;
use pravo_model::meta::TfstateSync;
use pravo_model::terraform::TfstateVersion;

/// The state file, compared with a sync record.
pub(crate) enum TfstateStatus {
    /// A version that pravo has imported or written.
    Known,
    /// No file, or one without bytes.
    Missing,
    New(Box<TfstateContents>),
}

/// A comparison that the search for the dialect has made, and that a plan need not repeat.
pub(crate) struct EarlyComparison {
    pub(crate) place: String,
    pub(crate) sync: TfstateSync,
    pub(crate) status: TfstateStatus,
}

/// A state file that is missing, or is older than the last one that the state has seen.
pub(crate) struct FileBehind {
    /// The version that is there. That of a missing file has no bytes.
    pub(crate) version: TfstateVersion,
    pub(crate) is_missing: bool,
    /// The error for a command that does not choose a side.
    pub(crate) error: Diagnostic,
}
