//! Runs an apply: takes the locks, checks that the plan still holds, and runs the steps of the
//! nodes.
//!
//! The planner calls [`apply_plan`] with a plan that it has just made, or with a saved one.
//!
//! No object is changed until every lock is held and every record is as the plan expects. A refusal
//! before that point is an `Err`. After it the result is always an [`Applied`], which carries the
//! error beside what was done. The log entry is closed before the last locks are released.
//!
//! Read next: `apply_run/turn.rs` for other jobs, `apply_run/steps.rs` for the scheduling, then
//! `node/apply.rs` for one step.

mod carried;
mod check;
mod confirm;
mod copies;
mod free;
mod guard;
mod interrupt;
mod left;
mod locks;
mod mark_for_refresh;
mod node_task;
mod order;
mod outputs;
mod policies;
mod pushes;
mod restore;
mod review;
mod settle;
mod side_effects;
mod steps;
mod turn;
mod updates;
mod values;

pub use turn::PreviewedTurn;

use super::{ApplyPlan, Inbox, others};
use crate::evaluator::rounds::BeginApply;
use crate::graph::policy::PolicyChecker;
use crate::lock::Lock;
use crate::node::apply::{LockEnd, StepOutcome};
use crate::node::messages::ActorId;
use crate::options::{ApplyOptions, LastCheck};
use crate::planner::context::RunContext;
use crate::run::{Applied, RunError};
use crate::transaction::{Begin, Close, Transaction};
use actix::{Actor, Addr};
use carried::SelectedWrites;
use mark_for_refresh::{Neighbours, loses_object};
use node_task::{NodeTask, take_tasks};
use pravo_model::applied_plan::AppliedPlan;
use pravo_model::transaction::ForcedChanges;
use pravo_model::{
    Address, Data, Diagnostic, Event, OutputEdits, Outputs, Revision, Status, TransactionId,
    TransactionKind,
};
use pravo_plan::coverage::Coverage;
use pravo_plan::order::StepOrder;
use pravo_plan::saved::PlanPart;
use pravo_plan::{Plan, usage};
use pravo_store::{ApplyIntent, Records, Versioned};
use pravo_team::Claim;
use side_effects::SideEffects;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;
use turn::ApplyTurn;

/// Applies a plan, or the part of it that other jobs leave free.
pub(super) async fn apply_plan(
    context: &RunContext,
    inbox: Inbox,
    first_actor: ActorId,
    request: ApplyPlan,
) -> Result<Applied, RunError> {
    let ApplyPlan {
        mut plan,
        lock_timeout,
        mut options,
    } = request;

    // Without its provisioner, an object would be recorded as ready although it is half set up.
    if context.nodes.local_exec.is_none() {
        super::refuse_commands(&plan.changes, &context.graph.spelling)?;
    }

    let unused = plan.take_unused();
    let later = options.later.take();
    let is_saved = later.is_some();
    if is_saved {
        for warning in context.graph.check_skipped(&plan, context.job_order())? {
            context.progress.emit(Event::Diagnosed {
                addr: None,
                diagnostic: Diagnostic::warning(warning),
            });
        }
    }
    let turn = turn::take(context, &plan, later.as_deref(), lock_timeout).await?;

    let is_last = matches!(turn, ApplyTurn::Whole) && later.as_ref().is_none_or(Vec::is_empty);
    let apply = |part: PlanPart| {
        let work = Work {
            part,
            is_last,
            unused,
            is_saved,
            lock_timeout,
            options,
        };
        apply_part(context, inbox, first_actor, work)
    };
    let ApplyTurn::Again(awaited) = turn else {
        let later = later.unwrap_or_default();
        return apply(PlanPart { plan: *plan, later }).await;
    };

    // Another job holds some of these resources. This one applies the rest meanwhile, and plans
    // again afterwards, since that job changes what the plan was made from.
    let mut applied = Applied::default();
    if let Some(part) = free::part(context, &plan, &awaited).await? {
        applied = apply(part).await?;
    }
    if applied.error.is_none() {
        match others::wait_for_any(context, &awaited, lock_timeout).await {
            Ok(()) => applied.plans_again = true,
            Err(error) if applied.txn.is_none() => return Err(error),
            Err(error) => applied.error = Some(error),
        }
    }
    Ok(applied)
}

/// The changes of one transaction, and its options.
struct Work {
    part: PlanPart,
    /// True if no other part of the plan follows, and no job is awaited.
    is_last: bool,
    /// The unused answers and the mere refreshes, with their revisions.
    unused: BTreeMap<Address, Revision>,
    is_saved: bool,
    lock_timeout: Duration,
    options: ApplyOptions,
}

