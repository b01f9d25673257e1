//! `pravo apply`, `destroy` and `refresh`: plan, show, ask, apply.
//!
//! `command.rs` calls [`run`] or [`destroy`]. The library waits for locks, plans again and enforces
//! the policies. This file adds the person: without `-auto-approve` or a saved plan, no change is
//! made unless somebody has seen that very plan and typed `yes`.
//!
//! Read next: `Project::plan_and_apply` in `src/engine/plan.rs`, and `src/engine/saved.rs`.

use crate::args;
use crate::context::Context;
use crate::exit::{Code, Failure};
use crate::system;
use crate::voice::Voice;
use pravo_engine::{
    Applied, ApplyOptions, Error, PlanOptions, PlanRef, Planned, Purpose, Selection,
};
use std::time::Duration;

/// The variable that stands in for `-sequence`.
const SEQUENCE: &str = "PRAVO_SEQUENCE";

/// The variables that make Terragrunt read state files itself.
const FETCH_VARIABLES: [&str; 3] = [
    "TG_DEPENDENCY_FETCH_OUTPUT_FROM_STATE",
    "TERRAGRUNT_FETCH_DEPENDENCY_OUTPUT_FROM_STATE",
    "TG_EXPERIMENT",
];

/// The name that this has among Terragrunt's experiments.
const FETCH_EXPERIMENT: &str = "dependency-fetch-output-from-state";

/// Runs `apply`.
pub(super) fn run(context: &Context, arguments: &args::Apply) -> Result<Code, Failure> {
    let project = &context.project;
    let mut planning = arguments.scope.options(project, &arguments.doing.planning);
    planning.allow_older = arguments.allow_older;
    planning.allow_skipped = arguments.allow_skipped;
    let is_whole = matches!(planning.selection, Selection::All)
        && planning.base.is_none()
        && !planning.destroy
        && !planning.refresh_only;
    let plan = match &arguments.file {
        Some(file_or_id) => PlanRef::parse(project, file_or_id),
        None if arguments.stored => PlanRef::Stored(project.stored_plans()?.for_checkout()?),
        None => {
            planning.sequence = sequence(arguments, || Ok(is_whole))?;
            return plan_and_apply(context, &arguments.doing, planning);
        }
    };

    refuse_mock_outputs(context)?;
    if context.global.folder.expects_destroy && !plan.read(project)?.as_document().is_destroy() {
        return Err(Failure::new(
            "-destroy is given, and the saved plan is no destroy",
        ));
    }

    let mut options = ApplyOptions::default();
    options.selection = planning.selection;
    options.lock_timeout = planning.lock_timeout;
    options.sequence = sequence(arguments, || {
        Ok(is_whole && plan.read(project)?.as_document().is_of_whole_root())
    })?;
    options.allow_older = planning.allow_older;
    options.allow_skipped = planning.allow_skipped;
    options.policies = arguments.doing.policy.clone();
    options.cancel = context.cancel.clone();

    context.reporter.will_apply(project, &plan);
    match project.apply(&plan, &options) {
        // All of it was applied before, and an event has said so.
        Ok(applied) if applied.saved.is_none() && applied.superseded.is_none() => Ok(Code::Done),
        Ok(applied) => succeeded(context, &applied, options.sequence, options.lock_timeout),
        Err(error) => failed(context, error),
    }
}

/// Returns the number of the job. That of the environment counts only if the apply `is_whole`.
pub(super) fn sequence(
    arguments: &args::Apply,
    is_whole: impl FnOnce() -> Result<bool, Error>,
) -> Result<Option<u64>, Failure> {
    let text = match system::variable(SEQUENCE) {
        Some(text) if arguments.sequence.is_none() && is_whole()? => text,
        _ => return Ok(arguments.sequence),
    };
    let number = text.trim().parse();
    let wrong = |_| {
        Failure::new(format!(
            "{SEQUENCE} is {text:?}; want the number of the pipeline"
        ))
    };
    number.map(Some).map_err(wrong)
}

/// Runs `destroy`.
pub(super) fn destroy(context: &Context, arguments: &args::Destroy) -> Result<Code, Failure> {
    let mut options = arguments.doing.planning.options(&context.project, true);
    options.selection = arguments.part.selection();
    plan_and_apply(context, &arguments.doing, options)
}

/// Runs `refresh`, which is `apply -refresh-only -auto-approve`.
pub(super) fn refresh(context: &Context, arguments: args::Refresh) -> Result<Code, Failure> {
    let mut options = arguments.planning.options(&context.project, false);
    options.refresh_only = true;
    options.selection = arguments.part.selection();

    let applying = args::Applying {
        auto_approve: true,
        policy: Vec::new(),
        reserve: None,
        planning: arguments.planning,
    };
    plan_and_apply(context, &applying, options)
}

