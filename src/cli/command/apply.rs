//! `pravo apply`, `destroy` and `refresh`: plan, show, ask, apply.
//!
//! `command.rs` calls [`run`] or [`destroy`]. The library waits for locks, plans again and enforces
//! the policies. This file adds the person: without `-auto-approve` or a saved plan, no change is
//! made unless somebody has seen that very plan and typed `yes`.
//!
//! Read next: `Project::plan_and_apply` in `src/engine/plan.rs`, and `src/engine/saved.rs`.

use super::job::{ApplyExtent, TrunkJob};
use crate::args;
use crate::compat_mode::CompatMode;
use crate::context::Context;
use crate::exit::{Code, Failure};
use crate::question::Place;
use crate::system;
use pravo_engine::{
    Applied, ApplyOptions, Error, PlanOptions, PlanRef, Planned, Purpose, Selection,
};
use std::time::Duration;

/// Runs `apply`.
pub(super) fn run(context: &Context, arguments: &args::Apply) -> Result<Code, Failure> {
    let project = &context.project;
    let mut planning = arguments.scope.options(project, &arguments.doing.planning);
    planning.allow_older = arguments.allow_older;
    planning.allow_skipped = arguments.allow_skipped;
    let plan = match &arguments.file {
        Some(file_or_id) => Some(PlanRef::parse(project, file_or_id)),
        None if arguments.stored => Some(PlanRef::Stored(project.stored_plans()?.for_checkout()?)),
        None => None,
    };

    let job = TrunkJob::new(arguments.sequence, || {
        let saved = plan.as_ref().map(|it| it.read(project)).transpose()?;
        let of_plan = saved.map_or(ApplyExtent::Whole, |it| {
            ApplyExtent::of_plan(it.as_document())
        });
        Ok(of_plan.min(ApplyExtent::of_options(&planning)))
    })?;
    planning.sequence = job.number;

    let timeout = planning.lock_timeout;
    let applied = match &plan {
        Some(plan) => apply_saved(context, &arguments.doing, plan, planning),
        None => plan_and_apply(context, &arguments.doing, planning),
    };
    let is_superseded = matches!(&applied, Ok(Ending::Applied(it)) if it.superseded.is_some());
    let result = applied.and_then(|it| it.report(context, job, timeout));
    Ok(job.end(context, result, |number| {
        !is_superseded || project.has_finished_job(number)
    }))
}

/// The end of an apply that has no error left to report.
enum Ending {
    Applied(Box<Applied>),
    /// All of a saved plan was applied before, and an event has said so.
    AlreadyApplied(Box<Applied>),
    /// All was said that there is to say.
    Reported(Code),
}

impl Ending {
    fn report(self, context: &Context, job: TrunkJob, timeout: Duration) -> Result<Code, Failure> {
        match self {
            Self::Applied(applied) => succeeded(context, &applied, job, timeout),
            Self::AlreadyApplied(applied) => {
                failure_for_left_work(&applied).map_or(Ok(Code::Done), Err)
            }
            Self::Reported(code) => Ok(code),
        }
    }
}

fn apply_saved(
    context: &Context,
    arguments: &args::ApplyFlags,
    plan: &PlanRef,
    planning: PlanOptions,
) -> Result<Ending, Failure> {
    let project = &context.project;
    context.project.refuse_mock_outputs()?;

    // Whoever types `-destroy` with an ordinary plan has mixed up two files.
    if context.global.folder.expects_destroy && !plan.read(project)?.as_document().is_destroy() {
        return Err(Failure::new(
            "-destroy is given, and the saved plan is no destroy",
        ));
    }

    let mut options = ApplyOptions::default();
    options.selection = planning.selection;
    options.lock_timeout = planning.lock_timeout;
    options.family_timeout = planning.family_timeout;
    options.sequence = planning.sequence;
    options.allow_older = planning.allow_older;
    options.allow_skipped = planning.allow_skipped;
    options.policies = arguments.policy.clone();
    options.cancel = context.cancel.clone();

    context.reporter.will_apply(project, plan);
    match project.apply_and_show(plan, &options, |again| context.reporter.preview(again)) {
        Ok(applied) if applied.saved.is_none() && applied.superseded.is_none() => {
            Ok(Ending::AlreadyApplied(applied.into()))
        }
        Ok(applied) => Ok(Ending::Applied(applied.into())),
        Err(error) => failed(context, error).map(Ending::Reported),
    }
}

/// Runs `destroy`.
pub(super) fn destroy(context: &Context, arguments: &args::Destroy) -> Result<Code, Failure> {
    let mut options = arguments.doing.planning.options(&context.project, true);
    options.selection = arguments.part.selection();

    // To destroy everything is no step of a pipeline that applies commits.
    let job = match options.selection {
        Selection::All => TrunkJob::default(),
        _ => TrunkJob::new(None, || Ok(ApplyExtent::Part))?,
    };
    options.sequence = job.number;

    let timeout = options.lock_timeout;
    plan_and_apply(context, &arguments.doing, options)?.report(context, job, timeout)
}

