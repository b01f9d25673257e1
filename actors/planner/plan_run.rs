//! Runs one plan: the declared nodes, then the removed ones, then the checks on the result.
//!
//! The planner calls [`make_plan`] as a phase. The steps are in [`PlanRun::plan_all`], and each of
//! the submodules adds the methods for one of them.
//!
//! A plan changes no object, and `writes.rs` says what it may write to the state. A node that fails
//! does not end the plan, so that all errors are reported together, and always in the same order.
//!
//! Read next: `plan_run/propagate.rs` visits the nodes, and `gather.rs` turns the results into a
//! plan.

mod active;
mod branch;
mod commits;
mod confirm;
mod digests;
mod guard;
mod gzip;
mod import;
mod links;
mod moves;
mod others;
mod propagate;
mod refresh_expired;
mod refresh_only;
mod renewals;
mod requests;
mod rounds;
mod select;
mod selector;
mod settle;
mod sign_in;
mod start_providers;
mod stuck;
mod taken_over;
mod undo;
mod unmerged;
mod unrecorded;
mod unused;
mod wait;

pub(super) use import::import;
pub(super) use refresh_expired::find_drift;

use super::gather::PlannedWork;
use super::removed::{Removal, RemovalDecision};
use super::results::PlanResults;
use super::{Inbox, gather, removed};
use crate::branch::Foreign;
use crate::diagnostics::not_ready;
use crate::evaluator::state::PlanInput;
use crate::evaluator::{Configure, Load};
use crate::graph::ephemerals::EphemeralReader;
use crate::loaded::{LoadedState, LocksAndOutputs, StateParts};
use crate::node::instance;
use crate::node::plan::{NodeInput, PlannedNode};
use crate::node::visit::VisitOutcome;
use crate::options::{Options, RunGoal};
use crate::planner::context::RunContext;
use crate::record_index::RecordIndex;
use crate::run::{ErrorKind, RunError};
use crate::transaction::{Close, Transaction};
use active::{ActiveNodes, Role};
use actix::{Actor, Addr};
use others::{JobsAtStart, OtherJobs};
use pravo_model::{
    Address, Data, Diagnostic, Event, Lock, Mode, Status, TransactionId, TransactionKind,
};
use pravo_plan::{Change, Plan, Reason, Refresh};
use rustc_hash::FxHashMap;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::sync::Arc;

/// The rank of errors that belong to no declared node, which are reported last.
const LAST: usize = usize::MAX;

/// The maximum number of nodes that are named with the same error of a broken plugin.
const MAX_NAMED: usize = 10;

/// Makes a plan, writes back what it read, and logs that.
pub(super) async fn make_plan(
    context: &RunContext,
    inbox: Inbox,
    first_actor: u64,
    options: Options,
) -> Result<Plan, RunError> {
    let mut run = PlanRun::new(context, inbox, first_actor, TransactionKind::Plan, options).await?;

    run.logged_plan().await
}

/// The state of a running plan.
struct PlanRun<'a> {
    context: &'a RunContext,
    options: Options,
    /// The actors of the nodes that are waiting or running.
    active: ActiveNodes<'a>,
    transaction: Addr<Transaction>,
    txn: TransactionId,
    /// The resources that `-replace` stands for in this plan.
    replaced: Vec<Address>,
    /// The nodes that `-only` neither names nor needs, unless they use a deleted object.
    unnamed: BTreeSet<Address>,
    /// Requested replacements, and moves.
    requests: FxHashMap<Address, Vec<Reason>>,
    /// The results of data sources, each with the hash of its configuration.
    answers: HashMap<Address, (String, Arc<Data>)>,
    /// For each node, true if an earlier round has planned it.
    answered: Vec<bool>,
    /// The errors, each with the index of its node.
    errors: Vec<(usize, RunError)>,
    /// The indexes of the failed nodes that their providers may plan after other changes.
    can_wait: HashSet<usize>,
    /// The number of nodes that got each error of a broken plugin.
    losses: HashMap<String, usize>,
    /// The number of messages that were sent along edges.
    messages: u64,
    jobs: JobsAtStart,
    /// The work of other branches that has shown only while planning, and all that waits for it.
    found_foreign: BTreeMap<Address, Foreign>,
    /// The records from Terraform's file that were compared with the base of a branch.
    compared_with_base: HashSet<Address>,
    /// The records, and all that the nodes have reported so far.
    results: PlanResults,
}

