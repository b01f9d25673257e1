//! The kinds of root, and the opening of a root's state.
//!
//! [`Context::begin`] finds the kind once. A step that CUE and a Terraform folder do differently is
//! a method of [`RootKind`]. A step that only a folder has is a method of [`Folder`].

mod cue;
pub(crate) mod folder;

pub(crate) use pravo_spec::terraform::Variables;

use crate::context::Context;
use crate::error::Error;
use crate::init::{InitOptions, InitReport};
use folder::Folder;
use pravo_model::{Address, Diagnostic, Record, StateLocation, Syntax};
use pravo_plan::{Plan, Refresh};
use pravo_render::terraform_json::Surroundings;
use pravo_seal::Sealed;
use pravo_spec::{
    CachedConfig, Declarations, Language, LoadOptions, NodeDecl, RemoteRead, Settings, Sketch,
};
use pravo_store::State;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The steps of an operation that depend on the kind of root.
pub(crate) trait RootKind: Sync {
    /// Returns the language of the root, for the words of messages.
    fn syntax(&self) -> Syntax;

    /// Returns the git pathspecs of the files whose edits make a checkout dirty.
    fn tracked_files(&self) -> &'static [&'static str];

    /// Returns the directory in which `init` keeps the schemas of providers.
    fn schema_directory(&self, root: &Path) -> PathBuf;

    /// Returns the `-refresh` that the command line uses unless it is given one.
    fn default_refresh(&self, _context: &Context) -> Refresh {
        Refresh::default()
    }

    /// Installs the providers and modules of the root.
    fn init(&self, context: &Context, options: &InitOptions) -> Result<InitReport, Error>;

    /// Returns the options for loading the root.
    fn load_options(&self, context: &Context, variables: Variables) -> Result<LoadOptions, Error>;

    /// Loads the whole root for a plan.
    fn load(&self, context: &Context) -> Result<CachedConfig, Error>;

    /// Loads the settings, even if the rest of the root is wrong. Also returns the error of that
    /// rest, if it was evaluated.
    fn settings(&self, context: &Context) -> Result<(Settings, Option<Error>), Error>;

    /// Reads the facts that tell a root from a module. Nothing has to be installed.
    fn sketch(&self, context: &Context) -> Result<Sketch, Error>;

    /// Loads the settings of a root whose upstream roots may never have been applied.
    fn early_settings(&self, context: &Context) -> Result<Settings, Error> {
        context.settings()
    }

    /// Returns the likely location of the state of a root whose settings do not load.
    fn likely_state(&self, _context: &Context) -> StateLocation {
        Settings::default().state
    }

    /// Finds the reads of other roots, without opening any state. With an error, there may be more.
    fn remote_reads(&self, context: &Context) -> (Vec<RemoteRead>, Option<Error>);

    /// Returns a warning for each version of the language that the root asks for in vain.
    fn version_warnings(&self, _root: &mut dyn Language) -> Vec<Diagnostic> {
        Vec::new()
    }

    /// Checks the configurations before a first plan creates a state.
    fn check_in_advance(&self, _context: &Context, _root: &mut dyn Language) -> Result<(), Error> {
        Ok(())
    }

    /// Returns the resources and data sources, for a command that makes no plan.
    fn declared_nodes(&self, context: &Context) -> Result<Vec<Arc<NodeDecl>>, Error>;

    /// Returns the addresses of the records that the arguments of `state rm` stand for.
    fn records_in(&self, _context: &Context, _state: &State, paths: &[Address]) -> Vec<Address> {
        paths.to_vec()
    }

    /// Returns the address that `state mv` gives a record in or below `from`. `to` is its address
    /// with that prefix replaced.
    fn moved_address(
        &self,
        _record: &Record,
        _from: &Address,
        to: Address,
    ) -> Result<Address, Error> {
        Ok(to)
    }

    /// Adds what Terraform's JSON of a plan says about the text of the root.
    fn describe(
        &self,
        context: &Context,
        plan: &Plan,
        state: &State,
        found: &mut Surroundings,
        redact: bool,
    ) -> Result<(), Error>;
}

/// Returns the kind of a root.
pub(crate) fn of(is_terraform: bool) -> &'static dyn RootKind {
    if is_terraform {
        &folder::TerraformFolder
    } else {
        &cue::Cue
    }
}

/// The use that an operation makes of the state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Access {
    /// The operation shows the state, and only warns of a conflict with the state file.
    Look,
    /// The operation hands the state to Terraform, which would lose its own changes by a conflict.
    Export,
    /// The operation makes a plan that is not kept.
    Plan,
    /// The operation needs a state that lasts.
    Write,
}

/// The opened state of a root.
pub(crate) struct Opened {
    pub(crate) state: State,
    pub(crate) seal: Option<Arc<Sealed>>,
    /// True if it is only in memory, so that nothing may be applied to it.
    pub(crate) is_temporary: bool,
}

impl Context {
    /// Returns true if the root is a Terraform folder. It is for the commands that exist for only
    /// one kind.
    pub(crate) fn is_folder(&self) -> bool {
        self.kind.syntax() == Syntax::Terraform
    }

    /// Returns the root as a Terraform folder, or `None` if it is in CUE.
    pub(crate) fn folder(&self) -> Option<Folder<'_>> {
        self.is_folder().then(|| Folder::of(self))
    }

    /// Returns the directory in which `init` keeps the schemas of providers.
    pub(crate) fn schema_directory(&self) -> PathBuf {
        self.kind.schema_directory(&self.root)
    }

    /// Opens the state of the root. A root with a backend may take over Terraform's state first.
    pub(crate) fn open_root(
        &self,
        settings: &Settings,
        access: Access,
        declared: Option<&Declarations>,
    ) -> Result<Opened, Error> {
        let (state, seal) = self.open_with_seal(&settings.state)?;
        let stored = Opened {
            state,
            seal,
            is_temporary: false,
        };
        match self.folder().zip(settings.backend.as_ref()) {
            Some((folder, backend)) => {
                folder.take_over_if_due(stored, backend, settings, access, declared)
            }
            None if settings.publish_tfstate == Some(true) && access == Access::Write => {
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
