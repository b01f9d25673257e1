//! Writes outputs in OpenTofu's forms, for which they need their types.

use crate::exit::Failure;
use pravo_engine::{Address, Applied, Project, State, terraform_value_text};
use serde_json::{Map, Value, json};

/// Outputs as `tofu output -json` has them: each with its `value`, `type` and `sensitive`.
pub(crate) struct TypedOutputs(Map<String, Value>);

impl TypedOutputs {
    pub(crate) fn recorded(state: &State) -> Result<Self, Failure> {
        match state.terraform_outputs_with_secrets()? {
            Value::Object(outputs) => Ok(Self(outputs)),
            _ => Ok(Self(Map::new())),
        }
    }

    /// Returns the outputs that an apply has left. The state is read only for what its result
    /// lacks: the types of collections, and secrets that are to be shown.
    pub(super) fn applied(project: &Project, applied: &Applied, shows_secrets: bool) -> Self {
        let needs_state = applied.outputs.values().any(|value| match value {
            Some(value) => value.is_array() || value.is_object(),
            None => shows_secrets,
        });
        let state = needs_state.then(|| project.state().ok()).flatten();
        let recorded = state.and_then(|it| Self::recorded(&it).ok());

        let outputs = applied.outputs.iter().map(|(name, value)| {
            let label = Address::parse(name).map_or_else(|_| name.clone(), |it| it.name());
            let found = recorded.as_ref().and_then(|it| it.0.get(&label));
            let entry = match (found, value) {
                (Some(entry), Some(value)) if entry["value"] == *value => entry.clone(),
                (Some(entry), None) if entry["sensitive"] == true => entry.clone(),
                (_, Some(value)) => {
                    json!({"sensitive": false, "type": scalar_type(value), "value": value})
                }
                (_, None) => json!({"sensitive": true}),
            };
            (label, entry)
        });
        Self(outputs.collect())
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns `name = value` for each.
    pub(crate) fn text(&self, shows_secrets: bool) -> String {
        let lines = self.0.iter().map(|(name, output)| {
            let is_shown = output["sensitive"] == false || shows_secrets;
            match self.value_text(name).filter(|_| is_shown) {
                Some(text) => format!("{name} = {text}\n"),
                None => format!("{name} = <sensitive>\n"),
            }
        });
        lines.collect()
    }

    /// Returns the value of one in Terraform's language, even if it is sensitive.
    pub(super) fn value_text(&self, name: &str) -> Option<String> {
        let output = self.0.get(name)?;
        Some(terraform_value_text(output.get("value")?, &output["type"]))
    }

    /// Returns the entries, without the values and the types of the sensitive ones.
    pub(super) fn without_secrets(mut self) -> Map<String, Value> {
        for output in self.0.values_mut().filter(|it| it["sensitive"] == true) {
            *output = json!({"sensitive": true});
        }
        self.0
    }
}

fn scalar_type(value: &Value) -> &'static str {
    match value {
        Value::Bool(_) => "bool",
        Value::Number(_) => "number",
        Value::String(_) => "string",
        _ => "dynamic",
    }
}
