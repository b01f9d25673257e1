//! `pravo console`: reads one expression a line, and prints its value.

use crate::context::Context;
use crate::exit::{Code, Failure};
use crate::system;
use pravo_engine::Console;
use rustyline::error::ReadlineError;
use rustyline::{Config, DefaultEditor};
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
    let unreadable = |error: ReadlineError| format!("cannot read standard input: {error}");

    // The history stays in memory, because an expression may hold a secret.
    let config = Config::builder().auto_add_history(true).build();
    let editor = is_interactive.then(|| DefaultEditor::with_config(config));
    let mut editor = editor.transpose().map_err(unreadable)?;

    loop {
        let line = read_line(editor.as_mut()).map_err(unreadable)?;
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

/// Returns the next line, or `None` at the end of the input. Ctrl-C drops the line being edited.
fn read_line(editor: Option<&mut DefaultEditor>) -> Result<Option<String>, ReadlineError> {
    match editor.map(|it| it.readline("> ")) {
        None => Ok(io::stdin().lines().next().transpose()?),
        Some(Err(ReadlineError::Eof)) => Ok(None),
        Some(Err(ReadlineError::Interrupted)) => Ok(Some(String::new())),
        Some(line) => line.map(Some),
    }
}
