//! The *sync record* of a folder's state: which version of Terraform's file pravo has seen last,
//! and which serial numbers it has used.

use super::Dialect;
use crate::TransactionId;
use crate::terraform::TfstateVersion;
use serde::{Deserialize, Serialize};

/// The distance between two serial numbers. A Terraform that works from the earlier version without
/// its lock hardly gets that far.
const SERIAL_STEP: u64 = 1_000;

/// The distance of the first export from the imported file, on which Terraform may work for weeks.
/// Earlier releases left it before each export.
const EXPORT_STEP: u64 = 1_000_000;

/// The highest serial number that all servers can keep. The steps shrink on the way there.
const LAST_SERIAL: u64 = i32::MAX as u64;

/// The number of unconfirmed versions that a sync record remembers.
const KEPT_DIGESTS: usize = 64;

/// Relates the state of a folder to the versions of Terraform's state file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct TfstateSync {
    /// The workspace that the state belongs to.
    pub workspace: String,
    /// The digest of the place in Terraform's backend that it belongs to. Earlier releases wrote
    /// none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub place: Option<String>,
    /// The tool that has made its objects. Earlier releases wrote none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dialect: Option<Dialect>,
    /// The version of the state file that was imported last. It has no digest while an import is
    /// unfinished.
    pub tfstate: Option<TfstateVersion>,
    /// The transaction of that import. Earlier releases wrote none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub imported_by: Option<TransactionId>,
    /// True if pravo has begun an apply or an edit since then.
    pub has_changes: bool,
    /// The lineage and the serial number of a file that holds all these changes.
    pub exported: Option<(String, u64)>,
    /// The number of exports since the import.
    pub exports: u64,
    /// The value of `publish_tfstate` in the last apply that had that setting.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub publishes: bool,
    /// True if the state began beside a local file, and no apply has had `publish_tfstate` since.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub publishes_by_default: bool,
    /// The versions of the state file that pravo has written since the import.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub published: Option<PublishedVersions>,
    /// The highest serial number that was given out since the import. Earlier releases wrote none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub highest_serial: Option<u64>,
    /// The transactions after this ID are newer than the last version of the file.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub newer_after: Option<TransactionId>,
    /// True if a missing file is expected, as after a migration.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub may_lack_file: bool,
}

/// The versions of Terraform's state file that pravo has written.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PublishedVersions {
    /// The serial number of the newest confirmed version.
    pub serial: u64,
    /// The highest number of [`TfstateSync::begin_version`] whose records are in the file. It is
    /// above the serial number if the file had them already.
    pub covered: u64,
    /// True if pravo has begun an apply or an edit since the last `begin_version`.
    pub is_outdated: bool,
    /// The digest of that version, and those of the later ones, each noted before its write.
    pub digests: Vec<String>,
    /// True if the imported version is known to be overwritten.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_replaced_import: bool,
}

impl TfstateSync {
    /// Returns true if the file with this digest is the last one that pravo has imported or
    /// written.
    pub fn knows(&self, digest: &str) -> bool {
        let is_replaced = self
            .published
            .as_ref()
            .is_some_and(|it| it.has_replaced_import);
        let is_imported = self.tfstate.as_ref().is_some_and(|it| it.sha256 == digest);
        is_imported && !is_replaced || self.has_published(digest)
    }

    /// Returns the digest of the version that was imported last, which is empty if there is none.
    pub fn imported_digest(&self) -> &str {
        self.tfstate.as_ref().map_or("", |it| &it.sha256)
    }

    /// Returns true if the file with this digest has exactly what the records have.
    pub fn is_equal_to(&self, digest: &str) -> bool {
        let published = self.published.as_ref().and_then(|it| it.digests.last());
        !self.is_ahead() && published.map_or(self.imported_digest(), String::as_str) == digest
    }

    /// Returns true if a version of the file was imported, up to its last record.
    pub fn has_finished_import(&self) -> bool {
        self.tfstate
            .as_ref()
            .is_some_and(|it| !it.sha256.is_empty())
    }

    /// Returns true if the file with this digest may be the last one that pravo has written.
    pub fn has_published(&self, digest: &str) -> bool {
        let mut digests = self.published.iter().flat_map(|it| &it.digests);
        digests.any(|it| it == digest)
    }

    /// Returns true if two sync records know the same versions of the file.
    pub fn has_seen_same_files(&self, other: &Self) -> bool {
        let [own, theirs] = [self, other].map(|sync| sync.published.as_ref().map(|it| &it.digests));
        self.tfstate == other.tfstate && own == theirs
    }

    /// Returns true if pravo has seen a file at the present place.
    pub fn expects_file(&self) -> bool {
        (self.has_finished_import() || self.has_written()) && !self.may_lack_file
    }

