//! `pravo state replace-provider`: follows a provider to its new namespace or registry.

use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_engine::state::ProviderReplacement;
use serde_json::json;

/// Gives all records of one provider source another one.
pub(super) fn replace(context: &Context, from: &str, to: &str) -> Result<Code, Failure> {
    let ProviderReplacement {
        from,
        to,
        records: names,
        ..
    } = context.waiting_for_locks(|| context.project.edit_state().replace_provider(from, to))?;
    let lines: String = names.iter().map(|name| format!("  {name}\n")).collect();
    context.report(
        &format!("Replaced {from} with {to} in:\n{lines}"),
        &json!({"replaced": {"from": from, "to": to}, "records": names}),
    );
    Ok(Code::Done)
}
