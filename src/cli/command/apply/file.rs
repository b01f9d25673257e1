//! `pravo apply FILE`: applies a plan from a file, and marks in the file what is done.

use super::saved::{self, Request, Source};
use crate::command::plan_file::PlanFile;
use crate::command::stored::{listed_tags, tag_flags};
use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_actors::Applied;
use pravo_plan::saved::Saved;
use pravo_store::State;

/// Runs the command.
pub(super) fn run(
    context: &Context,
    mut file: PlanFile<'_>,
    request: &Request,
) -> Result<Code, Failure> {
    let saved = file.read(context)?;
    // A plan brings its own tags; others would mean another specification, or another state.
    let given = tag_flags(&context.global.tags, context.global.inject_vars);
    let planned = tag_flags(&saved.plan.header.tags, saved.plan.header.inject_vars);
    if let Some(other) = given.difference(&planned).next() {
        return Err(Failure::new(format!(
            "{file} was made with {}, not with {other}; leave the tags out to apply it as it is",
            listed_tags(&planned)
        )));
    }
    saved::run(context, &mut file, &saved, request)
}

impl Source for PlanFile<'_> {
    fn name(&self) -> String {
        self.to_string()
    }

    fn command(&self) -> String {
        PlanFile::command(*self)
    }

    fn mark(
        &mut self,
        context: &Context,
        state: &State,
        saved: &Saved,
        applied: &Applied,
    ) -> Result<usize, Failure> {
        let Some(txn) = &applied.txn else {
            return Ok(saved.remaining());
        };
        let is_whole = saved::is_whole(saved, applied);
        let saved = self.update(context, state, saved, |saved| {
            saved.mark(txn, &applied.done);
            saved.finished |= is_whole && applied.error.is_none();
        })?;
        if saved.remaining() == 0 && !is_whole {
            let what = match (saved.plan.outputs.len(), saved.plan.policies.len()) {
                (0, 0) => return Ok(0),
                (0, _) => "the policies",
                _ => "the outputs that read several parts",
            };
            context.screen.warn(&format!(
                "{what} are not recorded yet; run \"{}\"",
                Source::command(self)
            ));
        }
        Ok(saved.remaining())
    }
}
