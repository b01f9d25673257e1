//! The context of one operation: its project, and what it has opened and read so far.
//!
//! Each method of [`Project`] starts with [`Context::begin`], and hands the context to all that it
//! calls.
//!
//! An operation has to see one world. So the git commit, the system variables, the outputs of other
//! roots, buckets and seals are each read or opened once, and all clones of a context share them.
//!
//! Read next: `context/specification.rs` loads the root, `context/state.rs` opens its state, and
//! `run.rs` starts the actors on both.

mod commands;
mod events;
mod external;
mod files;
mod keys;
mod planned;
mod seen;
mod specification;
mod state;
mod state_edit;
mod state_id;
mod terraform;
mod trust;
mod upstream;

pub(crate) use external::Unreadable;
pub(crate) use planned::{Next, NextOutput, NextOutputs, OtherRoots};
pub(crate) use state_edit::StateEdit;
pub(crate) use state_id::StateId;
pub(crate) use upstream::Upstream;

use crate::error::Error;
use crate::kind::folder::hold::Hold;
use crate::kind::{self, RootKind};
use crate::platform::git::{Git, History, Snapshot};
use crate::platform::{self, Machine, Platform};
use crate::project::{Project, ProjectOptions};
use crate::providers::RunPlugins;
use pravo_actors::Ancestry;
use pravo_actors::plugin::EarlyPlugins;
use pravo_model::transaction::Commit;
use pravo_model::{ClockAndRng, Diagnostic, Holder, Host, Time};
use pravo_plan::saved::{Saved, TerraformInputs};
use pravo_store::{Locker, State, SystemProcesses};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Deref;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError, Weak};

/// The context of one operation.
#[derive(Clone)]
pub(crate) struct Context {
    /// The absolute path of the root.
    pub(crate) root: PathBuf,
    /// The directory that providers run in.
    pub(crate) provider_dir: PathBuf,
    /// The path by which the caller has named the root, unless that is `.`.
    typed_root: Option<String>,
    pub(crate) options: Arc<ProjectOptions>,
    pub(crate) platform: Arc<Platform>,

    /// The tags of the project, or of the saved plan that is applied.
    pub(crate) tags: Vec<String>,
    pub(crate) inject_vars: bool,
    pub(crate) kind: &'static dyn RootKind,
    /// The inputs of a Terraform folder in the saved plan that is applied.
    pub(crate) planned: Option<TerraformInputs>,

    /// The files of another commit, if the specification is read from those.
    pub(crate) snapshot: Option<Arc<Snapshot>>,
    /// The plugins that start during the load, if a plan follows.
    pub(crate) early_plugins: Weak<EarlyPlugins>,
    /// The plugins of the runs, if the caller gives them.
    pub(crate) run_plugins: Option<Arc<dyn RunPlugins>>,
    /// True if the runs use other states than the root's. No plan is saved from those, and the
    /// root's readers file is not about them.
    pub(crate) has_scratch_states: bool,

    /// The facts that were found out about a Terraform folder.
    pub(crate) folder_facts: Arc<kind::folder::Facts>,

    /// The share in Terraform's lock, from the first change until the state is published.
    hold: Arc<Mutex<Option<Hold>>>,
    /// The time at which the operation began.
    pub(crate) began: Time,
    /// The system variables of `-T`, the same for the whole operation.
    system: Option<Vec<(String, String)>>,
    /// The clock, which follows that of a bucket.
    machine: Arc<Machine>,
    /// The variables of a saved plan or a quiet run, which override those of the process.
    pinned_variables: Arc<BTreeMap<String, Option<String>>>,
    /// The outputs of other roots, which stay the same once they are read.
    upstream: Arc<Mutex<upstream::Reads>>,
    /// The roots that are planned together with this one.
    other_roots: Option<Arc<dyn OtherRoots>>,

    /// The buckets that the operation has used.
    buckets: state::Buckets,
    /// The sealed states that the operation has opened.
    seals: seen::Seals,
    /// The git commit of the root, once it was asked for.
    commit: Arc<OnceLock<Option<Commit>>>,
    /// The value of `-sequence`.
    sequence: Option<u64>,
    /// The id of the stored plan that the operation applies.
    stored_plan: Option<String>,

    /// The warnings that [`Context::warn_once`] has emitted.
    warned: Arc<Mutex<BTreeSet<String>>>,
    /// The warnings that were emitted, while a plan collects them.
    collected: Arc<Mutex<Option<Vec<Diagnostic>>>>,
}

impl Context {
    /// Begins an operation. It lasts until the guard is dropped.
    pub(crate) fn begin(project: &Project) -> ContextGuard {
        Self::begin_job(project, None)
    }