    /// Returns true if pravo has written a version since the import.
    pub fn has_written(&self) -> bool {
        self.published.as_ref().is_some_and(|it| it.serial > 0)
    }

    /// Returns true if importing a version of the file loses nothing that pravo has done.
    pub fn is_superseded_by(&self, file: &TfstateVersion) -> bool {
        let follows =
            |(lineage, serial): &(String, u64)| file.lineage == *lineage && file.serial >= *serial;
        !self.has_changes || self.exported.as_ref().is_some_and(follows)
    }

    /// Returns the serial number of the last version that pravo has imported or written.
    pub fn last_serial(&self) -> u64 {
        let imported = self.tfstate.as_ref().map(|it| it.serial);
        let published = self.published.as_ref().map(|it| it.serial);
        imported.max(published).unwrap_or_default()
    }

    /// Returns true if that version may lack a change of pravo.
    pub fn is_ahead(&self) -> bool {
        let complete = self.exported.as_ref().map(|(_, serial)| *serial);
        self.has_changes && complete != Some(self.last_serial())
    }

    /// Notes that the records are about to change, so that no file written so far holds them all.
    pub fn note_changes(&mut self) {
        self.has_changes = true;
        self.exported = None;
        if let Some(published) = &mut self.published {
            published.is_outdated = true;
        }
    }

    /// Notes that the records win over a version of the file.
    pub fn prefer_records_to(&mut self, file: &TfstateVersion) {
        self.tfstate = Some(file.clone());
        self.imported_by = None;
        if let Some(published) = &mut self.published {
            published.digests.clear();
            published.has_replaced_import = false;
        }
        self.note_changes();
    }

    /// Notes an export, and returns its serial number. `pulled` is the version that a pull has.
    pub fn note_export(&mut self, pulled: &TfstateVersion) -> u64 {
        let is_first = self.exports == 0 && self.published.is_none();
        let step = if is_first { EXPORT_STEP } else { SERIAL_STEP };
        let serial = self.take_serial(pulled.serial, step);

        self.exports = self.exports.saturating_add(1);
        self.exported
            .get_or_insert((pulled.lineage.clone(), serial));
        serial
    }

    /// Notes that the records are about to be read for the next version, and returns its serial
    /// number.
    pub fn begin_version(&mut self, pulled: &TfstateVersion) -> u64 {
        self.published.get_or_insert_default().is_outdated = false;
        self.take_serial(pulled.serial, SERIAL_STEP)
    }

    /// Returns the number of the last version whose records have reached the file.
    pub fn covered_serial(&self) -> Option<u64> {
        self.published.as_ref().map(|it| it.covered.max(it.serial))
    }

    /// Returns true if nothing has begun since [`TfstateSync::begin_version`] gave out a number.
    pub fn is_undisturbed_since(&self, serial: u64) -> bool {
        let is_outdated = self.published.as_ref().is_none_or(|it| it.is_outdated);
        !is_outdated && self.highest_serial == Some(serial)
    }

    /// Notes a version that is about to replace the `present` one.
    pub fn announce(&mut self, version: &TfstateVersion, present: Option<&TfstateVersion>) {
        let digests = &mut self.published.get_or_insert_default().digests;
        digests.push(version.sha256.clone());

        let oldest = digests
            .iter()
            .position(|it| Some(it) != present.map(|it| &it.sha256));
        if let Some(oldest) = oldest
            && digests.len() > KEPT_DIGESTS
        {
            digests.remove(oldest);
        }
    }

    /// Notes that a version is in place, with the records that were read for the number `begun`.
    /// Returns false if a later one is confirmed already.
    ///
    /// The versions that were announced before it are forgotten, since their writes are over or
    /// depend on a file that is gone. Where each checkout has its own file, they stay known.
    pub fn confirm(
        &mut self,
        version: &TfstateVersion,
        begun: u64,
        is_in_each_checkout: bool,
    ) -> bool {
        let published = self.published.get_or_insert_default();
        let Some(position) = published
            .digests
            .iter()
            .position(|it| *it == version.sha256)
        else {
            return false;
        };

        published.serial = version.serial;
        published.covered = published.covered.max(begun);
        self.may_lack_file = is_in_each_checkout;
        if !is_in_each_checkout {
            published.digests.drain(..position);
            published.has_replaced_import = true;
        }
        true
    }

    fn take_serial(&mut self, above: u64, step: u64) -> u64 {
        let of_exports = EXPORT_STEP.saturating_mul(self.exports);
        let given_out = self
            .highest_serial
            .unwrap_or(self.last_serial().saturating_add(of_exports));
        let highest = given_out.max(self.last_serial()).max(above);

        let room = LAST_SERIAL.checked_sub(highest).unwrap_or(u64::MAX);
        let serial = highest.saturating_add((room / SERIAL_STEP).clamp(1, step));
        self.highest_serial = Some(serial);
        serial
    }
}
