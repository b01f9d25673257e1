//! Proves a translation by a plan: it may change only what Terraform would change too.

use super::{AdoptOptions, Adoption, Recorded};
use crate::context::Context;
use crate::error::Error;
use crate::plan::{PlanOptions, Planned, Purpose};
use crate::project::Project;
use pravo_model::Address;
use pravo_model::terraform::InstanceName;
use pravo_plan::{Action, Change, Reason, Refresh};
use serde_json::Value;
use std::collections::HashSet;
use std::path::Path;

/// The maximum number of changes that an error names.
const MAX_NAMED: usize = 30;

/// Returns the addresses that a plan of Terraform changes.
pub(super) fn changes_in(context: &Context, path: &Path) -> Result<HashSet<String>, Error> {
    let plan = pravo_model::json::from_str::<Value>(&context.read_text(path)?)
        .ok()
        .filter(|it| it.get("planned_values").is_some());
    let plan = plan.ok_or_else(|| {
        format!(
            "{} is not the output of \"terraform show -json PLAN\"",
            path.display()
        )
    })?;
    let all = plan["resource_changes"].as_array().into_iter().flatten();
    let changed = all.filter(|it| it["change"]["actions"][0] != "no-op");
    Ok(changed
        .filter_map(|it| Some(it["address"].as_str()?.to_owned()))
        .collect())
}

/// Plans twice: against the state as Terraform left it, and then with every object read. A change
/// that only the second plan has is drift. Without any change, an apply confirms the records.
pub(super) fn check(
    project: &Project,
    recorded: &Recorded,
    options: &AdoptOptions,
    adoption: &mut Adoption,
) -> Result<(), Error> {
    let plan = |refresh, purpose| {
        let options = PlanOptions {
            refresh,
            purpose,
            full: true,
            read_only: purpose == Purpose::Show,
            cancel: options.cancel.clone(),
            ..PlanOptions::default()
        };
        Planned::make(Context::begin(project), &options)
    };
    let unread = plan(Refresh::Nothing, Purpose::Show)?.into_document();
    let unread = unread.plan().changes.iter().filter(|it| it.is_change());
    let unread = HashSet::<&Address>::from_iter(unread.map(|it| &it.address));
    let planned = plan(Refresh::All, Purpose::Apply)?;
    let mut remark = |code, text| adoption.remarks.push(recorded.remark(code, text));
    let changes = Vec::from_iter(
        planned
            .as_document()
            .plan()
            .changes
            .iter()
            .filter(|it| it.is_change()),
    );
    let mut unexplained = Vec::new();
    for change in &changes {
        let name = InstanceName::parse(&change.address, change.mode, &change.type_name);
        let why = explain(
            change,
            name.as_ref(),
            recorded,
            unread.contains(&change.address),
        );
        let name = name.map_or_else(|| change.address.to_string(), |name| name.to_string());
        let action = change.action.as_str();
        if let Some(why) = why {
            remark(
                "change",
                format!("the next apply will {action} {name}, because {why}."),
            );
        } else {
            let attributes = change.changed_attributes().join(", ");
            unexplained.push(format!("  {name}: {action} {attributes}"));
        }
    }
    if !unexplained.is_empty() {
        return Err(unexplained_changes(unexplained));
    }
    for (name, output) in &planned.as_document().plan().outputs.changed {
        if let (Some(before), Some(after)) = (&output.before, &output.after)
            && before != after
            && after.is_wholly_known()
        {
            let text = format!("the output {name} has another value now. Check its translation.");
            remark("output", text);
        }
    }
    adoption.changes = changes.len();
    if changes.is_empty() {
        planned.apply()?;
    }
    Ok(())
}

/// Returns the reason why Terraform would make a change too, if there is one.
fn explain(
    change: &Change,
    name: Option<&InstanceName>,
    recorded: &Recorded,
    is_planned_without_refresh: bool,
) -> Option<&'static str> {
    let reads_unknown = |reason: &Reason| matches!(reason, Reason::InputsUnknown(_));
    Some(match name.and_then(|name| recorded.instances.get(name)) {
        _ if name.is_some_and(|name| recorded.expects_change(name)) => {
            "Terraform's plan changes it too"
        }
        _ if !is_planned_without_refresh => "something has changed outside Terraform",
        None if recorded.expected.is_none() && change.action == Action::Create => {
            "it is not in the state"
        }
        Some(record) if record.tainted || !change.action.is_change() => {
            "its last apply did not finish"
        }
        _ if change.reasons.iter().any(reads_unknown) => "it reads another change",
        _ => return None,
    })
}

fn unexplained_changes(mut lines: Vec<String>) -> Error {
    if lines.len() > MAX_NAMED {
        let more = lines.split_off(MAX_NAMED).len();
        lines.push(format!("  and {more} more"));
    }
    let summary = "the translation would change these resources. If Terraform would too, give its \
                   plan with -plan";
    Error::detailed(summary, lines.join("\n"))
}
