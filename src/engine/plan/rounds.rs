//! Plans and applies as often as one command needs: after a wait for other jobs, and after an
//! apply that has left work.

use super::{PlanOptions, Planned};
use crate::applied::Applied;
use crate::cancel::CancelToken;
use crate::context::Context;
use crate::error::Error;
use crate::platform::git::Snapshots;
use crate::project::Project;
use crate::retry::{self, AttemptScope};
use crate::run::policies::NamedRules;
use pravo_actors::{EarlierWork, codes};
use pravo_model::policy::Rule;
use pravo_model::{CommandHints, Diagnostic, Event, Severity, Time};
use pravo_plan::Change;
use pravo_plan::saved::SavedPlanData;
use pravo_team::FirstPlan;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The maximum number of applies of one command that each leave work for another.
pub(crate) const MAX_ROUNDS: usize = 10;

/// The pauses between the plans of a resource whose provider still lacks what it has waited for. A
/// cluster with several API servers serves a new kind only after five seconds.
const PAUSES_FOR_PROVIDER: [Duration; 3] = [
    Duration::from_secs(2),
    Duration::from_secs(4),
    Duration::from_secs(6),
];

/// The work of the earlier rounds of a command. A later plan does not repeat it, and the policies
/// check all of it together.
#[derive(Clone, Default)]
pub(crate) struct EarlierRounds {
    /// The time at which the first plan was made, which `plantimestamp` keeps returning.
    pub(crate) began: Option<Time>,
    /// What the actors have to know of those rounds.
    pub(crate) work: Arc<EarlierWork>,
    pub(super) changes: Vec<Change>,
    /// The recorded rules that have checked them. The command can't lift those for its own rest.
    pub(super) rules: NamedRules,
    /// The rules that the command has recorded. They hold from the next command on.
    pub(super) added_rules: Vec<Rule>,
    /// The changes of the last round that only the next one completes, one sentence each.
    pub(super) split: Vec<String>,
    /// The saved plan that gives each round its inputs, and that no round may go beyond.
    pub(super) limit: Option<Arc<SavedPlanData>>,
    pub(super) snapshots: Arc<Snapshots>,
    pub(super) first_plan: Arc<FirstPlan>,
}

impl EarlierRounds {
    pub(crate) fn within(limit: Arc<SavedPlanData>) -> Self {
        Self {
            first_plan: Arc::new(limit.plan.as_first_plan()),
            limit: Some(limit),
            ..Self::default()
        }
    }
}

/// The result of applying one plan.
pub(super) struct Round {
    pub(super) applied: Applied,
    pub(super) next: NextRound,
    /// The work of the command up to and with this round.
    pub(super) work: EarlierRounds,
}

/// Says what follows a round.
pub(super) enum NextRound {
    Nothing,
    /// Another plan, because other jobs have been running.
    PlanAfterWait,
    /// Another plan for these parts, which this one could not know.
    PlanOfRest(String),
}

impl Project {
    /// Plans and applies, as `pravo apply` does. Returns `None` if `approve` declines the plan.
    ///
    /// If another apply gets ahead of this one within [`PlanOptions::lock_timeout`], a new plan is
    /// made, and `approve` is asked again. So it is for each further round until no work is left,
    /// and to decline one of those is an error. Set [`Purpose::Apply`] if it answers at once, and
    /// [`PlanOptions::unattended`] if no person does.
    ///
    /// [`Purpose::Apply`]: super::Purpose::Apply
    ///
    /// # Errors
    /// Returns the error of the plan, of `approve` or of [`Planned::apply`].
    pub fn plan_and_apply(
        &self,
        options: &PlanOptions,
        approve: impl FnMut(&mut Planned) -> Result<bool, Error>,
    ) -> Result<Option<Applied>, Error> {
        self.for_one_command()
            .plan_and_apply_after(options, &mut EarlierRounds::default(), approve)
    }

    /// Like [`Project::plan_and_apply`], for a command that has done some work here. The work of
    /// this call is added to that.
    pub(crate) fn plan_and_apply_after(
        &self,
        options: &PlanOptions,
        earlier: &mut EarlierRounds,
        approve: impl FnMut(&mut Planned) -> Result<bool, Error>,
    ) -> Result<Option<Applied>, Error> {
        let result = self.apply_rounds(options, earlier, approve);
        if result.is_err() && !earlier.split.is_empty() && self.other_roots.is_none() {
            Context::begin(self).warn(&format!(
                "the round that had to follow is not finished, and no later plan knows of this: {}. \
                 Give the next apply -replace for what is still to be replaced, or to get the value",
                earlier.split.join("; ")
            ));
        }
        result
    }

