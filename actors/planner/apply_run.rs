//! Runs an apply: takes the locks, checks that the plan still holds, and runs the steps of the
//! nodes.

mod doubt;
mod guard;
mod locks;
mod order;
mod outputs;
mod policies;
mod review;

use super::{ApplyPlan, Inbox, PhaseMessage};
use crate::evaluator::rounds::BeginApply;
use crate::evaluator::state::{PlanInput, PublishedValue};
use crate::evaluator::{Load, Restore};
use crate::graph::policy::PolicyChecker;
use crate::known::Known;
use crate::lock::Lock;
use crate::node::apply::{ApplyWork, Ended as Was, Part, Report, Subject};
use crate::node::messages::{ActorId, ApplyStep, NodeReport};
use crate::node::{Node, NodeState};
use crate::options::ApplyOptions;
use crate::planner::context::RunContext;
use crate::run::{Applied, RunError};
use crate::supervision::{Who, post};
use crate::transaction::{Advance, Begin, Close, Note, Transaction};
use actix::{Actor, Addr};
use doubt::Neighbours;
use pravo_plan::order::{Order as Steps, Step};
use pravo_plan::propagation::{Propagation, Visit};
use pravo_plan::stale::stale_with;
use pravo_plan::{Plan, uses};
use pravo_state::{
    Action as Did, Address, Event, OutputChanges, Outputs, Revision, Status, Touched,
    TransactionId, TransactionKind,
};
use pravo_store::{Intent, Versioned};
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Duration;

/// Applies a plan.
pub(super) async fn apply_plan(
    context: &RunContext,
    inbox: Inbox,
    first_actor: ActorId,
    ApplyPlan {
        mut plan,
        lock_timeout,
        options,
    }: ApplyPlan,
) -> Result<Applied, RunError> {
    super::gather::commands::check_allowed(context, &plan.changes)?;
    let unused = plan.take_unused_answers();
    // A saved plan needs a transaction to mark its reads as done.
    if plan.is_empty() && (unused.is_empty() || options.later.is_none()) {
        let outputs = context
            .locker
            .state()
            .merge_outputs(&OutputChanges::default())
            .await?;
        return Ok(Applied {
            outputs,
            ..Applied::default()
        });
    }
    let ApplyOptions {
        later,
        stored,
        approvals,
        checker,
    } = options;
    if later.is_some() {
        restore(context, &plan).await?;
    }
    context.evaluator.ask(BeginApply).await?;
    let (id, txn) = stored.unzip();
    let txn = txn.unwrap_or_else(|| TransactionId::make(context.nodes.clock.as_ref()));
    let kind = if plan.is_destroy() {
        TransactionKind::Destroy
    } else {
        TransactionKind::Apply
    };
    let transaction = context
        .transaction(&txn, kind)
        .of_plan(id, approvals)
        .start();

    let mut run = ApplyRun {
        context,
        inbox,
        first_actor,
        intent: Arc::new(locks::intent(&context.graph, &plan)),
        jobs: jobs(&mut plan),
        plan: *plan,
        unused,
        is_saved: later.is_some(),
        later: later.unwrap_or_default(),
        txn,
        transaction,
        locks: HashMap::new(),
        finished: 0,
        checker,
        neighbours: Neighbours::default(),
        losses: 0,
    };
    let started = std::time::Instant::now();
    let applied = run.run(lock_timeout).await;
    context.progress.emit(Event::PhaseCompleted {
        name: "apply",
        took: started.elapsed(),
        counts: Vec::new(),
    });
    applied
}

/// Gives the evaluator the values that it had when a saved plan was made.
async fn restore(context: &RunContext, plan: &Plan) -> Result<(), RunError> {
    let records = Known::new(&context.graph, context.records().await?.records);
    context
        .evaluator
        .ask(Load(PlanInput::of(records, context.nodes.clock.now())))
        .await?;
    let planned = plan
        .changes
        .iter()
        .chain(&plan.unused_answers)
        .filter_map(|change| {
            let published = PublishedValue::Planned {
                object: change.after.clone()?,
                pending: change.action.is_change() || change.deferred(),
            };
            Some((context.graph.index(&change.address)?, published))
        });
    context.evaluator.ask(Restore(planned.collect())).await
}

