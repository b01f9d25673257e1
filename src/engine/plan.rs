//! Makes a plan, checks it against the policies, and applies it.
//!
//! Every front end plans through [`Project::plan`]. The [`Planned`] that it returns keeps its
//! [`Run`] alive, so that an apply can use the same actors.
//!
//! No plan is saved, stored or applied before the policies have let it pass. If the caller may have
//! waited in between, the policies are read again.
//!
//! Read next: `plan/rounds.rs` plans and applies in one command, `run.rs` starts the actors,
//! `plan/keep.rs` saves a plan, and `saved.rs` applies it later.

mod keep;
mod options;
mod rounds;
mod successor;

pub use keep::SaveOptions;
pub(crate) use options::FAMILY_TIMEOUT;
pub use options::{PlanOptions, Purpose};
pub(crate) use rounds::{EarlierRounds, MAX_ROUNDS, rest_is_cancelled, while_provider_catches_up};
pub(crate) use successor::has_finished_job;

use crate::applied::Applied;
use crate::context::{Context, ContextGuard};
use crate::document::{PlanDocument, text_of};
use crate::error::Error;
use crate::project::Project;
use crate::retry::{self, AttemptScope};
use crate::run::Run;
use crate::run::policies::{self, NamedRules};
use crate::{search, stored};
use pravo_actors::branch::refuse_undoing_branches;
use pravo_actors::{ApplyOptions, Options};
use pravo_model::policy::GrantedApprovals;
use pravo_model::{Diagnostic, Event};
use pravo_plan::saved::SavedPlanData;
use pravo_plan::{Change, Plan};
use pravo_render::text::misnamed_warning;
use pravo_team::TrunkOptions;
use rounds::{NextRound, Round};
use serde_json::Value;
use std::sync::Arc;

impl Project {
    /// Makes a plan. The policies are enforced when it is checked, saved, stored or applied.
    ///
    /// # Errors
    /// Fails if the specification is wrong, or if a provider or the state fails.
    pub fn plan(&self, options: &PlanOptions) -> Result<Planned, Error> {
        // An unattended apply may do only a part and plan again. This returns a single plan, so it
        // turns that off.
        let options = PlanOptions {
            unattended: false,
            ..options.clone()
        };
        self.for_one_command()
            .plan_after(&options, EarlierRounds::default())
    }

    /// Makes a plan that does not repeat the changes that the command has made.
    pub(crate) fn plan_after(
        &self,
        options: &PlanOptions,
        earlier: EarlierRounds,
    ) -> Result<Planned, Error> {
        options.check()?;
        let context = Context::begin_job(self, options.sequence)
            .since(earlier.began)
            .with_snapshots(&earlier.snapshots)
            .with_inputs_of(earlier.limit.as_deref());
        let mut planned = Planned::make_after(context, options, earlier)?;
        if self.other_roots.is_none() {
            let warnings = search::warnings_about_readers(self, &planned);
            planned.document.saved.plan.warnings.extend(warnings);
        }
        planned.emit_warnings();
        planned.find_overlaps();

        // Nothing says when this caller will come back, or that it will ask for a check.
        if options.purpose == Purpose::Any {
            planned.emit_overlaps();
            planned.pause();
        }
        Ok(planned)
    }
}

/// A plan that was just made. It holds no lock.
pub struct Planned {
    document: PlanDocument,
    options: PlanOptions,
    /// The rules of [`PlanOptions::policies`], and those that have checked the earlier rounds.
    given_rules: NamedRules,
    pub(crate) earlier: EarlierRounds,
    stage: PolicyStage,
    /// True if any time may have passed since the plan was made.
    has_paused: bool,
    has_emitted_overlaps: bool,
    /// True if the caller makes further rounds until no work is left.
    may_go_on: bool,
    // Fields are dropped in their order, and the run has to end before its context does.
    pub(crate) run: Run,
    pub(crate) context: ContextGuard,
}

/// Says how far a plan has come through the policies.
#[derive(Debug, Default)]
enum PolicyStage {
    #[default]
    Unchecked,
    /// No policy refuses the plan, so it may be saved. It may still lack approvals.
    Passed,
    /// The caller may apply it, with these options.
    Admitted(ApplyOptions),
}

