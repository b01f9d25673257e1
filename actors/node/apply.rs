//! Applies one step of a node's change.
//!
//! The node's actor calls [`run`] for each step that the planner sends it. The step plans the
//! change again with known values, compares that with the approved plan, and calls the provider.
//!
//! Nothing is done that the approved plan does not cover, and the lock is confirmed just before an
//! object is changed. The result is in the state before the report lets any dependent start.
//!
//! Read next: `apply/change.rs` and `apply/delete.rs` for objects, `apply/keep.rs` for records.

mod call;
mod change;
mod clear;
mod delete;
mod failure;
mod inputs;
mod keep;
mod origin;
mod provision;
mod report;
mod settle;
mod work;

pub(crate) use report::{LockEnd, StepOutcome, StepReport};
pub(crate) use work::{ApplyTarget, ApplyWork, ChangePart};

use crate::cancellation::Cancellation;
use crate::graph::GraphNode;
use crate::lock::Lock;
use crate::lock::{Confirm, NoteCreate};
use crate::node::context::NodeContext;
use crate::provider::ApplyGuard;
use crate::run::{ErrorKind, RunError};
use actix::Addr;
use actix::MailboxError;
use pravo_model::{Address, Data, Diagnostic, Record, Time};
use pravo_plan::known_types::exists_only_in_state;
use pravo_plan::order::Outage;
use pravo_plan::{Action, Triggers};
use pravo_store::Versioned;
use std::sync::Arc;
use tokio::sync::SemaphorePermit;

/// Applies one part of a change, and leaves in `work` the record that the next part starts from.
pub(super) async fn run(
    context: &NodeContext,
    address: &Address,
    work: &mut ApplyWork,
    part: ChangePart,
    outage: Option<Outage>,
) -> StepReport {
    let mut run = Run {
        context,
        address,
        work: work.clone(),
        part,
        outage,
        written_record: None,
        triggers: Triggers::default(),
        files: work.target.planned_state.files.clone(),
        applied_at: None,
        report: StepReport::new(StepOutcome::Done),
        permit: None,
        applying: None,
    };

    let result = run.carry_out().await;
    run.report.outcome = match result {
        Ok(()) => StepOutcome::Done,
        Err(StepFailure::Failed(mut error)) => {
            context.evaluator.add_positions(address, &mut error).await;
            StepOutcome::Failed(error)
        }
        Err(StepFailure::Fatal(error)) => {
            context.cancellation.stop(error.clone());
            StepOutcome::Failed(error)
        }
        Err(StepFailure::Differs(difference)) => {
            let error = run.stale_plan_error(&difference).await;
            context.cancellation.wind_down(error.clone());
            StepOutcome::Failed(error)
        }
        Err(StepFailure::Refused(error)) => {
            context.cancellation.wind_down(error.clone());
            StepOutcome::Failed(error)
        }
        Err(StepFailure::NotStarted) => StepOutcome::NotStarted,
        Err(StepFailure::Postponed) => StepOutcome::Postponed,
    };

    if run.written_record.is_some() {
        work.target.record = run.written_record;
    }
    run.report
}

/// The reason why a step did not finish.
pub(crate) enum StepFailure {
    /// The step failed. Other steps continue.
    Failed(RunError),
    /// The provider's new plan differs from the approved one. The apply only finishes the
    /// replacements that it has begun.
    Differs(String),
    /// A policy refuses the values that are known by now, with the same effect.
    Refused(RunError),
    /// The whole apply has to stop at once.
    Fatal(RunError),
    /// The whole apply stopped before this step changed anything.
    NotStarted,
    /// The step waits for the next apply.
    Postponed,
}

/// One step while it runs.
struct Run<'a> {
    context: &'a NodeContext,
    address: &'a Address,
    work: ApplyWork,
    part: ChangePart,
    outage: Option<Outage>,
    /// The record that this step wrote, if the next step of the node needs it.
    written_record: Option<Box<Versioned<Record>>>,
    /// The current values of `replace_triggered_by`.
    triggers: Triggers,
    /// The digest of the files that the provider has seen, in the plan or in this step.
    files: Option<pravo_model::Name>,
    /// The time of the object's last change, from the record that this step wrote.
    applied_at: Option<Time>,
    report: StepReport,
    /// The permit to call the provider. Except in a create, it is released as soon as there is only
    /// a record left to write.
    permit: Option<SemaphorePermit<'a>>,
    /// Held from the moment the step has its plugin, and given back with the permit.
    applying: Option<ApplyGuard>,
}

