//! Applies a plan that was made earlier, or a part of it, from a file or from the state.
//!
//! [`Project::apply`] and [`SavedPlan::apply`] come here. `saved/file.rs` or `saved/stored.rs`
//! reads the plan, and calls [`apply_selection`] with itself as the [`Source`].
//!
//! Nothing is changed unless the plan is still current and passes today's policies. Whatever was
//! applied is then marked in the source, also after a failure, so that no change is applied twice.
//!
//! Read next: `run/checkout.rs` decides if a plan is stale, and `saved/limit.rs` lets a job go on
//! with a stale file.

mod file;
mod handle;
mod limit;
mod live;
mod status;
mod stored;
mod take_over;

pub use handle::{ApplyOptions, PlanRef, SavedPlan};
pub use status::FileStatus;

use crate::applied::{Applied, SavedProgress, waiting_sentence};
use crate::context::Context;
use crate::document::PlanDocument;
use crate::document::outline;
use crate::error::Error;
use crate::plan::has_finished_job;
use crate::plan_file::PlanFile;
use crate::project::Project;
use crate::retry::{self, AttemptScope};
use crate::run::policies::{self, NamedRules};
use crate::run::{self, Run, StartMode};
use pravo_actors::RunError;
use pravo_actors::{Applied as Outcome, ErrorKind, Options, codes};
use pravo_model::diagnostic::shell_word;
use pravo_model::event::SavedPart;
use pravo_model::meta::Dialect;
use pravo_model::policy::GrantedApprovals;
use pravo_model::{Address, CommandHints, Diagnostic, Event, Mode, RevisionMatch, Spelling};
use pravo_plan::saved::{PlanPart, SavedPlanData, SelectionError};
use pravo_plan::{Change, Plan, PlanHeader, Reason, some_of};
use pravo_store::{Locker, State};
use pravo_team::TrunkOptions;
use std::cell::Cell;
use std::time::Duration;

/// Applies a saved plan, and waits for locks as long as the options allow. A caller that has shown
/// a file passes its header as `expected`, so that no other plan is applied.
fn apply(
    project: &Project,
    plan: &PlanRef,
    expected: Option<&PlanHeader>,
    options: &ApplyOptions,
    show: &dyn Fn(&PlanDocument),
) -> Result<Applied, Error> {
    let project = &project.for_one_command();
    let context = &Context::begin_job(project, options.sequence);
    context.storage.watch_outages(&options.cancel);
    let mut request = Request {
        options: options.clone(),
        given_rules: policies::load_given(context, &options.policies)?,
        is_stored: matches!(plan, PlanRef::Stored(_)),
        can_plan_again: false,
        is_closing: false,
        publish_timeout: options.lock_timeout,
    };

    let mut retry = |attempt: &dyn Fn(&Request) -> Result<Applied, Error>| {
        let (timeout, cancel) = (options.lock_timeout, &options.cancel);
        retry::within(timeout, cancel, AttemptScope::OneStep, |time_left| {
            request.options.lock_timeout = time_left;
            attempt(&request)
        })
    };

    let applied = match plan {
        PlanRef::File(path) => {
            let file = PlanFile::to_apply(context, path);
            let saved = file::read(context, &file, expected, options)?;
            if limit::applies_to(&saved, options) {
                limit::run(project, context, &file, saved, &request, show)
            } else {
                // Another apply may mark its progress in the file before a retry.
                let first = Cell::new(Some(saved));
                retry(&|request| {
                    let saved = first.take().map_or_else(
                        || file::read(context, &file, expected, &request.options),
                        Ok,
                    )?;
                    file::run(context, file.clone(), &saved, request)
                })
            }
        }
        PlanRef::Stored(id) => retry(&|request| stored::run(context, id, request)),
    };
    Applied::default().followed_by(applied)
}

