//! The messages of the streams that `-json` prints. Each has its `type`, its `@message` and its own
//! fields. None holds a sensitive value.

use crate::terraform_json::action_reason;
use crate::terraform_text::{counts_line, name_of};
use pravo_model::terraform::InstanceName;
use pravo_model::{CallEvent, Event, Operation, Spelling, Step};
use pravo_plan::{Action, Change, Plan};
use serde_json::{Map, Value, json};

/// Returns the messages of a plan: the drift, the changes, the counts and the outputs.
pub fn of_plan(plan: &Plan) -> Vec<Value> {
    let mut messages = Vec::new();
    let entries = plan.changes.iter().chain(&plan.drift);
    for change in entries.filter(|it| it.drifted || it.gone) {
        let action = if change.gone { "delete" } else { "update" };
        let name = instance(change);
        messages.push(json!({
            "@message": format!("{name}: Drift detected ({action})"),
            "type": "resource_drift",
            "change": {"resource": resource(&name), "action": action},
        }));
    }

    for change in &plan.changes {
        let deposed = change.extras.deposed.iter().map(|_| "delete");
        messages.extend(deposed.chain(action(change)).map(|it| planned(change, it)));
    }

    let summary = &plan.summary;
    messages.push(json!({
        "@message": counts_line(plan),
        "type": "change_summary",
        "changes": {
            "add": summary.add,
            "change": summary.change,
            "import": summary.to_import,
            "remove": summary.destroy,
            "forget": summary.forget,
            "operation": "plan",
        },
    }));

    let outputs = Map::from_iter(plan.outputs.changed.iter().map(|(name, change)| {
        let entry = json!({"sensitive": change.sensitive, "action": change.action.as_str()});
        (plan.header.syntax.output_name(name), entry)
    }));
    if !outputs.is_empty() {
        messages.push(of_outputs(outputs));
    }
    messages
}

/// Returns the message that lists outputs.
pub fn of_outputs(outputs: Map<String, Value>) -> Value {
    json!({
        "@message": format!("Outputs: {}", outputs.len()),
        "type": "outputs",
        "outputs": outputs,
    })
}

fn instance(change: &Change) -> InstanceName {
    name_of(&change.address, change.mode, &change.type_name)
}

fn action(change: &Change) -> Option<&'static str> {
    match change.action {
        Action::NoOp if change.moved_from().is_some() => Some("move"),
        Action::NoOp => change.planned_import().map(|_| "import"),
        Action::Read => change.deferred().then_some("read"),
        Action::Forget => Some("remove"),
        other => Some(other.as_str()),
    }
}

fn planned(change: &Change, action: &str) -> Value {
    let name = instance(change);
    let mut entry = json!({"resource": resource(&name), "action": action});

    if let Some(former) = change.moved_from() {
        let type_name = change.former_type();
        entry["previous_resource"] = resource(&name_of(former, change.mode, type_name));
    }
    if let Some(id) = change.planned_import() {
        entry["importing"] = json!({ "id": id });
    }
    if let Some(reason) = action_reason(change) {
        entry["reason"] = json!(match reason {
            "replace_by_request" => "requested",
            "replace_by_triggers" => "replace_triggered_by",
            other => other.trim_start_matches("replace_because_"),
        });
    }
    json!({
        "@message": format!("{name}: Plan to {action}"),
        "type": "planned_change",
        "change": entry,
    })
}

fn resource(name: &InstanceName) -> Value {
    let own = InstanceName {
        modules: Vec::new(),
        ..name.clone()
    };
    json!({
        "addr": name.to_string(),
        "module": name.module(),
        "resource": own.to_string(),
        "implied_provider": name.kind.split('_').next(),
        "resource_type": name.kind,
        "resource_name": name.name,
        "resource_key": name.key.as_ref().map(|key| match key {
            Step::Index(index) => json!(index),
            Step::Field(key) => json!(key),
        }),
    })
}

/// Returns the message for an event of a call to a provider. `line` is its line of progress.
pub fn of_event(event: &Event, spelling: &Spelling, line: Option<String>) -> Option<Value> {
    if let Event::CommandPrinted { addr, line: output } = event {
        let resource = resource(&spelling.instance(addr)?);
        return Some(json!({
                "@message": line,
                "type": "provision_progress",
                "hook": {"resource": resource, "provisioner": "local-exec", "output": output}, }));
    }

    let CallEvent {
        stage,
        address,
        operation,
        elapsed,
        id,
    } = CallEvent::of(event)?;

    let name = spelling.instance(address)?;
    let mut hook = json!({ "resource": resource(&name) });
    if let Some(id) = id {
        hook["id_key"] = json!("id");
        hook["id_value"] = json!(id);
    }

    let action = match operation {
        Operation::Refresh if matches!(stage, "start" | "complete") => None,
        Operation::Read => Some("read"),
        Operation::Create | Operation::Replace => Some("create"),
        Operation::Update => Some("update"),
        Operation::Delete | Operation::DeleteForReplacement => Some("delete"),
        Operation::Refresh | Operation::Import | Operation::Open | Operation::Close => return None,
    };
    if let Some(action) = action {
        hook["action"] = json!(action);
        if let Some(elapsed) = elapsed {
            hook["elapsed_seconds"] = json!(elapsed.as_secs());
        }
    }

    let phase = action.map_or("refresh", |_| "apply");
    let line = line.unwrap_or_else(|| format!("{name}: {} {stage}", action.unwrap_or("Refresh")));
    Some(json!({"@message": line, "type": format!("{phase}_{stage}"), "hook": hook}))
}
