//! The JSON document of a plan, which `plan --json` prints and policies check. Sensitive values are
//! masked only if [`redact`] is called first.

use crate::{
    Action, Change, LeftAlone, Order, OutputChange, PathStep, Plan, Reason, Summary, UsedEphemeral,
};
use pravo_state::{Address, Data};
use serde_json::{Map, Value, json};
use std::collections::HashMap;
use std::sync::Arc;

/// Selects the entries of a document.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shown {
    /// The changes, and the nodes that their provider planned as unchanged.
    Planned,
    /// All declared nodes, including skipped ones.
    WithSkipped,
}

/// Builds the document.
pub fn document(plan: &Plan, shown: Shown) -> Value {
    let header = &plan.header;
    let mut top = Map::new();
    top.insert("format".into(), json!(1));
    top.insert("created".into(), json!(header.created));
    top.insert("command".into(), json!(header.command));
    if let Some(actor) = &header.actor {
        top.insert("actor".into(), json!(actor));
    }
    if let Some(reason) = &header.reason {
        top.insert("reason".into(), json!(reason));
    }
    if let Some(commit) = &header.commit {
        top.insert("commit".into(), json!(commit.hash));
        flag(&mut top, "dirty", commit.dirty);
    }
    top.insert("lineage".into(), json!(header.lineage));
    top.insert(
        "tags".into(),
        json!({"t": header.tags, "T": header.inject_vars}),
    );
    top.insert("mode".into(), json!(header.mode.as_str()));
    top.insert("refresh".into(), json!(header.refresh));
    flag(&mut top, "partial", plan.summary.left_out > 0);
    let providers: Vec<Value> = plan
        .providers
        .iter()
        .map(|p| json!({"key": p.key, "source": p.source, "version": p.version}))
        .collect();
    top.insert("providers".into(), providers.into());
    top.insert("changes".into(), entries(plan, shown).into());
    let outputs: Map<String, Value> = plan
        .outputs
        .iter()
        .map(|(name, change)| (name.clone(), output(change)))
        .collect();
    top.insert("outputs".into(), outputs.into());
    top.insert(
        "policies".into(),
        ["added", "changed", "removed"]
            .into_iter()
            .map(|action| (action, json!(plan.policies_with(action))))
            .collect(),
    );
    top.insert("summary".into(), summary(&plan.summary));
    top.insert("warnings".into(), json!(plan.warnings));
    top.into()
}

