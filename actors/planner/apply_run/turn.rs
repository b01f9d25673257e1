//! Decides if an apply may start, has to wait or is superseded, before it takes any lock.
//!
//! A job writes the mark of the newest job and then looks at the locks. Every job takes its locks
//! and then reads that mark. So of two jobs, either the older one gives way or the newer one sees
//! it.

mod preview;

pub use preview::PreviewedTurn;

use crate::branch::refuse_undoing_branches;
use crate::planner::context::RunContext;
use crate::planner::others;
use crate::run::RunError;
use pravo_model::policy::{PolicyChange, Rules};
use pravo_model::transaction::ForcedChanges;
use pravo_model::{Address, NewestJobMark, Time};
use pravo_plan::Plan;
use pravo_store::{LockListing, Locker, RunningApply, moves};
use pravo_team::{Claim, JobOrder, is_ranked};
use std::time::Duration;

/// Says if an apply can run its whole plan now, or has to plan again because of other jobs.
pub(super) enum ApplyTurn {
    /// The plan is all that there is to do.
    Whole,
    /// Another plan has to follow, once one of these applies has ended.
    Again(Vec<RunningApply>),
}

/// Returns the claim of an apply, or `None` if its job can't be compared with any other.
pub(super) fn claim_of<'a>(
    order: JobOrder<'a>,
    plan: &Plan,
    forced_changes: Option<&ForcedChanges>,
) -> Option<Claim<'a>> {
    let scope = plan.seen.scope;

    // The log may have notes of removals, which no record shows.
    let has_logged_notes = plan.seen.newest.settled.is_some();
    let settlement = plan.settlement.as_ref();
    let ends_notes = settlement.is_some_and(|it| has_logged_notes || !it.records.is_empty());

    let claim = Claim {
        order,
        scope: if plan.is_destroy() {
            scope.of_part()
        } else {
            scope
        },
        has_edits: others::has_edits(plan, forced_changes),
        writes: plan.needs_consent() || ends_notes,
        seen: plan.seen.newest.clone(),
    };
    claim.is_comparable().then_some(claim)
}

/// Names an apply in the mark. Returns true if it takes over the work of older jobs.
async fn write_mark(claim: &Claim<'_>, locker: &Locker, now: Time) -> Result<bool, RunError> {
    if !claim.needs_mark() {
        return Ok(false);
    }

    let next = |old: &NewestJobMark| Ok::<_, RunError>(claim.next_mark(old, now)?);
    let old = locker.state().update_newest(next).await?;
    Ok(claim.scope.is_whole() && claim.order.takes_over_from(&old))
}

/// Names this job in the mark, and looks for older ones that it has missed.
/// For a saved plan, `later` has the changes that are not selected.
///
/// # Errors
/// Fails if a newer job has started. Also fails if an older one is or was running, unless this job
/// can plan again.
pub(super) async fn take(
    context: &RunContext,
    plan: &Plan,
    later: Option<&[Address]>,
    lock_timeout: Duration,
) -> Result<ApplyTurn, RunError> {
    let Some(job_order) = context.job_order() else {
        return Ok(ApplyTurn::Whole);
    };
    if !job_order.trunk.allows_older {
        refuse_undoing_branches(plan)?;
    }
    if let Some(refusal) = &plan.seen.undone {
        return Err(refusal.clone().into());
    }

    // An older job may have applied between this plan and the mark that stops it. If the mark was
    // there before the plan read the state, that is ruled out.
    let is_part = later.is_some_and(|it| !it.is_empty());
    let may_have_missed = mark(context, job_order, plan, is_part).await? && !plan.seen.is_settled;
    let applies_in_parts = job_order.applies_in_parts(lock_timeout);

    // A plan that has just found no other apply needs no second look. The locks find a later one.
    let is_alone = later.is_none() && context.has_planned_alone.get();
    if !may_have_missed && (!applies_in_parts || is_alone) {
        return Ok(ApplyTurn::Whole);
    }

    // The locks come first, so that an apply which ends in between shows in the records.
    let listing = context.locker.lock_listing().await?;
    let running = context.locker.running_applies(&listing);
    let (older, awaited) = find_awaited(context, job_order, plan, running, applies_in_parts);
    let awaited = context.locker.once_begun(awaited).await?;
    let is_overtaken = plan.seen.has_older_applies
        || older > 0
        || may_have_missed
            && has_missed(&context.locker, &context.graph.rules, plan, listing).await?;
    tracing::debug!(
        older,
        awaited = awaited.len(),
        is_overtaken,
        "looked for other jobs"
    );
    if !is_overtaken && awaited.is_empty() {
        return Ok(ApplyTurn::Whole);
    }

    // A job that applies in parts waits later, after the changes that are free.
    if !applies_in_parts && let Some(first) = awaited.first() {
        if lock_timeout.is_zero() {
            return Err(others::refusal(first, &context.graph.spelling));
        }
        others::wait_for_any(context, &awaited, lock_timeout).await?;
    }

    // Somebody has confirmed exactly this plan, so no new one may take its place unasked.
    if !job_order.trunk.is_unattended {
        let reason = "another job has been running since the plan was made";
        return Err(RunError::stale(
            later.is_some(),
            &[reason],
            &context.graph.spelling.command_hints,
        ));
    }

    Ok(ApplyTurn::Again(awaited))
}

