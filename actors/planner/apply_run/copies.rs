//! Applies a saved plan only once, whichever copy of it is used.
//!
//! Revisions guard the records that a plan knows of. But a plan that creates `db` expects only that
//! no record has this address, which holds again once the database is renamed or removed. So the
//! state notes what each saved plan has done.

use super::ApplyRun;
use crate::run::RunError;
use pravo_model::applied_plan::{AppliedPart, AppliedPlan};

impl ApplyRun<'_> {
    /// Returns what the copies of a saved plan have done so far.
    ///
    /// # Errors
    /// Fails if one has made a change that this one is about to make.
    pub(super) async fn check_copies(&self) -> Result<AppliedPlan, RunError> {
        if !self.is_saved {
            return Ok(AppliedPlan::default());
        }
        let state = self.context.locker.state();
        let applied = state.applied_plan(&self.plan.digest()).await?;

        // A plan with applied parts has no tasks left either, but its outputs may still be due.
        let has_only_outputs = self.tasks.is_empty() && self.plan.applied_changes.is_empty();
        let is_repeated = |earlier: &&AppliedPart| {
            earlier
                .changes
                .iter()
                .any(|it| self.saved_changes.contains(it))
                || has_only_outputs && earlier.succeeded
        };

        if let Some(earlier) = applied.parts.iter().find(is_repeated) {
            let reason = format!(
                "another copy of it has been applied, in txn {}",
                earlier.txn
            );
            let hints = &self.context.graph.spelling.command_hints;
            return Err(RunError::stale(true, &[reason], hints));
        }
        Ok(applied)
    }

    /// Notes what this apply of a saved plan has done.
    pub(super) async fn note_for_copies(&self, succeeded: bool) -> Result<(), RunError> {
        if !self.is_saved {
            return Ok(());
        }

        let changed = self.tasks.iter().filter(|task| {
            let written = task.report.as_ref().and_then(|it| it.written.as_ref());
            let is_change = self.saved_changes.contains(&task.address);
            is_change && written.is_some() && written != self.plan.expects.get(&task.address)
        });
        let part = AppliedPart {
            txn: self.txn.clone(),
            succeeded,
            changes: changed.map(|it| it.address.clone()).collect(),
            outputs: self.shared_outputs.take(),
        };
        if part.changes.is_empty() && !(succeeded && self.plan.has_changes()) {
            return Ok(());
        }

        let state = self.context.locker.state();
        Ok(state.add_applied_part(&self.plan.digest(), &part).await?)
    }
}
