//! Runs the actors of one command on a thread of their own, behind a blocking interface.
//!
//! The engine's `Run` starts a [`Session`], and calls one method for each plan, apply, import or
//! drift check. Each call is a message to the planner.
//!
//! All actors share that one thread, so they use `Rc` and `Cell` among themselves, and nothing of
//! that may leave it. However a session ends, its plugin processes end first.
//!
//! Read next: `graph.rs` for what the actors know at the start, and `planner.rs` for what they do.

use crate::branch::Branch;
use crate::cancellation::Cancellation;
use crate::ephemeral::Ephemerals;
use crate::evaluator::Evaluator;
use crate::evaluator::client::EvaluatorClient;
use crate::evaluator::rounds::Inspect;
use crate::evaluator::state::EvalState;
use crate::findings::Findings;
use crate::graph::current::CurrentGraph;
use crate::graph::policy::PolicyChecker;
use crate::graph::{OtherCommits, PluginInfo, ResourceGraph, SkippedEffects};
use crate::loaded::LoadedState;
use crate::named_files::NamedFiles;
use crate::node::context::NodeContext;
use crate::options::{ApplyOptions, Imported, Options, RunGoal};
use crate::planner::context::RunContext;
use crate::planner::{
    ApplyPlan, Close, FindDrift, ImportObject, Interrupt, MakePlan, Planner, TryPlan,
};
use crate::plugin::{MaskingPlugins, Plugins};
use crate::progress::Progress;
use crate::provider::Providers;
use crate::run::{Applied, Drift, RunError, TrialPlan};
use crate::supervision::{ActorKind, EndGuard};
use crate::writes::UnwrittenChanges;
use actix::{Actor, Addr, Arbiter, ArbiterHandle, AsyncContext, Handler, Message, System};
use crossbeam_channel::{Sender, bounded};
use pravo_model::policy::{Rule, Rules};
use pravo_model::{Address, ClockAndRng, Event};
use pravo_plan::{Change, Plan};
use pravo_spec::Specified;
use pravo_store::Locker;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;
use std::thread::JoinHandle;
use tokio::sync::Semaphore;

/// Everything a session works on.
pub struct SessionInputs {
    /// The specification.
    pub specification: Box<dyn Specified>,
    /// The locks of this command, and through them the state and who acts.
    pub locker: Locker,
    /// The records, which the caller has already read to find the providers that are needed.
    pub loaded: LoadedState,
    /// Starts plugins.
    pub plugins: Arc<dyn Plugins>,
    /// The installed plugins by source: those of all declared providers, and those that only
    /// records name if they are available.
    pub installed: BTreeMap<String, PluginInfo>,
    /// Clock and randomness.
    pub clock: Arc<dyn ClockAndRng>,
    /// The root, where a recovery file goes.
    pub root: PathBuf,
    /// The channel for events.
    pub events: Sender<Event>,
    /// What is asked.
    pub options: Options,
    /// What the caller has found out.
    pub findings: Arc<Findings>,
}

/// The actors of one command. Its methods block. It can be shared with a thread that handles
/// interrupts.
pub struct Session {
    planner: Addr<Planner>,
    graph: CurrentGraph,
    /// Runs futures on the thread of the actors.
    arbiter: ArbiterHandle,
    options: Options,
    findings: Arc<Findings>,
    /// The actors' thread. Dropping the session joins it, unless it has been detached.
    thread: Option<JoinHandle<()>>,
}

impl Session {
    /// Starts the actors. No plugin is started before a node needs it.
    ///
    /// # Errors
    /// Fails if a provider or type is not installed, there is a dependency cycle, or no thread can
    /// be started.
    pub fn start(mut inputs: SessionInputs) -> Result<Self, RunError> {
        let graph = CurrentGraph::new(Arc::new(build_graph(&mut inputs)?));
        let options = inputs.options.clone();
        let findings = Arc::clone(&inputs.findings);

        let (ready, started) = bounded(1);
        let shared_graph = graph.clone();
        let thread = std::thread::Builder::new()
            .name("engine".to_owned())
            .spawn(move || run_actors(inputs, shared_graph, &ready))
            .map_err(|error| {
                RunError::failed(format!("the engine could not be started: {error}"))
            })?;

        let (planner, arbiter) = started
            .recv()
            .map_err(|_| RunError::failed("the engine could not be started"))?;
        Ok(Self {
            planner,
            graph,
            arbiter,
            options,
            findings,
            thread: Some(thread),
        })
    }

