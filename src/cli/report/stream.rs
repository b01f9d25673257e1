//! Reports as `tofu -json` does for `init`, `plan` and `apply`: one message a line, all on standard
//! output.

use super::opentofu::{with_plain_operation, words};
use super::validation::{entry, in_source_order};
use super::{Outcome, Reporter, TestPlace, TypedOutputs, applied};
use crate::exit::{Code, Failure};
use crate::progress::{lines, steps};
use crate::system;
use crate::ui::{Ui, read_source};
use pravo_engine::{Applied, Diagnostic, Event, PlanDocument, PlanRef, Project, Severity};
use pravo_render::terraform_json::TERRAFORM_VERSION;
use pravo_render::terraform_messages as messages;
use pravo_render::{Spelling, results};
use serde_json::{Value, json};
use std::sync::{Mutex, PoisonError};

pub(super) struct StreamReporter {
    ui: Ui,
    spelling: Mutex<Spelling>,
}

impl StreamReporter {
    pub(super) fn new(ui: Ui) -> Self {
        Self {
            ui,
            spelling: Mutex::default(),
        }
    }

    fn emit(&self, level: &str, mut message: Value) {
        message["@level"] = json!(level);
        message["@module"] = json!("tofu.ui");
        message["@timestamp"] = json!(system::now().map(|it| it.to_string()));
        self.ui.result(&format!("{message}\n"));
    }

    fn log(&self, text: &str) {
        for line in text.lines().filter(|line| !line.is_empty()) {
            self.emit("info", json!({"@message": line, "type": "log"}));
        }
    }
}

/// Adds the file and the run of a test to a message.
fn placed(mut message: Value, place: TestPlace<'_>) -> Value {
    for (field, name) in [("@testfile", place.file), ("@testrun", place.run)] {
        if let Some(name) = name {
            message[field] = name.into();
        }
    }
    message
}

impl Reporter for StreamReporter {
    fn begin(&self) {
        let message = json!({
            "@message": format!("OpenTofu {TERRAFORM_VERSION}"),
            "type": "version",
            "tofu": TERRAFORM_VERSION,
            "ui": "1.2",
            "pravo": env!("CARGO_PKG_VERSION"),
        });
        self.emit("info", message);
    }

    fn event(&self, event: &Event) {
        let mut spelling = self.spelling.lock().unwrap_or_else(PoisonError::into_inner);
        match event {
            Event::FolderLoaded { types } => *spelling = Spelling::of_folder(types.clone()),
            Event::Diagnosed { diagnostic, .. } => self.diagnostic(diagnostic),
            Event::StopRequested { running } => self.log(&lines::stopping(*running)),
            Event::PlanSaved { .. } => {}
            _ => {
                let line = lines::line(&with_plain_operation(event), &spelling);
                match messages::of_event(event, &spelling, line.clone()) {
                    Some(message) => self.emit("info", message),
                    None => self.log(&line.or_else(|| steps::text(event)).unwrap_or_default()),
                }
            }
        }
    }

    fn end_progress(&self) {}

    fn diagnostic(&self, diagnostic: &Diagnostic) {
        self.test_diagnostic(TestPlace::default(), diagnostic);
    }

    fn test_message(&self, place: TestPlace<'_>, message: Value) {
        self.emit("info", placed(message, place));
    }

    fn test_diagnostic(&self, place: TestPlace<'_>, diagnostic: &Diagnostic) {
        for mistake in diagnostic.mistakes() {
            let (level, word) = match mistake.severity {
                Severity::Error => ("error", "Error"),
                Severity::Warning => ("warn", "Warning"),
            };
            let mut message = json!({
                "@message": format!("{word}: {}", mistake.message()),
                "type": "diagnostic",
                "diagnostic": entry(mistake),
            });
            if place.run.is_some()
                && let Some(snippet) = results::snippet(mistake, &read_source)
            {
                message["diagnostic"]["snippet"] = snippet;
            }
            self.emit(level, placed(message, place));
        }
    }

    fn preview(&self, plan: &PlanDocument) {
        for message in plan.to_opentofu_messages() {
            self.emit("info", message);
        }
    }

    fn plan(&self, _: &Project, _: PlanDocument) {}

    fn will_apply(&self, project: &Project, plan: &PlanRef) {
        // The apply reports a plan that can't be read.
        let messages = plan
            .read(project)
            .map(|it| it.as_document().to_opentofu_messages());
        for message in messages.unwrap_or_default() {
            if message["type"] == "planned_change" {
                self.emit("info", message);
            }
        }
    }

    fn applied(&self, project: &Project, applied: &Applied) -> Result<(), Failure> {
        let summary = json!({
            "@message": applied::counts_with_imports(applied),
            "type": "change_summary",
            "changes": {
                "add": applied.added,
                "change": applied.changed,
                "import": applied.imported,
                "remove": applied.destroyed,
                "forget": applied.forgotten,
                "operation": if applied.is_destroy { "destroy" } else { "apply" },
            },
        });
        self.emit("info", summary);

        let outputs = TypedOutputs::applied(project, applied, false);
        self.emit("info", messages::of_outputs(outputs.without_secrets()));
        applied::remainder(self.ui, applied);
        Ok(())
    }

    fn apply_failed(&self, _: &Applied, failure: &Failure) -> Code {
        self.failure(failure)
    }

    fn result(&self, text: &str, _: &Value) {
        self.log(text);
    }

    fn outcome(&self, outcome: Outcome<'_>, text: &str, _: &Value) {
        self.log(&words(outcome, text));
    }

    fn failure(&self, failure: &Failure) -> Code {
        for mistake in in_source_order(&failure.errors) {
            self.diagnostic(mistake);
        }
        failure.code
    }
}
