//! Writes one version of Terraform's state file, under Terraform's lock.
//!
//! Several jobs may publish at once, since they share Terraform's lock. They coordinate through
//! the [`TfstateSync`] in the state's metadata. One attempt has these steps:
//!
//! 1. Read the file, or only its version in a bucket, and check that pravo has imported or written
//!    that version.
//! 2. Reserve a serial number (`begin_version`), and only then read the records.
//! 3. Record the digest of the new text (`announce`), so that pravo recognises it after a kill.
//! 4. Write the file on the condition that it has not changed since step 1. Otherwise start over.
//! 5. Record that the version is in place (`confirm`).
//!
//! A job that finds another one between steps 2 and 5 waits for it. It writes nothing if a version
//! is confirmed whose step 2 came after the job's own last change.
//!
//! # Invariants
//!
//! - A file that pravo has neither imported nor written is never overwritten.
//! - The last write has the newest records, because each job reads them after the file.
//! - A version counts as complete only if no apply ran while its records were read. pravo imports
//!   Terraform's later changes only if they are based on a complete version.

use super::compare::is_known;
use super::contents::lead_of_pulls;
use super::decide::{self, PresentFile, Replacement};
use super::digest::DigestItem;
use super::lost_records::is_resource;
use super::stored_file::{Reading, StoredFile, last_seen_in_bucket};
use super::take_over::{last_version, sync_of};
use super::{ExportContents, pulled_version};
use crate::backend::local_file;
use crate::backend::lock_share::takes_turns;
use crate::error::Error;
use crate::kind::folder::Folder;
use crate::parallel;
use crate::tfstate::{has_same_contents, is_encrypted, version_of};
use pravo_model::hash::sha256_hex;
use pravo_model::meta::{Confirmation, TfstateSync};
use pravo_model::terraform::{LockInfo, TfstateVersion};
use pravo_model::{StateLocation, TransactionId, json};
use pravo_spec::terraform::{Backend, Tfstate};
use pravo_store::{State, Version};
use serde_json::Value;
use std::cell::Cell;
use std::time::{Duration, Instant};

/// The maximum number of attempts while other jobs write the file too.
pub(super) const MAX_ATTEMPTS: usize = 100;

/// The time for which a job waits for the write of another, which may have been killed. A large
/// file takes longer, so it grows by a second for each so many bytes.
const SHORTEST_WAIT: Duration = Duration::from_secs(10);
const BYTES_PER_SECOND: u64 = 500_000;

const FIRST_PAUSE: Duration = Duration::from_millis(250);
const MAX_PAUSE: Duration = Duration::from_secs(4);

/// Writes one state into one state file.
pub(super) struct Publisher<'a> {
    pub(super) folder: Folder<'a>,
    pub(super) backend: &'a Backend,
    pub(super) place: &'a Tfstate,
    pub(super) state: &'a State,
    pub(super) has_backup: &'a Cell<bool>,
}

/// A file that pravo may replace, and the state as it was opened afterwards.
struct CurrentFile {
    file: StoredFile,
    /// The version of the file, unless it is missing.
    version: Option<TfstateVersion>,
    state: State,
}

/// The reads that an attempt starts from.
pub(super) struct Attempt {
    current: CurrentFile,
    /// The most by which the serial number of a pull is above that of the last file.
    lead: u64,
}

/// The text of a state file, with 0 as its serial number.
struct FileText(String);

