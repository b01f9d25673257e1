//! Writes what a plan read to the state, once the node has released its permit.

use super::{PlanGoal, PlanWork, PlannedNode, Refreshed};
use crate::node::context::NodeContext;
use crate::run::RunError;
use crate::transaction::{WriteBack, WriteBackOutcome};
use pravo_model::{Action as Done, Record, TouchedNode};
use pravo_plan::Age;
use pravo_plan::reach::ReadCause;
use pravo_store::Versioned;
use std::sync::Arc;

impl Refreshed {
    /// Notes the record that a read gives. The plan goes on with it even if it can't be written; if
    /// the read changed its revision, the apply then finds the plan stale.
    pub(super) fn update_record(&mut self, read: &Versioned<Record>, next: Record, done: Done) {
        let version = read.version.clone();
        self.kept = Some(Arc::new(Versioned {
            value: next,
            version,
        }));
        self.unwritten = Some(done);
    }

    /// Writes the record that [`Self::update_record`] noted, if there is one.
    pub(super) async fn write_back(
        &mut self,
        context: &NodeContext,
        work: &PlanWork,
        planned: Option<&PlannedNode>,
    ) -> Result<(), RunError> {
        let (Some(done), Some(read), Some(next)) =
            (self.unwritten.take(), &work.record, &self.kept)
        else {
            return Ok(());
        };
        if !is_time_needed(context, work, planned) && differs_only_in_time(read, next) {
            return Ok(());
        }
        let Some(stored) = context.unwritten.for_state(next) else {
            if next.revision != read.revision {
                context.unwritten.add(&work.address);
            }
            return Ok(());
        };
        let message = WriteBack {
            read: Versioned::clone(read),
            touched: Some(TouchedNode::new(
                stored.addr.clone(),
                done,
                read.revision,
                next.revision,
            )),
            next: stored,
        };
        let written = work.transaction.send(message).await;
        match written.map_err(|_| RunError::failed("the transaction ended"))? {
            Ok(WriteBackOutcome::Written(kept)) => {
                let (value, version) = (next.value.clone(), kept.version);
                self.kept = Some(Arc::new(Versioned { value, version }));
            }
            Ok(WriteBackOutcome::Held) => {}
            Ok(WriteBackOutcome::Moved) => self.warnings.push(format!(
                "{} was written by another command while the plan read it; its record is left as \
                 it is",
                context.graph.spell(&work.address)
            )),
            Err(error) => self.unrecorded = Some(error.to_string()),
        }
        Ok(())
    }
}

/// Returns true if the time of this read can spare a later plan from reading again. It can't if
/// the resource is read by every plan anyway, or if the apply writes its record.
fn is_time_needed(context: &NodeContext, work: &PlanWork, planned: Option<&PlannedNode>) -> bool {
    let is_forced = work.aim.read_cause() != Some(&ReadCause::Older);
    let is_changed = matches!(planned, Some(PlannedNode::Entry(entry)) if entry.action.is_change());
    let has_age = matches!(*work.age, Age::Every(..));
    if context.apply_follows {
        return is_forced || has_age && !is_changed;
    }

    // `drift -limit` goes by the time, to read other records in its next run.
    let is_only_read = matches!(work.aim, PlanGoal::Read(_));
    is_forced || has_age || is_only_read || context.graph.conventions.records_every_read
}

fn differs_only_in_time(old: &Record, new: &Record) -> bool {
    let undated = Record {
        refreshed_at: old.refreshed_at,
        updated_at: old.updated_at,
        txn: old.txn.clone(),
        ..new.clone()
    };
    old.refreshed_at.is_some() && undated == *old
}
