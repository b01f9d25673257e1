//! The commands below `pravo plan`, on plans that are stored in the state.

pub(super) mod list;
mod review;

use super::apply::warn;
use super::export::{self, Subject};
use super::plan::as_document;
use crate::args;
use crate::context::Context;
use crate::exit::{Code, Failure};
use crate::render::{self, text::counted};
use pravo_engine::stored::{StoredPlans, Summary};
use pravo_plan::{Plan, Shown, document};
use pravo_state::text::one_line;
use serde_json::json;

/// Runs one of the commands.
pub(super) fn run(context: &Context, command: args::Stored) -> Result<Code, Failure> {
    let plans = &StoredPlans::open(&context.project)?;
    match command {
        args::Stored::List { all } => list::run(context, plans, all)?,
        args::Stored::Show { id, formatting } => {
            show(context, plans, plans.find(&id)?, &formatting)?
        }
        args::Stored::Approve { id, withdraw } => {
            let summary = &plans.find(&id)?;
            let id = &summary.id;
            if withdraw {
                let name = plans.withdraw_approval(summary)?;
                context.report(
                    &format!("Withdrew the approval of {id} by {name}.\n"),
                    &json!({"id": id, "withdrawn_by": name}),
                );
            } else {
                let name = plans.approve(summary)?;
                context.report(
                    &format!("Approved {id} as {name}.\n"),
                    &json!({"id": id, "approved_by": name}),
                );
            }
        }
        args::Stored::Drop { id } => {
            let summary = &plans.find(&id)?;
            plans.remove(summary)?;
            let id = &summary.id;
            context.report(&format!("Removed {id}.\n"), &json!({"removed": [id]}));
        }
        args::Stored::Gc { dry_run } => collect(context, plans, dry_run)?,
    }
    Ok(Code::Done)
}

fn show(
    context: &Context,
    plans: &StoredPlans,
    summary: Summary,
    formatting: &args::Formatting,
) -> Result<(), Failure> {
    let (review, plan) = plans.review(summary)?;
    if let Some(format) = formatting.format {
        warn(context, &plan);
        export::print(context, format, formatting, Subject::stored(plan, review));
        return Ok(());
    }
    let id = &review.summary.id;
    let mut head = format!(
        "Stored plan {id} by {}, {} ({})\n",
        one_line(&review.author),
        list::ago(plans.now(), review.summary.created),
        review.stored.status
    );
    head.push_str(&review::lines(&review));
    for reason in review.differences.iter().flatten() {
        head.push_str(&format!("  stale here: {}\n", one_line(reason)));
    }
    if review.fits() == Some(true) {
        head.push_str("  this checkout can apply it\n");
    }
    context.ui.say(&(head + "\n"));
    quote_warnings(context, &plan);
    if context.global.json {
        let mut whole = as_document(plan, Shown::Planned, formatting.redact, Some(id));
        whole["review"] = review::fields(&review);
        context.ui.result(&document::text(&whole));
    } else {
        let text = render::plan::plan(&plan, context.ui.style());
        context.ui.result(&text);
    }
    Ok(())
}

fn collect(context: &Context, plans: &StoredPlans, dry_run: bool) -> Result<(), Failure> {
    let removed = plans.collect(dry_run)?;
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

/// Prints the warnings of a stored plan with its text, so that they reach whoever reviews that.
pub(super) fn quote_warnings(context: &Context, plan: &Plan) {
    if context.global.json {
        return warn(context, plan);
    }
    for warning in &plan.warnings {
        context.ui.result(&format!(
            "{} {}\n",
            context.ui.paint.yellow("Warning:"),
            warning.replace('\n', "\n  ")
        ));
    }
}