/// Fails if Terragrunt reads the outputs of other units from their state files, and pravo
/// does not write those. Terragrunt would pass on its mock outputs in silence.
fn refuse_mock_outputs(context: &Context) -> Result<(), Failure> {
    let is_on = |name: &&str| {
        let value = system::variable(name).unwrap_or_default().to_lowercase();
        matches!(value.as_str(), "true" | "t" | "1") || value.contains(FETCH_EXPERIMENT)
    };
    let Some(name) = FETCH_VARIABLES.into_iter().find(is_on) else {
        return Ok(());
    };
    if context.global.voice != Voice::OpenTofu || context.project.publishes_tfstate() {
        return Ok(());
    }

    Err(Failure::new(format!(
        "{name} makes Terragrunt read state files, so mock or old outputs would be applied; turn \
         that off, or let pravo write them with $settings: publish_tfstate: true in every unit"
    )))
}

/// Completes the options of a plan that is to be applied. Fails if nobody can approve it.
pub(super) fn prepare(
    context: &Context,
    arguments: &args::Applying,
    mut options: PlanOptions,
) -> Result<PlanOptions, Failure> {
    refuse_mock_outputs(context)?;

    // OpenTofu takes the answer from a pipe too.
    let can_ask = system::stdin_is_terminal() || context.global.voice == Voice::OpenTofu;
    if !arguments.auto_approve && !can_ask {
        let command = if options.destroy { "destroy" } else { "apply" };
        return Err(Failure::new(format!(
            "{command} asks for a confirmation and stdin is not a terminal; use -auto-approve or \
             apply a saved plan"
        )));
    }

    // A reservation is written before the question, so the state has to be there by then.
    let writes_at_once = arguments.auto_approve || arguments.reserve.is_some();
    options.purpose = if writes_at_once {
        Purpose::Apply
    } else {
        Purpose::Confirm
    };
    options.unattended = arguments.auto_approve;
    options.until_done = context.global.voice == Voice::OpenTofu;
    options.policies = arguments.policy.clone();
    options.cancel = context.cancel.clone();
    Ok(options)
}

fn plan_and_apply(
    context: &Context,
    arguments: &args::Applying,
    options: PlanOptions,
) -> Result<Code, Failure> {
    let options = prepare(context, arguments, options)?;
    let approve = |planned: &mut Planned| show_and_ask(context, arguments, planned);
    match context.project.plan_and_apply(&options, approve) {
        Ok(Some(applied)) => succeeded(context, &applied, options.sequence, options.lock_timeout),
        Ok(None) if context.global.voice == Voice::OpenTofu => {
            Err(Failure::new("the apply is cancelled; nothing was changed"))
        }
        Ok(None) => {
            context.ui.result("Apply cancelled; nothing was changed.\n");
            Ok(Code::Error)
        }
        Err(error) => failed(context, error),
    }
}

/// Reports an apply without errors. The caller of a numbered job, or of `tofu`, takes a success to
/// mean that all is done, so there it fails if it has left work.
fn succeeded(
    context: &Context,
    applied: &Applied,
    sequence: Option<u64>,
    timeout: Duration,
) -> Result<Code, Failure> {
    // Terragrunt goes on to read the outputs, so those have to be the newer job's.
    if let Some(own) = sequence.filter(|_| applied.superseded.is_some())
        && context.global.voice == Voice::OpenTofu
    {
        context
            .project
            .wait_for_newer_job(own, timeout, &context.cancel)?;
    }

    let must_be_done = sequence.is_some() || context.global.voice == Voice::OpenTofu;
    if must_be_done && applied.needs_another_apply {
        let names = applied.left.as_ref().map(|names| format!(": {names}"));
        let mut failure = Failure::new(format!(
            "this plan could not know all the work{}; run {} again",
            names.unwrap_or_default(),
            applied.next_command
        ));
        failure.code = Code::Stale;
        return Ok(context.reporter.apply_failed(applied, &failure));
    }

    context.reporter.applied(&context.project, applied)?;
    Ok(Code::Done)
}

/// Reports the counts of an apply that has begun. Any other error is passed on.
fn failed(context: &Context, error: Error) -> Result<Code, Failure> {
    match error {
        Error::Incomplete { applied, cause } => Ok(context
            .reporter
            .apply_failed(&applied, &Failure::from(*cause))),
        other => Err(other.into()),
    }
}

/// Shows a plan, and returns true if it is to be applied.
fn show_and_ask(
    context: &Context,
    arguments: &args::Applying,
    planned: &mut Planned,
) -> Result<bool, Error> {
    context.reporter.preview(planned.as_document());

    planned.check_apply()?;
    if let Some(span) = arguments.reserve {
        planned.reserve(span)?;
    }
    let needs_consent = planned.has_changes() || planned.as_document().accepts_drift();
    if arguments.auto_approve || !needs_consent {
        return Ok(true);
    }

    planned.pause();
    let question = context.reporter.question(planned.as_document());
    let answer = context.interrupts.question.ask(context.ui, &question);
    Ok(answer.as_deref() == Some("yes"))
}
