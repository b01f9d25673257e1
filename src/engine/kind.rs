//! The kinds of root, and the opening of a root's state.
//!
//! [`Context::begin`] finds the kind once. A step that CUE and a Terraform folder do differently is
//! a method of [`RootKind`]. A step that only a folder has is a method of [`Folder`].

mod cue;
pub(crate) mod folder;

pub(crate) use pravo_spec::terraform::Variables;

use crate::backend::local_file;
use crate::context::{Context, ContextGuard, RootKind};
use crate::error::Error;
use crate::init::{BackendChange, InitOptions, InitReport};
use crate::invocation::Invocation;
use crate::platform::git::Snapshot;
use crate::project::Project;
use crate::storage::Storage;
use crate::tfstate::FileBehind;
use folder::Folder;
use pravo_model::Data;
use pravo_plan::saved::TerraformInputs;
use pravo_plan::{Plan, Refresh};
use pravo_seal::Sealed;
use pravo_spec::{Declarations, Language, Settings};
use pravo_store::State;
use pravo_terraform::Inputs;
use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

/// The use that an operation makes of the state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StateAccess {
    /// The operation shows the state, and only warns of a conflict with the state file.
    Show,
    /// The operation hands the state to Terraform, which would lose its own changes by a conflict.
    Export,
    /// The operation makes a plan that is not kept.
    Plan,
    /// The operation makes a plan whose apply will have to take over the state file.
    Save,
    /// The operation needs a state that lasts.
    Write,
}

/// The opened state of a root.
pub(crate) struct OpenedState {
    pub(crate) state: State,
    pub(crate) seal: Option<Arc<Sealed>>,
    /// True if it is only in memory, so that nothing may be applied to it.
    pub(crate) is_temporary: bool,
    /// The local state file, if it is missing or older than the records.
    pub(crate) file_behind: Option<FileBehind>,
}