impl Planned {
    /// Makes the plan, without emitting its own warnings.
    pub(crate) fn make(context: ContextGuard, options: &PlanOptions) -> Result<Self, Error> {
        Self::make_after(context, options, EarlierRounds::default())
    }

    fn make_after(
        context: ContextGuard,
        options: &PlanOptions,
        earlier: EarlierRounds,
    ) -> Result<Self, Error> {
        context.storage.watch_outages(&options.cancel);
        context.start_collecting_warnings();
        let mut given_rules = policies::load_given(&context, &options.policies)?;
        given_rules.extend_from_slice(&earlier.rules);

        let (run, document) = start_and_plan(&context, options, &earlier, &given_rules)?;
        let mut planned = Self {
            document,
            options: options.clone(),
            given_rules,
            earlier,
            stage: PolicyStage::Unchecked,
            has_paused: false,
            has_emitted_overlaps: false,
            may_go_on: false,
            run,
            context,
        };
        planned.keep_collected_warnings();
        Ok(planned)
    }

    /// Checks the plan against the policies. Returns the number of approvals that it needs. Either
    /// way, the verdict is in [`Planned::as_document`] afterwards.
    ///
    /// # Errors
    /// Returns [`Error::Refused`] if a policy refuses the plan.
    pub fn check(&mut self) -> Result<usize, Error> {
        if matches!(self.stage, PolicyStage::Unchecked) {
            self.judge()?.fail_if_refused()?;
            self.stage = PolicyStage::Passed;
        }

        let needed = self.document.verdict.approvals_needed.as_ref();
        Ok(needed.map_or(0, |demand| demand.min))
    }

    /// Checks that you may apply the plan now, without any approval. [`Planned::apply`] does this
    /// too; call it first so that nobody is asked to confirm a plan in vain.
    ///
    /// # Errors
    /// Returns [`Error::Refused`] or [`Error::MissingApprovals`] if you may not.
    pub fn check_apply(&mut self) -> Result<(), Error> {
        self.run.refuse_copy()?;
        self.run.check_commands(self.document.plan())?;
        if !self.options.allow_older {
            refuse_undoing_branches(self.document.plan())?;
        }

        // An earlier permission must not outlast a refusal.
        self.stage = PolicyStage::Unchecked;
        self.stage = PolicyStage::Admitted(self.admit()?);
        if self.options.purpose == Purpose::Confirm && self.document.needs_consent() {
            self.run.tell_of_tfstate()?;
        }
        Ok(())
    }

    /// Prepares for a wait of any length. It ends the provider processes, whose credentials may
    /// expire, and makes the apply read the policies again. A plan for [`Purpose::Any`] starts
    /// paused.
    pub fn pause(&mut self) {
        self.has_paused = true;
        self.run.close_plugins();
    }

    /// Applies the plan if the policies allow it.
    ///
    /// # Errors
    /// Returns [`Error::Incomplete`] if the apply began and failed. Otherwise nothing was changed.
    pub fn apply(self) -> Result<Applied, Error> {
        Applied::default().followed_by(self.apply_round().map(|round| round.applied))
    }

