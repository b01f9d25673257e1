//! Plans changes to the policies, checks a plan against them, and enforces their approvals.
//!
//! `plan.rs` and `saved.rs` call this before they keep or apply a plan. The policies in force are
//! those in the state, so a plan can't weaken the rules that check it. A policy that is only
//! declared can refuse a plan too. A job that may have skipped a commit is also checked by the
//! rules that a queue would have recorded. An apply needs [`ApplyOptions`], and gets them only from
//! [`PolicyResults::admit`].
//!
//! Read next: `actors/graph/policy.rs` evaluates the rules, also during the apply.

use super::Run;
use crate::context::Context;
use crate::document::{Verdict, text_of};
use crate::error::Error;
use crate::validate::rule_warnings;
use pravo_actors::{ApplyOptions, PolicyChecker, Session, TrialPlan, codes};
use pravo_model::policy::{Demand, GrantedApprovals, Policies, PolicyChange, Role, Rule};
use pravo_model::{Address, Diagnostic, Event};
use pravo_plan::{Change, Plan};
use std::path::PathBuf;
use std::sync::Arc;

/// Rules, each with its name for messages.
pub(crate) type NamedRules = Vec<(String, Rule)>;

/// The findings of the policies about one plan.
#[derive(Default)]
pub(crate) struct PolicyResults {
    /// Checks the rules again during the apply, as unknown values become known.
    checker: Option<PolicyChecker>,
    satisfied: usize,
    refusals: Vec<Diagnostic>,
    demand: Option<Demand>,
}

impl Run {
    /// Checks a plan against the recorded and the given rules, and emits their warnings and counts.
    /// The `earlier` changes of the same command count as a part of it.
    ///
    /// # Errors
    /// Fails only if the policies can't be read. A refusal is a part of the results.
    pub(crate) fn judge(
        &self,
        plan: &Plan,
        earlier: &[Change],
        given: &NamedRules,
    ) -> Result<PolicyResults, Error> {
        if !plan.has_rules_to_check() && plan.policies.is_empty() {
            return Ok(PolicyResults::default());
        }
        let recorded = self.recorded_policies()?;

        // Changing a policy may need an admin. Without keys there is none, and it could never
        // change.
        let for_policy_changes = plan.own_demand(&recorded).filter(|_| self.seal.is_some());

        let rules = self.rules_for(plan, &recorded, given);
        let declared = self.declared_rules(plan, &rules);
        if rules.is_empty() && declared.is_empty() {
            return Ok(PolicyResults {
                demand: for_policy_changes,
                ..PolicyResults::default()
            });
        }

        let has_skipped_rules = self.skipped_rules().iter().any(|it| rules.contains(it));
        let checker = self.session().policy_checker(plan, earlier, rules);
        let checker = checker.with_declared(declared);
        let mut result = checker.verdict();
        if let Some(last) = result.refusals.last_mut()
            && has_skipped_rules
        {
            last.add_help(
                "if the policy was not in force at the commit before this one, run the job of that \
                 commit first",
            );
        }
        for warning in &result.warnings {
            self.context.warn(warning);
        }
        if result.satisfied + result.refusals.len() > 0 {
            self.context.emit(&Event::PoliciesChecked {
                satisfied: result.satisfied,
                refused: result.refusals.len(),
            });
        }

        let mut demands = Vec::from_iter(for_policy_changes);
        if !plan.writes_nothing() {
            demands.extend(result.demands);
        }
        Ok(PolicyResults {
            checker: Some(checker),
            satisfied: result.satisfied,
            refusals: result.refusals,
            demand: Demand::strongest(demands),
        })
    }

    /// Returns the recorded rules that have checked a plan.
    ///
    /// # Errors
    /// Fails if the policies can't be read.
    pub(crate) fn rules_in_force(&self, plan: &Plan) -> Result<NamedRules, Error> {
        if !plan.has_rules_to_check() {
            return Ok(NamedRules::new());
        }
        Ok(self.recorded_rules(plan, &self.recorded_policies()?))
    }

    fn recorded_rules(&self, plan: &Plan, recorded: &Policies) -> NamedRules {
        let mut rules = plan.rules_to_check(recorded);
        rules.retain(|(_, rule)| !self.rules_not_yet_in_force.contains(rule));
        rules
    }

    /// Returns all rules that check a plan, each once.
    fn rules_for(&self, plan: &Plan, recorded: &Policies, given: &NamedRules) -> NamedRules {
        let mut rules = self.recorded_rules(plan, recorded);
        if !plan.has_rules_to_check() {
            return rules;
        }

        for named in given {
            if !rules.contains(named) {
                rules.push(named.clone());
            }
        }
        for (name, rule) in self.skipped_rules() {
            if rules.iter().all(|(_, other)| *other != rule) {
                rules.push((name, rule));
            }
        }
        rules
    }

