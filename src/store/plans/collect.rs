//! Garbage collection of stored plans.

use super::{
    Baseline, ClaimError, ClaimKind, ListedPlan, PLAN, PROGRESS, PlanProgress, PlanStatus, SUMMARY,
    Stored, Summary, key,
};
use crate::{Error, Locker};
use std::time::Duration;

/// The time for which an applied plan is kept.
const KEEP_APPLIED: Duration = Duration::from_secs(24 * 3600);

/// The time for which a stale or damaged plan is kept.
const GRACE: Duration = Duration::from_secs(3600);

/// One run of the garbage collection.
#[derive(Debug, Default)]
pub struct PlanGc<'a> {
    /// If true, finds the plans to remove but changes nothing.
    pub dry_run: bool,
    /// The maximum number of plans to remove.
    pub limit: Option<usize>,
    /// The id of a plan that is never removed.
    pub spare: Option<&'a str>,
}

impl PlanGc<'_> {
    /// Returns the ids of the removed plans, and the errors for those that had to be skipped.
    ///
    /// # Errors
    /// Fails if the plans can't be listed.
    pub async fn run(
        &self,
        locker: &Locker,
        baseline: &Baseline,
    ) -> Result<(Vec<String>, Vec<Error>), Error> {
        let mut catalog = locker.state().plan_catalog().await?;
        catalog
            .plans
            .sort_by(|a, b| a.summary.id.cmp(&b.summary.id));
        let mut troubles = catalog.unreadable;
        let mut removed = Vec::new();

        for plan in &catalog.plans {
            let id = &plan.summary.id;
            if self.spare == Some(id) || self.limit == Some(removed.len()) {
                continue;
            }
            match self.collect(locker, plan, baseline).await {
                Ok(true) => removed.push(id.clone()),
                Err(ClaimError::State(error)) => troubles.push(error),
                Ok(false) | Err(ClaimError::Held(_) | ClaimError::Closed(_)) => {}
            }
        }
        for id in &catalog.incomplete {
            troubles.extend(self.clear_rest(locker, id).await.err());
        }
        Ok((removed, troubles))
    }

    async fn collect(
        &self,
        locker: &Locker,
        plan: &ListedPlan,
        baseline: &Baseline,
    ) -> Result<bool, ClaimError> {
        let summary = &plan.summary;
        let now = locker.clock.now();
        if plan.progress.is_none() && !self.dry_run && now.since(summary.created) > GRACE {
            repair_progress(locker, &summary.id).await?;
        }

        let is_due = |stored: &Stored| match stored.status {
            PlanStatus::Applied(at) => now.since(at) >= KEEP_APPLIED,
            PlanStatus::Stale(_) => stored
                .progress
                .stale_since
                .is_some_and(|since| now.since(since) >= GRACE),
            status => status == PlanStatus::Expired,
        };
        let mark = |stored: &Stored| {
            matches!(stored.status, PlanStatus::Stale(_))
                .then(|| stored.progress.stale_since.unwrap_or(now))
        };
        let stored = locker.listed_status(plan, baseline).await?;
        if self.dry_run || !stored.progress.claims.is_empty() {
            return Ok(is_due(&stored) && stored.progress.claims.is_empty());
        }
        if is_due(&stored) {
            return locker.remove_plan(summary, is_due).await.map(|()| true);
        }
        if mark(&stored) != stored.progress.stale_since {
            locker
                .update_by_status(summary, |stored| {
                    stored.progress.stale_since = mark(stored);
                    Ok(())
                })
                .await?;
        }
        Ok(false)
    }

    /// Removes the remains of a plan that a killed command was storing or removing.
    async fn clear_rest(&self, locker: &Locker, id: &str) -> Result<(), Error> {
        let (state, name) = (locker.state(), key(id, SUMMARY));
        let summary = state.objects().get(&name).await?;
        let summary = summary
            .map(|object| state.parse_summary(&name, &object))
            .transpose()?;
        let is_young =
            summary.is_some_and(|summary| locker.clock.now().since(summary.created) <= GRACE);
        if self.dry_run || is_young || state.objects().get(&key(id, PLAN)).await?.is_some() {
            return Ok(());
        }
        delete_rest(locker, id).await
    }
}

impl Locker {
    /// Claims a plan and removes it, if a condition holds at the moment of the claim.
    ///
    /// # Errors
    /// Fails if the plan is in use, or if its object is not what its name says.
    pub async fn remove_plan(
        &self,
        summary: &Summary,
        condition: impl Fn(&Stored) -> bool,
    ) -> Result<(), ClaimError> {
        let (state, id, claim) = (
            self.state(),
            &summary.id,
            self.draft_claim(ClaimKind::Remove),
        );
        let plan = state.plan_part(id, PLAN).await?;
        state.check_digest(summary, &plan)?;
        self.update_by_status(summary, |stored| {
            if condition(stored) {
                stored.progress.add(&claim)
            } else {
                Err(ClaimError::Closed(stored.status))
            }
        })
        .await?;
        if summary.reserves {
            self.end_reservations(id).await?;
        }
        if !state.delete(&key(id, PLAN), &plan.version).await? {
            return Err(state.conflict(&key(id, PLAN)).into());
        }
        Ok(delete_rest(self, id).await?)
    }
}

/// Deletes summary and progress. One that changes in between is left to the next collection.
async fn delete_rest(locker: &Locker, id: &str) -> Result<(), Error> {
    for key in [key(id, SUMMARY), key(id, PROGRESS)] {
        if let Some(object) = locker.state().objects().get(&key).await? {
            locker.state().delete(&key, &object.version).await?;
        }
    }
    Ok(())
}

/// Resets a progress object that is missing or damaged. Revisions still prevent a change from being
/// applied twice.
async fn repair_progress(locker: &Locker, id: &str) -> Result<(), Error> {
    let (state, key) = (locker.state(), key(id, PROGRESS));
    let found = state.objects().get(&key).await?;
    if found
        .as_ref()
        .is_none_or(|object| PlanProgress::parse(&object.bytes).is_err())
    {
        state
            .put(
                &key,
                "{}\n".to_owned(),
                found.as_ref().map(|object| &object.version),
            )
            .await?;
    }
    Ok(())
}