/// One apply while it runs.
struct ApplyRun<'a> {
    context: &'a RunContext,
    inbox: Inbox,
    /// The actor ID of the first job's node. The others follow.
    first_actor: ActorId,
    /// The plan without its changes: those are in the jobs.
    plan: Plan,
    /// The data sources whose answers are not recorded, with their revisions.
    unused: BTreeMap<Address, Revision>,
    /// True if it comes from a file.
    is_saved: bool,
    /// The nodes whose changes wait for a later apply.
    later: Vec<Address>,
    jobs: Vec<Job>,
    /// The number of finished jobs.
    finished: usize,
    txn: TransactionId,
    transaction: Addr<Transaction>,
    locks: HashMap<Address, Addr<Lock>>,
    intent: Arc<Intent>,
    checker: Option<Arc<PolicyChecker>>,
    neighbours: Neighbours,
    /// The number of steps so far that destroyed an object.
    losses: usize,
}

/// The work and the result for one node of an apply.
struct Job {
    address: Address,
    /// The change and the record, until the node's actor takes them.
    subject: Option<Subject>,
    /// The first part of a change that has two.
    first_part: Option<Part>,
    /// The actor, between the two parts.
    node: Option<Addr<Node>>,
    report: Option<Report>,
    /// The value of [`ApplyRun::losses`] when it began to create or update its object.
    made_at: usize,
    /// The value of [`ApplyRun::losses`] once its old object was destroyed, or 0 if that was gone.
    lost_at: Option<usize>,
}

impl Job {
    fn is_done(&self) -> bool {
        self.report.as_ref().is_some_and(Report::is_done)
    }

    /// Returns true if its provider has created or updated its object.
    fn has_made_object(&self) -> bool {
        let report = self.report.as_ref();
        report.is_some_and(|report| report.added || report.changed)
    }

    /// Returns true if the first part of a replacement found that nothing is left to do.
    fn needs_no_change(&self) -> bool {
        self.report
            .as_ref()
            .is_some_and(|report| report.is_unchanged)
    }
}

fn jobs(plan: &mut Plan) -> Vec<Job> {
    let changes = std::mem::take(&mut plan.changes);
    let planned_states = &mut plan.planned_states;
    let jobs = changes.into_iter().map(|change| {
        let subject = Subject {
            planned_state: Arc::from(planned_states.remove(&change.address).unwrap_or_default()),
            change: Arc::new(change),
            record: None,
        };
        Job {
            address: subject.change.address.clone(),
            first_part: subject.first_of_two_parts(),
            made_at: 0,
            lost_at: subject.change.gone.then_some(0),
            subject: Some(subject),
            node: None,
            report: None,
        }
    });
    jobs.collect()
}

fn ended(what: &str) -> RunError {
    RunError::failed(format!("{what} ended"))
}

