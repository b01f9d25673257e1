//! `pravo output`: the recorded outputs.

use crate::args;
use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_engine::{Address, Step};
use serde_json::Value;
use std::collections::BTreeMap;

/// Runs the command.
pub(super) fn run(context: &Context, arguments: &args::Output) -> Result<Code, Failure> {
    let state = context.project.state()?;

    let Some(label) = &arguments.name else {
        context.reporter.outputs(&state)?;
        return Ok(Code::Done);
    };

    let name = if context.global.is_terraform {
        Address::from_steps(&[Step::Field(label.clone())]).to_string()
    } else {
        label.clone()
    };
    let outputs = state.outputs_with_secrets()?;
    let value = outputs.get(&name).ok_or_else(|| unknown(&outputs, &name))?;

    match value {
        _ if !arguments.raw => context.reporter.output(&state, label, value)?,
        Value::String(text) => context.ui.raw(text),
        Value::Number(_) | Value::Bool(_) if context.global.is_terraform => {
            context.ui.raw(&value.to_string());
        }
        _ => {
            let text = format!("output {name} is not a string; leave out -raw");
            return Err(Failure::new(text));
        }
    }
    Ok(Code::Done)
}

fn unknown(outputs: &BTreeMap<String, Value>, name: &str) -> Failure {
    let names: Vec<&str> = outputs.keys().map(String::as_str).collect();
    let known = if names.is_empty() {
        "no output is recorded".to_owned()
    } else {
        format!("recorded are {}", names.join(", "))
    };
    Failure::new(format!("there is no output {name}; {known}"))
}
