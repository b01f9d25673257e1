//! Reports to people. With `-format`, standard output gets the plan in that format and nothing
//! else.

use super::{Reporter, TypedOutputs, applied, export};
use crate::args::FormatFlags;
use crate::exit::{Code, Failure};
use crate::printer::Printer;
use crate::ui::Ui;
use pravo_engine::{
    Applied, Declared, Diagnostic, Event, PlanDocument, Project, State, Validation,
};
use serde_json::Value;
use std::collections::BTreeMap;

pub(super) struct TextReporter {
    ui: Ui,
    format_flags: FormatFlags,
    printer: Printer,
}

impl TextReporter {
    pub(super) fn new(ui: Ui, format_flags: FormatFlags) -> Self {
        Self {
            ui,
            format_flags,
            printer: Printer::new(ui),
        }
    }
}

impl Reporter for TextReporter {
    fn event(&self, event: &Event) {
        self.printer.show(event);
    }

    fn end_progress(&self) {
        self.printer.end_progress();
    }

    fn diagnostic(&self, diagnostic: &Diagnostic) {
        self.ui.report(diagnostic);
    }

    fn preview(&self, plan: &PlanDocument) {
        if self.format_flags.format.is_none() {
            self.ui.result(&plan.to_text(self.ui.text_options()));
        }
    }

    fn plan(&self, project: &Project, plan: PlanDocument) {
        export::print(self.ui, project, self.format_flags, plan);
    }

    fn applied(&self, project: &Project, applied: &Applied) -> Result<(), Failure> {
        applied::completion(self.ui, project, applied);
        if !applied.outputs.is_empty() {
            let outputs = if project.spelling().syntax.has_blocks() {
                TypedOutputs::applied(project, applied, false).text(false)
            } else {
                aligned(&applied.outputs)?
            };
            self.ui.result(&format!("\nOutputs:\n\n{outputs}"));
        }
        Ok(())
    }

    fn apply_failed(&self, applied: &Applied, failure: &Failure) -> Code {
        let code = self.failure(failure);
        applied::failure(self.ui, applied);
        code
    }

    fn outputs(&self, state: &State) -> Result<(), Failure> {
        self.ui.result(&if state.spelling().syntax.has_blocks() {
            TypedOutputs::recorded(state)?.text(false)
        } else {
            aligned(&state.public_outputs()?)?
        });
        Ok(())
    }

    fn output(&self, state: &State, name: &str, value: &Value) -> Result<(), Failure> {
        let typed = state
            .spelling()
            .syntax
            .has_blocks()
            .then(|| TypedOutputs::recorded(state))
            .transpose()?;
        let text = typed
            .and_then(|it| it.value_text(name))
            .map_or_else(|| value_text(value), Ok)?;
        self.ui.result(&format!("{text}\n"));
        Ok(())
    }

    fn validation(&self, validation: &Validation) {
        self.ui.result(&success(&validation.declared));
    }

    fn result(&self, text: &str, _: &Value) {
        self.ui.result(text);
    }

    fn failure(&self, failure: &Failure) -> Code {
        for error in &failure.errors {
            self.diagnostic(error);
        }
        failure.code
    }

    fn end(&self, _: Code) {
        self.printer.end();
    }
}

/// Formats all outputs in aligned columns, with a placeholder for sensitive ones.
fn aligned(outputs: &BTreeMap<String, Option<Value>>) -> Result<String, Failure> {
    let width = outputs
        .keys()
        .map(|name| name.chars().count())
        .max()
        .unwrap_or(0)
        + 2;
    let mut out = String::new();
    for (name, output) in outputs {
        let shown = match output {
            Some(value) => value_text(value)?,
            None => "(sensitive)".to_owned(),
        };
        out.push_str(&format!("{:<width$}{shown}\n", format!("{name}:")));
    }
    Ok(out)
}

fn value_text(value: &Value) -> Result<String, Failure> {
    pravo_render::text::json_value(value)
        .map_err(|error| Failure::new(format!("a recorded output {error}")))
}

fn success(counts: &Declared) -> String {
    let policies = match counts.policies {
        0 => String::new(),
        n => format!(", {}", number(n, "policy", "policies")),
    };
    format!(
        "Success! {}, {}, {} ephemeral, {}, {}{policies} across {}.\n",
        number(counts.managed, "resource", "resources"),
        number(counts.data, "data source", "data sources"),
        counts.ephemeral,
        number(counts.calls, "function call", "function calls"),
        number(counts.outputs, "output", "outputs"),
        number(counts.providers, "provider", "providers"),
    )
}

fn number(count: usize, one: &str, many: &str) -> String {
    format!("{count} {}", if count == 1 { one } else { many })
}
