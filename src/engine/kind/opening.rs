//! Opens the state of a root.
//!
//! [`Context::find_state`] answers the question "which state is this?" with one [`StateStatus`].
//! [`Context::open_found`] has the table of what each [`StateAccess`] makes of that answer, and a
//! command that needs something else matches the status itself.
//!
//! A place that can't be read is an error, and never [`StateStatus::Absent`].
//!
//! Read next: `folder/link/status.rs` finds the status of a folder, and `folder/link/take_over.rs`
//! imports its file.

use super::cue::{self, locations};
use super::folder::link::take_over::sync_of;
use crate::backend::local_file;
use crate::context::Context;
use crate::error::Error;
use crate::tfstate::{FileBehind, TfstateContents};
use pravo_model::text::one_line;
use pravo_model::{Diagnostic, Severity, TransactionKind};
use pravo_seal::Sealed;
use pravo_spec::{Declarations, Settings};
use pravo_store::State;
use std::sync::Arc;

/// The result of looking for the state of a root. A root in CUE has no file of Terraform's, so it
/// never gets the variants that concern one.
pub(crate) enum StateStatus {
    /// Neither tool has a state.
    Absent,
    /// Only Terraform has one, with these contents.
    OnlyTfstate(Box<TfstateContents>),
    /// The records have all that Terraform's file has.
    Current,
    /// Terraform's file has changed, and its import loses nothing.
    FileAhead(Box<TfstateContents>),
    /// Terraform's file is missing, or is older than the last one that pravo has seen.
    FileBehind(Box<FileBehind>),
    /// Both have changed, or the records are somewhere else.
    Conflict(Vec<Diagnostic>),
}

/// The use that an operation makes of the state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StateAccess {
    /// The operation shows the state, and only warns of a conflict with the state file.
    Show,
    /// The operation hands the state to Terraform, which would lose its own changes by a conflict.
    Export,
    /// The operation gives a verdict on the objects of the state, which therefore has to exist.
    Check,
    /// The operation makes a plan that is not kept.
    Plan,
    /// The operation makes a plan whose apply will have to take over the state file.
    Save,
    /// The operation needs a state that lasts.
    Write,
}

/// The stored state of a root, before anything is imported.
pub(crate) struct FoundState {
    pub(crate) status: StateStatus,
    stored: OpenedState,
}

/// The state that an operation works with.
pub(crate) struct OpenedState {
    pub(crate) state: State,
    pub(crate) seal: Option<Arc<Sealed>>,
    /// True if it is only in memory, so that nothing may be applied to it.
    pub(crate) is_temporary: bool,
}

impl FoundState {
    /// Returns the state as it is stored.
    pub(crate) fn stored(&self) -> &State {
        &self.stored.state
    }
}

impl OpenedState {
    /// Returns a state that lasts.
    pub(crate) fn stored(state: State, seal: Option<Arc<Sealed>>) -> Self {
        Self {
            state,
            seal,
            is_temporary: false,
        }
    }

    /// Returns a copy in memory.
    pub(crate) fn temporary(state: State) -> Self {
        Self {
            is_temporary: true,
            ..Self::stored(state, None)
        }
    }
}

impl Context {
    /// Opens the state of the root. A folder may take over Terraform's state first. With
    /// `declared`, that import takes its edges from the configuration, which has far fewer than the
    /// file.
    pub(crate) fn open_root(
        &self,
        settings: &Settings,
        access: StateAccess,
        declared: Option<&Declarations>,
    ) -> Result<OpenedState, Error> {
        let found = self.find_state(settings, access, declared.is_some())?;
        self.open_found(found, settings, access, declared)
    }

    /// Opens the stored state and finds its status. It writes nothing. `follows_load` is true for a
    /// run, whose load has just read the metadata.
    pub(crate) fn find_state(
        &self,
        settings: &Settings,
        access: StateAccess,
        follows_load: bool,
    ) -> Result<FoundState, Error> {
        let backend = settings.backend.as_ref();
        let tfstate = backend.and_then(|it| it.place.tfstate.as_ref());
        if let Some(place) = tfstate.filter(|it| it.is_local())
            && matches!(access, StateAccess::Save | StateAccess::Write)
        {
            local_file::require_regular(&self.storage, place)?;
        }

        let early = self.folder().and_then(|it| it.take_early_state());
        let early = early.filter(|it| follows_load && it.location == settings.state);
        let is_only_state = early.as_ref().is_some_and(|it| it.is_only_state);
        let (state, seal) = match early {
            Some(early) => self.storage.open_seal(&settings.state, early.state)?,
            None => self.storage.open_with_seal(&settings.state)?,
        };

        let moved_to = state.meta().and_then(|it| it.moved_to.as_deref());
        let status = match (moved_to, self.folder().zip(backend)) {
            (Some(target), _) => {
                StateStatus::Conflict(vec![has_moved(self, settings, &state, target)?])
            }
            (None, Some((folder, backend))) => {
                let status = folder.status_of(backend, settings, &state, access, is_only_state);

                // A file that looks new may just have been imported or published by another job.
                let is_settled = matches!(status, Ok(StateStatus::Absent | StateStatus::Current));
                if !is_settled && folder.has_newer_sync(&state)? {
                    return self.find_state(settings, access, follows_load);
                }
                status?
            }
            (None, None) => locations::status_of(self, settings, &state)?,
        };
        let stored = OpenedState::stored(state, seal);
        Ok(FoundState { status, stored })
    }

