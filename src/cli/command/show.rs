//! `pravo show`: prints a saved plan. It needs no specification, no state and no provider.

use crate::args;
use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_render::text::one_line;

/// Runs the command.
pub(super) fn run(context: &Context, arguments: &args::Show) -> Result<Code, Failure> {
    let plan = context.project.saved_plan(&arguments.file)?.into_document();
    for warning in plan.warnings() {
        context.warn(&warning);
    }

    if context.ui.is_for_people() {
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
    context.reporter.plan(&context.project, plan);
    Ok(Code::Done)
}
