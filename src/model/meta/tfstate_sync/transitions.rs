//! The transitions of a sync record. Nothing else changes one.

use super::{Dialect, StoredVersion, TfstateSync};
use crate::TransactionId;
use crate::terraform::TfstateVersion;

/// The distance between two serial numbers. A Terraform that works from the earlier version without
/// its lock hardly gets that far.
const SERIAL_STEP: u64 = 1_000;

/// The distance of the first export from the imported file, on which Terraform may work for weeks.
const EXPORT_STEP: u64 = 1_000_000;

/// The highest serial number that all servers can keep. The steps shrink on the way there.
const LAST_SERIAL: u64 = i32::MAX as u64;

/// The number of unconfirmed versions that a sync record remembers.
const KEPT_DIGESTS: usize = 64;

/// The number of overwritten versions that it remembers. A pipeline that restores an old file stops
/// at its next job, so that file is a recent one.
const KEPT_REPLACED: usize = 8;

/// Says which records a version of the file has.
#[derive(Clone, Copy, Debug)]
pub struct Confirmation<'a> {
    /// The number that [`TfstateSync::begin_version`] gave out before they were read.
    pub begun: u64,
    /// The moment at which they were read, if no apply was running then.
    pub idle_at: Option<&'a TransactionId>,
    /// The number of resources among them.
    pub resources: usize,
    /// True if each checkout may have a file of its own, so that earlier versions stay known.
    pub is_in_each_checkout: bool,
}

/// The place of the state, and how it publishes.
impl TfstateSync {
    /// Ties a new state to a workspace and a place, and notes if it `publishes` there unasked.
    /// Returns false if it has a workspace already.
    pub fn claim(&mut self, workspace: &str, place: String, publishes: bool) -> bool {
        if self.is_claimed() {
            return false;
        }

        workspace.clone_into(&mut self.workspace);
        self.place = Some(place);
        self.publish_unasked(publishes);
        true
    }

    /// Notes the place and the `publish_tfstate` that an apply has.
    pub fn follow_settings(&mut self, place: String, publish_tfstate: Option<bool>) {
        self.place = Some(place);
        if let Some(publishes) = publish_tfstate {
            self.publishes = publishes;
            self.publishes_by_default = false;
        }
    }

    /// Notes that the state has moved to another place, which has no file of it yet. A state that
    /// nobody has asked to publish follows the default of that place, which `publishes` gives.
    ///
    /// `left_over` is a file that lies at the new place. If that is an earlier version of this
    /// state, it may be overwritten.
    pub fn migrate(&mut self, publishes: bool, left_over: Option<&TfstateVersion>) {
        self.awaits_file = true;
        self.stored = None;
        if let Some(published) = &mut self.published {
            published.is_notice = false;
        }

        let is_asked = self.publishes && !self.publishes_by_default;
        if !is_asked {
            self.publish_unasked(publishes);
        }

        if let Some(file) = left_over.filter(|it| it.serial < self.last_serial())
            && !self.knows(&file.sha256)
        {
            let digests = &mut self.published.get_or_insert_default().digests;
            digests.insert(0, file.sha256.clone());
        }
    }

    fn publish_unasked(&mut self, publishes: bool) {
        self.publishes = publishes;
        self.publishes_by_default = publishes;
    }
}

/// The changes of the records.
impl TfstateSync {
    /// Notes that the records are about to be replaced by those of a file. No version is known
    /// until that has finished, so an import that is killed is done again.
    pub fn begin_import(&mut self, dialect: Option<Dialect>) {
        *self = Self {
            workspace: std::mem::take(&mut self.workspace),
            place: self.place.take(),
            publishes: self.publishes,
            publishes_by_default: self.publishes_by_default,
            dialect: dialect.or(self.dialect),
            tfstate: Some(TfstateVersion::default()),
            ..Self::default()
        };
    }

    /// Notes that the records are those of a file, which may not lie in the backend.
    pub fn finish_import(
        &mut self,
        file: &TfstateVersion,
        txn: &TransactionId,
        resources: usize,
        is_from_elsewhere: bool,
    ) {
        self.tfstate = Some(file.clone());
        self.imported_by = Some(txn.clone());
        self.newer_after = Some(txn.clone());
        self.resources = Some(resources);
        self.awaits_file = is_from_elsewhere;
    }

