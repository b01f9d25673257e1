//! One resource, for the inspector: its change, attributes, neighbours and history.

use super::picture::reach;
use super::scope::Scope;
use super::{log, page};
use crate::snapshot::natural_order;
use pravo_render::plan::Style;
use pravo_render::text;
use pravo_state::diagnostic::with_version;
use pravo_state::{Action, Address, Record, Touched, json::from_plain};
use serde_json::{Value, json};

pub(super) fn answer(scope: &Scope<'_>) -> Result<Value, String> {
    let address = &scope.selected()?.ok_or("No resource was named.")?;
    let limit = scope.question.limit();
    let neighbours = |mut all: Vec<&Address>| {
        all.sort_by(|a, b| natural_order(a, b));
        all.dedup();
        page(all, limit, |other| scope.row(other))
    };
    let history = scope.snapshot.activity.log.iter().flat_map(|logged| {
        let written = logged.changes_of(address).iter().filter(|it| wrote(it));
        written.map(move |touched| (logged, touched))
    });
    let history = page(history, limit, |(logged, touched)| {
        json!({
            "transaction": log::row(scope.snapshot, logged),
            "did": touched.action.as_str(),
            "revision": touched.after_revision,
            "isUnknown": touched.unknown,
        })
    });
    Ok(json!({
        "row": scope.row(address),
        "change": change(scope, address),
        "record": scope.record(address).map(|it| record(scope, it)).transpose()?,
        "lock": log::lock(scope.snapshot, address),
        "dependencies": neighbours(scope.dependencies(address).iter().collect()),
        "dependents": neighbours(scope.dependents(address).collect()),
        "history": history,
        "older": scope.snapshot.activity.older,
    }))
}

/// Returns false for a read that found the resource as it was recorded.
fn wrote(touched: &Touched) -> bool {
    !matches!(touched.action, Action::Refresh | Action::Read)
        || touched.before_revision != touched.after_revision
        || touched.unknown
}

fn change(scope: &Scope<'_>, address: &Address) -> Option<Value> {
    let change = scope.change(address)?;
    let plan = &scope.plan?.1.plan;
    Some(json!({
        "text": pravo_render::plan::change(change, plan.into(), Style::default()),
        "reasons": Vec::from_iter(change.reasons.iter().map(ToString::to_string)),
        "warnings": change.extras.warnings,
    }))
}

fn record(scope: &Scope<'_>, record: &Record) -> Result<Value, String> {
    let (values, hidden) = scope
        .reader()
        .ok_or("The state is not open.")?
        .attributes(record);
    let mut attributes = Vec::new();
    for (name, value) in values
        .as_object()
        .into_iter()
        .flatten()
        .filter(|it| !it.1.is_null())
    {
        let text = if hidden.contains(name) {
            None
        } else {
            let data = from_plain(value).map_err(|error| format!("{}: {error}", record.addr))?;
            Some(text::value(&data))
        };
        attributes.push(json!({"name": name, "text": text}));
    }
    let reached = reach(vec![&record.addr], usize::MAX, |it| scope.dependents(it));
    Ok(json!({
        "attributes": attributes,
        "provider": with_version(&record.origin.provider, &record.origin.provider_version),
        "revision": record.revision,
        "refreshed": record.refreshed_at,
        "applied": record.applied_at,
        "driftedIn": record.extras.drifted_in,
        "isProtected": record.prevent_destroy,
        "reach": reached.len() - 1,
    }))
}
