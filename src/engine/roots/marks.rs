//! Records a job as the newest in every root, so that older jobs stop in all of them.
//!
//! There is no lock across roots. Readers are marked before the roots that they read, so an older
//! job that finds a root superseded finds its readers superseded too.

use super::preview::{Previews, needs_apply};
use super::report::{RootReport, Status};
use crate::context::{Context, ContextGuard};
use crate::error::Error;
use crate::kind::{StateAccess, Variables};
use crate::parallel::{self, AttemptOutcome, Edges};
use crate::plan::Planned;
use pravo_actors::{PreviewedTurn, codes};
use pravo_model::policy::Rules;
use pravo_model::{CommandHints, Diagnostic, StateLocation};
use pravo_store::{Locker, State};

/// The facts about a root that its mark needs, and that its preview has found.
pub(super) struct MarkInputs {
    location: StateLocation,
    /// True if its Terraform folder has not been taken over.
    is_temporary: bool,
    rules: Rules,
}

/// The result of marking one root.
#[derive(Clone)]
pub(super) enum MarkOutcome {
    /// The job has neither a commit nor a number, or may leave this root without a mark.
    None,
    /// The preview still holds.
    Own,
    /// An older job has been running since the preview, or still is.
    Overtaken,
    /// The root can't be marked, for example because a newer job has started.
    Failed(Error),
}

impl MarkInputs {
    pub(super) fn of(planned: &Planned) -> Self {
        Self {
            location: planned.run.location.clone(),
            is_temporary: planned.run.is_temporary,
            rules: planned.run.session().rules().clone(),
        }
    }
}

impl Previews<'_> {
    /// Marks all roots that have a preview. One whose reader can't be marked is left as it is.
    pub(super) fn mark_all(&self) -> Vec<MarkOutcome> {
        let mut readers = parallel::reversed(&self.edges);
        let parallel = self.roots.options.parallel;
        let marks = parallel::run(
            &mut readers,
            parallel,
            &self.options.cancel,
            |index| match self.mark(index) {
                Ok(mark) => AttemptOutcome::Done(mark),
                Err(error) if error.has_code(codes::SUPERSEDED) => {
                    AttemptOutcome::Done(MarkOutcome::Failed(error))
                }
                Err(error) => AttemptOutcome::Blocking(MarkOutcome::Failed(error)),
            },
        );
        marks
            .into_iter()
            .map(|it| it.unwrap_or(MarkOutcome::None))
            .collect()
    }

    fn mark(&self, index: usize) -> Result<MarkOutcome, Error> {
        let context = &self.context_of(index);
        let preview = &self.all[index];
        let (Some(root), Some(document)) = (&preview.mark_inputs, &preview.report.plan) else {
            return Ok(MarkOutcome::None);
        };
        let is_ranked = self.options.sequence.is_some() || context.holder().commit.is_some();
        let Some(trunk) = self
            .options
            .trunk(context)
            .filter(|_| is_ranked && !self.options.destroy)
        else {
            return Ok(MarkOutcome::None);
        };

        let claim = |locker: Locker| {
            let turn = PreviewedTurn {
                trunk: &trunk,
                locker: &locker,
                preview: document.plan(),
            };
            context.wait(turn.claim(&root.rules, context.now()))
        };
        let claimed = open_for_mark(context, root)
            .and_then(|state| context.storage.writer(state))
            .and_then(claim);

        // Without a number, a root that is only read has never needed the right to write.
        let is_optional = self.options.sequence.is_none() && !needs_apply(document.plan());
        match claimed {
            Ok(true) => Ok(MarkOutcome::Overtaken),
            Ok(false) => Ok(MarkOutcome::Own),
            Err(error) if is_optional && !error.has_code(codes::OLDER_COMMIT) => {
                let text = "an older commit could undo this one here, since its mark is missing";
                context.warn_of_errors(text, error.diagnostics());
                Ok(MarkOutcome::None)
            }
            Err(error) => Err(error),
        }
    }

    /// Notes in the mark of a root that the job has nothing to do there.
    pub(super) fn finish_unchanged(&self, index: usize) -> Result<(), Error> {
        let context = &self.context_of(index);
        let preview = &self.all[index];
        let (Some(root), Some(document), Some(trunk)) = (
            &preview.mark_inputs,
            &preview.report.plan,
            self.options.trunk(context),
        ) else {
            return Ok(());
        };

        let turn = PreviewedTurn {
            trunk: &trunk,
            locker: &context
                .storage
                .writer(context.storage.open(&root.location)?)?,
            preview: document.plan(),
        };
        context.wait(turn.finish())
    }

    /// Decides about the roots that have not started because a root before them is superseded. The
    /// newer job has taken over such a root too, unless it has selected less. Returns the
    /// roots whose status has changed.
    pub(super) fn settle_readers(&self, edges: &Edges, reports: &mut [RootReport]) -> Vec<usize> {
        let mut settled = Vec::new();
        let Some(own) = self.options.sequence else {
            return settled;
        };

        let mut is_cut_off = vec![false; reports.len()];
        for index in parallel::order(edges) {
            let first = edges[index].iter().find(|it| is_cut_off[**it]);
            if let Some(first) = first
                && reports[index].status == Status::Blocked
            {
                match self.number_in_mark(index) {
                    Ok(Some(number)) if number > own => reports[index].status = Status::Superseded,
                    Ok(_) => {
                        let command_hints = Context::begin(&self.roots.top).command_hints();
                        reports[index].fail(left_behind(
                            own,
                            self.roots.dir(*first),
                            &command_hints,
                        ));
                    }
                    Err(error) => reports[index].fail(error),
                }
                is_cut_off[index] = true;
                settled.push(index);
            }
            is_cut_off[index] |= reports[index].status == Status::Superseded;
        }
        settled
    }

    fn number_in_mark(&self, index: usize) -> Result<Option<u64>, Error> {
        let context = self.context_of(index);
        let settings = context.kind.early_settings(&context)?;
        let newest = context.wait(context.storage.open(&settings.state)?.newest())?;
        Ok(newest.sequence.map(|it| it.number))
    }

    fn context_of(&self, index: usize) -> ContextGuard {
        Context::begin_job(&self.roots.members[index].project, self.options.sequence)
    }
}

/// Opens a state, and takes over that of Terraform first if that is due.
fn open_for_mark(context: &Context, root: &MarkInputs) -> Result<State, Error> {
    if !root.is_temporary {
        return context.storage.open(&root.location);
    }

    let folder = context.load_any(Variables::MayBeUnknown).ok();
    let declared = folder.map(|it| it.declarations());
    let opened = context.open_root(&context.settings()?, StateAccess::Write, declared.as_ref())?;
    Ok(opened.state)
}

fn left_behind(own: u64, upstream: &str, command_hints: &CommandHints) -> Error {
    let summary = format!(
        "a newer job has taken over {upstream} from job {own}, but not this root, which reads it"
    );
    let help = format!(
        "run {} for the newest commit, with all roots",
        command_hints.quote("apply -all")
    );
    Error::Stale(vec![Diagnostic::error(summary).with_help(help)])
}
