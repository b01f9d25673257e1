//! The kinds of root.
//!
//! [`Context::begin`] finds the kind once. A step that CUE and a Terraform folder do differently is
//! a method of [`RootKind`]. A step that only a folder has is a method of [`Folder`].

mod cue;
pub(crate) mod folder;
mod opening;

pub(crate) use cue::locations;
pub(crate) use opening::{OpenedState, StateAccess, StateStatus};
pub(crate) use pravo_spec::terraform::Variables;

use crate::context::{Context, ContextGuard, RootKind};
use crate::error::Error;
use crate::init::{BackendChange, InitOptions, InitReport};
use crate::invocation::Invocation;
use crate::platform::git::Snapshot;
use crate::project::Project;
use crate::storage::Storage;
use folder::Folder;
use pravo_model::Data;
use pravo_model::text::one_line;
use pravo_plan::saved::TerraformInputs;
use pravo_plan::{Plan, Refresh};
use pravo_spec::Language;
use pravo_terraform::Inputs;
use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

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

    /// Names the environment that is selected, if the root has a choice: a workspace other than
    /// `default`, or the state that tags can choose.
    ///
    /// # Errors
    /// Fails if the settings can't be read.
    #[doc(hidden)]
    pub fn environment(&self) -> Result<Option<String>, Error> {
        let context = &Context::begin(self);
        let settings = context.kind.early_settings(context)?;
        let workspace = settings.backend.as_ref().map(|it| &it.place.workspace);
        if let Some(name) = workspace.filter(|it| *it != "default") {
            return Ok(Some(format!("the workspace \"{}\"", one_line(name))));
        }

        let has_choice = settings.is_state_named && !context.kind.sketch(context)?.tags.is_empty();
        Ok(has_choice.then(|| format!("the state {}", one_line(&settings.state.to_string()))))
    }

    /// Fails if Terragrunt would read a state file that pravo does not write.
    ///
    /// # Errors
    /// Also fails if the state can't be read.
    #[doc(hidden)]
    pub fn refuse_mock_outputs(&self) -> Result<(), Error> {
        Context::begin(self)
            .folder()
            .map_or(Ok(()), |it| it.refuse_mock_outputs())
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
}

fn to_save(inputs: Inputs, variables: BTreeMap<String, Data>) -> TerraformInputs {
    TerraformInputs {
        variables,
        workspace: inputs.workspace,
        time: inputs.plan_time,
        dialect: inputs.dialect,
        release: inputs.release,
        backend: None,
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
