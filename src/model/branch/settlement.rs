//! Ends the notes of the branches that main has merged, or that are closed.
//!
//! After a squash, git can't tell that a branch is merged. Its note can, but only until main edits
//! the same resource again. So each apply of main ends the notes while that is still known.

use super::BranchNote;
use crate::{Address, Record};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The notes that the apply of a plan ends.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Settlement {
    /// The notes in records, by the address that the record has after the apply.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub records: BTreeMap<Address, SettledNote>,
    /// The notes in the log.
    pub log: SettledLog,
}

/// The end of the note in one record.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SettledNote {
    /// The digest of the note, since the branch may write another one before the apply.
    digest: String,
    /// The commit of main that the record names afterwards.
    commit: Option<String>,
}

/// The part of the log whose notes have ended. An entry of the log is never rewritten, so the mark
/// of the newest job keeps this.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SettledLog {
    /// A text that sorts after the IDs of those transactions. It is empty until main is applied.
    pub before: String,
    /// The commit of main that has settled them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub commit: Option<String>,
    /// The exceptions: the items that open branches still own, by the ID of their transaction.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub open: BTreeMap<String, BTreeSet<String>>,
}

impl SettledNote {
    /// Gives the record with this note to a commit of main.
    pub fn new(note: &BranchNote, commit: Option<&str>) -> Self {
        Self {
            digest: note.digest(),
            commit: commit.map(str::to_owned),
        }
    }

    /// Returns a record without the note, unless it has another one by now. Its revision stays, so
    /// that no plan gets stale.
    pub fn applied_to(&self, record: &Record) -> Option<Record> {
        let note = record.branch_note()?;
        (note.digest() == self.digest).then(|| {
            let mut next = record.clone();
            next.extras.branch = None;
            next.extras.commit = self.commit.as_deref().map(Into::into);
            next
        })
    }
}
