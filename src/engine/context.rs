//! The third stage of an operation: it evaluates the root, and so finds the root's own state.
//!
//! Each method of [`Project`] starts with [`Context::begin`]. A function that needs less takes the
//! [`Storage`] or the [`Invocation`] in it.
//!
//! An operation has to see one world. So the system variables and the outputs of other roots are
//! read once, and all clones of a context share them.
//!
//! Read next: `context/specification.rs` loads the root, `storage/state.rs` opens its state, and
//! `run.rs` starts the actors on both.

mod external;
mod kind;
mod planned;
mod plugins;
mod specification;
mod state_edit;
mod upstream;

pub(crate) use kind::{CloudWorkspaces, EarlyState, FolderFacts, RootKind};
pub(crate) use plugins::RunPlugins;
pub(crate) use state_edit::StateEdit;
pub(crate) use upstream::{UpstreamState, name_of};

use crate::error::Error;
use crate::invocation::Invocation;
use crate::other_roots::OtherRoots;
use crate::platform::git::Snapshots;
use crate::project::Project;
use crate::storage::Storage;
use pravo_actors::plugin::EarlyPlugins;
use pravo_model::Time;
use pravo_plan::saved::SavedPlanData;
use pravo_store::{Locker, State};
use std::collections::BTreeMap;
use std::ops::Deref;
use std::sync::{Arc, Mutex, Weak};

/// The context of one operation.
#[derive(Clone)]
pub(crate) struct Context {
    pub(crate) storage: Storage,

    pub(crate) kind: &'static dyn RootKind,

    /// The plugins that start during the load, if a plan follows.
    pub(crate) early_plugins: Weak<EarlyPlugins>,
    /// The plugins of the runs, if the caller gives them.
    pub(crate) run_plugins: Option<Arc<dyn RunPlugins>>,

    /// The files of the skipped commits that the command has read.
    pub(crate) snapshots: Arc<Snapshots>,

    /// The facts that were found out about a Terraform folder.
    pub(crate) folder_facts: Arc<FolderFacts>,

    /// The system variables of `-T`, the same for the whole operation.
    system: Option<Vec<(String, String)>>,
    /// The variables of a saved plan or a quiet run, which override those of the process.
    pinned_variables: Arc<BTreeMap<String, Option<String>>>,
    /// The outputs of other roots, which stay the same once they are read.
    upstream: Arc<Mutex<upstream::UpstreamReads>>,
    /// The roots that are planned together with this one.
    other_roots: Option<Arc<dyn OtherRoots>>,
}

impl Context {
    /// Opens the state of the root for reading, without creating it.
    pub(crate) fn read_state(&self) -> Result<State, Error> {
        self.storage.open(&self.settings()?.state)
    }

    /// Opens the state of the root for a manual edit. It fails if there is none.
    pub(crate) fn writing_locker(&self) -> Result<Locker, Error> {
        self.storage.writer(Storage::existing(self.read_state()?)?)
    }

    /// Returns this context with the tags and variables of a saved plan.
    pub(crate) fn as_planned(&self, saved: &SavedPlanData) -> Self {
        let inputs = &saved.inputs;
        let mut storage = self.storage.clone();
        storage.invocation.tags.clone_from(&saved.plan.header.tags);
        storage.invocation.inject_vars = saved.plan.header.inject_vars;
        storage.invocation.planned.clone_from(&inputs.terraform);

        Self {
            storage,
            folder_facts: Arc::default(),
            system: inputs.system.clone(),
            pinned_variables: Arc::new(inputs.environment.clone()),
            upstream: Arc::new(upstream::UpstreamReads::of_plan(inputs).into()),
            ..self.clone()
        }
    }

    /// Returns this context without the outputs that it has of other roots.
    pub(crate) fn with_current_outputs(&self) -> Self {
        Self {
            upstream: Arc::default(),
            ..self.clone()
        }
    }

    /// Returns this context for one of many runs, which reads these variables of the environment
    /// in place of the real ones. It emits no event, and collects its own warnings.
    pub(crate) fn for_quiet_run(&self, environment: &BTreeMap<String, String>) -> Self {
        let variables = environment
            .iter()
            .map(|(name, value)| (name.clone(), Some(value.clone())));

        let mut context = self.with_current_outputs();
        context.pinned_variables = Arc::new(variables.collect());
        context.storage.invocation.silence();
        context
    }

    /// Returns this context for applying a stored plan, which may take the plan's reservations.
    pub(crate) fn for_stored_plan(&self, id: &str) -> Self {
        let mut context = self.clone();
        context.storage.invocation.stored_plan = Some(id.to_owned());
        context
    }
}

impl Deref for Context {
    type Target = Invocation;

    fn deref(&self) -> &Invocation {
        &self.storage
    }
}

/// Owns a context. When it is dropped, it saves what the operation has seen of seals and buckets.
pub(crate) struct ContextGuard(Context);

impl ContextGuard {
    pub(crate) fn new(project: &Project, storage: Storage, kind: &'static dyn RootKind) -> Self {
        Self(Context {
            system: storage.inject_vars.then(|| project.system_variables()),
            storage,
            kind,
            early_plugins: Weak::new(),
            run_plugins: None,
            snapshots: Arc::default(),
            folder_facts: Arc::default(),
            pinned_variables: Arc::default(),
            upstream: Arc::default(),
            other_roots: project.other_roots.clone(),
        })
    }

    /// Lets the operation use the snapshots of an earlier one.
    pub(crate) fn with_snapshots(mut self, snapshots: &Arc<Snapshots>) -> Self {
        self.0.snapshots = Arc::clone(snapshots);
        self
    }

    /// Makes the operation a part of one that began earlier, if there is one.
    pub(crate) fn since(mut self, began: Option<Time>) -> Self {
        self.0.storage.invocation.began = began.unwrap_or(self.0.began);
        self
    }

    /// Gives the operation the tags and variables of a saved plan, if there is one.
    pub(crate) fn with_inputs_of(mut self, saved: Option<&SavedPlanData>) -> Self {
        if let Some(saved) = saved {
            self.0 = self.0.as_planned(saved).with_current_outputs();
        }
        self
    }
}

impl Deref for ContextGuard {
    type Target = Context;

    fn deref(&self) -> &Context {
        &self.0
    }
}

impl Drop for ContextGuard {
    fn drop(&mut self) {
        self.storage.leave_seals();
        self.storage.leave_buckets();
    }
}
