//! Runs one plan: first the moves, then the passes over the declared nodes, then the removed nodes.

mod active;
mod confirm;
mod guard;
mod hold;
mod import;
mod moves;
mod propagate;
mod refresh_expired;
mod requests;
mod rounds;
mod select;
mod sign_in;
mod stuck;
mod undo;
mod unused;

pub(super) use import::import;
pub(super) use refresh_expired::find_drift;

use super::findings::Findings;
use super::{Inbox, gather, removed};
use crate::diagnostics::not_ready;
use crate::evaluator::state::PlanInput;
use crate::evaluator::{Configure, Load};
use crate::graph::ephemerals::Reader;
use crate::known::Known;
use crate::loaded::{Loaded, LocksAndOutputs};
use crate::node::plan::{NodeInput, Planned};
use crate::node::visit::Finding;
use crate::options::Options;
use crate::planner::context::RunContext;
use crate::run::{ErrorKind, RunError};
use crate::transaction::{Close, Transaction};
use active::{ActiveNodes, Role};
use actix::{Actor, Addr};
use pravo_plan::{Plan, Reason, Refresh};
use pravo_state::{
    Address, Data, Diagnostic, Event, Lock, Mode, Status, TransactionId, TransactionKind,
};
use rustc_hash::FxHashMap;
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

/// The rank of errors that belong to no declared node, which are reported last.
const LAST: usize = usize::MAX;

/// The most nodes that are named with the same error of a broken plugin.
const NAMED: usize = 10;

/// Makes a plan, writes back what it read, and logs that.
pub(super) async fn make_plan(
    context: &RunContext,
    inbox: Inbox,
    first_actor: u64,
    options: Options,
) -> Result<Plan, RunError> {
    let mut run = PlanRun::new(context, inbox, first_actor, TransactionKind::Plan, options).await?;
    let mode = run
        .options
        .trial
        .then(|| context.nodes.unwritten.begin_trial());
    let plan = run.logged_plan().await;
    let is_trial = mode.is_some_and(|mode| context.nodes.unwritten.end_trial(mode));
    Ok(Plan { is_trial, ..plan? })
}

/// The state of a running plan.
struct PlanRun<'a> {
    context: &'a RunContext,
    options: Options,
    active: ActiveNodes<'a>,
    transaction: Addr<Transaction>,
    txn: TransactionId,
    /// Requested replacements, and moves.
    requests: FxHashMap<Address, Vec<Reason>>,
    /// The results of data sources, each with the hash of its configuration.
    answers: HashMap<Address, (String, Arc<Data>)>,
    /// For each node, true if an earlier round has planned it.
    answered: Vec<bool>,
    /// The errors, each with the index of its node.
    errors: Vec<(usize, RunError)>,
    /// The number of nodes that got each error of a broken plugin.
    losses: HashMap<String, usize>,
    /// The number of messages that were sent along edges.
    messages: u64,
    findings: Findings,
}

impl<'a> PlanRun<'a> {
    async fn new(
        context: &'a RunContext,
        inbox: Inbox,
        first_actor: u64,
        kind: TransactionKind,
        mut options: Options,
    ) -> Result<Self, RunError> {
        let Loaded {
            records,
            rest,
            took,
        } = context.records().await?;
        let LocksAndOutputs { locks, outputs } = match rest {
            Some(rest) => rest,
            None => LocksAndOutputs::read(&context.locker).await?,
        };
        context.progress.emit(Event::PhaseCompleted {
            name: "state",
            took,
            counts: vec![("records", records.len() as u64)],
        });
        let txn = TransactionId::make(context.nodes.clock.as_ref());
        let transaction = context.transaction(&txn, kind);
        options.replace = requests::replaced(&options.replace, &context.graph, &records);
        let replace = |address: &Address| (address.clone(), vec![Reason::ReplacementRequested]);
        let requests = options.replace.iter().map(replace).collect();
        Ok(Self {
            context,
            options,
            active: ActiveNodes::new(context, inbox, first_actor),
            transaction: transaction.start(),
            txn,
            requests,
            answers: HashMap::new(),
            answered: vec![false; context.graph.nodes.len()],
            errors: Vec::new(),
            losses: HashMap::new(),
            messages: 0,
            findings: Findings::new(
                context.nodes.clock.now(),
                Known::new(&context.graph, records),
                locks,
                outputs,
            ),
        })
    }

    async fn logged_plan(&mut self) -> Result<Plan, RunError> {
        let started = std::time::Instant::now();
        let planned = self.whole().await;
        self.context.progress.emit(Event::PhaseCompleted {
            name: "plan",
            took: started.elapsed(),
            counts: vec![
                ("messages", self.messages),
                ("actors", self.active.started()),
            ],
        });
        let summary = planned.as_ref().map(|plan| plan.summary.recorded());
        let unlogged = self.log(summary).await;
        let mut plan = planned.map_err(|mut error| {
            let warnings = self.findings.warnings.values().flatten();
            error.diagnostics.extend(warnings.map(Diagnostic::warning));
            error
        })?;
        let is_saved = self.options.save && !self.options.drift;
        plan.warnings
            .extend(self.context.nodes.unwritten.warnings(is_saved));
        plan.warnings.extend(unlogged);
        Ok(plan)
    }

