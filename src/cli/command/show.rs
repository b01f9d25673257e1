//! `pravo show`: prints a saved plan, or the state of a Terraform folder.

use super::state::show::as_opentofu;
use crate::args::{self, Format, FormatFlags};
use crate::context::Context;
use crate::exit::{Code, Failure};
use crate::report::TypedOutputs;
use pravo_engine::Project;
use pravo_engine::state::RecordedResource;
use pravo_render::text::one_line;
use std::path::Path;

/// Runs the command.
pub(super) fn run(context: &Context, arguments: &args::Show) -> Result<Code, Failure> {
    let project = &context.project;
    let Some(file) = &arguments.file else {
        return state(context, project, arguments.format_flags);
    };

    let plan = match project.saved_plan(file) {
        Err(_) if context.global.is_terraform && is_state_file(project, file) => {
            let path = file.to_string_lossy().into_owned();
            let project = project.with_options(|options| options.state_file = Some(path));
            return state(context, &project, arguments.format_flags);
        }
        plan => plan?.into_document(),
    };
    for warning in plan.warnings() {
        context.warn(&warning);
    }

    if context.ui.is_for_people() && !context.global.prints_as_opentofu() {
        let mut heading = format!(
            "Saved plan created {} by \"{}\"",
            plan.created(),
            one_line(plan.command())
        );
        if let Some(actor) = plan.actor() {
            heading += &format!(", actor {}", one_line(actor));
        }
        context.ui.result(&format!("{heading}\n\n"));
    }

    context.reporter.preview(&plan);
    context.reporter.plan(project, plan);
    Ok(Code::Done)
}

fn is_state_file(project: &Project, path: &Path) -> bool {
    let text = pravo_cue_load::decode(project.read_input(path).unwrap_or_default()).text;
    let document = serde_json::from_str::<serde_json::Value>(&text);
    document.is_ok_and(|it| it["version"].is_number() && it["serial"].is_number())
}

fn state(context: &Context, project: &Project, format_flags: FormatFlags) -> Result<Code, Failure> {
    if format_flags.summary {
        return Err(Failure::new(
            "-summary is for a plan; name the file of a saved one",
        ));
    }

    let state = project.state()?;
    match format_flags.format {
        None => {}
        Some(Format::TerraformJson) if !format_flags.redact => {
            context
                .reporter
                .document(state.to_terraform_json_with_secrets()?);
            return Ok(Code::Done);
        }
        Some(_) => {
            return Err(Failure::new(
                "a state is shown as text, or whole with -json",
            ));
        }
    }

    let mut records = state.records()?;
    records.retain(|it| !it.is_gone());
    records.sort_by_cached_key(RecordedResource::terraform_sort_key);
    let blocks = records.iter().map(|it| as_opentofu(context, &state, it));
    let mut parts: Vec<_> = blocks.collect::<Result<_, _>>()?;

    let outputs = TypedOutputs::recorded(&state)?;
    if !outputs.is_empty() {
        let lines = outputs.text(context.global.folder.shows_secrets);
        parts.push(format!("\nOutputs:\n\n{lines}"));
    }
    if parts.is_empty() {
        parts.push("No state.\n".to_owned());
    }
    context.ui.result(&parts.join("\n"));
    Ok(Code::Done)
}
