//! Finds the [`StateStatus`] of a folder.
//!
//! The [`TfstateSync`] in the state's metadata names the last version of Terraform's file that
//! pravo has imported or written:
//!
//! | The file | Status |
//! |---|---|
//! | is that version | current |
//! | is another, and its import loses nothing | ahead |
//! | is an older one that pravo has replaced, and the state no longer publishes | current |
//! | is any other older one, or is missing although the state publishes | behind |
//! | is another, and lacks a change of pravo | a conflict |
//!
//! An import loses nothing if the file follows the last one that pravo has written, or if the
//! records are empty or equal to it. The user resolves the last two cases in `by_hand.rs`.
//!
//! # Invariants
//!
//! - A file that can't be read is an error, and never an empty state.
//! - A state belongs to one workspace of one backend.

use super::compare::{
    EarlyComparison, TfstateStatus, add_differences, compare, conflict, is_obsolete, losses,
    needs_file,
};
use super::digest::DigestItem;
use super::take_over::{empty_file, last_version, name_of, sync_of};
use crate::backend::lock::refuse_if_locked;
use crate::error::Error;
use crate::kind::folder::Folder;
use crate::kind::folder::init_record::InitRecord;
use crate::kind::{StateAccess, StateStatus};
use crate::parallel;
use crate::tfstate::{FileBehind, TfstateContents};
use pravo_model::meta::TfstateSync;
use pravo_model::{CommandHints, Diagnostic, StateLocation};
use pravo_spec::Settings;
use pravo_spec::terraform::{Backend, Place, Tfstate};
use pravo_store::State;

