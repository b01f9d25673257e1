//! Proves a translation by a plan: it may change only what Terraform would change too.

use super::{AdoptOptions, Adoption, Recorded, Remark};
use crate::context::Context;
use crate::error::Error;
use crate::plan::{Pending, PlanOptions, Purpose};
use crate::project::Project;
use crate::state::tfstate::read;
use pravo_plan::{Action, Reason, Refresh};
use pravo_state::Address;
use pravo_state::record::tfstate::InstanceName;
use serde_json::Value;
use std::collections::HashSet;
use std::path::Path;

/// The most changes that an error names.
const MOST_NAMED: usize = 30;

/// Returns the addresses that a plan of Terraform changes.
pub(super) fn changes_in(context: &Context, path: &Path) -> Result<HashSet<String>, Error> {
    let plan = serde_json::from_str::<Value>(&read(context, path)?)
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
        let (cancel, read_only) = (options.cancel.clone(), purpose == Purpose::Show);
        Pending::new(
            project,
            &PlanOptions {
                refresh,
                full: true,
                read_only,
                cancel,
                ..PlanOptions::default()
            },
            purpose,
            false,
        )
    };
    let expected = recorded.expected.as_ref();
    let unread = plan(Refresh::Nothing, Purpose::Show)?.into_plan();
    let unread = HashSet::<&Address>::from_iter(
        unread
            .changes
            .iter()
            .filter(|it| it.is_change())
            .map(|it| &it.address),
    );
    let pending = plan(Refresh::All, Purpose::Apply)?;
    let (file, mut unexplained) = (recorded.path.display().to_string(), Vec::new());
    let mut remark = |code, text| {
        adoption.remarks.push(Remark {
            file: file.clone(),
            line: 0,
            code,
            text,
        })
    };
    let changes = Vec::from_iter(pending.plan().changes.iter().filter(|it| it.is_change()));
    for change in &changes {
        let name = InstanceName::parse(&change.address, change.mode, &change.type_name);
        let record = name.as_ref().and_then(|name| recorded.instances.get(name));
        let name = name.map_or_else(|| change.address.to_string(), |name| name.to_string());
        let why = match record {
            _ if expected.is_some_and(|all| all.contains(&name)) => {
                "Terraform's plan changes it too"
            }
            _ if !unread.contains(&change.address) => "something has changed outside Terraform",
            None if expected.is_none() && change.action == Action::Create => {
                "it is not in the state"
            }
            Some(record) if record.tainted || !change.action.is_change() => {
                "its last apply did not finish"
            }
            _ if change
                .reasons
                .iter()
                .any(|it| matches!(it, Reason::InputsUnknown(_))) =>
            {
                "it reads another change"
            }
            _ => {
                unexplained.push(format!(
                    "  {name}: {} {}",
                    change.action.as_str(),
                    change.changed_attributes().join(", ")
                ));
                continue;
            }
        };
        remark(
            "change",
            format!(
                "the next apply will {} {name}, because {why}.",
                change.action.as_str()
            ),
        );
    }
    if !unexplained.is_empty() {
        let summary = "the translation would change these resources. If Terraform would too, give its plan with -plan";
        let more = unexplained
            .len()
            .checked_sub(MOST_NAMED + 1)
            .map(|more| format!("  and {} more", more + 1));
        unexplained.truncate(MOST_NAMED);
        return Err(Error::detailed(
            summary,
            [unexplained, Vec::from_iter(more)].concat().join("\n"),
        ));
    }
    let differing = pending.plan().outputs.iter().filter(|(_, output)| {
        output
            .before
            .as_ref()
            .zip(output.after.as_ref())
            .is_some_and(|(a, b)| a != b && b.is_wholly_known())
    });
    differing.for_each(|(name, _)| {
        remark(
            "output",
            format!("the output {name} has another value now. Check its translation."),
        )
    });
    adoption.changes = changes.len();
    if changes.is_empty()
        && let Some(error) = pending.apply(|_| {})?.error
    {
        return Err(error.into());
    }
    Ok(())
}
