//! `pravo validate`: evaluation and discovery, without the state. Only `-providers` starts plugins.

use crate::args::Validate;
use crate::context::Context;
use crate::exit::{self, Code, Failure};
use pravo_engine::validate::validate;
use pravo_spec::Counts;
use pravo_state::{Diagnostic, json};

/// Runs the command.
pub(super) fn run(context: &Context, arguments: &Validate) -> Result<Code, Failure> {
    let (counts, warnings) = validate(&context.project, arguments.providers)?;
    let shown = if context.global.json {
        json::pretty(&document(&counts, &warnings))
    } else {
        success(&counts)
    };
    context.ui.result(&shown);
    Ok(Code::Done)
}

/// Returns the counts and warnings as a JSON document.
fn document(counts: &Counts, warnings: &[Diagnostic]) -> serde_json::Value {
    let warnings = exit::entries(warnings);
    serde_json::json!({
        "exit_code": Code::Done as u8,
        "diagnostics": warnings,
        "resources": counts.managed,
        "data_sources": counts.data,
        "ephemeral": counts.ephemeral,
        "function_calls": counts.calls,
        "outputs": counts.outputs,
        "policies": counts.policies,
        "providers": counts.providers,
    })
}

fn success(counts: &Counts) -> String {
    let policies = match counts.policies {
        0 => String::new(),
        n => format!(", {}", number(n, "policy", "policies")),
    };
    format!(
        "Success! {}, {}, {} ephemeral, {}, {}{policies} across {}.\n",
        number(counts.managed, "resource", "resources"),
        number(counts.data, "data source", "data sources"),
        counts.ephemeral,
        number(counts.calls, "function call", "function calls"),
        number(counts.outputs, "output", "outputs"),
        number(counts.providers, "provider", "providers"),
    )
}

fn number(count: usize, one: &str, many: &str) -> String {
    format!("{count} {}", if count == 1 { one } else { many })
}