    /// Makes a plan.
    ///
    /// # Errors
    /// Returns the errors that prevent the plan. In CUE, refreshes are recorded anyway.
    pub fn plan(&self) -> Result<Plan, RunError> {
        self.ask(MakePlan(self.options.clone()))?
    }

    /// Makes a plan without writing its moves and imports, so that policies can refuse it first.
    ///
    /// # Errors
    /// See [`Session::plan`].
    pub fn trial_plan(&self) -> Result<TrialPlan, RunError> {
        self.ask(TryPlan(self.options.clone()))?
    }

    /// Returns true if a plan may write a move or an import.
    pub fn may_move_or_import(&self) -> bool {
        if self.graph.conventions.carries_writes {
            return false;
        }

        // A loop over the result of a data source may still declare a resource with `$import`.
        let may_find_more_nodes = !self.graph.undecided.containers.is_empty();
        let mut declared = self.graph.nodes.iter().map(|node| &node.decl);
        may_find_more_nodes || declared.any(|decl| decl.imports || !decl.extras.from.is_empty())
    }

    /// Reads every record and plans, to find what changed outside pravo. See also
    /// [`Options::drift_limit`].
    ///
    /// # Errors
    /// Returns an error if the check fails before any drift is found. If it fails after that, the
    /// error is returned in [`Drift::error`], together with the drift that was found.
    pub fn drift(&self) -> Result<Drift, RunError> {
        self.ask(FindDrift(self.options.clone()))?
    }

    /// Imports the object with this ID into a declared resource. With `write`, it generates a
    /// configuration from the object, and ignores the one in the specification.
    ///
    /// # Errors
    /// Fails if nothing was imported.
    pub fn import(&self, address: Address, id: String, write: bool) -> Result<Imported, RunError> {
        self.ask(ImportObject { address, id, write })?
    }

