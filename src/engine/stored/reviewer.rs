//! Finds what stands between a stored plan and its apply: policies, approvals and the checkout.

use super::{Approver, PlanStore, Review, StoredPlan, StoredPlans, overlaps, refuse_other_tags};
use crate::context::Context;
use crate::document::{PlanDocument, Verdict};
use crate::error::Error;
use crate::run::Checkout;
use crate::state::Listing;
use pravo_actors::{PolicyChecker, PolicyResult};
use pravo_model::policy::{Demand, Policies};
use pravo_plan::Plan;
use pravo_store::plans::{Baseline, PlanStatus, Stored, Summary};
use pravo_store::{Records, State};

impl StoredPlans {
    /// Reviews the plans, newest first. Applied ones are left out unless `all` is set.
    ///
    /// # Errors
    /// Fails if the plans can't be listed.
    pub fn list(&self, all: bool) -> Result<Listing<Review>, Error> {
        let baseline = Baseline::default();
        let mut reviews = self.compare_all(all, &baseline)?;

        let mut reviewer = None;
        for review in reviews.found.iter_mut().filter(|it| it.status.is_open()) {
            if let Err(error) = self.complete_listed(review, &baseline, &mut reviewer) {
                let text = format!("{} was not reviewed", review.summary.id);
                self.context.warn_of_errors(&text, error.diagnostics());
            }
        }
        Ok(reviews)
    }

    /// Like [`StoredPlans::list`], but it compares the plans only with the state. It checks no
    /// policy, and does not compare the checkout.
    ///
    /// # Errors
    /// Fails if the plans can't be listed.
    pub fn list_by_state(&self, all: bool) -> Result<Listing<Review>, Error> {
        self.compare_all(all, &Baseline::default())
    }

    /// Returns true if a plan was made with the values that this command gives its variables.
    pub(super) fn has_given_values(&self, review: &Review) -> Result<bool, Error> {
        let Self { context, store } = self;
        let saved = store.read(context, &review.summary, &review.progress)?;
        let checkout = Checkout::load(context, &Records::new(), false)?;
        Ok(checkout.other_values(&saved.inputs).is_empty())
    }

    fn compare_all(&self, all: bool, baseline: &Baseline) -> Result<Listing<Review>, Error> {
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
        Ok(Listing {
            found: reviews,
            unreadable: errors,
        })
    }

    /// Returns a review that has only the author and the approvals so far.
    fn begin_review(&self, summary: Summary, stored: Stored) -> Result<Review, Error> {
        let author = self.store.author(&summary)?;
        let approvals = self
            .store
            .approvals(&self.context, &summary, &stored.progress);
        let approvers = approvals.iter().map(|(approval, role)| Approver {
            name: approval.name.clone(),
            role: *role,
        });

        Ok(Review {
            id: summary.id.clone(),
            author,
            reason: summary.reason.clone(),
            commit: summary.commit.clone(),
            created: summary.created,
            expires: summary.expires,
            counts: summary.summary,
            status: stored.status,
            conflicts: stored.conflicts,
            live: stored.live,
            approvals: approvers.collect(),
            verdict: Verdict::default(),
            missing: 0,
            differences: None,
            other_inputs: Vec::new(),
            approved: summary.approved(&approvals, self.store.unknown_author(&summary)),
            progress: stored.progress,
            records: stored.findings,
            summary,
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
        let saved = store.read(context, &review.summary, &review.progress)?;
        reviewer.complete(review, &saved.rest().plan);

        if let Err(reason) = refuse_other_tags(context, &review.summary, "plan show") {
            review.other_inputs = vec![reason];
        } else if let Some(checkout) = &reviewer.checkout {
            review.other_inputs = checkout.other_values(&saved.inputs);
        }
        if !review.other_inputs.is_empty() {
            review.differences = None;
        }
        Ok(())
    }
}

impl StoredPlan<'_> {
    /// Reads the plan and reviews it with the variables that it was made with, as `pravo plan show`
    /// does.
    ///
    /// # Errors
    /// Fails if the plan can't be read, or was made with other tags.
    pub fn review(&self) -> Result<PlanDocument, Error> {
        let StoredPlans { context, store } = self.plans;
        refuse_other_tags(context, &self.summary, "plan show")?;

        let (mut document, status) = self.read_with_status()?;
        let mut review = self.plans.begin_review(self.summary.clone(), status)?;
        let baseline = &Baseline::default();

        if !matches!(review.status, PlanStatus::Applied(_)) {
            let as_planned = context.as_planned(&document.saved);
            let reviewer = Reviewer::new(&as_planned, store, baseline, document.is_destroy())?;
            let plan = &document.saved.rest().plan;
            let warnings = reviewer.complete(&mut review, plan);
            if let Some(checkout) = &reviewer.checkout {
                let changes = checkout.changed_outputs(&as_planned, plan, reviewer.records);
                review.differences.get_or_insert_default().extend(changes);
            }

            document.saved.notices.extend(warnings);
            document.verdict = review.verdict.clone();
        }
        if review.status.is_open() {
            document.overlaps = overlaps(context, &store.locker, baseline, None, &document);
        }

        document.review = Some(review);
        Ok(document)
    }
}

/// Reviews plans by the state and the checkout as they are now.
struct Reviewer<'a> {
    store: &'a PlanStore,
    policies: &'a Policies,
    records: &'a Records,
    /// `None` if it can't be loaded.
    checkout: Option<Checkout>,
    /// The state as an apply would have it.
    state: State,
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
        let loaded = Checkout::load(context, records, destroy).and_then(|checkout| {
            let state = checkout.state_of_apply(context, store.state())?;
            Ok((checkout, state))
        });
        let loaded = loaded.inspect_err(|error| {
            let text = "no plan was compared with this checkout";
            context.warn_of_errors(text, error.diagnostics());
        });

        let (checkout, state) = loaded.ok().unzip();
        Ok(Self {
            store,
            policies: context.wait(baseline.policies(store.state()))?,
            checkout,
            state: state.unwrap_or_else(|| store.state().clone()),
            records,
        })
    }

    /// Adds the findings about the changes that are left of a plan. Returns the policies' warnings.
    fn complete(&self, review: &mut Review, rest: &Plan) -> Vec<String> {
        let rules = rest.rules_to_check(self.policies);
        let verdict = if rules.is_empty() {
            PolicyResult::default()
        } else {
            PolicyChecker::of_records(self.records, rest, rules).verdict()
        };
        let own = rest.own_demand(self.policies);
        let own = own.filter(|_| self.store.seal.is_some());
        let demand = Demand::strongest(own.into_iter().chain(verdict.demands));
        if let Some(demand) = &demand {
            review.missing = demand.min.saturating_sub(review.approved.count(demand));
        }

        review.verdict = Verdict {
            satisfied: verdict.satisfied,
            refusals: verdict.refusals.into_iter().map(|it| it.summary).collect(),
            approvals_needed: demand,
        };
        if let Some(checkout) = &self.checkout {
            let edges = review
                .summary
                .details
                .clone()
                .unwrap_or_default()
                .known_edges;
            let differences = checkout.differences(rest, &edges, &self.state, self.records);
            review.differences = Some(differences);
        }
        verdict.warnings
    }
}