impl Run<'_> {
    /// Waits for a permit, and does what the plan says for this part.
    async fn carry_out(&mut self) -> Result<(), StepFailure> {
        let change = Arc::clone(&self.work.target.change);
        let graph = Arc::clone(&self.context.graph);
        let declared = graph.index(self.address).map(|index| &graph.nodes[index]);

        self.permit = self.context.permits.acquire().await.ok();
        if self.permit.is_none() || self.cancellation().stops_step(self.outage) {
            return Err(StepFailure::NotStarted);
        }

        if self.part == ChangePart::Make && !change.removed {
            self.check_dependencies().await?;
        }
        if let Some(node) = declared {
            if !change.removed && !node.decl.extras.lifecycle.triggers.is_empty() {
                self.triggers = self.evaluate_triggers(node).await?;
            }
            self.update_origin(node).await?;
        }

        // With `create_before_destroy` the old object is deposed by now, so nothing else is left to
        // do.
        let leaves_objects = change.action == Action::Forget && !change.gone;
        if self.part == ChangePart::End && !leaves_objects {
            self.destroy_deposed_objects().await?;
            if self.work.target.creates_first() {
                return Ok(());
            }
        }

        match (change.action, declared) {
            (Action::Forget, _) => self.forget().await,
            (Action::NoOp, _) if change.removed => self.drop_record().await,
            (Action::Delete, _) => self.delete(None).await,
            (Action::NoOp, Some(node)) => self.rewrite_record(node).await,
            (Action::Read, Some(node)) => self.read_or_warn(node).await,
            (Action::Replace, Some(node)) if self.part == ChangePart::End => {
                self.delete(Some(node)).await
            }
            (Action::Create | Action::Update | Action::Replace, Some(node)) => {
                self.create_or_update(node).await
            }
            (action, None) => Err(self.fail(format!(
                "the plan has the action {}, but the node is not declared",
                action.as_str()
            ))),
        }
    }

    /// Reads a data source. One that belongs to a `check` block may fail with only a warning.
    async fn read_or_warn(&mut self, node: &GraphNode) -> Result<(), StepFailure> {
        match self.read(node).await {
            Err(StepFailure::Failed(error)) if node.decl.extras.may_fail => {
                self.context
                    .progress
                    .warn_of_failed_check(self.address, &error);
                self.publish(&Data::Unknown).await
            }
            result => result,
        }
    }

    /// Checks the object that is about to be created or updated against the policies. A refusal
    /// stops the apply.
    async fn enforce_policies(&self, planned: &Data) -> Result<(), StepFailure> {
        let Some(checker) = self.work.checker.clone() else {
            return Ok(());
        };

        let change = Arc::clone(&self.work.target.change);
        let planned = planned.clone();
        tokio::task::spawn_blocking(move || checker.enforce(&change, &planned))
            .await
            .unwrap_or_else(|_| Err(RunError::failed("could not check the policies")))
            .map_err(StepFailure::Refused)
    }

    /// Lets other steps call providers.
    fn release_permit(&mut self) {
        self.permit = None;
        self.applying = None;
    }

    fn cancellation(&self) -> &Cancellation {
        &self.context.cancellation
    }

    /// Confirms that the lock is still held and the run has not been stopped. This is the last
    /// check before an object is changed.
    async fn confirm_lock(&self) -> Result<(), StepFailure> {
        self.still_held(self.lock()?.send(Confirm).await)?;
        if self.cancellation().stops_step(self.outage) {
            return Err(StepFailure::NotStarted);
        }

        // A replacement is about to destroy its old object. From now on a refusal elsewhere must
        // let it create the new one, or the service would stay down.
        if let Some(outage) = self.outage
            && self.work.target.ends_first()
        {
            self.cancellation().begin_outage(outage);
        }
        Ok(())
    }

    /// Marks the lock before an object is created.
    async fn note_create(&self, node: &GraphNode) -> Result<(), StepFailure> {
        let resource_type = &node.decl.resource_type;
        if self.work.target.change.action == Action::Update
            || exists_only_in_state(&resource_type.source, &resource_type.type_name)
        {
            return Ok(());
        }
        self.still_held(self.lock()?.send(NoteCreate).await)
    }

    fn lock(&self) -> Result<&Addr<Lock>, StepFailure> {
        let missing =
            || RunError::failed(format!("{}: it has no lock; this is a bug", self.name()));
        let lock = self.work.lock.as_ref();
        lock.ok_or_else(|| StepFailure::Fatal(missing()))
    }

    /// Stops the whole apply unless the lock's actor has answered that the lock is held.
    fn still_held(
        &self,
        answer: Result<Result<(), RunError>, MailboxError>,
    ) -> Result<(), StepFailure> {
        let Ok(confirmed) = answer else {
            let error = RunError::failed(format!("{}: its lock ended", self.name()));
            return Err(StepFailure::Fatal(error));
        };
        confirmed.map_err(StepFailure::Fatal)
    }

    /// Builds the error for a provider whose new plan differs from the approved one.
    async fn stale_plan_error(&self, difference: &str) -> RunError {
        let difference = self.context.evaluator.mask(difference).await;
        let reason = format!("{}: {difference}", self.name());
        if !self.work.is_saved {
            return RunError::stale(false, &[reason], &self.context.graph.spelling.command_hints);
        }

        let mut error = Diagnostic::error(reason);
        error.add_help(format!("run {} again", self.context.graph.command("plan")));
        RunError::of(ErrorKind::Stale, error)
    }
}
