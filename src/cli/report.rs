//! The forms of output. A command picks its [`Reporter`] once, and tells it what has happened.
//!
//! A further form is one more file in `report/`, and one more arm in [`pick`].

mod applied;
mod events;
mod export;
mod json;
mod many_roots;
mod opentofu;
mod outputs;
mod stream;
mod text;
mod validation;

use crate::args::{Command, GlobalFlags};
use crate::exit::{Code, Failure};
use crate::question::Place;
use crate::ui::Ui;
use json::JsonReporter;
pub(crate) use many_roots::ManyRoots;
use opentofu::OpenTofu;
pub(crate) use outputs::TypedOutputs;
use pravo_engine::{
    Applied, Diagnostic, Event, InitReport, PlanDocument, PlanRef, Project, State, Validation,
};
use pravo_render::text::{counted, pretty_json};
use serde_json::Value;
use std::sync::Arc;
use stream::StreamReporter;
use text::TextReporter;

/// The result of a command that OpenTofu has its own words for.
pub(crate) enum Outcome<'a> {
    Initialised(&'a InitReport),
    Imported,
    Tainted(&'a str),
    Untainted(&'a str),
    Removed(usize),
    Moved(usize),
    Unlocked,
    WorkspaceCreated(&'a str),
    WorkspaceSelected(&'a str),
    WorkspaceDeleted(&'a str),
}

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

    /// Returns the question that a person answers before a plan is applied.
    fn question(&self, plan: &PlanDocument, place: &Place) -> String {
        if plan.is_destroy() {
            let resources = counted(plan.summary().destroy, "resource");
            format!("\nThis destroys {resources}{place}. Type \"yes\" to go on: ")
        } else {
            format!(
                "\nDo you want pravo to perform these actions{place}? Only \"yes\" is accepted: "
            )
        }
    }

    /// Prints what comes before the apply of a saved plan.
    fn will_apply(&self, _project: &Project, _plan: &PlanRef) {}

    /// Prints the result of an apply that has succeeded.
    fn applied(&self, project: &Project, applied: &Applied) -> Result<(), Failure>;

    /// Prints the errors and the counts of an apply that has failed, and returns the exit code.
    fn apply_failed(&self, applied: &Applied, failure: &Failure) -> Code;

    /// Prints all recorded outputs.
    fn outputs(&self, state: &State) -> Result<(), Failure> {
        self.document(serde_json::json!(state.outputs()?));
        Ok(())
    }

    /// Prints the value of one output.
    fn output(&self, _state: &State, _name: &str, value: &Value) -> Result<(), Failure> {
        self.document(value.clone());
        Ok(())
    }

    /// Prints the result of a validation that has found no error.
    fn validation(&self, _validation: &Validation) {}

    /// Reports a step of a test, which is given as one of OpenTofu's messages.
    fn test_message(&self, _place: TestPlace<'_>, message: Value) {
        let line = message["@message"].as_str().unwrap_or_default();
        self.result(&format!("{line}\n"), &message);
    }

    /// Reports an error or a warning of a test.
    fn test_diagnostic(&self, _place: TestPlace<'_>, diagnostic: &Diagnostic) {
        self.diagnostic(diagnostic);
    }

    /// Prints the result of any other command, which has it as text and as a document.
    fn result(&self, text: &str, document: &Value);

    /// Like [`Reporter::result`], for a result that OpenTofu words in its own way.
    fn outcome(&self, _outcome: Outcome<'_>, text: &str, document: &Value) {
        self.result(text, document);
    }

    /// Prints a document in one of Terraform's formats, whatever the flags ask for.
    fn document(&self, document: Value) {
        self.result(&pretty_json(&document), &document);
    }

    /// Prints the errors that end a command, and returns the exit code.
    fn failure(&self, failure: &Failure) -> Code;

    /// Prints what comes after everything else.
    fn end(&self, _code: Code) {}
}

/// Returns the reporter that the flags of a command ask for.
pub(crate) fn pick(ui: Ui, global: &GlobalFlags, command: &Command) -> Arc<dyn Reporter> {
    let format_flags = command.format_flags().copied().unwrap_or_default();
    match command {
        // Tools read OpenTofu's messages, so a test has them under either name.
        Command::Test(_) if global.json => return Arc::new(StreamReporter::new(ui)),
        Command::Test(_)
        | Command::Validate(crate::args::Validate {
            format: Some(_), ..
        }) => return Arc::new(TextReporter::new(ui, format_flags)),
        _ => {}
    }
    if global.prints_as_opentofu() {
        return of_opentofu(ui, global, command);
    }

    match command {
        _ if !global.json => Arc::new(TextReporter::new(ui, format_flags)),
        Command::Apply(_) | Command::Destroy(_) | Command::Refresh(_) => {
            Arc::new(JsonReporter::stream(ui))
        }
        Command::Validate(_) => Arc::new(JsonReporter::of_validation(ui)),
        Command::Output(_) if global.is_terraform => Arc::new(JsonReporter::of_folder_outputs(ui)),
        _ => Arc::new(JsonReporter::document(
            ui,
            format_flags.redact,
            global.is_terraform,
        )),
    }
}

fn of_opentofu(ui: Ui, global: &GlobalFlags, command: &Command) -> Arc<dyn Reporter> {
    let text = OpenTofu::new(ui, global, command);
    match command {
        _ if !global.json => Arc::new(text),
        Command::Validate(_) => Arc::new(text.collecting_diagnostics()),
        Command::Plan(plan) if plan.stored.is_some() => Arc::new(text),
        Command::Init(_)
        | Command::Get { .. }
        | Command::Plan(_)
        | Command::Apply(_)
        | Command::Destroy(_)
        | Command::Refresh(_) => Arc::new(StreamReporter::new(ui)),
        _ => Arc::new(text),
    }
}

/// Returns the reporter for a command line that has not been parsed.
pub(crate) fn plain(ui: Ui, wants_json: bool) -> Box<dyn Reporter> {
    if wants_json {
        Box::new(JsonReporter::document(ui, false, false))
    } else {
        Box::new(TextReporter::new(ui, Default::default()))
    }
}

/// The file and the run that a message of a test is about.
#[derive(Clone, Copy, Default)]
pub(crate) struct TestPlace<'a> {
    pub(crate) file: Option<&'a str>,
    pub(crate) run: Option<&'a str>,
}