/// Runs `refresh`, which is `apply -refresh-only -auto-approve`.
pub(super) fn refresh(context: &Context, arguments: args::Refresh) -> Result<Code, Failure> {
    let mut options = arguments.planning.options(&context.project, false);
    options.refresh_only = true;
    options.selection = arguments.part.selection();

    let flags = args::ApplyFlags {
        auto_approve: true,
        summary: false,
        policy: Vec::new(),
        reserve: None,
        planning: arguments.planning,
    };
    plan_and_apply(context, &flags, options)?.report(context, TrunkJob::default(), Duration::ZERO)
}

/// Completes the options of a plan that is to be applied. Fails if nobody can approve it.
pub(super) fn prepare(
    context: &Context,
    arguments: &args::ApplyFlags,
    mut options: PlanOptions,
) -> Result<PlanOptions, Failure> {
    context.project.refuse_mock_outputs()?;

    // OpenTofu takes the answer from a pipe too.
    let can_ask = system::stdin_is_terminal() || context.global.compat_mode == CompatMode::OpenTofu;

    // In CI the question would wait until the job times out.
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
    options.policies = arguments.policy.clone();
    options.cancel = context.cancel.clone();
    Ok(options)
}

fn plan_and_apply(
    context: &Context,
    arguments: &args::ApplyFlags,
    options: PlanOptions,
) -> Result<Ending, Failure> {
    let options = prepare(context, arguments, options)?;
    let approve = |planned: &mut Planned| show_and_ask(context, arguments, planned);
    match context.project.plan_and_apply(&options, approve) {
        Ok(Some(applied)) => Ok(Ending::Applied(applied.into())),
        Ok(None) if context.global.compat_mode == CompatMode::OpenTofu => {
            Err(Failure::new("the apply is cancelled; nothing was changed"))
        }
        Ok(None) => {
            context.ui.result("Apply cancelled; nothing was changed.\n");
            Ok(Ending::Reported(Code::Error))
        }
        Err(error) => failed(context, error).map(Ending::Reported),
    }
}

/// Reports an apply without errors.
fn succeeded(
    context: &Context,
    applied: &Applied,
    job: TrunkJob,
    timeout: Duration,
) -> Result<Code, Failure> {
    // Terragrunt goes on to read the outputs, so those have to be the newer job's.
    if let Some(own) = job.number.filter(|_| applied.superseded.is_some())
        && context.global.compat_mode == CompatMode::OpenTofu
    {
        context
            .project
            .wait_for_newer_job(own, timeout, &context.cancel)?;
    }

    if let Some(failure) = failure_for_left_work(applied) {
        return Ok(context.reporter.apply_failed(applied, &failure));
    }

    context.reporter.applied(&context.project, applied)?;
    Ok(Code::Done)
}

/// Returns the failure for a plan that has left work. Exit code 0 means that all is done.
fn failure_for_left_work(applied: &Applied) -> Option<Failure> {
    // After an apply that has done nothing, the next plan is the same until those branches end.
    let is_idle = applied.added + applied.changed + applied.destroyed + applied.imported == 0;
    let only_waits = is_idle && applied.waits_for_branches.is_some();

    let mut failure = Failure::new(match applied.left.as_ref().filter(|_| !only_waits) {
        Some(left) => format!(
            "this plan could not know all the work: {left}; plan again with the same flags, and \
             apply that"
        ),
        None => applied.waits_for_branches.clone()?,
    });
    failure.code = Code::Stale;
    Some(failure)
}

/// Reports the counts of an apply that has begun. Any other error is passed on.
fn failed(context: &Context, error: Error) -> Result<Code, Failure> {
    match error {
        Error::Incomplete { applied, cause } => Ok(super::report_failure(
            context,
            Failure::from(*cause),
            Some(&applied),
        )),
        other => Err(other.into()),
    }
}

/// Shows a plan, and returns true if it is to be applied.
fn show_and_ask(
    context: &Context,
    arguments: &args::ApplyFlags,
    planned: &mut Planned,
) -> Result<bool, Error> {
    context.reporter.preview(planned.as_document());

    planned.check_apply()?;
    if let Some(span) = arguments.reserve {
        planned.reserve(span)?;
    }
    if arguments.auto_approve || !planned.as_document().needs_consent() {
        return Ok(true);
    }

    planned.pause();
    let place = Place::of([&context.project])?;
    let question = context.reporter.question(planned.as_document(), &place);
    let answer = context.interrupts.question.ask(context.ui, &question);
    Ok(answer.as_deref() == Some("yes"))
}
