//! `pravo plan list`: the stored plans, and what each still needs.

use crate::context::Context;
use crate::exit::Failure;
use crate::progress::steps::in_words;
use pravo_engine::Time;
use pravo_engine::stored::{Counts, PlanStatus, Review, StoredPlans};
use pravo_render::Spelling;
use pravo_render::text::{counted, one_line};
use serde_json::json;

/// The number of records that are named for one plan.
const MAX_NAMED: usize = 5;

/// Runs the command.
pub(super) fn run(context: &Context, stored: &StoredPlans, all: bool) -> Result<(), Failure> {
    let reviews = stored.list(all)?;
    let troubles = reviews.unreadable;

    let mut text = String::new();
    let mut plans = Vec::new();
    for review in &reviews.found {
        text += &heading(stored.now(), review, context.spelling());
        text += &records(review, context.spelling());
        text += &details(review);
        if let Some([reason, ..]) = review.differences.as_deref()
            && review.status != PlanStatus::PartlyStale
        {
            let reason = one_line(reason);
            text.push_str(&format!("  this checkout cannot apply it: {reason}\n"));
        }
        if let Some(reason) = review.other_inputs.first() {
            let reason = one_line(reason);
            text.push_str(&format!("  not compared with this checkout: {reason}\n"));
        }
        plans.push(review.to_json());
    }
    for error in troubles.iter().flat_map(|error| error.diagnostics()) {
        context
            .ui
            .warn(&format!("a plan is not listed: {}", error.summary));
    }
    if plans.is_empty() && troubles.is_empty() {
        text.push_str("No stored plans.\n");
    }
    context.report(&text, &json!({"plans": plans}));
    Ok(())
}

fn heading(now: Time, review: &Review, spelling: &Spelling) -> String {
    let expires = format!(
        "expires in {}",
        in_words(review.expires.since(now), u64::div_ceil)
    );
    let count = review.changes().count();
    let applied = count - review.unapplied_changes().count();
    let all = counted(count, "change");

    let remark = match review.status {
        PlanStatus::Pending => expires,
        PlanStatus::Partial => format!("{applied} of {all} applied; {expires}"),
        PlanStatus::PartlyStale => format!(
            "{} of {all} conflict\n  conflicts: {}\n  {} applies the rest",
            review.conflicts.len(),
            spelling.few(&review.conflicts, 20),
            review.apply_live_command()
        ),
        PlanStatus::Stale(reason) => reason.to_owned(),
        PlanStatus::Applied(at) => format!("applied {}", ago(now, at)),
        PlanStatus::Expired => format!("expired {}", ago(now, review.expires)),
    };
    let Counts {
        add,
        change,
        destroy,
    } = review.counts;
    let Review { id, status, .. } = review;
    let author = one_line(&review.author);
    let age = ago(now, review.created);
    format!("{id}  {status}  {author}  {age}  +{add} ~{change} -{destroy}  {remark}\n")
}

/// Returns the lines on the records that make a plan stale, or may do so.
fn records(review: &Review, spelling: &Spelling) -> String {
    let updated = review.updated_reads();
    let lines = match review.status {
        PlanStatus::Stale(_) => review.causes(spelling),
        status if status.is_open() && !updated.is_empty() => vec![format!(
            "may be stale: it reads {}, which another apply has updated",
            spelling.few(updated, MAX_NAMED)
        )],
        _ => Vec::new(),
    };

    let shown = lines.iter().take(MAX_NAMED);
    let mut text = String::from_iter(shown.map(|it| format!("  {}\n", one_line(it))));
    if lines.len() > MAX_NAMED {
        text += &format!("  and {} more\n", lines.len() - MAX_NAMED);
    }
    text
}

/// Returns the indented lines below the heading of a plan, without those on the checkout.
pub(super) fn details(review: &Review) -> String {
    let mut lines = Vec::new();
    lines.extend(review.reason.iter().map(|text| format!("reason: {text}")));
    lines.extend(review.commit.iter().map(|hash| format!("commit: {hash}")));

    for approver in &review.approvals {
        lines.push(format!("approved: {} ({})", approver.name, approver.role));
    }
    if let Some(demand) = &review.verdict.approvals_needed {
        lines.push(match review.missing {
            0 => format!("needs {demand}; none is missing"),
            1 => format!("needs {demand}; 1 is missing"),
            missing => format!("needs {demand}; {missing} are missing"),
        });
    }
    lines.extend_from_slice(&review.verdict.refusals);

    lines
        .iter()
        .map(|line| format!("  {}\n", one_line(line)))
        .collect()
}

/// Formats an age, such as `just now` or `5 minutes ago`.
pub(super) fn ago(now: Time, then: Time) -> String {
    match now.since(then) {
        age if age.as_secs() < 60 => "just now".to_owned(),
        age => format!("{} ago", in_words(age, u64::div_euclid)),
    }
}
