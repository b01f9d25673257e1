//! Runs `state import-tfstate` in a folder, by which the user chooses a side in a conflict, or
//! gives pravo a pulled copy of the file. A push chooses a side too.

use super::compare::{conflict, losses, needs_file, read_if_changed, read_named};
use super::take_over::{edges, empty_file, sync_of};
use crate::backend::lock::refuse_if_locked;
use crate::context::StateEdit;
use crate::error::Error;
use crate::kind::folder::Folder;
use crate::kind::folder::backup::Backup;
use crate::kind::{StateAccess, StateStatus, Variables};
use pravo_spec::Settings;
use pravo_spec::terraform::Backend;
use pravo_store::State;
use std::path::Path;
use std::time::Duration;

/// The side that wins when both pravo's state and the state file have changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Prefer {
    /// The file replaces all records.
    Tfstate,
    /// The records stay, and this version of the file is ignored.
    Pravo,
}

impl Folder<'_> {
    /// Takes over a state file on request: that of the backend, or the copy at `path`. Returns its
    /// number of records.
    pub(crate) fn take_over_by_hand(
        &self,
        settings: &Settings,
        backend: &Backend,
        path: Option<&Path>,
        prefer: Option<Prefer>,
        dry_run: bool,
    ) -> Result<usize, Error> {
        let state = self.storage.open(&settings.state)?;
        let sync = self.checked_sync(backend, &state)?;

        self.refuse_second_state(backend, &settings.state)
            .map_err(|it| Error::Failed(it.diagnostics().to_vec()))?;
        let place = backend.place.tfstate.as_ref();
        let is_expected =
            place.is_some_and(|it| needs_file(self.publishing_so_far(backend, &state), it, &sync));
        let has_moved = state.meta().is_some_and(|it| it.moved_to.is_some());
        let starts_empty = has_moved
            && prefer == Some(Prefer::Tfstate)
            && path.is_none()
            && self.has_only_left_over_file(backend, &state)?;
        let mut file = match read_named(self, backend, path)? {
            // The objects of a file that a move has left behind are managed at the new place.
            left_over if starts_empty => {
                let mut empty = empty_file(&state, &sync);
                if let Some(file) = left_over {
                    empty.version = file.version;
                    empty.is_from_elsewhere = false;
                }
                empty
            }
            Some(file) => file,
            None if prefer.is_some() && is_expected => empty_file(&state, &sync),
            None => {
                return Err(Error::failed(
                    "pravo finds no state file in the backend; name a copy of it",
                ));
            }
        };
        self.require_seal(backend, &state, file.is_encrypted)?;
        if prefer.is_none() && !sync.is_superseded_by(&file.version) {
            let losses = losses(self, &file, &state)?;
            if !losses.is_empty() {
                let error = conflict("the state file", &losses, &self.command_hints());
                return Err(Error::Failed(vec![error]));
            }
        }
        if dry_run {
            return Ok(file.records.len());
        }

        if path.is_none() && !sync.is_claimed() {
            self.require_choice_to_publish(backend, settings)?;
        }
        self.admit(StateEdit::ImportTfstate)?;
        // A team that leaves a server may have locked it for good.
        refuse_if_locked(
            &self.storage,
            place.filter(|it| it.server.is_none() || path.is_none()),
            Some(&state),
        )?;
        let locker = self.claim(backend, state)?;
        if prefer == Some(Prefer::Pravo) {
            self.wait(locker.state().change_sync(|sync| {
                let dialect = self.recorded_dialect(sync).or(file.dialect);
                sync.prefer_records_to(&file.version, dialect, file.is_from_elsewhere);
                true
            }))?;
        } else {
            // While there is a conflict, no apply can finish the work of a killed one.
            self.storage
                .refuse_during_apply(locker.state(), "state unlock -stale")?;
            file.add_edges(&edges(
                self.load_any(Variables::MayBeUnknown)
                    .ok()
                    .map(|it| it.declarations())
                    .as_ref(),
            ));
            let records = self.wait(locker.state().records())?;
            file.keep_protections(&records);

            let backup = Backup {
                context: self,
                state: locker.state(),
            };
            let import = || {
                self.wait(locker.import_tfstate(file.contents(), |_| true))
                    .map(drop)
            };
            // An undo would bring back records whose objects are managed at the new place.
            if starts_empty {
                import()?;
            } else {
                backup.around_import(&records, &file.records, import)?;
            }
        }

        if prefer.is_some() {
            self.storage.mark_as_in_use(&settings.state)?;
        }
        let dialect = file.dialect.or(sync.dialect());
        self.register_state(
            backend,
            &self.reopen(locker.state())?,
            &settings.state,
            dialect,
        )?;
        self.catch_up(Duration::ZERO)?;
        Ok(file.records.len())
    }

    /// Returns true if the backend of a state that has moved has no file, or only the one that the
    /// move has left behind.
    pub(crate) fn has_only_left_over_file(
        &self,
        backend: &Backend,
        state: &State,
    ) -> Result<bool, Error> {
        let Some((place, sync)) = backend.place.tfstate.as_ref().zip(sync_of(state)) else {
            return Ok(false);
        };
        Ok(read_if_changed(self, place, sync)?.is_none())
    }

    /// Publishes a state that was pushed to an empty location, where its file may be missing too.
    pub(crate) fn publish_copy(&self) -> Result<(), Error> {
        let settings = self.settings()?;
        let state = self.storage.open(&settings.state)?;
        if let Some(backend) = settings.backend.filter(|_| sync_of(&state).is_some()) {
            self.overrule_file_behind(&backend, &state)?;
        }
        self.catch_up(Duration::ZERO)
    }

    /// Lets the records that the user has pushed win over a file that is missing or older.
    pub(super) fn overrule_file_behind(
        &self,
        backend: &Backend,
        state: &State,
    ) -> Result<(), Error> {
        let status = self.compare_with_file(backend, state, StateAccess::Show)?;
        if let StateStatus::FileBehind(behind) = status {
            let locker = self.storage.writer(state.clone())?;
            self.wait(locker.state().change_sync(|sync| {
                sync.prefer_records_to(&behind.version, None, behind.is_missing);
                true
            }))?;
        }
        Ok(())
    }
}
