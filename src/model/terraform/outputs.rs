//! Writes outputs as Terraform does.

use super::output_names;
use crate::Outputs;
use crate::json::type_to_json;
use serde_json::{Map, Value, json};

/// Returns the type that a value shows, in which a list is a tuple and a map is an object.
pub fn type_of(value: &Value) -> Value {
    match value {
        Value::Null => json!("dynamic"),
        Value::Bool(_) => json!("bool"),
        Value::Number(_) => json!("number"),
        Value::String(_) => json!("string"),
        Value::Array(items) => json!(["tuple", Vec::from_iter(items.iter().map(type_of))]),
        Value::Object(fields) => {
            let types = fields
                .iter()
                .map(|(name, value)| (name.clone(), type_of(value)));
            json!(["object", Map::from_iter(types)])
        }
    }
}

impl Outputs {
    /// Returns the outputs as a state file and `terraform output -json` have them.
    pub fn in_terraform_form(&self) -> Value {
        let labels = output_names(self.0.keys());
        let entries = self.0.iter().map(|(name, output)| {
            let recorded = output.kind.as_ref().map(type_to_json);
            let kind = recorded.unwrap_or_else(|| type_of(&output.value));
            (
                labels[name].clone(),
                json!({"value": output.value, "type": kind, "sensitive": output.sensitive}),
            )
        });
        entries.collect()
    }
}