/// Notes in the mark that this job has started, so that its commit is not skipped if it fails.
///
/// # Errors
/// Fails if the mark can't be written.
pub(super) async fn note_attempt(context: &RunContext, plan: &Plan) -> Result<(), RunError> {
    let is_whole = plan.seen.scope.is_whole() && !plan.is_destroy();
    let Some(job_order) = context.job_order().filter(|it| it.has_number() && is_whole) else {
        return Ok(());
    };

    let next = |old: &NewestJobMark| Ok(job_order.trunk.with_attempt(job_order.holder, old, false));
    context.locker.state().update_newest(next).await.map(drop)
}

/// Notes in the mark that this job has applied all of its commit.
///
/// The next job reads no commit before a finished one. So no work may be left, or it would miss the
/// `moved` and `removed` blocks that belong to that work.
///
/// # Errors
/// Fails if the mark can't be written.
pub(super) async fn finish(context: &RunContext, plan: &Plan) -> Result<(), RunError> {
    match context.job_order() {
        Some(job_order) => note_finished(job_order, &context.locker, plan).await,
        None => Ok(()),
    }
}

async fn note_finished(
    job_order: JobOrder<'_>,
    locker: &Locker,
    plan: &Plan,
) -> Result<(), RunError> {
    let seen = &plan.seen;
    let is_complete = seen.scope.is_whole() && !plan.is_destroy();
    let is_noted = seen.is_settled && job_order.finish(&seen.newest) == seen.newest;
    if !is_ranked(job_order.holder) || !is_complete || is_noted {
        return Ok(());
    }

    let next = |old: &NewestJobMark| Ok::<_, RunError>(job_order.finish(old));
    locker.state().update_newest(next).await.map(drop)
}

/// Names this job in the mark. Returns true if it takes over the work of older jobs.
async fn mark(
    context: &RunContext,
    job_order: JobOrder<'_>,
    plan: &Plan,
    is_part: bool,
) -> Result<bool, RunError> {
    let forced_changes = others::forced_changes(
        &context.graph,
        &plan.header.fingerprint,
        &plan.changes,
        &plan.planned_states,
    );
    let Some(mut claim) = claim_of(job_order, plan, forced_changes.as_ref()) else {
        return Ok(false);
    };

    if is_part {
        claim.scope = claim.scope.of_part();
    }
    write_mark(&claim, &context.locker, context.nodes.clock.now()).await
}

/// Returns the number of older jobs that are running, and all applies that this one has to wait
/// for.
fn find_awaited(
    context: &RunContext,
    job_order: JobOrder<'_>,
    plan: &Plan,
    mut running: Vec<RunningApply>,
    applies_in_parts: bool,
) -> (usize, Vec<RunningApply>) {
    let families = context.graph.family_locks(&plan.changes);
    let mut rivals = running.clone();

    running.retain(|it| !plan.seen.harmless.contains(&it.txn));
    if !plan.seen.scope.is_whole() {
        others::keep_selected(&context.graph, &plan.expects, &plan.postponed, &mut running);
    }
    let (mut awaited, rest) = job_order.split_older(running, RunningApply::holder);
    let older = awaited.len();
    if !applies_in_parts {
        return (older, awaited);
    }

    // For a job that is not older, this apply waits only if it needs one of that job's locks.
    for mut apply in rest {
        apply.nodes.retain(|node| plan.expects.contains_key(node));
        if !apply.nodes.is_empty() {
            awaited.push(apply);
        }
    }

    // That may be the lock of a family, even if the job changes nothing that concerns this plan.
    rivals.retain(|it| awaited.iter().all(|other| other.txn != it.txn));
    for mut apply in rivals {
        apply.nodes.clear();
        apply.families.retain(|it| families.contains(it));
        if !apply.families.is_empty() {
            awaited.push(apply);
        }
    }
    (older, awaited)
}

/// Returns true if an apply has ended or stopped since the plan read the state.
async fn has_missed(
    locker: &Locker,
    rules: &Rules,
    plan: &Plan,
    listing: LockListing,
) -> Result<bool, RunError> {
    let locks = listing.read.into_whole()?;
    let mut stopped = locks.iter().filter_map(|it| locker.stopped_apply_of(it));

    // A killed apply may have changed objects without writing their records.
    if stopped.any(|txn| !plan.stopped.contains(txn)) {
        return Ok(true);
    }

    let state = locker.state();
    let (mut records, outputs, policies) =
        tokio::try_join!(state.records(), state.outputs(), state.policies())?;

    // A policy that seems removed may be in a part of the specification that is not decided yet.
    let is_unplanned = |change: &PolicyChange| {
        plan.policies.iter().all(|it| it.addr != change.addr)
            && (change.after.is_some() || plan.postponed.open.is_empty())
    };
    let policy_changes = PolicyChange::between(&policies, rules);

    moves::as_planned(&mut records, &plan.carried);
    let records = records.values().map(|stored| &stored.value);
    let digest = others::digest(
        &plan.changes,
        records,
        outputs.as_ref(),
        plan.take_over.is_some(),
    );
    Ok(plan.seen.digest != Some(digest) || policy_changes.iter().any(is_unplanned))
}
