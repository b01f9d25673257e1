//! The link between the state of a folder and Terraform's state file.
//!
//! A command meets the file in two places. When it opens the state, `status.rs` compares the two,
//! and `take_over.rs` imports the file if that is due. When it writes, it needs [`Changes`], which
//! checks the file and takes Terraform's lock before the first write, and publishes the file after
//! the last one.
//!
//! `decide.rs` has the rules as functions without effects, and the sync record in the state's
//! metadata has the facts that they go by.

mod by_hand;
mod changes;
pub(crate) mod compare;
mod contents;
mod decide;
pub(crate) mod digest;
mod lost_records;
mod migration;
mod notice;
pub(super) mod pointer;
mod publish;
mod publisher;
mod publishing;
mod server;
mod shelter;
mod status;
pub(crate) mod stored_file;
pub(crate) mod take_over;

pub use by_hand::Prefer;
pub(crate) use changes::{Changes, Extent};
pub(crate) use contents::{ExportContents, pulled_version, records_for_file};
pub(crate) use decide::Publishing;
pub(super) use migration::{Migration, Source};

use super::Folder;
use crate::backend::lock::refuse_if_locked;
use crate::backend::lock_share::TfstateLockShare;
use crate::cancel::CancelToken;
use crate::context::Context;
use crate::error::Error;
use crate::kind::{StateAccess, StateStatus};
use crate::tfstate::TfstateStatus;
use compare::{compare, is_obsolete, needs_file};
use pravo_model::meta::TfstateSync;
use pravo_spec::terraform::{Backend, Tfstate};
use pravo_store::State;
use std::cell::Cell;
use stored_file::last_seen_in_bucket;
use take_over::{name_of, sync_of};

/// The link of one stored state, for the time in which a command writes it.
struct TfstateLink {
    context: Context,
    /// The backend as it was at the start. The folder may be edited during an apply.
    backend: Backend,
    state: State,
    publishing: Publishing,
    extent: Extent,
    /// The share in Terraform's lock, from the first change until the file is written.
    share: Option<TfstateLockShare>,
    /// True once the sync record says that the records are ahead of the file.
    is_ahead: bool,
    /// True once a local file has been copied to its backup, which a command does only once.
    has_backup: Cell<bool>,
}

impl TfstateLink {
    fn new(folder: Folder<'_>, backend: &Backend, state: &State, extent: Extent) -> Self {
        Self {
            context: Context::clone(&folder),
            backend: backend.clone(),
            state: state.clone(),
            publishing: folder.publishing(backend, state),
            extent,
            share: None,
            is_ahead: false,
            has_backup: Cell::new(false),
        }
    }