    /// Lets a function look at the root with the values of the last plan or apply, even if that has
    /// failed.
    ///
    /// # Errors
    /// Fails if those values do not fit the root.
    pub fn inspect<T: Send + 'static>(
        &self,
        look: impl FnOnce(&mut dyn pravo_spec::Language, &crate::Secrets) -> T + Send + 'static,
    ) -> Result<T, RunError> {
        let (sender, answer) = bounded(1);
        self.ask(Inspect(Box::new(move |root, secrets| {
            drop(sender.send(look(root, secrets)))
        })))??;
        answer
            .recv()
            .map_err(|_| RunError::failed("the engine ended"))
    }

    /// Applies a plan that this session made.
    ///
    /// # Errors
    /// Fails if the apply can't start. Later errors are part of the result.
    pub fn apply(&self, plan: Plan) -> Result<Applied, RunError> {
        self.apply_under(ApplyOptions::default(), plan)
    }

    /// Applies a plan that may be saved, stored or subject to policies.
    ///
    /// # Errors
    /// See [`Session::apply`].
    pub fn apply_under(&self, options: ApplyOptions, plan: Plan) -> Result<Applied, RunError> {
        self.ask(ApplyPlan {
            plan: Box::new(plan),
            lock_timeout: self.options.lock_timeout,
            options,
        })?
    }

    /// Returns the rules that the specification declares.
    pub fn rules(&self) -> &Rules {
        &self.graph.rules
    }

    /// Returns the effects of the commits that this job may have skipped.
    pub fn skipped(&self) -> Option<&SkippedEffects> {
        self.findings.skipped.as_deref()
    }

    /// Returns the work of unmerged branches, if the plan has neither flag to leave that alone.
    pub fn open_branches(&self) -> Option<&Branch> {
        self.findings.open_branches.as_ref()
    }

    /// Returns the part that `-base` or `-skip-unmerged` selects, if the plan has one of them.
    pub fn branch(&self) -> Option<&Branch> {
        self.findings.branch.as_ref()
    }

    /// Creates a policy checker for a plan and the `earlier` changes of the same command, given
    /// rules and their names for messages.
    pub fn policy_checker(
        &self,
        plan: &Plan,
        earlier: &[Change],
        rules: Vec<(String, Rule)>,
    ) -> PolicyChecker {
        PolicyChecker::new(&self.graph, plan, earlier, rules)
    }

    /// Interrupts the run. Nothing new starts, running work is finished and recorded, and then the
    /// plan or apply returns.
    pub fn interrupt(&self) {
        self.interrupt_with(Interrupt::StopCalls);
    }

    /// Like [`Session::interrupt`], with a choice of what happens to the calls in progress.
    pub fn interrupt_with(&self, how: Interrupt) {
        let planner = self.planner.clone();
        self.arbiter.spawn(async move {
            if planner.send(how).await.is_err() {
                tracing::debug!("the planner ended before the interrupt");
            }
        });
    }

    /// Ends every plugin process and the actors.
    pub fn close(mut self) {
        self.stop_and_join();
    }

    /// Ends every plugin process and stops the actors, without waiting for their thread to free its
    /// memory. That would take a tenth of a plan's time.
    pub fn close_without_waiting(mut self) {
        self.close_plugins();

        // The session lets go of the graph first, so that the other thread is the one to free it.
        self.thread = None;
        let arbiter = self.arbiter.clone();
        drop(self);
        arbiter.spawn(async { System::current().stop() });
    }

    /// Ends every plugin process. A later apply starts and configures its providers again, so call
    /// this before a wait during which credentials may expire.
    pub fn close_plugins(&self) {
        if let Err(error) = self.ask(Close) {
            tracing::debug!(%error, "the engine was closed already");
        }
    }

    /// Sends a message to the planner, and blocks until it answers.
    fn ask<M>(&self, message: M) -> Result<M::Result, RunError>
    where
        M: Message + Send + 'static,
        M::Result: Send,
        Planner: Handler<M>,
    {
        let (sender, answer) = bounded(1);
        let planner = self.planner.clone();
        let is_sent = self.arbiter.spawn(async move {
            // The caller is gone only if the whole command has ended.
            let _ = sender.send(planner.send(message).await);
        });

        if is_sent && let Ok(Ok(result)) = answer.recv() {
            return Ok(result);
        }
        Err(RunError::failed("the engine ended"))
    }

    fn stop_and_join(&mut self) {
        let Some(thread) = self.thread.take() else {
            return;
        };

        self.close_plugins();
        self.arbiter.spawn(async { System::current().stop() });
        if thread.join().is_err() {
            tracing::error!("the thread of the engine ended by a panic");
        }
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        self.stop_and_join();
    }
}

/// Builds the graph that the session starts with.
fn build_graph(inputs: &mut SessionInputs) -> Result<ResourceGraph, RunError> {
    let spec = inputs.specification.as_mut();
    let installed = inputs.installed.clone();
    let records = &inputs.loaded.records;
    let branch = inputs.findings.branch.as_ref();
    let others = OtherCommits {
        skipped: inputs.findings.skipped.clone(),
        taken_back: branch.map(Branch::taken_back).unwrap_or_default(),
    };

    // A plan finds out round by round which nodes exist. A saved plan brings the values that
    // decided that, and a destroy or a refresh goes by the records.
    let goes_by_records = inputs.options.drift_limit.is_some()
        || matches!(inputs.options.goal, RunGoal::Destroy | RunGoal::RefreshOnly);
    match &inputs.findings.deciding_values {
        Some(values) => ResourceGraph::without_rounds(spec, installed, records, values, others),
        None if goes_by_records => {
            ResourceGraph::without_rounds(spec, installed, records, &BTreeMap::new(), others)
        }
        None => ResourceGraph::new(spec, installed, records, others),
    }
}

