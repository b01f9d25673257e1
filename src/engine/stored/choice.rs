//! Chooses the stored plan that `apply -stored` applies.
//!
//! Anybody may store a plan for the same files, for example one with `-replace`. A job must apply
//! the plan that its own pull request has shown, or stop.

use super::{Review, StoredPlans};
use crate::error::Error;
use pravo_model::Diagnostic;
use pravo_model::branch::RequestLabels;
use pravo_model::policy::Role;
use pravo_model::text::one_line;
use pravo_plan::{PlanHeader, PlanMode};
use pravo_store::plans::{PlanStatus, Summary};
use std::collections::BTreeSet;

pub(super) fn labels_of_summary(summary: &Summary) -> RequestLabels<'_> {
    RequestLabels {
        branch: summary.branch.as_deref(),
        actor: summary.actor.as_deref(),
        reason: summary.reason.as_deref(),
    }
}

pub(super) fn labels_of_header(header: &PlanHeader) -> RequestLabels<'_> {
    RequestLabels {
        branch: header.branch.as_deref(),
        actor: header.actor.as_deref(),
        reason: header.reason.as_deref(),
    }
}

impl StoredPlans {
    /// Returns the ID of the plan to apply from this checkout.
    ///
    /// It has to fit the checkout and the given values of its variables. It must have been stored
    /// by the caller's key, and under the name in `PRAVO_BRANCH` if that is set. If such plans
    /// differ in their changes, only those with the caller's actor and reason count. Of the rest it
    /// is the newest with the fewest approvals missing. If none fits, it is the one that was
    /// applied from this commit.
    ///
    /// # Errors
    /// Returns [`Error::Stale`] if there is no such plan, or if several remain that differ.
    pub fn for_checkout(&self) -> Result<String, Error> {
        let member = self
            .store
            .seal
            .as_ref()
            .map(|it| it.acting_as(Role::Writer));
        let key = member.transpose()?.map(|it| it.key);
        let (holder, branch) = (self.context.holder(), self.context.given_branch());

        let mut own = self.list(true)?.found;
        own.retain(|it| it.summary.key == key && it.summary.mode == PlanMode::Apply.as_str());
        own.retain(|it| branch.is_none() || it.summary.branch == branch);

        let caller = RequestLabels {
            branch: branch.as_deref(),
            actor: holder.actor.as_deref(),
            reason: holder.reason.as_deref(),
        };
        let fitting = Vec::from_iter(own.iter().filter(|it| it.fits() == Some(true)));
        if !fitting.is_empty() {
            let chosen = choose(&fitting, caller).ok_or_else(|| self.several_fit(&fitting))?;
            return Ok(chosen.id.clone());
        }

        let commit = holder.commit.filter(|it| !it.dirty);
        let last = own
            .iter()
            .find(|it| commit.is_some() && it.commit == commit);
        match last.filter(|it| matches!(it.status, PlanStatus::Applied(_))) {
            Some(applied) if self.has_given_values(applied)? => Ok(applied.id.clone()),
            _ => Err(self.none_fits(last, branch.as_deref())),
        }
    }

    /// Returns the error for a checkout without a plan. `last` is the newest one of its commit.
    fn none_fits(&self, last: Option<&Review>, branch: Option<&str>) -> Error {
        let of_branch = branch.map(|it| format!(" of the branch \"{}\"", one_line(it)));
        let mut error = Diagnostic::error(format!(
            "no stored plan{} fits this checkout and the state; {} says why, and {} makes a new one",
            of_branch.unwrap_or_default(),
            self.context.command("plan list"),
            self.context.command("plan --store")
        ));
        if let Some(review) = last {
            for cause in review.causes(&self.context.spelling()) {
                error.add_cause("", Diagnostic::error(format!("{}: {cause}", review.id)));
            }
        }
        Error::Stale(vec![error])
    }

    fn several_fit(&self, plans: &[&Review]) -> Error {
        let mut error =
            Diagnostic::error("several stored plans fit this checkout, and they differ:");
        for plan in plans {
            let counts = plan.counts;
            let line = format!(
                "{} by {}: {} to add, {} to change, {} to destroy",
                plan.id,
                one_line(&plan.author),
                counts.add,
                counts.change,
                counts.destroy
            );
            error.add_cause("", Diagnostic::error(line));
        }

        let help = format!(
            "name the one that was reviewed, as in {}, or give each pull request its own PRAVO_BRANCH",
            self.context.command("apply ID")
        );
        Error::Stale(vec![error.with_help(help)])
    }
}

/// Chooses among the plans that fit a checkout, which are sorted with the newest first.
fn choose<'a>(fitting: &[&'a Review], caller: RequestLabels<'_>) -> Option<&'a Review> {
    let origin = |it: &'a Review| labels_of_summary(&it.summary);
    let best = |plans: &[&'a Review]| {
        let newest = *plans.first()?;

        // The earlier plans of one pull request are no rivals.
        let is_equal = |it: &&Review| have_same_changes(&it.summary, &newest.summary);
        let is_earlier = |it: &'a Review| {
            origin(it).is_same_request(origin(newest)) && origin(it).has_author_of(origin(newest))
        };
        let has_no_rival = plans.iter().all(|it| is_equal(it) || is_earlier(it));
        let best = plans.iter().copied().min_by_key(|it| it.missing);
        best.filter(|_| has_no_rival)
    };

    let of_caller = fitting
        .iter()
        .copied()
        .filter(|it| origin(it).has_author_of(caller));
    best(&Vec::from_iter(of_caller)).or_else(|| best(fitting))
}

fn have_same_changes(one: &Summary, other: &Summary) -> bool {
    let changes = |summary: &'_ Summary| {
        let counted = BTreeSet::from_iter(summary.counted());
        let entries = summary
            .changes
            .iter()
            .filter(|it| counted.contains(&it.addr));
        Vec::from_iter(entries.map(|it| (it.addr.clone(), it.action.clone())))
    };
    changes(one) == changes(other) && one.outputs == other.outputs && one.policies == other.policies
}
