//! Plays a story with the real program, and asks the judge after each command.

mod branches;
mod edits;
mod routes;

use super::evidence::{Evidence, History, Role};
use super::exclusions::open_bug;
use super::judge::judge;
use super::model::{Entry, Expectation, Inventory, Item};
use super::repository::{Job, Repository};
use super::root::{Instance, Root};
use super::script::{Command, Flags, Language, Refresh, Step, Story, Via};
use super::twins::{self, StepResult};
use super::workplace::{Fault, Workplace};
use super::{address, features};
use crate::support::judge::{Invariant, Object, Run, Snapshot, Verb, Violation};
use std::collections::BTreeSet;

/// The commands that print records or plans, and were not asked for a secret.
const PRINTING: [&str; 10] = [
    "show",
    "output",
    "state log",
    "state query resources",
    "why -v",
    "drift -v",
    "plan -read-only -destroy -v",
    "plan -read-only -destroy -json -redact",
    "plan -read-only -destroy -format=markdown",
    "plan -read-only -destroy -format=html",
];

/// How a story has gone.
#[derive(Default)]
pub(super) struct Outcome {
    /// A violation that no open bug explains.
    pub(super) failure: Option<Violation>,
    pub(super) open_bugs: BTreeSet<&'static str>,
    /// True if a violation has ended the story.
    pub(super) is_cut_short: bool,
    /// The features of each step that was reached.
    pub(super) features: Vec<BTreeSet<String>>,
    /// The number of steps that have failed without a call that changes an object.
    pub(super) refused: usize,
    pub(super) applies: Applies,
    /// What each step that came to its end has done.
    pub(super) results: Vec<StepResult>,
    /// The demand of the specification that has made the two languages differ, if any.
    pub(super) allowed_difference: Option<&'static str>,
    pub(super) transcript: String,
}

/// Counts the applies that have ended with exit code 0.
#[derive(Clone, Copy, Default)]
pub(super) struct Applies {
    pub(super) succeeded: usize,
    /// Those that were compared with the model.
    pub(super) compared: usize,
    /// Those for which the model has left no choice.
    pub(super) exact: usize,
}

/// A violation has ended the story, since all that follows would build on it.
struct Stop;

struct Player {
    place: Workplace,
    /// The text that is being edited.
    root: Root,
    /// The branch that is checked out, unless that is `main`.
    branch: Option<usize>,
    repository: Repository,
    history: History,
    /// The job whose saved plan waits for the end of the next step.
    delayed: Option<Job>,
    /// The `id`s of the objects that the present step has tried to change.
    touched: BTreeSet<String>,
    /// The items that the model has let the present step change.
    free_items: BTreeSet<Item>,
    /// True if an apply of the present step has succeeded.
    has_applied: bool,
    outcome: Outcome,
}

/// A job, and the step that runs it.
#[derive(Clone, Copy)]
struct Turn<'a> {
    step: &'a Step,
    job: &'a Job,
}

/// The exit code of a command, or `None` after a kill.
type Code = Option<i32>;

pub(super) fn play(story: &Story) -> Outcome {
    let root = Root::of(story);
    let mut player = Player {
        place: Workplace::new(story),
        repository: Repository::new(&root),
        root,
        branch: None,
        history: History::default(),
        delayed: None,
        touched: BTreeSet::new(),
        free_items: BTreeSet::new(),
        has_applied: false,
        outcome: Outcome::default(),
    };

    let is_cut_short = player.tell(story).is_err();
    Outcome {
        is_cut_short,
        transcript: player.place.transcript,
        ..player.outcome
    }
}

impl Player {
    fn tell(&mut self, story: &Story) -> Result<(), Stop> {
        self.commit();
        self.prepare("init")?;

        let mut first = Step::default();
        first.flags.refresh = Some(Refresh::All);
        for step in [&first].into_iter().chain(&story.steps) {
            self.step(step)?;
        }
        self.print_everything()
    }

