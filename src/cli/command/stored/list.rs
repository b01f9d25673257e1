//! `pravo plan list`: the stored plans, and what each still needs.

use super::review;
use crate::context::Context;
use crate::exit::Failure;
use crate::render::text::counted;
use pravo_engine::stored::{
    Counts, PlanStatus, Review, Stored, StoredPlans, Summary, only_command,
};
use pravo_state::Time;
use pravo_state::diagnostic::few;
use pravo_state::text::one_line;
use serde_json::{Value, json};
use std::time::Duration;

/// Runs the command.
pub(super) fn run(context: &Context, stored: &StoredPlans, all: bool) -> Result<(), Failure> {
    let (reviews, troubles) = stored.list(all)?;
    let (mut text, mut plans) = (String::new(), Vec::new());
    for review in &reviews {
        let author = one_line(&review.author);
        text.push_str(&lines(
            stored.now(),
            &review.summary,
            &review.stored,
            &author,
        ));
        text.push_str(&review::lines(review));
        if let Some([reason, ..]) = review.differences.as_deref()
            && review.stored.status != PlanStatus::PartlyStale
        {
            let reason = one_line(reason);
            text.push_str(&format!("  this checkout cannot apply it: {reason}\n"));
        }
        plans.push(entry(review));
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

fn entry(review: &Review) -> Value {
    let Review {
        summary,
        stored,
        author,
        ..
    } = review;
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
    if let (Value::Object(all), Value::Object(more)) = (&mut entry, review::fields(review)) {
        all.extend(more);
    }
    entry
}

fn lines(now: Time, summary: &Summary, stored: &Stored, author: &str) -> String {
    let expires = format!(
        "expires in {}",
        in_words(summary.expires.since(now), u64::div_ceil)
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
        PlanStatus::Applied(at) => format!("applied {}", ago(now, at)),
        PlanStatus::Expired => format!("expired {}", ago(now, summary.expires)),
    };
    let Counts {
        add,
        change,
        destroy,
    } = summary.summary;
    let (id, status, age) = (&summary.id, stored.status, ago(now, summary.created));
    format!("{id}  {status}  {author}  {age}  +{add} ~{change} -{destroy}  {remark}\n")
}

/// Formats an age, such as `just now` or `5 minutes ago`.
pub(super) fn ago(now: Time, then: Time) -> String {
    match now.since(then) {
        age if age.as_secs() < 60 => "just now".to_owned(),
        age => format!("{} ago", in_words(age, u64::div_euclid)),
    }
}

/// Formats a duration in its largest unit. `divide` decides the rounding.
pub(crate) fn in_words(span: Duration, divide: fn(u64, u64) -> u64) -> String {
    let mut units = [(86_400, "day"), (3600, "hour"), (60, "minute")].into_iter();
    let (size, unit) = units
        .find(|(size, _)| span.as_secs() >= *size)
        .unwrap_or((1, "second"));
    counted(
        usize::try_from(divide(span.as_secs(), size)).unwrap_or(usize::MAX),
        unit,
    )
}
