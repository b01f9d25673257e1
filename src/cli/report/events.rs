//! The events of `apply --json`: one object a line, none with a sensitive value.

use crate::exit::{self, Code};
use pravo_engine::roots::RootReport;
use pravo_engine::{Applied, Diagnostic, Event, Operation, Outline};
use pravo_render::CallEvent;
use serde_json::{Map, Value, json};

/// Returns the first event.
pub(super) fn version() -> Value {
    json!({"type": "version", "format": 1})
}

/// Returns the last event.
pub(super) fn end(code: Code) -> Value {
    json!({"type": "end", "exit_code": code as u8})
}

/// Builds an event for each mistake in an error or a warning.
pub(super) fn of_diagnostic(diagnostic: &Diagnostic) -> Vec<Value> {
    let mut events = exit::entries(std::slice::from_ref(diagnostic));
    for fields in events.iter_mut().filter_map(Value::as_object_mut) {
        fields.shift_insert(0, "type".to_owned(), "diagnostic".into());
    }
    events
}

/// Builds the events for a plan: each change, then the counts.
pub(super) fn of_plan(plan: &Outline) -> impl Iterator<Item = Value> {
    let changes = plan.changes.iter().map(|change| {
        json!({
            "type": "planned_change",
            "addr": change.addr,
            "resource_type": change.resource_type,
            "action": change.action,
            "reasons": change.reasons,
        })
    });
    changes.chain([json!({
        "type": "change_summary",
        "operation": "plan",
        "add": plan.add,
        "change": plan.change,
        "destroy": plan.destroy,
        "forget": plan.forget,
    })])
}

/// Builds the events for a finished apply: the counts, then the outputs.
pub(super) fn of_applied(applied: &Applied) -> [Value; 2] {
    let outputs = applied.outputs.iter().map(|(name, output)| {
        let shown = match output {
            None => json!({"sensitive": true}),
            Some(value) => json!({"sensitive": false, "value": value}),
        };
        (name.clone(), shown)
    });
    let summary = json!({
        "type": "change_summary",
        "operation": "apply",
        "add": applied.added,
        "change": applied.changed,
        "destroy": applied.destroyed,
        "forget": applied.forgotten,
        "failed": applied.failed,
        "not_started": applied.not_started,
        "txn": applied.transaction,
    });
    [
        summary,
        json!({"type": "outputs", "outputs": outputs.collect::<Map<_, _>>()}),
    ]
}

/// Builds the event for the outcome of one of many roots. `operation` is `plan` or `apply`.
pub(super) fn root_status(operation: &str, report: &RootReport) -> Value {
    json!({
        "type": "root_status",
        "operation": operation,
        "status": report.status.as_str(),
        "reads": report.reads,
    })
}

/// Builds the event for an apply whose work a newer job has taken over.
pub(super) fn superseded(message: &str) -> Value {
    json!({"type": "superseded", "message": message})
}

/// Converts an event of the project. Not every one is reported.
pub(super) fn of_project(event: &Event) -> Vec<Value> {
    match event {
        Event::Diagnosed { diagnostic, .. } => of_diagnostic(diagnostic),
        Event::ApplyStarting {
            saved: Some(part), ..
        } => of_plan(&part.outline).collect(),
        _ => Vec::from_iter(of_run(event)),
    }
}

fn of_run(event: &Event) -> Option<Value> {
    match event {
        Event::LocksAcquired { count } => Some(json!({"type": "lock", "count": count})),
        Event::Waiting { message } => Some(json!({"type": "waiting", "message": message})),
        Event::CommandPrinted { addr, line } => {
            Some(json!({"type": "command_output", "addr": addr, "line": line}))
        }
        _ => CallEvent::of(event).map(of_call),
    }
}

fn of_call(call: CallEvent<'_>) -> Value {
    let operation = word(call.operation);
    let mut event = json!({"type": call.stage, "addr": call.address, "operation": operation});
    if let Some(elapsed) = call.elapsed {
        event["elapsed_ms"] = json!(elapsed.as_millis());
    }
    if let Some(id) = call.id {
        event["id"] = json!(id);
    }
    event
}

fn word(operation: Operation) -> &'static str {
    match operation {
        Operation::Refresh => "refresh",
        Operation::Read => "read",
        Operation::Create | Operation::Replace => "create",
        Operation::Update => "update",
        Operation::Delete | Operation::DeleteForReplacement => "delete",
        Operation::Import => "import",
        Operation::Open => "open",
        Operation::Close => "close",
    }
}
