//! Plays a story with the real program, and asks the judge after each command.

mod edits;

use super::evidence::{Evidence, History, Role};
use super::judge::judge;
use super::root::Root;
use super::script::{Command, Lifecycle, Route, Selection, Step, Story, Trouble};
use super::twins::{self, StepResult};
use super::workplace::{Fault, Workplace};
use super::{address, features};
use crate::support::judge::{
    Invariant, Object, Run, Snapshot, Verb, Violation, open_bug, shown_changes,
};
use std::collections::BTreeSet;

/// How a story has gone.
#[derive(Default)]
pub(super) struct Outcome {
    /// A violation that no open bug explains.
    pub(super) failure: Option<Violation>,
    pub(super) open_bugs: BTreeSet<&'static str>,
    /// The features of each step that was reached.
    pub(super) features: Vec<BTreeSet<String>>,
    /// The number of steps that have failed without a call that changes an object.
    pub(super) refused: usize,
    /// What each step that came to its end has done.
    pub(super) results: Vec<StepResult>,
    /// The demand of the specification that has made the two languages differ, if any.
    pub(super) allowed_difference: Option<&'static str>,
    pub(super) transcript: String,
}

/// A violation has ended the story, since all that follows would build on it.
struct Stop;

struct Player {
    place: Workplace,
    root: Root,
    history: History,
    /// The `id`s of the objects that the present step has tried to change.
    touched: BTreeSet<String>,
    /// True if an apply of the present step has succeeded.
    has_applied: bool,
    /// True if the last command has applied a plan that could not know all the work.
    has_left_work: bool,
    outcome: Outcome,
}

/// The exit code of a command, or `None` after a kill.
type Code = Option<i32>;

pub(super) fn play(story: &Story) -> Outcome {
    let mut commands = story.steps.iter().map(|it| it.command);
    let has_git = commands.any(|it| it.is_on_branch() || it == Command::SkipUnmerged);
    let mut player = Player {
        place: Workplace::new(has_git),
        root: Root::of(story),
        history: History::default(),
        touched: BTreeSet::new(),
        has_applied: false,
        has_left_work: false,
        outcome: Outcome::default(),
    };

    let (Ok(()) | Err(Stop)) = player.tell(story);
    Outcome {
        transcript: player.place.transcript,
        ..player.outcome
    }
}

fn plain_step(command: Command) -> Step {
    Step {
        edits: Vec::new(),
        command,
        route: Route::Direct,
        trouble: Trouble::None,
    }
}

impl Player {
    fn tell(&mut self, story: &Story) -> Result<(), Stop> {
        self.place.write(&self.root);
        self.prepare("init")?;

        self.step(&plain_step(Command::Whole))?;
        story.steps.iter().try_for_each(|it| self.step(it))
    }

    fn step(&mut self, step: &Step) -> Result<(), Stop> {
        self.place.log(&format!("\n== {step:?}"));
        let main = self.root.clone();
        let branch = format!("branch{}", self.outcome.features.len());
        if step.command.is_on_branch() {
            self.place.git(&format!("checkout -qb {branch}"));
        }

        for edit in &step.edits {
            self.edit(edit)?;
        }
        self.place.write(&self.root);
        self.history.has_had_protection |= self
            .root
            .any(|it| it.lifecycle == Lifecycle::PreventDestroy);
        self.outcome
            .features
            .push(features::of_step(&self.root, step));

        let before = self.snapshot();
        self.touched.clear();
        self.has_applied = false;
        self.history.is_overtaken = false;
        let code = match (step.command, step.route) {
            (Command::Drift, _) => self.run(step, Role::Look, "drift")?.code,
            (Command::DiscardedPlan, _) => self.run(step, Role::Look, "plan")?.code,
            (_, Route::Direct) => {
                let line = format!("apply -auto-approve {}", self.flags(step.command));
                self.apply(step, &line)?
            }
            _ => self.apply_in_rounds(step)?,
        };
        if !matches!(code, Some(0 | 2)) && self.touched.is_empty() {
            self.outcome.refused += 1;
        }
        self.note_result(&before, code);

        if step.command.is_on_branch() {
            self.leave_branch(step, &branch, main, code);
            return Ok(());
        }
        if step.command == Command::DiscardedPlan {
            self.root.return_to(main);
        }

        self.history.is_main_applied = code == Some(0) && step.command.is_whole();
        self.history.has_skipped_commit |= !self.history.is_main_applied;

        let is_settled = self.history.is_main_applied && self.has_applied;
        if is_settled {
            self.history.squashed.clear();
        }

        // `-skip-unmerged` may have left a rename to a branch, so the old names are still needed.
        if is_settled && !self.history.has_open_branch {
            self.root.tidy_up();
            self.history.relabelled.clear();
        }
        Ok(())
    }