impl<'a> PlanRun<'a> {
    /// Goes through all steps of a plan.
    async fn plan_all(&mut self) -> Result<Plan, RunError> {
        let destroy = self.options.destroys();
        let drift = self.options.goal == RunGoal::Drift;
        let refresh = self.options.refresh;

        self.other_jobs().refuse_if_superseded()?;
        if self.options.goal == RunGoal::RefreshOnly {
            return self.plan_refresh_only().await;
        }

        let mut warnings = Vec::new();
        if destroy {
            self.prepare_destroy().await?;
        } else {
            warnings = self.plan_declared().await?;
            while self.finds_more_foreign_work().await? {
                self.start_over().await?;
                warnings = self.plan_declared().await?;
            }
            self.hold_what_belongs_together().await?;
            warnings.extend_from_slice(&self.context.graph.warnings);
        }

        let is_whole = self.results.is_whole(self.context, &self.options);
        if !destroy && !drift {
            self.leave_renewals().await?;
        }
        self.plan_removals().await?;

        let covers_all_nodes = !destroy && self.results.left_out.is_empty();
        let conventions = self.context.graph.conventions;
        if covers_all_nodes && refresh == Refresh::All && conventions.starts_unused_providers {
            self.start_all_providers().await?;
        }

        self.fail_on_node_errors()?;
        self.refuse_held_replacements()?;

        // A search for drift is never applied, so it can harm nothing.
        if !drift {
            self.settle_ties().await?;
        }

        // Nothing is destroyed on the word of one evaluation: a second, plain one has to agree.
        if !destroy && !drift {
            warnings.extend(confirm::check_conditions(self.context, &self.results).await?);
            confirm::destruction(self.context, &self.results).await?;
        }

        self.finish_plan(warnings, is_whole, covers_all_nodes).await
    }

    /// Turns the results into a plan, and checks it as a whole.
    async fn finish_plan(
        &mut self,
        warnings: Vec<String>,
        is_whole: bool,
        covers_all_nodes: bool,
    ) -> Result<Plan, RunError> {
        self.refuse_unreadable_inputs()?;

        let deciding_values = self.deciding_values();
        let notes = self.check_notes().await?;
        let mut work = self.gather_work(Vec::new(), warnings).await?;

        // "No changes" needs a second evaluation too.
        let is_drift = self.options.goal == RunGoal::Drift;
        if covers_all_nodes && !is_drift && !work.has_changes() && work.postponed.open.is_empty() {
            confirm::no_changes(self.context).await?;
        }
        self.mark_unused_answers(&mut work.changes).await?;
        self.mark_carried_answers(&mut work.changes);
        self.mark_lifted_protections(&mut work.changes);
        links::add(self.context, &mut work.changes).await?;

        let jobs = self.other_jobs();
        let running = jobs.running_beside(&work, is_whole);
        let (seen, of_commits) = jobs.compare_with_commits(&work, &running, is_whole);
        let mut plan = work.into_plan(
            self.context,
            &self.results,
            &self.options,
            deciding_values,
            seen,
            running.in_flight,
        );

        if let Some(notes) = notes {
            notes.add_to(&mut plan);
        }

        self.refuse_other_files(&plan)?;
        self.refuse_unnamed_destroys(&plan)?;

        let of_skipped = jobs.check_skipped(&plan)?;
        jobs.check_limit(&plan)?;
        let of_running = jobs.check_running(running, &plan).await?;

        plan.warnings
            .extend([of_skipped, of_running, of_commits].concat());
        if self.options.goal == RunGoal::Match && covers_all_nodes && !plan.has_changes() {
            plan.has_unknown_conditions = confirm::has_unknown_conditions(self.context).await?;
        }
        self.add_digests(&mut plan).await?;
        Ok(plan)
    }

    /// Gets the providers ready for a destroy, which plans no declared node.
    async fn prepare_destroy(&mut self) -> Result<(), RunError> {
        self.undo_unconfirmed().await?;
        self.select()?;
        self.context
            .evaluator
            .ask(Load(self.evaluator_input()))
            .await?;

        let records = self.results.records.indexed().map(|(_, record)| record);
        let provider_keys = records
            .filter(|record| record.mode == Mode::Managed)
            .map(|record| record.origin.provider_key.to_string())
            .collect();
        self.read_provider_inputs(&provider_keys).await;
        Ok(())
    }

