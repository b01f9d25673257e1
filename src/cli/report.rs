//! The forms of output. A command picks its [`Reporter`] once, and tells it what has happened.
//!
//! A further form is one more file in `report/`, and one more arm in [`pick`].

mod applied;
mod events;
mod export;
mod json;
mod text;

use crate::args::{Command, Global};
use crate::exit::{Code, Failure};
use crate::ui::Ui;
use json::Json;
use pravo_engine::{Applied, Diagnostic, Event, PlanDocument, Project, State, Validation};
use serde_json::Value;
use std::sync::Arc;
use text::Text;

/// Prints the progress and the results of a command in one form.
pub(crate) trait Reporter: Send + Sync {
    /// Prints what comes before everything else.
    fn begin(&self) {}

    /// Prints an event of the project. It may be called on any thread.
    fn event(&self, event: &Event);

    /// Ends the lines of progress, if there were any.
    fn end_progress(&self);

    /// Prints a warning, or an error that the command reports itself.
    fn diagnostic(&self, diagnostic: &Diagnostic);

    /// Shows a plan as soon as it is made. It may still be refused.
    fn preview(&self, plan: &PlanDocument);

    /// Prints a plan as the one document of a command, when nothing can fail any more.
    fn plan(&self, project: &Project, plan: PlanDocument);

    /// Prints the result of an apply that has succeeded.
    fn applied(&self, applied: &Applied) -> Result<(), Failure>;

    /// Prints the errors and the counts of an apply that has failed, and returns the exit code.
    fn apply_failed(&self, applied: &Applied, failure: &Failure) -> Code;

    /// Prints all recorded outputs.
    fn outputs(&self, state: &State) -> Result<(), Failure>;

    /// Prints the value of one output.
    fn output(&self, value: &Value) -> Result<(), Failure>;

    /// Prints the result of a validation that has found no error.
    fn validation(&self, validation: &Validation);

    /// Prints the version of pravo.
    fn version(&self);

    /// Prints the result of any other command, which has it as text and as a document.
    fn result(&self, text: &str, document: &Value);

    /// Prints the errors that end a command, and returns the exit code.
    fn failure(&self, failure: &Failure) -> Code;

    /// Prints what comes after everything else.
    fn end(&self, _code: Code) {}
}

/// Returns the reporter that the flags of a command ask for.
pub(crate) fn pick(ui: Ui, global: &Global, command: &Command) -> Arc<dyn Reporter> {
    let formatting = command.formatting().copied().unwrap_or_default();
    match command {
        _ if !global.json => Arc::new(Text::new(ui, formatting)),
        Command::Apply(_) | Command::Destroy(_) => Arc::new(Json::stream(ui)),
        _ => Arc::new(Json::document(ui, formatting.redact, global.is_terraform)),
    }
}

/// Returns the reporter for a command line that has not been parsed.
pub(crate) fn plain(ui: Ui, wants_json: bool) -> Box<dyn Reporter> {
    if wants_json {
        Box::new(Json::document(ui, false, false))
    } else {
        Box::new(Text::new(ui, Default::default()))
    }
}
