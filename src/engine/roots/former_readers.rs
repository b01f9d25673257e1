//! Orders deletes by the outputs that the states have read, which today's texts may not name.

use super::preview::Previews;
use super::survey::WrittenState;
use crate::error::Error;
use crate::plan::Planned;
use crate::search::readers::AtRisk;
use pravo_actors::SkippedEffects;
use pravo_model::meta::StatesRead;
use pravo_model::{Diagnostic, Mode, OutputNames};
use pravo_plan::{Action, Change};

/// The facts about the past of a root that its preview has found.
#[derive(Default)]
pub(super) struct RootHistory {
    reads: StatesRead,
    /// True if the text has other reads than the state records.
    pub(super) has_other_reads: bool,
    /// The newest skipped commit that may have changed the root.
    skipped_edit: Option<String>,
}

impl RootHistory {
    pub(super) fn of(planned: &Planned) -> Self {
        let run = &planned.run;
        Self {
            reads: run.recorded_reads(),
            has_other_reads: run.recorded_reads() != run.present_reads(),
            skipped_edit: run.session().skipped().and_then(|it| it.last_edit.clone()),
        }
    }
}

impl Previews<'_> {
    /// Lets each root let go of an object before the root that owns it destroys it.
    ///
    /// # Errors
    /// Fails if a destroy has no such order.
    pub(super) fn order_by_former_reads(&mut self, written: &[WrittenState]) -> Result<(), Error> {
        for reader in 0..self.all.len() {
            for (writer, state) in written.iter().enumerate().filter(|(it, _)| *it != reader) {
                if self.options.destroy {
                    if self.recorded_read(reader, state).is_some() {
                        self.edges[reader].insert(writer);
                    }
                } else if let Some(output) = self.output_to_let_go(reader, writer, state) {
                    self.put_reader_first(reader, writer, &output);
                }
            }
        }
        self.roots.refuse_cycles(&self.edges)
    }

    fn recorded_read(&self, reader: usize, state: &WrittenState) -> Option<&OutputNames> {
        let reads = Some(&self.all[reader].history.reads).filter(|it| !it.is_empty())?;
        reads.get(&state.id.key_for(&self.roots.members[reader].project.root))
    }

    /// Returns an output that the reader's objects may hold, and whose object the writer may
    /// destroy.
    fn output_to_let_go(
        &self,
        reader: usize,
        writer: usize,
        state: &WrittenState,
    ) -> Option<String> {
        let recorded = self.recorded_read(reader, state);
        let present = self.all[reader]
            .reads
            .states
            .get(&state.id)
            .map(|it| &it.names);
        recorded.or(present)?;

        let plan_of = |index: usize| Some(self.all[index].report.plan.as_ref()?.plan());
        let lets_go = |it: &Change| it.action == Action::Update || it.destroys_object();
        plan_of(reader)?
            .changes
            .iter()
            .find(|it| it.mode == Mode::Managed && lets_go(it))?;

        let plan = plan_of(writer)?;
        let mut destroys = plan
            .changes
            .iter()
            .filter(|it| it.mode == Mode::Managed && it.destroys())
            .peekable();
        destroys.peek()?;
        let removes = destroys.any(|it| it.removed);

        // Without recorded names, each may be held. A reader of a replaced object follows it.
        let is_held = |name: &&String| {
            recorded.is_none_or(|it| it.contains(name))
                && (removes || present.is_none_or(|it| !it.contains(name)))
        };
        AtRisk::of(plan)?.names().find(is_held).cloned()
    }

    /// Applies the reader before the writer. If it also has to come after, only two applies can do
    /// that, so a job must not skip the first.
    fn put_reader_first(&mut self, reader: usize, writer: usize, output: &str) {
        self.letting_go[writer].insert(reader);
        if self.roots.refuse_cycles(&self.awaited(&self.edges)).is_ok() {
            return;
        }
        self.letting_go[writer].remove(&reader);

        if let Some(commit) = &self.all[reader].history.skipped_edit {
            let deed = format!(
                "may take {} off the output {output}, whose object this plan would destroy first",
                self.roots.dir(reader)
            );
            self.object(writer, SkippedEffects::objection(commit, &deed));
        }
    }

    fn object(&mut self, index: usize, objection: Diagnostic) {
        let report = &mut self.all[index].report;
        if self.options.needs_proof() {
            report.fail(SkippedEffects::refusal(objection).into());
        } else {
            self.roots.members[index].warn(report, SkippedEffects::allowed(&objection));
        }
    }
}