impl ApplyRun<'_> {
    async fn run(&mut self, lock_timeout: Duration) -> Result<Applied, RunError> {
        if self.context.cancellation.is_interrupted() {
            return Err(RunError::failed(
                "the apply was interrupted; nothing was changed",
            ));
        }
        if let Err(refused) = self.acquire(lock_timeout).await {
            self.close(Status::Rejected, &Applied::default(), Some(&refused))
                .await?;
            return Err(refused);
        }

        let order = match self.begin().await {
            Ok(order) => order,
            Err(error) => {
                self.release().await?;
                return Err(error);
            }
        };
        self.doubt_before_steps().await;
        self.run_steps(&order).await;
        self.doubt_after_steps().await;
        let mut applied = self.count();
        if applied.error.is_none()
            && !self.plan.is_destroy()
            && let Err(error) = self.check_conditions().await
        {
            fail(&mut applied, error);
        }
        let has_outputs = !self.plan.outputs.is_empty();
        if has_outputs {
            take_outputs(&mut applied, self.outputs().await);
        }
        if applied.error.is_none()
            && let Err(error) = self.write_policies().await
        {
            fail(&mut applied, error);
        }
        if self.is_saved {
            applied.done = self.done();
        }
        let status = if applied.error.is_none() {
            Status::Applied
        } else {
            Status::Failed
        };
        let error = applied.error.clone();
        // Outputs that the plan does not change are only read, so the log need not wait for them.
        let unchanged = async {
            if has_outputs {
                return None;
            }
            Some(self.outputs().await)
        };
        let (closed, unchanged) =
            tokio::join!(self.close(status, &applied, error.as_ref()), unchanged);
        if let Some(outputs) = unchanged {
            take_outputs(&mut applied, outputs);
        }
        if let Err(error) = closed {
            fail(&mut applied, error);
        }
        if let Err(error) = self.release().await {
            fail(&mut applied, error);
        }
        if applied.error.is_none() && !self.plan.is_destroy() {
            self.review(&mut applied).await;
        }
        Ok(applied)
    }

    /// Begins the transaction, and checks that every record is as the plan expects. Returns the
    /// steps.
    async fn begin(&mut self) -> Result<Steps, RunError> {
        let begin = self.transaction.send(Begin(self.scope()));
        let (begun, checked) = tokio::join!(begin, self.check());
        begun.map_err(|_| ended("the transaction"))??;
        self.context.progress.emit(Event::TransactionBegun {
            txn: self.txn.clone(),
        });
        let order = checked.and_then(|()| self.order());
        if let Err(error) = &order {
            self.close(Status::Rejected, &Applied::default(), Some(error))
                .await?;
        }
        order
    }

    async fn check(&mut self) -> Result<(), RunError> {
        // The locks are checked first, so that an apply which ends in between shows in the records.
        self.check_other_applies().await?;
        let named = self.plan.expects.keys().chain(self.plan.reads.keys());
        let named: Vec<Address> = named.cloned().collect();
        let records = self.context.locker.state().some_records(&named);
        let (policies, records, others) =
            tokio::join!(self.check_policies(), records, self.other_records());
        policies?;
        let mut records = records?;
        let moved = stale_with(&self.plan, self.changes(), |address| {
            records.get(address).map(|stored| &stored.value)
        });
        if !moved.is_empty() {
            return Err(RunError::stale(self.is_saved, &moved));
        }
        if let Some(others) = others? {
            records.extend(others);
            let objections = self.objections(&records);
            if !objections.is_empty() {
                return Err(RunError::stale(self.is_saved, &objections));
            }
            self.neighbours = Neighbours::find(&self.context.graph, &self.jobs, &records);
        }

        for subject in self.jobs.iter_mut().filter_map(|job| job.subject.as_mut()) {
            let Some(stored) = records.get(&subject.change.address) else {
                continue;
            };
            let record = subject.record.insert(Box::new(Versioned::clone(stored)));
            if subject.change.is_change() {
                let used =
                    uses::through_records(stored.used(), |node| Some(&records.get(node)?.value));
                record.value.add_uses(used.into_iter().cloned());
            }
        }
        Ok(())
    }

    /// Runs each step as soon as the steps before it are done.
    async fn run_steps(&mut self, order: &Steps) {
        // Updates and deletes release their permit before their record is written.
        let at_once = self.context.parallelism.saturating_mul(2);
        let mut propagation = Propagation::of_steps(order);
        let mut step_of_job = HashMap::new();
        loop {
            while step_of_job.len() < at_once
                && let Some((step, visit)) = propagation.next_visit()
            {
                let blocked = visit == Visit::Blocked || self.context.cancellation.is_set();
                match self.start(order.steps[step], blocked).await {
                    Some(at) => {
                        step_of_job.insert(at, step);
                        let address = self.jobs[at].address.clone();
                        post(&self.transaction, Advance::Started(address));
                    }
                    None if blocked => propagation.finish_failed(step),
                    None => propagation.finish_unchanged(step),
                }
            }
            if step_of_job.is_empty() {
                return;
            }
            let Some((at, report)) = self.next_report().await else {
                return;
            };
            let Some(step) = step_of_job.remove(&at) else {
                continue;
            };
            let address = self.jobs[at].address.clone();
            let report = report.unwrap_or_else(|| lost(&address));
            let advance = match report.ended {
                Was::Failed(_) => Advance::Failed(address),
                _ => Advance::Ended(address),
            };
            post(&self.transaction, advance);
            if self.jobs[at].node.is_none() || report.is_unchanged || !report.is_done() {
                self.finished += 1;
                self.context.progress.emit(Event::Advanced {
                    done: self.finished,
                    total: self.jobs.len(),
                });
            }
            if report.is_done() {
                propagation.finish_unchanged(step);
            } else {
                propagation.finish_failed(step);
            }
            self.take(at, report).await;
        }
    }

    /// Sends a step to its node, whose first step starts its actor. Returns the index of the job,
    /// or `None` if the step needs no work or is blocked.
    async fn start(&mut self, step: Step, blocked: bool) -> Option<usize> {
        let (at, part) = match step {
            Step::Pass => return None,
            Step::End(at) => (at, Part::End),
            Step::Make(at) => (at, Part::Make),
        };
        let job = &mut self.jobs[at];
        let node = job.node.take();
        if job.needs_no_change() && part == Part::Make {
            return None;
        }
        if blocked {
            self.take(at, Report::new(Was::NotStarted)).await;
            return None;
        }
        if part == Part::Make {
            job.made_at = self.losses;
        }
        let node = node.or_else(|| {
            let work = ApplyWork {
                subject: job.subject.take()?,
                is_saved: self.is_saved,
                checker: self.checker.clone(),
                lock: self.locks[&job.address].clone(),
                transaction: self.transaction.clone(),
                txn: self.txn.clone(),
            };
            let (id, state) = (
                self.first_actor + at as u64,
                NodeState::Planned(Box::new(work)),
            );
            Some(self.context.spawn_node(job.address.clone(), id, state))
        })?;
        post(&node, ApplyStep(part));
        job.node = (job.first_part == Some(part)).then_some(node);
        Some(at)
    }

    /// Waits until a node ends a step. Returns the index of its job, and its report if it left one.
    async fn next_report(&mut self) -> Option<(usize, Option<Report>)> {
        loop {
            let (id, report) = match self.inbox.recv().await? {
                PhaseMessage::Report(NodeReport::Applied(id, report)) => (id, Some(*report)),
                PhaseMessage::Report(NodeReport::Planned(..)) => continue,
                PhaseMessage::Ended(end) => match end.who {
                    Who::Node(_, id) => (id, None),
                    Who::Provider(_) => continue,
                    Who::Transaction => {
                        self.context.cancellation.stop(ended("the transaction"));
                        continue;
                    }
                    Who::Evaluator => {
                        self.context.cancellation.stop(ended("the evaluator"));
                        continue;
                    }
                },
            };
            // A lower ID is that of an actor of the plan.
            if let Some(at) = id.checked_sub(self.first_actor) {
                return Some((usize::try_from(at).ok()?, report));
            }
        }
    }

    /// Adds the report of a step to that of its job.
    async fn take(&mut self, at: usize, report: Report) {
        let job = &mut self.jobs[at];
        for diagnostic in &report.warnings {
            self.context.progress.emit(Event::Diagnosed {
                addr: Some(job.address.clone()),
                diagnostic: diagnostic.clone(),
            });
        }
        if report.destroyed || report.cleared > 0 {
            self.losses += 1;
            job.lost_at = Some(self.losses);
        }
        let logged = report.logged;
        let Some(first) = &mut job.report else {
            job.report = Some(report);
            return;
        };
        first.join(report);
        // The log has one line for a replacement. Without its second half it is logged as a delete.
        if let (Some(revision), false) = (first.ended_at, logged) {
            let touched = Touched::new(job.address.clone(), Did::Delete, revision, 0);
            if self.transaction.send(Note(touched)).await.is_err() {
                tracing::debug!("the transaction ended before a note");
            }
        }
    }

    /// Counts the results, and collects the errors in the order of the plan.
    fn count(&self) -> Applied {
        let mut applied = Applied {
            txn: Some(self.txn.clone()),
            ..Applied::default()
        };
        let (mut errors, mut has_postponed) = (Vec::new(), false);
        for report in self.jobs.iter().filter_map(|job| job.report.as_ref()) {
            applied.added += usize::from(report.added);
            applied.changed += usize::from(report.changed);
            applied.destroyed += usize::from(report.destroyed) + report.cleared;
            applied.forgotten += usize::from(report.forgotten);
            match &report.ended {
                Was::Done => {}
                Was::NotStarted => applied.not_started += 1,
                Was::Postponed => has_postponed = true,
                Was::Failed(error) => {
                    applied.failed += 1;
                    errors.push(error.clone());
                }
            }
        }
        let stopped = self.context.cancellation.error();
        let error_kind = stopped.as_ref().map(|stopped| stopped.error_kind);
        // The error that stopped the whole apply comes last, where it is seen.
        errors.retain(|error| Some(error) != stopped.as_ref());
        errors.extend(stopped);
        let only_waits = has_postponed && !self.context.cancellation.is_set();
        if applied.not_started > 0 && errors.is_empty() && !only_waits {
            let text = "the apply was interrupted before everything was started";
            errors.push(RunError::failed(text));
        }
        applied.error = RunError::all(errors);
        if let (Some(error), Some(error_kind)) = (&mut applied.error, error_kind) {
            error.error_kind = error_kind;
        }
        applied
    }

    async fn close(
        &self,
        status: Status,
        applied: &Applied,
        error: Option<&RunError>,
    ) -> Result<(), RunError> {
        let errors = error
            .map(|error| {
                error
                    .diagnostics
                    .iter()
                    .map(|d| d.summary.clone())
                    .collect()
            })
            .unwrap_or_default();
        let summary = match status {
            Status::Rejected => String::new(),
            _ => applied.summary(),
        };
        let closed = self
            .transaction
            .send(Close {
                status,
                summary,
                errors,
            })
            .await;
        closed.map_err(|_| ended("the transaction"))??;
        self.context.progress.emit(Event::TransactionClosed {
            txn: self.txn.clone(),
        });
        Ok(())
    }

    /// Returns the nodes whose changes were applied, with their revisions.
    fn done(&self) -> BTreeMap<Address, Revision> {
        let done = |job: &Job| {
            let report = job.report.as_ref().filter(|report| report.is_done())?;
            let revision = report
                .written
                .as_ref()
                .or_else(|| self.plan.expects.get(&job.address))?;
            Some((job.address.clone(), revision.clone()))
        };
        self.jobs
            .iter()
            .filter_map(done)
            .chain(self.unused.clone())
            .collect()
    }

    /// Returns the nodes whose changes failed, wait for a later apply, or were not planned.
    fn unfinished(&self) -> impl Iterator<Item = &Address> {
        let jobs = self.jobs.iter();
        jobs.filter(|job| !job.is_done())
            .map(|job| &job.address)
            .chain(&self.later)
            .chain(&self.plan.left_out)
    }
}

/// Returns the report for a node that ended without one, so that its outcome is unknown.
fn lost(address: &Address) -> Report {
    let text = format!("{address}: its work ended without a result; this is a bug");
    let mut report = Report::new(Was::Failed(RunError::failed(text)));
    report.keep_lock = true;
    report
}

fn take_outputs(applied: &mut Applied, outputs: Result<Outputs, RunError>) {
    match outputs {
        Ok(outputs) => applied.outputs = outputs,
        Err(error) => fail(applied, error),
    }
}

fn fail(applied: &mut Applied, error: RunError) {
    match &mut applied.error {
        Some(first) => first.join(error),
        None => applied.error = Some(error),
    }
}
