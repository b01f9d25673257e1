//! The JSON document of a plan, which `plan --json` prints and policies check.
//!
//! The structs are the format: their fields, the order of those, and what is null or absent are
//! promised to users. `docs/reference/plan-document.md` describes it.

mod entry;

use crate::{Change, LeftAlone, OutputChange, PathStep, Plan, PlanMode, PlanProvider, Summary};
use entry::Entry;
use pravo_model::transaction::Commit;
use pravo_model::{Address, Data};
use serde::Serialize;
use serde_json::{Map, Value, json};
use std::collections::{BTreeMap, HashMap, HashSet};

/// Selects the entries of a document.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EntryFilter {
    /// The changes, and the nodes that their provider planned as unchanged.
    Planned,
    /// All declared nodes, including skipped ones.
    WithSkipped,
}

/// Says what becomes of sensitive values.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SecretHandling {
    /// They stay as they are.
    Kept,
    /// Each becomes `{"$sensitive": true}`.
    Redacted,
}

/// The top level of the document.
#[derive(Serialize)]
pub struct Document<'a> {
    format: u32,
    created: &'a str,
    command: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    actor: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<&'a str>,
    #[serde(flatten)]
    commit: Option<&'a Commit>,
    lineage: &'a str,
    pub(crate) tags: Tags<'a>,
    mode: PlanMode,
    refresh: &'a str,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    partial: bool,
    providers: &'a [PlanProvider],
    changes: Vec<Entry<'a>>,
    outputs: BTreeMap<&'a str, Output>,
    policies: PolicyChanges,
    summary: PlanSummary,
    /// The warnings. The engine adds those that arose around the plan.
    pub warnings: Vec<&'a str>,
}

#[derive(Clone, Copy, Serialize)]
pub(crate) struct Tags<'a> {
    #[serde(rename = "t")]
    values: &'a [String],
    #[serde(rename = "T")]
    inject_vars: bool,
}

#[derive(Serialize)]
struct Output {
    action: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    before: Option<Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    after: Option<Value>,
    sensitive: bool,
}

/// The policies that a plan changes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct PolicyChanges {
    /// The new policies.
    pub added: Vec<Address>,
    /// The policies that get another rule or description.
    pub changed: Vec<Address>,
    /// The policies that are no longer enforced afterwards.
    pub removed: Vec<Address>,
}

/// The counts of a plan. A replacement counts in `add`, `destroy` and `replace`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct PlanSummary {
    /// Objects to create.
    pub add: usize,
    /// Objects to update in place.
    pub change: usize,
    /// Objects to destroy.
    pub destroy: usize,
    /// The changed resources and all that depend on them.
    pub blast_radius: usize,
    /// Objects to replace.
    pub replace: usize,
    /// Data sources that are read during the apply, or differ from their records.
    pub read: usize,
    /// Records to remove while their objects stay.
    pub forget: usize,
    /// Records that have a new address.
    pub moved: usize,
    /// Objects that were imported.
    pub imported: usize,
    /// Resources and data sources that the plan reached.
    pub planned: usize,
    /// All resources and data sources, declared or recorded.
    pub total: usize,
    /// Resources and data sources that no change reached.
    pub skipped: usize,
    /// Records that were read from their providers.
    pub refreshed: usize,
    /// Records whose objects changed outside pravo.
    pub drifted: usize,
    /// Records that were not read, and are younger than their refresh age.
    pub within_refresh_age: usize,
    /// Records that were not read, and are older than their refresh age.
    pub not_read: usize,
    /// The seconds since the oldest resource among these was read, if that is an hour or more.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub oldest_unread_seconds: Option<u64>,
    /// Ephemeral resources that were opened.
    pub ephemeral: usize,
    /// Provider functions that were called.
    pub calls: usize,
}

/// Returns the document as JSON, with its sensitive values.
pub fn document(plan: &Plan, entry_filter: EntryFilter) -> Value {
    json!(Document::new(plan, entry_filter, SecretHandling::Kept))
}

impl<'a> Document<'a> {
    /// Describes a plan.
    pub fn new(plan: &'a Plan, entry_filter: EntryFilter, secrets: SecretHandling) -> Self {
        let header = &plan.header;
        let outputs = plan
            .outputs
            .changed
            .iter()
            .map(|(name, change)| (name.as_str(), Output::new(change, secrets)));

        Self {
            format: 1,
            created: &header.created,
            command: &header.command,
            actor: header.actor.as_deref(),
            reason: header.reason.as_deref(),
            commit: header.commit.as_ref(),
            lineage: &header.lineage,
            tags: Tags {
                values: &header.tags,
                inject_vars: header.inject_vars,
            },
            mode: header.mode,
            refresh: &header.refresh,
            partial: plan.summary.is_partial(),
            providers: &plan.providers,
            changes: entries(plan, entry_filter, secrets),
            outputs: outputs.collect(),
            policies: policy_changes(plan),
            summary: summary(&plan.summary),
            warnings: plan.warnings.iter().map(String::as_str).collect(),
        }
    }

