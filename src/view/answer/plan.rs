//! A plan: its row in the list of plans, and its details.

use super::page;
use super::scope::Scope;
use crate::snapshot::{ShownPlan, Snapshot};
use pravo_engine::stored::{PlanStatus, Review, apply_command, command, only_command};
use pravo_render::plan::{Style, other_changes};
use pravo_state::Address;
use pravo_state::diagnostic::shell_word;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The most addresses that a row names.
const MOST_NAMED: usize = 20;

pub(super) fn row(snapshot: &Snapshot, plan: &ShownPlan) -> Value {
    let mut row = match &plan.review {
        Some(review) => stored_row(review),
        None => plan.changes(None).map_or(json!({}), |changes| {
            let (header, summary) = (&changes.plan.header, &changes.plan.summary);
            json!({
                "author": header.actor.as_ref().or(header.user.as_ref()),
                "reason": header.reason,
                "created": header.created,
                "counts": {"add": summary.add, "change": summary.change, "destroy": summary.destroy},
            })
        }),
    };
    row["id"] = plan.id.as_str().into();
    row["name"] = plan.name.as_deref().unwrap_or("Plan").into();
    row["overlaps"] = Vec::from_iter(overlaps(snapshot, plan).into_keys()).into();
    row
}

fn stored_row(review: &Review) -> Value {
    let (summary, stored) = (&review.summary, &review.stored);
    let approvers = review.approvals.iter().map(|(approval, _)| &approval.name);
    json!({
        "author": review.author,
        "reason": summary.reason,
        "created": summary.created,
        "counts": summary.summary,
        "stored": {
            "status": stored.status.to_string(),
            "staleBecause": match stored.status {
                PlanStatus::Stale(reason) => Some(reason),
                _ => None,
            },
            "isOpen": stored.status.is_open(),
            "expires": summary.expires,
            "conflicts": page(&stored.conflicts, MOST_NAMED, |address| json!(address)),
            "approvedBy": Vec::from_iter(approvers),
            "demand": review.demand.as_ref().map(ToString::to_string),
            "missing": review.missing,
            "refusals": review.refusals,
            "differences": review.differences,
        },
    })
}

/// Returns the other open plans that change resources of this one, with those resources.
fn overlaps<'a>(
    snapshot: &'a Snapshot,
    plan: &'a ShownPlan,
) -> BTreeMap<&'a str, Vec<&'a Address>> {
    let mut overlaps = BTreeMap::<_, Vec<_>>::new();
    for address in plan
        .review
        .iter()
        .flat_map(|review| review.summary.counted())
    {
        let all = snapshot.plans.on(address);
        if all.len() > 1 && all.iter().any(|other| other.id == plan.id) {
            for other in all.iter().filter(|other| other.id != plan.id) {
                overlaps.entry(other.id.as_str()).or_default().push(address);
            }
        }
    }
    overlaps
}

pub(super) fn answer(scope: &Scope<'_>) -> Result<Value, String> {
    let (shown, changes) = scope.plan.ok_or("No plan was named.")?;
    let plan = &changes.plan;
    let mut listed = Vec::from_iter(&plan.changes);
    listed.sort_by_key(|change| !change.destroys());
    let overlaps = overlaps(scope.snapshot, shown).into_iter().map(|(id, addresses)| {
        json!({"id": id, "addresses": page(addresses, MOST_NAMED, |address| json!(address))})
    });
    Ok(json!({
        "row": row(scope.snapshot, shown),
        "commit": plan.header.commit.as_ref().map(ToString::to_string),
        "changes": page(listed, scope.question.limit(), |change| scope.row(&change.address)),
        "otherChanges": other_changes(plan, Style::default()),
        "warnings": Vec::from_iter(plan.warnings.iter().cloned().chain(plan.summary.left_line())),
        "overlaps": Vec::from_iter(overlaps),
        "commands": commands(shown),
    }))
}

/// Returns the commands that take a plan further, each with a label.
fn commands(plan: &ShownPlan) -> Vec<Value> {
    let entry = |label: &str, text: String| json!({"label": label, "text": text});
    let Some(review) = &plan.review else {
        let apply = |name: &String| entry("Apply", format!("pravo apply {}", shell_word(name)));
        return plan.name.iter().map(apply).collect();
    };
    let (summary, stored) = (&review.summary, &review.stored);
    let mut commands = Vec::new();
    if stored.status.is_open() && review.missing > 0 {
        commands.push(entry("Approve", command(summary, "plan approve")));
    }
    match stored.status {
        _ if !review.refusals.is_empty() => {}
        PlanStatus::Pending | PlanStatus::Partial => {
            commands.push(entry("Apply", apply_command(summary)));
        }
        PlanStatus::PartlyStale => {
            commands.push(entry("Apply the rest", only_command(summary, &stored.live)));
        }
        PlanStatus::Stale(_) | PlanStatus::Applied(_) | PlanStatus::Expired => {}
    }
    commands
}
