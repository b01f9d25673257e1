//! Applies a plan file for a job with `-sequence`, which other jobs may have overtaken.
//!
//! A file that is still current is applied as it is. If only older jobs have made it stale, it is a
//! limit: the job plans again, and each of those plans may do no more than the file shows.

mod writers;

use super::{ApplyOptions, Request, file};
use crate::applied::{Applied, SavedProgress};
use crate::context::Context;
use crate::document::PlanDocument;
use crate::error::Error;
use crate::plan::{EarlierRounds, PlanOptions, Planned, Purpose};
use crate::plan_file::PlanFile;
use crate::project::Project;
use crate::run::Run;
use pravo_actors::{PreviewedTurn, beyond_saved_plan, codes};
use pravo_model::Event;
use pravo_plan::saved::{SavedPlanData, Selection};
use pravo_plan::{Plan, Reason};
use std::sync::Arc;
use std::time::Duration;

/// Returns true if a job applies all of a plan that answers for the whole root.
pub(super) fn applies_to(saved: &SavedPlanData, options: &ApplyOptions) -> bool {
    let is_whole = saved.plan.seen.scope.is_whole() && matches!(options.selection, Selection::All);
    options.sequence.is_some() && is_whole && !saved.plan.is_destroy()
}

pub(super) fn run(
    project: &Project,
    context: &Context,
    file: &PlanFile,
    saved: SavedPlanData,
    request: &Request,
    show: &dyn Fn(&PlanDocument),
) -> Result<Applied, Error> {
    let mut at_once = request.clone();
    at_once.can_plan_again = true;
    at_once.options.lock_timeout = Duration::ZERO;
    at_once.options.family_timeout = Duration::ZERO;
    match file::run(context, file.clone(), &saved, &at_once) {
        Err(error @ (Error::Stale(_) | Error::Locked(_)))
            if !error.has_code(codes::SUPERSEDED) && !error.has_code(codes::OLDER_COMMIT) => {}
        result => return result,
    }

    let message = format!("Planning again, to do no more than {file} shows.");
    context.emit(&Event::Waiting { message });

    let saved = Arc::new(saved);
    let options = plan_options(&saved, &request.options);
    let mut work = EarlierRounds::within(Arc::clone(&saved));
    let applied = project.plan_and_apply_after(&options, &mut work, |planned| {
        if let Some(reason) = objection(planned, &saved)? {
            return Err(beyond_saved_plan(&[reason]).into());
        }
        show(planned.as_document());
        planned.check_apply().map(|()| true)
    })?;

    let mut applied = applied.expect("no plan is declined");
    if applied.superseded.is_none() {
        mark_as_applied(&context.as_planned(&saved), file, &saved);
        applied.saved = Some(SavedProgress {
            plan: file.to_string(),
            command: file.command(),
            remaining_before: saved.remaining(),
            selected: saved.remaining(),
            done: saved.pending().map(|it| it.address.clone()).collect(),
            remaining: Some(0),
        });
    }
    Ok(applied)
}

/// Says why a new plan can't stand in for the file. The actors have compared their changes.
fn objection(planned: &Planned, saved: &SavedPlanData) -> Result<Option<String>, Error> {
    let mut policies = planned.as_document().plan().policies.iter();
    if let Some(change) = policies.find(|it| !saved.plan.policies.contains(it)) {
        return Ok(Some(format!("it changes the policy {}", change.addr)));
    }

    let written = writers::find_other_write(planned, &saved.rest().plan)?;
    Ok(written.map(|address| {
        let address = planned.run.spelling.of(&address);
        format!("{address} changed in state, and not by the completed work of an older job")
    }))
}

/// Fails if the file can't be applied as it is, before its job supersedes any other.
pub(super) fn refuse_if_overtaken(
    context: &Context,
    run: &Run,
    plan: &Plan,
    request: &Request,
) -> Result<(), Error> {
    let turn = PreviewedTurn {
        trunk: &request.trunk(context, plan, plan.changes.iter()),
        locker: &run.locker,
        preview: plan,
    };
    if context.wait(turn.is_overtaken(run.session().rules()))? {
        return Err(Error::stale("another job has been running"));
    }
    Ok(())
}

fn plan_options(saved: &SavedPlanData, given: &ApplyOptions) -> PlanOptions {
    let requested = saved
        .pending()
        .filter(|it| it.reasons.contains(&Reason::ReplacementRequested));
    PlanOptions {
        refresh: saved.plan.header.refresh.parse().unwrap_or_default(),
        replace: requested.map(|it| it.address.clone()).collect(),
        policies: given.policies.clone(),
        lock_timeout: given.lock_timeout,
        family_timeout: given.family_timeout,
        sequence: given.sequence,
        allow_older: given.allow_older,
        allow_skipped: given.allow_skipped,
        cancel: given.cancel.clone(),
        unattended: true,
        purpose: Purpose::Apply,
        ..PlanOptions::default()
    }
}

fn mark_as_applied(context: &Context, file: &PlanFile, saved: &SavedPlanData) {
    let mark = |state| file.update(context, &state, saved, |it| it.finished = true);
    if let Err(error) = context.read_state().and_then(mark) {
        let text = format!("the plan is applied, but {file} does not say so");
        context.warn_of_errors(&text, error.diagnostics());
    }
}
