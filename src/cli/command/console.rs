//! `pravo console`: reads one expression a line, and prints its value.

use crate::context::Context;
use crate::exit::{Code, Failure};
use crate::system;
use pravo_engine::Console;
use std::io;

/// Runs the command.
pub(super) fn run(context: &Context) -> Result<Code, Failure> {
    if context.global.json {
        return Err(Failure::new(format!(
            "console has no --json; use jsonencode(…), or {} for CUE",
            context.project.quote_command("eval --json")
        )));
    }
    converse(context, context.project.console()?)
}

/// Answers to the end of the input. A person can go on after an error, while a script stops there.
fn converse(context: &Context, mut console: Console) -> Result<Code, Failure> {
    let ui = context.ui;
    let is_interactive = system::stdin_is_terminal();
    let mut lines = io::stdin().lines();
    loop {
        if is_interactive {
            ui.result("> ");
        }
        let line = lines
            .next()
            .transpose()
            .map_err(|error| format!("cannot read standard input: {error}"))?;
        let expression = match line.as_deref().map(str::trim) {
            None | Some("exit") => return Ok(Code::Done),
            Some("") => continue,
            Some(expression) => expression,
        };

        match console.evaluate(expression) {
            Ok(text) => ui.verbatim(&text),
            Err(error) if is_interactive => {
                for diagnostic in error.diagnostics() {
                    ui.report(diagnostic);
                }
            }
            Err(error) => return Err(error.into()),
        }
    }
}
