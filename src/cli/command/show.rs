//! `pravo show`: prints a saved plan. It needs no specification, no state and no provider.

use super::apply::warn;
use super::export::{self, Subject};
use super::plan::as_json;
use crate::args;
use crate::context::Context;
use crate::exit::{Code, Failure};
use crate::render;
use pravo_engine::saved::read_file;
use pravo_plan::{Header, Shown};
use pravo_render::markdown::Report;
use pravo_state::text::one_line;

/// Runs the command.
pub(super) fn run(context: &Context, arguments: &args::Show) -> Result<Code, Failure> {
    let plan = read_file(&context.project, &arguments.file)?;
    warn(context, &plan);
    let formatting = &arguments.formatting;
    if let Some(format) = formatting.format {
        let (name, report) = (
            Some(arguments.file.display().to_string()),
            Report::default(),
        );
        let subject = Subject {
            plan,
            name,
            report,
            review: None,
        };
        export::print(context, format, formatting, subject);
        return Ok(Code::Done);
    }
    context.ui.result(&if context.global.json {
        as_json(plan, Shown::Planned, formatting.redact, None)
    } else {
        let Header {
            created,
            command,
            actor,
            ..
        } = &plan.header;
        let actor = actor
            .as_ref()
            .map_or_else(String::new, |actor| format!(", actor {actor}"));
        let text = render::plan::plan(&plan, context.ui.style());
        let (command, actor) = (one_line(command), one_line(&actor));
        format!("Saved plan created {created} by \"{command}\"{actor}\n\n{text}")
    });
    Ok(Code::Done)
}
