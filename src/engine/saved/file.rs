//! Applies a plan from a file, and notes in the file what is running and what is done.

use super::{ApplyOptions, Outcome, Request, Source, is_whole, take_over};
use crate::applied::Applied;
use crate::context::Context;
use crate::document::commands::tag_flags;
use crate::error::Error;
use crate::kind::folder::workspace;
use crate::plan_file::PlanFile;
use crate::retry::{self, AttemptScope};
use crate::stored::listed_tags;
use pravo_plan::saved::{PlanPart, RunningPart, SavedPlanData};
use pravo_plan::{Plan, PlanHeader};
use pravo_store::{Locker, State};

/// A plan file that this command applies.
struct FileSource {
    file: PlanFile,
    /// The part that the file lists as running for this command, and the state that seals the file.
    running: Option<(RunningPart, State)>,
}

/// Reads the plan in a file, which must be the `expected` one if a caller has shown it. Takes
/// over Terraform's state if the plan needs that.
pub(super) fn read(
    context: &Context,
    file: &PlanFile,
    expected: Option<&PlanHeader>,
    options: &ApplyOptions,
) -> Result<SavedPlanData, Error> {
    let mut saved = file.read(context)?;
    if expected.is_some_and(|header| *header != saved.plan.header) {
        return Err(Error::stale(format!("{file} holds another plan by now")));
    }
    let as_planned = context.as_planned(&saved);
    workspace::refuse_other_selection(&as_planned)?;
    take_over::refuse_other_backend(&as_planned, &saved)?;

    retry::within(
        options.lock_timeout,
        &options.cancel,
        AttemptScope::OneStep,
        |time_left| {
            take_over::prepare(context, &mut saved)
                .inspect_err(|error| context.announce_wait(error, time_left))
        },
    )?;
    Ok(saved)
}

/// Applies the plan of a file.
pub(super) fn run(
    context: &Context,
    file: PlanFile,
    saved: &SavedPlanData,
    request: &Request,
) -> Result<Applied, Error> {
    // A plan brings its own tags; others would mean another specification, or another state.
    let given = tag_flags(&context.tags, context.inject_vars);
    let planned = tag_flags(&saved.plan.header.tags, saved.plan.header.inject_vars);
    if let Some(other) = given.difference(&planned).next() {
        return Err(Error::failed(format!(
            "{file} was made with {}, not with {other}; leave the tags out to apply it as it is",
            listed_tags(&planned)
        )));
    }

    let mut source = FileSource {
        file,
        running: None,
    };
    let result = super::apply_selection(context, &mut source, saved, request);
    source.end_unmarked(context, saved);
    result
}

impl FileSource {
    /// Takes a part off the list of running ones if it has ended without marks.
    fn end_unmarked(self, context: &Context, saved: &SavedPlanData) {
        if let Some((part, state)) = &self.running
            && let Err(error) = self
                .file
                .update(context, state, saved, |saved| saved.end_part(part))
        {
            context.warn_of_errors(
                &format!("the end of this apply is not noted in {}", self.file),
                error.diagnostics(),
            );
        }
    }
}

impl Source for FileSource {
    fn name(&self) -> String {
        self.file.to_string()
    }

    fn command(&self) -> String {
        self.file.command()
    }

    fn current(&self, context: &Context, saved: &SavedPlanData, part: &PlanPart) -> Plan {
        if part.later.is_empty() {
            return part.plan.clone();
        }

        match self.file.latest(context, saved) {
            Ok(latest) => saved.rest_beside_others(part, &latest),
            // A pipe can't be read again. Without news of other parts, every record is checked.
            Err(_) => saved.rest().plan,
        }
    }

    fn begin(
        &mut self,
        context: &Context,
        locker: &Locker,
        saved: &SavedPlanData,
        part: &PlanPart,
    ) {
        if part.later.is_empty() {
            return;
        }

        let running = RunningPart::new(locker.holder(), part);
        let noted = self.file.update(context, locker.state(), saved, |saved| {
            saved.running.push(running.clone());
        });

        // A file that can't be written is still applied. The warning comes when its marks fail.
        if noted.is_ok() {
            self.running = Some((running, locker.state().clone()));
        }
    }

    fn mark(
        &mut self,
        context: &Context,
        state: &State,
        saved: &SavedPlanData,
        outcome: &Outcome,
    ) -> Result<usize, Error> {
        let Some(txn) = &outcome.txn else {
            return Ok(saved.remaining());
        };

        let is_whole = is_whole(saved, outcome);
        let running = self.running.take();
        let saved = self.file.update(context, state, saved, |saved| {
            if let Some((part, _)) = &running {
                saved.end_part(part);
            }
            saved.mark(txn, &outcome.done);
            saved.finished |= is_whole && outcome.error.is_none();
            saved.has_left_work |= outcome.left.is_some();
        })?;

        if saved.remaining() == 0 && !is_whole {
            let what = match (saved.plan.outputs.changed.len(), saved.plan.policies.len()) {
                (0, 0) => return Ok(0),
                (0, _) => "the policies",
                _ => "the outputs that read several parts",
            };
            context.warn(&format!(
                "{what} are not recorded yet; run \"{}\"",
                self.command()
            ));
        }
        Ok(saved.remaining())
    }
}
