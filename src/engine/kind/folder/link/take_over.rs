//! Imports Terraform's state file into pravo's state, and imports it again when it changes.
//!
//! `status.rs` has found a file whose import loses nothing. A command that writes imports it into
//! the state, and any other into memory.
//!
//! # Invariants
//!
//! - A command that only reads writes nothing to the backend.
//! - An automatic import never drops a change of pravo, and never replaces sealed records.

use super::compare::read_if_changed;
use crate::context::StateEdit;
use crate::error::Error;
use crate::kind::folder::Folder;
use crate::kind::{OpenedState, StateAccess};
use crate::tfstate::TfstateContents;
use pravo_model::hash::sha256_hex;
use pravo_model::meta::{Dialect, TfstateSync};
use pravo_model::terraform::TfstateVersion;
use pravo_model::{Address, Mode, StateLocation};
use pravo_spec::terraform::Backend;
use pravo_spec::{Declarations, Settings};
use pravo_store::{Locker, MemoryStore, State};
use std::collections::HashMap;
use std::sync::Arc;

impl Folder<'_> {
    /// Returns the state that an operation uses in place of the `stored` one. `file` is Terraform's
    /// state, if that has to be imported.
    pub(crate) fn take_over(
        &self,
        stored: OpenedState,
        mut file: Option<TfstateContents>,
        backend: &Backend,
        settings: &Settings,
        access: StateAccess,
        declared: Option<&Declarations>,
    ) -> Result<OpenedState, Error> {
        if access == StateAccess::Write
            && let Some(sync) = sync_of(&stored.state)
        {
            let dialect = self.recorded_dialect(sync);
            self.register_state(backend, &stored.state, &settings.state, dialect)?;
        }

        let is_only_read = matches!(access, StateAccess::Show | StateAccess::Export);
        if declared.is_some() && !is_only_read && self.planned.is_none() {
            self.refuse_missing_variables(
                backend,
                &sync_of(&stored.state).cloned().unwrap_or_default(),
            )?;
        }
        if file.is_none() && (sync_of(&stored.state).is_some() || is_only_read) {
            return Ok(stored);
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

    /// Fails if the folder asks for a seal that its state lacks, or if `publish_tfstate` can't be
    /// followed.
    pub(crate) fn check_settings(
        &self,
        backend: &Backend,
        state: &State,
        access: StateAccess,
    ) -> Result<(), Error> {
        if sync_of(state).is_some() {
            self.require_seal(backend, state, false)?;
        }
        if !self.asks_to_publish() || access == StateAccess::Show {
            return Ok(());
        }

        // A branch may be older than the seal of its state, so that stops only a write.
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

        if !file.is_from_elsewhere {
            let outcome = self.publishing(backend, locker.state()).outcome();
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

    /// Returns the sync record that a state has now.
    pub(crate) fn current_sync(&self, state: &State) -> Result<TfstateSync, Error> {
        Ok(sync_of(&self.reopen(state)?).cloned().unwrap_or_default())
    }

    /// Reads the metadata of a state once more.
    pub(crate) fn reopen(&self, state: &State) -> Result<State, Error> {
        self.wait(state.reopen())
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

        let publishes = self.publishes_when_new(backend, &state);
        let place = &backend.place;
        let claim =
            |sync: &mut TfstateSync| sync.claim(&place.workspace, place.digest(), publishes);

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
    ) -> Result<(), Error> {
        self.remember_place(backend, location, dialect)?;
        self.shelter_state(backend, self.publishing(backend, state));
        Ok(())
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
