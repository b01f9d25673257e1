//! Applies the roots in their order. Each is planned again, and compared with its preview.
//!
//! Nothing is rolled back, and the states are the only record of progress. So after a failure or a
//! kill, the same command goes on with what is left. A job whose previews have been overtaken makes
//! new ones itself, in a further round.

use super::connection::OutputExchange;
use super::handover::HandoverObjects;
use super::marks::MarkOutcome;
use super::preview::{Preview, Previews, needs_apply};
use super::report::{Report, RootReport, Status};
use super::{Root, RootEvent};
use crate::applied::Applied;
use crate::context::Context;
use crate::document::PlanDocument;
use crate::error::Error;
use crate::other_roots::NextOutputs;
use crate::parallel::{self, AttemptOutcome};
use crate::plan::rest_is_cancelled;
use crate::plan::{EarlierRounds, MAX_ROUNDS, PlanOptions, Planned, Purpose};
use crate::platform::git::is_source;
use crate::project::Project;
use pravo_actors::codes;
use pravo_model::PublishedOutputs;
use pravo_plan::cover::{self, UnpreviewedChange};
use pravo_plan::some_of;
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};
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
        let roots = self.roots;
        let progress = Vec::from_iter(self.all.iter().map(|_| Mutex::default()));

        let mut previews = self;
        for round in 1.. {
            let applier = Applier {
                marks: previews.mark_all(),
                previews: &previews,
                exchange: OutputExchange::new(
                    &previews.writers,
                    progress.len(),
                    previews.options.destroy,
                    Arc::clone(&previews.inputs),
                ),
                progress: &progress,
                approve: &approve,
                is_last_round: round == MAX_ROUNDS,
                wants_round: AtomicBool::new(false),
            };
            let mut report = applier.run_all();
            if !applier.wants_round.into_inner() || report.exit_code() != 0 {
                return Ok(report);
            }

            let earlier = Vec::from_iter(progress.iter().map(|it| lock(it).earlier.clone()));
            let inputs = Arc::clone(&previews.inputs);
            previews = match roots.plan_after(&previews.options, &earlier, inputs) {
                Ok(next) => next,
                Err(_) if previews.options.cancel.is_cancelled() => {
                    report.error = Some(rest_is_cancelled());
                    return Ok(report);
                }
                Err(error) => {
                    report.error = Some(error);
                    return Ok(report);
                }
            };
            if !previews.may_go_on(&approve, &mut report) {
                return Ok(report);
            }
        }
        unreachable!("the last round asks for no other")
    }

    /// Shows the previews of a further round, and returns true if they may be applied. Otherwise
    /// the report of the last round gets the reasons.
    fn may_go_on(&self, approve: &Approve<'_>, last: &mut Report) -> bool {
        for (index, Preview { report, .. }) in self.all.iter().enumerate() {
            let plan = report
                .plan
                .as_ref()
                .filter(|_| report.status == Status::Changes);
            let is_declined = plan.is_some_and(|it| !approve(&report.root, it));
            let error = report.error.clone().or(is_declined.then(declined));

            let own = last
                .roots
                .iter_mut()
                .find(|it| it.root.dir == report.root.dir);
            if let Some((own, error)) = own.zip(error) {
                own.fail(error);
                self.roots.emit(index, RootEvent::Applied(own));
            }
        }
        last.exit_code() == 0
    }

    fn check_applicable(&self) -> Result<(), Error> {
        if self.options.base.is_some() {
            return Err(Error::failed(
                "-base goes with -all only in a plan; apply the roots of a branch one at a time",
            ));
        }
        if self.options.skip_unmerged {
            return Err(Error::failed(
                "-skip-unmerged goes with -all only in a plan; apply the roots one at a time",
            ));
        }
        if !self.options.purpose.can_be_applied() || self.options.read_only {
            return Err(Error::failed("these previews were made only to be shown"));
        }
        self.all
            .iter()
            .find_map(|it| it.report.error.clone())
            .map_or(Ok(()), Err)
    }
}

/// One round of applies.
struct Applier<'a> {
    previews: &'a Previews<'a>,
    marks: Vec<MarkOutcome>,
    exchange: Arc<OutputExchange>,
    progress: &'a [Mutex<Progress>],
    approve: &'a Approve<'a>,
    is_last_round: bool,
    /// Set once a root has stopped for new previews.
    wants_round: AtomicBool,
}

/// The work that one root has done in all its attempts and rounds.
#[derive(Default)]
struct Progress {
    applied: Option<Applied>,
    earlier: EarlierRounds,
    /// The names of the outputs that its plans change.
    changed_outputs: BTreeSet<String>,
}

