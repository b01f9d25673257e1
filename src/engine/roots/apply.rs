//! Applies the roots in their order. Each is planned again, and compared with its preview.
//!
//! Nothing is rolled back, and the states are the only record of progress. So after a failure or a
//! kill, the same command goes on with what is left.

use super::handover::Objects;
use super::link::{Exchange, NextOutputs};
use super::preview::{Previews, needs_apply};
use super::report::{Report, RootReport, Status};
use super::schedule::{self, Ending};
use super::{Root, RootEvent};
use crate::applied::Applied;
use crate::context::Context;
use crate::document::PlanDocument;
use crate::error::Error;
use crate::plan::{PlanOptions, Planned, Purpose};
use pravo_plan::cover::{self, Unshown};
use pravo_plan::some_of;
use pravo_state::Published;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

type Approve<'a> = dyn Fn(&Root, &PlanDocument) -> bool + Sync + 'a;

impl Previews<'_> {
    /// Applies each root that has work, or whose inputs have changed. If one fails, nothing
    /// downstream of it starts, and the others go on.
    ///
    /// `approve` is asked about each plan that does more than its preview has shown, maybe on
    /// several threads at once. With [`PlanOptions::unattended`], a plan that destroys more is not
    /// offered, and its root fails with [`Error::Stale`].
    ///
    /// # Errors
    /// Changes nothing unless every root has a preview that may be applied. The errors of single
    /// applies are in the report.
    pub fn apply(
        self,
        approve: impl Fn(&Root, &PlanDocument) -> bool + Sync,
    ) -> Result<Report, Error> {
        self.check_applicable()?;
        let applier = Applier {
            previews: &self,
            exchange: Exchange::new(&self.writers, self.all.len(), self.options.destroy),
            progress: self.all.iter().map(|_| Mutex::default()).collect(),
            approve: &approve,
        };

        let mut awaited = self.awaited(&self.edges);
        let cancel = &self.options.cancel;
        let mut results =
            schedule::run(&mut awaited, self.roots.options.parallel, cancel, |index| {
                applier.run(index)
            });

        // An apply may have found further edges, and a destroy can't.
        let edges = if self.options.destroy {
            &self.edges
        } else {
            &awaited
        };
        let mut report = self.report_of(edges, |index| {
            results[index]
                .take()
                .unwrap_or_else(|| applier.report(index, Status::Blocked))
        });
        report.error = if cancel.is_cancelled() {
            Some(Error::failed(
                "interrupted; the states record what was done",
            ))
        } else {
            self.roots.refuse_circles(edges).err()
        };
        Ok(report)
    }

    fn check_applicable(&self) -> Result<(), Error> {
        if !self.options.purpose.can_be_applied() || self.options.read_only {
            return Err(Error::failed("these previews were made only to be shown"));
        }
        self.all
            .iter()
            .find_map(|it| it.report.error.clone())
            .map_or(Ok(()), Err)
    }
}

struct Applier<'a> {
    previews: &'a Previews<'a>,
    exchange: Arc<Exchange>,
    progress: Vec<Mutex<Progress>>,
    approve: &'a Approve<'a>,
}

/// The work that one root has done in all its attempts.
#[derive(Default)]
struct Progress {
    applied: Option<Applied>,
    /// The names of the outputs that its plans change.
    changed_outputs: BTreeSet<String>,
    /// The outputs that its last plan leaves for the next apply.
    held_outputs: Vec<String>,
    /// True if that plan has said that it leaves work.
    leaves_work: bool,
}

