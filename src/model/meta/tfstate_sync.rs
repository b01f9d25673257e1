//! The *sync record* of a folder's state: which version of Terraform's file pravo has seen last,
//! and which serial numbers it has used.
//!
//! It is a state machine. This file has the questions, and `transitions.rs` the only ways to change
//! it. The records stand in one of four relations to the file:
//!
//! | Stage | Entered by | A new file of Terraform's |
//! |---|---|---|
//! | importing | `begin_import` | is imported |
//! | imported | `claim`, `finish_import` | is imported |
//! | ahead | `begin_changes`, `prefer_records_to`, `take_copy` | is a conflict |
//! | published | `confirm` or `keep_import`, if no apply was running | is imported if it follows |
//!
//! A version is published by `begin_version`, `announce` and `confirm`. Until the last of these
//! the stage stays as it was, and both the old and the new file are known. The notice of a sealed
//! state is published in the same way, ends with `confirm_notice`, and leaves the records ahead.

pub(super) mod migrate;
#[cfg(test)]
mod tests;
mod transitions;

pub use transitions::Confirmation;

use super::Dialect;
use crate::TransactionId;
use crate::terraform::TfstateVersion;
use serde::{Deserialize, Serialize};

/// Relates the state of a folder to the versions of Terraform's state file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct TfstateSync {
    /// The workspace that the state belongs to.
    workspace: String,
    /// The digest of the place in Terraform's backend that it belongs to, if that is known.
    #[serde(skip_serializing_if = "Option::is_none")]
    place: Option<String>,
    /// The tool that has made its objects, if that is known.
    #[serde(skip_serializing_if = "Option::is_none")]
    dialect: Option<Dialect>,
    /// The version of the state file that was imported last. It has no digest while an import is
    /// unfinished.
    tfstate: Option<TfstateVersion>,
    /// The transaction of that import, if that is known.
    #[serde(skip_serializing_if = "Option::is_none")]
    imported_by: Option<TransactionId>,
    /// True if pravo has begun an apply or an edit since then.
    has_changes: bool,
    /// The lineage and the serial number of a file that holds all these changes.
    exported: Option<(String, u64)>,
    /// The number of exports since the import.
    exports: u64,
    /// True if each apply holds Terraform's lock and writes the file.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    publishes: bool,
    /// True if the state has begun to publish unasked, and no apply has had `publish_tfstate`
    /// since.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    publishes_by_default: bool,
    /// The versions of the state file that pravo has written since the import.
    #[serde(skip_serializing_if = "Option::is_none")]
    published: Option<PublishedVersions>,
    /// The highest serial number that was given out since the import, if that was noted.
    #[serde(skip_serializing_if = "Option::is_none")]
    highest_serial: Option<u64>,
    /// The transactions after this ID are newer than the last version of the file.
    #[serde(skip_serializing_if = "Option::is_none")]
    newer_after: Option<TransactionId>,
    /// The number of resources that the state had at that moment.
    #[serde(skip_serializing_if = "Option::is_none")]
    resources: Option<usize>,
    /// True if the place has yet to get a file, as after a migration.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    awaits_file: bool,
    /// The last known file that was seen in a bucket. It only spares a download.
    #[serde(skip_serializing_if = "Option::is_none")]
    stored: Option<StoredVersion>,
}

/// A state file in a bucket, by the version that the bucket has given it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct StoredVersion {
    /// The entity tag, or the generation on Google.
    pub tag: String,
    /// The number of its bytes.
    pub size: u64,
    /// Its lineage, serial number and digest.
    pub file: TfstateVersion,
}

/// The versions of Terraform's state file that pravo has written.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
struct PublishedVersions {
    /// The serial number of the newest confirmed version.
    serial: u64,
    /// The highest number of [`TfstateSync::begin_version`] whose records are in the file. It is
    /// above the serial number if the file had them already.
    covered: u64,
    /// True if pravo has begun an apply or an edit since the last `begin_version`.
    is_outdated: bool,
    /// The digest of that version, and those of the later ones, each noted before its write.
    digests: Vec<String>,
    /// The beginnings of the digests of the last versions before those, oldest first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    replaced: Vec<String>,
    /// True if the imported version is known to be overwritten.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    has_replaced_import: bool,
    /// True if the newest confirmed version is the notice of a sealed state.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    is_notice: bool,
}

/// The place of the state, and how it publishes.
impl TfstateSync {
    /// Returns true if the state is tied to a workspace, which its first write does.
    pub fn is_claimed(&self) -> bool {
        !self.workspace.is_empty()
    }

    /// Returns the workspace that the state belongs to.
    pub fn workspace(&self) -> &str {
        &self.workspace
    }

    /// Returns the digest of the place that it belongs to, if that is known.
    pub fn place(&self) -> Option<&str> {
        self.place.as_deref()
    }

    /// Returns the tool that has made its objects, if that is known.
    pub fn dialect(&self) -> Option<Dialect> {
        self.dialect
    }

    /// Returns true if the state publishes in a folder without `publish_tfstate`.
    pub fn publishes(&self) -> bool {
        self.publishes
    }

    /// Returns true if nobody has asked for the file that the state publishes.
    pub fn publishes_by_default(&self) -> bool {
        self.publishes_by_default
    }
}

/// The versions of the file.
impl TfstateSync {
    /// Returns the version that was imported last. It has no digest while that is unfinished.
    pub fn imported(&self) -> Option<&TfstateVersion> {
        self.tfstate.as_ref()
    }