impl FileText {
    /// Returns the text with another serial number. Only the versions come before that field.
    fn at(&self, serial: u64) -> String {
        let field = self.0.find(r#""serial":"#).unwrap_or_default();
        let (head, rest) = self.0.split_at(field);
        [head, &rest.replacen('0', &serial.to_string(), 1)].concat()
    }
}

impl Publisher<'_> {
    /// Returns true if a command without the lock has to publish, or to release the lock of a
    /// stopped job.
    pub(super) fn is_due(&self) -> Result<bool, Error> {
        let context = &*self.folder;
        if context.wait(self.state.shared_lock())?.is_some() {
            let stopped = context.wait(context.locker(self.state.clone()).stopped_jobs())?;
            return Ok(!(takes_turns(self.place) && stopped.running > 0));
        }
        let Some(current) = self.read()? else {
            return Ok(false);
        };

        let is_confirmed = |sync: &TfstateSync| {
            let is_only_version = sync.has_replaced_import() || !sync.has_written();
            !sync.is_ahead() && (is_only_version || self.is_in_each_checkout())
        };
        let sync = sync_of(&current.state).filter(|it| is_confirmed(it));
        let Some((sync, present)) = sync.zip(current.version.as_ref()) else {
            return Ok(true);
        };

        let pulled = pulled_version(context, &current.state)?;
        let contents = ExportContents::read(context, &current.state, pulled.clone())?;
        self.folder
            .refuse_lost_records(self.backend, &current.state, contents.records.iter())?;

        let text = self.text_of(contents.json(context)?).at(pulled.serial);
        let is_equal_import = || {
            !sync.has_written()
                && current
                    .file
                    .text()
                    .is_some_and(|it| has_same_contents(&it, &text))
        };
        if sha256_hex(text.as_bytes()) != present.sha256 && !is_equal_import() {
            return Ok(true);
        }
        DigestItem::of(context, self.place)?.map_or(Ok(false), |it| Ok(!it.is_current()?))
    }

    /// Makes the reads that an attempt starts from. Returns `None` if the file needs no write.
    pub(super) fn prepare(&self) -> Result<Option<Attempt>, Error> {
        let (context, seen) = (&*self.folder, self.state.as_last_seen());
        let (lead, current) = parallel::join(|| lead_of_pulls(context, &seen), || self.read());
        current?
            .map(|current| {
                Ok(Attempt {
                    current,
                    lead: lead?,
                })
            })
            .transpose()
    }

    /// Makes attempts until the file has this job's changes. The first one may be `prepared`.
    pub(super) fn run(
        &self,
        lock: &LockInfo,
        is_lock_shared: bool,
        mut prepared: Option<Attempt>,
    ) -> Result<(), Error> {
        let mut serial_at_end = None;
        for _ in 0..MAX_ATTEMPTS {
            let mut awaited = None;
            if is_lock_shared {
                let sync = self.folder.current_sync(self.state)?;
                let serial_at_end =
                    *serial_at_end.get_or_insert(sync.highest_serial().unwrap_or_default());
                let sync = self.wait_for_other_writers(sync, serial_at_end)?;
                if sync.covered_serial() > Some(serial_at_end) {
                    tracing::debug!(file = %self.place, "another job has published these changes");
                    return Ok(());
                }
                awaited = Some(sync);
            }

            let attempt = match prepared.take().filter(|_| !is_lock_shared) {
                None => self.prepare()?,
                prepared => prepared,
            };
            let Some(attempt) = attempt else {
                return Ok(());
            };
            if self.write(attempt, lock, awaited.as_ref())? {
                return Ok(());
            }
        }
        Err(Error::failed(format!("others keep writing {}", self.place)))
    }

    /// Waits until no other job is publishing, or until a version with a serial number above
    /// `serial_at_end` is confirmed. Returns the latest sync record.
    fn wait_for_other_writers(
        &self,
        mut sync: TfstateSync,
        serial_at_end: u64,
    ) -> Result<TfstateSync, Error> {
        let size = sync.stored().map_or(0, |it| it.size);
        let longest = SHORTEST_WAIT + Duration::from_secs(size / BYTES_PER_SECOND);

        let started = Instant::now();
        let mut pause = FIRST_PAUSE;
        while let Some(covered) = sync.covered_serial()
            && covered <= serial_at_end
            && Some(covered) < sync.highest_serial()
            && started.elapsed() < longest
        {
            std::thread::sleep(self.folder.locker(self.state.clone()).jittered(pause));
            pause = (pause * 2).min(MAX_PAUSE);
            sync = self.folder.current_sync(self.state)?;
        }
        Ok(sync)
    }