    /// Returns the declared rules that check a plan, without those that are `in_force` already.
    fn declared_rules(&self, plan: &Plan, in_force: &NamedRules) -> NamedRules {
        let declared = self.session().rules().iter();
        declared
            .filter(|_| plan.has_rules_to_check())
            .filter(|(_, rule)| in_force.iter().all(|(_, other)| other != *rule))
            .map(|(address, rule)| (address.to_string(), rule.clone()))
            .collect()
    }

    /// Returns the rules that the skipped commits declare. If those were not read, the declared
    /// rules stand in for them in a job with `-sequence`.
    fn skipped_rules(&self) -> NamedRules {
        let Some(skipped) = self.session().skipped() else {
            return NamedRules::new();
        };

        let mut rules = skipped.rules.clone();
        if !skipped.is_complete() && self.locker.holder().sequence.is_some() {
            for (address, rule) in self.session().rules() {
                let name = format!("{address}, which a skipped commit may have added,");
                rules.push((name, rule.clone()));
            }
        }
        rules
    }

    /// Returns the approvals that count when this caller applies a plan that has `of_plan`.
    ///
    /// # Errors
    /// Fails if the caller may only read.
    pub(crate) fn approvals_of_caller(
        &self,
        of_plan: GrantedApprovals,
    ) -> Result<GrantedApprovals, Error> {
        let Some(seal) = &self.seal else {
            return Ok(GrantedApprovals::Unsealed);
        };
        if seal.acting_as(Role::Writer)?.role == Role::Admin {
            return Ok(GrantedApprovals::Admin);
        }
        Ok(of_plan)
    }

    /// Makes a plan that also brings the recorded policies up to the declared ones. A destroy and a
    /// partial plan leave them as they are, and a branch changes only those that it edits.
    pub(crate) fn plan_with_policies(&self, given: &NamedRules) -> Result<Plan, Error> {
        let mut plan = self.plan_resources(given)?;

        self.read_beside_plan(&plan)?;

        let mut recorded = Policies::new();
        if !plan.is_destroy() && (plan.seen.scope.is_whole() || self.session().branch().is_some()) {
            recorded = self.recorded_policies()?;
            plan = self.with_policy_changes(plan, &recorded)?;
        }

        let edits = self.session().branch().and_then(|it| it.edits_of(&plan));
        let name = edits.as_ref().map(|it| it.branch.name.clone());
        plan.header.branch = name.or_else(|| self.context.given_branch());
        plan.branch = edits.map(Arc::new);
        if let Some(open) = self.session().open_branches() {
            open.note_undone_work(&mut plan);
        }

        self.name_authors_of_removed_work(&mut plan, &recorded)?;
        Ok(plan)
    }

    /// Makes the plan of the resources. Planning writes moves and imports, so if a rule or a
    /// skipped commit could refuse the plan, a trial that writes nothing comes first.
    fn plan_resources(&self, given: &NamedRules) -> Result<Plan, Error> {
        if !self.session().may_move_or_import() {
            return self.call(Session::plan);
        }

        // These are not kept, since a plan is checked by the policies as they are after it is made.
        let recorded = self.read_policies()?;
        let has_rules =
            !(recorded.is_empty() && given.is_empty() && self.session().rules().is_empty());
        if !has_rules && self.session().skipped().is_none() {
            return self.call(Session::plan);
        }

        let plan = match self.call(Session::trial_plan)? {
            TrialPlan::Final(plan) => return Ok(plan),
            TrialPlan::Unwritten(plan) => plan,
        };

        let rules = self.rules_for(&plan, &recorded, given);
        let declared = self.declared_rules(&plan, &rules);
        let checker = self.session().policy_checker(&plan, &[], rules);
        if checker
            .with_declared(declared)
            .verdict()
            .refusals
            .is_empty()
        {
            return self.call(Session::plan);
        }

        // The caller shows the trial, and has to find it refused by the same rules.
        self.policies.replace(Some(recorded));
        Ok(plan)
    }

