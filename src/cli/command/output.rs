//! `pravo output`: the recorded outputs.

use crate::args;
use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_engine::{Address, Step};
use pravo_render::text;
use pravo_render::text::pretty_json;
use serde_json::Value;
use std::collections::BTreeMap;

/// Runs the command.
pub(super) fn run(context: &Context, arguments: &args::Output) -> Result<Code, Failure> {
    let state = context.project.state()?;

    let shown = match (&arguments.name, context.global.json) {
        (None, true) if context.is_terraform => {
            pretty_json(&state.terraform_outputs_with_secrets()?)
        }
        (None, true) => pretty_json(&state.outputs_with_secrets()?),
        (None, false) => list(&state.public_outputs()?)?,
        (Some(label), json) if context.is_terraform => {
            let name = Address::from_steps(&[Step::Field(label.clone())]).to_string();
            let outputs = state.outputs_with_secrets()?;
            match outputs.get(&name) {
                Some(value) if arguments.raw && (value.is_number() || value.is_boolean()) => {
                    value.to_string()
                }
                _ => one(&outputs, &name, arguments.raw, json)?,
            }
        }
        (Some(name), json) => one(&state.outputs_with_secrets()?, name, arguments.raw, json)?,
    };
    if arguments.raw && arguments.name.is_some() {
        context.ui.raw(&shown);
    } else {
        context.ui.result(&shown);
    }
    Ok(Code::Done)
}

fn one(
    outputs: &BTreeMap<String, Value>,
    name: &str,
    raw: bool,
    json: bool,
) -> Result<String, Failure> {
    let Some(output) = outputs.get(name) else {
        return Err(unknown(outputs, name));
    };
    if json {
        return Ok(pretty_json(output));
    }
    match (raw, output.as_str()) {
        (true, Some(text)) => Ok(text.to_owned()),
        (true, None) => Err(Failure::new(format!(
            "output {name} is not a string; leave out -raw"
        ))),
        (false, _) => Ok(format!("{}\n", as_cue(output)?)),
    }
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

/// Formats all outputs in aligned columns, with a placeholder for sensitive ones.
///
/// # Errors
/// Fails if a value can't be formatted.
pub(super) fn list(outputs: &BTreeMap<String, Option<Value>>) -> Result<String, Failure> {
    let width = outputs
        .keys()
        .map(|name| name.chars().count())
        .max()
        .unwrap_or(0)
        + 2;
    let mut out = String::new();
    for (name, output) in outputs {
        let shown = match output {
            Some(value) => as_cue(value)?,
            None => "(sensitive)".to_owned(),
        };
        out.push_str(&format!("{:<width$}{shown}\n", format!("{name}:")));
    }
    Ok(out)
}

fn as_cue(value: &Value) -> Result<String, Failure> {
    text::json_value(value).map_err(|error| Failure::new(format!("a recorded output {error}")))
}
