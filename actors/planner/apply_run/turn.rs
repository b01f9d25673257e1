//! Decides if an apply may start, has to wait or is superseded, before it takes any lock.
//!
//! A job writes the mark of the newest job and then looks at the locks. Every job takes its locks
//! and then reads that mark. So of two jobs, either the older one gives way or the newer one sees
//! it.

mod preview;

pub use preview::PreviewedTurn;

use super::since_saved::PlannedCommit;
use crate::branch::refuse_undoing_branches;
use crate::planner::context::RunContext;
use crate::planner::others;
use crate::run::RunError;
use crate::trunk::{CommitRelation, JobOrder, is_ranked, older_commit};
use pravo_model::policy::{PolicyChange, Rules};
use pravo_model::transaction::ForcedChanges;
use pravo_model::{Address, NewestJobMark, Time};
use pravo_plan::Plan;
use pravo_store::{LockListing, Locker, RunningApply, moves};
use std::time::Duration;

/// Says if an apply can run its whole plan now, or has to plan again because of other jobs.
pub(super) enum ApplyTurn {
    /// The plan is all that there is to do.
    Whole,
    /// Another plan has to follow, once one of these applies has ended.
    Again(Vec<RunningApply>),
}

/// The claim of an apply to be no older than the others.
pub(super) struct NewestClaim<'a> {
    job_order: JobOrder<'a>,
    /// True if the plan changes more than `-replace` asks for.
    has_edits: bool,
    /// The mark that a reader of the plan was warned of.
    accepted: Option<NewestJobMark>,
    /// True if the plan is one that writes the mark.
    is_whole: bool,
    /// The commit of a saved plan with edits, if only git orders it.
    planned_commit: Option<PlannedCommit<'a>>,
}

impl<'a> NewestClaim<'a> {
    /// Returns `None` if this job can't be compared with any other.
    pub(super) fn of(
        context: &'a RunContext,
        plan: &Plan,
        forced_changes: Option<&ForcedChanges>,
        is_saved: bool,
    ) -> Option<Self> {
        let mut claim = Self::new(context.job_order()?, plan, forced_changes)?;
        if is_saved {
            claim.planned_commit = PlannedCommit::of(context, plan, forced_changes);
        }
        Some(claim)
    }

    fn new(
        job_order: JobOrder<'a>,
        plan: &Plan,
        forced_changes: Option<&ForcedChanges>,
    ) -> Option<Self> {
        is_ranked(job_order.holder).then(|| Self {
            job_order,
            has_edits: others::has_edits(plan, forced_changes),
            is_whole: plan.seen.is_whole && !plan.is_destroy(),
            accepted: (!job_order.trunk.is_unattended).then(|| plan.seen.newest.clone()),
            planned_commit: None,
        })
    }

    /// Fails if a newer job has started, whose work this one must leave alone.
    pub(super) fn check(&self, newest: &NewestJobMark) -> Result<(), RunError> {
        // With `-allow-older`, only a whole plan has lowered the number in the mark.
        if self.is_whole || !self.job_order.trunk.allows_older {
            self.job_order.refuse_if_superseded(newest)?;
        }

        // A person who was warned of a newer commit and said yes may undo it, but no commit that
        // has come since. A mere `-replace` undoes nothing.
        let is_accepted = |it: &NewestJobMark| it.commit == newest.commit;
        if self.job_order.trunk.allows_older || self.accepted.as_ref().is_some_and(is_accepted) {
            return Ok(());
        }
        if let Some(sentence) = self.job_order.behind(newest).filter(|_| self.has_edits) {
            return Err(older_commit(sentence));
        }

        match self.planned_commit.as_ref().zip(newest.commit.as_deref()) {
            Some((planned, applied)) => planned.check(applied),
            None => Ok(()),
        }
    }

    /// Marks this job as the newest. Returns true if it takes over the work of older jobs.
    async fn mark(&self, locker: &Locker, now: Time) -> Result<bool, RunError> {
        let next = |old: &NewestJobMark| self.next_mark(old, now);
        let old = locker.state().update_newest(next).await?;

        // Without `-sequence`, a job takes over only if it is unattended and its commit descends
        // from the marked one. Any other plan is applied unchanged.
        let job_order = self.job_order;
        let follows = || job_order.relation(old.commit.as_deref()) == CommitRelation::Older;
        Ok(job_order.has_number() || job_order.trunk.is_unattended && follows())
    }

    /// Returns the mark after this job has started on the whole root.
    fn next_mark(&self, old: &NewestJobMark, now: Time) -> Result<NewestJobMark, RunError> {
        if !self.job_order.trunk.allows_older {
            self.check(old)?;

            // Such an apply from an old checkout is allowed. Marking its commit as the newest would
            // let the jobs between the two commits run again.
            if !self.has_edits && self.job_order.behind(old).is_some() {
                return Ok(old.clone());
            }
        }
        Ok(self.job_order.mark(old, now))
    }
}

/// Marks this job as the newest if its plan is whole, and looks for older ones that it has missed.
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
    if let Some(sentence) = &plan.seen.undone {
        return Err(older_commit(sentence.clone()));
    }

    let is_all_selected = !plan.is_destroy() && later.is_none_or(<[Address]>::is_empty);
    let is_whole = plan.seen.is_whole && is_all_selected;

    // Such a job takes over no work, but older jobs of the main branch must not follow it.
    if plan.seen.is_all_merged_work && is_all_selected {
        claim_root(context, plan, later.is_some()).await?;
    }

    // An older job may have applied between this plan and the mark that stops it. If the mark was
    // there before the plan read the state, that is ruled out.
    let may_have_missed =
        is_whole && claim_root(context, plan, later.is_some()).await? && !plan.seen.is_settled;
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
    let is_whole = plan.seen.is_whole && !plan.is_destroy();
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
    let is_complete = seen.is_whole && !plan.is_destroy();
    let is_noted = seen.is_settled && job_order.finish(&seen.newest) == seen.newest;
    if !is_ranked(job_order.holder) || !is_complete || is_noted {
        return Ok(());
    }

    let next = |old: &NewestJobMark| Ok::<_, RunError>(job_order.finish(old));
    locker.state().update_newest(next).await.map(drop)
}

/// Marks this job as the newest. Returns true if it takes over the work of older jobs.
async fn claim_root(context: &RunContext, plan: &Plan, is_saved: bool) -> Result<bool, RunError> {
    let forced_changes = others::forced_changes(
        &context.graph,
        &plan.header.fingerprint,
        &plan.changes,
        &plan.planned_states,
    );
    match NewestClaim::of(context, plan, forced_changes.as_ref(), is_saved) {
        Some(claim) => claim.mark(&context.locker, context.nodes.clock.now()).await,
        None => Ok(false),
    }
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
    if !plan.seen.is_whole {
        others::keep_selected(&context.graph, &plan.expects, &plan.postponed, &mut running);
    }
    let (mut awaited, rest) = job_order.split_older(running);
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
