//! The tools that read, make and apply stored plans.

use super::{Call, address, is_under};
use crate::answer::{Answer, compact};
use pravo_engine::plan::{Pending, Purpose, SaveOptions};
use pravo_engine::saved::{self, PlanRef};
use pravo_engine::stored::StoredPlans;
use pravo_engine::{ApplyOptions, Error, PlanOptions, Project, Selection};
use pravo_plan::Plan;
use pravo_render::plan::{self as render, Style};
use pravo_state::time::parse_span;
use rmcp::schemars::JsonSchema;
use serde::Deserialize;
use serde_json::json;

#[derive(Default, Deserialize, JsonSchema)]
#[schemars(crate = "rmcp::schemars")]
#[serde(default, deny_unknown_fields)]
pub(super) struct List {
    /// List the applied ones too
    all: bool,
}

pub(super) fn list(call: &Call, arguments: List) -> Result<Answer, Error> {
    let (reviews, errors) = StoredPlans::open(&call.project)?.list_by_state(arguments.all)?;
    let rows = reviews.iter().map(|review| {
        let summary = &review.summary;
        compact(json!({
            "id": summary.id,
            "status": review.stored.status.to_string(),
            "author": review.author,
            "reason": summary.reason,
            "created": summary.created,
            "expires": summary.expires,
            "summary": summary.summary,
            "conflicts": review.stored.conflicts,
        }))
    });
    let unreadable = Vec::from_iter(errors.iter().map(Error::to_string));
    Ok(Answer::new(
        compact(json!({ "unreadable": unreadable })),
        "plans",
        rows,
    ))
}

#[derive(Deserialize, JsonSchema)]
#[schemars(crate = "rmcp::schemars")]
#[serde(deny_unknown_fields)]
pub(super) struct Get {
    id: String,
    /// A resource to explain, with its diff; or a path to list the changes below
    #[serde(default)]
    address: String,
    /// Only this action, such as delete or replace
    #[serde(default)]
    action: String,
}

pub(super) fn get(call: &Call, arguments: Get) -> Result<Answer, Error> {
    let plans = StoredPlans::open(&call.project)?;
    let summary = plans.find(&arguments.id)?;
    let (plan, id) = (plans.read(&summary)?, json!({"id": summary.id}));
    if let Some(change) = plan
        .changes
        .iter()
        .find(|it| it.address.as_str() == arguments.address)
    {
        let reasons = Vec::from_iter(change.reasons.iter().map(ToString::to_string));
        let fields = json!({"reasons": reasons, "dependents": change.dependents});
        let diff = render::change(change, (&plan).into(), Style::default());
        return Ok(Answer::of_text(id, &diff).with(fields));
    }
    Ok(changes(&plan, &arguments.address, &arguments.action).with(id))
}

/// Returns the changes of a plan without their values, destroys first.
fn changes(plan: &Plan, under: &str, action: &str) -> Answer {
    let mut changes = Vec::from_iter(plan.changes.iter().filter(|change| {
        change.is_shown()
            && is_under(&change.address, under)
            && (action.is_empty() || change.action.as_str() == action)
    }));
    changes.sort_by_key(|change| !change.destroys());
    let rows = changes.into_iter().map(|change| {
        let forcing = change
            .extras
            .requires_replace
            .iter()
            .map(ToString::to_string);
        compact(json!({
            "address": change.address,
            "type": change.type_name,
            "action": change.action.as_str(),
            "changed": change.changed_attributes(),
            "forces_replacement": Vec::from_iter(forcing),
            "deposed_objects": Some(change.extras.deposed.len()).filter(|count| *count > 0),
            "applied": change.extras.applied.is_some(),
        }))
    });
    let warnings = plan
        .warnings
        .iter()
        .cloned()
        .chain(plan.summary.left_line());
    let fields = json!({
        "summary": render::conclusion(plan),
        "plan_warnings": Vec::from_iter(warnings),
        "outputs_and_policies": render::other_changes(plan, Style::default()),
    });
    Answer::new(compact(fields), "changes", rows)
}

/// Returns the project with the reason that locks, plans and the log record.
fn because(call: &Call, reason: String) -> Result<Project, Error> {
    if reason.trim().is_empty() {
        return Err("reason: say why, for the people who read the log"
            .to_owned()
            .into());
    }
    Ok(call
        .project
        .with_options(|options| options.reason = Some(reason)))
}

#[derive(Deserialize, JsonSchema)]
#[schemars(crate = "rmcp::schemars")]
#[serde(deny_unknown_fields)]
pub(super) struct Make {
    /// The reason for the change, which reviewers see
    reason: String,
    /// Plan only these addresses
    #[serde(default)]
    only: Vec<String>,
    /// Destroy these and create them again
    #[serde(default)]
    replace: Vec<String>,
    /// Plan to destroy everything
    #[serde(default)]
    destroy: bool,
    /// Keep others from changing the same resources for this long, such as 15m
    reserve: Option<String>,
}

pub(super) fn plan(call: &Call, arguments: Make) -> Result<Answer, Error> {
    let addresses = |texts: &[String]| {
        texts
            .iter()
            .map(|text| address(text))
            .collect::<Result<_, _>>()
    };
    if arguments.destroy && !arguments.replace.is_empty() {
        return Err("give destroy or replace, not both".to_owned().into());
    }
    let mut options = PlanOptions::default();
    options.refresh = call.project.default_refresh();
    options.destroy = arguments.destroy;
    options.replace = addresses(&arguments.replace)?;
    options.cancel = call.cancel.clone();
    if !arguments.only.is_empty() {
        options.selection = Selection::Only(addresses(&arguments.only)?);
    }
    let keep = SaveOptions {
        store: true,
        reserve: arguments.reserve.as_deref().map(parse_span).transpose()?,
        ..SaveOptions::default()
    };
    let mut pending = Pending::new(
        &because(call, arguments.reason)?,
        &options,
        Purpose::Any,
        false,
    )?;
    pending.warn_of_overlaps();
    let needs = pending.check()?.map(|demand| demand.to_string());
    let id = pending.keep(&keep, |_| {})?;
    let fields = json!({"stored": id.is_some(), "id": id, "needs": needs});
    Ok(changes(pending.plan(), "", "").with(fields))
}

#[derive(Deserialize, JsonSchema)]
#[schemars(crate = "rmcp::schemars")]
#[serde(deny_unknown_fields)]
pub(super) struct Apply {
    /// The ID of a stored plan
    id: String,
    /// The reason for the apply, which the log keeps
    reason: String,
}

pub(super) fn apply(call: &Call, arguments: Apply) -> Result<Answer, Error> {
    let (project, plan) = (
        because(call, arguments.reason)?,
        PlanRef::Stored(arguments.id),
    );
    let mut options = ApplyOptions::default();
    options.cancel = call.cancel.clone();
    let outcome = saved::apply(&project, &plan, None, &options, |_| {})?;
    let fields = json!({"txn": outcome.txn, "summary": outcome.summary(), "left": outcome.left});
    let answer = match outcome.error {
        Some(error) => Answer::from(Error::from(error)),
        None => Answer::new(
            json!({}),
            "applied",
            outcome.done.keys().map(ToString::to_string),
        ),
    };
    Ok(answer.with(compact(fields)))
}
