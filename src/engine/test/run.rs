//! Plans and applies one run, and has its script check the result.

use super::script::{PreparedRun, RunStage, Step, TestScript};
use super::states::{self, TestState};
use super::{RunResult, Runner, Status};
use crate::context::Context;
use crate::kind::OpenedState;
use crate::plan::while_provider_catches_up;
use crate::run::{Run, StartMode};
use crate::{CancelToken, Error, PlanDocument, Refresh, Selection, TextOptions};
use pravo_actors::EarlierWork;
use pravo_actors::RunPurpose;
use pravo_actors::{Options, RunGoal, Session, Waiting};
use pravo_model::mock::{BUILT_IN, is_mock};
use pravo_model::{Diagnostic, Mode};
use pravo_plan::decide::same;
use pravo_plan::saved::{PlanInputs, SavedPlanData};
use pravo_plan::{Action, Change, Plan, ReplaceOrder};
use pravo_spec::{CachedConfig, Specified};
use pravo_store::{ObjectStore, State};
use pravo_terraform::evaluation::Verdict;
use pravo_terraform::suite::{Outputs, Recorded};
use std::sync::{Arc, PoisonError};
use std::time::Instant;

/// The maximum number of applies of a run in which each leaves work for the next.
const MAX_APPLIES: usize = 10;

/// A run in progress.
struct Attempt<'a> {
    runner: &'a Runner<'a>,
    script: &'a dyn TestScript,
    index: usize,
    result: RunResult,
    verdict: Verdict,
    /// The session of its last plan.
    run: Option<Run>,
    is_planned: bool,
    /// The work of its earlier applies.
    earlier: Arc<EarlierWork>,
}

impl Runner<'_> {
    /// Returns the result of a run, and its outputs.
    pub(super) fn run_step(
        &self,
        script: &dyn TestScript,
        index: usize,
        state: &mut TestState,
        recorded: &Recorded,
    ) -> (RunResult, Outputs) {
        let started = Instant::now();
        let mut attempt = Attempt {
            runner: self,
            script,
            index,
            result: RunResult::skipped(&script.steps()[index].name),
            verdict: Verdict::default(),
            run: None,
            is_planned: false,
            earlier: Arc::default(),
        };
        let checked = match index {
            0 => script.check_names(&self.context),
            _ => Ok(()),
        };
        let ended = checked
            .and_then(|()| script.prepare(&self.context, index, recorded))
            .and_then(|it| attempt.converge(&it, state));

        let Attempt {
            mut result,
            mut verdict,
            run,
            is_planned,
            ..
        } = attempt;
        let errors = ended
            .err()
            .map(|it| it.diagnostics().to_vec())
            .unwrap_or_default();
        let stage = RunStage {
            run: run.as_ref(),
            is_planned,
            errors: errors.clone(),
        };
        if let Err(error) = script.judge(index, stage, &mut verdict) {
            verdict.errors = [&errors, error.diagnostics()].concat();
        }

        result.status = Status::Pass;
        result.add(Status::Fail, verdict.failures);
        result.add(Status::Error, verdict.errors);
        result.took = started.elapsed();
        self.coverage
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .merge(verdict.coverage);
        (result, verdict.outputs)
    }
}