    fn apply_round(mut self) -> Result<Round, Error> {
        if !self.options.allowed_purpose().can_be_applied() {
            return Err(Error::failed(
                "a read-only plan cannot be applied directly; save it, and apply the file",
            ));
        }

        // So far Terraform's state was only read into memory. What an apply recorded there would be
        // lost.
        if self.run.is_temporary {
            self.take_over_and_plan_again(Purpose::Apply)?;
        }

        // While the person was reading the plan, another root may have changed an output that it
        // uses, or an admin may have added a policy.
        if self.has_paused {
            self.context.check_outputs(&self.run.location, false)?;
        }

        let has_new_policies = self.has_paused && self.run.reload_policies()?;
        let admitted = match std::mem::take(&mut self.stage) {
            PolicyStage::Admitted(admitted) if !has_new_policies => admitted,
            _ => self.admit()?,
        };

        // The old records need not stay in memory.
        self.run.baseline = Default::default();

        let plan = self.document.saved.plan;
        self.context.emit(&Event::ApplyStarting {
            is_empty: plan.is_empty(),
            saved: None,
        });
        let expected = Applied::expected(&plan);
        let open = (!plan.postponed.open.is_empty()).then(|| plan.postponed.open.join("; "));

        // Only a further round needs the changes, which the apply takes.
        let mut earlier = self.earlier;
        let mut changes = Vec::new();
        if self.options.may_have_rounds() || plan.postponed.may_need_round() {
            changes.extend(plan.changes.iter().filter(|it| it.needs_consent()).cloned());
        }
        let rules = self.run.rules_in_force(&plan)?;

        let waiting = plan.postponed.waiting.clone();
        earlier.split.clone_from(&plan.postponed.split);
        let added_rules = Vec::from_iter(plan.policies.iter().filter_map(|it| it.after.clone()));
        let begun = self.run.begin_apply(&plan);
        let outcome = begun.map(|it| (self.run.apply(&it, admitted, plan), it));
        drop(self.run);
        let failed = |error: Error| {
            if self.options.cancel.is_cancelled() {
                successor::note_failure(&self.context, &self.options, &error);
            }
            error
        };
        let (outcome, writes) = match outcome.map_err(failed)? {
            (Ok(outcome), writes) => (outcome, writes),
            (Err(error), writes) => return writes.finish(Err(failed(error))),
        };

        Arc::make_mut(&mut earlier.work).add(&changes, &outcome);
        changes.retain(|change| outcome.done.contains_key(&change.address));
        if !changes.is_empty() {
            earlier.rules.extend(rules);
        }
        earlier.changes.extend(changes);
        earlier.added_rules.extend(added_rules);
        earlier.began = Some(self.context.began);

        let next = match outcome.left.clone() {
            _ if outcome.plans_again => NextRound::PlanAfterWait,
            Some(left) => {
                Arc::make_mut(&mut earlier.work).waited.extend(waiting);
                NextRound::PlanOfRest(open.unwrap_or(left))
            }
            None => NextRound::Nothing,
        };
        Ok(Round {
            applied: writes.finish_apply(expected.finish(outcome), self.options.lock_timeout)?,
            next,
            work: earlier,
        })
    }

    /// Returns true if the plan changes a resource, an output or a policy.
    pub fn has_changes(&self) -> bool {
        self.document.has_changes()
    }

    /// Returns the plan as the JSON of `pravo plan --json --redact`.
    pub fn document(&self) -> Value {
        self.document.to_json()
    }

    /// Returns the same JSON with its sensitive values.
    pub fn document_with_secrets(&self) -> Value {
        self.document.to_json_with_secrets()
    }

    /// Returns the plan with all that has been said about it so far, to inspect or to render.
    pub fn as_document(&self) -> &PlanDocument {
        &self.document
    }

    /// Like [`Planned::as_document`], and ends the provider processes.
    pub fn into_document(self) -> PlanDocument {
        self.document
    }

    /// Runs the policies, and adds their verdict and their warnings to the document.
    fn judge(&mut self) -> Result<policies::PolicyResults, Error> {
        self.emit_overlaps();

        self.context.start_collecting_warnings();
        let plan = self.document.plan();
        let judgement = self
            .run
            .judge(plan, &self.earlier.changes, &self.given_rules)?;
        self.keep_collected_warnings();

        self.document.verdict = judgement.verdict();
        self.document.saved.satisfied_policies = self.document.verdict.satisfied;
        Ok(judgement)
    }

    fn admit(&mut self) -> Result<ApplyOptions, Error> {
        // The preview of one of many roots leaves this to the plan of its apply.
        let is_preview = self.options.read_only && self.context.is_one_of_many_roots();
        if !self.may_go_on && !is_preview {
            self.refuse_split()?;
        }

        let approved = self.run.approvals_of_caller(GrantedApprovals::Unstored)?;
        self.judge()?.admit(approved)
    }

    /// Fails if the plan is right only when the same command applies its next round too.
    fn refuse_split(&self) -> Result<(), Error> {
        let split = &self.document.plan().postponed.split;
        if split.is_empty() {
            return Ok(());
        }

        let error = Diagnostic::error(format!(
            "one command has to apply this plan and the next: {}",
            split.join("; ")
        ));
        let help = format!("run {} without a saved plan", self.context.command("apply"));
        Err(Error::Failed(vec![error.with_help(help)]))
    }