/// Replaces every sensitive value with `{"$sensitive": true}`. Afterwards the plan can only be used
/// to build its document.
pub fn redact(plan: &mut Plan) {
    for change in &mut plan.changes {
        for object in [&mut change.before, &mut change.after]
            .into_iter()
            .flatten()
        {
            let by_schema = pravo_state::sensitive(&change.schema, object);
            let marked = change
                .extras
                .sensitive
                .iter()
                .chain(&change.extras.sensitive_before);
            for path in by_schema.iter().chain(marked) {
                hide(Arc::make_mut(object), &path.0);
            }
        }
    }
    for output in plan.outputs.values_mut().filter(|output| output.sensitive) {
        for value in [&mut output.before, &mut output.after]
            .into_iter()
            .flatten()
        {
            hide(value, &[]);
        }
    }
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

/// Formats a document with two spaces of indentation and a final newline.
pub fn text(document: &Value) -> String {
    format!("{document:#}\n")
}

fn entries(plan: &Plan, shown: Shown) -> Vec<Value> {
    let changes: HashMap<&Address, &Change> =
        plan.changes.iter().map(|c| (&c.address, c)).collect();
    let left: HashMap<&Address, &LeftAlone> =
        plan.left_alone.iter().map(|l| (&l.address, l)).collect();
    let mut all = Vec::new();
    for address in &plan.order {
        if let Some(change) = changes.get(address) {
            all.extend(with_deposed(change));
        } else if let Some(node) = left.get(address)
            && (shown == Shown::WithSkipped || !node.skipped)
        {
            all.push(left_alone(node));
        }
    }
    let declared: std::collections::HashSet<&Address> = plan.order.iter().collect();
    let removed = plan
        .changes
        .iter()
        .filter(|c| !declared.contains(&c.address));
    all.extend(removed.flat_map(with_deposed));
    all.extend(plan.ephemerals.iter().map(ephemeral));
    all
}

/// Returns the fields that every entry begins with.
fn head(address: &Address, mode: &str, type_name: &str, action: &str) -> Map<String, Value> {
    let fields = [
        ("addr", address.as_str()),
        ("mode", mode),
        ("type", type_name),
        ("name", &address.name()),
        ("action", action),
    ];
    Map::from_iter(fields.map(|(name, text)| (name.into(), text.into())))
}

fn ephemeral(used: &UsedEphemeral) -> Value {
    let (mode, action) = if used.is_call {
        ("call", "call")
    } else {
        ("ephemeral", "open")
    };
    let mut fields = head(&used.address, mode, &used.type_name, action);
    fields.insert("provider".into(), json!(used.provider));
    flag(&mut fields, "deferred", used.deferred);
    list(&mut fields, "dependencies", &used.dependencies);
    fields.into()
}

/// Returns a `delete` for each deposed object of a change, then the entry of the change itself.
fn with_deposed(change: &Change) -> impl Iterator<Item = Value> {
    let delete = |id: &Option<String>| {
        let (mode, action) = (change.mode.as_str(), Action::Delete.as_str());
        let mut fields = head(&change.address, mode, &change.type_name, action);
        fields.insert("provider".into(), json!(change.provider));
        list(&mut fields, "reasons", &[Reason::Deposed]);
        fields.insert("deposed".into(), json!([id]));
        fields.into()
    };
    let deposed = change.extras.deposed.iter().map(delete);
    deposed.chain([entry(change)])
}

fn entry(change: &Change) -> Value {
    let (mode, action) = (change.mode.as_str(), change.action.as_str());
    let mut fields = head(&change.address, mode, &change.type_name, action);
    if !change.provider.is_empty() {
        fields.insert("provider".into(), json!(change.provider));
    }
    list(&mut fields, "reasons", &change.reasons);
    list(
        &mut fields,
        "requires_replace",
        &change.extras.requires_replace,
    );
    if let Some(before) = &change.before {
        fields.insert("before".into(), value(before));
    }
    if let Some(after) = &change.after {
        fields.insert("after".into(), value(after));
    }
    flag(&mut fields, "deferred", change.deferred());
    flag(&mut fields, "refreshed", change.refreshed);
    flag(&mut fields, "drifted", change.drifted);
    if let Some(txn) = &change.extras.applied {
        fields.insert("applied".into(), json!(txn));
    }
    list(&mut fields, "dependencies", &change.dependencies);
    list(&mut fields, "dependents", &change.dependents);
    if let Some(from) = change.moved_from() {
        fields.insert("moved_from".into(), json!(from));
    }
    if let Some(id) = &change.extras.imported {
        fields.insert("imported_id".into(), json!(id));
    }
    let order = match change.order {
        Order::DeleteFirst => None,
        Order::CreateFirst => Some("create_first"),
        Order::LeaveOld => Some("leave_old"),
    };
    if let Some(order) = order {
        fields.insert("order".into(), json!(order));
    }
    if !change.extras.deposed.is_empty() {
        fields.insert("deposed".into(), json!(change.extras.deposed));
    }
    let lifecycle = lifecycle(change);
    if !lifecycle.is_empty() {
        fields.insert("lifecycle".into(), lifecycle.into());
    }
    if let Some(author) = &change.extras.created {
        fields.insert("created".into(), json!(author));
    }
    if !change.extras.commands.is_empty() {
        fields.insert("commands".into(), json!(change.extras.commands));
    }
    list(&mut fields, "warnings", &change.extras.warnings);
    fields.into()
}

/// Returns the fields of `$lifecycle` that change, with their new values.
fn lifecycle(change: &Change) -> Map<String, Value> {
    let mut fields = Map::new();
    for reason in &change.reasons {
        if let Reason::LifecycleChanged(was, now) = reason {
            let changed = was.changed_fields(*now);
            fields.extend(changed.map(|(name, value)| (name.to_owned(), value.into())));
        }
        flag(
            &mut fields,
            "replace_triggered_by",
            *reason == Reason::TriggersDiffer,
        );
    }
    fields
}

fn left_alone(node: &LeftAlone) -> Value {
    let mut fields = head(&node.address, node.mode.as_str(), &node.type_name, "no-op");
    if node.skipped {
        fields.insert("skipped".into(), json!(true));
    } else {
        list(&mut fields, "reasons", &node.reasons);
    }
    fields.into()
}

fn flag(fields: &mut Map<String, Value>, name: &str, set: bool) {
    if set {
        fields.insert(name.into(), json!(true));
    }
}

fn list<T: ToString>(fields: &mut Map<String, Value>, name: &str, items: &[T]) {
    if !items.is_empty() {
        let texts: Vec<Value> = items.iter().map(|i| i.to_string().into()).collect();
        fields.insert(name.into(), texts.into());
    }
}

fn output(change: &OutputChange) -> Value {
    let mut fields = Map::new();
    fields.insert("action".into(), json!(change.action.as_str()));
    if let Some(before) = &change.before {
        fields.insert("before".into(), value(before));
    }
    if let Some(after) = &change.after {
        fields.insert("after".into(), value(after));
    }
    fields.insert("sensitive".into(), json!(change.sensitive));
    fields.into()
}

fn summary(summary: &Summary) -> Value {
    json!({
        "add": summary.add,
        "change": summary.change,
        "destroy": summary.destroy,
        "blast_radius": summary.blast_radius,
        "replace": summary.replace,
        "read": summary.read,
        "forget": summary.forget,
        "moved": summary.moved,
        "imported": summary.imported,
        "planned": summary.planned,
        "total": summary.total,
        "skipped": summary.skipped,
        "refreshed": summary.refreshed,
        "drifted": summary.drifted,
        "within_refresh_age": summary.within_refresh_age,
        "not_read": summary.not_read,
        "ephemeral": summary.ephemeral,
        "calls": summary.calls,
    })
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
