//! `pravo mcp`: serves an agent on standard input and output.

use crate::args;
use crate::context::Context;
use crate::exit::{Code, Failure};
use crate::system;
use pravo_mcp::{Access, serve};

/// Runs the command, until the agent closes the input.
pub(super) fn run(context: &Context, arguments: &args::Mcp) -> Result<Code, Failure> {
    let access = match (arguments.allow_plan, arguments.allow_apply) {
        (_, true) => Access::Apply,
        (true, _) => Access::Plan,
        _ => Access::Read,
    };
    let project = context.project.with_options(|options| {
        options.actor = options.actor.take().or(system::variable("PRAVO_ACTOR"));
    });
    if system::stdin_is_terminal() {
        context
            .ui
            .note("Waiting for an agent on standard input. Press Ctrl-D to stop.");
    }
    let ui = context.ui;
    let (input, output) = (std::io::stdin(), move |line: &str| ui.raw(line));
    serve(project, access, context.cancel.clone(), input, output)
        .map_err(|error| format!("the server stopped: {error}"))?;
    Ok(Code::Done)
}
