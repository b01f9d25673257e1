//! Decides what becomes of a refresh: the plan writes it, carries it to the apply, or drops it.

use super::{PlanGoal, PlanWork, PlannedNode, Refreshed};
use crate::node::context::NodeContext;
use crate::run::RunError;
use crate::transaction::{WriteBack, WriteBackOutcome};
use pravo_model::{Action as Done, Record, TouchedNode};
use pravo_plan::reach::ReadCause;
use pravo_plan::{Age, Reason};
use pravo_store::{InheritLocks, Version, Versioned};
use std::sync::Arc;

impl Refreshed {
    /// Notes the record that a read gives. The plan goes on with it even if it is not written.
    pub(super) fn update_record(&mut self, read: &Versioned<Record>, next: Record, done: Done) {
        self.go_on_with(next, read.version.clone());
        self.unwritten = Some(done);
    }

    fn go_on_with(&mut self, value: Record, version: Version) {
        self.kept = Some(Arc::new(Versioned { value, version }));
    }

    /// Writes or carries the record that [`Self::update_record`] noted, if there is one.
    pub(super) async fn write_back(
        &mut self,
        context: &NodeContext,
        work: &PlanWork,
        planned: Option<&PlannedNode>,
    ) -> Result<(), RunError> {
        let (Some(done), Some(read), Some(next)) =
            (self.unwritten.take(), &work.record, self.kept.clone())
        else {
            return Ok(());
        };
        let is_unchanged = differs_only_in_time(read, &next);
        if is_unchanged && !is_time_needed(context, work, planned) {
            return Ok(());
        }
        if !context.unwritten.carries() && is_read_by_recorded_release(context, work, read) {
            return self
                .record(context, work, read, &next, done)
                .await
                .map(drop);
        }

        // The result may be due to an edit that is not applied.
        let holds_for_every_checkout =
            is_read_by_recorded_release(context, work, read) && !work.has_other_provider_config();

        // A new revision makes saved plans stale, so only drift that needs a change gets one.
        let same_revision = Record {
            revision: read.revision,
            generation: read.generation.clone(),
            txn: read.txn.clone(),
            ..next.value.clone()
        };
        if context.records_refresh && holds_for_every_checkout {
            let next = if self.needs_change {
                &next.value
            } else {
                &same_revision
            };
            if self.record(context, work, read, next, done).await? {
                return Ok(());
            }
        }

        // The write of the apply also removes the lock that a stopped one has left.
        let cause = work.goal.read_cause();
        if !is_unchanged || matches!(cause, Some(ReadCause::Forced(Reason::LockLeft(_)))) {
            context.unwritten.add_refresh(read, same_revision.clone());
        } else if matches!(*work.age, Age::Every(..)) && holds_for_every_checkout {
            note_time(context, work, read, &same_revision).await;
        }
        self.go_on_with(same_revision, read.version.clone());
        Ok(())
    }

    /// Writes a refreshed record and logs that. Returns false if it is not written.
    async fn record(
        &mut self,
        context: &NodeContext,
        work: &PlanWork,
        read: &Versioned<Record>,
        next: &Record,
        done: Done,
    ) -> Result<bool, RunError> {
        let Some(stored) = context.unwritten.for_state(next) else {
            if next.revision != read.revision {
                context.unwritten.add(&work.address);
            }
            return Ok(false);
        };

        let touched = TouchedNode::new(stored.addr.clone(), done, read.revision, next.revision);
        let written = work.transaction.send(WriteBack {
            read: read.clone(),
            next: stored,
            touched: Some(touched),
            inherit: InheritLocks::Any,
        });
        match written
            .await
            .map_err(|_| RunError::failed("the transaction ended"))?
        {
            Ok(WriteBackOutcome::Written(kept)) => {
                self.go_on_with(next.clone(), kept.version);
                return Ok(true);
            }
            Ok(WriteBackOutcome::Held) => {}
            Ok(WriteBackOutcome::Moved) => self.warnings.push(format!(
                "{} was written by another command while the plan read it; its record is left as \
                 it is",
                context.graph.spell(&work.address)
            )),
            Err(error) => self.unrecorded = Some(error.to_string()),
        }
        Ok(false)
    }
}

/// Returns false if this checkout has another release of the provider than the record. A record in
/// the schema of a newer one would stop every checkout that has the older one.
fn is_read_by_recorded_release(context: &NodeContext, work: &PlanWork, read: &Record) -> bool {
    let has_same_version = read.is_from_tfstate()
        || read.origin.provider_version == context.graph.version(&work.source);
    has_same_version && read.schema_version == work.typed.schema.version
}

/// Stores the time at which a record was found unchanged. After a failure the next plan just reads
/// it again, as every plan with read-only credentials does.
async fn note_time(
    context: &NodeContext,
    work: &PlanWork,
    read: &Versioned<Record>,
    next: &Record,
) {
    let Some(next) = context.unwritten.for_state(next) else {
        return;
    };

    let written = work.transaction.send(WriteBack {
        read: read.clone(),
        next,
        touched: None,
        inherit: InheritLocks::Only([].into()),
    });
    if let Ok(Err(error)) = written.await {
        tracing::debug!(%error, "the time of a refresh is not stored");
        context.unwritten.stop_writing();
    }
}

/// Returns true if the time of this read can spare a later plan from reading again. It can't if
/// the resource is read by every plan anyway, or if the apply writes its record.
fn is_time_needed(context: &NodeContext, work: &PlanWork, planned: Option<&PlannedNode>) -> bool {
    let is_forced = work.goal.read_cause() != Some(&ReadCause::Older);
    let is_changed = matches!(planned, Some(PlannedNode::Entry(entry)) if entry.action.is_change());
    let has_age = matches!(*work.age, Age::Every(..));
    if context.purpose.applies() {
        return is_forced || has_age && !is_changed;
    }

    // `drift -limit` goes by the time, to read other records in its next run.
    let is_only_read = matches!(work.goal, PlanGoal::Read(_));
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
