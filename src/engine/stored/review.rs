//! Finds what stands between a stored plan and its apply: policies, approvals and the checkout.

use super::{PlanStore, StoredPlans, refuse_other_tags};
use crate::context::Context;
use crate::error::Error;
use crate::run::Checkout;
use pravo_actors::{PolicyChecker, PolicyResult};
use pravo_plan::Plan;
use pravo_state::policy::{Approval, Demand, Policies, Role};
use pravo_store::Records;
use pravo_store::plans::{Baseline, PlanStatus, Stored, Summary};

/// The findings about one stored plan.
pub struct Review {
    /// The plan, as its author stored it.
    pub summary: Summary,
    /// Its status and progress.
    pub stored: Stored,
    /// Its author. In a sealed state this is the key that signed it.
    pub author: String,
    /// The approvals that count.
    pub approvals: Vec<(Approval, Role)>,
    /// The approvals that the policies ask for.
    pub demand: Option<Demand>,
    /// The number of missing approvals.
    pub missing: usize,
    /// The first line of each refusal by a policy.
    pub refusals: Vec<String>,
    /// The differences between the plan and the current checkout and state, or `None` if they are
    /// not known.
    pub differences: Option<Vec<String>>,
}

impl Review {
    /// Returns true if the plan fits this checkout and the state, or `None` if that is not known.
    pub fn fits(&self) -> Option<bool> {
        if !matches!(
            self.stored.status,
            PlanStatus::Pending | PlanStatus::Partial
        ) {
            return Some(false);
        }
        Some(self.differences.as_ref()?.is_empty() && self.refusals.is_empty())
    }
}

impl StoredPlans {
    /// Reviews the plans, newest first. Applied ones are left out unless `all` is set. Also returns
    /// the errors of the plans that can't be read.
    ///
    /// # Errors
    /// Fails if the plans can't be listed.
    pub fn list(&self, all: bool) -> Result<(Vec<Review>, Vec<Error>), Error> {
        let baseline = Baseline::default();
        let (mut reviews, errors) = self.compare_all(all, &baseline)?;

        let mut reviewer = None;
        for review in reviews.iter_mut().filter(|it| it.stored.status.is_open()) {
            if let Err(error) = self.complete_listed(review, &baseline, &mut reviewer) {
                let text = format!("{} was not reviewed", review.summary.id);
                self.context.warn_of_errors(&text, error.diagnostics());
            }
        }
        Ok((reviews, errors))
    }

    /// Like [`StoredPlans::list`], but it compares the plans only with the state. It checks no
    /// policy, and does not compare the checkout.
    ///
    /// # Errors
    /// Fails if the plans can't be listed.
    pub fn list_by_state(&self, all: bool) -> Result<(Vec<Review>, Vec<Error>), Error> {
        self.compare_all(all, &Baseline::default())
    }

    fn compare_all(
        &self,
        all: bool,
        baseline: &Baseline,
    ) -> Result<(Vec<Review>, Vec<Error>), Error> {
        let Self { context, store } = self;
        let catalog = context.wait(store.state().plan_catalog())?;
        let mut errors = Vec::from_iter(catalog.unreadable.into_iter().map(Error::from));

        let mut reviews = Vec::new();
        for plan in catalog.plans {
            let review = match context.wait(store.locker.listed_status(&plan, baseline)) {
                Ok(stored) if !all && matches!(stored.status, PlanStatus::Applied(_)) => continue,
                stored => stored.and_then(|stored| self.begin_review(plan.summary, stored)),
            };
            match review {
                Ok(review) => reviews.push(review),
                Err(error) => errors.push(error),
            }
        }
        Ok((reviews, errors))
    }

    /// Reviews one plan with the variables that it was made with, and returns the plan too.
    ///
    /// # Errors
    /// Fails if the plan can't be read, or was made with other tags.
    pub fn review(&self, summary: Summary) -> Result<(Review, Plan), Error> {
        let (context, store) = (&self.context, &self.store);
        refuse_other_tags(context, &summary, "plan show")?;
        store.author(&summary)?;
        let stored = context.wait(store.locker.plan_status(&summary))?;
        let saved = store.read(context, &summary, &stored.progress)?;
        let mut review = self.begin_review(summary, stored)?;
        if !matches!(review.stored.status, PlanStatus::Applied(_)) {
            Reviewer::new(
                &context.as_planned(&saved),
                store,
                &Baseline::default(),
                saved.plan.is_destroy(),
            )?
            .complete(&mut review, &saved.rest().plan);
        }
        Ok((review, saved.plan))
    }

    /// Returns a review that has only the author and the approvals so far.
    fn begin_review(&self, summary: Summary, stored: Stored) -> Result<Review, Error> {
        Ok(Review {
            author: self.store.author(&summary)?,
            approvals: self
                .store
                .approvals(&self.context, &summary, &stored.progress),
            summary,
            stored,
            demand: None,
            missing: 0,
            refusals: Vec::new(),
            differences: None,
        })
    }

    /// Completes a review of the list. The reviewer is made for the first one.
    fn complete_listed<'a>(
        &'a self,
        review: &mut Review,
        baseline: &'a Baseline,
        reviewer: &mut Option<Reviewer<'a>>,
    ) -> Result<(), Error> {
        let (context, store) = (&self.context, &self.store);
        let reviewer = match reviewer {
            Some(reviewer) => reviewer,
            none => none.insert(Reviewer::new(context, store, baseline, false)?),
        };
        let saved = store.read(context, &review.summary, &review.stored.progress)?;
        reviewer.complete(review, &saved.rest().plan);
        if let Err(reason) = refuse_other_tags(context, &review.summary, "plan show") {
            review.differences = Some(vec![reason]);
        }
        Ok(())
    }
}

/// Reviews plans by the state and the checkout as they are now.
struct Reviewer<'a> {
    store: &'a PlanStore,
    policies: &'a Policies,
    records: &'a Records,
    /// `None` if it can't be loaded.
    checkout: Option<Checkout>,
}

impl<'a> Reviewer<'a> {
    /// Reads the state and loads the checkout; `destroy` if its providers are enough.
    fn new(
        context: &Context,
        store: &'a PlanStore,
        baseline: &'a Baseline,
        destroy: bool,
    ) -> Result<Self, Error> {
        let records = context.wait(baseline.records(store.state()))?;
        let checkout = Checkout::load(context, records, destroy).map_err(|error| {
            context.warn_of_errors(
                "no plan was compared with this checkout",
                error.diagnostics(),
            );
        });
        Ok(Self {
            store,
            policies: context.wait(baseline.policies(store.state()))?,
            checkout: checkout.ok(),
            records,
        })
    }

    /// Adds the findings about the changes that are left of a plan.
    fn complete(&self, review: &mut Review, rest: &Plan) {
        let rules = rest.rules_to_check(self.policies);
        let verdict = if rules.is_empty() {
            PolicyResult::default()
        } else {
            PolicyChecker::of_records(self.records, rest, rules).verdict()
        };
        let own = rest.own_demand(self.policies);
        let own = own.filter(|_| self.store.seal.is_some());
        review.demand = Demand::strongest(own.into_iter().chain(verdict.demands));
        let approved = review.summary.approved(&review.approvals);
        let missing = |demand: &Demand| demand.min.saturating_sub(approved.count(demand));
        review.missing = review.demand.as_ref().map_or(0, missing);
        review.refusals = Vec::from_iter(verdict.refusals.into_iter().map(|error| error.summary));
        let (checkout, state) = (self.checkout.as_ref(), self.store.state());
        review.differences = checkout.map(|here| here.differences(rest, state, self.records));
    }
}
