//! Keeps the pushes of one pull request in order.
//!
//! The CI job of a push may start late or be run again. Its plan covers only the resources that its
//! own commit edits, and another push may have changed different ones. Comparing the revisions of
//! the planned resources would miss that, so these checks read the transaction log instead.

use super::ApplyRun;
use crate::branch::LOG_LIMIT_OF_BRANCH;
use crate::planner::context::RunContext;
use crate::run::RunError;
use pravo_model::branch::BranchEdits;
use pravo_model::transaction::short_hash;
use pravo_model::{Action, Address, Status, Transaction, TransactionId};
use pravo_plan::{Change, Plan};
use pravo_store::Records;
use pravo_team::{Refusal, is_later_push};
use std::collections::BTreeSet;
use std::time::Duration;

impl ApplyRun<'_> {
    /// Fails if another push of its branch was applied since a saved plan was made. That may have
    /// made an edit which this push has dropped, and which the plan would leave in place.
    pub(super) async fn refuse_if_other_push_applied(&self) -> Result<(), RunError> {
        let (context, plan) = (self.context, &self.plan);
        let edits = plan.branch.as_ref().filter(|_| self.is_saved);
        let Some((edits, own)) = edits.zip(context.locker.holder().commit.as_ref()) else {
            return Ok(());
        };

        let start = plan.seen.log_start.as_deref().unwrap_or_default();
        for transaction in &applies_after(context, start, usize::MAX).await? {
            if let Some(commit) = commit_of(transaction).filter(|it| *it != own.hash)
                && is_of_branch(transaction, edits)
            {
                let reason = format!(
                    "the commit {} of this branch has been applied since",
                    short_hash(commit)
                );
                let hints = &context.graph.spelling.command_hints;
                return Err(RunError::stale(true, &[reason], hints));
            }
        }
        Ok(())
    }
}

/// Fails if the job of an old push would undo what has happened since: a later push of its branch,
/// or the revert of its own earlier apply.
pub(super) async fn refuse_old_push<'a>(
    context: &RunContext,
    plan: &Plan,
    changes: impl Iterator<Item = &'a Change>,
    records: &Records,
) -> Result<(), RunError> {
    let (Some(edits), Some(job_order)) = (&plan.branch, context.job_order()) else {
        return Ok(());
    };
    let own = job_order.holder.commit.as_ref();
    let Some(own) = own.filter(|it| !it.dirty && !job_order.trunk.allows_older) else {
        return Ok(());
    };
    let ancestry = &*job_order.trunk.ancestry;
    let Some(committed) = ancestry.header(&own.hash).time else {
        return Ok(());
    };

    // Most jobs remove nothing, and change only what is older than their commit. They read no log.
    let changes = Vec::from_iter(changes.filter(|it| it.touches_object()));
    let may_undo = |change: &&Change| {
        let record = records.get(&change.address);
        change.removed || record.is_some_and(|it| it.applied_at >= Some(committed))
    };
    if !changes.iter().any(may_undo) {
        return Ok(());
    }

    let changed = BTreeSet::from_iter(changes.iter().map(|it| &it.address));
    let start = TransactionId::bound(committed, Duration::ZERO);
    let mut applied_before = BTreeSet::new();
    for transaction in applies_after(context, &start, LOG_LIMIT_OF_BRANCH)
        .await?
        .iter()
        .rev()
    {
        let mut objects = changed_objects(transaction).filter(|it| changed.contains(it));
        let commit = commit_of(transaction);
        if commit == Some(&own.hash) {
            applied_before.extend(objects);
            continue;
        }

        if let Some(address) = objects.find(|it| applied_before.contains(it)) {
            return Err(Refusal::Undoes(format!(
                "this commit has been applied before, and {} has been changed since; to apply \
                 the branch again, push a new commit",
                context.graph.spell(address)
            ))
            .into());
        }

        if let Some(commit) = commit
            && is_of_branch(transaction, edits)
            && is_later_push(ancestry, &own.hash, commit)
        {
            return Err(Refusal::Undoes(format!(
                "the newer commit {} of this branch has been applied",
                short_hash(commit)
            ))
            .into());
        }
    }
    Ok(())
}

/// Returns the transactions that were not refused, the newest first.
async fn applies_after(
    context: &RunContext,
    start: &str,
    limit: usize,
) -> Result<Vec<Transaction>, RunError> {
    let state = context.locker.state();
    let mut ids = state.transaction_ids_after(start).await?;
    ids.truncate(limit);

    let mut transactions = state.some_transactions(&ids).await.into_whole()?;
    transactions.retain(|it| it.status != Status::Rejected);
    Ok(transactions)
}

fn is_of_branch(transaction: &Transaction, own: &BranchEdits) -> bool {
    let applied = transaction.branch.as_ref();
    applied.is_some_and(|it| it.branch.is_same_request(&own.branch))
}

fn commit_of(transaction: &Transaction) -> Option<&str> {
    Some(&transaction.holder.commit.as_ref()?.hash)
}

fn changed_objects(transaction: &Transaction) -> impl Iterator<Item = &Address> {
    let changes = transaction.changes.iter().filter(|it| {
        matches!(
            it.action,
            Action::Create | Action::Update | Action::Replace | Action::Delete
        )
    });
    changes.map(|it| &it.addr)
}
