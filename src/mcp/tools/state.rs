//! The tools that read the state.

use super::{Call, Nothing, is_under};
use crate::answer::{Answer, compact, unreadable};
use pravo_engine::state::{Activity, RecordedResource};
use pravo_engine::{Address, Error, Mode, State};
use rmcp::schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

pub(super) fn summary(call: &Call, _: Nothing) -> Result<Answer, Error> {
    let state = call.project.state()?;
    let records = state.records()?;

    let mut types = BTreeMap::<&str, usize>::new();
    for record in &records {
        *types.entry(record.type_name()).or_default() += 1;
    }

    let fields = json!({
        "state": state.location(),
        "sealed": state.is_sealed(),
        "resources": records.len(),
        "drifted": records.iter().filter(|it| has_drifted(it)).count(),
        "specification_has_errors": state.specification_error().is_some(),
        "outputs": Vec::from_iter(state.outputs()?.into_keys()),
    });
    let types = types
        .into_iter()
        .map(|(kind, count)| json!({"type": kind, "count": count}));
    Ok(Answer::new(fields, "types", types))
}

fn has_drifted(record: &RecordedResource) -> bool {
    record.drifted_at().is_some() || record.is_gone()
}

fn row(record: &RecordedResource) -> Value {
    compact(json!({
        "address": record.address(),
        "type": record.type_name(),
        "data_source": record.mode() == Mode::Data,
        "drifted": has_drifted(record),
        "gone": record.is_gone(),
    }))
}

fn attributes(state: &State, record: &RecordedResource) -> impl Iterator<Item = (String, Value)> {
    state
        .attributes(record)
        .into_iter()
        .map(|it| (it.name, it.value.unwrap_or_else(|| "(sensitive)".into())))
}

#[derive(Default, Deserialize, JsonSchema)]
#[schemars(crate = "rmcp::schemars")]
#[serde(default, deny_unknown_fields)]
pub(super) struct List {
    /// Only addresses at or below this path
    under: String,
    /// Only this type
    #[serde(rename = "type")]
    kind: String,
    /// Text in the address or the attributes, in any case
    contains: String,
    /// Only those that changed outside pravo
    drifted: bool,
}

pub(super) fn list(call: &Call, filter: List) -> Result<Answer, Error> {
    let state = call.project.state()?;
    let records = state.records()?;

    let wanted = filter.contains.to_lowercase();
    let contains_wanted = |record: &RecordedResource| {
        let values = Value::from_iter(attributes(&state, record));
        format!("{} {values}", record.address())
            .to_lowercase()
            .contains(&wanted)
    };
    let matches = records.iter().filter(|record| {
        is_under(record.address(), &filter.under)
            && (filter.kind.is_empty() || record.type_name() == filter.kind)
            && (!filter.drifted || has_drifted(record))
            && (wanted.is_empty() || contains_wanted(record))
    });
    Ok(Answer::new(json!({}), "records", matches.map(row)))
}

#[derive(Deserialize, JsonSchema)]
#[schemars(crate = "rmcp::schemars")]
#[serde(deny_unknown_fields)]
pub(super) struct Get {
    address: String,
}

pub(super) fn record(call: &Call, arguments: Get) -> Result<Answer, Error> {
    let state = call.project.state()?;
    let record = state.record(&call.address(&arguments.address)?)?;

    let hint = "all attributes are hidden until \"pravo init\" has saved the provider's schema";
    let details = compact(json!({
        "provider": record.provider(),
        "revision": record.revision(),
        "refreshed_at": record.refreshed_at(),
        "drifted_in": record.drifted_in(),
        "prevent_destroy": record.prevents_destroy(),
        "dependencies": record.dependencies(),
        "hint": (!state.has_schema(&record)).then_some(hint),
    }));
    let attributes = attributes(&state, &record)
        .filter(|(_, value)| !value.is_null())
        .map(|(name, value)| json!({"name": name, "value": value}));
    Ok(Answer::new(row(&record), "attributes", attributes).with(details))
}

#[derive(Deserialize, JsonSchema)]
#[schemars(crate = "rmcp::schemars")]
#[serde(deny_unknown_fields)]
pub(super) struct Graph {
    address: String,
    /// The number of edges to follow; 1 by default
    depth: Option<usize>,
}

