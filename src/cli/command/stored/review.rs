//! Renders the review of a stored plan.

use pravo_engine::stored::Review;
use pravo_state::text::one_line;
use serde_json::{Value, json};

/// Returns the indented lines below the heading of a plan, without those on the checkout.
pub(super) fn lines(review: &Review) -> String {
    let summary = &review.summary;
    let mut lines = Vec::new();
    lines.extend(summary.reason.iter().map(|text| format!("reason: {text}")));
    lines.extend(summary.commit.iter().map(|hash| format!("commit: {hash}")));
    for (approval, role) in &review.approvals {
        lines.push(format!("approved: {} ({role})", approval.name));
    }
    lines.extend(review.demand.iter().map(|demand| match review.missing {
        0 => format!("needs {demand}; none is missing"),
        1 => format!("needs {demand}; 1 is missing"),
        missing => format!("needs {demand}; {missing} are missing"),
    }));
    lines.extend(review.refusals.iter().cloned());
    let lines = lines.iter().map(|line| format!("  {}\n", one_line(line)));
    lines.collect()
}

/// Returns the same as JSON fields.
pub(super) fn fields(review: &Review) -> Value {
    let summary = &review.summary;
    let names = review.approvals.iter().map(|(approval, _)| &approval.name);
    let needed = review.demand.as_ref().map(|demand| {
            json!({"min": demand.min, "role": demand.role, "self": demand.own, "by": demand.by})
        });
    json!({
        "reason": summary.reason,
        "commit": summary.commit.as_ref().map(|commit| &commit.hash),
        "dirty": summary.commit.as_ref().is_some_and(|commit| commit.dirty),
        "approved_by": Vec::from_iter(names),
        "approvals_needed": needed,
        "approvals_missing": review.missing,
        "refusals": review.refusals,
        "differences": review.differences,
        "can_apply_here": review.fits(),
    })
}
