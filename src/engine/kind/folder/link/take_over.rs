//! Imports Terraform's state file into pravo's state, and imports it again when it changes.
//!
//! Each command that opens the state of a folder passes through [`Folder::take_over_if_due`]. That
//! compares the file with the [`TfstateSync`] in the state's metadata, which names the last version
//! that pravo has imported or written:
//!
//! | The file | A command that reads | A command that writes |
//! |---|---|---|
//! | is that version | uses pravo's state | uses pravo's state |
//! | is another, and nothing is lost | imports it into memory | imports it into the state |
//! | is another, and lacks a change of pravo | reports a conflict | reports a conflict |
//!
//! An import loses nothing if the file follows the last one that pravo has written, or if the
//! records are empty or equal to it.
//!
//! The user resolves a conflict with `state import-tfstate`, in `by_hand.rs`.
//!
//! # Invariants
//!
//! - A command that only reads writes nothing to the backend.
//! - An automatic import never drops a change of pravo, and never replaces sealed records.
//! - A file that can't be read is an error, and never an empty state.
//! - A state belongs to one workspace of one backend.

use super::compare::{
    EarlyComparison, TfstateStatus, compare, conflict, losses, missing, needs_file, read_if_changed,
};
use super::digest::DigestItem;
use super::publishing::outcome_of;
use crate::backend::lock::refuse_if_locked;
use crate::context::StateEdit;
use crate::error::Error;
use crate::kind::folder::Folder;
use crate::kind::folder::init_record::InitRecord;
use crate::kind::{OpenedState, StateAccess};
use crate::parallel;
use crate::tfstate::{FileBehind, TfstateContents};
use pravo_model::hash::sha256_hex;
use pravo_model::meta::{Dialect, Publishing, TfstateSync};
use pravo_model::terraform::TfstateVersion;
use pravo_model::{Address, CommandHints, Diagnostic, Mode, Severity, StateLocation};
use pravo_spec::terraform::{Backend, Place};
use pravo_spec::{Declarations, Settings};
use pravo_store::{Locker, MemoryStore, State};
use std::collections::HashMap;
use std::sync::Arc;

/// What a command finds in the place of Terraform's file.
enum Found {
    /// Nothing to import. A local file may be older than the records.
    Known(Option<FileBehind>),
    /// A file whose import loses nothing.
    New(Box<TfstateContents>),
}