    fn emit_warnings(&self) {
        self.context.emit(&Event::PlanMade);
        for warning in &self.document.plan().warnings {
            self.context.warn(warning);
        }
    }

    fn keep_collected_warnings(&mut self) {
        for warning in self.context.stop_collecting_warnings() {
            let text = self.options.rewritten(text_of(&warning));
            self.document.saved.notices.push(text);
        }
    }

    fn find_overlaps(&mut self) {
        self.document.overlaps = stored::overlaps(
            &self.context,
            &self.run.locker,
            &self.run.baseline,
            self.run.plan_catalog.take(),
            &self.document,
        );
    }

    /// These warnings wait for the check, so that a terminal shows them below a long plan.
    fn emit_overlaps(&mut self) {
        if self.has_emitted_overlaps {
            return;
        }
        self.has_emitted_overlaps = true;
        for warning in &self.document.overlaps {
            self.context.report(warning.clone());
        }
    }

    /// Takes over the state of a Terraform folder, and makes sure that the plan is the same there.
    fn take_over_and_plan_again(&mut self, purpose: Purpose) -> Result<(), Error> {
        self.run.end();

        let options = PlanOptions {
            purpose,
            ..self.options.clone()
        };
        self.context.start_collecting_warnings();
        let (run, again) =
            start_and_plan(&self.context, &options, &self.earlier, &self.given_rules)?;

        // Terraform may have applied since the plan was shown. The person has not agreed to
        // whatever follows from that.
        if !have_same_effects(again.plan(), self.document.plan()) {
            return Err(Error::stale(format!(
                "the plan has changed since it was shown; run {} again",
                self.context.command("apply")
            )));
        }

        self.run = run;
        self.document = again;
        self.stage = PolicyStage::Unchecked;
        self.keep_collected_warnings();
        Ok(())
    }
}

/// Starts the actors, and lets them make the plan.
fn start_and_plan(
    context: &Context,
    options: &PlanOptions,
    earlier: &EarlierRounds,
    given_rules: &NamedRules,
) -> Result<(Run, PlanDocument), Error> {
    let (timeout, cancel) = (options.lock_timeout, &options.cancel);
    let attempt = |time_left| {
        let trunk = options.trunk(context).map(|trunk| TrunkOptions {
            first_plan: Arc::clone(&earlier.first_plan),
            ..trunk
        });
        let session = Options {
            trunk,
            earlier: Arc::clone(&earlier.work),
            limit: earlier.limit.clone(),
            ..options.for_session(context, time_left)
        };

        let mut run = Run::start_from(context, options.branch_part(), session, cancel)
            .inspect_err(|error| context.announce_wait(error, time_left))?;
        run.rules_not_yet_in_force.clone_from(&earlier.added_rules);
        let plan = run.plan_with_policies(given_rules)?;
        Ok((run, plan))
    };
    let made = while_provider_catches_up(context, cancel, || {
        retry::within(timeout, cancel, AttemptScope::OneStep, attempt)
    });
    let (run, mut plan) =
        made.inspect_err(|error| successor::note_failure(context, options, error))?;
    if options.allowed_purpose().can_be_saved() {
        plan.equal_tfstate = run.equal_tfstate()?;
    }
    if !options.destroy && plan.changes.iter().any(Change::destroys) {
        plan.warnings.extend(context.warnings_of_missing_types());
    }
    plan.warnings = plan
        .warnings
        .into_iter()
        .map(|it| options.rewritten(it))
        .collect();

    let mut document = PlanDocument::new(SavedPlanData::new(plan, run.inputs.clone()));
    context.keep_outputs_read(&mut document.saved.inputs);
    document.saved.before_drift = run.objects_before_drift(document.plan())?;
    let misnamed = pravo_spec::misnamed(context.files(), &context.root).unwrap_or_default();
    document.saved.notices = misnamed.iter().map(|it| misnamed_warning(it)).collect();
    document.lists_skipped = options.include_skipped;
    Ok((run, document))
}

fn have_same_effects<'a>(one: &'a Plan, other: &'a Plan) -> bool {
    let effect = |it: &'a Change| (&it.address, it.action, &it.before, &it.after);
    let effects = |plan: &'a Plan| plan.changes.iter().filter(|it| it.is_change()).map(effect);
    effects(one).eq(effects(other))
}