    /// Like [`Context::begin`], for a job that may have a number.
    pub(crate) fn begin_job(project: &Project, sequence: Option<u64>) -> ContextGuard {
        let options = &project.options;
        let machine = Machine::default();

        ContextGuard(Self {
            root: project.root.clone(),
            provider_dir: project.provider_dir.clone(),
            typed_root: project.typed_root.clone(),
            options: Arc::clone(options),
            platform: Arc::clone(&project.platform),

            tags: options.tags.clone(),
            inject_vars: options.inject_vars,
            kind: kind::of(project.is_terraform()),
            planned: None,
            snapshot: None,
            early_plugins: Weak::new(),
            run_plugins: None,
            has_scratch_states: false,
            folder_facts: Arc::default(),

            hold: Arc::default(),
            began: machine.now(),
            system: options.inject_vars.then(|| project.system_variables()),
            machine: Arc::new(machine),
            pinned_variables: Arc::default(),
            upstream: Arc::default(),
            other_roots: project.other_roots.clone(),

            buckets: state::Buckets::default(),
            seals: Arc::default(),
            commit: Arc::default(),
            sequence,
            stored_plan: None,

            warned: Arc::default(),
            collected: Arc::default(),
        })
    }

    /// Returns this context with the tags and variables of a saved plan.
    pub(crate) fn as_planned(&self, saved: &Saved) -> Self {
        let header = &saved.plan.header;
        let inputs = &saved.inputs;

        Self {
            tags: header.tags.clone(),
            inject_vars: header.inject_vars,
            planned: inputs.terraform.clone(),
            folder_facts: Arc::default(),
            system: inputs.system.clone(),
            pinned_variables: Arc::new(inputs.environment.clone()),
            upstream: Arc::new(upstream::Reads::of_plan(inputs).into()),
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
        Self {
            options: Arc::new(ProjectOptions {
                listener: None,
                ..ProjectOptions::clone(&self.options)
            }),
            pinned_variables: Arc::new(variables.collect()),
            upstream: Arc::default(),
            collected: Arc::new(Mutex::new(Some(Vec::new()))),
            ..self.clone()
        }
    }

    /// Returns this context for applying a stored plan, which may take the plan's reservations.
    pub(crate) fn for_stored_plan(&self, id: &str) -> Self {
        Self {
            stored_plan: Some(id.to_owned()),
            ..self.clone()
        }
    }

    /// Returns this context for reading the specification of another commit.
    pub(crate) fn for_snapshot(&self, snapshot: Arc<Snapshot>) -> Self {
        if let Some(folder) = self.folder() {
            folder.find_default_dialect();
        }

        Self {
            snapshot: Some(snapshot),
            early_plugins: Weak::new(),
            ..self.clone()
        }
    }

    /// Returns the path from which a file or a directory of the specification is read.
    pub(crate) fn locate(&self, path: PathBuf) -> PathBuf {
        match &self.snapshot {
            Some(snapshot) => snapshot.locate(&path),
            None => path,
        }
    }

    /// Returns the operation's share in Terraform's lock, if it has one.
    pub(crate) fn hold(&self) -> MutexGuard<'_, Option<Hold>> {
        self.hold.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the clock and randomness.
    pub(crate) fn clock(&self) -> Arc<dyn ClockAndRng> {
        self.machine.clone()
    }

    /// Returns the current time.
    pub(crate) fn now(&self) -> Time {
        self.machine.now()
    }

    /// Runs an operation on the state to completion.
    ///
    /// # Errors
    /// Returns its error.
    pub(crate) fn wait<T, E: Into<Error>>(
        &self,
        work: impl Future<Output = Result<T, E>>,
    ) -> Result<T, Error> {
        let result = self
            .while_busy("working on the state", || pravo_store::block_on(work))
            .map_err(|error| format!("no runtime: {error}"))?;
        result.map_err(Into::into)
    }

    /// Returns the holder that this command records in locks and transactions.
    pub(crate) fn holder(&self) -> Holder {
        let option_or_variable =
            |option: &Option<String>, name| option.clone().or_else(|| self.platform.variable(name));
        let commit = self.commit.get_or_init(|| {
            platform::git::commit(&self.root, self.kind.tracked_files(), &self.platform)
        });

        Holder {
            user: self.platform.user(),
            host: Host::default(),
            pid: std::process::id(),
            pid_start: None,
            command: self.options.command.clone(),
            actor: option_or_variable(&self.options.actor, "PRAVO_ACTOR"),
            reason: option_or_variable(&self.options.reason, "PRAVO_REASON"),
            commit: commit.clone(),
            sequence: self.sequence,
            plan: self.stored_plan.clone(),
        }
    }

    /// Returns the history of the root's repository.
    pub(crate) fn ancestry(&self) -> Arc<dyn Ancestry> {
        Arc::new(History::new(Git::new(&self.root, &self.platform)))
    }

    /// Returns the locker of this command for a state.
    pub(crate) fn locker(&self, state: State) -> Locker {
        Locker::new(
            state,
            Arc::new(SystemProcesses::new()),
            self.clock(),
            self.holder(),
        )
    }
}

/// Owns a context. When it is dropped, it saves what the operation has seen of seals and buckets.
pub(crate) struct ContextGuard(Context);

impl ContextGuard {
    /// Makes the operation a part of one that began earlier, if there is one.
    pub(crate) fn since(mut self, began: Option<Time>) -> Self {
        self.0.began = began.unwrap_or(self.0.began);
        self
    }

    /// Gives the operation the tags and variables of a saved plan, if there is one.
    pub(crate) fn with_inputs_of(mut self, saved: Option<&Saved>) -> Self {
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
        if let Some(hold) = self.hold().take() {
            self.warn(&hold.give_up(self));
        }
        self.leave_seals();
        self.leave_buckets();
    }
}
