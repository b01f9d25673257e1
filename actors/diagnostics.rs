//! Attributes the diagnostics of a provider to a node or to a provider instance.

use crate::codes;
use crate::plugin::PluginError;
use crate::run::{ErrorKind, RunError};
use pravo_model::{Address, Diagnostic, Severity, Spelling};

/// Adds the node's address to a diagnostic, and the attribute if there is one.
pub(crate) fn about(
    address: &Address,
    mut diagnostic: Diagnostic,
    spelling: &Spelling,
) -> Diagnostic {
    let summary = match diagnostic.summary.trim() {
        "" => std::mem::take(&mut diagnostic.detail),
        text => text.to_owned(),
    };
    let path = match &diagnostic.attribute {
        Some(path) if path.starts_with('[') => path.clone(),
        Some(path) => format!(".{path}"),
        None => String::new(),
    };
    // Only the first line of an error begins at the margin, so that errors can be counted.
    diagnostic.summary = summary.replace('\n', "\n  ");
    diagnostic.add_subject(&(spelling.of(address) + &path));
    diagnostic.address = Some(address.clone());
    if !diagnostic.detail.is_empty() {
        let lines: Vec<String> = diagnostic
            .detail
            .lines()
            .map(|l| format!("  {l}"))
            .collect();
        diagnostic.detail = lines.join("\n");
    }
    let code = diagnostic.code().unwrap_or(codes::PROVIDER);
    diagnostic.with_code(code)
}

/// Returns the errors of an unusable provider. They are the same for all its nodes, so that they
/// are shown once.
pub(crate) fn not_ready(key: &str, plugin_error: PluginError, spelling: &Spelling) -> RunError {
    let errors = plugin_error
        .diagnostics()
        .into_iter()
        .filter(|it| it.severity == Severity::Error);
    let mut diagnostics = Vec::from_iter(errors.map(|it| it.with_code(codes::PROVIDER_NOT_READY)));
    for diagnostic in &mut diagnostics {
        // The attribute belongs to the provider, not to the node that made the call.
        let path = match diagnostic.attribute.take() {
            Some(path) => format!(".{path}"),
            None => String::new(),
        };
        diagnostic.add_subject(&format!("provider {}{path}", spelling.provider(key)));
    }
    RunError {
        error_kind: ErrorKind::Failed,
        diagnostics,
    }
}
