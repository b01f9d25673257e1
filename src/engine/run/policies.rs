//! Plans changes to the policies, checks a plan against them, and enforces their approvals.

use super::Run;
use crate::context::Context;
use crate::error::Error;
use pravo_actors::{ApplyOptions, PolicyChecker, Session};
use pravo_plan::Plan;
use pravo_state::policy::{Approved, Demand, Policies, PolicyChange, Role, Rule};
use pravo_state::{Address, Diagnostic, Event};
use std::path::PathBuf;
use std::sync::Arc;

/// Rules, each with its name for messages.
pub(crate) type Named = Vec<(String, Rule)>;

/// Returns a warning for each part of a declared rule that looks odd.
pub(crate) fn doubts(address: &Address, rule: &Rule) -> Vec<String> {
    let mistakes = pravo_spec::rule_mistakes(&rule.source).into_iter();
    mistakes
        .map(|mistake| format!("{address}.rule: {mistake}"))
        .collect()
}

/// Loads the rules of `--policy`.
pub(crate) fn given(context: &Context, paths: &[PathBuf]) -> Result<Named, Error> {
    let mut all = Named::new();
    for path in paths {
        let shown = path.display();
        let whole = context
            .root
            .join(path)
            .canonicalize()
            .map_err(|error| format!("--policy {shown}: {error}"))?;
        let rules = pravo_spec::load_rules(&whole, path, context.load_options()).map_err(
            |mut errors| {
                errors
                    .0
                    .iter_mut()
                    .for_each(|error| error.add_subject(&format!("--policy {shown}")));
                errors
            },
        )?;
        all.extend(
            rules
                .into_iter()
                .map(|(address, rule)| (format!("{address} of {shown}"), rule)),
        );
    }
    Ok(all)
}

impl Run {
    /// Returns the recorded policies. They are read once, after the plan is made.
    fn policies(&self, context: &Context) -> Result<Policies, Error> {
        if self.policies.borrow().is_none() {
            self.have_policies_changed(context)?;
        }
        Ok(self.policies.borrow().clone().unwrap_or_default())
    }

    /// Reads the recorded policies again. Returns true if they differ from those read before.
    pub(crate) fn have_policies_changed(&self, context: &Context) -> Result<bool, Error> {
        let now = Some(context.wait(self.locker.state().policies())?);
        Ok(self.policies.replace(now.clone()) != now)
    }

    /// Makes a plan that writes its moves and imports only if no rule refuses it.
    fn plan_unless_refused(&self, context: &Context, given: &Named) -> Result<Plan, Error> {
        let session = self.session();
        if !session.may_move_or_import() {
            return self.call(Session::plan);
        }
        let recorded = self.policies(context)?;
        self.policies.take();
        if recorded.is_empty() && given.is_empty() {
            return self.call(Session::plan);
        }
        let plan = self.call(Session::trial_plan)?;
        if !plan.is_trial {
            return Ok(plan);
        }
        let mut rules = plan.rules_to_check(&recorded);
        rules.extend(given.iter().filter(|_| plan.has_rules_to_check()).cloned());
        if session
            .policy_checker(&plan, rules)
            .verdict()
            .refusals
            .is_empty()
        {
            return self.call(Session::plan);
        }
        // The caller checks it again, against the same rules.
        self.policies.replace(Some(recorded));
        Ok(plan)
    }

    /// Makes a plan that also brings the recorded policies up to the declared ones. A destroy
    /// and a partial plan leave them as they are.
    pub(crate) fn plan_with_policies(
        &self,
        context: &Context,
        given: &Named,
    ) -> Result<Plan, Error> {
        let mut plan = self.plan_unless_refused(context, given)?;
        let mut recorded = Policies::new();
        if !plan.is_destroy() && plan.left_out.is_empty() {
            recorded = self.policies(context)?;
            plan.policies = PolicyChange::between(&recorded, self.session().rules());
            // A policy may be in an open container.
            let may_return = |address: &Address| {
                let mut places = plan.undecided.iter();
                places.any(|path| path.is_empty() || address.is_in(path))
            };
            plan.policies
                .retain(|change| change.after.is_some() || !may_return(&change.addr));
            for change in &plan.policies {
                let doubts = change
                    .after
                    .iter()
                    .flat_map(|new| doubts(&change.addr, new));
                plan.warnings.extend(doubts);
            }
        }
        let removed = plan.removed_work(&recorded);
        if !removed.is_empty() {
            let seal = self.seal.as_ref();
            let member = seal.and_then(|seal| seal.acting_as(Role::Reader).ok());
            let key_name = member.as_ref().map(|member| member.name.as_str());
            let (state, actor) = (self.locker.state(), self.locker.holder().author(key_name));
            let authors = context.wait(async { Ok::<_, Error>(state.authors(removed).await) })?;
            plan.note_authors(&recorded, &authors, actor, context.now());
        }
        Ok(plan)
    }

    /// Checks a plan against the recorded and the given rules, and emits the counts. Returns the
    /// approvals that it needs.
    ///
    /// # Errors
    /// Returns the refusals.
    pub(crate) fn check(
        &self,
        context: &Context,
        plan: &Plan,
        given: &Named,
    ) -> Result<(Option<PolicyChecker>, Option<Demand>), Error> {
        if !plan.has_rules_to_check() && plan.policies.is_empty() {
            return Ok((None, None));
        }
        let recorded = self.policies(context)?;
        // Without keys there is no admin, and a policy could never be changed.
        let own = plan.own_demand(&recorded).filter(|_| self.seal.is_some());
        let mut demands = Vec::from_iter(own);
        let mut rules = plan.rules_to_check(&recorded);
        if plan.has_rules_to_check() {
            rules.extend_from_slice(given);
        }
        let checker = (!rules.is_empty()).then(|| self.session().policy_checker(plan, rules));
        if let Some(verdict) = checker.as_ref().map(PolicyChecker::verdict) {
            verdict
                .warnings
                .iter()
                .for_each(|warning| context.warn(warning));
            let (satisfied, refused) = (verdict.satisfied, verdict.refusals.len());
            context.emit(&Event::PoliciesChecked { satisfied, refused });
            if refused > 0 {
                return Err(Error::Refused(verdict.refusals));
            }
            if !plan.writes_nothing() {
                demands.extend(verdict.demands);
            }
        }
        Ok((checker, Demand::strongest(demands)))
    }

    /// Enforces the policies before an apply that has these approvals.
    ///
    /// # Errors
    /// Returns the refusals, or an error about missing approvals.
    pub(crate) fn enforce(
        &self,
        context: &Context,
        plan: &Plan,
        given: &Named,
        approved: Approved,
    ) -> Result<ApplyOptions, Error> {
        let approved = match &self.seal {
            None => Approved::Unsealed,
            Some(seal) if seal.acting_as(Role::Writer)?.role == Role::Admin => Approved::Admin,
            Some(_) => approved,
        };
        let (mut checker, demand) = self.check(context, plan, given)?;
        if let Some(lack) = demand.and_then(|demand| approved.lack(&demand)) {
            let error = Diagnostic::error(lack).with_code(pravo_actors::codes::MISSING_APPROVALS);
            return Err(Error::MissingApprovals(vec![error]));
        }
        if let Some(checker) = &mut checker {
            checker.approved = approved;
        }
        Ok(ApplyOptions {
            checker: checker.map(Arc::new),
            ..ApplyOptions::default()
        })
    }
}