    /// Step 1. Returns `None` if the file needs no write, because it is Terraform's and has all of
    /// pravo's changes.
    fn read(&self) -> Result<Option<CurrentFile>, Error> {
        let context = &*self.folder;
        let state = self.state.as_last_seen();
        let sync = sync_of(&state).cloned().unwrap_or_default();
        let is_own = |digest: &str| sync.has_published(digest);
        let mut file = match StoredFile::read_if_changed(context, self.place, &sync, is_own)? {
            Reading::Read(file) => file,

            // If the sync record has changed since, the condition of its next write finds out.
            Reading::Unchanged(stored) => {
                self.folder.refuse_to_publish(self.backend, &state)?;
                return Ok(Some(CurrentFile {
                    file: StoredFile::at(&stored),
                    version: Some(stored.file),
                    state,
                }));
            }
        };
        loop {
            let state = self.folder.reopen(self.state)?;
            self.folder.refuse_to_publish(self.backend, &state)?;

            let text = file.text();
            let verdict =
                sync_of(&state).map_or(Ok(false), |it| self.may_replace(text.as_deref(), it));
            let refusal = match verdict {
                Ok(true) => {
                    let version = text.as_deref().map(version_of);
                    if let Some(version) = &version {
                        file.remember(context, self.place, || version.clone());
                    }
                    return Ok(Some(CurrentFile {
                        file,
                        version,
                        state,
                    }));
                }
                Ok(false) => return Ok(None),
                Err(refusal) => refusal,
            };

            // Another job may have replaced the file since it was read, and dropped its digest.
            let again = StoredFile::read(context, self.place)?;
            if again == file {
                return Err(refusal);
            }
            file = again;
        }
    }

    /// Returns false if a file needs no write. Fails if it needs one, but has unknown changes.
    fn may_replace(&self, text: Option<&str>, sync: &TfstateSync) -> Result<bool, Error> {
        let (folder, place) = (self.folder, self.place);
        let version = text.map(version_of);
        let present = text
            .zip(version.as_ref())
            .map(|(text, version)| PresentFile {
                version,
                is_known: is_known(place, text, &version.sha256, sync),
            });

        match decide::replacement(present, sync) {
            Replacement::Needless => Ok(false),
            Replacement::Safe => Ok(true),
            Replacement::Missing => {
                Err(Error::Failed(vec![folder.missing_file(place, self.state)]))
            }
            Replacement::OfImport | Replacement::Conflict if text.is_some_and(is_encrypted) => {
                Err(Error::failed(format!(
                    "{place} is encrypted, and pravo writes no encrypted file"
                )))
            }
            Replacement::OfImport => Ok(true),
            Replacement::Conflict => Err(self.unread_changes()),
        }
    }

    /// Returns the error for a file that pravo has neither imported nor written.
    pub(super) fn unread_changes(&self) -> Error {
        Error::failed(format!(
            "{} has changes that pravo has not read; choose a side with {} or -prefer=pravo",
            self.place,
            self.folder.command("state import-tfstate -prefer=tfstate")
        ))
    }