impl Folder<'_> {
    /// Returns the state that an operation uses in place of the `stored` one. With `declared`, an
    /// import takes its edges from the configuration, which has far fewer than the file.
    /// `is_only_state` is true if the pointer beside the file has been checked.
    pub(crate) fn take_over_if_due(
        &self,
        stored: OpenedState,
        backend: &Backend,
        settings: &Settings,
        access: StateAccess,
        declared: Option<&Declarations>,
        is_only_state: bool,
    ) -> Result<OpenedState, Error> {
        if self.asks_to_publish() && access != StateAccess::Show {
            self.check_setting_to_publish(backend, &stored.state, access)?;
        }
        if access == StateAccess::Write
            && let Some(sync) = sync_of(&stored.state)
        {
            let dialect = self.recorded_dialect(sync);
            self.register_state(backend, &stored.state, &settings.state, dialect);
        }

        // A file that looks new may just have been imported or published by another job.
        let due = self.due_import(backend, settings, &stored.state, access, is_only_state);
        if !matches!(due, Ok(Found::Known(_))) && self.has_newer_sync(&stored.state)? {
            return self.open_root(settings, access, declared);
        }

        let found = match due {
            Err(Error::Stale(reasons)) if access == StateAccess::Show => {
                for mut reason in reasons {
                    reason.severity = Severity::Warning;
                    self.report(reason);
                }
                return Ok(stored);
            }
            Err(Error::Stale(reasons)) => return Err(Error::Failed(reasons)),
            other => other?,
        };

        let (mut file, file_behind) = match found {
            Found::Known(behind) => (None, behind),
            Found::New(file) => (Some(*file), None),
        };

        // A run decides this when it has its plan.
        if let Some(behind) = file_behind.as_ref().filter(|_| declared.is_none()) {
            self.warn_of_local_file(behind);
        }

        let is_only_read = matches!(access, StateAccess::Show | StateAccess::Export);
        if declared.is_some() && !is_only_read && self.planned.is_none() {
            self.refuse_missing_variables(
                backend,
                &sync_of(&stored.state).cloned().unwrap_or_default(),
            )?;
        }
        if file.is_none() && (sync_of(&stored.state).is_some() || is_only_read) {
            return Ok(OpenedState {
                file_behind,
                ..stored
            });
        }

        if let Some(file) = &mut file {
            tracing::debug!(file = %name_of(backend), serial = file.version.serial, "importing Terraform's state");
            if declared.is_some() {
                self.warn_of_later_gzip(file);
            }
            let edges = edges(declared);
            file.add_edges(&edges);
            if sync_of(&stored.state).is_some() {
                self.prepare_reimport(backend, file, &stored.state, &edges)?;
            }
        }

        if matches!(access, StateAccess::Save | StateAccess::Write) {
            self.check_take_over(&stored.state, file.as_ref(), backend, settings)?;
        }
        if access != StateAccess::Write {
            let state = self.in_memory(file.as_ref())?;
            if access == StateAccess::Save {
                self.wait(stored.state.copy_what_outlasts_an_import(&state))?;
            }
            return Ok(OpenedState::temporary(state));
        }

        self.import_into(stored.state, file, backend, settings)?;
        self.open_root(settings, access, declared)
    }

    /// Fails if `publish_tfstate` can't be followed. A branch may be older than the seal of its
    /// state, so that stops only a write.
    fn check_setting_to_publish(
        &self,
        backend: &Backend,
        state: &State,
        access: StateAccess,
    ) -> Result<(), Error> {
        match self.refuse_to_publish(backend, state) {
            Err(error) if access != StateAccess::Write && self.is_to_be_sealed(state) => {
                self.warn_once(error.to_string());
                Ok(())
            }
            checked => checked,
        }
    }

    /// Fails if the settings of the folder do not allow a take-over.
    fn check_take_over(
        &self,
        state: &State,
        file: Option<&TfstateContents>,
        backend: &Backend,
        settings: &Settings,
    ) -> Result<(), Error> {
        self.require_seal(backend, state, file.is_some_and(|it| it.is_encrypted))?;
        if sync_of(state).is_none() {
            self.require_choice_to_publish(backend, settings)?;
        }
        if !state.is_sealed() {
            self.storage.refuse_clear(state.location())?;
        }
        Ok(())
    }

    /// Ties a state to its backend, and writes the records of the file, if there is one.
    fn import_into(
        &self,
        state: State,
        file: Option<TfstateContents>,
        backend: &Backend,
        settings: &Settings,
    ) -> Result<(), Error> {
        if file.is_some() {
            self.admit(StateEdit::TakeOver)?;
        }

        let compared = sync_of(&state).cloned();
        let locker = self.claim(backend, state)?;
        let Some(file) = file else {
            return Ok(());
        };

        // Another command may have been faster.
        let is_due = |sync: &TfstateSync| {
            compared.as_ref() == Some(sync)
                || !sync.knows(&file.version.sha256) && sync.is_superseded_by(&file.version)
        };
        if !self.wait(locker.import_tfstate(file.contents(), is_due))? {
            return Ok(());
        }

        self.forget_local_file(&backend.place);
        if !file.is_from_elsewhere {
            let outcome = outcome_of(self.publishing(backend, locker.state()));
            self.warn(&format!(
                "pravo has migrated {} into {}; the file {outcome}",
                name_of(backend),
                settings.state
            ));
        }
        Ok(())
    }

    /// Reads the pulled copy that `-state` names into memory, for a plan that is not kept.
    pub(crate) fn open_copy(
        &self,
        backend: &Backend,
        declared: &Declarations,
    ) -> Result<OpenedState, Error> {
        let name = name_of(backend);
        let place = backend.place.tfstate.as_ref();
        let file = place
            .map(|it| read_if_changed(self, it, &TfstateSync::default()))
            .transpose()?;
        let mut file = file.flatten().ok_or_else(|| {
            format!("-state: {name} is missing or empty; write it with \"tofu state pull\"")
        })?;

        self.warn_once(format!(
            "this plan is of the copy {name}, and lacks any later change in the backend"
        ));
        file.add_edges(&edges(Some(declared)));
        Ok(OpenedState::temporary(self.in_memory(Some(&file))?))
    }

    /// Finds out if the state file has to be imported. A conflict is an [`Error::Stale`].
    fn due_import(
        &self,
        backend: &Backend,
        settings: &Settings,
        state: &State,
        access: StateAccess,
        is_only_state: bool,
    ) -> Result<Found, Error> {
        let sync = self.checked_sync(backend, state)?;
        if !sync.is_claimed() {
            self.refuse_state_left_behind(&backend.place, &settings.state)?;
        }

        if is_only_state {
            return self.file_to_import(backend, state, &sync, access);
        }

        // Each of the two waits for the backend. A second state explains whatever the other finds.
        let (only_state, file) = parallel::join(
            || self.refuse_second_state(backend, &settings.state),
            || self.file_to_import(backend, state, &sync, access),
        );
        only_state.and(file)
    }

    fn file_to_import(
        &self,
        backend: &Backend,
        state: &State,
        sync: &TfstateSync,
        access: StateAccess,
    ) -> Result<Found, Error> {
        let Some(place) = &backend.place.tfstate else {
            if sync.has_finished_import() {
                return Ok(Found::Known(None));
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

        // What is about to be imported must be the newest version of the file.
        let early = EarlyComparison::take(self, place, sync)
            .filter(|it| access != StateAccess::Write || matches!(it, TfstateStatus::Known(_)));
        let publishing = self.publishing(backend, state);
        let (file, otherwise) = match early.map_or_else(|| compare(self, place, sync), Ok)? {
            TfstateStatus::New(file) => (*file, None),
            TfstateStatus::Missing if needs_file(publishing, place, sync) => {
                let error = Error::Stale(vec![missing(place, &self.command_hints())]);
                (empty_file(state, sync), Some(Err(error)))
            }
            TfstateStatus::Missing if sync.imported().is_none() && !sync.has_changes() => {
                return check_digest().map(|()| Found::Known(None));
            }
            TfstateStatus::Missing if publishing == Publishing::Off => {
                return Ok(Found::Known(self.copy_without_file(backend, state)?));
            }
            _ if publishing != Publishing::OnDisk => return Ok(Found::Known(None)),
            known => match self.look_at_local_file(place, state, known.digest())? {
                Some(behind) if behind.is_set_back => {
                    let older = read_if_changed(self, place, &TfstateSync::default())?;
                    let older = older.unwrap_or_else(|| empty_file(state, sync));
                    (older, Some(Ok(Found::Known(Some(behind)))))
                }
                behind => return Ok(Found::Known(behind)),
            },
        };
        if otherwise.is_none() && !file.is_encrypted {
            self.refuse_clear_file(backend, place)?;
        }
        if !sync.has_changes() && sync.knows(&file.version.sha256) {
            return Ok(Found::Known(None));
        }

        let follows = otherwise.is_none() && sync.is_superseded_by(&file.version);
        if let Some(losses) = self.obstacle_to_import(&file, follows, state)? {
            let error = conflict(&place.to_string(), &losses, &self.command_hints());
            return otherwise.unwrap_or(Err(Error::Stale(vec![error])));
        }
        if access != StateAccess::Show {
            refuse_if_locked(&self.storage, Some(place), Some(state))?;
        }
        check_digest().map(|()| Found::New(file.into()))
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

    /// Returns the sync record that a state has now.
    pub(crate) fn current_sync(&self, state: &State) -> Result<TfstateSync, Error> {
        Ok(sync_of(&self.reopen(state)?).cloned().unwrap_or_default())
    }

    /// Reads the metadata of a state once more.
    pub(crate) fn reopen(&self, state: &State) -> Result<State, Error> {
        self.wait(state.reopen())
    }

    /// Returns true if another job has imported or published a file since a state was opened.
    fn has_newer_sync(&self, state: &State) -> Result<bool, Error> {
        let opened = sync_of(state).cloned().unwrap_or_default();
        let meta = self.wait(pravo_store::read_meta(state.objects().as_ref()))?;
        let current = meta.and_then(|it| it.terraform).unwrap_or_default();
        Ok(!current.has_seen_same_files(&opened))
    }

    /// Prepares a file for replacing the records of a state. It warns of the resources that the
    /// file no longer has, since Terraform may have lost them by mistake.
    fn prepare_reimport(
        &self,
        backend: &Backend,
        file: &mut TfstateContents,
        state: &State,
        declared: &HashMap<Address, Vec<Address>>,
    ) -> Result<(), Error> {
        let records = self.wait(state.records())?;
        file.keep_protections(&records);
        file.keep_unchanged(&records, declared);

        let dropped = records.values().filter(|it| {
            it.mode == Mode::Managed
                && !it.extras.is_planned_import
                && !file.records.contains_key(&it.addr)
        });
        let names = Vec::from_iter(dropped.map(|it| it.terraform_address()));
        if !names.is_empty() && sync_of(state).is_some_and(TfstateSync::has_changes) {
            self.warn_once(format!(
                "{} has changed since pravo's last apply, and no longer has {}",
                name_of(backend),
                pravo_plan::some_of(&Vec::from_iter(names.iter().map(String::as_str)))
            ));
        }
        Ok(())
    }

    /// Fails if pravo has the records of a place in another location than `empty`, as it has after
    /// an edit of `$settings.state`.
    fn refuse_state_left_behind(&self, place: &Place, empty: &StateLocation) -> Result<(), Error> {
        for location in InitRecord::read(self)?.locations_of(self, place) {
            if location.full_name() == empty.full_name() {
                continue;
            }
            match self.has_records_at(&location) {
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
                Err(error) => self.warn_once(format!(
                    "pravo can't tell if {location} has records of this folder: {error}"
                )),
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
        if sync_of(state).is_some() {
            self.require_seal(backend, state, false)?;
        }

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

    /// Returns a state in memory with the contents of a file, and its sync record.
    pub(crate) fn in_memory(&self, file: Option<&TfstateContents>) -> Result<State, Error> {
        let objects = Arc::new(MemoryStore::new());
        let open = || self.wait(State::open_write(objects.clone(), &*self.clock()));
        if let Some(file) = file {
            self.wait(
                self.locker(open()?)
                    .import_tfstate(file.contents(), |_| true),
            )?;
        }
        open()
    }

    /// Creates a state if needed, and marks it as that of a place.
    pub(super) fn claim(&self, backend: &Backend, state: State) -> Result<Locker, Error> {
        self.require_named_state(backend)?;

        let default = self.initial_publishing(backend, &state);
        let place = &backend.place;
        let claim = |sync: &mut TfstateSync| sync.claim(&place.workspace, place.digest(), default);

        let locker = self.storage.writer(state)?;
        self.wait(locker.state().change_sync(claim))?;
        Ok(locker)
    }

    /// Records where the state is, and protects it from `tofu workspace delete`.
    pub(super) fn register_state(
        &self,
        backend: &Backend,
        state: &State,
        location: &StateLocation,
        dialect: Option<Dialect>,
    ) {
        self.remember_place(&backend.place, location, dialect);
        self.shelter_state(backend, self.publishing(backend, state));
    }
}

/// Returns the empty state that a missing file stands for.
pub(super) fn empty_file(state: &State, sync: &TfstateSync) -> TfstateContents {
    let mut file = TfstateContents::default();
    file.version = last_version(state);
    file.version.sha256 = sha256_hex(&[]);
    file.dialect = sync.dialect();
    file.is_from_elsewhere = true;
    file
}

/// Returns the newest version of the state file that a folder's state has imported or published.
/// Without any, it has the lineage of the state and the serial number 0.
pub(crate) fn last_version(state: &State) -> TfstateVersion {
    let imported = sync_of(state).and_then(|it| it.imported().cloned());
    let mut version = imported.unwrap_or_else(|| TfstateVersion {
        lineage: state.lineage().unwrap_or_default().to_owned(),
        ..TfstateVersion::default()
    });
    version.serial = sync_of(state).map_or(0, TfstateSync::last_serial);
    version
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

/// Returns the sync record of a state, which only the state of a folder has.
pub(crate) fn sync_of(state: &State) -> Option<&TfstateSync> {
    state.meta()?.terraform.as_ref()
}

pub(super) fn name_of(backend: &Backend) -> String {
    match &backend.place.tfstate {
        Some(tfstate) => tfstate.to_string(),
        None => format!("the state in {}", backend.place),
    }
}

/// Returns the declared dependencies of each address.
pub(crate) fn edges(declared: Option<&Declarations>) -> HashMap<Address, Vec<Address>> {
    let Some(declared) = declared else {
        return HashMap::new();
    };
    declared
        .nodes
        .iter()
        .enumerate()
        .map(|(index, node)| (node.address.clone(), declared.dependencies_at(index)))
        .collect()
}
