//! The tools that read the state.

use super::{Call, Nothing, address, is_under};
use crate::answer::{Answer, compact};
use pravo_engine::state::{Listing, Reader, no_record};
use pravo_engine::{Address, Error};
use pravo_state::{LockKind, Record, Standing};
use rmcp::schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// The most transactions that `log` reads.
const MOST_TRANSACTIONS: usize = 1000;

pub(super) fn summary(call: &Call, _: Nothing) -> Result<Answer, Error> {
    let reader = Reader::open(&call.project)?;
    let (records, mut types) = (reader.records()?, BTreeMap::<_, usize>::new());
    for record in records.values() {
        *types.entry(&record.origin.type_name).or_default() += 1;
    }
    let drifted = records.values().filter(|record| has_drifted(record));
    let fields = json!({
        "state": reader.location(),
        "sealed": reader.is_sealed(),
        "resources": records.len(),
        "drifted": drifted.count(),
        "specification_has_errors": reader.specification_error().is_some(),
        "outputs": Vec::from_iter(reader.outputs()?.0.into_keys()),
    });
    let types = types
        .into_iter()
        .map(|(kind, count)| json!({"type": kind, "count": count}));
    Ok(Answer::new(fields, "types", types))
}

fn has_drifted(record: &Record) -> bool {
    record.extras.drifted_at.is_some() || record.gone
}

fn row(record: &Record) -> Value {
    compact(json!({
        "address": record.addr,
        "type": record.origin.type_name,
        "data_source": record.mode == pravo_state::Mode::Data,
        "drifted": has_drifted(record),
        "gone": record.gone,
    }))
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
    let reader = Reader::open(&call.project)?;
    let (records, wanted) = (reader.records()?, filter.contains.to_lowercase());
    let text = |record: &Record| {
        format!(
            "{} {}",
            record.addr,
            Value::from(reader.redacted_attributes(record))
        )
    };
    let matches = records.values().filter(|record| {
        is_under(&record.addr, &filter.under)
            && (filter.kind.is_empty() || record.origin.type_name == filter.kind)
            && (!filter.drifted || has_drifted(record))
            && (wanted.is_empty() || text(record).to_lowercase().contains(&wanted))
    });
    Ok(Answer::new(
        json!({}),
        "records",
        matches.map(|record| row(record)),
    ))
}

#[derive(Deserialize, JsonSchema)]
#[schemars(crate = "rmcp::schemars")]
#[serde(deny_unknown_fields)]
pub(super) struct Get {
    address: String,
}

pub(super) fn record(call: &Call, arguments: Get) -> Result<Answer, Error> {
    let (reader, address) = (Reader::open(&call.project)?, address(&arguments.address)?);
    let record = reader
        .record(&address)?
        .ok_or_else(|| no_record(&address))?;
    let attributes = reader
        .redacted_attributes(&record)
        .into_iter()
        .filter(|it| !it.1.is_null());
    let attributes = attributes.map(|(name, value)| json!({"name": name, "value": value}));
    let hint = "all attributes are hidden until \"pravo init\" has saved the provider's schema";
    Ok(
        Answer::new(row(&record), "attributes", attributes).with(compact(json!({
            "provider": record.origin.provider,
            "revision": record.revision,
            "refreshed_at": record.refreshed_at,
            "drifted_in": record.extras.drifted_in,
            "prevent_destroy": record.prevent_destroy,
            "dependencies": record.dependencies,
            "hint": (!reader.has_schema(&record)).then_some(hint),
        }))),
    )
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
    let (records, start) = (
        Reader::open(&call.project)?.records()?,
        address(&arguments.address)?,
    );
    records.get(&start).ok_or_else(|| no_record(&start))?;
    let mut found = Vec::new();
    for (relation, is_forward) in [("dependency", true), ("dependent", false)] {
        let mut next = BTreeMap::<&Address, Vec<&Address>>::new();
        for (from, record) in &records {
            for to in &record.dependencies {
                let (key, value) = if is_forward { (from, to) } else { (to, from) };
                next.entry(key).or_default().push(value);
            }
        }
        let (mut seen, mut level, mut distance) = (BTreeSet::from([&start]), vec![&start], 0);
        while !level.is_empty() && distance < arguments.depth.unwrap_or(1) {
            let reached = level
                .iter()
                .filter_map(|address| next.get(address))
                .flatten();
            (level, distance) = (
                reached.copied().filter(|it| seen.insert(*it)).collect(),
                distance + 1,
            );
            found.extend(
                level
                    .iter()
                    .map(|it| json!({ relation: it, "distance": distance })),
            );
        }
    }
    Ok(Answer::new(json!({}), "neighbours", found))
}

#[derive(Deserialize, JsonSchema)]
#[schemars(crate = "rmcp::schemars")]
#[serde(deny_unknown_fields)]
pub(super) struct Query {
    /// Such as: [for r in resources if r.type == "aws_vpc" {r.attributes.id}]
    expression: String,
}

pub(super) fn query(call: &Call, arguments: Query) -> Result<Answer, Error> {
    let value = Reader::open(&call.project)?.query_redacted(&arguments.expression)?;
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
    let reader = Reader::open(&call.project)?;
    let mut cursor = reader.log_cursor();
    let ids = reader.next_transaction_ids(&mut cursor, MOST_TRANSACTIONS)?;
    let older = cursor.older();
    let locks = reader.survey_locks()?.read.found;
    let log = reader.some_transactions(&ids)?;
    let rows = log.found.iter().filter_map(|txn| {
        let changes = txn
            .changes
            .iter()
            .filter(|it| is_under(&it.addr, &filter.under));
        let changes = Vec::from_iter(changes.map(|it| format!("{} {}", it.action, it.addr)));
        let is_interrupted = reader.is_interrupted(txn, &locks);
        (filter.under.is_empty() || !changes.is_empty()).then(|| {
            compact(json!({
                "id": txn.id,
                "kind": txn.kind.as_str(),
                "status": if is_interrupted { "interrupted" } else { txn.status.as_str() },
                "started": txn.started,
                "author": txn.holder.author(txn.signer.as_ref().map(|signer| &*signer.name)),
                "reason": txn.holder.reason,
                "approved_by": Vec::from_iter(txn.approvals.iter().map(|it| &it.name)),
                "summary": txn.summary,
                "error": txn.error,
                "changes": changes,
            }))
        })
    });
    let older = compact(json!({"older_not_read": (older > 0).then_some(older)}));
    Ok(Answer::new(unreadable(&log), "transactions", rows).with(older))
}

pub(super) fn locks(call: &Call, _: Nothing) -> Result<Answer, Error> {
    let reader = Reader::open(&call.project)?;
    let locks = reader.list_locks()?;
    let rows = locks.found.iter().map(|lock| {
        compact(json!({
            "address": lock.addr,
            "holder": lock.holder.who(),
            "since": lock.since,
            "reservation": lock.kind == LockKind::Reservation,
            "expires": lock.expires,
            "stale": reader.standing(lock) == Standing::Stale,
        }))
    });
    Ok(Answer::new(unreadable(&locks), "locks", rows))
}

fn unreadable<T>(listing: &Listing<T>) -> Value {
    let errors = listing
        .unreadable
        .iter()
        .map(|(_, error)| error.to_string());
    compact(json!({"unreadable": Vec::from_iter(errors)}))
}