    /// Takes the work out of the results, and adds the warnings with their secrets masked.
    async fn gather_work(
        &mut self,
        drift: Vec<Change>,
        warnings: Vec<String>,
    ) -> Result<PlannedWork, RunError> {
        let results = &mut self.results;
        let mut work = gather::gather(
            self.context,
            results,
            &self.options,
            &self.transaction,
            drift,
        )
        .await?;

        for warning in warnings {
            work.warnings
                .push(self.context.evaluator.mask(&warning).await);
        }
        Ok(work)
    }

    /// Takes the records, and starts the transaction of the plan.
    async fn new(
        context: &'a RunContext,
        inbox: Inbox,
        first_actor: u64,
        kind: TransactionKind,
        options: Options,
    ) -> Result<Self, RunError> {
        let state_parts = StateParts::for_plan(&options, context.locker.holder());
        let LoadedState {
            records,
            rest,
            took,
        } = context.records(state_parts).await?;
        let rest = match rest {
            Some(rest) => rest,
            None => LocksAndOutputs::read(&context.locker).await?,
        };
        context.has_planned_alone.set(rest.running.is_empty());
        context.progress.emit(Event::PhaseCompleted {
            name: "state",
            took,
            counts: vec![("records", records.len() as u64)],
        });

        let txn = TransactionId::make(context.nodes.clock.as_ref());
        if let Some(trunk) = &context.trunk {
            trunk.first_plan.note(&rest.newest);
        }
        let trunk = context.trunk.clone().filter(|_| options.purpose.applies());
        let trunk = trunk.map(|it| (it, context.scope_of(&options)));
        let transaction = context.transaction(&txn, kind).on_trunk(trunk);

        // An apply may plan several times. `-replace` must not replace its object in each round.
        let mut replaced = options.replace.clone();
        replaced.retain(|it| !options.earlier.revisions.contains_key(it));
        let request = |address: &Address| (address.clone(), vec![Reason::ReplacementRequested]);
        let requests = replaced.iter().map(request).collect();

        Ok(Self {
            context,
            options,
            active: ActiveNodes::new(context, inbox, first_actor),
            transaction: transaction.start(),
            txn,
            replaced,
            unnamed: BTreeSet::new(),
            requests,
            answers: HashMap::new(),
            answered: vec![false; context.graph.nodes.len()],
            errors: Vec::new(),
            can_wait: HashSet::new(),
            losses: HashMap::new(),
            messages: 0,
            jobs: JobsAtStart {
                running: rest.running,
                log_start: rest.log_start,
                newest: rest.newest,
                is_read_in_order: rest.is_in_order,
            },
            found_foreign: BTreeMap::new(),
            compared_with_base: HashSet::new(),
            results: PlanResults::new(
                context.nodes.clock.now(),
                RecordIndex::new(&context.graph, records),
                rest.locks,
                rest.outputs,
            ),
        })
    }

    /// Makes the plan, and logs its result whether it succeeds or not.
    async fn logged_plan(&mut self) -> Result<Plan, RunError> {
        let started = std::time::Instant::now();
        let planned = match self.plan_all().await {
            Err(error) => Err(self.other_jobs().after_older_jobs(error).await),
            planned => planned,
        };
        self.context.progress.emit(Event::PhaseCompleted {
            name: "plan",
            took: started.elapsed(),
            counts: vec![
                ("messages", self.messages),
                ("actors", self.active.started()),
            ],
        });

        let summary = planned.as_ref().map(|plan| plan.summary.recorded());
        let log_warning = self.log(summary).await;

        // If planning failed, the warnings are added to the error so that the user still sees them.
        let mut plan = planned.map_err(|mut error| {
            let warnings = self.results.warnings.values().flatten();
            error.diagnostics.extend(warnings.map(Diagnostic::warning));
            error
        })?;

        let is_saved = self.options.purpose.may_save();
        plan.warnings
            .extend(self.context.nodes.unwritten.warnings(is_saved));
        plan.warnings.extend(log_warning);
        Ok(plan)
    }

    /// Closes the transaction. A failure only returns a warning, because the plan is valid without
    /// its log entry.
    async fn log(&self, summary: Result<String, &RunError>) -> Option<String> {
        let close = match summary {
            Ok(summary) => Close {
                unwritten_outputs: Default::default(),
                status: Status::Planned,
                summary,
                errors: Vec::new(),
            },
            Err(error) => Close {
                unwritten_outputs: Default::default(),
                status: Status::Failed,
                summary: "the plan failed".to_owned(),
                errors: error
                    .diagnostics
                    .iter()
                    .map(|it| it.summary.clone())
                    .collect(),
            },
        };

        let why = match self.transaction.send(close).await {
            Ok(Ok(_)) => return None,
            Ok(Err(mut error)) => error.diagnostics.swap_remove(0).summary,
            Err(_) => "its transaction ended".to_owned(),
        };
        Some(format!("the plan is not in the log of the state: {why}"))
    }