    fn apply_rounds(
        &self,
        options: &PlanOptions,
        earlier: &mut EarlierRounds,
        mut approve: impl FnMut(&mut Planned) -> Result<bool, Error>,
    ) -> Result<Option<Applied>, Error> {
        let mut total = Applied::default();
        let mut announcement = None;
        let mut timeout = options.lock_timeout;
        let mut rounds = 0;

        loop {
            let started = Instant::now();
            let kind = AttemptScope::PlanAndApply;
            let round = retry::within(timeout, &options.cancel, kind, |lock_timeout| {
                if let Some(event) = announcement.replace(Event::PlanningAgain) {
                    Context::begin(self).emit(&event);
                }

                let options = PlanOptions {
                    lock_timeout,
                    ..options.clone()
                };
                let mut planned = self.plan_after(&options, earlier.clone())?;
                planned.may_go_on = true;
                let is_approved = approve(&mut planned)?;
                is_approved.then(|| planned.apply_round()).transpose()
            });

            let round = match round {
                Ok(Some(round)) => round,
                Ok(None) if total.transaction.is_none() => return Ok(None),
                Ok(None) => return total.followed_by(Err(rest_is_cancelled())).map(Some),
                // The error of a cancelled plan speaks only of its own round.
                Err(Error::Failed(_))
                    if total.transaction.is_some() && options.cancel.is_cancelled() =>
                {
                    return total.followed_by(Err(rest_is_cancelled())).map(Some);
                }
                Err(error) => return total.followed_by(Err(error)).map(Some),
            };
            let has_worked = round.applied.transaction.is_some();
            total = total.followed_by(Ok(round.applied))?;
            *earlier = round.work;

            match round.next {
                NextRound::PlanAfterWait => {}
                NextRound::PlanOfRest(rest) => {
                    rounds += 1;
                    if !has_worked || rounds == MAX_ROUNDS {
                        let error = unfinished(&rest, &Context::begin(self).command_hints());
                        return total.followed_by(Err(error)).map(Some);
                    }
                    announcement = Some(Event::NextRound { number: rounds + 1 });
                }
                NextRound::Nothing => return Ok(Some(total)),
            }

            if total.transaction.is_some() && options.cancel.is_cancelled() {
                return total.followed_by(Err(rest_is_cancelled())).map(Some);
            }

            // The timeout is for waiting, so it starts anew after work.
            if !has_worked {
                timeout = timeout.saturating_sub(started.elapsed());
            }
        }
    }
}

/// Makes a plan, and tries again for a short time while a provider still lacks what a resource has
/// waited for. Each attempt starts new plugins, since a running one does not look again.
pub(crate) fn while_provider_catches_up<T>(
    context: &Context,
    cancel: &CancelToken,
    mut plan: impl FnMut() -> Result<T, Error>,
) -> Result<T, Error> {
    let may_pass = |error: &Error| {
        let all = error.diagnostics().iter();
        let mut errors = all.filter(|it| it.severity == Severity::Error).peekable();
        errors.peek().is_some() && errors.all(|it| it.code() == Some(codes::STILL_MISSING))
    };

    for pause in PAUSES_FOR_PROVIDER {
        match plan() {
            Err(error) if may_pass(&error) => {}
            result => return result,
        }

        let message = format!(
            "A provider does not see the changes of the last round yet. Asking again in {} s.",
            pause.as_secs()
        );
        context.emit(&Event::Waiting { message });
        retry::sleep(pause, cancel)?;
    }
    plan()
}

/// Returns the error of a command that stops between two rounds.
pub(crate) fn rest_is_cancelled() -> Error {
    Error::failed("the rest of the apply is cancelled")
}

fn unfinished(rest: &str, command_hints: &CommandHints) -> Error {
    let summary = format!("work is left that further applies have not finished: {rest}");
    let help = format!(
        "run {} to see what it waits for",
        command_hints.quote("plan")
    );
    Error::Failed(vec![Diagnostic::error(summary).with_help(help)])
}