/// The body of the session's thread. It hands out the planner's address, and runs until it is
/// stopped.
fn run_actors(
    inputs: SessionInputs,
    graph: CurrentGraph,
    ready: &Sender<(Addr<Planner>, ArbiterHandle)>,
) {
    let system = System::new();
    let arbiter = Arbiter::current();
    let planner = system.block_on(async move {
        Planner::create(|actor| Planner::new(connect_parts(inputs, graph, &actor.address())))
    });

    if ready.send((planner, arbiter)).is_ok()
        && let Err(error) = system.run()
    {
        tracing::error!(%error, "the engine ended");
    }
}

/// Starts the evaluator, and connects the parts of a session with each other and with the planner.
fn connect_parts(
    inputs: SessionInputs,
    graph: CurrentGraph,
    planner: &Addr<Planner>,
) -> RunContext {
    // The planner hears of the end of every other actor.
    let supervisor = planner.clone().recipient();

    let guard = EndGuard::new(ActorKind::Evaluator, supervisor.clone());
    let files = Arc::new(NamedFiles::new(&inputs.root, graph.conventions.syntax));
    let state = EvalState::new(
        inputs.specification,
        Arc::clone(&graph),
        inputs.options.log_mask,
    )
    .with_files(Arc::clone(&files));
    let evaluator = Evaluator::new(state, guard).start();

    // Whatever a plugin says passes the evaluator, which knows the secrets to mask.
    let plugins = Arc::new(MaskingPlugins {
        plugins: inputs.plugins,
        installed: inputs.installed,
        evaluator: evaluator.clone(),
    });
    let evaluator = EvaluatorClient::new(evaluator, graph.clone());

    let cancellation = Rc::new(Cancellation::default());
    let providers = Providers::new(
        graph.clone(),
        plugins,
        inputs.events.clone(),
        supervisor.clone(),
    );
    let providers = Rc::new(providers);
    let progress = Rc::new(Progress::new(
        inputs.events,
        Arc::clone(&graph.spelling),
        evaluator.clone(),
        Rc::clone(&cancellation),
    ));
    let ephemerals = Ephemerals::new(
        graph.clone(),
        evaluator.clone(),
        Rc::clone(&providers),
        Rc::clone(&progress),
        Rc::clone(&cancellation),
        Arc::clone(&inputs.clock),
        Arc::clone(&inputs.options.earlier),
    );

    let parallelism = inputs.options.parallelism.max(1);
    let nodes = Rc::new(NodeContext {
        graph: graph.clone(),
        evaluator: evaluator.clone(),
        providers,
        ephemerals,
        progress: Rc::clone(&progress),
        cancellation: Rc::clone(&cancellation),
        permits: Semaphore::new(parallelism),
        locker: inputs.locker.clone(),
        unwritten: UnwrittenChanges::new(
            inputs.findings.write_policy,
            graph.conventions.carries_writes,
        ),
        records_refresh: inputs.options.records_refresh,
        clock: inputs.clock,
        files,
        purpose: inputs.options.purpose,
        local_exec: inputs.options.local_exec.clone(),
        generator: inputs.options.generator.clone(),
    });

    RunContext {
        nodes,
        graph,
        evaluator,
        progress,
        cancellation,
        locker: inputs.locker,
        parallelism,
        family_timeout: inputs.options.family_timeout,
        retry_budget: inputs.options.retry_budget,
        root: inputs.root,
        loaded: RefCell::new(Some(inputs.loaded)),
        has_planned_alone: Default::default(),
        trunk: inputs.options.trunk,
        findings: inputs.findings,
        reports: planner.clone().recipient(),
        lost_locks: planner.clone().recipient(),
        supervisor,
    }
}