    /// Returns the locks that stopped applies left, by the addresses that their records have now.
    fn left_locks(&self) -> HashMap<Address, Lock> {
        let moved = self.context.nodes.unwritten.new_addresses();
        self.results
            .locks
            .iter()
            .filter(|lock| self.context.locker.stopped_apply_of(lock).is_some())
            .map(|lock| {
                (
                    moved.get(&lock.addr).unwrap_or(&lock.addr).clone(),
                    lock.value.clone(),
                )
            })
            .collect()
    }

    /// Returns what the evaluator has to know to compare nodes with their records.
    fn evaluator_input(&self) -> PlanInput {
        let reads = &self.results.reads;
        let drifted = reads.iter().filter(|(_, (_, found))| found.is_drift());

        PlanInput {
            records: self.results.records.clone(),
            left_locks: Arc::new(self.left_locks()),
            read: Arc::new(reads.keys().cloned().collect()),
            drifted: Arc::new(drifted.map(|(address, _)| address.clone()).collect()),
            answers: Arc::new(self.answers.clone()),
            refresh: self.options.refresh,
            now: self.results.now,
            requests: Arc::new(self.requests.clone()),
            full: self.options.full,
            purpose: self.options.purpose,
            goal: self.options.goal,
            earlier: Arc::clone(&self.options.earlier),
        }
    }

    /// Returns what a node has to know to plan itself.
    fn node_input(&self, index: usize) -> NodeInput {
        let address = &self.context.graph.nodes[index].decl.address;
        NodeInput {
            index,
            record: self.results.records.shared(index),
            earlier: self.results.reads.get(address).cloned(),
            transaction: self.transaction.clone(),
            txn: self.txn.clone(),
            now: self.results.now,
        }
    }

    /// Starts the providers that nothing needed, so that a wrong configuration shows.
    async fn start_all_providers(&mut self) -> Result<(), RunError> {
        let RunContext {
            nodes,
            evaluator,
            graph,
            ..
        } = self.context;

        let mut starting = Vec::new();
        for (key, instance) in &graph.instances {
            if let Err(error) = nodes
                .ephemerals
                .provide(EphemeralReader::Instance(key))
                .await
            {
                self.errors.push((LAST, error));
                continue;
            }

            match evaluator.ask(Configure(key.clone())).await? {
                Ok(config) if config.is_known() => {
                    let provider = nodes.providers.of_instance(&config, &instance.decl.source);
                    starting.push((key, provider.acquire()));
                }
                // Its configuration waits for the apply.
                Ok(_) => {}
                Err(errors) => self.errors.push((LAST, errors.into())),
            }
        }

        for (key, started) in starting {
            if let Err(problem) = started.await {
                self.errors
                    .push((LAST, not_ready(key, problem, &graph.spelling)));
            }
        }
        Ok(())
    }

    /// Fails with all errors, in an order that does not depend on who finished first.
    fn fail_on_node_errors(&mut self) -> Result<(), RunError> {
        if self.context.cancellation.is_interrupted() {
            return Err(RunError::failed("the plan was interrupted"));
        }

        self.errors
            .sort_by_cached_key(|(rank, error)| (*rank, error.to_string()));
        let errors: Vec<RunError> = self.errors.drain(..).map(|(_, error)| error).collect();
        let is_specification_wrong = errors
            .iter()
            .any(|error| error.error_kind == ErrorKind::Specification);

        let Some(mut error) = RunError::all(errors) else {
            return Ok(());
        };
        if is_specification_wrong {
            error.error_kind = ErrorKind::Specification;
        }
        Err(error)
    }