impl Attempt<'_> {
    /// Plans, and applies until nothing is left for a next apply.
    fn converge(&mut self, prepared: &PreparedRun, state: &mut TestState) -> Result<(), Error> {
        for _ in 0..MAX_APPLIES {
            let is_done =
                while_provider_catches_up(&prepared.context, &CancelToken::default(), || {
                    self.plan_and_apply(prepared, state)
                });
            let warnings = prepared.context.take_warnings().into_iter();
            // A false condition is for the script to check.
            self.result.add(
                Status::Pass,
                warnings.filter(|it| it.code() != Some("condition")),
            );
            if is_done? {
                return Ok(());
            }
        }
        Err(Error::failed(format!(
            "there is still work left after {MAX_APPLIES} applies"
        )))
    }

    /// Returns true if no further apply is needed.
    fn plan_and_apply(
        &mut self,
        prepared: &PreparedRun,
        state: &mut TestState,
    ) -> Result<bool, Error> {
        let step = &self.script.steps()[self.index];
        let context = &prepared.context;
        let state_store = &self.runner.state_store;
        let is_first = self.run.take().is_none();

        let root = CachedConfig::load(prepared.options.clone(), None)?;
        self.result.add(
            Status::Pass,
            root.declarations().warnings.iter().map(Diagnostic::warning),
        );

        let note_apply = |state: &mut TestState| {
            state_store.note_apply(state, self.script, self.index, prepared)
        };
        let objects = if step.applies {
            if state.last_apply.is_none() && may_make_real_objects(&root) {
                note_apply(state)?;
            }
            Arc::clone(&state.objects)
        } else {
            state.copy(context)?
        };
        states::follow_mocks(context, &objects, &root, step.applies)?;

        let options = Options {
            earlier: Arc::clone(&self.earlier),
            ..options_of(step, is_first)
        };
        let run = self.run.insert(start(prepared, root, objects, options)?);
        let plan = run.call(Session::plan)?;
        Arc::make_mut(&mut self.earlier)
            .waited
            .extend(plan.postponed.waiting.clone());
        self.is_planned = true;
        if self.runner.options.shows_plans {
            let document =
                PlanDocument::new(SavedPlanData::new(plan.clone(), PlanInputs::default()));
            self.result
                .plan
                .get_or_insert_default()
                .push_str(&document.to_text(TextOptions::default()));
        }

        let is_allowed = !is_first
            || self
                .script
                .review(self.index, run, &plan, &mut self.verdict);
        if !step.applies || !is_allowed {
            self.result.add(
                Status::Pass,
                plan.postponed.open.iter().map(Diagnostic::warning),
            );
            return Ok(true);
        }

        if state.last_apply.is_some() {
            refuse_lost_objects(context, run, &plan)?;
            note_apply(state)?;
        }

        let changes = plan.changes.clone();
        let applied = run.apply_at_once(plan)?;
        Arc::make_mut(&mut self.earlier).add(&changes, &applied);
        match applied.error {
            Some(error) => Err(error.into()),
            None => Ok(applied.left.is_none()),
        }
    }
}

/// Fails if a plan forgets a real object that the test has created. No cleanup would find it.
fn refuse_lost_objects(context: &Context, run: &Run, plan: &Plan) -> Result<(), Error> {
    let forgets = |it: &&Change| it.action == Action::Forget || it.order == ReplaceOrder::LeaveOld;
    for change in plan.changes.iter().filter(forgets) {
        let record = context.wait(run.locker.state().record(&change.address))?;
        let is_own = record.is_some_and(|it| {
            it.mode == Mode::Managed
                && !is_mock(&it.origin.provider_key)
                && it.origin.provider != BUILT_IN
                && !same::is_imported(&it)
        });
        if is_own {
            let error = Diagnostic::error(format!(
                "this run would forget {}, and nothing would destroy its object",
                plan.address_of(change)
            ));
            let help = "let the run only plan, or mock that resource";
            return Err(Error::Failed(vec![error.with_help(help)]));
        }
    }
    Ok(())
}

/// Starts the engine on a state of a test. No interrupt reaches it.
pub(super) fn start(
    prepared: &PreparedRun,
    root: CachedConfig,
    objects: Arc<dyn ObjectStore>,
    options: Options,
) -> Result<Run, Error> {
    let context = &prepared.context;
    let opened = OpenedState::stored(context.wait(State::open_read(objects))?, None);
    Run::with(
        context,
        root,
        opened,
        options,
        StartMode::Unfinished,
        &CancelToken::default(),
    )
}

fn options_of(step: &Step, is_first: bool) -> Options {
    let written = step.options.clone();
    Options {
        refresh: if written.skips_refresh {
            Refresh::Nothing
        } else {
            Refresh::All
        },
        goal: if written.is_refresh_only {
            RunGoal::RefreshOnly
        } else {
            RunGoal::Match
        },
        full: true,
        replace: if is_first {
            written.replace
        } else {
            Vec::new()
        },
        selection: if written.targets.is_empty() {
            Selection::All
        } else {
            Selection::Only(written.targets)
        },
        purpose: if step.applies {
            RunPurpose::Apply
        } else {
            RunPurpose::Write
        },
        waiting: if step.applies {
            Waiting::Allowed
        } else {
            Waiting::Never
        },
        ..Options::default()
    }
}

/// Returns true if an apply may leave something that a cleanup has to destroy.
fn may_make_real_objects(root: &CachedConfig) -> bool {
    let mut resources = root.nodes().iter().filter(|it| it.mode == Mode::Managed);
    root.waits()
        || resources.any(|node| {
            let kind = &node.resource_type;
            node.extras.has_provisioners || !is_mock(&kind.provider_key) && kind.source != BUILT_IN
        })
}