    fn note_result(&mut self, before: &Snapshot, code: Code) {
        let after = self.snapshot().objects;
        let old = before.objects.values();
        let lost = old.clone().filter(|it| !after.contains_key(&it.id));
        let all = old.chain(after.values());
        let changed = all.filter(|it| self.touched.contains(&it.id));
        let mut objects = Vec::from_iter(after.values().map(twins::describe));
        objects.sort();

        let has_succeeded = matches!(code, Some(0 | 2));
        let printed = self.place.transcript.rsplit("\n== Step").next().unwrap();
        self.outcome.results.push(StepResult {
            root: self.root.clone(),
            has_succeeded,
            objects,
            losers: lost.map(|it| it.slot().number).collect(),
            changed: changed.map(|it| it.slot().number).collect(),
            has_left_work_to_main: printed.contains("left to main, which has yet to apply"),
            is_by_chance: !has_succeeded && !self.touched.is_empty(),
        });
    }

    /// A branch is merged only if its apply has succeeded.
    fn leave_branch(&mut self, step: &Step, branch: &str, main: Root, code: Code) {
        self.place.git("checkout -q main");
        if step.command == Command::SquashedBranch && code == Some(0) {
            self.place.git(&format!("merge -q --squash {branch}"));
            self.place.git("commit -q --allow-empty -m squash");

            // The next job has a fresh clone, which lacks the commits of the branch.
            self.place.git(&format!("branch -qD {branch}"));
            self.place.git("reflog expire --expire=now --all");
            self.place.git("prune");
            self.history.squashed.push(branch.to_owned());
            return;
        }

        for (number, resource) in &main.resources {
            if self.root.at(*number).label != resource.label {
                self.history.relabelled.insert(*number);
            }
        }

        // A branch also applies what it needs of `main`, but that is not its own work.
        let objects = self.snapshot().objects.into_values();
        let own = objects
            .filter(|it| self.touched.contains(&it.id) && self.root.differs_in(&main, &it.slot()));
        for object in own.filter(|_| code == Some(0)) {
            if main.block_of(&object.slot()).is_some() {
                self.history.declared_by_main.insert(object.id.clone());
            }
            self.history.unmerged.insert(object.id);
        }

        self.root.return_to(main);
        self.history.has_open_branch = true;
    }

    fn flags(&self, command: Command) -> String {
        let each = |flag: &str, selection: Selection| {
            let addresses =
                address::of_selection(&self.root, selection, &self.snapshot()).into_iter();
            String::from_iter(addresses.map(|it| format!(" {flag}={it}")))
        };
        match command {
            Command::Whole | Command::Drift | Command::DiscardedPlan => "-refresh=all".to_owned(),
            Command::Quick => "-minimal-refresh".to_owned(),
            Command::Target(it) => each("-only", it),
            Command::Exclude(it) => each("-except", it),
            Command::ReplaceFlag(it) => {
                format!("-replace={}", address::of_first_instance(&self.root, it))
            }
            Command::Destroy => "-destroy".to_owned(),
            Command::DestroyTarget(it) => format!("-destroy {}", each("-only", it)),
            Command::OpenBranch | Command::SquashedBranch => "-base main".to_owned(),
            Command::SkipUnmerged => {
                let closed = self
                    .history
                    .squashed
                    .iter()
                    .map(|it| format!(" -closed={it}"));
                format!("-skip-unmerged{}", String::from_iter(closed))
            }
        }
    }

    /// Plans and applies again for as long as a saved plan leaves work, as the manual advises.
    fn apply_in_rounds(&mut self, step: &Step) -> Result<Code, Stop> {
        let mut code = self.plan_and_apply(step)?;

        // A `-replace` is done once, and so is the trouble.
        let next = Step {
            command: match step.command {
                Command::ReplaceFlag(_) => Command::Whole,
                other => other,
            },
            trouble: Trouble::None,
            ..step.clone()
        };
        while code == Some(3) && self.has_left_work {
            self.history.saved_rounds += 1;
            code = self.plan_and_apply(&next)?;
        }
        self.history.saved_rounds = 0;
        Ok(code)
    }

