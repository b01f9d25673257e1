//! The commands below `pravo plan`, on plans that are stored in the state.

mod list;

use crate::args;
use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_engine::Time;
use pravo_engine::stored::{Review, StoredPlans};
use pravo_render::text::{counted, one_line};
use serde_json::json;

/// Runs one of the commands.
pub(super) fn run(context: &Context, command: args::StoredPlanCommand) -> Result<Code, Failure> {
    let plans = &context.project.stored_plans()?;
    match command {
        args::StoredPlanCommand::List { all } => list::run(context, plans, all)?,
        args::StoredPlanCommand::Show { id, format_flags } => {
            show(context, plans, &id, &format_flags)?
        }
        args::StoredPlanCommand::Approve { id, withdraw } => {
            let plan = plans.find(&id)?;
            let id = plan.id();
            if withdraw {
                let name = plan.withdraw_approval()?;
                context.report(
                    &format!("Withdrew the approval of {id} by {name}.\n"),
                    &json!({"id": id, "withdrawn_by": name}),
                );
            } else {
                let name = plan.approve()?;
                context.report(
                    &format!("Approved {id} as {name}.\n"),
                    &json!({"id": id, "approved_by": name}),
                );
            }
        }
        args::StoredPlanCommand::Drop { id } => {
            let plan = plans.find(&id)?;
            plan.remove()?;
            let id = plan.id();
            context.report(&format!("Removed {id}.\n"), &json!({"removed": [id]}));
        }
        args::StoredPlanCommand::Gc { dry_run } => collect(context, plans, dry_run)?,
    }
    Ok(Code::Done)
}

fn show(
    context: &Context,
    plans: &StoredPlans,
    id: &str,
    format_flags: &args::FormatFlags,
) -> Result<(), Failure> {
    let plan = plans.find(id)?.review()?;

    if format_flags.format.is_none()
        && let Some(review) = plan.review()
    {
        context.ui.say(&heading(review, plans.now()));
    }
    for warning in plan.warnings() {
        context.ui.quote_warning(&warning);
    }

    context.reporter.preview(&plan);
    context.reporter.plan(&context.project, plan);
    Ok(())
}

fn heading(review: &Review, now: Time) -> String {
    let mut text = format!(
        "Stored plan {} by {}, {} ({})\n",
        review.id,
        one_line(&review.author),
        list::ago(now, review.created),
        review.status
    );
    text += &list::details(review);

    for reason in review.differences.iter().flatten() {
        text += &format!("  stale here: {}\n", one_line(reason));
    }
    if review.fits() == Some(true) {
        text += "  this checkout can apply it\n";
    }
    text + "\n"
}

fn collect(context: &Context, plans: &StoredPlans, dry_run: bool) -> Result<(), Failure> {
    let removed = plans.remove_unusable(dry_run)?;
    let mut text = format!(
        "{} {}.\n",
        if dry_run { "Would remove" } else { "Removed" },
        counted(removed.len(), "stored plan")
    );
    text.extend(
        removed
            .iter()
            .filter(|_| dry_run)
            .map(|id| format!("  {id}\n")),
    );
    context.report(&text, &json!({"removed": removed, "dry_run": dry_run}));
    Ok(())
}
