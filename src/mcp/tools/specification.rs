//! The tools for writing a specification.

use super::{Call, Nothing};
use crate::answer::{Answer, diagnostics};
use pravo_engine::{Error, catalog};
use rmcp::schemars::JsonSchema;
use serde::Deserialize;
use serde_json::json;

pub(super) fn validate(call: &Call, _: Nothing) -> Result<Answer, Error> {
    // The warnings are returned with their positions, so the listener need not collect them.
    let project = call.project.with_options(|options| options.listener = None);
    let (counts, warnings) = pravo_engine::validate::validate(&project, false)?;
    let fields = json!({"valid": true, "declared": counts});
    Ok(Answer::new(fields, "diagnostics", diagnostics(&warnings)))
}

#[derive(Default, Deserialize, JsonSchema)]
#[schemars(crate = "rmcp::schemars")]
#[serde(default, deny_unknown_fields)]
pub(super) struct Schema {
    /// TYPE, TYPE.BLOCK or a part of a name; empty for the providers
    name: String,
    /// resource, data, ephemeral, function, provider or module
    #[schemars(with = "Option<String>")]
    kind: Option<catalog::Category>,
}

pub(super) fn schema(call: &Call, arguments: Schema) -> Result<Answer, Error> {
    let found = catalog::look_up(&call.project, &arguments.name, arguments.kind)?;
    Ok(Answer::of_text(
        json!({}),
        &pravo_render::schema::text(&found),
    ))
}
