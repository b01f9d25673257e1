//! A plan: its row in the list of plans, and its details.

use super::page;
use super::scope::Scope;
use crate::snapshot::{ShownPlan, Snapshot};
use pravo_engine::stored::{PlanStatus, Review};
use pravo_engine::{Address, FileStatus, TextOptions};
use pravo_render::Spelling;
use pravo_render::text::shell_word;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The maximum number of addresses that a row names.
const MAX_NAMED: usize = 20;

/// The maximum number of reasons that are given for a stale plan file.
const MAX_REASONS: usize = 3;

pub(super) fn row(snapshot: &Snapshot, plan: &ShownPlan) -> Value {
    let mut row = match &plan.review {
        Some(review) => stored_row(review, &snapshot.spelling),
        None => plan.changes(None).map_or(json!({}), |changes| {
            let document = &changes.plan;
            let summary = document.summary();
            json!({
                "author": document.actor().or(document.user()),
                "reason": document.reason(),
                "created": document.created(),
                "counts": {"add": summary.add, "change": summary.change, "destroy": summary.destroy},
            })
        }),
    };
    if let Some(status) = &plan.file_status {
        row["file"] = file_row(status);
    }
    row["id"] = plan.id.as_str().into();
    row["name"] = plan.name.as_deref().unwrap_or("Plan").into();
    row["overlaps"] = Vec::from_iter(overlaps(snapshot, plan).into_keys()).into();
    row
}

fn file_row(status: &Result<FileStatus, String>) -> Value {
    match status {
        Ok(FileStatus::Stale(reasons)) => {
            let named = &reasons[..reasons.len().min(MAX_REASONS)];
            json!({"status": "stale", "staleBecause": named.join("; ")})
        }
        Ok(FileStatus::Applied) => json!({"status": "applied"}),
        Ok(_) => json!({"status": "pending"}),
        Err(reason) => json!({"notCompared": reason}),
    }
}

fn stored_row(review: &Review, spelling: &Spelling) -> Value {
    let approvers = review.approvals.iter().map(|it| &it.name);
    json!({
        "author": review.author,
        "reason": review.reason,
        "created": review.created,
        "counts": review.counts,
        "stored": {
            "status": review.status.to_string(),
            "staleBecause": match review.status {
                PlanStatus::Stale(reason) => Some(reason),
                _ => None,
            },
            "isOpen": review.status.is_open(),
            "expires": review.expires,
            "conflicts": page(&review.conflicts, MAX_NAMED, |it| json!(spelling.of(it))),
            "approvedBy": Vec::from_iter(approvers),
            "demand": review.verdict.approvals_needed.as_ref().map(ToString::to_string),
            "missing": review.missing,
            "refusals": review.verdict.refusals,
            "differences": review.differences,
            "otherInputs": review.other_inputs,
        },
    })
}

/// Returns the other open plans that change resources of this one, with those resources.
fn overlaps<'a>(
    snapshot: &'a Snapshot,
    plan: &'a ShownPlan,
) -> BTreeMap<&'a str, Vec<&'a Address>> {
    let mut overlaps = BTreeMap::<_, Vec<_>>::new();
    for address in plan.review.iter().flat_map(|review| review.changes()) {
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
    let mut listed = Vec::from_iter(changes.all());
    listed.sort_by_key(|change| !change.destroys());
    let overlaps = overlaps(scope.snapshot, shown).into_iter().map(|(id, addresses)| {
        json!({"id": id, "addresses": page(addresses, MAX_NAMED, |it| json!(scope.name(it)))})
    });

    // The row of a stored plan has its refusals and approvals.
    let verdict = shown
        .review
        .as_ref()
        .map_or(plan.verdict(), |it| &it.verdict);
    let mut warnings = Vec::new();
    if shown.review.is_none() {
        warnings.extend_from_slice(&verdict.refusals);
        warnings.extend(
            verdict
                .approvals_needed
                .iter()
                .map(|demand| format!("This plan needs {demand}.")),
        );
    }
    warnings.extend(plan.warnings());
    warnings.extend(plan.left_for_next_apply());

    Ok(json!({
        "row": row(scope.snapshot, shown),
        "commit": plan.commit().map(ToString::to_string),
        "changes": page(listed, scope.question.limit(), |change| scope.row(change.address())),
        "otherChanges": plan.other_changes_text(TextOptions::default()),
        "warnings": warnings,
        "satisfied": verdict.satisfied,
        "overlaps": Vec::from_iter(overlaps),
        "commands": commands(scope.snapshot, shown),
    }))
}

/// Returns `pravo` with the flags that reach the root and the workspace which the viewer shows.
fn program(snapshot: &Snapshot) -> String {
    let mut words = vec!["pravo".to_owned()];
    words.extend(snapshot.spelling.command_hints.root.clone());

    let workspace = snapshot.workspace.iter().filter(|it| *it != "default");
    words.extend(workspace.map(|it| format!("-workspace {}", shell_word(it))));
    words.join(" ")
}

/// Returns the commands that take a plan further, each with a label.
fn commands(snapshot: &Snapshot, plan: &ShownPlan) -> Vec<Value> {
    let program = program(snapshot);
    let entry = |label: &str, command: String| {
        let text = command.replacen("pravo", &program, 1);
        json!({"label": label, "text": text})
    };
    let Some(review) = &plan.review else {
        if matches!(
            plan.file_status,
            Some(Ok(FileStatus::Stale(_) | FileStatus::Applied))
        ) {
            return Vec::new();
        }
        let apply = |name: &String| entry("Apply", format!("pravo apply {}", shell_word(name)));
        return plan.name.iter().map(apply).collect();
    };
    let mut commands = Vec::new();
    if review.status.is_open() && review.missing > 0 {
        commands.push(entry("Approve", review.approve_command()));
    }
    match review.status {
        _ if !review.verdict.refusals.is_empty() => {}
        PlanStatus::Pending | PlanStatus::Partial => {
            commands.push(entry("Apply", review.apply_command()));
        }
        PlanStatus::PartlyStale => {
            commands.push(entry("Apply the rest", review.apply_live_command()));
        }
        PlanStatus::Stale(_) | PlanStatus::Applied(_) | PlanStatus::Expired => {}
    }
    commands
}
