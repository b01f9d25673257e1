//! `pravo apply` and `pravo destroy`: plan, show, ask, do.

mod saved;

use super::output;
use super::plan::reserved;
use crate::args;
use crate::context::Context;
use crate::exit::{Code, Failure};
use crate::render::named::runnable;
use crate::render::{events, plan};
use crate::system;
use pravo_engine::plan::{Outcome, Pending, Purpose};
use pravo_engine::{ApplyOptions, PlanOptions};
use pravo_plan::Plan;
use std::time::Instant;

/// Runs `apply`.
pub(super) fn run(context: &Context, arguments: &args::Apply) -> Result<Code, Failure> {
    let planning = arguments
        .scope
        .options(&context.project, &arguments.doing.planning);
    let Some(word) = &arguments.file else {
        return plan_and_apply(context, &arguments.doing, planning);
    };
    let mut options = ApplyOptions::default();
    options.selection = planning.selection;
    options.lock_timeout = planning.lock_timeout;
    options.policies = arguments.doing.policy.clone();
    options.cancel = context.cancel.clone();
    saved::run(context, word, &options)
}

/// Runs `destroy`.
pub(super) fn destroy(context: &Context, arguments: &args::Destroy) -> Result<Code, Failure> {
    let mut options = arguments.doing.planning.options(&context.project, true);
    options.selection = arguments.part.selection();
    plan_and_apply(context, &arguments.doing, options)
}

/// Plans and applies. Within `-lock-timeout` it starts over if the command that it waited for has
/// written the records of its plan, or if another apply got ahead of it.
fn plan_and_apply(
    context: &Context,
    arguments: &args::Applying,
    mut options: PlanOptions,
) -> Result<Code, Failure> {
    options.policies = arguments.policy.clone();
    options.cancel = context.cancel.clone();
    let (started, timeout) = (Instant::now(), options.lock_timeout);
    loop {
        let result = attempt(context, arguments, &options);
        let has_waited = !options.lock_timeout.is_zero();
        options.lock_timeout = timeout.saturating_sub(started.elapsed());
        match &result {
            Err(failure) if failure.code == Code::Stale && has_waited => {}
            Err(failure) if failure.code == Code::Locked && !options.lock_timeout.is_zero() => {}
            _ => return result,
        }
        context
            .ui
            .say("The state changed while this apply waited; planning again.\n\n");
    }
}

fn attempt(
    context: &Context,
    arguments: &args::Applying,
    options: &PlanOptions,
) -> Result<Code, Failure> {
    let (ui, destroy) = (context.ui, options.destroy);
    if !arguments.auto_approve && !system::stdin_is_terminal() {
        return Err(Failure::new(format!(
            "{} asks for a confirmation and stdin is not a terminal; use -auto-approve or apply a \
             saved plan",
            if destroy { "destroy" } else { "apply" }
        )));
    }
    let asks_first = !arguments.auto_approve && arguments.reserve.is_none();
    let purpose = if asks_first {
        Purpose::Confirm
    } else {
        Purpose::Apply
    };
    let mut pending = Pending::new(&context.project, options, purpose, false)?;
    context.end_progress();
    let planned = pending.plan();
    warn(context, planned);
    if ui.events {
        ui.emit(events::of_plan(planned))
    } else {
        ui.result(&plan::plan(planned, ui.style()))
    }
    pending.warn_of_overlaps();
    let asks = planned.has_changes() && !arguments.auto_approve;
    let policies = plan::policies_line(planned);
    let (is_empty, is_open) = (planned.is_empty(), !planned.open.is_empty());
    pending.enforce()?;
    if let Some(span) = arguments.reserve {
        ui.say(&reserved(pending.reserve(span)?));
    }
    if asks && !confirmed(context, &mut pending) {
        ui.result("Apply cancelled; nothing was changed.\n");
        return Ok(Code::Error);
    }
    let applied = pending.apply(|_| {
        if !is_empty {
            ui.say("\n");
        }
    });
    let applied = applied?;
    let code = report(context, &applied, destroy, &policies);
    if code == Code::Done {
        close(context, &applied, is_open && !is_empty)?;
    }
    Ok(code)
}

/// Prints the warnings of a plan.
pub(super) fn warn(context: &Context, planned: &Plan) {
    for warning in &planned.warnings {
        context.ui.warn(warning);
    }
}

fn confirmed(context: &Context, pending: &mut Pending) -> bool {
    pending.pause();
    let planned = pending.plan();
    let question = if planned.is_destroy() {
        let count = planned.summary.destroy;
        let word = if count == 1 { "resource" } else { "resources" };
        format!("\nThis destroys {count} {word}. Type \"yes\" to go on: ")
    } else {
        "\nDo you want pravo to perform these actions? Only \"yes\" is accepted: ".to_owned()
    };
    context
        .interrupts
        .question
        .ask(context.ui, &question)
        .as_deref()
        == Some("yes")
}

/// Prints the result and the errors of an apply.
fn report(context: &Context, applied: &Outcome, destroy: bool, policies: &str) -> Code {
    context.ui.emit(events::of_applied(applied));
    let Outcome {
        added,
        changed,
        destroyed,
        failed,
        not_started,
        ..
    } = applied;
    let txn = applied
        .txn
        .as_ref()
        .map_or_else(String::new, |txn| format!(" [txn {txn}]"));
    let forgotten = match applied.forgotten {
        0 => String::new(),
        n => format!(", {n} forgotten"),
    };
    if let Some(error) = &applied.error {
        for diagnostic in &error.diagnostics {
            context.ui.report(diagnostic);
        }
        context.ui.note(&format!(
            "Apply failed. Resources: {added} added, {changed} changed, {destroyed} \
             destroyed{forgotten}; {failed} failed, {not_started} not started.{txn}"
        ));
        return Code::of(error.error_kind.code());
    }
    let line = match destroy {
        _ if applied.txn.is_none() => return Code::Done,
        false => format!(
            "\n{policies}Apply complete! Resources: {added} added, {changed} changed, {destroyed} \
             destroyed{forgotten}.{txn}\n"
        ),
        true => {
            format!("\nDestroy complete! Resources: {destroyed} destroyed{forgotten}.{txn}\n")
        }
    };
    context.ui.say(&line);
    Code::Done
}

/// Prints the outputs after a successful apply, and says if another apply is needed.
fn close(context: &Context, applied: &Outcome, is_open: bool) -> Result<(), Failure> {
    if !applied.outputs.0.is_empty() && !context.ui.events {
        let list = output::list(&applied.outputs)?;
        context.ui.result(&format!("\nOutputs:\n\n{list}"));
    }
    if is_open || applied.left.is_some() {
        context.ui.say("\n");
        if let Some(names) = &applied.left {
            let line = format!("Left for the next apply: {names}.\n");
            context.ui.say(&line);
        }
        let text = "What waited for this apply can be planned now: run \"pravo apply\" again.\n";
        context.ui.say(&runnable(text));
    }
    Ok(())
}
