//! Runs the commands that the plan has for an object.
//!
//! A new object is recorded as tainted before its first command starts. So the next plan replaces
//! it if a command fails, or if the apply is killed.

use super::{Run, StepFailure};
use crate::evaluator::{EvaluateCommands, KnownSecrets};
use crate::node::record::GenerationChange;
use crate::run::{ErrorKind, RunError};
use crate::transaction::Write;
use pravo_model::command::ProvisionerPhase;
use pravo_model::{Action as LoggedAction, Data, Diagnostic, Event, Operation, Record, Severity};
use pravo_spec::terraform::Command;
use pravo_store::Versioned;
use std::collections::VecDeque;
use std::io;
use std::sync::Arc;

/// The number of a command's last lines that its error repeats.
const LAST_LINES: usize = 20;

impl Run<'_> {
    pub(super) fn has_commands(&self, when: ProvisionerPhase) -> bool {
        self.work
            .target
            .change
            .extras
            .commands
            .iter()
            .any(|it| it.when == when)
    }

    /// Runs the commands of a new object, and then clears the taint of its record.
    pub(super) async fn provision(
        &mut self,
        tainted: Versioned<Record>,
        object: &Data,
    ) -> Result<(), StepFailure> {
        self.run_commands(ProvisionerPhase::Create, object).await?;

        let mut record = Record {
            tainted: false,
            ..tainted.value.clone()
        };
        self.writer().stamp(
            &mut record,
            Some(&tainted.value),
            GenerationChange::Continues,
        );
        self.work.target.record = Some(tainted.into());
        let touched = self.touched(LoggedAction::Untaint, record.revision);
        self.append(Write::Put(record.into(), self.version()), Some(touched))
            .await?;
        Ok(())
    }

    pub(super) async fn run_commands(
        &mut self,
        when: ProvisionerPhase,
        object: &Data,
    ) -> Result<(), StepFailure> {
        let change = Arc::clone(&self.work.target.change);
        let asked = EvaluateCommands {
            change: Arc::clone(&change),
            when,
            object: Arc::new(object.clone()),
        };
        let commands = self.evaluate(asked).await?;

        let planned = change.extras.commands.iter().filter(|it| it.when == when);
        for (command, planned) in commands.iter().zip(planned) {
            if planned.known && *planned != command.planned {
                return Err(self.fail("its local-exec has another command than the plan showed"));
            }
            if self.cancellation().are_calls_stopped() {
                return Err(
                    self.fail("the apply was interrupted before all its provisioners had run")
                );
            }
            self.run_command(command).await?;
        }
        Ok(())
    }

    async fn run_command(&mut self, command: &Command) -> Result<(), StepFailure> {
        let context = self.context;
        let local_exec = context
            .local_exec
            .as_ref()
            .ok_or_else(|| self.fail("local-exec is not allowed"))?;
        let process = command
            .process
            .as_ref()
            .ok_or_else(|| self.fail("the arguments of its local-exec are still not known"))?;
        let secrets = context
            .evaluator
            .ask(KnownSecrets)
            .await
            .map_err(StepFailure::Fatal)?;
        // Without a secret the plan has shown the command, with all that came by `nonsensitive`.
        let shown = if command.has_secret {
            &[][..]
        } else {
            &process.words
        };
        let secrets = secrets.except_those_in(shown);

        let mut last_lines = VecDeque::new();
        let mut print = |line: &str| {
            let line = secrets.mask(line);
            last_lines.truncate(LAST_LINES - 1);
            last_lines.push_front(format!("  {line}"));
            context.progress.emit(Event::CommandPrinted {
                addr: self.address.clone(),
                line,
            });
        };
        if command.has_secret {
            print("(the output is hidden, because the command gets a secret)");
        }
        let pass_on = |line: &str| {
            if !command.has_secret {
                print(line);
            }
        };
        let running = local_exec.run(process, pass_on, context.cancellation.calls_stopped());

        let operation = match command.planned.when {
            ProvisionerPhase::Create => Operation::Create,
            ProvisionerPhase::Destroy => Operation::Delete,
        };
        let problem = match context
            .progress
            .with_heartbeat(self.address, operation, running)
            .await
        {
            Ok(status) if status.success() => return Ok(()),
            Ok(status) => format!("failed with {status}"),
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {
                "was interrupted".to_owned()
            }
            Err(error) => format!("can't be run with its interpreter and working_dir: {error}"),
        };

        let mut failure = Diagnostic::error(format!(
            "{}: the command of its local-exec {problem}",
            self.name()
        ));
        failure.detail = Vec::from_iter(last_lines.into_iter().rev()).join("\n");
        failure.add_position(command.position.clone());
        if !command.may_fail || self.cancellation().are_calls_stopped() {
            return Err(StepFailure::Failed(RunError::of(
                ErrorKind::Failed,
                failure,
            )));
        }
        failure.severity = Severity::Warning;
        self.report.warnings.push(failure);
        Ok(())
    }
}
