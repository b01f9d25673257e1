//! Calls a provider to change an object, checks its answer, and words the errors of a step.

use super::{Run, StepFailure};
use crate::diagnostics::about;
use crate::node::ask::{Object, ResourceClient};
use crate::node::plan::shown_id;
use crate::node::stored::shown_pair;
use crate::plugin::PluginError;
use crate::run::{ErrorKind, RunError};
use pravo_model::{Attributes, Data, Diagnostic, Operation, Severity, json};
use pravo_plan::Path;
use pravo_plan::normal::canonical;
use pravo_provider::contract::check_applied;
use pravo_provider::{Applied, ApplyRequest};

/// The result of `ApplyResourceChange`.
pub(super) struct ApplyResult {
    pub(super) object: Object,
    /// The paths at which a legacy plugin applied other values than it planned.
    pub(super) otherwise: Vec<Path>,
    /// The configured values of attributes in which the provider stored another value.
    pub(super) configured: Option<Attributes>,
    /// The error, if any. The object may exist anyway.
    pub(super) error: Option<RunError>,
}

impl Run<'_> {
    /// Calls the provider to make a change. A response with error diagnostics still counts as a
    /// response.
    pub(super) async fn call(
        &self,
        asked: &ResourceClient<'_>,
        request: &ApplyRequest,
        operation: Operation,
    ) -> Result<Applied, PluginError> {
        let id = match operation {
            Operation::Create | Operation::Replace => None,
            _ => shown_id(asked.typed, &request.prior),
        };
        let failed = |answer: &Applied| {
            answer
                .diagnostics
                .iter()
                .any(|d| d.severity == Severity::Error)
        };

        // Both kinds of failure are an `Err` while the call is observed, so that they are shown as
        // failures.
        let call = async {
            match asked.plugin.call(request.clone()).await {
                Ok(answer) if failed(&answer) => Err(Ok(answer)),
                Ok(answer) => Ok(answer),
                Err(error) => Err(Err(PluginError::from(error))),
            }
        };

        let id_of = |answer: &Applied| shown_id(asked.typed, &answer.state);
        match self
            .context
            .progress
            .observed(self.address, operation, id, call, id_of)
            .await
        {
            Ok(answer) | Err(Ok(answer)) => Ok(answer),
            Err(Err(plugin_error)) => Err(plugin_error),
        }
    }

    /// Checks that a result has no unknown or write-only values and matches the plan. A violation
    /// is reported like an error of the provider.
    pub(super) fn check_result(
        &mut self,
        asked: &ResourceClient<'_>,
        planned: &Data,
        answer: Applied,
    ) -> ApplyResult {
        let block = &asked.typed.schema.block;
        let checked = check_applied(asked.typed.contract(), planned, &answer);
        for violation in &checked.tolerated {
            tracing::debug!(address = %self.address, %violation, "a legacy plugin returned an inconsistent result");
        }
        let otherwise = checked.tolerated.into_iter().map(|v| v.path).collect();

        let mut error = self.annotate(answer.diagnostics);
        if !checked.errors.is_empty() {
            let sensitive = &self.work.target.change.extras.sensitive;
            let lines = checked.errors.iter().map(|v| {
                match shown_pair(block, [planned, &checked.state], &v.path, sensitive) {
                    Some((old, new)) if old != new => {
                        format!("  - {v} (planned {old}, returned {new})")
                    }
                    _ => format!("  - {v}"),
                }
            });
            let lines: Vec<String> = lines.collect();

            let mut wrong = Diagnostic::error(format!(
                "{}: the provider {} did something else than it planned; this is a bug of the \
                 provider",
                self.name(),
                asked.named
            ));
            wrong.detail = lines.join("\n");
            let found = RunError::of(ErrorKind::Failed, wrong);
            match &mut error {
                Some(error) => error.join(found),
                None => error = Some(found),
            }
        }

        let data = canonical(block, checked.state);
        let object = Object {
            data,
            private: answer.private,
            identity: answer.identity,
        };
        ApplyResult {
            object,
            otherwise,
            configured: None,
            error,
        }
    }

    /// Spells the address of the node for a message.
    pub(super) fn name(&self) -> String {
        self.context.graph.spell(self.address)
    }

    /// Spells the key of a provider instance for a message.
    pub(super) fn provider_name(&self, key: &str) -> String {
        self.context.graph.spelling.provider(key).to_owned()
    }

    pub(super) fn fail(&self, text: impl std::fmt::Display) -> StepFailure {
        StepFailure::Failed(RunError::failed(format!("{}: {text}", self.name())))
    }

    /// Adds the node's address to a provider's errors. Warnings are saved for the end.
    pub(super) fn annotate(&mut self, diagnostics: Vec<Diagnostic>) -> Option<RunError> {
        let (errors, warnings): (Vec<_>, Vec<_>) = diagnostics
            .into_iter()
            .partition(|d| d.severity == Severity::Error);
        let named = |d| about(self.address, d, &self.context.graph.spelling);
        self.report.warnings.extend(warnings.into_iter().map(named));

        let diagnostics: Vec<Diagnostic> = errors.into_iter().map(named).collect();
        (!diagnostics.is_empty()).then_some(RunError {
            error_kind: ErrorKind::Failed,
            diagnostics,
        })
    }

    pub(super) fn provider_failed(&mut self, plugin_error: PluginError) -> StepFailure {
        match self.annotate(plugin_error.diagnostics()) {
            Some(error) => StepFailure::Failed(error),
            None => self.fail("its provider failed without saying why"),
        }
    }

    pub(super) fn unrecordable(&self, error: &json::Error) -> StepFailure {
        self.fail(format!("the object can't be kept: {error}"))
    }
}
