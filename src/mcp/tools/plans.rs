//! The tools that read, make and apply stored plans.

use super::{Call, is_under};
use crate::answer::{Answer, compact, unreadable};
use pravo_engine::{
    Applied, ApplyOptions, Error, PlanDocument, PlanOptions, PlanRef, Project, Purpose,
    SaveOptions, Selection, TextOptions, parse_duration,
};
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
    let reviews = call.project.stored_plans()?.list_by_state(arguments.all)?;
    let rows = reviews.found.iter().map(|review| {
        compact(json!({
            "id": review.id,
            "status": review.status.to_string(),
            "author": review.author,
            "reason": review.reason,
            "created": review.created,
            "expires": review.expires,
            "summary": review.counts,
            "conflicts": review.conflicts,
        }))
    });
    Ok(Answer::new(unreadable(&reviews.unreadable), "plans", rows))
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
    let plan = call.project.stored_plan(&arguments.id)?.into_document();
    let id = json!({"id": plan.name()});

    let address = call.address(&arguments.address).ok();
    if let Some(change) = plan
        .changes()
        .find(|it| Some(it.address()) == address.as_ref())
    {
        let fields = json!({"reasons": change.reasons(), "dependents": change.dependents()});
        return Ok(Answer::of_text(id, &change.to_text(TextOptions::default())).with(fields));
    }
    Ok(changes(&plan, &arguments.address, &arguments.action).with(id))
}

/// Returns the changes of a plan without their values, destroys first.
fn changes(plan: &PlanDocument, under: &str, action: &str) -> Answer {
    let mut changes = Vec::from_iter(plan.changes().filter(|change| {
        change.is_shown()
            && is_under(change.address(), under)
            && (action.is_empty() || change.action().as_str() == action)
    }));
    changes.sort_by_key(|change| !change.destroys());

    let rows = changes.into_iter().map(|change| {
        compact(json!({
            "address": change.address(),
            "type": change.type_name(),
            "action": change.action().as_str(),
            "changed": change.changed_attributes(),
            "forces_replacement": change.requires_replace(),
            "deposed_objects": Some(change.deposed_objects()).filter(|count| *count > 0),
            "applied": change.applied_in().is_some(),
        }))
    });

    let mut warnings = plan.warnings();
    warnings.extend(plan.left_for_next_apply());
    let fields = json!({
        "summary": plan.conclusion(),
        "plan_warnings": warnings,
        "outputs_and_policies": plan.other_changes_text(TextOptions::default()),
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
            .map(|text| call.address(text))
            .collect::<Result<_, _>>()
    };
    if arguments.destroy && !arguments.replace.is_empty() {
        return Err("give destroy or replace, not both".to_owned().into());
    }
    let mut options = PlanOptions::default();
    options.refresh = call.project.default_refresh();
    options.purpose = Purpose::Store;
    options.destroy = arguments.destroy;
    options.replace = addresses(&arguments.replace)?;
    options.cancel = call.cancel.clone();
    if !arguments.only.is_empty() {
        options.selection = Selection::Only(addresses(&arguments.only)?);
    }

    let mut keep = SaveOptions::default();
    keep.store = true;
    keep.reserve = arguments
        .reserve
        .as_deref()
        .map(parse_duration)
        .transpose()?;

    let mut planned = because(call, arguments.reason)?.plan(&options)?;
    let id = planned.keep(&keep)?;

    let plan = planned.as_document();
    let needs = plan
        .verdict()
        .approvals_needed
        .as_ref()
        .map(ToString::to_string);
    let fields = json!({"stored": id.is_some(), "id": id, "needs": needs});
    Ok(changes(plan, "", "").with(fields))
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
    let project = because(call, arguments.reason)?;
    let mut options = ApplyOptions::default();
    options.cancel = call.cancel.clone();

    let fields = |applied: &Applied| {
        compact(json!({
            "txn": applied.transaction,
            "summary": applied.summary(),
            "left": applied.left,
        }))
    };
    match project.apply(&PlanRef::Stored(arguments.id), &options) {
        Ok(applied) => {
            let done = applied
                .saved
                .iter()
                .flat_map(|it| &it.done)
                .map(ToString::to_string);
            Ok(Answer::new(json!({}), "applied", done).with(fields(&applied)))
        }
        Err(Error::Incomplete { applied, cause }) => {
            Ok(Answer::from(*cause).with(fields(&applied)))
        }
        Err(error) => Err(error),
    }
}
