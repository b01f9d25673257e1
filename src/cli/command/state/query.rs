//! `pravo state query`: a CUE expression over `resources`, `edges` and `outputs`.

use super::show::{Public, plain_attributes};
use crate::command::schemas::Schemas;
use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_spec::{Given, Showing};
use pravo_state::{Outputs, Record};
use pravo_store::Records;
use serde_json::{Map, Value, json};

/// Runs the command.
pub(super) fn run(context: &Context, expression: &str) -> Result<Code, Failure> {
    let state = context.read_state()?;
    let records = context.wait(state.records())?;
    let outputs = context.wait(state.outputs())?.unwrap_or_default();
    let mut schemas = Schemas::default();
    let mut resources = Map::new();
    let mut edges = Vec::new();
    for kept in records.values() {
        let record = &kept.value;
        let mut value: Value = serde_json::from_str(&record.to_text())
            .map_err(|error| format!("the record of {}: {error}", record.addr))?;
        value["attributes"] = plain_attributes(record, &mut schemas);
        resources.insert(record.addr.to_string(), value);
        edges.extend(
            record
                .dependencies
                .iter()
                .map(|to| json!({"from": record.addr.as_str(), "to": to.as_str()})),
        );
    }
    let given = Given {
        fields: vec![
            ("resources", Value::Object(resources)),
            ("edges", Value::Array(edges)),
            ("outputs", outputs.bare()),
        ],
        sensitive: sensitive(&records, &outputs, &mut schemas),
    };
    let showing = Showing {
        all: true,
        json: context.global.json,
    };
    context.screen.result(&given.query(expression, showing)?);
    Ok(Code::Done)
}

/// The paths of what `state show` and `output` hide.
fn sensitive(records: &Records, outputs: &Outputs, schemas: &mut Schemas) -> Vec<Vec<String>> {
    let path = |steps: &[&str]| steps.iter().map(|step| (*step).to_owned()).collect();
    let mut found = Vec::new();
    for kept in records.values() {
        let record: &Record = &kept.value;
        let public = Public::of(record, schemas);
        let attributes = record.attributes.value();
        let names = attributes.as_object().into_iter().flat_map(Map::keys);
        let hidden = names.filter(|name| !public.holds(name));
        found.extend(
            hidden.map(|name| path(&["resources", record.addr.as_str(), "attributes", name])),
        );
    }
    let hidden = outputs.0.iter().filter(|(_, output)| output.sensitive);
    found.extend(hidden.map(|(name, _)| path(&["outputs", name])));
    found
}
