//! The result of comparing a state file with the version that pravo has seen last.

use super::TfstateContents;
use pravo_model::meta::TfstateSync;

/// The state file, compared with a sync record.
pub(crate) enum TfstateStatus {
    /// The last version that pravo has imported or written.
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
