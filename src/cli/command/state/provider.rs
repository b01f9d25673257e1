//! `pravo state replace-provider`: follows a provider to its new namespace or registry.

use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_engine::state::edit::{Replaced, replace_provider};
use serde_json::json;

/// Gives all records of one provider source another one.
pub(super) fn replace(context: &Context, from: &str, to: &str) -> Result<Code, Failure> {
    let Replaced {
        from,
        to,
        records: chosen,
    } = replace_provider(&context.project, from, to)?;
    let names: Vec<&str> = chosen.iter().map(|stored| stored.addr.as_str()).collect();
    let lines: String = names.iter().map(|name| format!("  {name}\n")).collect();
    context.report(
        &format!("Replaced {from} with {to} in:\n{lines}"),
        &json!({"replaced": {"from": from, "to": to}, "records": names}),
    );
    Ok(Code::Done)
}