    /// Notes that the records are about to change, so that no file written so far holds them all.
    /// The first change also fixes the dialect.
    pub fn begin_changes(&mut self, dialect: Option<Dialect>) {
        self.dialect = self.dialect.or(dialect);
        self.has_changes = true;
        self.exported = None;
        if let Some(published) = &mut self.published {
            published.is_outdated = true;
        }
    }

    /// Notes that the records win over a version of the file, which may not lie in the backend.
    pub fn prefer_records_to(
        &mut self,
        file: &TfstateVersion,
        dialect: Option<Dialect>,
        is_from_elsewhere: bool,
    ) {
        self.tfstate = Some(file.clone());
        self.imported_by = None;
        self.resources = None;
        self.awaits_file = is_from_elsewhere;
        if let Some(published) = &mut self.published {
            published.digests.clear();
            published.has_replaced_import = false;
            published.is_notice = false;
        }
        self.begin_changes(dialect);
    }

    /// Notes that the records are now those of a `copy`, and so stand in the same relation to
    /// Terraform's file. But a state that has published `before` has read the present file, which
    /// may be newer than the copy. And one that awaits its file knows that there is none.
    pub fn take_copy(&mut self, copy: &Self, before: Option<&Self>) {
        let publisher = before.filter(|it| it.has_begun_to_publish());
        *self = Self {
            place: self.place.take().or_else(|| copy.place.clone()),
            dialect: copy.dialect,
            resources: None,
            stored: None,
            ..publisher.unwrap_or(copy).clone()
        };
        self.awaits_file |= before.is_some_and(|it| it.awaits_file);
        self.begin_changes(None);
    }
}

/// The versions that pravo writes.
impl TfstateSync {
    /// Notes the version that a bucket has given a known file, unless a later file is noted.
    pub fn note_stored(&mut self, seen: &StoredVersion) {
        let is_outdated = self
            .stored()
            .is_some_and(|it| it.file.serial > seen.file.serial);
        if self.knows(&seen.file.sha256) && !is_outdated {
            self.stored = Some(seen.clone());
        }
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

    /// Notes that an announced version is in place, unless a later one is confirmed already.
    ///
    /// The versions that were announced before it are forgotten, since their writes are over or
    /// depend on a file that is gone.
    pub fn confirm(&mut self, version: &TfstateVersion, confirmation: Confirmation<'_>) {
        let published = self.published.get_or_insert_default();
        let mut digests = published.digests.iter();
        let Some(position) = digests.position(|it| *it == version.sha256) else {
            return;
        };

        published.serial = version.serial;
        published.is_notice = false;
        if !confirmation.is_in_each_checkout {
            let replaced = published.digests.drain(..position);
            published
                .replaced
                .extend(replaced.map(|it| format!("{it:.16}")));
            let excess = published.replaced.len().saturating_sub(KEPT_REPLACED);
            published.replaced.drain(..excess);
            published.has_replaced_import = true;
        }
        self.cover(version, confirmation);
    }

    /// Like [`TfstateSync::confirm`], for a notice. That has no records, so they stay ahead of it.
    /// The state publishes again once its seal is taken off.
    pub fn confirm_notice(&mut self, version: &TfstateVersion, is_in_each_checkout: bool) {
        let confirmation = Confirmation {
            begun: version.serial,
            idle_at: None,
            resources: 0,
            is_in_each_checkout,
        };
        self.confirm(version, confirmation);
        self.begin_changes(None);

        self.published.get_or_insert_default().is_notice = true;
        if !self.publishes {
            self.publish_unasked(true);
        }
    }

    /// Notes that the imported version has all that a new one would have, so that none is written.
    pub fn keep_import(&mut self, confirmation: Confirmation<'_>) {
        if let Some(version) = self.tfstate.clone().filter(|_| !self.has_written()) {
            self.cover(&version, confirmation);
        }
    }

    /// A version is complete only if no apply was running at its read, and none has begun since.
    fn cover(&mut self, version: &TfstateVersion, confirmation: Confirmation<'_>) {
        let published = self.published.get_or_insert_default();
        published.covered = published.covered.max(confirmation.begun);
        self.awaits_file = confirmation.is_in_each_checkout;

        let is_undisturbed =
            !published.is_outdated && self.highest_serial == Some(confirmation.begun);
        if let Some(moment) = confirmation.idle_at.filter(|_| is_undisturbed) {
            self.exported = Some((version.lineage.clone(), version.serial));
            self.newer_after = Some(moment.clone());
            self.resources = Some(confirmation.resources);
        }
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
