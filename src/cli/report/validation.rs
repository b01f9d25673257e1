//! The document of `tofu validate -json`.

use crate::ui::source_to_quote;
use pravo_engine::{Diagnostic, Severity};
use pravo_render::terraform_text::diagnostic;
use serde_json::{Value, json};

pub(super) fn document(diagnostics: &[Diagnostic]) -> Value {
    let mistakes = Vec::from_iter(diagnostics.iter().flat_map(Diagnostic::mistakes));
    let errors = mistakes
        .iter()
        .filter(|it| it.severity == Severity::Error)
        .count();
    json!({
        "format_version": "1.0",
        "valid": errors == 0,
        "error_count": errors,
        "warning_count": mistakes.len() - errors,
        "diagnostics": Vec::from_iter(mistakes.into_iter().map(entry)),
    })
}

/// Returns one mistake as OpenTofu's JSON has it.
pub(super) fn entry(mistake: &Diagnostic) -> Value {
    diagnostic::json(mistake, &source_to_quote)
}

/// Returns the mistakes in the order of their places in the files. Those without one come first.
pub(super) fn in_source_order(diagnostics: &[Diagnostic]) -> Vec<&Diagnostic> {
    let mut mistakes = Vec::from_iter(diagnostics.iter().flat_map(Diagnostic::mistakes));
    mistakes.sort_by_key(|it| &it.position);
    mistakes
}