    /// Returns the state that an operation uses in place of the one that it has found.
    pub(crate) fn open_found(
        &self,
        FoundState { status, stored }: FoundState,
        settings: &Settings,
        access: StateAccess,
        declared: Option<&Declarations>,
    ) -> Result<OpenedState, Error> {
        let linked = self.folder().zip(settings.backend.as_ref());
        match linked {
            Some((folder, backend)) => folder.check_settings(backend, &stored.state, access)?,
            None => cue::check_state(self, settings, &stored.state, access)?,
        }

        let file = match status {
            StateStatus::Absent if access == StateAccess::Check => {
                return Err(nothing_to_check(self, settings));
            }
            StateStatus::Current
                if access == StateAccess::Check && self.is_only_planned(&stored.state)? =>
            {
                return Err(nothing_to_check(self, settings));
            }
            StateStatus::Current if access == StateAccess::Export => {
                if let Some((folder, backend)) = linked {
                    folder.require_all_records(backend, &stored.state)?;
                }
                None
            }
            StateStatus::Absent | StateStatus::Current => None,
            StateStatus::OnlyTfstate(file) | StateStatus::FileAhead(file) => Some(*file),
            StateStatus::FileBehind(behind) => {
                return self.despite_conflict(vec![behind.error], stored, access);
            }
            StateStatus::Conflict(errors) => return self.despite_conflict(errors, stored, access),
        };
        match linked {
            Some((folder, backend)) => {
                folder.take_over(stored, file, backend, settings, access, declared)
            }
            None => {
                // In CUE, any plan may write to the state.
                if matches!(access, StateAccess::Plan | StateAccess::Write) {
                    locations::note(self, &settings.state);
                }
                Ok(stored)
            }
        }
    }

    /// Returns true for a state that a plan in CUE has begun, and nothing else has changed.
    fn is_only_planned(&self, state: &State) -> Result<bool, Error> {
        if sync_of(state).is_some() || self.storage.has_records(state)? {
            return Ok(false);
        }
        let log = self.wait(async { state.transactions(usize::MAX).await?.into_whole() })?;
        Ok(log.iter().all(|it| it.kind == TransactionKind::Plan))
    }

    /// Fails unless the operation only shows the records.
    fn despite_conflict(
        &self,
        errors: Vec<Diagnostic>,
        stored: OpenedState,
        access: StateAccess,
    ) -> Result<OpenedState, Error> {
        if access != StateAccess::Show {
            return Err(Error::Failed(errors));
        }

        for mut warning in errors {
            warning.severity = Severity::Warning;
            self.report(warning);
        }
        Ok(stored)
    }
}

/// Returns the error for a state that its root has left. Its objects are managed at the new place,
/// so no advice may bring the old records back into use.
fn has_moved(
    context: &Context,
    settings: &Settings,
    state: &State,
    target: &str,
) -> Result<Diagnostic, Error> {
    let location = &settings.state;
    let (way_back, new_start) = match context.folder().zip(settings.backend.as_ref()) {
        Some((folder, backend)) => (
            format!(
                "run {} for the new place, and then {} for this one",
                context.command("init -reconfigure"),
                context.command("init -migrate-state")
            ),
            if folder.has_only_left_over_file(backend, state)? {
                let command = context.command("state import-tfstate -prefer=tfstate");
                format!("run {command}")
            } else {
                format!("delete {location} and {}", backend.place)
            },
        ),
        None => (
            format!(
                "run {} there and {} here",
                context.command("state pull DIR"),
                context.command("state push DIR")
            ),
            format!("delete {location}"),
        ),
    };

    let error = Diagnostic::error(format!("{location} has moved to {}", one_line(target)));
    Ok(error
        .with_help("use a commit that names the new place")
        .with_help(format!("to bring the state back, {way_back}"))
        .with_help(format!(
            "to start another environment here, without records, {new_start}"
        )))
}

/// A check of a misspelt workspace or tag would otherwise pass every night.
fn nothing_to_check(context: &Context, settings: &Settings) -> Error {
    let (place, choice) = match &settings.backend {
        Some(backend) => (
            format!("{} or {}", backend.place, settings.state),
            "the workspace and the backend",
        ),
        None => (settings.state.to_string(), "the tags and $settings.state"),
    };
    let error = Diagnostic::error(format!(
        "there is no state at {place}, so nothing can be checked"
    ));
    let help = format!(
        "check {choice}; a new root needs {} first",
        context.command("apply")
    );
    Error::Failed(vec![error.with_help(help)])
}