    async fn whole(&mut self) -> Result<Plan, RunError> {
        let mut warnings = Vec::new();
        if self.options.destroy {
            self.undo_unconfirmed().await?;
            self.select()?;
            self.context.evaluator.ask(Load(self.input())).await?;
            let records = self.findings.records.indexed().map(|(_, kept)| kept);
            let resources = records.filter(|record| record.mode == Mode::Managed);
            let keys = resources.map(|record| record.origin.provider_key.to_string());
            self.read_provider_inputs(&keys.collect()).await;
        } else {
            warnings = self.declared().await?;
            self.hold_used_objects().await?;
            warnings.extend_from_slice(&self.context.graph.warnings);
        }
        self.removed().await?;
        let is_whole = !self.options.destroy && self.findings.left_out.is_empty();
        if self.options.refresh == Refresh::All && is_whole && !self.context.graph.is_terraform() {
            self.start_all_providers().await?;
        }
        self.finish()?;
        self.refuse_held_replacements()?;
        if !self.options.destroy && !self.options.drift {
            warnings.extend(self.check_conditions().await?);
            self.confirm_destruction().await?;
        }
        let deciding_values = self.deciding_values();
        let findings = &mut self.findings;
        let mut plan =
            gather::gather(self.context, findings, &self.options, &self.transaction).await?;
        plan.deciding_values = deciding_values;
        for warning in warnings {
            plan.warnings
                .push(self.context.evaluator.mask(&warning).await);
        }
        if is_whole && !self.options.drift && !plan.has_work() {
            self.confirm_no_changes().await?;
        }
        self.refuse_stranded_users(&plan)?;
        self.refuse_split_namesakes(&plan)?;
        self.mark_unused_answers(&mut plan).await?;
        Ok(plan)
    }

    /// Closes the transaction. A failure only returns a warning, because the plan is valid without
    /// its log entry.
    async fn log(&self, summary: Result<String, &RunError>) -> Option<String> {
        let close = match summary {
            Ok(summary) => Close {
                status: Status::Planned,
                summary,
                errors: Vec::new(),
            },
            Err(error) => Close {
                status: Status::Failed,
                summary: "the plan failed".to_owned(),
                errors: error
                    .diagnostics
                    .iter()
                    .map(|d| d.summary.clone())
                    .collect(),
            },
        };
        let why = match self.transaction.send(close).await {
            Ok(closed) => closed.err()?.diagnostics.swap_remove(0).summary,
            Err(_) => "its transaction ended".to_owned(),
        };
        Some(format!("the plan is not in the log of the state: {why}"))
    }

    /// Returns the locks that stopped applies left.
    fn left_locks(&self) -> HashMap<Address, Lock> {
        let locks = self.findings.locks.iter();
        let left = locks.filter(|lock| self.context.locker.trace(lock).is_some());
        left.map(|lock| (lock.addr.clone(), lock.value.clone()))
            .collect()
    }

    fn input(&self) -> PlanInput {
        let reads = &self.findings.reads;
        let drifted = reads.iter().filter(|(_, (_, found))| found.is_drift());
        PlanInput {
            records: self.findings.records.clone(),
            left_locks: Arc::new(self.left_locks()),
            read: Arc::new(reads.keys().cloned().collect()),
            drifted: Arc::new(drifted.map(|(address, _)| address.clone()).collect()),
            answers: Arc::new(self.answers.clone()),
            refresh: self.options.refresh,
            now: self.findings.now,
            requests: Arc::new(self.requests.clone()),
            full: self.options.full,
        }
    }

    fn node_input(&self, index: usize) -> NodeInput {
        let address = &self.context.graph.nodes[index].decl.address;
        NodeInput {
            index,
            record: self.findings.records.shared(index),
            earlier: self.findings.reads.get(address).cloned(),
            transaction: self.transaction.clone(),
            txn: self.txn.clone(),
            now: self.findings.now,
        }
    }

    /// Starts the providers that nothing needed, so that a wrong configuration shows.
    async fn start_all_providers(&mut self) -> Result<(), RunError> {
        let mut starting = Vec::new();
        for (key, instance) in &self.context.graph.instances {
            if let Err(error) = self
                .context
                .nodes
                .ephemerals
                .provide(Reader::Instance(key))
                .await
            {
                self.errors.push((LAST, error));
                continue;
            }
            match self.context.evaluator.ask(Configure(key.clone())).await? {
                Ok(now) if now.is_known() => {
                    let provider = self
                        .context
                        .nodes
                        .providers
                        .of_instance(&now, &instance.decl.source);
                    starting.push((key, provider.acquire()));
                }
                Ok(_) => {}
                Err(errors) => self.errors.push((LAST, errors.into())),
            }
        }
        for (key, started) in starting {
            if let Err(problem) = started.await {
                self.errors.push((LAST, not_ready(key, problem)));
            }
        }
        Ok(())
    }