    /// Leaves out the dependencies and the dependents, which can be far longer than all the rest.
    pub(crate) fn without_edges(mut self) -> Self {
        for entry in &mut self.changes {
            (entry.dependencies, entry.dependents) = (&[], &[]);
        }
        self
    }
}

/// Lists the declared nodes in their order, then the removed ones, then the ephemeral ones.
fn entries(plan: &Plan, entry_filter: EntryFilter, secrets: SecretHandling) -> Vec<Entry<'_>> {
    let changes: HashMap<&Address, &Change> =
        plan.changes.iter().map(|it| (&it.address, it)).collect();
    let spelling = &plan.spelling();
    let left_alone: HashMap<&Address, &LeftAlone> =
        plan.left_alone.iter().map(|it| (&it.address, it)).collect();

    let mut entries = Vec::new();
    for address in &plan.order {
        if let Some(change) = changes.get(address) {
            entries.extend(Entry::with_deposed(change, spelling, secrets));
        } else if let Some(node) = left_alone.get(address)
            && (entry_filter == EntryFilter::WithSkipped || !node.skipped)
        {
            entries.push(Entry::left_alone(node, spelling));
        }
    }

    let declared: HashSet<&Address> = plan.order.iter().collect();
    for removed in plan
        .changes
        .iter()
        .filter(|it| !declared.contains(&it.address))
    {
        entries.extend(Entry::with_deposed(removed, spelling, secrets));
    }

    entries.extend(plan.ephemerals.iter().map(Entry::ephemeral));
    entries
}

impl Output {
    fn new(change: &OutputChange, secrets: SecretHandling) -> Self {
        let side = |mut data: Data| {
            if change.sensitive && secrets == SecretHandling::Redacted {
                hide(&mut data, &[]);
            }
            value(&data)
        };
        Self {
            action: change.action.as_str(),
            before: change.before.clone().map(side),
            after: change.after.clone().map(side),
            sensitive: change.sensitive,
        }
    }
}

/// Returns the policies that a plan changes.
pub fn policy_changes(plan: &Plan) -> PolicyChanges {
    let with = |action| plan.policies_with(action).into_iter().cloned().collect();
    PolicyChanges {
        added: with("added"),
        changed: with("changed"),
        removed: with("removed"),
    }
}

/// Returns those counts of a plan that are public.
pub fn summary(summary: &Summary) -> PlanSummary {
    PlanSummary {
        add: summary.add,
        change: summary.change,
        destroy: summary.destroy,
        blast_radius: summary.blast_radius,
        replace: summary.replace,
        read: summary.read,
        forget: summary.forget,
        moved: summary.moved,
        imported: summary.imported,
        planned: summary.planned,
        total: summary.total,
        skipped: summary.skipped,
        refreshed: summary.refreshed,
        drifted: summary.drifted,
        within_refresh_age: summary.within_refresh_age,
        not_read: summary.not_read,
        oldest_unread_seconds: summary.oldest_unread_seconds,
        ephemeral: summary.ephemeral,
        calls: summary.calls,
    }
}

/// Converts the object before or after a change to JSON.
pub fn object(change: &Change, object: &Data, secrets: SecretHandling) -> Value {
    if secrets == SecretHandling::Kept {
        return value(object);
    }

    let by_schema = pravo_model::sensitive(&change.schema, object);
    let marked = change
        .extras
        .sensitive
        .iter()
        .chain(&change.extras.sensitive_before);

    let mut object = object.clone();
    for path in by_schema.iter().chain(marked) {
        hide(&mut object, &path.0);
    }
    value(&object)
}

/// Hides the value at a path. A list along the path is hidden entirely, because its elements may
/// have other indexes on the other side of the change.
fn hide(data: &mut Data, path: &[PathStep]) {
    match (data, path) {
        (Data::Null | Data::Unknown, _) => {}
        (Data::Dynamic(_, inner), _) => hide(inner, path),
        (Data::Map(entries), [PathStep::Attribute(key) | PathStep::Key(key), rest @ ..]) => {
            if let Some(entry) = entries.get_mut(key) {
                hide(entry, rest);
            }
        }
        (data, _) => *data = Data::Map([("$sensitive".to_owned(), true.into())].into()),
    }
}

/// Converts a value to JSON with sorted keys. An unknown value becomes `{"$unknown": true}`.
pub fn value(data: &Data) -> Value {
    match data {
        Data::Null => Value::Null,
        Data::Bool(flag) => (*flag).into(),
        Data::Number(number) => number
            .as_str()
            .parse::<serde_json::Number>()
            .map_or_else(|_| number.as_str().into(), Value::Number),
        Data::String(text) => text.as_str().into(),
        Data::List(items) => items.iter().map(value).collect::<Vec<_>>().into(),
        Data::Map(entries) => {
            let entries = entries
                .iter()
                .map(|(name, inner)| (name.to_owned(), value(inner)));
            entries.collect::<Map<_, _>>().into()
        }
        Data::Dynamic(_, inner) => value(inner),
        Data::Unknown => json!({"$unknown": true}),
    }
}

#[cfg(test)]
mod tests;
