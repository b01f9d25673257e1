//! Compares a saved plan with what has been applied since it was made.
//!
//! Revisions guard the records that a plan knows of. But a plan that creates `db` expects only that
//! no record has this address. That holds again once the database is renamed or removed, and still
//! holds if a newer commit has created it under another name. So these checks read the log.

use super::updates::may_change_objects;
use super::{ApplyRun, pushes};
use crate::planner::context::RunContext;
use crate::planner::others;
use crate::run::RunError;
use crate::trunk::{CommitRelation, JobOrder};
use pravo_model::transaction::{ForcedChanges, short_hash};
use pravo_model::{Action, CommandHints, Status, Time, TouchedNode, Transaction, TransactionId};
use pravo_plan::Plan;
use std::collections::BTreeSet;
use std::time::Duration;

/// Tells if a saved plan may follow the apply of another commit.
pub(super) struct PlannedCommit<'a> {
    job_order: JobOrder<'a>,
    /// The commit of the plan. The checkout may have another with the same files.
    hash: String,
    command_hints: &'a CommandHints,
}

impl<'a> PlannedCommit<'a> {
    /// Returns `None` if the plan has no edits, if it was made outside of git, or if `-base`,
    /// `-sequence` or `-allow-older` orders it.
    pub(super) fn of(
        context: &'a RunContext,
        plan: &Plan,
        forced_changes: Option<&ForcedChanges>,
    ) -> Option<Self> {
        let has_edits = others::has_edits(plan, forced_changes);
        let job_order = context.job_order().filter(|_| has_edits)?;

        let seen = &plan.seen;
        let is_of_branch = !seen.is_whole && !seen.is_selected && !seen.is_all_merged_work;
        let is_ordered = is_of_branch || job_order.has_number() || job_order.trunk.allows_older;
        let commit = plan.header.commit.as_ref().filter(|_| !is_ordered)?;
        Some(Self {
            job_order,
            hash: commit.hash.clone(),
            command_hints: &context.graph.spelling.command_hints,
        })
    }

    /// Fails unless a commit that was applied after the plan is its own, or an ancestor.
    pub(super) fn check(&self, applied: &str) -> Result<(), RunError> {
        let why = match self.job_order.relation(Some(applied)) {
            _ if applied == self.hash => return Ok(()),
            CommitRelation::Same | CommitRelation::Older => return Ok(()),
            CommitRelation::Newer | CommitRelation::Unrelated => "this commit does not contain it",
            CommitRelation::Unknown => "this checkout lacks the history to tell which is newer",
        };
        let reason = format!(
            "the commit {} has been applied since, and {why}",
            short_hash(applied)
        );
        Err(RunError::stale(true, &[reason], self.command_hints))
    }
}

impl ApplyRun<'_> {
    /// Fails if the log shows that a saved plan is stale. Returns true if another apply may have
    /// changed an object since any plan began.
    pub(super) async fn check_log(&self) -> Result<bool, RunError> {
        if !self.is_saved {
            return Ok(self.find_later_apply().await);
        }

        let applies = self.applies_since_plan().await?;
        self.refuse_second_copy(&applies)?;
        pushes::refuse_if_other_push_applied(self.context, &self.plan, &applies)?;
        self.refuse_other_commit(&applies)?;
        Ok(!applies.is_empty() || self.plan.seen.log_start.is_none())
    }

    /// Fails if the plan may not follow the commit of one of the applies.
    fn refuse_other_commit(&self, applies: &[Transaction]) -> Result<(), RunError> {
        let Some(planned) = &self.planned_commit else {
            return Ok(());
        };

        // The mark of the newest job has the commits whose whole plans were applied. A job without
        // a repository does not read that mark.
        let reads_mark = self.claim.is_some();
        let is_unchecked = |it: &&Transaction| it.is_selected || !reads_mark && it.branch.is_none();
        let commits = applies
            .iter()
            .filter(is_unchecked)
            .filter_map(pushes::commit_of);
        BTreeSet::from_iter(commits)
            .into_iter()
            .try_for_each(|it| planned.check(it))
    }

    /// Returns the other applies that had not ended when the plan began, the newest first.
    async fn applies_since_plan(&self) -> Result<Vec<Transaction>, RunError> {
        let start = self.plan.seen.log_start.clone().unwrap_or_else(|| {
            let created = Time::parse(&self.plan.header.created);
            created.map_or_else(
                |_| String::new(),
                |it| TransactionId::bound(it, Duration::ZERO),
            )
        });

        let state = self.context.locker.state();
        let mut ids = state.transaction_ids_after(&start).await?;
        ids.retain(|it| it != self.txn.as_str());

        let mut applies = state.some_transactions(&ids).await.into_whole()?;
        applies.retain(may_change_objects);
        Ok(applies)
    }

    /// Fails if another copy of the plan has made one of the changes that this one is about to
    /// make. Each copy remembers only its own progress.
    fn refuse_second_copy(&self, applies: &[Transaction]) -> Result<(), RunError> {
        let digest = Some(self.plan.digest());
        let pending = self.changes().filter(|it| it.is_change());
        let pending = BTreeSet::from_iter(pending.map(|it| &it.address));

        let has_made = |node: &TouchedNode| {
            pending.contains(&node.addr)
                && node.before_revision != node.after_revision
                && !matches!(node.action, Action::Refresh | Action::Drift | Action::Edges)
        };
        // A plan with applied parts has no tasks left either, but its outputs may still be due.
        let has_only_outputs = self.tasks.is_empty() && self.plan.applied_changes.is_empty();
        let is_repeated = |earlier: &&Transaction| {
            earlier.changes.iter().any(has_made)
                || has_only_outputs && earlier.status == Status::Applied
        };

        let mut of_plan = applies.iter().filter(|it| it.plan_digest == digest);
        match of_plan.find(is_repeated) {
            Some(earlier) => {
                let reason = format!("another copy of it has been applied, in txn {}", earlier.id);
                let hints = &self.context.graph.spelling.command_hints;
                Err(RunError::stale(true, &[reason], hints))
            }
            None => Ok(()),
        }
    }
}
