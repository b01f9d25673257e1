//! Applies a stored plan under a claim, and marks in its progress what is done.

use super::{Outcome, Request, Source, is_whole, live};
use crate::applied::Applied;
use crate::context::Context;
use crate::document::commands::{apply_command, only_command};
use crate::error::Error;
use crate::platform;
use crate::stored::{PlanStore, refuse_other_tags, unclaimed};
use pravo_actors::{ApplyOptions, codes};
use pravo_model::Diagnostic;
use pravo_model::policy::{Approval, GrantedApprovals, Role};
use pravo_plan::Plan;
use pravo_plan::saved::{PlanPart, SavedPlanData, Selection};
use pravo_store::plans::{
    Claim, ClaimEnding, ClaimError, PlanProgress, PlanStatus, Stored, Summary,
};
use pravo_store::{RENEW_EVERY, State};
use std::collections::{BTreeMap, BTreeSet};

/// A plan that this command has claimed.
struct Claimed<'a> {
    store: &'a PlanStore,
    summary: &'a Summary,
    claim: Claim,
    approvals: Vec<(Approval, Role)>,
    has_ended: bool,
    /// Parts ran side by side, so that none of them has recorded all outputs and the policies.
    needs_closing: bool,
    /// The status after this part, if changes are left.
    rest: Option<Stored>,
}

/// Applies the stored plan whose ID begins with `word`.
pub(super) fn run(context: &Context, word: &str, request: &Request) -> Result<Applied, Error> {
    let store = &PlanStore::open(context)?;
    let summary = &store.find(context, word)?;
    refuse_other_tags(context, summary, "apply")?;
    let context = &context.for_stored_plan(&summary.id);
    store.author(summary)?;
    let (store, id) = (&store.for_writing(context)?, &summary.id);
    let addrs = match &request.options.selection {
        Selection::Only(addrs) => addrs.clone(),
        _ => summary
            .changes
            .iter()
            .map(|entry| entry.addr.clone())
            .collect(),
    };
    let (claim, progress) = match context
        .wait(async { Ok::<_, Error>(store.locker.claim_plan(summary, addrs).await) })?
    {
        Err(ClaimError::Closed(PlanStatus::Applied(_))) => {
            return already_applied(context, store, summary, request);
        }
        claimed => claimed.map_err(|why| unclaimed(id, why))?,
    };
    let approvals = store.approvals(context, summary, &progress);
    let mut claimed = Claimed {
        store,
        summary,
        claim: claim.clone(),
        approvals,
        has_ended: false,
        needs_closing: false,
        rest: None,
    };
    let renew = || {
        if let Err(error) = context.wait(store.locker.renew_claim(id, &claim)) {
            context.warn_of_errors(
                &format!("the claim on {id} was not renewed"),
                error.diagnostics(),
            );
        }
    };
    let result = platform::with_ticks(RENEW_EVERY, renew, || {
        super::apply_selection(
            context,
            &mut claimed,
            &store.read(context, summary, &progress)?,
            request,
        )
    });
    if !claimed.has_ended
        && let Err(error) = context.wait(store.locker.end_claim(
            id,
            &claim,
            &BTreeMap::new(),
            ClaimEnding::Partial,
        ))
    {
        context.warn_of_errors(
            &format!("the claim on {id} stays until it is stale"),
            error.diagnostics(),
        );
    }
    match result {
        Ok(part) if claimed.needs_closing => close(context, id, request, part),
        // Such a plan still fits the state, and its error says what it would undo.
        Err(error) if error.has_code(codes::OLDER_COMMIT) => Err(error),
        Err(Error::Stale(errors)) => claimed.explain_stale(context, request, errors),
        result => result,
    }
}

fn already_applied(
    context: &Context,
    store: &PlanStore,
    summary: &Summary,
    request: &Request,
) -> Result<Applied, Error> {
    let mut saved = store.read(context, summary, &PlanProgress::default())?;
    let stored = context.wait(store.locker.plan_status(summary))?;
    saved.has_left_work = stored.progress.has_left_work;
    live::refuse_if_taken_back(
        context,
        store.locker.state(),
        &summary.id,
        &saved.plan,
        &stored.progress,
    )?;

    let applied = request.already_applied(context, &summary.id, &saved);
    request.catch_up(context, applied)
}