    /// Fails with all errors, in an order that does not depend on who finished first.
    fn finish(&mut self) -> Result<(), RunError> {
        if self.context.cancellation.is_interrupted() {
            return Err(RunError::failed("the plan was interrupted"));
        }
        self.errors
            .sort_by_cached_key(|(rank, error)| (*rank, error.to_string()));
        let errors: Vec<RunError> = self.errors.drain(..).map(|(_, error)| error).collect();
        let is_wrong = errors
            .iter()
            .any(|error| error.error_kind == ErrorKind::Specification);
        match RunError::all(errors) {
            None => Ok(()),
            Some(error) if is_wrong => Err(RunError {
                error_kind: ErrorKind::Specification,
                ..error
            }),
            Some(error) => Err(error),
        }
    }

    /// Plans the destruction of undeclared records, or of everything in a destroy.
    async fn removed(&mut self) -> Result<(), RunError> {
        let (all, records) = (self.options.destroy, self.findings.records.clone());
        let mut gone: Vec<Address> = if all {
            records.sorted().map(|stored| stored.addr.clone()).collect()
        } else {
            self.findings.undeclared()
        };
        gone.retain(|address| !self.findings.left_out.contains(address));
        let (left, gate) = (self.left_locks(), self.gate(gone.iter().cloned().collect()));
        let mut missing = BTreeMap::<_, Vec<Address>>::new();
        for stored in gone.iter().filter_map(|address| records.get(address)) {
            let removal = removed::Removal {
                record: stored,
                lock: left.get(&stored.addr),
                destroy: all,
                transaction: self.transaction.clone(),
                txn: self.txn.clone(),
                refresh: self.options.refresh,
                now: self.findings.now,
            };
            match removed::plan(self.context, &gate, removal).await {
                removed::Follows::Entry(entry) => {
                    self.findings.removed(&stored.addr, Planned::Entry(entry))
                }
                removed::Follows::Left(entry, why) => {
                    self.warn_of_forgotten(stored, &why);
                    if let Err(error) = self.pass_on_protection(&gate, stored, &why) {
                        self.errors.push((LAST, error));
                    }
                    self.findings.removed(&stored.addr, Planned::Entry(entry));
                }
                removed::Follows::Work(work) => {
                    self.active.plan_record(Role::Record, work);
                    self.receive_records(ActiveNodes::has_capacity).await?;
                }
                removed::Follows::Missing => {
                    let key = (
                        stored.origin.provider_key.clone(),
                        stored.origin.provider.clone(),
                    );
                    missing.entry(key).or_default().push(stored.addr.clone());
                }
                removed::Follows::Failed(error) => self.errors.push((LAST, error)),
            }
        }
        for ((key, source), addresses) in missing {
            self.errors.push((
                LAST,
                crate::node::instance::missing(&self.context.graph, &key, &source, &addresses),
            ));
        }
        self.receive_records(ActiveNodes::is_idle).await?;
        self.guard_old_objects(&gate).await;
        Ok(())
    }

    /// Receives the reports of nodes that work only on records, until a condition holds.
    async fn receive_records(
        &mut self,
        until: fn(&ActiveNodes<'a>) -> bool,
    ) -> Result<(), RunError> {
        while !until(&self.active) {
            let (_, report) = self.active.next_report().await?;
            if let Some((address, planned)) = self.take_answer(LAST, report.finding) {
                self.findings.removed(&address, planned);
            }
        }
        Ok(())
    }

    /// Records a node's refresh and errors. Returns what its provider planned.
    fn take_answer(&mut self, rank: usize, finding: Finding) -> Option<(Address, Planned)> {
        let error = match finding {
            Finding::Decided(_) => return None,
            Finding::Failed(error) => error,
            Finding::Asked(report) => {
                self.findings.note_read(&report);
                match report.result {
                    Ok(planned) => return Some((report.address, planned)),
                    Err(error) if report.is_lost => self.fold(&report.address, error),
                    Err(error) => error,
                }
            }
        };
        self.errors.push((rank, error));
        None
    }

    /// Removes the node's address from an error that a broken plugin has given many others, so that
    /// the rest are shown as one.
    fn fold(&mut self, address: &Address, mut error: RunError) -> RunError {
        for diagnostic in &mut error.diagnostics {
            if diagnostic.address.as_ref() != Some(address) {
                continue;
            }
            let text = diagnostic.message();
            let count = self.losses.entry(text.to_owned()).or_default();
            *count += 1;
            if *count > NAMED {
                diagnostic.summary = format!("further nodes were not planned: {text}");
            }
        }
        error
    }
}