/// Applies the selected part of a plan.
fn apply_selection(
    context: &Context,
    source: &mut dyn Source,
    saved: &SavedPlanData,
    request: &Request,
) -> Result<Applied, Error> {
    let selection = &request.options.selection;
    let name = source.name();
    let part = saved.select(selection).map_err(|why| {
        selection_error(
            &name,
            &why,
            &Spelling {
                command_hints: context.command_hints(),
                ..saved.plan.spelling()
            },
        )
    })?;

    if saved.finished {
        if context.is_folder() && request.options.sequence.is_none() && !request.is_closing {
            refuse_if_changed_since(&context.as_planned(saved), &name, &saved.plan)?;
        }
        let applied = request.already_applied(context, &name, saved);
        return request.catch_up(&context.as_planned(saved), applied);
    }

    let context = &context.as_planned(saved);
    let must_be_current = || source.current(context, saved, &part);
    let run = start_unless_stale(context, saved, &must_be_current, request)
        .inspect_err(|error| context.announce_wait(error, request.options.lock_timeout))?;
    if request.can_plan_again {
        limit::refuse_if_overtaken(context, &run, &part.plan, request)?;
    }
    request.repeat_warnings(context, &saved.plan);

    // The policies check all that is left, so that a plan can't slip past them in small parts.
    let approved = run.approvals_of_caller(source.approved())?;
    let mut options = run
        .judge(&saved.rest().plan, &[], &request.given_rules)?
        .admit(approved)?;
    source.add_to(&mut options);

    run.move_back()?;
    source.begin(context, &run.locker, saved, &part);
    request.announce(context, &name, saved, &part);

    let selected = part.count();
    let mut applied = expected_of(saved, &part);
    options.later = Some(part.later);
    let changes = run.begin_apply(&part.plan)?;
    let outcome = match run.apply(&changes, options, part.plan) {
        Ok(outcome) => outcome,
        Err(error) => return changes.finish_apply(Err(error), request.publish_timeout),
    };

    let state = run.locker.state().clone();
    drop(run);

    let remaining = mark_progress(context, source, &state, saved, &outcome);
    applied.saved = Some(SavedProgress {
        plan: name,
        command: source.command(),
        remaining_before: saved.remaining(),
        selected,
        done: outcome.done.keys().cloned().collect(),
        remaining,
    });
    changes.finish_apply(applied.finish(outcome), request.publish_timeout)
}

/// The storage of a saved plan and its progress: a file or the state.
trait Source {
    /// Returns the name of the plan.
    fn name(&self) -> String;

    /// Returns the command that applies what is left of it.
    fn command(&self) -> String;

    /// Returns false if it is known that nothing of the rest can be applied.
    fn is_open(&self) -> bool {
        true
    }

    /// Returns the changes and reads that must not be stale when a part is applied.
    fn current(&self, context: &Context, saved: &SavedPlanData, part: &PlanPart) -> Plan;

    /// Returns the approvals of the plan.
    fn approved(&self) -> GrantedApprovals {
        GrantedApprovals::Unstored
    }

    /// Adds what the log records of the plan.
    fn add_to(&self, _options: &mut pravo_actors::ApplyOptions) {}

    /// Tells other applies of the plan that this part is about to write its records.
    fn begin(
        &mut self,
        _context: &Context,
        _locker: &Locker,
        _saved: &SavedPlanData,
        _part: &PlanPart,
    ) {
    }

    /// Marks what was applied. Returns how many changes remain.
    fn mark(
        &mut self,
        context: &Context,
        state: &State,
        saved: &SavedPlanData,
        outcome: &Outcome,
    ) -> Result<usize, Error>;
}

/// The wishes of the caller.
#[derive(Clone)]
struct Request {
    options: ApplyOptions,
    given_rules: NamedRules,
    /// The time to wait for Terraform's lock, whatever the apply may wait for its own.
    publish_timeout: Duration,
    is_stored: bool,
    /// True if a new plan follows when this one turns out to be stale.
    can_plan_again: bool,
    /// True for the second run that records the outputs after parts were applied side by side. The
    /// listener has heard about the plan already.
    is_closing: bool,
}

