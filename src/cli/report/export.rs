//! Prints a plan in the format that `-format` names, for `plan`, `show` and `plan show`.

use crate::args::{Format, FormatFlags};
use crate::ui::Ui;
use pravo_engine::{Markdown, PlanDocument, Project};
use pravo_render::text::counted;
use serde_json::Value;

/// The default of `-max-bytes`. A comment on GitHub holds 65,536 characters.
const MAX_BYTES: usize = 65_000;

/// Prints nothing if no format is named.
pub(super) fn print(ui: Ui, project: &Project, format_flags: FormatFlags, plan: PlanDocument) {
    let json = |document: Value| format!("{document:#}\n");

    let text = match format_flags.format {
        Some(Format::Markdown) => markdown(ui, format_flags, |limit| {
            plan.to_markdown(ui.text_options(), limit)
        }),
        Some(Format::Html) => pravo_view::export(project, plan),
        Some(Format::Json) if format_flags.redact => json(plan.to_json()),
        Some(Format::Json) => json(plan.to_json_with_secrets()),
        Some(Format::TerraformJson) if format_flags.redact => json(plan.to_terraform_json(project)),
        Some(Format::TerraformJson) => json(plan.to_terraform_json_with_secrets(project)),
        None => return,
    };
    ui.result(&text);
}

/// Renders Markdown within `-max-bytes`, and warns if that hides a destroy.
pub(super) fn markdown(
    ui: Ui,
    format_flags: FormatFlags,
    render: impl FnOnce(usize) -> Markdown,
) -> String {
    let limit = format_flags
        .max_bytes
        .map_or(MAX_BYTES, |bytes| bytes as usize);
    let markdown = render(limit);

    if markdown.unnamed_destroys > 0 {
        let count = counted(markdown.unnamed_destroys, "destroyed resource");
        ui.warn(&format!(
            "the Markdown is too small for the names of {count}; raise -max-bytes"
        ));
    }
    markdown.text
}
