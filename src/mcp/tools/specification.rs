//! The tools for writing a specification.

use super::{Call, Nothing};
use crate::answer::{Answer, diagnostics};
use pravo_engine::{Category, Error, ValidateOptions};
use rmcp::schemars::JsonSchema;
use serde::Deserialize;
use serde_json::json;

pub(super) fn validate(call: &Call, _: Nothing) -> Result<Answer, Error> {
    // The warnings are returned with their positions, so the listener need not collect them.
    let project = call.project.with_options(|options| options.listener = None);
    let found = project.validate_with_report(&ValidateOptions::default())?;
    let fields = json!({"valid": true, "declared": found.declared});
    Ok(Answer::new(
        fields,
        "diagnostics",
        diagnostics(&found.warnings),
    ))
}

#[derive(Default, Deserialize, JsonSchema)]
#[schemars(crate = "rmcp::schemars")]
#[serde(default, deny_unknown_fields)]
pub(super) struct Schema {
    /// TYPE, TYPE.BLOCK or a part of a name; empty for the providers
    name: String,
    /// resource, data, ephemeral, function, provider or module
    #[schemars(with = "Option<String>")]
    kind: Option<Category>,
}

pub(super) fn schema(call: &Call, arguments: Schema) -> Result<Answer, Error> {
    let found = call.project.schema(&arguments.name, arguments.kind)?;
    Ok(Answer::of_text(json!({}), &found.to_text()))
}