impl Request {
    fn trunk<'a>(
        &self,
        context: &Context,
        plan: &Plan,
        pending: impl Iterator<Item = &'a Change>,
    ) -> TrunkOptions {
        let mut reasons = pending.flat_map(|it| &it.reasons);
        TrunkOptions {
            ancestry: context.ancestry(),
            is_unattended: false,
            allows_older: self.options.allow_older,
            allows_skipped: self.options.allow_skipped,
            replaces: reasons.any(|it| *it == Reason::ReplacementRequested),
            first_plan: plan.as_first_plan().into(),
        }
    }

    /// Writes Terraform's file if the job that has applied the plan did not get that far.
    fn catch_up(&self, context: &Context, applied: Applied) -> Result<Applied, Error> {
        match context.catch_up(self.publish_timeout) {
            Ok(()) => Ok(applied),
            Err(error) => Err(applied.incomplete(error)),
        }
    }

    /// Returns the result for a plan that was applied before. The work that it left is still left,
    /// unless a job with this number or a higher one has finished since.
    fn already_applied(&self, context: &Context, name: &str, saved: &SavedPlanData) -> Applied {
        // Only the apply could tell if the resources that awaited their providers were fine.
        let mut coverage = saved.plan.coverage(&[]);
        coverage.narrow_awaiting(&[]);
        let is_work_left = saved.has_left_work || coverage.is_unfinished();

        let has_finished = |number: u64| has_finished_job(context, number);
        if !is_work_left || self.options.sequence.is_some_and(has_finished) {
            let plan = name.to_owned();
            self.emit(context, &Event::AlreadyApplied { plan });
            return Applied {
                waits_for_branches: waiting_sentence(&saved.plan),
                ..Applied::default()
            };
        }

        let left = match &saved.plan.summary.left[..] {
            [] => "resources that its apply has brought".to_owned(),
            names => some_of(names),
        };
        let message = format!("All of {name} is applied, but it has left work: {left}.");
        self.emit(context, &Event::Waiting { message });
        Applied {
            needs_another_apply: true,
            left: Some(left),
            ..Applied::default()
        }
    }

    fn repeat_warnings(&self, context: &Context, plan: &Plan) {
        for warning in &plan.warnings {
            let diagnostic = Diagnostic::warning(warning).with_code(codes::SAVED_WARNING);
            self.emit(
                context,
                &Event::Diagnosed {
                    addr: None,
                    diagnostic,
                },
            );
        }
    }

    fn announce(&self, context: &Context, name: &str, saved: &SavedPlanData, part: &PlanPart) {
        let mut described = SavedPart::default();
        described.plan = name.to_owned();
        described.is_whole = part.plan.changes.len() == saved.plan.changes.len();
        described.selected = part.count();
        described.remaining = saved.remaining();
        described.outline = outline(&part.plan);

        let event = Event::ApplyStarting {
            is_empty: part.plan.is_empty(),
            saved: Some(Box::new(described)),
        };
        self.emit(context, &event);
    }

    fn emit(&self, context: &Context, event: &Event) {
        if !self.is_closing {
            context.emit(event);
        }
    }
}

/// Fails if others have changed what a plan has applied. To apply it again restores nothing, so
/// that must not look like a success.
fn refuse_if_changed_since(context: &Context, name: &str, plan: &Plan) -> Result<(), Error> {
    let changes = plan
        .changes
        .iter()
        .filter(|it| it.is_change() && it.mode == Mode::Managed);
    let addresses = Vec::from_iter(changes.map(|it| it.address.clone()));
    let records = context.wait(context.read_state()?.some_records(&addresses))?;

    let has_changed = |address: &&Address| {
        let found = records.get(*address).map(|it| it.at()).unwrap_or_default();
        let expected = plan.expects.get(*address);
        expected.is_some_and(|it| found.compare_to(it) != RevisionMatch::Same)
    };
    let changed = Vec::from_iter(addresses.iter().filter(has_changed));
    if changed.is_empty() {
        return Ok(());
    }

    let names = plan.spelling().few(changed, 10);
    let reason = format!("{name} is applied already, and these have changed since: {names}");
    Err(RunError::stale(true, &[reason], &context.command_hints()).into())
}

/// Loads the specification with the inputs of the plan, and starts a run if `current` still fits.
fn start_unless_stale(
    context: &Context,
    saved: &SavedPlanData,
    current: &dyn Fn() -> Plan,
    request: &Request,
) -> Result<Run, Error> {
    context.emit(&Event::SavedPlanRead {
        tags: context.tags.clone(),
        inject_vars: context.inject_vars,
        is_stored: request.is_stored,
    });

    let specification = load(context, saved)?;
    let options = Options {
        selection: request.options.selection.clone(),
        lock_timeout: request.options.lock_timeout,
        family_timeout: request.options.family_timeout,
        trunk: (!saved.plan.is_destroy() || request.options.sequence.is_some())
            .then(|| request.trunk(context, &saved.plan, saved.pending())),
        ..Options::default()
    };
    let opened = run::open_state(context, &specification, &options)?;
    Run::with(
        context,
        specification,
        opened,
        options,
        StartMode::Saved(current),
        &request.options.cancel,
    )
}

