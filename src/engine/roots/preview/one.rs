//! Makes the preview of one root, and hands its outputs on.

use super::{Preview, needs_apply};
use crate::context::Context;
use crate::error::Error;
use crate::kind::StateAccess;
use crate::kind::folder::workspace;
use crate::other_roots::NextOutputs;
use crate::parallel::AttemptOutcome;
use crate::plan::{EarlierRounds, PlanOptions, Planned, Purpose};
use crate::project::Project;
use crate::retry::{self, AttemptScope};
use crate::roots::connection::RootConnection;
use crate::roots::former_readers::RootHistory;
use crate::roots::handover::HandoverObjects;
use crate::roots::marks::MarkInputs;
use crate::roots::reasons::Origins;
use crate::roots::survey::WrittenState;
use crate::roots::{RootEvent, Roots, Status};
use crate::search::Reads;
use pravo_model::Diagnostic;
use pravo_plan::{cover, some_of};
use std::sync::Arc;

/// One attempt at the preview of a root.
pub(super) struct Previewer<'a> {
    pub(super) roots: &'a Roots,
    pub(super) index: usize,
    pub(super) options: &'a PlanOptions,
    pub(super) written: &'a WrittenState,
    pub(super) earlier: &'a EarlierRounds,
    pub(super) connection: Arc<RootConnection>,
}

impl Previewer<'_> {
    /// Fills in a preview that has only the results of the survey.
    pub(super) fn run(&self, mut preview: Preview) -> AttemptOutcome<Preview> {
        self.roots.emit(self.index, RootEvent::Planning);
        let outputs = self.plan(&mut preview);
        if let Some(awaited) = self.connection.awaited() {
            return AttemptOutcome::Again(awaited);
        }

        let ending = match outputs {
            Ok(outputs) => {
                self.connection.hand_on(outputs);
                AttemptOutcome::Done
            }
            Err(error) => {
                preview.report.fail(error);
                AttemptOutcome::Blocking
            }
        };
        self.roots
            .emit(self.index, RootEvent::Planned(&preview.report));
        ending(preview)
    }

    fn plan(&self, preview: &mut Preview) -> Result<NextOutputs, Error> {
        let member = &self.roots.members[self.index];
        let project = member.linked(&self.connection);
        require_workspace(&project)?;
        if self.options.destroy && self.has_empty_state(&project)? {
            preview.report.status = Status::Unchanged;
            return Ok(NextOutputs::default());
        }

        let mut planned = self.plan_as_job(&project)?;
        preview.mark_inputs = Some(MarkInputs::of(&planned));
        self.complete_reads(&planned, &mut preview.reads)?;
        preview.history = RootHistory::of(&planned);
        preview.objects = HandoverObjects::of(&planned)?;
        let origins = Origins::of(&planned)?;
        let refusal = self.refusal(&mut planned)?;

        // All previews stay in memory, so each keeps only what is shown.
        let mut document = planned.into_document();
        document.saved.inputs = Default::default();
        document.saved.plan.planned_states.clear();
        origins.add_reasons(&mut document.saved.plan);
        let outputs = origins.next_outputs(&member.root.dir, document.plan());

        let report = &mut preview.report;
        report.status = if cover::has_work(document.plan()) {
            Status::Changes
        } else {
            Status::Unchanged
        };
        report.plan = Some(Arc::new(document));
        if let Some(refusal) = refusal {
            report.fail(refusal);
        }
        if let Some(problem) = unknown_states(&preview.reads) {
            member.warn(
                report,
                format!("{problem}, so this root may read more roots than are listed"),
            );
        }
        Ok(outputs)
    }

    /// Plans with the rank of the job. Beside an older job an error may come from work that is half
    /// done, so that plan is made again once the older job has ended.
    fn plan_as_job(&self, project: &Project) -> Result<Planned, Error> {
        let options = self.roots.plan_options(self.index, self.options);
        let (timeout, cancel) = (options.lock_timeout, &options.cancel);
        let planned = retry::within(
            timeout,
            cancel,
            AttemptScope::PlanAndApply,
            |lock_timeout| {
                let options = PlanOptions {
                    read_only: true,
                    purpose: Purpose::Show,
                    lock_timeout,
                    ..options.clone()
                };
                project.plan_after(&options, self.earlier.clone())
            },
        )?;

        match planned.as_document().plan().seen.undone.clone() {
            Some(refusal) => Err(pravo_actors::RunError::from(refusal).into()),
            None => Ok(planned),
        }
    }

    /// Returns the reason why the policies do not let the plan pass, if they have one.
    fn refusal(&self, planned: &mut Planned) -> Result<Option<Error>, Error> {
        let plan = planned.as_document().plan();
        let is_applied = self.options.purpose.can_be_applied() && needs_apply(plan);
        let verdict = if is_applied {
            planned.check_apply()
        } else {
            planned.check().map(drop)
        };
        match verdict {
            Err(refusal @ (Error::Refused(_) | Error::MissingApprovals(_))) => Ok(Some(refusal)),
            other => other.map(|()| None),
        }
    }

    fn has_empty_state(&self, project: &Project) -> Result<bool, Error> {
        let Some(settings) = &self.written.settings else {
            return Ok(false);
        };
        // The state of a folder that a stray file hides is another one.
        if pravo_spec::terraform::hiding_file(project.files(), &project.root).is_some() {
            return Ok(false);
        }

        let context = Context::begin(project);
        let state = context.open_root(settings, StateAccess::Plan, None)?.state;
        Ok(!context.storage.has_records(&state)?
            && context
                .wait(state.outputs())?
                .is_none_or(|it| it.0.is_empty()))
    }

    /// Adds the states whose locations only the plan has found.
    ///
    /// # Errors
    /// A destroy fails if any stays unknown, because the order of the roots then is too.
    fn complete_reads(&self, planned: &Planned, reads: &mut Reads) -> Result<(), Error> {
        let context = &planned.context;
        if !reads.are_all_known() {
            if self.options.destroy {
                // The plan of a destroy may have done with a part of a broken root.
                context.cached_config()?;
            }
            let blocks = planned
                .run
                .call(|session| session.inspect(|root, _| root.remote_reads()))?;
            *reads = Reads::default();
            reads.add_blocks(context, blocks);
        }
        for (upstream, names) in context.states_read() {
            reads.add(context, &upstream, &names);
        }

        match unknown_states(reads).filter(|_| self.options.destroy) {
            Some(problem) => {
                let error =
                    Diagnostic::error(format!("{problem}, so the roots can't be put in order"));
                Err(Error::Failed(vec![error.with_help(format!(
                    "destroy this root first, with {}",
                    context.command("destroy")
                ))]))
            }
            None => Ok(()),
        }
    }
}

fn unknown_states(reads: &Reads) -> Option<String> {
    let blocks = Vec::from_iter(reads.unknown.keys().map(String::as_str));
    (!blocks.is_empty()).then(|| format!("the state of {} is not known yet", some_of(&blocks)))
}

/// Fails if a folder lacks the workspace that is asked for, because it would plan to create all.
fn require_workspace(project: &Project) -> Result<(), Error> {
    let asked = workspace::overriding(&Context::begin(project));
    match asked.filter(|_| project.is_terraform()) {
        Some(name) if !project.workspaces().exists(&name)? => Err(Error::failed(format!(
            "there is no workspace {name}; make it with {}, or leave this root out with -except",
            project.quote_command(&format!("workspace new {name}"))
        ))),
        _ => Ok(()),
    }
}