    /// Plans the destruction of undeclared records, or of everything in a destroy.
    async fn plan_removals(&mut self) -> Result<(), RunError> {
        let records = self.results.records.clone();
        let mut addresses: Vec<Address> = if self.options.destroys() {
            records.sorted().map(|stored| stored.addr.clone()).collect()
        } else {
            self.results.undeclared()
        };

        // With `-target`, a resource that somebody has removed elsewhere in the text has to stay.
        addresses.retain(|address| !self.results.left_out.contains(address));

        let left_locks = self.left_locks();
        let gate = self.gate(addresses.iter().cloned().collect());
        let mut by_missing_provider = BTreeMap::<_, Vec<Address>>::new();

        for record in addresses.iter().filter_map(|address| records.get(address)) {
            let removal = Removal {
                record,
                lock: left_locks.get(&record.addr),
                destroy: self.options.destroys(),
                transaction: self.transaction.clone(),
                txn: self.txn.clone(),
                refresh: self.options.refresh,
                now: self.results.now,
            };

            match removed::plan(self.context, &gate, removal).await {
                RemovalDecision::Entry(entry) => self
                    .results
                    .removed(&record.addr, PlannedNode::Entry(entry)),
                // The record goes, and its object stays.
                RemovalDecision::Left(entry, why) => {
                    self.warn_of_forgotten(record, &why);
                    if let Err(error) = self.pass_on_protection(&gate, record, &why) {
                        self.errors.push((LAST, error));
                    }
                    self.results
                        .removed(&record.addr, PlannedNode::Entry(entry));
                }
                // The provider has to be asked, which a node does.
                RemovalDecision::Work(work) => {
                    self.active.plan_record(Role::Record, work);
                    self.receive_records(ActiveNodes::has_capacity).await?;
                }
                RemovalDecision::Missing => {
                    let instance = (&record.origin.provider_key, &record.origin.provider);
                    by_missing_provider
                        .entry(instance)
                        .or_default()
                        .push(record.addr.clone());
                }
                RemovalDecision::Failed(error) => self.errors.push((LAST, error)),
            }
        }

        for ((key, source), addresses) in by_missing_provider {
            let error = instance::missing(&self.context.graph, key, source, &addresses);
            self.errors.push((LAST, error));
        }

        self.receive_records(ActiveNodes::is_idle).await?;
        // A search for drift is never applied, so it destroys nothing.
        if self.options.goal != RunGoal::Drift {
            self.guard_old_objects(&gate).await;
        }
        self.refuse_deletes_for_gzip().await?;
        self.refuse_replacements_for_gzip().await
    }

    /// Receives the reports of nodes that work only on records, until a condition holds.
    async fn receive_records(
        &mut self,
        until: fn(&ActiveNodes<'a>) -> bool,
    ) -> Result<(), RunError> {
        while !until(&self.active) {
            let (_, report) = self.active.next_report().await?;
            if let Some((address, planned)) = self.take_answer(LAST, report.visit_outcome) {
                self.results.removed(&address, planned);
            }
        }
        Ok(())
    }

    /// Notes a node's refresh and its errors. Returns what its provider planned.
    fn take_answer(
        &mut self,
        rank: usize,
        visit_outcome: VisitOutcome,
    ) -> Option<(Address, PlannedNode)> {
        let error = match visit_outcome {
            VisitOutcome::Decided(_) => return None,
            VisitOutcome::Failed(error) => error,
            VisitOutcome::Asked(report) => {
                self.results.note_read(&report);
                if report.can_wait {
                    self.can_wait.insert(rank);
                } else {
                    self.can_wait.remove(&rank);
                }
                match report.result {
                    Ok(planned) => return Some((report.address, planned)),
                    Err(error) if report.is_lost => {
                        self.merge_repeated_error(&report.address, error)
                    }
                    Err(error) => error,
                }
            }
        };

        self.errors.push((rank, error));
        None
    }

    fn other_jobs(&self) -> OtherJobs<'_> {
        OtherJobs {
            context: self.context,
            options: &self.options,
            results: &self.results,
            jobs: &self.jobs,
        }
    }

    /// Spells an address for a message.
    fn spell(&self, address: &Address) -> String {
        self.context.graph.spell(address)
    }

    /// Removes the node's address from an error that a broken plugin has given many others, so that
    /// the rest are shown as one.
    fn merge_repeated_error(&mut self, address: &Address, mut error: RunError) -> RunError {
        for diagnostic in &mut error.diagnostics {
            if diagnostic.address.as_ref() != Some(address) {
                continue;
            }

            let text = diagnostic.message();
            let count = self.losses.entry(text.to_owned()).or_default();
            *count += 1;
            if *count > MAX_NAMED {
                diagnostic.summary = format!("further resources were not planned: {text}");
            }
        }
        error
    }
}
