//! The first stage of an operation: who runs it, where and with which options.
//!
//! An invocation emits events and reads the files of the root. It can't reach a state, which takes
//! a `Storage`, or evaluate the root, which takes a `Context`.

mod command_hints;
mod events;
mod files;
mod host;
pub(crate) mod plugins;
mod state_id;

pub(crate) use files::write;

use crate::error::Error;
use crate::inputs::CommandInputs;
use crate::platform::git::{Git, History, Snapshot};
use crate::platform::{self, Machine, Platform};
use crate::project::{Project, ProjectOptions};
use pravo_model::{ClockAndRng, Diagnostic, Holder, HostId, Syntax, Time};
use pravo_plan::saved::TerraformInputs;
use pravo_store::{Locker, State, SystemProcesses};
use pravo_team::Ancestry;
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};

/// One call of the library. Its clones share the clock, the inputs and the warnings.
#[derive(Clone)]
pub(crate) struct Invocation {
    /// The absolute path of the root.
    pub(crate) root: PathBuf,
    /// The directory that providers run in.
    pub(crate) provider_dir: PathBuf,
    /// The path by which the caller has named the root, unless that is `.`.
    typed_root: Option<String>,
    pub(crate) options: Arc<ProjectOptions>,
    pub(crate) platform: Arc<Platform>,
    /// All that the command has read of the checkout.
    pub(crate) command_inputs: Arc<CommandInputs>,
    pub(crate) syntax: Syntax,
    /// The tags of the project, or of the saved plan that is applied.
    pub(crate) tags: Vec<String>,
    pub(crate) inject_vars: bool,
    /// The inputs of a Terraform folder in the saved plan that is applied.
    pub(crate) planned: Option<TerraformInputs>,
    /// The files of another commit, if the specification is read from those.
    pub(crate) snapshot: Option<Arc<Snapshot>>,
    /// The time at which the operation began.
    pub(crate) began: Time,
    /// The clock, which follows that of a bucket.
    pub(crate) machine: Arc<Machine>,
    /// The value of `-sequence`.
    sequence: Option<u64>,
    /// The id of the stored plan that the operation applies.
    pub(crate) stored_plan: Option<String>,
    /// The warnings that [`Invocation::warn_once`] has emitted.
    warned: Arc<Mutex<BTreeSet<String>>>,
    /// The warnings that were emitted, while a plan collects them.
    collected: Arc<Mutex<Option<Vec<Diagnostic>>>>,
}

impl Invocation {
    pub(crate) fn new(project: &Project, sequence: Option<u64>) -> Self {
        let project = &project.for_one_command();
        let machine = Machine::default();

        Self {
            root: project.root.clone(),
            provider_dir: project.provider_dir.clone(),
            typed_root: project.typed_root.clone(),
            options: Arc::clone(&project.options),
            platform: Arc::clone(&project.platform),
            command_inputs: project.command_inputs(),
            syntax: if project.is_terraform() {
                Syntax::Terraform
            } else {
                Syntax::Cue
            },
            tags: project.options.tags.clone(),
            inject_vars: project.options.inject_vars,
            planned: None,
            snapshot: None,
            began: machine.now(),
            machine: Arc::new(machine),
            sequence,
            stored_plan: None,
            warned: Arc::default(),
            collected: Arc::default(),
        }
    }

    /// Makes this clone emit no event, and collect its own warnings.
    pub(crate) fn silence(&mut self) {
        Arc::make_mut(&mut self.options).listener = None;
        self.collected = Arc::new(Mutex::new(Some(Vec::new())));
    }

    /// Returns true if the root is a Terraform folder. It is for the commands that exist for only
    /// one kind.
    pub(crate) fn is_folder(&self) -> bool {
        self.syntax == Syntax::Terraform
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
        let commit = self.command_inputs.commit(&self.root, || {
            platform::git::commit(&self.root, self.tracked_files(), &self.platform)
        });

        Holder {
            user: self.platform.user(),
            host: HostId::default(),
            pid: std::process::id(),
            pid_start: None,
            command: self.options.command.clone(),
            actor: option_or_variable(&self.options.actor, "PRAVO_ACTOR"),
            reason: option_or_variable(&self.options.reason, "PRAVO_REASON"),
            commit,
            sequence: self.sequence,
            plan: self.stored_plan.clone(),
        }
    }

    /// Returns the value of `PRAVO_BRANCH`, which names the pull request of a job.
    pub(crate) fn given_branch(&self) -> Option<String> {
        self.platform.variable("PRAVO_BRANCH")
    }

    /// Returns the history of the root's repository.
    pub(crate) fn ancestry(&self) -> Arc<dyn Ancestry> {
        Arc::new(History::new(self.git()))
    }

    /// Returns git in the directory of the root.
    pub(crate) fn git(&self) -> Git {
        Git::new(&self.root, &self.platform, self.files())
    }

    /// Returns true if the command is meant to act for somebody, whose name is missing.
    pub(crate) fn has_empty_actor(&self) -> bool {
        let given = self.options.actor.clone();
        let given = given.or_else(|| self.platform.public_variable("PRAVO_ACTOR").ok());
        given.is_some_and(|it| it.trim().is_empty())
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