/// Records the outputs and policies that no part has recorded, and adds them to the last part.
fn close(context: &Context, id: &str, request: &Request, part: Applied) -> Result<Applied, Error> {
    let mut request = request.clone();
    request.options.selection = Selection::All;
    request.is_closing = true;

    match run(context, id, &request) {
        // Another command has closed the plan.
        Ok(Applied { saved: None, .. }) => Ok(part),
        Ok(closing) => Ok(Applied {
            outputs: closing.outputs,
            policies: closing.policies,
            is_destroy: closing.is_destroy,
            needs_another_apply: closing.needs_another_apply,
            left: closing.left,
            ..part
        }),
        Err(Error::Incomplete { cause, .. }) => Err(part.incomplete(*cause)),
        Err(cause) => Err(part.incomplete(cause)),
    }
}

impl Claimed<'_> {
    /// Explains a stale plan differently if another command is applying it.
    fn explain_stale(
        &self,
        context: &Context,
        request: &Request,
        mut errors: Vec<Diagnostic>,
    ) -> Result<Applied, Error> {
        let (id, now) = (
            &self.summary.id,
            context.wait(self.store.locker.plan_status(self.summary))?,
        );
        if let PlanStatus::Applied(_) = now.status {
            return already_applied(context, self.store, self.summary, request);
        }
        let own = BTreeSet::from_iter(&self.claim.addrs);
        if let Some(other) = now
            .progress
            .claims
            .iter()
            .find(|other| other.addrs.iter().any(|addr| own.contains(addr)))
        {
            return Err(unclaimed(id, ClaimError::Held(Box::new(other.clone()))));
        }

        // Any other summary is the only line that says why the plan is refused.
        let error = &mut errors[0];
        if let Some(rest) = error.summary.strip_prefix("saved plan is stale") {
            error.summary = format!("{id} is stale{rest}");
        }
        if now.status == PlanStatus::PartlyStale {
            error.add_help(format!(
                "{} applies what is still current",
                only_command(self.summary, &now.live)
            ));
        }
        Err(Error::Stale(errors))
    }
}

impl Source for Claimed<'_> {
    fn name(&self) -> String {
        self.summary.id.clone()
    }

    fn command(&self) -> String {
        match &self.rest {
            Some(rest) if rest.status == PlanStatus::PartlyStale => {
                only_command(self.summary, &rest.live)
            }
            _ => apply_command(self.summary),
        }
    }

    fn is_open(&self) -> bool {
        let is_stale = |it: &Stored| matches!(it.status, PlanStatus::Stale(_));
        !self.rest.as_ref().is_some_and(is_stale)
    }

    fn current(&self, _: &Context, saved: &SavedPlanData, part: &PlanPart) -> Plan {
        let mut plan = part.plan.clone();
        plan.reads.extend(saved.plan.reads.clone());
        plan
    }

    fn approved(&self) -> GrantedApprovals {
        let unknown = self.store.unknown_author(self.summary);
        self.summary.approved(&self.approvals, unknown)
    }

    fn add_to(&self, terms: &mut ApplyOptions) {
        terms.stored = self.claim.txn.clone().map(|txn| (self.name(), txn));
        terms
            .approvals
            .extend(self.approvals.iter().map(|(approval, _)| approval.clone()));
    }

    fn mark(
        &mut self,
        context: &Context,
        _: &State,
        saved: &SavedPlanData,
        outcome: &Outcome,
    ) -> Result<usize, Error> {
        // If this fails the claim has to stay: it names the transaction that made the changes.
        self.has_ended = true;
        let ending = match &outcome.left {
            _ if !is_whole(saved, outcome) || outcome.error.is_some() => ClaimEnding::Partial,
            Some(_) => ClaimEnding::LeavesWork,
            None => ClaimEnding::Finished,
        };
        let progress = context.wait(self.store.locker.end_claim(
            &self.summary.id,
            &self.claim,
            &outcome.done,
            ending,
        ))?;
        let left = self
            .summary
            .counted()
            .filter(|addr| !progress.applied.contains_key(*addr))
            .count();
        if left == 0 {
            self.store.end_reservations(context, self.summary);
        } else {
            // It serves only the advice, and the next apply checks for itself.
            let status = self.store.locker.plan_status(self.summary);
            self.rest = context.wait(status).ok();
        }
        self.needs_closing =
            left == 0 && progress.finished.is_none() && !self.summary.ends_with(&progress);
        Ok(left)
    }
}
