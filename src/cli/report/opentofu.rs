//! Reports as OpenTofu does, in text or in one document.
//!
//! Some clients join standard output and standard error. So the warnings of a command that prints a
//! document go into that document.
//!
//! The short lines of success and the question of an apply are OpenTofu's, because shell scripts,
//! `expect` and assertions in Terratest wait for them.

use super::validation::{self, in_source_order};
use super::{Outcome, Reporter, TypedOutputs, applied, export};
use crate::args::{Command, Format, FormatFlags, GlobalFlags};
use crate::exit::{Code, Failure};
use crate::printer::Printer;
use crate::question::Place;
use crate::ui::Ui;
use pravo_engine::{
    Applied, Diagnostic, Event, InitReport, Operation, PlanDocument, Project, State, Validation,
};
use pravo_render::text::{pretty_json, shell_word};
use serde_json::Value;
use std::sync::{Mutex, PoisonError};

pub(super) struct OpenTofu {
    ui: Ui,
    printer: Printer,
    format_flags: FormatFlags,
    wants_json: bool,
    shows_secrets: bool,
    /// The diagnostics that are kept for the document, if the command prints one that takes them.
    kept: Option<Mutex<Vec<Diagnostic>>>,
    /// True if that document also takes the errors.
    keeps_errors: bool,
}

impl OpenTofu {
    pub(super) fn new(ui: Ui, global: &GlobalFlags, command: &Command) -> Self {
        let format_flags = command.format_flags().copied().unwrap_or_default();
        let prints_document = format_flags.format == Some(Format::TerraformJson);
        Self {
            ui,
            printer: Printer::new(ui),
            format_flags,
            wants_json: global.json,
            shows_secrets: global.folder.shows_secrets,
            kept: prints_document.then(Mutex::default),
            keeps_errors: false,
        }
    }

    /// Returns the reporter of `validate -json`.
    pub(super) fn collecting_diagnostics(self) -> Self {
        Self {
            kept: Some(Mutex::default()),
            keeps_errors: true,
            ..self
        }
    }

    fn take_kept(&self) -> Vec<Diagnostic> {
        let kept = self
            .kept
            .as_ref()
            .map(|it| it.lock().unwrap_or_else(PoisonError::into_inner));
        kept.map(|mut it| std::mem::take(&mut *it))
            .unwrap_or_default()
    }
}

impl Reporter for OpenTofu {
    fn event(&self, event: &Event) {
        match event {
            Event::Diagnosed { diagnostic, .. } if self.kept.is_some() => {
                self.diagnostic(diagnostic)
            }
            Event::PlanSaved { file, .. } => self.ui.say(&format!(
                "\nSaved the plan to: {file}\n\n\
                 Apply it with:\n    \
                 tofu apply {}\n",
                shell_word(file)
            )),
            // OpenTofu says nothing of an empty state.
            Event::StateIsEmpty { .. } => {}
            _ => self.printer.show(&with_plain_operation(event)),
        }
    }

    fn end_progress(&self) {
        self.printer.end_progress();
    }

    fn end(&self, _: Code) {
        self.printer.end();
    }

    fn diagnostic(&self, diagnostic: &Diagnostic) {
        match &self.kept {
            Some(kept) => kept
                .lock()
                .unwrap_or_else(PoisonError::into_inner)
                .push(diagnostic.clone()),
            None => self.ui.report(diagnostic),
        }
    }

    fn preview(&self, plan: &PlanDocument) {
        let options = self.ui.text_options();
        if !self.ui.is_for_people() {
            return;
        }
        self.ui.result(&if options.summary {
            plan.to_text(options)
        } else if self.shows_secrets {
            plan.to_opentofu_text_with_secrets(options)
        } else {
            plan.to_opentofu_text(options)
        });
    }

    fn plan(&self, project: &Project, plan: PlanDocument) {
        let redact = self.format_flags.redact;
        match self.format_flags.format {
            Some(Format::TerraformJson) if redact => self.document(plan.to_terraform_json(project)),
            Some(Format::TerraformJson) => {
                self.document(plan.to_terraform_json_with_secrets(project))
            }
            None if self.wants_json && redact => self.document(plan.to_json()),
            None if self.wants_json => self.document(plan.to_json_with_secrets()),
            _ => export::print(self.ui, project, self.format_flags, plan),
        }
    }

    fn question(&self, plan: &PlanDocument, place: &Place) -> String {
        let question = if plan.is_destroy() {
            "Do you really want to destroy all resources"
        } else {
            "Do you want to perform these actions"
        };
        format!("\n{question}{place}?\n  Type 'yes' to go ahead.\n\n  Enter a value: ")
    }