    fn step(&mut self, step: &Step) -> Result<(), Stop> {
        self.place.log(&format!("\n== {step:?}"));
        let delayed = self.delayed.take();
        if let Some(ending) = step.ending {
            self.end_newest_branch(ending);
        }

        let main = self.root.clone();
        if step.command.is_on_branch() {
            self.enter_branch(step.command);
        }
        for edit in &step.edits {
            self.edit(edit, step.command)?;
        }
        self.commit();
        let features = features::of_step(&self.root, step);
        self.outcome.features.push(features);

        let job = self.job_of(step);
        let code = self.take_turn(Turn { step, job: &job })?;

        if step.command.is_on_branch() {
            self.leave_branch(step.command, &main);
        } else {
            if step.command == Command::DiscardedPlan {
                self.root.return_to(&main);
            }
            let is_live = code == Some(0) && job.is_whole() && !step.command.only_looks();
            self.note_progress_of_main(&job, is_live && self.delayed.is_none());
        }
        delayed.map_or(Ok(()), |it| self.apply_delayed(&it))
    }

    fn commit(&mut self) {
        self.place.write(&self.root);
        self.repository.commit(self.branch, &self.root);
        self.history.note_text(&self.root);
    }

    fn job_of(&mut self, step: &Step) -> Job {
        if let Command::Rerun(back) | Command::LateJob(back) = step.command {
            return self.repository.old_job(back);
        }

        let mut job = self.repository.job(self.branch, step.flags);
        job.is_destroy = step.command == Command::Destroy;
        if !job.is_destroy && !step.command.only_looks() {
            self.repository.keep(&job);
            self.place.keep_clone(job.commit.number);
        }
        job
    }

    fn take_turn(&mut self, turn: Turn) -> Result<Code, Stop> {
        let Turn { step, job } = turn;
        let before = self.snapshot();
        self.touched.clear();
        self.free_items.clear();
        self.has_applied = false;
        self.history.is_overtaken = false;

        if job.is_old {
            let is_late = matches!(step.command, Command::LateJob(_));
            self.place.visit_clone(job.commit.number, is_late);
        }
        let code = match step.command {
            Command::Drift => self.run(turn, Role::Look, "drift", None)?.code,
            Command::DiscardedPlan => {
                let line = format!("plan {}", self.flags(job));
                self.run(turn, Role::Look, &line, None)?.code
            }
            _ => self.follow_route(turn)?,
        };
        if job.is_old {
            self.place.leave_clone();
        }

        if !matches!(code, Some(0 | 2)) && self.touched.is_empty() {
            self.outcome.refused += 1;
        }
        if code == Some(0) && !step.command.only_looks() && self.delayed.is_none() {
            self.repository.note_success(job);
        }
        self.note_result(job, &before, code);
        Ok(code)
    }

    fn note_progress_of_main(&mut self, job: &Job, is_live: bool) {
        self.history.is_main_applied = is_live;
        self.history.has_skipped_commit |= !is_live;
        if !is_live || !self.has_applied {
            return;
        }

        self.repository.settle(job);

        // `-skip-unmerged` may have left a rename to a branch, so the old names are still needed.
        if self.repository.has_unmerged_work() {
            return;
        }
        self.root.tidy_up();
        self.history.changed.clear();
        if self.root.password.is_sensitive {
            let password = self.root.password.text();
            self.history.plain_passwords.remove(&password);
        }
    }

