//! Runs a root in CUE.

mod describe;
mod init;
pub(crate) mod locations;

use super::folder::link::take_over::sync_of;
use super::folder::{installation::FolderInstallation, remote_state};
use super::{RootKind, StateAccess, Variables};
use crate::context::Context;
use crate::error::Error;
use crate::init::{InitOptions, InitReport};
use crate::storage::RemoteStateError;
use pravo_model::{Diagnostic, PublishedOutputs, Severity};
use pravo_plan::Plan;
use pravo_plan::saved::TerraformInputs;
use pravo_render::terraform_json::Surroundings;
use pravo_spec::settings::LoadScope;
use pravo_spec::terraform::{CUE_FILE, SETTINGS_FILE, Tfstate};
use pravo_spec::{
    CachedConfig, Language, LoadOptions, NodeDecl, RemoteRead, Settings, Sketch, Specification,
    Specified,
};
use pravo_store::State;
use pravo_terraform::Installation;
use std::sync::Arc;

/// A root whose specification is a CUE package.
pub(super) struct Cue;

impl RootKind for Cue {
    fn init(&self, context: &Context, options: &InitOptions) -> Result<InitReport, Error> {
        init::init(context, options)
    }

    fn load_options(&self, context: &Context, _: Variables) -> Result<LoadOptions, Error> {
        if !context.options.variables.is_empty() || context.options.workspace.is_some() {
            return Err(Error::failed(
                "variables and workspaces are for a Terraform folder; CUE takes tags",
            ));
        }
        Ok(context.load_options())
    }

    fn load(&self, context: &Context) -> Result<CachedConfig, Error> {
        let mut loaded = context.load_cached(self.load_options(context, Variables::Required)?);
        if let Err(Error::Specification(errors)) = &mut loaded {
            errors.extend(context.hidden_folder(Severity::Error));
        }
        let root = loaded?;

        let settings = root.settings();
        let of_folders = [
            ("dialect", settings.dialect.is_some()),
            ("refresh_ages", !settings.refresh_ages.is_empty()),
            ("minimal_refresh", settings.minimal_refresh == Some(false)),
        ];
        if let Some((name, _)) = of_folders.iter().find(|(_, is_set)| *is_set) {
            let error = Diagnostic::error(format!(
                "$settings.{name} is for a Terraform folder; remove it"
            ));
            return Err(Error::Specification(vec![error]));
        }
        Ok(root)
    }

    fn settings(&self, context: &Context) -> Result<(Settings, Option<Error>), Error> {
        match self.load(context) {
            Ok(root) => Ok((root.settings().clone(), None)),
            Err(broken) => {
                let part = context.load_part(LoadScope::Settings, broken.clone())?;
                Ok((part.settings().clone(), Some(broken)))
            }
        }
    }

    fn sketch(&self, context: &Context) -> Result<Sketch, Error> {
        let mut options = context.load_options();
        options.environment = options.environment.without_outputs();
        Ok(Sketch::of_package(&options))
    }

    fn early_settings(&self, context: &Context) -> Result<Settings, Error> {
        let part = Specification::load_part(&context.load_options(), LoadScope::Settings);
        Ok(part.or_else(|_| context.load())?.settings().clone())
    }

    fn remote_reads(&self, context: &Context) -> (Vec<RemoteRead>, Option<Error>) {
        match context.load_any(Variables::MayBeUnknown) {
            Ok(mut root) => (root.remote_reads(), None),
            Err(error) => (Vec::new(), Some(error)),
        }
    }

    fn check_in_advance(&self, context: &Context, root: &mut dyn Language) -> Result<(), Error> {
        if let Some(cue) = root.as_cue() {
            cue.expect_second_pass();
        }
        crate::schemas::check(context, root).map(drop)
    }

    fn declared_nodes(&self, context: &Context) -> Result<Vec<Arc<NodeDecl>>, Error> {
        Ok(self.load(context)?.nodes().to_vec())
    }

    fn saved_inputs(
        &self,
        context: &Context,
        root: &mut CachedConfig,
    ) -> Result<Option<TerraformInputs>, Error> {
        let has_calls = root.declarations().module_providers.is_some();
        Ok(has_calls.then(|| super::to_save(context.module_inputs(), Default::default())))
    }

    fn installation(&self, context: &Context) -> Arc<dyn Installation> {
        Arc::new(FolderInstallation::new(context))
    }

    fn remote_state(
        &self,
        context: &Context,
        place: &Tfstate,
    ) -> Result<PublishedOutputs, RemoteStateError> {
        remote_state::published(context, place)
    }

    fn describe(
        &self,
        context: &Context,
        plan: &Plan,
        state: &State,
        found: &mut Surroundings,
        redact: bool,
    ) -> Result<(), Error> {
        describe::describe(context, plan, state, found, redact)
    }
}

impl Context {
    /// Returns a diagnostic if the root has `.tf` files, which a `.cue` file keeps from being read.
    pub(crate) fn hidden_folder(&self, severity: Severity) -> Option<Diagnostic> {
        let file = pravo_spec::terraform::hiding_file(self.files(), &self.root)?;
        let summary = format!("{file} makes this a root in CUE, so its .tf files are not read");
        Some(Diagnostic::new(severity, summary).with_help(format!(
            "remove the .cue files, and put settings into {SETTINGS_FILE} or {CUE_FILE}; if CUE is \
             meant, remove the .tf files"
        )))
    }
}

/// Fails if a state is not for a root in CUE. That keeps a stray `.cue` file from planning to
/// delete all that a folder manages.
pub(super) fn check_state(
    context: &Context,
    settings: &Settings,
    state: &State,
    access: StateAccess,
) -> Result<(), Error> {
    if settings.publish_tfstate == Some(true) && access == StateAccess::Write {
        return Err(Error::failed(format!(
            "$settings.publish_tfstate is only for a Terraform folder; remove it, and write a \
             state file with {}",
            context.command("state export-tfstate")
        )));
    }

    if matches!(access, StateAccess::Show | StateAccess::Export) {
        if state.meta().is_none()
            && let Some(warning) = context.hidden_folder(Severity::Warning)
        {
            context.report(warning);
        }
        return Ok(());
    }
    if sync_of(state).is_none() {
        return Ok(());
    }

    let error = Diagnostic::error(format!(
        "{} belongs to a Terraform folder, and a .cue file makes this a root in CUE",
        state.location()
    ));
    let help = format!(
        "remove that file, and put settings into {SETTINGS_FILE}; to move to CUE, export the \
         state and run {}",
        context.command("adopt")
    );
    Err(Error::Failed(vec![error.with_help(help)]))
}