    fn applied(&self, project: &Project, applied: &Applied) -> Result<(), Failure> {
        self.ui
            .say(&format!("\n{}\n", applied::counts_with_imports(applied)));
        if let Some(id) = &applied.transaction {
            self.ui.say(&format!("Transaction: {id}\n"));
        }
        applied::remainder(self.ui, applied);

        let outputs = TypedOutputs::applied(project, applied, self.shows_secrets);
        if !outputs.is_empty() {
            self.ui.say(&format!(
                "\nOutputs:\n\n{}",
                outputs.text(self.shows_secrets)
            ));
        }
        Ok(())
    }

    fn apply_failed(&self, applied: &Applied, failure: &Failure) -> Code {
        let code = self.failure(failure);
        self.ui.note("");
        applied::failure(self.ui, applied);
        code
    }

    fn outputs(&self, state: &State) -> Result<(), Failure> {
        if self.wants_json {
            self.ui
                .result(&pretty_json(&state.terraform_outputs_with_secrets()?));
            return Ok(());
        }

        let outputs = TypedOutputs::recorded(state)?;
        if outputs.is_empty() {
            self.ui.warn("No outputs found");
        }
        self.ui.verbatim(&outputs.text(self.shows_secrets));
        Ok(())
    }

    fn output(&self, state: &State, name: &str, value: &Value) -> Result<(), Failure> {
        let text = if self.wants_json {
            None
        } else {
            TypedOutputs::recorded(state)?.value_text(name)
        };
        self.ui
            .verbatim(&(text.unwrap_or_else(|| value.to_string()) + "\n"));
        Ok(())
    }

    fn validation(&self, validation: &Validation) {
        let text = if validation.warnings.is_empty() {
            "Success! The configuration is valid.\n"
        } else {
            "Success! The configuration is valid, apart from the warnings above.\n"
        };
        self.result(text, &validation::document(&self.take_kept()));
    }

    fn result(&self, text: &str, document: &Value) {
        if self.wants_json {
            self.ui.result(&pretty_json(document));
        } else {
            self.ui.result(text);
        }
    }

    fn outcome(&self, outcome: Outcome<'_>, text: &str, document: &Value) {
        self.result(&words(outcome, text), document);
    }

    fn document(&self, mut document: Value) {
        for warning in self.take_kept() {
            let text = format!("{}\n{}", warning.summary, warning.detail);
            let text = Value::from(text.trim_end());
            match &mut document["pravo_warnings"] {
                Value::Array(all) if all.contains(&text) => {}
                Value::Array(all) => all.push(text),
                none => *none = Value::Array(vec![text]),
            }
        }
        self.ui.result(&format!("{document}\n"));
    }

    fn failure(&self, failure: &Failure) -> Code {
        let mut all = self.take_kept();
        all.extend(in_source_order(&failure.errors).into_iter().cloned());

        if self.keeps_errors {
            self.ui.result(&pretty_json(&validation::document(&all)));
        } else {
            all.iter().for_each(|it| self.ui.report(it));
        }
        failure.code
    }
}

/// Returns an event in which the halves of a replacement are a plain create and a plain delete.
pub(super) fn with_plain_operation(event: &Event) -> Event {
    let mut event = event.clone();
    if let Event::Started { operation, .. }
    | Event::Progressed { operation, .. }
    | Event::Completed { operation, .. } = &mut event
    {
        *operation = match *operation {
            Operation::Replace => Operation::Create,
            Operation::DeleteForReplacement => Operation::Delete,
            other => other,
        };
    }
    event
}

/// Returns OpenTofu's words for a result. `own` is pravo's text for it.
pub(super) fn words(outcome: Outcome<'_>, own: &str) -> String {
    match outcome {
        Outcome::Initialised(report) => initialised(report),
        Outcome::Imported => "\nImport successful!\n".to_owned(),
        Outcome::Tainted(name) => format!("Resource instance {name} has been marked as tainted.\n"),
        Outcome::Untainted(name) => {
            format!("Resource instance {name} has been successfully untainted.\n")
        }
        Outcome::Removed(count) => {
            format!("{own}Successfully removed {count} resource instance(s).\n")
        }
        Outcome::Moved(count) => format!("{own}Successfully moved {count} object(s).\n"),
        Outcome::Unlocked => format!("{own}OpenTofu state has been successfully unlocked!\n"),
        Outcome::WorkspaceCreated(name) => format!("Created and switched to workspace {name:?}!\n"),
        Outcome::WorkspaceSelected(name) => format!("Switched to workspace {name:?}.\n"),
        Outcome::WorkspaceDeleted(name) => format!("Deleted workspace {name:?}!\n"),
    }
}

fn initialised(report: &InitReport) -> String {
    let providers = report.providers.iter().map(|provider| {
        let name = pravo_render::text::with_version(&provider.source, &provider.version);
        format!("- Using {name} ({})\n", provider.origin)
    });
    format!(
        "\nInitializing provider plugins...\n{}\nOpenTofu has been successfully initialized!\n",
        String::from_iter(providers)
    )
}
