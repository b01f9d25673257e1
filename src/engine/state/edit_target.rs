//! Runs an edit by hand on the state that it is meant for: the stored one, or a state file.

use super::StateFile;
use crate::cancel::CancelToken;
use crate::context::{Context, StateEdit};
use crate::error::Error;
use crate::kind::StateAccess;
use crate::kind::folder::backup::Backup;
use crate::state::publish_after;
use crate::storage::Storage;
use pravo_model::Record;
use pravo_store::{Locker, State, Versioned, moves};

/// The state that an edit works on.
pub(super) struct EditTarget<'a> {
    pub(super) context: &'a Context,
    pub(super) state: State,
    home: Home,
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
            Home::Stored => publish_after(self.folder(), result),
            Home::File(file) => result.and_then(|it| file.write(self).map(|()| it)),
            Home::Trial => {
                result?;
                let opened = self.open_root(&self.settings()?, StateAccess::Write, None)?;
                publish_after(
                    self.folder(),
                    edit(&EditTarget {
                        context: self,
                        state: opened.state,
                        home: Home::Stored,
                    }),
                )
            }
        }
    }

    /// Checks the caller, and opens the state as an edit would find it.
    pub(super) fn open_for_edit(&self, command: StateEdit) -> Result<EditTarget<'_>, Error> {
        self.admit(command)?;
        let edited = |state, home| EditTarget {
            context: self,
            state,
            home,
        };
        if let Some(file) = StateFile::open(self)? {
            return Ok(edited(file.state.clone(), Home::File(file.into())));
        }

        let settings = self.settings()?;
        if settings.backend.is_some() {
            let opened = self.open_root(&settings, StateAccess::Plan, None)?;
            if opened.is_temporary {
                return Ok(edited(opened.state, Home::Trial));
            }
        }

        let stored = edited(self.storage.open(&settings.state)?, Home::Stored);
        stored.finish_moves()?;
        Ok(stored)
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

        let locker = context
            .storage
            .writer(Storage::existing(self.state.clone())?)?;
        if let Some((folder, backend)) = context.folder().zip(context.settings()?.backend) {
            folder.begin_changes(&backend, locker.state(), &CancelToken::default())?;
        }
        Ok(locker)
    }

    /// Returns true if the state is not a copy in memory.
    pub(super) fn is_stored(&self) -> bool {
        matches!(self.home, Home::Stored)
    }

    /// Returns true if the edit will run once more.
    pub(super) fn is_trial(&self) -> bool {
        matches!(self.home, Home::Trial)
    }

    /// Finishes the moves of a command that was killed.
    fn finish_moves(&self) -> Result<(), Error> {
        // An edit may be meant to fix a state that can't be read as a whole.
        let records = self.context.wait(self.state.records()).unwrap_or_default();
        if let Some((record, _)) = moves::unfinished(&records).next() {
            self.context.warn(&format!(
                "a command was interrupted while it moved {}; cleaning up after it",
                record.addr
            ));
            let finished = self
                .locker()
                .and_then(|it| self.context.wait(it.finish_moves(&records)));
            publish_after(self.context.folder(), finished)?;
        }
        Ok(())
    }
}
