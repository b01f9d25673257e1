//! What stands between a stored plan and its apply: policies, approvals and the checkout.

use super::Shelf;
use crate::command::run::Checkout;
use crate::context::Context;
use crate::exit::Failure;
use pravo_actors::{Judge, Verdict};
use pravo_plan::Plan;
use pravo_state::policy::{Approval, Demand, Policies, Role};
use pravo_state::text::one_line;
use pravo_store::Records;
use pravo_store::plans::{PlanStatus, Stored, Summary};
use serde_json::{Value, json};

/// Reviews plans by the state and the checkout as they are now.
pub(super) struct Reviewer<'a> {
    shelf: &'a Shelf,
    policies: Policies,
    records: Records,
    /// `None` if it can't be loaded.
    checkout: Option<Checkout>,
}

/// The findings about one plan.
#[derive(Default)]
pub(super) struct Review {
    approvals: Vec<(Approval, Role)>,
    /// The approvals that the policies ask for.
    demand: Option<Demand>,
    /// How many of them are missing.
    missing: usize,
    /// The first line of each refusal by a policy.
    refusals: Vec<String>,
    /// How the checkout and the state differ from those of the plan; `None` if that is not known.
    pub(super) differences: Option<Vec<String>>,
}

impl<'a> Reviewer<'a> {
    /// Reads the state and loads the checkout; `destroy` if its providers are enough.
    pub(super) fn new(context: &Context, shelf: &'a Shelf, destroy: bool) -> Result<Self, Failure> {
        let records = context.wait(shelf.state().records())?;
        let checkout = Checkout::load(context, &records, destroy).map_err(|failure| {
            context.tell_broken("no plan was compared with this checkout", &failure.errors);
        });
        Ok(Self {
            shelf,
            policies: context.wait(shelf.state().policies())?,
            checkout: checkout.ok(),
            records,
        })
    }

    /// Adds the findings about the changes that are left of a plan.
    pub(super) fn complete(&self, review: &mut Review, summary: &Summary, rest: &Plan) {
        let rules = rest.judging_rules(&self.policies);
        let verdict = if rules.is_empty() {
            Verdict::default()
        } else {
            Judge::of_records(&self.records, rest, rules).verdict()
        };
        let own = rest.own_demand(&self.policies);
        let own = own.filter(|_| self.shelf.seal.is_some());
        review.demand = Demand::strongest(own.into_iter().chain(verdict.demands));
        let approved = summary.approved(&review.approvals);
        let missing = |demand: &Demand| demand.min.saturating_sub(approved.count(demand));
        review.missing = review.demand.as_ref().map_or(0, missing);
        review.refusals = Vec::from_iter(verdict.refusals.into_iter().map(|error| error.summary));
        let (checkout, state) = (self.checkout.as_ref(), self.shelf.state());
        review.differences = checkout.map(|here| here.differences(rest, state, &self.records));
    }
}

impl Review {
    /// A review that has only the approvals so far.
    pub(super) fn new(
        context: &Context,
        shelf: &Shelf,
        summary: &Summary,
        stored: &Stored,
    ) -> Self {
        Self {
            approvals: shelf.approvals(context, summary, &stored.progress),
            ..Self::default()
        }
    }

    /// Returns true if the plan fits this checkout and the state, or `None` if that is not known.
    pub(super) fn fits(&self, stored: &Stored) -> Option<bool> {
        if !matches!(stored.status, PlanStatus::Pending | PlanStatus::Partial) {
            return Some(false);
        }
        Some(self.differences.as_ref()?.is_empty() && self.refusals.is_empty())
    }

    /// The indented lines below the heading of a plan, without those on the checkout.
    pub(super) fn lines(&self, summary: &Summary) -> String {
        let mut lines = Vec::new();
        lines.extend(summary.reason.iter().map(|text| format!("reason: {text}")));
        lines.extend(summary.commit.iter().map(|hash| format!("commit: {hash}")));
        for (approval, role) in &self.approvals {
            lines.push(format!("approved: {} ({role})", approval.name));
        }
        lines.extend(self.demand.iter().map(|demand| match self.missing {
            0 => format!("needs {demand}; none is missing"),
            1 => format!("needs {demand}; 1 is missing"),
            missing => format!("needs {demand}; {missing} are missing"),
        }));
        lines.extend(self.refusals.iter().cloned());
        let lines = lines.iter().map(|line| format!("  {}\n", one_line(line)));
        lines.collect()
    }

    /// The same as fields of a document.
    pub(super) fn fields(&self, summary: &Summary, stored: &Stored) -> Value {
        let names = self.approvals.iter().map(|(approval, _)| &approval.name);
        let needed = self.demand.as_ref().map(|demand| {
            json!({"min": demand.min, "role": demand.role, "self": demand.own, "by": demand.by})
        });
        json!({
            "reason": summary.reason,
            "commit": summary.commit.as_ref().map(|commit| &commit.hash),
            "dirty": summary.commit.as_ref().is_some_and(|commit| commit.dirty),
            "approved_by": Vec::from_iter(names),
            "approvals_needed": needed,
            "approvals_missing": self.missing,
            "refusals": self.refusals,
            "differences": self.differences,
            "can_apply_here": self.fits(stored),
        })
    }
}
