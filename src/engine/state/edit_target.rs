//! Runs an edit by hand on the state that it is meant for: the stored one, or a state file.

use super::StateFile;
use crate::context::{Context, StateEdit};
use crate::error::Error;
use crate::kind::folder::backup::Backup;
use crate::kind::folder::link::{Changes, Extent};
use crate::kind::{StateAccess, StateStatus};
use crate::storage::Storage;
use pravo_model::Record;
use pravo_store::{Locker, Records, State, Versioned, moves};
use std::cell::OnceCell;
use std::time::Duration;

/// The state that an edit works on.
pub(super) struct EditTarget<'a> {
    pub(super) context: &'a Context,
    pub(super) state: State,
    home: Home,
    extent: Extent,
    /// This is set by the first write to a stored state.
    changes: OnceCell<Changes>,
}

enum Home {
    /// The state of the root.
    Stored,
    /// A copy in memory of a state file that has not been taken over. It shows if the edit is
    /// refused.
    Trial,
    /// A copy in memory of the file of `-state`, which is written back.
    File(Box<StateFile>),
}

impl Context {
    /// Runs an edit. Terraform's state is taken over only once the edit has succeeded on a copy, so
    /// a command that is refused writes nothing.
    pub(super) fn edit<T>(
        &self,
        command: StateEdit,
        edit: impl Fn(&EditTarget<'_>) -> Result<T, Error>,
    ) -> Result<T, Error> {
        let edited = self.open_for_edit(command)?;
        let result = edit(&edited);

        match edited.home {
            Home::Stored => edited.finish(result),
            Home::File(file) => result.and_then(|it| file.write(self).map(|()| it)),
            Home::Trial => {
                result?;
                let opened = self.open_root(&self.settings()?, StateAccess::Write, None)?;
                self.edit_stored(opened.state, edited.extent, edit)
            }
        }
    }

    fn edit_stored<T>(
        &self,
        state: State,
        extent: Extent,
        edit: impl FnOnce(&EditTarget<'_>) -> Result<T, Error>,
    ) -> Result<T, Error> {
        let edited = EditTarget {
            context: self,
            state,
            home: Home::Stored,
            extent,
            changes: OnceCell::new(),
        };
        let result = edit(&edited);
        edited.finish(result)
    }

    /// Checks the caller, and opens the state as an edit would find it.
    pub(super) fn open_for_edit(&self, command: StateEdit) -> Result<EditTarget<'_>, Error> {
        self.admit(command)?;
        let edited = |state, home| EditTarget {
            context: self,
            state,
            home,
            extent: match command {
                StateEdit::Push => Extent::All,
                _ => Extent::Records,
            },
            changes: OnceCell::new(),
        };
        if let Some(file) = StateFile::open(self)? {
            return Ok(edited(file.state.clone(), Home::File(file.into())));
        }

        let settings = self.settings()?;
        let replaces_all = command == StateEdit::Push;
        if settings.backend.is_some() {
            let found = self.find_state(&settings, StateAccess::Plan, false)?;
            if !(replaces_all && matches!(found.status, StateStatus::FileBehind(_))) {
                let opened = self.open_found(found, &settings, StateAccess::Plan, None)?;
                if opened.is_temporary {
                    return Ok(edited(opened.state, Home::Trial));
                }
            }
        }

        // An edit may be meant to fix a state that can't be read as a whole.
        let state = self.storage.open(&settings.state)?;
        if let Ok(records) = self.wait(state.records()) {
            let linked = self.folder().zip(settings.backend.as_ref());
            if let Some((folder, backend)) = linked.filter(|_| !replaces_all) {
                folder.refuse_lost_records(
                    backend,
                    &state,
                    records.values().map(|it| &it.value),
                )?;
            }
            self.finish_moves(&state, &records)?;
        }
        Ok(edited(state, Home::Stored))
    }

    /// Finishes the moves of a command that was killed.
    fn finish_moves(&self, state: &State, records: &Records) -> Result<(), Error> {
        let Some((record, _)) = moves::unfinished(records).next() else {
            return Ok(());
        };

        self.warn(&format!(
            "a command was interrupted while it moved {}; cleaning up after it",
            record.addr
        ));
        self.edit_stored(state.clone(), Extent::Records, |edited| {
            self.wait(edited.locker()?.finish_moves(records))
        })
    }
}

impl EditTarget<'_> {
    /// Runs an edit. If it changes the stored state of a folder, it gets a [`Backup`].
    pub(super) fn with_backup(
        &self,
        written: &[(&Record, Option<&Versioned<Record>>)],
        removed: &[Versioned<Record>],
        edit: impl FnOnce() -> Result<(), Error>,
    ) -> Result<(), Error> {
        if !self.is_stored() || !self.context.is_folder() {
            return edit();
        }
        let backup = Backup {
            context: self.context,
            state: &self.state,
        };
        backup.around_edit(written, removed, edit)
    }

    /// Returns the locker for a change that is about to be made.
    pub(super) fn locker(&self) -> Result<Locker, Error> {
        let context = self.context;
        if !self.is_stored() {
            return Ok(context.locker(self.state.clone()));
        }

        if let Some(changes) = self.changes.get() {
            return Ok(changes.locker().clone());
        }
        let state = Storage::existing(self.state.clone())?;
        let changes = context.begin_edit(state, self.extent)?;
        Ok(self.changes.get_or_init(|| changes).locker().clone())
    }

    /// Returns true if the state is not a copy in memory.
    pub(super) fn is_stored(&self) -> bool {
        matches!(self.home, Home::Stored)
    }

    /// Returns true if the edit will run once more.
    pub(super) fn is_trial(&self) -> bool {
        matches!(self.home, Home::Trial)
    }

    /// Ends the edit of a stored state. One that had nothing to write still brings Terraform's file
    /// up to date.
    fn finish<T>(self, result: Result<T, Error>) -> Result<T, Error> {
        match self.changes.into_inner() {
            Some(changes) => changes.finish(result),
            None => {
                let result = result?;
                self.context.catch_up_after(self.extent, Duration::ZERO)?;
                Ok(result)
            }
        }
    }
}