/// Loads the specification, and names the files that differ from those of the plan.
fn load(context: &Context, saved: &SavedPlanData) -> Result<pravo_spec::CachedConfig, Error> {
    let mut specification = run::load(context, saved.plan.is_destroy())
        .or_else(|error| load_if_edited(context, saved).ok_or(error))?;
    for description in saved.inputs.changed_files(specification.files()) {
        context.emit(&Event::FileChanged { description });
    }

    if let Some(folder) = specification.folder() {
        let configuration = folder.evaluation().configuration();
        check_environment(context, saved, &configuration.overridden_in_environment())?;
    }
    Ok(specification)
}

/// Deals with the variables whose `TF_VAR_` differs from the plan. OpenTofu refuses those, which
/// keeps Terragrunt from applying a plan that was made with mock outputs. Terraform only warns.
fn check_environment(
    context: &Context,
    saved: &SavedPlanData,
    differing: &[&str],
) -> Result<(), Error> {
    let line = |name| format!("TF_VAR_{name} has another value than the plan was made with");
    let lines = Vec::from_iter(differing.iter().map(line));

    let inputs = saved.inputs.terraform.as_ref();
    if !lines.is_empty() && inputs.is_some_and(|it| it.dialect == Dialect::OpenTofu) {
        return Err(RunError::stale(true, &lines, &CommandHints::default()).into());
    }
    for line in lines {
        context.warn_once(format!("{line}, and is not used"));
    }
    Ok(())
}

/// Loads a specification that was edited to read an output which the plan has not kept. The plan is
/// then reported as stale, and not the output as missing.
fn load_if_edited(context: &Context, saved: &SavedPlanData) -> Option<pravo_spec::CachedConfig> {
    if saved.inputs.remote.is_empty() {
        return None;
    }
    let root = run::load(&context.with_current_outputs(), saved.plan.is_destroy()).ok()?;
    (!saved.inputs.changed_files(root.files()).is_empty()).then_some(root)
}

/// Like [`Applied::expected`]. Some facts about a plan hold only after its last part.
fn expected_of(saved: &SavedPlanData, part: &PlanPart) -> Applied {
    Applied {
        is_destroy: part.later.is_empty() && saved.plan.is_destroy(),
        ..Applied::expected(&part.plan)
    }
}

/// Marks what was applied. Returns the number of changes left, unless the plan can't be used any
/// more.
fn mark_progress(
    context: &Context,
    source: &mut dyn Source,
    state: &State,
    saved: &SavedPlanData,
    outcome: &Outcome,
) -> Option<usize> {
    // After a provider changed its mind or a policy refused, the rest needs a new plan and review.
    if let Some(error) = &outcome.error
        && matches!(error.error_kind, ErrorKind::Stale | ErrorKind::Refused)
    {
        return None;
    }

    match source.mark(context, state, saved, outcome) {
        Ok(0) => Some(0),
        Ok(remaining) => (source.is_open() && !outcome.outdates_plan).then_some(remaining),
        Err(error) => {
            context.warn_of_errors(
                "the state has what was applied, but the plan does not; any rest needs a new plan",
                error.diagnostics(),
            );
            None
        }
    }
}

/// Returns true if an apply made all remaining changes. Only then has it written all outputs.
fn is_whole(saved: &SavedPlanData, outcome: &Outcome) -> bool {
    saved
        .pending()
        .all(|change| outcome.done.contains_key(&change.address))
}

fn selection_error(name: &str, why: &SelectionError, spelling: &Spelling) -> Error {
    match why {
        SelectionError::NoChange(address) => Error::failed(format!(
            "{} is not a change in {name}",
            spelling.of(address)
        )),
        SelectionError::NotClosed { missing, closed } => {
            let missing = spelling.all(missing).join(", ");
            let closed = shell_word(&spelling.all(closed).join(","));
            Error::detailed(
                format!("the selection is not closed under dependencies; it also needs {missing}"),
                format!(
                    "  (the smallest closed selection is {} {closed})",
                    spelling.command_hints.only()
                ),
            )
        }
    }
}