    fn folder(&self) -> Folder<'_> {
        Folder::of(&self.context)
    }

    /// Returns the file, unless pravo can't reach it or `-state` names another.
    fn place(&self) -> Option<&Tfstate> {
        let place = self.backend.place.tfstate.as_ref();
        place.filter(|_| !self.backend.is_bypassed)
    }

    /// Gets ready for a write. It can be repeated, and then makes sure that all still holds.
    fn begin(&mut self, cancel: &CancelToken) -> Result<(), Error> {
        match self.extent {
            Extent::Notes => self.note_place(),
            Extent::Records | Extent::All => {
                self.overrule_file_behind()?;
                self.get_ahead(cancel)
            }
            Extent::Copy if self.publishing == Publishing::Records => {
                self.keep_terraform_out(cancel)
            }
            Extent::Copy => Ok(()),
        }
    }

    /// Lets a command that replaces all records overwrite a file that is missing or older.
    fn overrule_file_behind(&mut self) -> Result<(), Error> {
        if self.extent == Extent::All {
            self.folder()
                .overrule_file_behind(&self.backend, &self.state)?;
            self.state = self.state.as_last_seen();
        }
        Ok(())
    }

    /// Checks that Terraform has not worked since the state was opened, and from then on keeps the
    /// file from replacing the changes of this command.
    fn get_ahead(&mut self, cancel: &CancelToken) -> Result<(), Error> {
        let opened = sync_of(&self.state).cloned();
        let opened = opened.ok_or_else(|| Error::failed("the state has not been migrated"))?;

        self.folder()
            .refuse_runs_on_server(&self.backend, self.publishing, &opened)?;
        self.keep_terraform_out(cancel)?;

        let (folder, backend) = (self.folder(), &self.backend);
        let outdated = || {
            Error::stale(format!(
                "{} has changed in the meantime; run the command again",
                name_of(backend)
            ))
        };
        let is_checked = self.is_ahead && self.share.as_ref().is_some_and(|it| it.is_unbroken);
        if !is_checked && self.has_news()? {
            let state = folder.reopen(&self.state)?;
            return Err(
                match folder.compare_with_file(backend, &state, StateAccess::Show)? {
                    StateStatus::FileBehind(behind) => Error::Failed(vec![behind.error]),
                    StateStatus::Absent
                    | StateStatus::OnlyTfstate(_)
                    | StateStatus::Current
                    | StateStatus::FileAhead(_)
                    | StateStatus::Conflict(_) => outdated(),
                },
            );
        }
        folder.leave_pointer(backend, self.publishing, true)?;

        let dialect = folder
            .recorded_dialect(&opened)
            .unwrap_or_else(|| folder.dialect());
        let is_current = folder.wait(self.state.change_sync(|sync| {
            self.note_settings(sync);
            sync.begin_changes(Some(dialect));
            sync.imported() == opened.imported()
        }))?;
        if !is_current {
            return Err(outdated());
        }

        match self.publishing {
            Publishing::Off if opened.is_file_current() => {
                folder.warn_of_outdated_file(backend, &self.state);
            }
            Publishing::Notice => self.leave_notice(cancel)?,
            Publishing::Off | Publishing::Records => {}
        }
        self.is_ahead = true;
        Ok(())
    }

    /// Updates the backend's digest and `publish_tfstate` in the sync record. If a `state` block
    /// names the state, it also writes the pointer by which other roots find it.
    fn note_place(&self) -> Result<(), Error> {
        let (folder, backend) = (self.folder(), &self.backend);
        if backend.is_state_named {
            let has_changes = folder.current_sync(&self.state)?.has_changes();
            folder.leave_pointer(backend, self.publishing, has_changes)?;
        }

        let follow = |sync: &mut TfstateSync| {
            let before = sync.clone();
            self.note_settings(sync);
            *sync != before
        };
        if sync_of(&self.state).is_some_and(|it| follow(&mut it.clone())) {
            folder.wait(self.state.change_sync(follow))?;
        }
        Ok(())
    }

    /// Notes the place, `publish_tfstate`, and the version of the file that this command has seen.
    fn note_settings(&self, sync: &mut TfstateSync) {
        let place = &self.backend.place;
        sync.follow_settings(place.digest(), self.folder().publish_setting());
        if let Some(seen) = place
            .tfstate
            .as_ref()
            .and_then(|it| last_seen_in_bucket(&self.context, it))
        {
            sync.note_stored(&seen);
        }
    }

    /// Takes Terraform's lock if the state publishes its records, and else checks that it is free.
    fn keep_terraform_out(&mut self, cancel: &CancelToken) -> Result<(), Error> {
        if self.publishing == Publishing::Records && !self.backend.is_bypassed {
            self.folder()
                .refuse_to_publish(&self.backend, &self.state)?;
            return self.hold_lock(cancel);
        }

        let Some(place) = &self.backend.place.tfstate else {
            return Ok(());
        };
        let has_left =
            sync_of(&self.state).is_some_and(|it| crate::backend::server::is_of_copy(place, it));
        refuse_if_locked(
            &self.context.storage,
            (!has_left).then_some(place),
            Some(&self.state),
        )
    }

    /// Takes a share in Terraform's lock, or renews it.
    fn hold_lock(&mut self, cancel: &CancelToken) -> Result<(), Error> {
        let storage = &self.context.storage;
        if let Some(share) = &mut self.share {
            return share.renew(storage);
        }
        if let Some(place) = self.place() {
            let share = TfstateLockShare::begin(storage, place, self.state.clone(), cancel);
            self.share = Some(share.map_err(|it| self.folder().advise_on_denial(it))?);
        }
        Ok(())
    }

    /// Returns true unless the file is the last one that pravo has seen. Other jobs may publish
    /// meanwhile, so a new version counts only if the sync record is the same before and after the
    /// read.
    fn has_news(&self) -> Result<bool, Error> {
        let Some(place) = &self.backend.place.tfstate else {
            return Ok(false);
        };

        let folder = self.folder();

        // Beside other jobs, an older sync record would cost a download of the file.
        let is_alone = self.share.as_ref().is_some_and(|it| it.is_first);
        let mut before = match sync_of(&self.state.as_last_seen()).filter(|_| is_alone) {
            Some(sync) => sync.clone(),
            None => folder.current_sync(&self.state)?,
        };
        loop {
            match compare(&folder, place, &before)? {
                TfstateStatus::Known => return Ok(false),
                TfstateStatus::Missing => return Ok(needs_file(self.publishing, place, &before)),
                TfstateStatus::New(file) if is_obsolete(self.publishing, &file, &before) => {
                    return Ok(false);
                }
                TfstateStatus::New(_) => {}
            }

            let after = folder.current_sync(&self.state)?;
            if after.has_seen_same_files(&before) {
                return Ok(true);
            }
            before = after;
        }
    }
}

/// A share that nobody has ended, as after a panic, is left to the next apply.
impl Drop for TfstateLink {
    fn drop(&mut self) {
        if let Some(share) = self.share.take() {
            self.context.warn(&share.give_up(&self.context.storage));
        }
    }
}
