//! Prints a plan in the format that the flags name, for `plan`, `show` and `plan show`.

use crate::args::{Format, Formatting};
use crate::context::Context;
use pravo_engine::PlanDocument;
use pravo_render::text::counted;
use serde_json::Value;

/// The default of `-max-bytes`. A comment on GitHub holds 65,536 characters.
const MAX_BYTES: usize = 65_000;

pub(super) fn print(context: &Context, formatting: &Formatting, plan: PlanDocument) {
    let project = &context.project;
    let json = |document: Value| format!("{document:#}\n");

    let text = match formatting.format {
        Some(Format::Markdown) => markdown(context, formatting, &plan),
        Some(Format::Html) => pravo_view::export(project, plan),
        Some(Format::TerraformJson) if formatting.redact => json(plan.to_terraform_json(project)),
        Some(Format::TerraformJson) => json(plan.to_terraform_json_with_secrets(project)),
        None if !context.global.json => plan.to_text(context.ui.text_options()),
        None if formatting.redact => json(plan.to_json()),
        None => json(plan.to_json_with_secrets()),
    };
    context.ui.result(&text);
}

fn markdown(context: &Context, formatting: &Formatting, plan: &PlanDocument) -> String {
    let limit = formatting
        .max_bytes
        .map_or(MAX_BYTES, |bytes| bytes as usize);
    let markdown = plan.to_markdown(context.ui.text_options(), limit);

    if markdown.unnamed_destroys > 0 {
        let count = counted(markdown.unnamed_destroys, "destroyed resource");
        context.ui.warn(&format!(
            "the Markdown is too small for the names of {count}; raise -max-bytes"
        ));
    }
    markdown.text
}
