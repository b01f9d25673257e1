//! Keeps track of one node of an apply.

use crate::node::Node;
use crate::node::apply::{ApplyTarget, ChangePart, StepReport};
use actix::Addr;
use pravo_model::Address;
use pravo_plan::Plan;
use std::sync::Arc;

/// The work and the result for one node of an apply.
pub(super) struct NodeTask {
    pub(super) address: Address,
    /// The change and the record, until the node's actor takes them.
    pub(super) target: Option<ApplyTarget>,
    /// False for an answer that the plan carries, whose record any job may write.
    pub(super) needs_lock: bool,
    /// The first part of a change that has two.
    pub(super) first_part: Option<ChangePart>,
    /// The actor, between the two parts.
    pub(super) node: Option<Addr<Node>>,
    pub(super) report: Option<StepReport>,
    /// True once its object is as planned. The destroy of an old one may still follow, and fail.
    pub(super) has_values: bool,
    /// The value of `ApplyRun::losses` when the job began to create or update its object.
    pub(super) made_at: usize,
    /// The value of `ApplyRun::losses` once its old object was destroyed, or 0 if that was gone.
    pub(super) lost_at: Option<usize>,
}

impl NodeTask {
    pub(super) fn is_done(&self) -> bool {
        self.report.as_ref().is_some_and(StepReport::is_done)
    }

    /// Returns true if its provider has created or updated its object.
    pub(super) fn has_made_object(&self) -> bool {
        let report = self.report.as_ref();
        report.is_some_and(|report| report.added || report.changed)
    }

    /// Returns true if its object was created, updated, destroyed or forgotten.
    pub(super) fn has_changed_object(&self) -> bool {
        let report = self.report.as_ref();
        self.has_made_object() || report.is_some_and(|it| it.destroyed || it.forgotten)
    }

    pub(super) fn is_updated_in_place(&self) -> bool {
        self.report.as_ref().is_some_and(|it| it.changed)
    }

    /// Returns true if the first part of a replacement found that nothing is left to do.
    pub(super) fn needs_no_change(&self) -> bool {
        self.report
            .as_ref()
            .is_some_and(|report| report.is_unchanged)
    }
}

/// Moves each change of a plan into a job, in the order of the plan.
pub(super) fn take_tasks(plan: &mut Plan) -> Vec<NodeTask> {
    let mut tasks = Vec::with_capacity(plan.changes.len());
    for change in std::mem::take(&mut plan.changes) {
        let planned_state = plan
            .planned_states
            .remove(&change.address)
            .unwrap_or_default();
        let target = ApplyTarget {
            must_be_written: false,
            is_read_due: false,
            planned_state: Arc::from(planned_state),
            change: Arc::new(change),
            record: None,
        };

        tasks.push(NodeTask {
            address: target.change.address.clone(),
            needs_lock: !target.change.extras.is_carried_answer,
            first_part: target.first_of_two_parts(),
            has_values: false,
            made_at: 0,
            lost_at: target.change.gone.then_some(0),
            target: Some(target),
            node: None,
            report: None,
        });
    }
    tasks
}