impl OpenedState {
    /// Returns a state that lasts.
    pub(crate) fn stored(state: State, seal: Option<Arc<Sealed>>) -> Self {
        Self {
            state,
            seal,
            is_temporary: false,
            file_behind: None,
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

impl Project {
    /// Installs the providers and modules and writes their CUE packages, as `pravo init` does.
    /// Errors of the specification are only warnings here.
    ///
    /// # Errors
    /// Fails if a provider can't be installed or a file can't be written.
    pub fn init(&self, options: &InitOptions) -> Result<(), Error> {
        self.init_with_report(options).map(drop)
    }

    /// Like [`Project::init`], and says what was done.
    ///
    /// # Errors
    /// Fails if a provider can't be installed or a file can't be written.
    pub fn init_with_report(&self, arguments: &InitOptions) -> Result<InitReport, Error> {
        let project = &self.for_writing_inputs();
        let context = &Context::begin(project);
        let report = context.kind.init(context, arguments);
        let published = folder::init::publish_moved(project, context, arguments);
        if let (Err(_), Err(error)) = (&report, &published) {
            context.warn_of_errors("the migration is not finished", error.diagnostics());
        }

        let report = report?;
        published?;
        if arguments.backend_change != BackendChange::Ignore {
            folder::workspace::refuse_unknown_selection(project)?;
        }
        Ok(report)
    }

    /// Returns the `-refresh` that the command line uses unless it is given one. In a Terraform
    /// folder that sets no refresh age, that reads every resource.
    pub fn default_refresh(&self) -> Refresh {
        let context = Context::begin(self);
        context.kind.default_refresh(&context)
    }

    /// Returns true if the root is a Terraform folder that keeps Terraform's state file current.
    #[doc(hidden)]
    pub fn publishes_tfstate(&self) -> bool {
        Context::begin(self)
            .folder()
            .is_some_and(|it| it.asks_to_publish())
    }

    /// Fails if a flag would write an encrypted state into a clear file.
    ///
    /// # Errors
    /// Also fails if the folder can't be read.
    #[doc(hidden)]
    pub fn refuse_clear_copy(&self, flag: &str) -> Result<(), Error> {
        Context::begin(self)
            .folder()
            .map_or(Ok(()), |it| it.refuse_clear_copy(flag))
    }
}

impl Context {
    /// Begins an operation. It lasts until the guard is dropped.
    pub(crate) fn begin(project: &Project) -> ContextGuard {
        Self::begin_job(project, None)
    }

    /// Like [`Context::begin`], for a job that may have a number.
    pub(crate) fn begin_job(project: &Project, sequence: Option<u64>) -> ContextGuard {
        let invocation = Invocation::new(project, sequence);
        let kind: &dyn RootKind = if invocation.is_folder() {
            &folder::TerraformFolder
        } else {
            &cue::Cue
        };
        ContextGuard::new(project, Storage::new(invocation), kind)
    }

    /// Returns this context for reading the specification of another commit.
    pub(crate) fn for_snapshot(&self, snapshot: Arc<Snapshot>) -> Self {
        if let Some(folder) = self.folder() {
            folder.find_default_dialect();
        }

        let mut context = self.clone();
        context.storage.invocation.snapshot = Some(snapshot);
        context.early_plugins = Weak::new();
        context
    }

    /// Returns the root as a Terraform folder, or `None` if it is in CUE.
    pub(crate) fn folder(&self) -> Option<Folder<'_>> {
        self.is_folder().then(|| Folder::of(self))
    }

    /// Returns true if Terraform's file has changes that pravo's state has not taken in yet.
    pub(crate) fn is_tfstate_ahead(&self) -> bool {
        let quiet = self.for_quiet_run(&BTreeMap::new());
        let open = |settings| quiet.open_root(&settings, StateAccess::Show, None);
        self.is_folder()
            && self
                .settings()
                .and_then(open)
                .is_ok_and(|it| it.is_temporary)
    }

    /// Opens the state of the root. A root with a backend may take over Terraform's state first.
    pub(crate) fn open_root(
        &self,
        settings: &Settings,
        access: StateAccess,
        declared: Option<&Declarations>,
    ) -> Result<OpenedState, Error> {
        let tfstate = settings
            .backend
            .as_ref()
            .and_then(|it| it.place.tfstate.as_ref());
        if let Some(place) = tfstate.filter(|it| it.is_local())
            && matches!(access, StateAccess::Save | StateAccess::Write)
        {
            local_file::require_regular(&self.storage, place)?;
        }

        // A run opens its state right after the load, which has read the metadata already.
        let early = self.folder().and_then(|it| it.take_early_state());
        let early = early.filter(|it| declared.is_some() && it.location == settings.state);
        let is_only_state = early.as_ref().is_some_and(|it| it.is_only_state);
        let (state, seal) = match early {
            Some(early) => self.storage.open_seal(&settings.state, early.state)?,
            None => self.storage.open_with_seal(&settings.state)?,
        };
        let stored = OpenedState::stored(state, seal);
        match self.folder().zip(settings.backend.as_ref()) {
            Some((folder, backend)) => {
                folder.take_over_if_due(stored, backend, settings, access, declared, is_only_state)
            }
            None if settings.publish_tfstate == Some(true) && access == StateAccess::Write => {
                Err(Error::failed(format!(
                    "$settings.publish_tfstate is only for a Terraform folder; remove it, and \
                     write a state file with {}",
                    self.command("state export-tfstate")
                )))
            }
            None => cue::refuse_other_language(self, stored, access),
        }
    }
}

fn to_save(inputs: Inputs, variables: BTreeMap<String, Data>) -> TerraformInputs {
    TerraformInputs {
        variables,
        workspace: inputs.workspace,
        time: inputs.plan_time,
        dialect: inputs.dialect,
        release: inputs.release,
    }
}

/// Fails if the files of a root have changed since a plan was made.
pub(crate) fn require_same_text(root: &dyn Language, plan: &Plan) -> Result<(), Error> {
    if root.declarations().fingerprint() != plan.header.fingerprint {
        let noun = plan.header.syntax.noun();
        return Err(Error::stale(format!(
            "the {noun} has changed since the plan was made"
        )));
    }
    Ok(())
}
