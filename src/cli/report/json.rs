//! Reports to programs. Standard output gets one document, or for an apply one event a line. Text
//! for people goes to standard error.

use super::{Reporter, applied, events};
use crate::exit::{self, Code, Failure};
use crate::printer::Printer;
use crate::ui::Ui;
use pravo_engine::{
    Applied, Declared, Diagnostic, Event, PlanDocument, Project, State, Validation,
};
use pravo_render::text::pretty_json;
use serde_json::{Value, json};

pub(super) struct JsonReporter {
    ui: Ui,
    printer: Printer,
    /// True if events are printed, and false if one document is.
    is_stream: bool,
    /// True if a plan hides its sensitive values.
    redact: bool,
    /// True if outputs are listed with their types, as Terraform does.
    has_typed_outputs: bool,
    /// True if the document of a failure has the field `valid`.
    is_validation: bool,
    /// True if scripts take all of standard output for a value, as they do with OpenTofu's.
    is_bare_value: bool,
}

impl JsonReporter {
    pub(super) fn document(ui: Ui, redact: bool, has_typed_outputs: bool) -> Self {
        Self {
            ui,
            printer: Printer::new(ui),
            is_stream: false,
            redact,
            has_typed_outputs,
            is_validation: false,
            is_bare_value: false,
        }
    }

    pub(super) fn of_validation(ui: Ui) -> Self {
        Self {
            is_validation: true,
            ..Self::document(ui, false, false)
        }
    }

    pub(super) fn of_folder_outputs(ui: Ui) -> Self {
        Self {
            is_bare_value: true,
            ..Self::document(ui, false, true)
        }
    }

    pub(super) fn stream(ui: Ui) -> Self {
        Self {
            printer: Printer::without_progress(ui),
            is_stream: true,
            ..Self::document(ui, true, false)
        }
    }

    fn emit(&self, events: impl IntoIterator<Item = Value>) {
        if self.is_stream {
            for event in events {
                self.ui.result(&format!("{event}\n"));
            }
        }
    }
}

impl Reporter for JsonReporter {
    fn begin(&self) {
        self.emit([events::version()]);
    }

    fn event(&self, event: &Event) {
        self.printer.show(event);
        if self.is_stream {
            self.emit(events::of_project(event));
        }
    }

    fn end_progress(&self) {
        self.printer.end_progress();
    }

    fn diagnostic(&self, diagnostic: &Diagnostic) {
        self.emit(events::of_diagnostic(diagnostic));
        self.ui.report(diagnostic);
    }

    fn preview(&self, plan: &PlanDocument) {
        if self.is_stream {
            self.emit(events::of_plan(&plan.outline()));
        }
    }

    fn plan(&self, project: &Project, plan: PlanDocument) {
        let mut document = if self.redact {
            plan.to_json()
        } else {
            plan.to_json_with_secrets()
        };

        // In its own folder, `show -json` prints Terraform's format. A rule that looks there for
        // deletes must find them from any other directory too.
        if plan.is_of_folder() && !self.has_typed_outputs {
            let mut theirs = if self.redact {
                plan.to_terraform_json(project)
            } else {
                plan.to_terraform_json_with_secrets(project)
            };
            document["resource_changes"] = theirs["resource_changes"].take();
        }
        self.ui.result(&format!("{document:#}\n"));
    }

    fn applied(&self, project: &Project, applied: &Applied) -> Result<(), Failure> {
        self.emit(events::of_applied(applied));
        self.emit(applied.superseded.as_deref().map(events::superseded));
        applied::completion(self.ui, project, applied);
        Ok(())
    }

    fn apply_failed(&self, applied: &Applied, failure: &Failure) -> Code {
        self.emit(events::of_applied(applied));
        let code = self.failure(failure);
        applied::failure(self.ui, applied);
        code
    }

    fn outputs(&self, state: &State) -> Result<(), Failure> {
        self.ui.result(&if self.has_typed_outputs {
            pretty_json(&state.terraform_outputs_with_secrets()?)
        } else {
            pretty_json(&state.outputs_with_secrets()?)
        });
        Ok(())
    }

    fn validation(&self, validation: &Validation) {
        self.ui.result(&pretty_json(&validation_document(
            &validation.declared,
            &validation.warnings,
        )));
    }

    fn result(&self, _: &str, document: &Value) {
        self.ui.result(&pretty_json(document));
    }

    fn output(&self, _: &State, _: &str, value: &Value) -> Result<(), Failure> {
        if self.is_bare_value {
            self.ui.result(&format!("{value}\n"));
        } else {
            self.document(value.clone());
        }
        Ok(())
    }

    fn failure(&self, failure: &Failure) -> Code {
        if !self.is_stream && !self.is_bare_value {
            let mut document = exit::document(failure);
            if self.is_validation {
                document["valid"] = false.into();
            }
            self.ui.result(&pretty_json(&document));
        }
        for error in &failure.errors {
            self.diagnostic(error);
        }
        failure.code
    }

    fn end(&self, code: Code) {
        self.emit([events::end(code)]);
    }
}

/// Returns the counts and warnings as a JSON document.
fn validation_document(counts: &Declared, warnings: &[Diagnostic]) -> Value {
    let warnings = exit::entries(warnings);
    json!({
        "valid": true,
        "exit_code": Code::Done as u8,
        "diagnostics": warnings,
        "resources": counts.managed,
        "data_sources": counts.data,
        "ephemeral": counts.ephemeral,
        "function_calls": counts.calls,
        "outputs": counts.outputs,
        "policies": counts.policies,
        "providers": counts.providers,
    })
}