pub(super) fn graph(call: &Call, arguments: Graph) -> Result<Answer, Error> {
    let state = call.project.state()?;
    let start = state
        .record(&call.address(&arguments.address)?)?
        .address()
        .clone();
    let records = state.records()?;

    let groups = pravo_engine::Groups::among(records.iter().flat_map(|it| it.dependencies()));

    let mut found = Vec::new();
    for (relation, is_forward) in [("dependency", true), ("dependent", false)] {
        let mut next = BTreeMap::<&Address, Vec<&Address>>::new();
        for record in &records {
            let own = record.address();
            let dependencies = record.dependencies().iter().map(|to| (own, to));
            let memberships = groups.of(own).into_iter().map(|group| (group, own));
            for (from, to) in dependencies.chain(memberships) {
                let (key, value) = if is_forward { (from, to) } else { (to, from) };
                next.entry(key).or_default().push(value);
            }
        }

        let mut seen = BTreeSet::from([&start]);
        let mut level = vec![&start];
        let mut distance = 0;
        while !level.is_empty() && distance < arguments.depth.unwrap_or(1) {
            level = neighbours(level, &next, &mut seen);
            distance += 1;

            let entry = |it| json!({ relation: it, "distance": distance });
            found.extend(level.iter().map(entry));
        }
    }
    Ok(Answer::new(json!({}), "neighbours", found))
}

/// Returns the records one edge away that have not been seen. A group is passed through.
fn neighbours<'a>(
    level: Vec<&'a Address>,
    edges: &BTreeMap<&'a Address, Vec<&'a Address>>,
    seen: &mut BTreeSet<&'a Address>,
) -> Vec<&'a Address> {
    let mut found = Vec::new();
    let mut open = VecDeque::from(level);
    while let Some(from) = open.pop_front() {
        let reached = edges.get(from).into_iter().flatten().copied();
        for to in reached.filter(|it| seen.insert(*it)) {
            if to.is_group() {
                open.push_back(to);
            } else {
                found.push(to);
            }
        }
    }
    found
}

#[derive(Deserialize, JsonSchema)]
#[schemars(crate = "rmcp::schemars")]
#[serde(deny_unknown_fields)]
pub(super) struct Query {
    /// Such as: [for r in resources if r.type == "aws_vpc" {r.attributes.id}]
    expression: String,
}

pub(super) fn query(call: &Call, arguments: Query) -> Result<Answer, Error> {
    let value = call
        .project
        .state()?
        .query_redacted(&arguments.expression)?;
    Ok(Answer::of_text(json!({}), &value))
}

#[derive(Default, Deserialize, JsonSchema)]
#[schemars(crate = "rmcp::schemars")]
#[serde(default, deny_unknown_fields)]
pub(super) struct Log {
    /// Only those that touched an address at or below this path
    under: String,
}

pub(super) fn log(call: &Call, filter: Log) -> Result<Answer, Error> {
    let activity = call.project.state()?.activity(&Activity::default())?;

    let mut rows = Vec::new();
    for transaction in &activity.transactions {
        let changes: Vec<String> = transaction
            .changes()
            .filter(|it| is_under(it.address, &filter.under))
            .map(|it| format!("{} {}", it.action, it.address))
            .collect();
        if changes.is_empty() && !filter.under.is_empty() {
            continue;
        }
        rows.push(compact(json!({
            "id": transaction.id(),
            "kind": transaction.kind(),
            "status": transaction.status().as_str(),
            "started": transaction.started(),
            "author": transaction.author(),
            "reason": transaction.caller().reason,
            "approved_by": transaction.approved_by(),
            "summary": transaction.summary(),
            "error": transaction.error(),
            "changes": changes,
        })));
    }

    let older = compact(json!({"older_not_read": (activity.older > 0).then_some(activity.older)}));
    Ok(Answer::new(unreadable(&activity.unreadable), "transactions", rows).with(older))
}

pub(super) fn locks(call: &Call, _: Nothing) -> Result<Answer, Error> {
    let locks = call.project.state()?.locks()?;
    let rows = locks.found.iter().map(|lock| {
        compact(json!({
            "address": lock.address(),
            "holder": lock.holder().name(),
            "since": lock.since(),
            "reservation": lock.is_reservation(),
            "expires": lock.expires(),
            "stale": lock.is_stale(),
        }))
    });
    Ok(Answer::new(unreadable(&locks.unreadable), "locks", rows))
}
