//! Applies a plan from a file, and marks in the file what is done.

use super::{Outcome, Request, Source, is_whole};
use crate::applied::Applied;
use crate::context::Context;
use crate::error::Error;
use crate::plan_file::PlanFile;
use crate::stored::{listed_tags, tag_flags};
use pravo_plan::Header;
use pravo_plan::saved::Saved;
use pravo_store::State;

/// Applies the plan in a file.
pub(super) fn run(
    context: &Context,
    mut file: PlanFile,
    expected: Option<&Header>,
    request: &Request,
) -> Result<Applied, Error> {
    let saved = file.read(context)?;
    if expected.is_some_and(|header| *header != saved.plan.header) {
        return Err(Error::stale(format!("{file} holds another plan by now")));
    }
    // A plan brings its own tags; others would mean another specification, or another state.
    let given = tag_flags(&context.tags, context.inject_vars);
    let planned = tag_flags(&saved.plan.header.tags, saved.plan.header.inject_vars);
    if let Some(other) = given.difference(&planned).next() {
        return Err(Error::failed(format!(
            "{file} was made with {}, not with {other}; leave the tags out to apply it as it is",
            listed_tags(&planned)
        )));
    }
    super::apply_selection(context, &mut file, &saved, request)
}

impl Source for PlanFile {
    fn name(&self) -> String {
        self.to_string()
    }

    fn command(&self) -> String {
        PlanFile::command(self)
    }

    fn mark(
        &mut self,
        context: &Context,
        state: &State,
        saved: &Saved,
        outcome: &Outcome,
    ) -> Result<usize, Error> {
        let Some(txn) = &outcome.txn else {
            return Ok(saved.remaining());
        };
        let is_whole = is_whole(saved, outcome);
        let saved = self.update(context, state, saved, |saved| {
            saved.mark(txn, &outcome.done);
            saved.finished |= is_whole && outcome.error.is_none();
        })?;
        if saved.remaining() == 0 && !is_whole {
            let what = match (saved.plan.outputs.len(), saved.plan.policies.len()) {
                (0, 0) => return Ok(0),
                (0, _) => "the policies",
                _ => "the outputs that read several parts",
            };
            context.warn(&format!(
                "{what} are not recorded yet; run \"{}\"",
                Source::command(self)
            ));
        }
        Ok(saved.remaining())
    }
}
