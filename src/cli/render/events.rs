//! The events of `apply --json`: one object a line, none with a sensitive value.

use crate::exit::Code;
use pravo_engine::{Applied, Diagnostic, Event, Operation, Outline};
use serde_json::{Map, Value, json};

/// Returns the first event.
pub(crate) fn version() -> Value {
    json!({"type": "version", "format": 1})
}

/// Returns the last event.
pub(crate) fn end(code: Code) -> Value {
    json!({"type": "end", "exit_code": code as u8})
}

/// Builds the event for an error or a warning.
pub(crate) fn diagnostic(diagnostic: &Diagnostic) -> Value {
    let mut event = diagnostic.to_json();
    if let Value::Object(fields) = &mut event {
        fields.shift_insert(0, "type".to_owned(), "diagnostic".into());
    }
    event
}

/// Builds the events for a plan: each change, then the counts.
pub(crate) fn of_plan(plan: &Outline) -> impl Iterator<Item = Value> {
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
pub(crate) fn of_applied(applied: &Applied) -> [Value; 2] {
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

/// Builds the event for an apply whose work a newer job has taken over.
pub(crate) fn superseded(message: &str) -> Value {
    json!({"type": "superseded", "message": message})
}

/// Converts an engine event. Returns `None` for one that is not reported.
pub(crate) fn of_run(event: &Event) -> Option<Value> {
    let (kind, addr, operation, elapsed, id) = match event {
        Event::LocksAcquired { count } => return Some(json!({"type": "lock", "count": count})),
        Event::Waiting { message } => return Some(json!({"type": "waiting", "message": message})),
        Event::CommandPrinted { addr, line } => {
            return Some(json!({"type": "command_output", "addr": addr, "line": line}));
        }
        Event::Started {
            addr,
            operation,
            id,
        } => ("start", addr, operation, None, id),
        Event::Progressed {
            addr,
            operation,
            elapsed,
        } => ("progress", addr, operation, Some(elapsed), &None),
        Event::Completed {
            addr,
            operation,
            elapsed,
            id,
        } => ("complete", addr, operation, Some(elapsed), id),
        Event::Failed {
            addr,
            operation,
            elapsed,
        } => ("errored", addr, operation, Some(elapsed), &None),
        _ => return None,
    };
    let mut event = json!({"type": kind, "addr": addr, "operation": word(*operation)});
    if let Some(elapsed) = elapsed {
        event["elapsed_ms"] = json!(elapsed.as_millis());
    }
    if let Some(id) = id {
        event["id"] = json!(id);
    }
    Some(event)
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