impl Folder<'_> {
    /// Returns the status of a stored state. `is_only_state` is true if the pointer beside the file
    /// has been checked.
    pub(crate) fn status_of(
        &self,
        backend: &Backend,
        settings: &Settings,
        state: &State,
        access: StateAccess,
        is_only_state: bool,
    ) -> Result<StateStatus, Error> {
        let status = self.checked_sync(backend, state).and_then(|sync| {
            if !sync.is_claimed() {
                self.refuse_state_left_behind(&backend.place, &settings.state)?;
            }
            if is_only_state {
                return self.compare_with_file(backend, state, access);
            }

            // Both wait for the backend. A second state explains whatever the other one finds.
            let (only_state, status) = parallel::join(
                || self.refuse_second_state(backend, &settings.state),
                || self.compare_with_file(backend, state, access),
            );
            only_state.and(status)
        });

        match status {
            Err(Error::Stale(errors)) => Ok(StateStatus::Conflict(errors)),
            other => other,
        }
    }

    /// Returns the status of a state that is known to be that of the backend.
    pub(crate) fn compare_with_file(
        &self,
        backend: &Backend,
        state: &State,
        access: StateAccess,
    ) -> Result<StateStatus, Error> {
        let sync = &sync_of(state).cloned().unwrap_or_default();
        let Some(place) = &backend.place.tfstate else {
            if sync.has_finished_import() {
                return Ok(StateStatus::Current);
            }
            return Err(Error::failed(format!(
                "pravo can't read the backend {}; give a pulled copy of its state to {}",
                backend.place.kind,
                self.command("state import-tfstate")
            )));
        };
        let check_digest = || match DigestItem::of(self, place)? {
            Some(item) if access != StateAccess::Show => item.refuse_other_file(),
            _ => Ok(()),
        };

        // An import has to use the newest version of the file.
        let early = EarlyComparison::take(self, place, sync)
            .filter(|it| access != StateAccess::Write || matches!(it, TfstateStatus::Known));
        let (file, is_missing) = match early.map_or_else(|| compare(self, place, sync), Ok)? {
            TfstateStatus::Known => return Ok(StateStatus::Current),
            TfstateStatus::New(file) => (*file, false),
            TfstateStatus::Missing
                if needs_file(self.publishing_so_far(backend, state), place, sync) =>
            {
                (empty_file(state, sync), true)
            }
            TfstateStatus::Missing if sync.imported().is_some() || sync.has_changes() => {
                return Ok(StateStatus::Current);
            }
            TfstateStatus::Missing if sync_of(state).is_some() => {
                return check_digest().map(|()| StateStatus::Current);
            }
            TfstateStatus::Missing => return check_digest().map(|()| StateStatus::Absent),
        };
        if !is_missing && !file.is_encrypted {
            self.refuse_clear_file(backend, place)?;
        }
        if !sync.has_changes() && sync.knows(&file.version.sha256) {
            return Ok(StateStatus::Current);
        }

        let follows = !is_missing && sync.is_superseded_by(&file.version);
        if let Some(differences) = self.obstacle_to_import(&file, follows, state)? {
            let last = last_version(state);
            let is_older =
                file.version.lineage == last.lineage && file.version.serial < last.serial;
            if is_older && is_obsolete(self.publishing_so_far(backend, state), &file, sync) {
                return Ok(StateStatus::Current);
            }
            if !is_missing && !is_older {
                let error = conflict(&place.to_string(), &differences, &self.command_hints());
                return Ok(StateStatus::Conflict(vec![error]));
            }

            let error = if is_missing {
                self.missing_file(place, state)
            } else {
                self.older_file(place, state, &differences)
            };
            return Ok(StateStatus::FileBehind(Box::new(FileBehind {
                version: file.version,
                is_missing,
                error,
            })));
        }

        if access != StateAccess::Show {
            refuse_if_locked(&self.storage, Some(place), Some(state))?;
        }
        check_digest()?;
        Ok(match sync_of(state) {
            Some(_) => StateStatus::FileAhead(file.into()),
            None => StateStatus::OnlyTfstate(file.into()),
        })
    }

    /// Returns the error for a file that has disappeared. A new environment often begins as a copy
    /// of a folder without that file, and would destroy the first one.
    pub(super) fn missing_file(&self, place: &Tfstate, state: &State) -> Diagnostic {
        let cause = if place.is_local() {
            "this folder may be a copy for another environment"
        } else {
            "its objects may have been destroyed, or the login may be for another state"
        };
        let mut error = Diagnostic::error(format!(
            "{place} is missing or empty, but {} still has its records; {cause}",
            state.location()
        ));

        error.add_help(format!(
            "put the file back, or keep the records with {}, or start empty with {}",
            self.command("state import-tfstate -prefer=pravo"),
            self.command("state import-tfstate -prefer=tfstate")
        ));
        if place.is_local() {
            error.add_help(format!(
                "a pipeline that hands on only pravo's state needs publish_tfstate = false in {}",
                self.settings_file()
            ));
        }
        error
    }

    fn older_file(&self, place: &Tfstate, state: &State, differences: &[String]) -> Diagnostic {
        let mut error = Diagnostic::error(format!(
            "{place} was replaced by an older version, but {} has the newer records",
            state.location()
        ));
        add_differences(&mut error, differences);
        error.with_help(format!(
            "keep the records with {}, or go on from the file with {}",
            self.command("state import-tfstate -prefer=pravo"),
            self.command("state import-tfstate -prefer=tfstate")
        ))
    }

    /// Returns the differences if a file must not be imported unasked. `follows` is true if it is
    /// based on a version that has all of pravo's changes.
    pub(super) fn obstacle_to_import(
        &self,
        file: &TfstateContents,
        follows: bool,
        state: &State,
    ) -> Result<Option<Vec<String>>, Error> {
        // Nobody has signed the file, so it replaces sealed records only if somebody asks for that.
        let is_protected = state.is_sealed() && self.storage.has_records(state)?;
        if follows && !is_protected {
            return Ok(None);
        }

        // A running apply may be about to record something.
        let losses = losses(self, file, state)?;
        let is_safe = losses.is_empty()
            && !is_protected
            && self
                .storage
                .running_apply(&self.locker(state.clone()))?
                .is_none();
        Ok((!is_safe).then_some(losses))
    }

    /// Returns true if another job has imported or published a file since a state was opened.
    pub(crate) fn has_newer_sync(&self, state: &State) -> Result<bool, Error> {
        let opened = sync_of(state).cloned().unwrap_or_default();
        let meta = self.wait(pravo_store::read_meta(state.objects().as_ref()))?;
        let current = meta.and_then(|it| it.terraform).unwrap_or_default();
        Ok(!current.has_seen_same_files(&opened))
    }

    /// Fails if pravo has the records of a place in another location than `empty`, as it has after
    /// an edit of `$settings.state`.
    fn refuse_state_left_behind(&self, place: &Place, empty: &StateLocation) -> Result<(), Error> {
        for location in InitRecord::read(self)?.locations_of(self, place) {
            if location.full_name() == empty.full_name() {
                continue;
            }
            match self.storage.has_records_at(&location) {
                Ok(false) => {}
                Ok(true) => {
                    let error = Diagnostic::error(format!(
                        "{empty} is empty, and {location} has the records of {place}"
                    ));
                    let help = format!(
                        "run {} to copy them, with any -backend-config",
                        self.command("init -migrate-state")
                    );
                    return Err(Error::Stale(vec![error.with_help(help)]));
                }
                Err(cause) => {
                    let error = Diagnostic::error(format!(
                        "{empty} is empty, and pravo can't tell if {location} has the records of \
                         {place}"
                    ));
                    let help = "let the first apply run with the right to read that location";
                    let error = error.with_causes(cause.diagnostics()).with_help(help);
                    return Err(Error::Failed(vec![error]));
                }
            }
        }
        Ok(())
    }

    /// Returns the sync record of a state, after checking that the state belongs to this place.
    pub(super) fn checked_sync(
        &self,
        backend: &Backend,
        state: &State,
    ) -> Result<TfstateSync, Error> {
        let location = state.location();

        // Only a `state` block can name the wrong state. One beside the file moves with the file.
        let place = &backend.place;
        let is_other_place = |digest: &str| backend.is_state_named && digest != place.digest();
        match sync_of(state) {
            Some(sync) if sync.workspace() != place.workspace => Err(Error::failed(format!(
                "{location} is the state of the workspace {}; {}",
                sync.workspace(),
                self.advice_for_workspaces()
            ))),
            Some(sync) if sync.place().is_some_and(is_other_place) => Err(belongs_elsewhere(
                location,
                backend,
                self.settings_file(),
                &self.command_hints(),
            )),
            Some(sync) => Ok(sync.clone()),
            None if self.is_of_cue(state)? => Err(Error::stale(format!(
                "{location} belongs to a root in CUE, as \"pravo adopt\" makes one; put its \
                     .cue files back"
            ))),
            None => {
                self.require_cloud_workspace(place)?;
                Ok(TfstateSync::default())
            }
        }
    }

    /// Returns true if a state without a sync record has records. Another command may just be
    /// taking it over, so the sync record is looked for once more.
    pub(super) fn is_of_cue(&self, state: &State) -> Result<bool, Error> {
        if state.meta().is_none() || !self.storage.has_records(state)? {
            return Ok(false);
        }
        Ok(sync_of(&self.reopen(state)?).is_none())
    }
}

fn belongs_elsewhere(
    location: &str,
    backend: &Backend,
    file: &str,
    command_hints: &CommandHints,
) -> Error {
    let error = Diagnostic::error(format!(
        "{location} belongs to another place than {}",
        name_of(backend)
    ));
    let help = format!(
        "give each environment its own state in {file}; if the state has \
         moved, run {} for the old place, and then {} for the new one",
        command_hints.quote("init -reconfigure"),
        command_hints.quote("init -migrate-state")
    );
    Error::Failed(vec![error.with_help(help)])
}