    fn note_result(&mut self, job: &Job, before: &Snapshot, code: Code) {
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
            job: job.clone(),
            has_succeeded,
            objects,
            losers: lost.map(|it| it.slot().number).collect(),
            changed: changed.map(|it| it.slot().number).collect(),
            free_items: self.free_items.clone(),
            has_left_work_to_main: printed.contains("left to main, which has yet to apply"),
            is_by_chance: !has_succeeded && !self.touched.is_empty(),
        });
    }

    /// Looks for the password in what each command prints.
    fn print_everything(&mut self) -> Result<(), Stop> {
        if !self.root.any(|it| it.has(Via::Password)) {
            return Ok(());
        }
        self.commit();

        let mut lines = Vec::from(PRINTING.map(String::from));
        let mut records = self.snapshot().records.into_iter();
        let holder = records.find(|it| !it.attributes.login.is_empty());
        lines.extend(holder.map(|it| format!("state show {}", it.addr)));
        lines.extend((self.root.language != Language::Folder).then(|| "eval".to_owned()));

        let job = &self.repository.job(None, Flags::default());
        let step = &Step::default();
        for line in lines {
            self.run(Turn { step, job }, Role::Print, &line, None)?;
        }
        Ok(())
    }

    fn snapshot(&self) -> Snapshot {
        Snapshot::take(&self.place.path(""))
    }

    /// Runs a command that makes no plan, and judges it.
    fn prepare(&mut self, line: &str) -> Result<(), Stop> {
        let job = &self.repository.job(self.branch, Flags::default());
        let step = &Step::default();

        let lost = std::mem::take(&mut self.history.lost);
        self.run(Turn { step, job }, Role::Look, line, None)?;
        self.history.lost = lost;
        Ok(())
    }

    /// Runs a command and judges it.
    fn run(
        &mut self,
        Turn { step, job }: Turn,
        role: Role,
        line: &str,
        expected: Option<&Expectation>,
    ) -> Result<Run, Stop> {
        self.history.note_text(job.text());
        let fault = Fault::of(step.trouble, job.text()).filter(|_| role == Role::Apply);
        let mut run = self.place.pravo(line, fault, &self.history.passwords);
        run.is_recheck = role == Role::Recheck;

        let touched = Vec::from_iter(run.started().map(|it| it.object.id.clone()));
        self.touched.extend(touched.clone());
        if run.code.is_none() {
            self.history.parted.extend(touched);
            self.history.has_had_kill = true;
        }

        let entries = Inventory::of(job.text(), &run.before).entries;
        let released = entries
            .iter()
            .filter(|it| it.is_released)
            .flat_map(Entry::objects);
        self.history.parted.extend(released.map(|it| it.id.clone()));

        self.outcome.judge(&Evidence {
            run: &run,
            job,
            root: job.text(),
            repository: &self.repository,
            history: &self.history,
            expected,
            command: step.command,
            route: step.route,
            role,
        })?;

        if run.line.is_apply() {
            for instance in written_instances(&run) {
                self.repository.note_write(instance, Some(job));
            }
        }
        let changed = run.started().map(|it| it.object.slot().number);
        self.history.changed.extend(changed);

        let recorded = run.after.recorded_ids();
        let is_lost =
            |it: &&Object| run.after.objects.contains_key(&it.id) && !recorded.contains(&&it.id);
        self.history.lost = run.tried(Verb::Create).filter(is_lost).cloned().collect();
        Ok(run)
    }
}

/// Returns the instances whose records an apply has moved, added, removed, or given the result of a
/// call. A change gives an object a new `mode`, and a refresh does not.
fn written_instances(run: &Run) -> Vec<Instance> {
    let [before, after] = [&run.before, &run.after].map(|snapshot| {
        let records = snapshot.records.iter().filter(|it| !it.is_planned_import);
        BTreeSet::from_iter(records.map(|it| (it.confirmed_address(), &it.attributes.mode)))
    });
    let written = before.symmetric_difference(&after);
    written
        .map(|it| address::parse(it.0).unwrap().instance)
        .collect()
}

impl Outcome {
    /// Notes the violations of a command. A story goes on after a known bug in a command that only
    /// looks, and after one that only leaves work, since the model starts from what exists.
    fn judge(&mut self, seen: &Evidence) -> Result<(), Stop> {
        if seen.line.is_apply() && seen.has_succeeded() {
            self.applies.succeeded += 1;
            self.applies.compared += usize::from(seen.expected.is_some());
            self.applies.exact += usize::from(seen.expected.is_some_and(Expectation::is_exact));
        }

        for violation in judge(seen) {
            let invariant = violation.invariant;
            let Some(name) = open_bug(seen, &violation) else {
                self.failure = Some(violation);
                return Err(Stop);
            };
            self.open_bugs.insert(name);

            let leaves_work = matches!(invariant, Invariant::Complete | Invariant::Outputs);
            if seen.line.is_apply() && !leaves_work {
                return Err(Stop);
            }
        }
        Ok(())
    }
}

impl std::ops::AddAssign for Applies {
    fn add_assign(&mut self, other: Self) {
        self.succeeded += other.succeeded;
        self.compared += other.compared;
        self.exact += other.exact;
    }
}
