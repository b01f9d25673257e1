//! `pravo validate`: evaluation and discovery, without the state. Only `-providers` starts plugins.

use crate::args::Validate;
use crate::context::Context;
use crate::exit::{self, Code, Failure};
use pravo_engine::{Declared, Diagnostic, ValidateOptions};
use pravo_render::text::pretty_json;

/// Runs the command.
pub(super) fn run(context: &Context, arguments: &Validate) -> Result<Code, Failure> {
    let mut options = ValidateOptions::default();
    options.ask_providers = arguments.providers;
    let found = context.project.validate_with_report(&options)?;

    let shown = if context.global.json {
        pretty_json(&document(&found.declared, &found.warnings))
    } else {
        success(&found.declared)
    };
    context.ui.result(&shown);
    Ok(Code::Done)
}

/// Returns the counts and warnings as a JSON document.
fn document(counts: &Declared, warnings: &[Diagnostic]) -> serde_json::Value {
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

fn success(counts: &Declared) -> String {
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