    /// Steps 2 to 5. Returns false if the attempt has to be repeated: another job has written or
    /// imported the file, or has reserved a serial number since `awaited` was read.
    fn write(
        &self,
        Attempt { current, lead }: Attempt,
        lock: &LockInfo,
        awaited: Option<&TfstateSync>,
    ) -> Result<bool, Error> {
        let context = &*self.folder;
        let locker = context.storage.writer(current.state)?;
        let state = locker.state();
        let opened = sync_of(state).cloned().unwrap_or_default();
        let change_sync = |change: &mut dyn FnMut(&mut TfstateSync) -> bool| {
            context.wait(
                state.change_sync(|sync| change(sync) && sync.imported() == opened.imported()),
            )
        };

        let mut pulled = last_version(state);
        pulled.serial = pulled.serial.saturating_add(lead);
        let mut serial = 0;
        let is_begun = change_sync(&mut |sync| {
            let is_first = awaited.is_none_or(|it| it.highest_serial() == sync.highest_serial());
            serial = sync.begin_version(&pulled);
            is_first
        })?;
        if !is_begun {
            return Ok(false);
        }
        let change_sync = |change: &mut dyn FnMut(&mut TfstateSync)| {
            change_sync(&mut |sync| {
                change(sync);
                if let Some(seen) = last_seen_in_bucket(context, self.place) {
                    sync.note_stored(&seen);
                }
                true
            })
        };

        // An apply that takes its locks after `begin_version` sets `is_outdated`.
        // An apply that took them earlier still holds them, so `running_apply` finds it.
        let read_at = TransactionId::make(&*context.clock());
        let is_idle = context.storage.running_apply(&locker)?.is_none();
        let lineage = pulled.lineage.clone();
        let contents = ExportContents::read(context, state, pulled)?;
        let resources = contents.records.iter().filter(|it| is_resource(it)).count();
        let file = self.text_of(contents.json(context)?);
        drop(contents);
        let confirmation = Confirmation {
            begun: serial,
            idle_at: is_idle.then_some(&read_at),
            resources,
            is_in_each_checkout: self.is_in_each_checkout(),
        };

        // Like Terraform, an apply that changes nothing leaves the file alone.
        let old = current.version;
        let is_last = |it: &&TfstateVersion| {
            opened.has_published(&it.sha256) && it.serial >= opened.last_serial()
        };
        if let Some(old) = old.as_ref().filter(is_last)
            && sha256_hex(file.at(old.serial).as_bytes()) == old.sha256
        {
            let is_confirmed = change_sync(&mut |sync| sync.confirm(old, confirmation))?;
            return self.update_digest(None).map(|()| is_confirmed);
        }

        let text = file.at(serial);
        drop(file);
        let is_imported = !opened.has_written()
            && old
                .as_ref()
                .is_some_and(|it| it.sha256 == opened.imported_digest());
        if is_imported
            && current
                .file
                .text()
                .is_some_and(|it| has_same_contents(&it, &text))
        {
            let is_kept = change_sync(&mut |sync| sync.keep_import(confirmation))?;
            return self.update_digest(None).map(|()| is_kept);
        }

        if self.place.is_local() && !self.has_backup.get() {
            local_file::back_up(&context.storage, self.place)?;
            self.has_backup.set(true);
        }
        let new = TfstateVersion {
            lineage,
            serial,
            sha256: sha256_hex(text.as_bytes()),
            ..TfstateVersion::default()
        };
        tracing::debug!(file = %self.place, serial, is_idle, "publishing the state");
        let is_announced = change_sync(&mut |sync| sync.announce(&new, old.as_ref()))?;
        if !is_announced
            || !current
                .file
                .replace(context, self.place, lock, &text, &new)?
        {
            return Ok(false);
        }
        let is_confirmed = change_sync(&mut |sync| sync.confirm(&new, confirmation))?;
        self.update_digest(Some(&text)).map(|()| is_confirmed)
    }

    /// Returns the text of a file. In a bucket it is as compact as OpenTofu's.
    fn text_of(&self, mut file: Value) -> FileText {
        file["serial"] = 0.into();
        FileText(match self.place.bucket {
            Some(_) => format!("{file}\n"),
            None => json::pretty(&file),
        })
    }

    /// Gives DynamoDB the digest of the file. `written` is its text, if this job has just written
    /// it.
    pub(super) fn update_digest(&self, written: Option<&str>) -> Result<(), Error> {
        let Some(item) = DigestItem::of(&self.folder, self.place)? else {
            return Ok(());
        };
        let seen = last_seen_in_bucket(&self.folder, self.place);
        item.update(written.zip(seen.map(|it| Version::new(&it.tag))))
    }

    /// Returns true if checkouts share the state, and each has a file of its own.
    pub(super) fn is_in_each_checkout(&self) -> bool {
        let named = self.folder.written_settings().map(|it| &it.state);
        self.place.is_local() && matches!(named, Some(StateLocation::Bucket(_)))
    }
}