    /// Returns the digest of that version, which is empty if there is none.
    pub fn imported_digest(&self) -> &str {
        self.tfstate.as_ref().map_or("", |it| &it.sha256)
    }

    /// Returns the transaction of that import, if that is known.
    pub fn imported_by(&self) -> Option<&TransactionId> {
        self.imported_by.as_ref()
    }

    /// Returns true if a version of the file was imported, up to its last record.
    pub fn has_finished_import(&self) -> bool {
        !self.imported_digest().is_empty()
    }

    /// Returns true if the file with this digest is the last one that pravo has imported or
    /// written.
    pub fn knows(&self, digest: &str) -> bool {
        let is_imported = self.tfstate.as_ref().is_some_and(|it| it.sha256 == digest);
        is_imported && !self.has_replaced_import() || self.has_published(digest)
    }

    /// Returns the last known file that was seen in a bucket.
    pub fn stored(&self) -> Option<&StoredVersion> {
        self.stored
            .as_ref()
            .filter(|it| self.knows(&it.file.sha256))
    }

    /// Returns true if the imported version is known to be overwritten.
    pub fn has_replaced_import(&self) -> bool {
        self.published
            .as_ref()
            .is_some_and(|it| it.has_replaced_import)
    }

    /// Returns true if the file with this digest may be the last one that pravo has written.
    pub fn has_published(&self, digest: &str) -> bool {
        let mut digests = self.published.iter().flat_map(|it| &it.digests);
        digests.any(|it| it == digest)
    }

    /// Returns true if the file with this digest is known to be one that pravo has overwritten. It
    /// then has nothing that the records have not seen.
    pub fn has_replaced(&self, digest: &str) -> bool {
        let mut replaced = self.published.iter().flat_map(|it| &it.replaced);
        self.imported_digest() == digest || replaced.any(|it| digest.starts_with(it))
    }

    /// Returns true if pravo has begun to write a version since the import.
    pub fn has_begun_to_publish(&self) -> bool {
        self.published.is_some()
    }

    /// Returns true if pravo has written a version since the import.
    pub fn has_written(&self) -> bool {
        self.published.as_ref().is_some_and(|it| it.serial > 0)
    }

    /// Returns true if the file was last replaced by the notice of a sealed state.
    pub fn has_notice(&self) -> bool {
        self.published.as_ref().is_some_and(|it| it.is_notice)
    }

    /// Returns true if two sync records know the same versions of the file.
    pub fn has_seen_same_files(&self, other: &Self) -> bool {
        let [own, theirs] = [self, other].map(|sync| sync.published.as_ref().map(|it| &it.digests));
        self.tfstate == other.tfstate && own == theirs
    }

    /// Returns true if pravo has imported or written a file, wherever that is now.
    pub fn has_seen_file(&self) -> bool {
        self.has_finished_import() || self.has_written()
    }

    /// Returns true if pravo has seen a file at the present place.
    pub fn expects_file(&self) -> bool {
        self.has_seen_file() && !self.awaits_file
    }

    /// Returns the serial number of the last version that pravo has imported or written.
    pub fn last_serial(&self) -> u64 {
        let imported = self.tfstate.as_ref().map(|it| it.serial);
        let published = self.published.as_ref().map(|it| it.serial);
        imported.max(published).unwrap_or_default()
    }

    /// Returns the highest serial number that was given out since the import.
    pub fn highest_serial(&self) -> Option<u64> {
        self.highest_serial
    }

    /// Returns the number of the last version whose records have reached the file.
    pub fn covered_serial(&self) -> Option<u64> {
        self.published.as_ref().map(|it| it.covered.max(it.serial))
    }
}

/// The relation of the records to those versions.
impl TfstateSync {
    /// Returns true if pravo has begun an apply or an edit since the import.
    pub fn has_changes(&self) -> bool {
        self.has_changes
    }

    /// Returns true if no file holds all these changes, not even an exported one.
    pub fn has_unexported_changes(&self) -> bool {
        self.has_changes && self.exported.is_none()
    }

    /// Returns true if the last version of the file may lack a change of pravo.
    pub fn is_ahead(&self) -> bool {
        let complete = self.exported.as_ref().map(|(_, serial)| *serial);
        self.has_changes && complete != Some(self.last_serial())
    }

    /// Returns true if there is a file, and no change has begun since it was read or written.
    pub fn is_file_current(&self) -> bool {
        match &self.published {
            Some(published) => !published.is_outdated,
            None => self.tfstate.is_some() && !self.has_changes,
        }
    }

    /// Returns the digest of the file that has exactly what the records have. It is empty if there
    /// are neither.
    pub fn equal_digest(&self) -> Option<&str> {
        let published = self.published.as_ref().and_then(|it| it.digests.last());
        (!self.is_ahead()).then(|| published.map_or(self.imported_digest(), String::as_str))
    }

    /// Returns true if importing a version of the file loses nothing that pravo has done.
    pub fn is_superseded_by(&self, file: &TfstateVersion) -> bool {
        let follows =
            |(lineage, serial): &(String, u64)| file.lineage == *lineage && file.serial >= *serial;
        !self.has_changes || self.exported.as_ref().is_some_and(follows)
    }

    /// Returns the ID after which transactions are newer than the last version of the file.
    pub fn newer_after(&self) -> Option<&TransactionId> {
        self.newer_after.as_ref()
    }

    /// Returns the number of resources that the state had before those transactions, if it is
    /// known.
    pub fn resources(&self) -> Option<usize> {
        self.resources
    }
}