    fn with_policy_changes(&self, mut plan: Plan, recorded: &Policies) -> Result<Plan, Error> {
        // A policy that seems removed may be in a part of the specification that is not decided
        // yet.
        let is_undecided = |address: &Address| {
            plan.postponed
                .undecided
                .iter()
                .any(|path| path.is_empty() || address.is_in(path))
        };

        let mut policies = PolicyChange::between(recorded, self.session().rules());
        policies.retain(|change| change.after.is_some() || !is_undecided(&change.addr));
        if let Some(branch) = self.session().branch() {
            branch.select_policies(&mut policies)?;
        }

        for change in &policies {
            if let Some(rule) = &change.after {
                plan.warnings.extend(rule_warnings(&change.addr, rule));
            }
        }
        Ok(Plan { policies, ..plan })
    }

    /// Looks up who made the resources and policies that the plan removes.
    fn name_authors_of_removed_work(
        &self,
        plan: &mut Plan,
        recorded: &Policies,
    ) -> Result<(), Error> {
        let transactions = plan.removed_work(recorded);
        if transactions.is_empty() {
            return Ok(());
        }

        let state = self.locker.state();
        let authors = self
            .context
            .wait(async { Ok::<_, Error>(state.authors(transactions).await) })?;

        let member = self
            .seal
            .as_ref()
            .and_then(|seal| seal.acting_as(Role::Reader).ok());
        let key_name = member.as_ref().map(|it| it.name.as_str());
        let caller = self.locker.holder().author(key_name);

        plan.note_authors(recorded, &authors, caller, self.context.now());
        Ok(())
    }

    /// Reads the stored plans, which a plan with changes is compared with, together with the
    /// policies that check it.
    fn read_beside_plan(&self, plan: &Plan) -> Result<(), Error> {
        if !plan.changes.iter().any(Change::needs_consent) {
            return Ok(());
        }

        let state = self.locker.state();
        let (policies, catalog) = self.context.wait(async {
            let (policies, catalog) = tokio::join!(state.policies(), state.plan_catalog());
            policies.map(|it| (it, catalog))
        })?;
        self.policies.replace(Some(policies));
        self.plan_catalog.replace(catalog.ok());
        Ok(())
    }

    /// Returns the recorded policies, which are read at the first call.
    fn recorded_policies(&self) -> Result<Policies, Error> {
        if self.policies.borrow().is_none() {
            self.reload_policies()?;
        }
        Ok(self.policies.borrow().clone().unwrap_or_default())
    }

    /// Reads the recorded policies again. Returns true if they differ from those read before.
    pub(crate) fn reload_policies(&self) -> Result<bool, Error> {
        let now = self.read_policies()?;
        let before = self.policies.replace(Some(now.clone()));
        Ok(before != Some(now))
    }

    fn read_policies(&self) -> Result<Policies, Error> {
        self.context.wait(self.locker.state().policies())
    }
}

impl PolicyResults {
    /// Returns the options of an apply that has these approvals.
    ///
    /// # Errors
    /// Returns the refusals, or an error about missing approvals.
    pub(crate) fn admit(self, approved: GrantedApprovals) -> Result<ApplyOptions, Error> {
        self.fail_if_refused()?;

        if let Some(lack) = self.demand.and_then(|demand| approved.lack(&demand)) {
            let error = Diagnostic::error(lack).with_code(codes::MISSING_APPROVALS);
            return Err(Error::MissingApprovals(vec![error]));
        }

        let mut options = ApplyOptions::default();
        if let Some(mut checker) = self.checker {
            checker.approved = approved;
            options.checker = Some(Arc::new(checker));
        }
        Ok(options)
    }

    pub(crate) fn fail_if_refused(&self) -> Result<(), Error> {
        if self.refusals.is_empty() {
            Ok(())
        } else {
            Err(Error::Refused(self.refusals.clone()))
        }
    }

    pub(crate) fn verdict(&self) -> Verdict {
        Verdict {
            satisfied: self.satisfied,
            refusals: self.refusals.iter().map(text_of).collect(),
            approvals_needed: self.demand.clone(),
        }
    }
}

/// Loads the rules of `--policy`.
pub(crate) fn load_given(context: &Context, paths: &[PathBuf]) -> Result<NamedRules, Error> {
    let mut all = NamedRules::new();
    for path in paths {
        let flag = format!("--policy {}", path.display());
        let given = context.root.join(path);
        context
            .files()
            .file_type(&given)
            .map_err(|error| format!("{flag}: {error}"))?;

        // A pipe of the shell has no real path.
        let absolute = given.canonicalize().unwrap_or(given);

        let rules = match pravo_spec::load_rules(&absolute, path, context.load_options()) {
            Ok(rules) => rules,
            Err(mut errors) => {
                for error in &mut errors.0 {
                    error.add_subject(&flag);
                }
                return Err(errors.into());
            }
        };

        for (address, rule) in rules {
            all.push((format!("{address} of {}", path.display()), rule));
        }
    }
    Ok(all)
}
