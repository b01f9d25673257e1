//! One resource, for the inspector: its change, attributes, neighbours and history.

use super::picture::reach;
use super::scope::Scope;
use super::{log, page};
use crate::snapshot::natural_order;
use pravo_engine::state::RecordedResource;
use pravo_engine::{Address, TextOptions, terraform_value_text};
use pravo_render::text::{json_value, with_version};
use serde_json::{Value, json};

pub(super) fn answer(scope: &Scope<'_>) -> Result<Value, String> {
    let address = &scope.selected()?.ok_or("No resource was named.")?;
    let limit = scope.question.limit();
    let neighbours = |mut all: Vec<&Address>| {
        all.sort_by(|a, b| natural_order(a, b));
        all.dedup();
        page(all, limit, |other| scope.row(other))
    };

    let history = scope.snapshot.activity.log.history(address);
    let history = page(history, limit, |(transaction, change)| {
        json!({
            "transaction": log::row(scope.snapshot, transaction),
            "did": change.action,
            "revision": change.after_revision,
            "isUnknown": change.is_unknown,
            "movedFrom": change.moved_from.map(|it| scope.name(it)),
        })
    });

    Ok(json!({
        "row": scope.row(address),
        "change": change(scope, address),
        "record": scope.record(address).map(|it| record(scope, it)).transpose()?,
        "lock": log::lock(scope.snapshot, address),
        "dependencies": neighbours(scope.dependencies(address)),
        "dependents": neighbours(scope.dependents(address).collect()),
        "history": history,
        "older": scope.snapshot.activity.log.older,
    }))
}

fn change(scope: &Scope<'_>, address: &Address) -> Option<Value> {
    let change = scope.change(address)?;

    Some(json!({
        "text": change.to_text(TextOptions::default()),
        "reasons": change.reasons_in_own_words(),
        "warnings": change.warnings(),
    }))
}

fn record(scope: &Scope<'_>, record: &RecordedResource) -> Result<Value, String> {
    let state = scope.state().ok_or("The state is not open.")?;

    let mut attributes = Vec::new();
    for attribute in state.attributes(record) {
        let text = match &attribute.value {
            Some(Value::Null) => continue,
            Some(value) if scope.snapshot.spelling.syntax.has_blocks() => {
                Some(terraform_value_text(value, &Value::Null))
            }
            Some(value) => {
                Some(json_value(value).map_err(|error| format!("{}: {error}", record.address()))?)
            }
            None => None,
        };
        attributes.push(json!({"name": attribute.name, "text": text}));
    }

    let reached = reach(vec![record.address()], usize::MAX, |it| {
        scope.dependents(it)
    });
    Ok(json!({
        "attributes": attributes,
        "provider": with_version(record.provider(), record.provider_version()),
        "revision": record.revision(),
        "refreshed": record.refreshed_at(),
        "applied": record.applied_at(),
        "driftedIn": record.drifted_in(),
        "isProtected": record.prevents_destroy(),
        "reach": reached.len() - 1,
    }))
}