impl Applier<'_> {
    fn run_all(&self) -> Report {
        let Previews { roots, options, .. } = self.previews;
        let mut awaited = self.previews.awaited(&self.previews.edges);
        let may_start = |mark: &MarkOutcome| match mark {
            MarkOutcome::Failed(error) => error.has_code(codes::SUPERSEDED),
            _ => true,
        };
        let may_start = self.marks.iter().all(may_start);

        let run = |index: usize| match &self.marks[index] {
            _ if may_start => self.run(index),
            MarkOutcome::Failed(error) => self.stop(index, error.clone()),
            _ => AttemptOutcome::Done(self.report(index, Status::Blocked)),
        };
        let results = parallel::run(&mut awaited, roots.options.parallel, &options.cancel, run);
        let or_blocked = |(index, result): (usize, Option<RootReport>)| {
            result.unwrap_or_else(|| self.report(index, Status::Blocked))
        };
        let mut reports = Vec::from_iter(results.into_iter().enumerate().map(or_blocked));

        // An apply may have found further edges, and a destroy can't.
        let edges = &if options.destroy {
            self.previews.edges.clone()
        } else {
            let pairs = awaited.iter().zip(&self.previews.letting_go);
            pairs.map(|(all, former)| all - former).collect()
        };
        for index in self.previews.settle_readers(&awaited, &mut reports) {
            roots.emit(index, RootEvent::Applied(&reports[index]));
        }

        let mut report = self.previews.report_of(edges, |it| reports[it].clone());
        report.error = if options.cancel.is_cancelled() {
            Some(Error::failed(
                "interrupted; the states record what was done",
            ))
        } else {
            roots.refuse_cycles(edges).err()
        };
        report
    }

    fn run(&self, index: usize) -> AttemptOutcome<RootReport> {
        if self.previews.all[index].report.status == Status::Superseded {
            return AttemptOutcome::Blocking(self.report(index, Status::Superseded));
        }
        if let MarkOutcome::Failed(error) = &self.marks[index] {
            return self.stop(index, error.clone());
        }
        if self.has_to_run(index) {
            return self.apply(index);
        }

        if let MarkOutcome::Own = self.marks[index]
            && let Err(error) = self.previews.finish_unchanged(index)
        {
            return self.stop(index, error);
        }
        // An earlier command may have failed to write Terraform's file.
        let Previews { roots, options, .. } = self.previews;
        let timeout = roots.plan_options(index, options).lock_timeout;
        let context = Context::begin(&roots.members[index].project);
        if let Err(error) = context.catch_up(timeout) {
            return self.stop(index, error);
        }

        self.exchange
            .connection(index)
            .hand_on(NextOutputs::default());
        let has_applied = self.progress(index).applied.is_some();
        let status = if has_applied {
            Status::Applied
        } else {
            Status::Unchanged
        };
        AttemptOutcome::Done(self.report(index, status))
    }

    fn stop(&self, index: usize, error: Error) -> AttemptOutcome<RootReport> {
        let mut report = self.report(index, Status::Failed);
        report.fail(error);
        self.previews.roots.emit(index, RootEvent::Applied(&report));
        AttemptOutcome::Blocking(report)
    }

    fn apply(&self, index: usize) -> AttemptOutcome<RootReport> {
        let Previews { roots, options, .. } = self.previews;
        let connection = self.exchange.connection(index);
        roots.emit(index, RootEvent::Applying);
        let project = roots.members[index].linked(&connection);
        if self.progress(index).applied.is_none()
            && let Err(error) = refuse_edited_inputs(&project)
        {
            return self.stop(index, error);
        }

        let options = PlanOptions {
            purpose: Purpose::Apply,
            ..roots.plan_options(index, options)
        };
        let mut earlier = self.progress(index).earlier.clone();
        let mut verdict = Verdict::Apply;
        let result = project.plan_and_apply_after(&options, &mut earlier, |planned| {
            // As an error, this ends the attempt with the counts of its earlier parts.
            if connection.awaited().is_some() {
                return Err(declined());
            }
            verdict = self.review(index, planned)?;
            match verdict {
                Verdict::Apply => Ok(true),
                Verdict::NewPreview | Verdict::Refuse(_) => Err(declined()),
            }
        });

        self.progress(index).earlier = earlier;
        let result = result.and_then(|it| it.ok_or_else(declined));
        let mut error = self.progress(index).add(result);
        if let Some(awaited) = connection.awaited() {
            return AttemptOutcome::Again(awaited);
        }
        match verdict {
            Verdict::Apply => {}
            Verdict::Refuse(reason) => error = Some(Error::stale(reason)),
            Verdict::NewPreview => {
                self.wants_round.store(true, Ordering::Relaxed);
                return AttemptOutcome::Blocking(self.report(index, Status::Blocked));
            }
        }

        let mut report = self.report(index, Status::Applied);
        let is_superseded = report.applied.iter().any(|it| it.superseded.is_some());
        let ending = if let Some(error) = error {
            report.fail(error);
            AttemptOutcome::Blocking
        } else if is_superseded {
            report.status = Status::Superseded;
            AttemptOutcome::Blocking
        } else {
            connection.hand_on(NextOutputs::default());
            AttemptOutcome::Done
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
                let changed = &self.progress(*it).changed_outputs;
                self.is_overtaken(*it) || changed.iter().any(|name| read.names.contains(name))
            })
        });
        // A reader fails on a state that no apply has written, even if it has no outputs.
        let lacks_state = !plan.outputs.facts.are_recorded && self.has_readers(index);
        needs_apply(plan)
            || preview.history.has_other_reads
            || has_changed_input
            || lacks_state
            || self.is_overtaken(index)
    }

    fn is_overtaken(&self, index: usize) -> bool {
        matches!(self.marks[index], MarkOutcome::Overtaken)
    }

    /// Returns true if the previews could not show all that the job has to destroy, because of an
    /// older job or of parts that only an apply decides.
    fn may_have_further_round(&self) -> bool {
        let is_job = self.previews.options.sequence.is_some();
        let mut plans = self.previews.all.iter().flat_map(|it| &it.report.plan);
        let has_open_parts = plans.any(|it| {
            let (postponed, left) = (&it.plan().postponed, &it.plan().summary.left);
            // No later command would make a replacement that a split plan has triggered.
            !postponed.split.is_empty()
                || is_job && (!postponed.open.is_empty() || !left.is_empty())
        });
        let is_overtaken = (0..self.marks.len()).any(|it| self.is_overtaken(it));
        !self.is_last_round && (has_open_parts || is_overtaken)
    }

    fn has_readers(&self, index: usize) -> bool {
        self.previews.edges.iter().any(|read| read.contains(&index))
    }

    /// Decides about the new plan of a root.
    fn review(&self, index: usize, planned: &mut Planned) -> Result<Verdict, Error> {
        let shown = &self.previews.all[index].report;
        let preview = shown
            .plan
            .as_ref()
            .expect("only a root with a preview runs");
        let is_unattended = self.previews.options.unattended;

        planned.check_apply()?;
        self.progress(index).note(planned.as_document());
        match cover::compare(preview.plan(), planned.as_document().plan()) {
            UnpreviewedChange::Nothing => return Ok(Verdict::Apply),
            UnpreviewedChange::Changes => {}
            UnpreviewedChange::Losses(_) if is_unattended && self.may_have_further_round() => {
                return Ok(Verdict::NewPreview);
            }
            UnpreviewedChange::Losses(lost) if is_unattended => {
                return Ok(Verdict::Refuse(format!(
                    "the new plan destroys or forgets what the preview did not show: {}; the same \
                     command shows that when it is run again",
                    some_of(&Vec::from_iter(lost.iter().map(String::as_str)))
                )));
            }
            UnpreviewedChange::Losses(_) => self
                .previews
                .check_destroyed(index, &HandoverObjects::of(planned)?)?,
        }

        if !is_unattended {
            planned.pause();
        }
        if (self.approve)(&shown.root, planned.as_document()) {
            Ok(Verdict::Apply)
        } else {
            Err(declined())
        }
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
        lock(&self.progress[index])
    }
}

/// The decision about a new plan.
enum Verdict {
    /// The root fails for this reason, which no further attempt can fix.
    Refuse(String),
    Apply,
    /// It destroys what has not been shown, so all roots get new previews first.
    NewPreview,
}

fn lock(progress: &Mutex<Progress>) -> MutexGuard<'_, Progress> {
    progress.lock().unwrap_or_else(PoisonError::into_inner)
}

fn declined() -> Error {
    Error::failed("the new plan was declined")
}

impl Progress {
    fn note(&mut self, document: &PlanDocument) {
        let plan = document.plan();
        self.changed_outputs.extend(
            plan.outputs
                .to_write()
                .map(|it| PublishedOutputs::name_of(it)),
        );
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
}

/// Fails if a root's files are no longer those of its preview. An earlier root may have generated
/// one, and its apply would then succeed with the old values.
fn refuse_edited_inputs(project: &Project) -> Result<(), Error> {
    let edited = project.files().edited_in(&project.root).into_iter();
    let Some(file) = edited.filter(|it| is_source(it)).min() else {
        return Ok(());
    };
    Err(Error::stale(format!(
        "{} was written after this command began; run the command again",
        file.file_name().unwrap_or_default().display()
    )))
}
