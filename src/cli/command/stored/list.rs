//! `pravo plan list`: the stored plans, and what each still needs.

use super::review::{Review, Reviewer};
use super::{Shelf, only_command, refuse_other_tags};
use crate::context::Context;
use crate::exit::Failure;
use crate::render::text::counted;
use pravo_state::Time;
use pravo_state::diagnostic::few;
use pravo_state::text::one_line;
use pravo_store::plans::{Counts, PlanStatus, Stored, Summary};
use serde_json::{Value, json};
use std::time::Duration;

/// Runs the command.
pub(super) fn run(context: &Context, shelf: &Shelf, all: bool) -> Result<(), Failure> {
    let listing = context.wait(shelf.state().plan_summaries())?;
    let mut troubles = Vec::from_iter(
        listing
            .unreadable
            .into_iter()
            .map(|(_, error)| Failure::from(error)),
    );
    let (mut text, mut plans) = (String::new(), Vec::new());
    let mut reviewer = None;
    for summary in &listing.found {
        let judged = context.wait(shelf.locker.judge_plan(summary));
        if !all
            && judged
                .as_ref()
                .is_ok_and(|stored| matches!(stored.status, PlanStatus::Applied(_)))
        {
            continue;
        }
        match judged.and_then(|stored| Ok((stored, shelf.author(summary)?))) {
            Err(failure) => troubles.push(failure),
            Ok((stored, author)) => {
                text.push_str(&lines(context, summary, &stored, &one_line(&author)));
                let review = review(context, shelf, &mut reviewer, summary, &stored);
                text.push_str(&review.lines(summary));
                if let Some([reason, ..]) = review.differences.as_deref()
                    && stored.status != PlanStatus::PartlyStale
                {
                    let reason = one_line(reason);
                    text.push_str(&format!("  this checkout cannot apply it: {reason}\n"));
                }
                plans.push(entry(summary, &stored, &author, &review));
            }
        }
    }
    for error in troubles.iter().flat_map(|failure| &failure.errors) {
        context
            .screen
            .warn(&format!("a plan is not listed: {}", error.summary));
    }
    if plans.is_empty() && troubles.is_empty() {
        text.push_str("No stored plans.\n");
    }
    context.report(&text, &json!({"plans": plans}));
    Ok(())
}

/// Reviews a plan if it is open. The reviewer is made for the first such plan.
fn review<'a>(
    context: &Context,
    shelf: &'a Shelf,
    reviewer: &mut Option<Reviewer<'a>>,
    summary: &Summary,
    stored: &Stored,
) -> Review {
    let mut review = Review::new(context, shelf, summary, stored);
    let mut complete = || -> Result<(), Failure> {
        let reviewer = match &mut *reviewer {
            Some(reviewer) => reviewer,
            none => none.insert(Reviewer::new(context, shelf, false)?),
        };
        let saved = shelf.read(context, summary, &stored.progress)?;
        reviewer.complete(&mut review, summary, &saved.rest().plan);
        if let Err(reason) = refuse_other_tags(context, summary, "plan show") {
            review.differences = Some(vec![reason]);
        }
        Ok(())
    };
    if stored.status.is_open()
        && let Err(failure) = complete()
    {
        context.tell_broken(&format!("{} was not reviewed", summary.id), &failure.errors);
    }
    review
}

fn entry(summary: &Summary, stored: &Stored, author: &str, review: &Review) -> Value {
    let mut entry = json!({
        "id": summary.id,
        "status": stored.status.to_string(),
        "author": author,
        "created": summary.created,
        "expires": summary.expires,
        "mode": summary.mode,
        "summary": summary.summary,
        "applied": Vec::from_iter(stored.progress.applied.keys()),
        "conflicts": stored.conflicts,
        "live": stored.live,
    });
    if let (Value::Object(all), Value::Object(more)) = (&mut entry, review.fields(summary, stored))
    {
        all.extend(more);
    }
    entry
}

fn lines(context: &Context, summary: &Summary, stored: &Stored, author: &str) -> String {
    let expires = format!(
        "expires in {}",
        in_words(summary.expires.since(context.now()), u64::div_ceil)
    );
    let applied = summary
        .counted()
        .filter(|addr| stored.progress.applied.contains_key(*addr))
        .count();
    let all = counted(summary.counted().count(), "change");
    let remark = match stored.status {
        PlanStatus::Pending => expires,
        PlanStatus::Partial => format!("{applied} of {all} applied; {expires}"),
        PlanStatus::PartlyStale => format!(
            "{} of {all} conflict\n  conflicts: {}\n  {} applies the rest",
            stored.conflicts.len(),
            few(&stored.conflicts, 20),
            only_command(summary, &stored.live)
        ),
        PlanStatus::Stale(reason) => reason.to_owned(),
        PlanStatus::Applied(at) => format!("applied {}", ago(context, at)),
        PlanStatus::Expired => format!("expired {}", ago(context, summary.expires)),
    };
    let Counts {
        add,
        change,
        destroy,
    } = summary.summary;
    let (id, status, age) = (&summary.id, stored.status, ago(context, summary.created));
    format!("{id}  {status}  {author}  {age}  +{add} ~{change} -{destroy}  {remark}\n")
}

/// `just now`, `5 minutes ago`.
pub(super) fn ago(context: &Context, then: Time) -> String {
    match context.now().since(then) {
        age if age.as_secs() < 60 => "just now".to_owned(),
        age => format!("{} ago", in_words(age, u64::div_euclid)),
    }
}

/// A span in its largest unit, rounded by a division.
pub(super) fn in_words(span: Duration, divide: fn(u64, u64) -> u64) -> String {
    let mut units = [(86_400, "day"), (3600, "hour"), (60, "minute")].into_iter();
    let (size, unit) = units
        .find(|(size, _)| span.as_secs() >= *size)
        .unwrap_or((1, "second"));
    counted(
        usize::try_from(divide(span.as_secs(), size)).unwrap_or(usize::MAX),
        unit,
    )
}