async fn apply_part(
    context: &RunContext,
    inbox: Inbox,
    first_actor: ActorId,
    work: Work,
) -> Result<Applied, RunError> {
    let Work {
        part: PlanPart { mut plan, later },
        is_last,
        unused,
        is_saved,
        lock_timeout,
        options,
    } = work;

    let undone = context.locker.undo_unconfirmed(&plan.carried).await;
    undone.map_err(|refusal| RunError::rejected("apply", &refusal, &context.graph.spelling))?;

    // An empty plan needs a transaction only to log drift, or to decide a condition. A saved one
    // also needs it to mark its reads, and to be compared with what others have applied since.
    let has_drift = unused
        .keys()
        .any(|it| plan.carried.refreshes.contains_key(it));
    let is_idle = plan.is_empty() && !has_drift && !plan.has_unknown_conditions;
    let is_alone = async || !updates::may_have_apply_since(context, &plan, None).await;
    if is_idle && (!is_saved || unused.is_empty() && is_alone().await) {
        if later.is_empty() {
            carried::write_alone(context, &plan).await?;
        }

        let state = context.locker.state();
        let outputs = state.merge_outputs(&OutputEdits::default()).await?;
        let left = left::names(context, &plan, &plan.coverage(&later)).await;
        if is_last && left.is_none() {
            turn::finish(context, &plan).await?;
        }
        if is_last {
            settle::update_notes(context, &plan).await?;
        }
        return Ok(Applied {
            outputs,
            left: left.filter(|_| later.is_empty()),
            ..Applied::default()
        });
    }

    let (plan_id, txn) = options.stored.unzip();
    let txn = txn.unwrap_or_else(|| TransactionId::make(context.nodes.clock.as_ref()));
    let kind = if plan.is_destroy() {
        TransactionKind::Destroy
    } else {
        TransactionKind::Apply
    };
    let transaction = context
        .transaction(&txn, kind)
        .of_plan(plan_id, options.approvals)
        .start();

    let forced_changes = others::forced_changes(
        &context.graph,
        &plan.header.fingerprint,
        &plan.changes,
        &plan.planned_states,
    );
    let saved_changes = plan.changes.iter().filter(|it| is_saved && it.is_change());
    let mut run = ApplyRun {
        saved_changes: saved_changes.map(|it| it.address.clone()).collect(),
        context,
        inbox,
        first_actor,
        intent: Arc::new(locks::intent(&context.graph, &plan)),
        claim: context
            .job_order()
            .and_then(|it| turn::claim_of(it, &plan, forced_changes.as_ref())),
        forced_changes,
        writes: SelectedWrites::of(context, &plan, later.is_empty()).await?,
        has_moved: false,
        has_waited: false,
        earlier_parts: AppliedPlan::default(),
        shared_outputs: RefCell::default(),
        is_intent_checked: false,
        tasks: take_tasks(&mut plan),
        plan,
        unused,
        is_saved,
        later_answers: BTreeMap::new(),
        applied_by_others: BTreeMap::new(),
        removed_by_others: Vec::new(),
        later,
        is_last,
        txn,
        transaction,
        locks: HashMap::new(),
        locks_without_records: BTreeMap::new(),
        finished: 0,
        checker: options.checker,
        last_check: options.last_check,
        neighbours: Neighbours::default(),
        side_effects: SideEffects::default(),
        losses: 0,
        unwritten_outputs: RefCell::default(),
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

/// One apply while it runs.
struct ApplyRun<'a> {
    context: &'a RunContext,
    inbox: Inbox,
    /// The actor ID of the first job's node. The others follow.
    first_actor: ActorId,
    /// The plan without its changes: those are in the jobs.
    plan: Plan,
    /// The unused answers and the mere refreshes, with their revisions.
    unused: BTreeMap<Address, Revision>,
    /// True if the plan was saved, in a file or in the state.
    is_saved: bool,
    /// True if it has waited for a lock.
    has_waited: bool,
    /// The nodes that this apply of a saved plan is to change.
    saved_changes: BTreeSet<Address>,
    /// The work of the earlier applies of a saved plan.
    earlier_parts: AppliedPlan,
    /// The digests of the outputs that it has written beside other branches.
    shared_outputs: RefCell<BTreeMap<String, String>>,
    /// The answers of data sources that take the place of those in a saved plan.
    later_answers: BTreeMap<Address, Arc<Data>>,
    /// The resources that others have applied since a saved plan, each with true if it uses that.
    applied_by_others: BTreeMap<Address, bool>,
    /// The resources that a saved plan of the whole root keeps, and that others have removed since.
    removed_by_others: Vec<Address>,
    /// The nodes whose changes wait for a later apply.
    later: Vec<Address>,
    /// True if no other part of the plan follows, and no job is awaited.
    is_last: bool,
    writes: SelectedWrites,
    /// True once the moves among them are written.
    has_moved: bool,
    tasks: Vec<NodeTask>,
    /// The number of finished jobs.
    finished: usize,
    txn: TransactionId,
    transaction: Addr<Transaction>,
    locks: HashMap<Address, Addr<Lock>>,
    /// Those of the locks that stand for a family or for the outputs, each with the tasks that may
    /// still need it.
    locks_without_records: BTreeMap<Address, BTreeSet<usize>>,
    intent: Arc<ApplyIntent>,
    /// True if taking the locks has shown that no running apply conflicts with that intent.
    is_intent_checked: bool,
    /// The changes that it makes only because of `-replace`.
    forced_changes: Option<ForcedChanges>,
    claim: Option<Claim<'a>>,
    checker: Option<Arc<PolicyChecker>>,
    last_check: Option<LastCheck>,
    neighbours: Neighbours,
    side_effects: SideEffects,
    /// The number of steps so far that destroyed an object.
    losses: usize,
    /// The IDs of the parts of outputs that it has left as they were, although its plan edits them.
    unwritten_outputs: RefCell<BTreeSet<String>>,
}

impl ApplyRun<'_> {
    /// Runs the apply from its first lock to the review of its result.
    async fn run(&mut self, lock_timeout: Duration) -> Result<Applied, RunError> {
        if self.context.cancellation.is_interrupted() {
            return Err(RunError::failed(
                "the apply was interrupted; nothing was changed",
            ));
        }

        if let Err(error) = self.acquire_locks(lock_timeout).await {
            self.log_rejection(&error).await?;
            return Err(error);
        }
        let order = match self.begin_and_check().await {
            Ok(order) => order,
            Err(error) => {
                self.release_locks().await?;
                return Err(error);
            }
        };

        // From here on objects change, so an error no longer ends the function.
        self.context.retry_budget.expect_results();
        self.mark_before_steps().await;
        self.end_ages_before_steps().await;
        let released_early = self.run_steps(&order).await;
        self.mark_after_steps().await;
        self.record_side_effects().await;

        let mut applied = self.count_results();
        self.finish_transaction(&mut applied).await;

        // A job that waits for these locks finds the note when it plans again.
        let mut left = match applied.error {
            None => self.left_after_steps().await,
            Some(_) => Coverage::default(),
        };
        let is_done = self.is_last && applied.error.is_none() && !left.is_unfinished();
        if is_done && let Err(error) = turn::finish(self.context, &self.plan).await {
            add_error(&mut applied, error);
        }
        if let Err(error) = self.release_locks().await.and(released_early) {
            applied.outdates_plan = true;
            add_error(&mut applied, error);
        }

        // A branch is merged or closed whether or not a step has failed.
        if self.is_last
            && let Err(error) = settle::update_notes(self.context, &self.plan).await
        {
            add_error(&mut applied, error);
        }

        if applied.error.is_none() && !self.plan.is_destroy() {
            self.review(&mut applied, &mut left).await;
            if self.later.is_empty() {
                applied.left = left::names(self.context, &self.plan, &left).await;
            }
        }
        Ok(applied)
    }

    /// Begins the transaction, and checks that the plan still holds. Returns the order of the
    /// steps.
    async fn begin_and_check(&mut self) -> Result<StepOrder, RunError> {
        let last_check = self.last_check.take();
        let (begun, earlier_parts, other_push, is_overtaken, checked) = tokio::join!(
            self.begin(),
            self.check_copies(),
            self.refuse_if_other_push_applied(),
            self.may_be_overtaken(),
            self.check_plan(last_check)
        );
        begun?;
        self.context.progress.emit(Event::TransactionBegun {
            txn: self.txn.clone(),
        });

        let prepared = async {
            let check::CheckedRecords {
                mut stored,
                planned,
            } = checked?;
            self.earlier_parts = earlier_parts?;
            other_push?;
            pushes::refuse_old_push(self.context, &self.plan, self.changes(), &planned).await?;
            if self.is_saved {
                self.restore_and_check_values(&planned).await?;
            }
            self.give_records_to_jobs(&planned);
            self.read_updates_again(is_overtaken, &stored).await?;

            self.context.evaluator.ask(BeginApply).await?;
            let order = self.order(&planned)?;

            // Nothing can refuse the plan any more, so its writes begin here.
            settle::announce_notes(self.context, &self.plan).await?;
            if !self.plan.carried.is_empty() {
                self.write_carried(&mut stored).await?;
                self.give_records_to_jobs(&stored);
            }
            if self.changes().any(loses_object) {
                self.neighbours = Neighbours::find(&self.context.graph, &self.tasks, &stored);
            }
            if !self.plan.is_destroy() || !self.plan.seen.scope.is_whole() {
                self.side_effects = SideEffects::find(&self.context.graph, &self.tasks, &stored);
            }
            self.confirm_moves_and_imports().await?;
            if self.is_last {
                turn::note_attempt(self.context, &self.plan).await?;
            }
            Ok(order)
        };
        let order = prepared.await;
        if let Err(error) = &order {
            self.log_rejection(error).await?;
        }
        order
    }

    /// Begins the transaction. A job that gives way does not, so that the newer one need not wait
    /// for it.
    async fn begin(&self) -> Result<(), RunError> {
        let state = self.context.locker.state();
        let (claimed, seal) = tokio::join!(self.check_claim(), state.refuse_if_sealed_since());
        if let Err(error) = claimed {
            self.log_rejection(&error).await?;
            return Err(error);
        }

        // Only `-base` and `-skip-unmerged` ask which outputs a commit has written.
        let has_commit = self.context.locker.holder().commit.is_some();
        let outputs = self.plan.outputs.edited_parts();

        let begin = self.transaction.send(Begin {
            seal: seal?,
            scope: self.scope(),
            outputs: outputs
                .iter()
                .filter(|_| has_commit)
                .map(|it| it.id())
                .collect(),
            branch: self.plan.branch.as_ref().map(|it| it.for_log()),
            plan_digest: self.is_saved.then(|| self.plan.digest()),
        });
        begin.await.map_err(|_| actor_ended("the transaction"))?
    }

    /// Fails if a newer job has started. One that comes later will see the locks.
    async fn check_claim(&self) -> Result<(), RunError> {
        match &self.claim {
            Some(claim) => Ok(claim.check(&self.context.locker.state().newest().await?)?),
            None => Ok(()),
        }
    }

    /// Gives each job its record. A record that changes also learns what its object uses
    /// indirectly.
    fn give_records_to_jobs(&mut self, records: &Records) {
        for target in self
            .tasks
            .iter_mut()
            .filter_map(|task| task.target.as_mut())
        {
            let Some(stored) = records.get(&target.change.address) else {
                continue;
            };

            let mut record = Versioned::clone(stored);
            let carried = &self.plan.carried;
            let refresh = carried.refreshes.get(&stored.addr);
            if let Some(refresh) = refresh.filter(|it| it.is_newer_than(stored)) {
                record.value = refresh.merged_into(stored);
            }
            target.must_be_written = carried.refreshes.contains_key(&stored.addr)
                || carried.moves.contains_key(&stored.addr);

            if target.change.is_change() {
                let used =
                    usage::through_records(stored.used(), |node| Some(&records.get(node)?.value));
                record.value.add_uses(used.into_iter().cloned());
            }
            target.record = Some(Box::new(record));
        }
    }

    /// Counts the results, and collects the errors in the order of the plan.
    fn count_results(&self) -> Applied {
        let mut applied = Applied {
            txn: Some(self.txn.clone()),
            outdates_plan: self.tasks.iter().any(|task| self.outdates_plan(task)),
            ..Applied::default()
        };
        let mut errors = Vec::new();
        let mut has_postponed = false;

        for report in self.tasks.iter().filter_map(|task| task.report.as_ref()) {
            applied.added += usize::from(report.added);
            applied.changed += usize::from(report.changed);
            applied.destroyed += usize::from(report.destroyed) + report.cleared;
            applied.forgotten += usize::from(report.forgotten);

            match &report.outcome {
                StepOutcome::Done => {}
                StepOutcome::NotStarted => applied.not_started += 1,
                StepOutcome::Postponed => has_postponed = true,
                StepOutcome::Failed(error) => {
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

        // Ctrl-C between two steps fails neither of them. The apply must still not report success.
        let only_waits = has_postponed && !self.context.cancellation.is_set();
        if applied.not_started > 0 && errors.is_empty() && !only_waits {
            let text = "the apply was interrupted before everything was started";
            errors.push(RunError::failed(text));
        }

        applied.error = RunError::all(errors);
        if let Some(error) = &mut applied.error
            && let Some(error_kind) = error_kind
        {
            error.error_kind = error_kind;
        }
        applied
    }

    /// Returns true if an unfinished task has left its node in a way that the plan does not expect.
    fn outdates_plan(&self, task: &NodeTask) -> bool {
        let Some(report) = task.report.as_ref().filter(|it| !it.is_done()) else {
            return false;
        };
        let expected = self.plan.expects.get(&task.address);
        report.lock >= LockEnd::Trace
            || report.written.is_some() && report.written.as_ref() != expected
    }

    /// Checks the conditions, writes the outputs and policies, and closes the log entry.
    async fn finish_transaction(&mut self, applied: &mut Applied) {
        if applied.error.is_none()
            && !self.plan.is_destroy()
            && let Err(error) = self.check_conditions().await
        {
            add_error(applied, error);
        }

        let changes_outputs = !self.plan.outputs.changed.is_empty();
        if changes_outputs {
            set_outputs(applied, self.outputs().await);
        }
        if applied.error.is_none()
            && let Err(error) = self.write_policies().await
        {
            add_error(applied, error);
        }
        applied.done = self.applied_revisions();

        let status = match applied.error {
            None => Status::Applied,
            Some(_) => Status::Failed,
        };
        let close = self.close_log(status, applied.summary(), applied.error.as_ref());
        let close = async { tokio::join!(close, self.note_for_copies(status == Status::Applied)) };
        let (closed, noted) = if changes_outputs {
            close.await
        } else {
            // The outputs are only read, so the log need not wait for them.
            let (closed, outputs) = tokio::join!(close, self.outputs());
            set_outputs(applied, outputs);
            closed
        };
        if let Err(error) = closed.and(noted) {
            add_error(applied, error);
        }
    }

    async fn log_rejection(&self, error: &RunError) -> Result<(), RunError> {
        self.close_log(Status::Rejected, String::new(), Some(error))
            .await
    }

    async fn close_log(
        &self,
        status: Status,
        summary: String,
        error: Option<&RunError>,
    ) -> Result<(), RunError> {
        let errors = error
            .into_iter()
            .flat_map(|error| &error.diagnostics)
            .map(|diagnostic| diagnostic.summary.clone())
            .collect();
        let close = Close {
            status,
            summary,
            errors,
            unwritten_outputs: self.unwritten_outputs.take(),
        };

        let closed = self.transaction.send(close).await;
        closed.map_err(|_| actor_ended("the transaction"))??;
        self.context.progress.emit(Event::TransactionClosed {
            txn: self.txn.clone(),
        });
        Ok(())
    }

    /// Returns the nodes whose changes were applied, with their revisions.
    fn applied_revisions(&self) -> BTreeMap<Address, Revision> {
        let revision_of = |task: &NodeTask| {
            let report = task.report.as_ref().filter(|report| report.is_done())?;
            let revision = report
                .written
                .as_ref()
                .or_else(|| self.plan.expects.get(&task.address))?;
            Some((task.address.clone(), revision.clone()))
        };

        self.tasks
            .iter()
            .filter_map(revision_of)
            .chain(self.unused.clone())
            .collect()
    }

    /// Returns the nodes whose changes failed, wait for a later apply, or were not planned.
    fn unfinished(&self) -> impl Iterator<Item = &Address> {
        self.unapplied().chain(&self.plan.postponed.left_out)
    }

    /// Returns the nodes whose changes failed or wait for a later apply.
    fn unapplied(&self) -> impl Iterator<Item = &Address> {
        self.tasks
            .iter()
            .filter(|task| !task.is_done())
            .map(|task| &task.address)
            .chain(&self.later)
    }
}

fn set_outputs(applied: &mut Applied, outputs: Result<Outputs, RunError>) {
    match outputs {
        Ok(outputs) => applied.outputs = outputs,
        Err(error) => add_error(applied, error),
    }
}

fn add_error(applied: &mut Applied, error: RunError) {
    match &mut applied.error {
        Some(first) => first.join(error),
        None => applied.error = Some(error),
    }
}

fn actor_ended(actor: &str) -> RunError {
    RunError::failed(format!("{actor} ended"))
}
