//! The steps that a context leaves to the kind of its root. `kind` implements them.

use crate::context::Context;
use crate::error::Error;
use crate::init::{InitOptions, InitReport};
use crate::storage::RemoteStateError;
use crate::tfstate::EarlyComparison;
use pravo_model::meta::{Dialect, StoredVersion};
use pravo_model::{Address, Diagnostic, PublishedOutputs, Record, StateLocation};
use pravo_plan::saved::TerraformInputs;
use pravo_plan::{Plan, Refresh};
use pravo_render::terraform_json::Surroundings;
use pravo_spec::terraform::{Place, Tfstate, Variables};
use pravo_spec::{CachedConfig, Language, LoadOptions, NodeDecl, RemoteRead, Settings, Sketch};
use pravo_store::State;
use pravo_terraform::Installation;
use std::collections::HashMap;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, OnceLock};

/// The steps of an operation that depend on the kind of root.
pub(crate) trait RootKind: Sync {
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

    /// Returns the inputs in Terraform's language that a saved plan has to keep.
    fn saved_inputs(
        &self,
        context: &Context,
        root: &mut CachedConfig,
    ) -> Result<Option<TerraformInputs>, Error>;

    /// Returns the providers and modules that Terraform's language can use in the root.
    fn installation(&self, context: &Context) -> Arc<dyn Installation>;

    /// Reads the outputs that a `terraform_remote_state` in the root asks for.
    fn remote_state(
        &self,
        context: &Context,
        place: &Tfstate,
    ) -> Result<PublishedOutputs, RemoteStateError>;
}

/// The facts about a folder that an operation finds out once.
#[derive(Default)]
pub(crate) struct FolderFacts {
    /// The dialect, once the state was asked.
    pub(crate) dialect: OnceLock<Dialect>,
    /// The minor release that the state names, once it was asked.
    pub(crate) release: OnceLock<Option<u32>>,
    pub(crate) comparison: Mutex<Option<EarlyComparison>>,
    /// The state, if the search for the dialect has just opened it for a run that follows.
    pub(crate) early_state: Mutex<Option<EarlyState>>,
    /// The state files in buckets as they were last read or written, by their names.
    pub(crate) stored_files: Mutex<HashMap<String, StoredVersion>>,
    /// The written settings.
    pub(crate) settings: OnceLock<Option<Settings>>,
    /// The server that keeps the workspaces, if there is one.
    pub(crate) server: OnceLock<Option<CloudWorkspaces>>,
    /// True once a server that the team may have left has failed to answer.
    pub(crate) is_old_server_down: AtomicBool,
    /// The old places of the workspaces that `init` has migrated to another backend.
    pub(crate) left_places: OnceLock<Vec<Place>>,
    /// True if OpenTofu would encrypt the state.
    pub(crate) is_encrypted: OnceLock<bool>,
    /// The texts of the state files that were decrypted, by the digests of those files.
    pub(crate) decrypted: Mutex<HashMap<String, String>>,
}

/// What has been read of a folder's state before its configuration was loaded.
pub(crate) struct EarlyState {
    pub(crate) location: StateLocation,
    /// The state as it is stored, without its seal.
    pub(crate) state: State,
    /// True if the pointer beside Terraform's file has been found to lead to no other state.
    pub(crate) is_only_state: bool,
}

/// The choice of workspaces in a `cloud` block.
pub(crate) enum CloudWorkspaces {
    /// The block names the only one.
    Named(String),
    /// The block has tags, or leaves the choice to the environment.
    Selected,
}
