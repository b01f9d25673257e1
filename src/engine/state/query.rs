//! Evaluates a CUE expression over `resources`, `edges` and `outputs`.

use super::attributes::{AttributeVisibility, plain_attributes};
use super::{RecordedResource, State};
use crate::error::Error;
use crate::schemas::Schemas;
use pravo_model::{Outputs, Record};
use pravo_spec::{Given, Showing};
use pravo_store::Records;
use serde_json::{Map, Value, json};

impl State {
    /// Evaluates an expression, and returns its value as CUE or JSON without sensitive values.
    /// The expression can still compute with them, so pass one from somebody else to
    /// [`State::query_redacted`] instead.
    ///
    /// # Errors
    /// Fails if the expression is wrong or the state can't be read.
    pub fn query(&self, expression: &str, json: bool) -> Result<String, Error> {
        let (context, state) = (&self.context, &self.state);
        let records = context.wait(state.records())?;
        let outputs = context.wait(state.outputs())?.unwrap_or_default();
        let mut schemas = Schemas::new(context);
        let mut resources = Map::new();
        for stored in records.values() {
            let record = &stored.value;
            let mut value: Value = pravo_model::json::from_str(&record.to_text())
                .map_err(|error| format!("the record of {}: {error}", record.addr))?;
            value["attributes"] = plain_attributes(record, &mut schemas);
            resources.insert(record.addr.to_string(), value);
        }
        let given = Given {
            fields: vec![
                ("resources", Value::Object(resources)),
                ("edges", edges(&records)),
                ("outputs", outputs.bare()),
            ],
            sensitive: sensitive(&records, &outputs, &mut schemas),
        };
        let showing = Showing { all: true, json };
        Ok(given.query(expression, showing)?)
    }

    /// Like [`State::query`], but the sensitive values are replaced before the expression is
    /// evaluated, so that no expression can select or test them. The value is returned as CUE.
    ///
    /// # Errors
    /// Fails if the expression is wrong or the state can't be read.
    pub fn query_redacted(&self, expression: &str) -> Result<String, Error> {
        let records = self.read_records()?;
        let placeholder = Value::from("(sensitive)");
        let outputs = self
            .public_outputs()?
            .into_iter()
            .map(|(name, value)| (name, value.unwrap_or_else(|| placeholder.clone())));
        let resources = records.values().map(|record| {
            let fields = json!({
                "addr": record.addr,
                "mode": record.mode.as_str(),
                "type": record.origin.type_name,
                "dependencies": record.dependencies,
                "attributes": self.redacted(&RecordedResource(record.clone()), &placeholder),
            });
            (record.addr.as_str(), fields)
        });
        let given = Given {
            fields: vec![
                ("resources", resources.collect()),
                ("edges", edges(&records)),
                ("outputs", outputs.collect()),
            ],
            sensitive: Vec::new(),
        };
        let (all, json) = (true, false);
        Ok(given.query(expression, Showing { all, json })?)
    }
}

fn edges(records: &Records) -> Value {
    let edges = super::graph::edges(records).into_iter();
    edges
        .map(|(from, to)| json!({"from": from, "to": to}))
        .collect()
}

/// Returns the paths of what `state show` and `output` hide.
fn sensitive(records: &Records, outputs: &Outputs, schemas: &mut Schemas) -> Vec<Vec<String>> {
    let path = |steps: &[&str]| steps.iter().map(|step| (*step).to_owned()).collect();
    let mut found = Vec::new();
    for stored in records.values() {
        let record: &Record = &stored.value;
        let visibility = AttributeVisibility::of(record, schemas);
        let attributes = record.attributes.value();
        let names = attributes.as_object().into_iter().flat_map(Map::keys);
        let hidden = names.filter(|name| !visibility.holds(name));
        found.extend(
            hidden.map(|name| path(&["resources", record.addr.as_str(), "attributes", name])),
        );
    }
    let hidden = outputs.0.iter().filter(|(_, output)| output.sensitive);
    found.extend(hidden.map(|(name, _)| path(&["outputs", name])));
    found
}