impl Applier<'_> {
    fn run(&self, index: usize) -> Ending<RootReport> {
        let Previews { roots, options, .. } = self.previews;
        let link = self.exchange.link(index);
        if !self.has_to_run(index) {
            link.hand_on(NextOutputs::default());
            return Ending::Done(self.report(index, Status::Unchanged));
        }

        roots.emit(index, RootEvent::Applying);
        let project = roots.members[index].linked(&link);
        let options = PlanOptions {
            purpose: Purpose::Apply,
            until_done: true,
            ..roots.plan_options(index, options)
        };
        let result = project.plan_and_apply(&options, |planned| {
            Ok(link.awaited().is_none() && self.review(index, planned)?)
        });

        let declined = || Error::failed("the new plan was declined");
        let error = self
            .progress(index)
            .add(result.and_then(|it| it.ok_or_else(declined)));
        if let Some(awaited) = link.awaited() {
            return Ending::Again(awaited);
        }

        let mut report = self.report(index, Status::Applied);
        let held = self.progress(index).held_back();
        let ending = if let Some(error) = error {
            report.fail(error);
            Ending::Blocking
        } else if let Some(held) = held {
            if self.has_readers(index) {
                let warning =
                    format!("its readers wait for the next run, because it has left {held}");
                Context::begin(&project).warn(&warning);
            }
            Ending::Blocking
        } else {
            link.hand_on(NextOutputs::default());
            Ending::Done
        };
        roots.emit(index, RootEvent::Applied(&report));
        ending(report)
    }

    fn has_to_run(&self, index: usize) -> bool {
        let preview = &self.previews.all[index];
        let Some(plan) = preview.report.plan.as_ref().map(|it| it.plan()) else {
            return false;
        };

        let has_changed_input = preview.reads.states.iter().any(|(id, read)| {
            let writer = self.previews.writers.get(id);
            writer.is_some_and(|it| {
                self.progress(*it)
                    .changed_outputs
                    .iter()
                    .any(|name| read.names.contains(name))
            })
        });
        // A reader fails on a state that no apply has written, even if it has no outputs.
        let lacks_state = !plan.output_facts.are_recorded && self.has_readers(index);
        needs_apply(plan) || has_changed_input || lacks_state
    }

    fn has_readers(&self, index: usize) -> bool {
        self.previews.edges.iter().any(|read| read.contains(&index))
    }

    /// Returns true if the new plan of a root is to be applied.
    fn review(&self, index: usize, planned: &mut Planned) -> Result<bool, Error> {
        let shown = &self.previews.all[index].report;
        let preview = shown
            .plan
            .as_ref()
            .expect("only a root with a preview runs");
        let is_unattended = self.previews.options.unattended;

        planned.check_apply()?;
        self.progress(index).note(planned.as_document());
        match cover::compare(preview.plan(), planned.as_document().plan()) {
            Unshown::Nothing => return Ok(true),
            Unshown::Changes => {}
            Unshown::Losses(lost) if is_unattended => {
                return Err(Error::stale(format!(
                    "the new plan destroys or forgets what the preview did not show: {}; the same \
                     command shows that when it is run again",
                    some_of(&Vec::from_iter(lost.iter().map(String::as_str)))
                )));
            }
            Unshown::Losses(_) => self
                .previews
                .check_destroyed(index, &Objects::of(planned)?)?,
        }

        if !is_unattended {
            planned.pause();
        }
        Ok((self.approve)(&shown.root, planned.as_document()))
    }

    fn report(&self, index: usize, status: Status) -> RootReport {
        RootReport {
            status,
            plan: None,
            applied: self.progress(index).applied.clone(),
            ..self.previews.all[index].report.clone()
        }
    }

    fn progress(&self, index: usize) -> MutexGuard<'_, Progress> {
        self.progress[index]
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }
}

impl Progress {
    fn note(&mut self, document: &PlanDocument) {
        let plan = document.plan();
        self.changed_outputs
            .extend(plan.outputs.keys().map(|it| Published::name_of(it)));
        self.held_outputs = plan.output_facts.held.keys().cloned().collect();
        self.leaves_work = !plan.open.is_empty();
    }

    /// Adds the result of an attempt, and returns its error.
    fn add(&mut self, result: Result<Applied, Error>) -> Option<Error> {
        let (applied, error) = match self.applied.take().unwrap_or_default().followed_by(result) {
            Ok(applied) => (Some(applied), None),
            Err(Error::Incomplete { applied, cause }) => (Some(*applied), Some(*cause)),
            Err(error) => (None, Some(error)),
        };
        self.applied = applied;
        error
    }

    /// Names what keeps the recorded outputs from being final, if anything does.
    fn held_back(&self) -> Option<String> {
        if !self.held_outputs.is_empty() {
            let names = Vec::from_iter(self.held_outputs.iter().map(String::as_str));
            return Some(format!("these outputs: {}", some_of(&names)));
        }

        // The plan could not say which outputs depend on work that it did not foresee.
        self.applied
            .as_ref()?
            .left
            .clone()
            .filter(|_| !self.leaves_work)
    }
}