    fn plan_and_apply(&mut self, step: &Step) -> Result<Code, Stop> {
        let keep = match step.route {
            Route::Stored => "-store",
            _ => "-out=next.plan",
        };
        let flags = self.flags(step.command);
        let line = format!("plan -detailed-exitcode {keep} {flags}");
        let plan = self.run(step, Role::Look, &line)?;

        // A plan without any work is not stored.
        let needs_changes = matches!(step.route, Route::Pipeline | Route::Stored);
        let is_dropped = plan.printed.contains("so it was not stored");
        if is_dropped || plan.code != Some(2) && (plan.code != Some(0) || needs_changes) {
            return Ok(plan.code);
        }
        if let Trouble::Colleague(number) = step.trouble {
            let colleague = plain_step(Command::ReplaceFlag(number));
            let line = format!("apply -auto-approve {}", self.flags(colleague.command));
            self.run(&colleague, Role::Apply, &line)?;
            self.history.is_overtaken = true;
        }

        if step.route == Route::Stored {
            let id = plan.printed.split_whitespace().last().unwrap();
            self.prepare("plan list")?;
            return self.apply(step, &format!("apply {id}"));
        }

        let changes = shown_changes(&plan.printed).into_iter();
        let changes = changes.filter(|it| it.action.contains(" be "));
        let first = changes.filter_map(|it| Some((address::slot_of(it.address)?, it.address)));
        if let Some((_, address)) = first.min().filter(|_| step.route == Route::InParts) {
            let line = format!("apply next.plan -only {address}");
            self.run(step, Role::Part, &line)?;
        }
        self.apply(step, "apply next.plan")
    }

    fn apply(&mut self, step: &Step, line: &str) -> Result<Code, Stop> {
        let code = self.run(step, Role::Apply, line)?.code;
        if code != Some(0) {
            return Ok(code);
        }
        self.has_applied = true;
        self.history.has_drift &= step.command != Command::Whole;
        if step.trouble == Trouble::Retry {
            self.run(step, Role::Retry, line)?;
            return Ok(code);
        }

        // The work of an open branch counts as a change of `main`. And the next plan may see a
        // change by hand or by a colleague, which this one had no reason to look at.
        let has_work_left = match step.command {
            Command::ReplaceFlag(_) => true,
            Command::SkipUnmerged if self.history.has_open_branch => true,
            _ => self.history.has_drift || self.history.is_overtaken,
        };
        if !has_work_left {
            let flags = self.flags(step.command);
            let line = format!("plan -read-only -detailed-exitcode {flags}");
            self.run(step, Role::Recheck, &line)?;
        }
        Ok(code)
    }

    fn snapshot(&self) -> Snapshot {
        Snapshot::take(&self.place.path(""))
    }

    /// Runs a command that makes no plan, and judges it.
    fn prepare(&mut self, line: &str) -> Result<(), Stop> {
        let lost = std::mem::take(&mut self.history.lost);
        self.run(&plain_step(Command::Whole), Role::Look, line)?;
        self.history.lost = lost;
        Ok(())
    }

    /// Runs a command and judges it.
    fn run(&mut self, step: &Step, role: Role, line: &str) -> Result<Run, Stop> {
        let fault = Fault::of(step.trouble, &self.root).filter(|_| role == Role::Apply);
        let mut run = self.place.pravo(line, fault);
        run.is_recheck = role == Role::Recheck;
        self.has_left_work = run.says("could not know all the work");

        let touched = Vec::from_iter(run.started().map(|it| it.object.id.clone()));
        self.touched.extend(touched.clone());
        if run.code.is_none() {
            self.history.parted.extend(touched);
            self.history.has_had_kill = true;
        }

        let seen = Evidence {
            run: &run,
            root: &self.root,
            history: &self.history,
            command: step.command,
            route: step.route,
            role,
        };
        self.outcome.add(&run, judge(&seen))?;

        // What a command was asked to change no longer belongs to a branch.
        for call in &run.calls {
            self.history.unmerged.remove(&call.object.id);
        }

        let recorded = run.after.recorded_ids();
        let is_lost =
            |it: &&Object| run.after.objects.contains_key(&it.id) && !recorded.contains(&&it.id);
        self.history.lost = run.tried(Verb::Create).filter(is_lost).cloned().collect();
        Ok(run)
    }
}

impl Outcome {
    /// Notes the violations of a command. A story goes on after a known bug in a command that only
    /// looks, and after one in the outputs, which no later step reads.
    fn add(&mut self, run: &Run, violations: Vec<Violation>) -> Result<(), Stop> {
        let is_of_apply = run.line.is_apply() || run.is_recheck;
        let mut result = Ok(());
        for violation in violations {
            if is_of_apply && violation.invariant != Invariant::Outputs {
                result = Err(Stop);
            }
            let Some(name) = open_bug(run, &violation) else {
                self.failure = Some(violation);
                return Err(Stop);
            };
            self.open_bugs.insert(name);
        }
        result
    }
}
