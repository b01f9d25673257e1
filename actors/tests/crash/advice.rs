//! A simulation of an apply that fails, and of a user who then does what each message advises, on
//! the same machine or on another.
//!
//! No advised step is refused. No object is created twice, unless pravo could not learn of the
//! first and has warned of it. An outage of five minutes fails no apply.

use super::super::histories::{announced, deeds, through_a_file};
use super::super::saved_plans::text::{ADDRESSES, Text};
use super::trouble::{self, Trouble};
use crate::Findings;
use crate::testing::World;
use crate::testing::dice::Dice;
use crate::testing::estate::Sketch;
use crate::testing::mortal::Life;
use crate::{Applied, ApplyOptions, ErrorKind, Options, RunError, StateParts, recovery};
use pravo_model::{Data, HostId, Spelling};
use pravo_plan::saved::{PlanInputs, SavedPlanData};
use pravo_store::recovery::{PutBack, Recovery};
use pravo_store::{Locker, Processes, RetryBudget, UnlockOutcome, block_on, moves};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::sync::Arc;
use tempfile::TempDir;

/// The most commands that a user may need after a failure.
const MOST_COMMANDS: usize = 6;

/// A process on a numbered machine, where all earlier processes have ended.
struct Process {
    machine: usize,
    number: usize,
}

impl Processes for Process {
    fn host(&self) -> HostId {
        HostId::new(format!("runner-{}", self.machine))
    }

    fn start_of(&self, _: u32) -> Option<String> {
        Some(self.number.to_string())
    }
}

/// The next thing to do after a job.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Advice {
    Nothing,
    Recover(String),
    ForceUnlock(String),
    ApplyTheRest,
    PlanAgain,
    /// No message has said anything, so the job is simply run again.
    Repeat,
}

/// How often each kind of advice was followed.
type Counts = BTreeMap<&'static str, usize>;

struct Story<'a> {
    world: World,
    dice: Dice,
    sketch: Sketch,
    /// The plan that the job applies, until a new one is needed.
    saved: Option<SavedPlanData>,
    /// The calls that the saved plan has announced, and that have not succeeded yet.
    reviewed: Vec<String>,
    checkout: TempDir,
    machine: usize,
    processes: usize,
    /// True if the answer to a create may have been lost, with a process or with a recovery file.
    may_have_lost_result: bool,
    warnings: Vec<String>,
    counts: &'a mut Counts,
    lines: Vec<String>,
}

impl<'a> Story<'a> {
    /// Returns `None` if the edits that the seed draws can't be planned.
    fn new(seed: u64, counts: &'a mut Counts) -> Option<Self> {
        let mut world = World::drawn(seed);
        let checkout = TempDir::new().unwrap();
        checkout.path().clone_into(&mut world.root);

        let mut dice = Dice::new(seed);
        let mut text = Text::random(&mut dice);
        world.parallelism = [1, 10][dice.below(2)];
        if !dice.one_in(4) {
            for _ in 0..2 {
                assert_eq!(world.apply(&text.sketch()).unwrap().error, None);
            }
            for serial in 1..3 + dice.below(4) {
                text.edit(&mut dice, serial);
            }
        }

        let plan = world.plan(&text.sketch()).ok()?;
        let is_saved = dice.one_in(2);
        let syntax = world.conventions.syntax;
        let actions = super::super::actions(&plan);
        Some(Self {
            lines: vec![format!(
                "seed {seed}, {syntax:?}, saved: {is_saved}, {actions:?} of {text:?}"
            )],
            reviewed: announced(&plan),
            saved: is_saved
                .then(|| through_a_file(&SavedPlanData::new(plan, PlanInputs::default()))),
            sketch: text.sketch(),
            world,
            dice,
            checkout,
            machine: 0,
            processes: 0,
            may_have_lost_result: false,
            warnings: Vec::new(),
            counts,
        })
    }

    fn play(&mut self) {
        let troubles = trouble::draw(&mut self.dice);
        self.lines.push(format!("{troubles:?}"));
        let mut advice = self.run_job(&troubles);
        self.world.cloud.heal();

        let has_only = |is_it: fn(Trouble) -> bool| troubles.iter().all(|(_, it)| is_it(*it));
        if has_only(|it| matches!(it, Trouble::Outage { seconds, .. } if seconds <= 300)) {
            assert_eq!(
                advice,
                Advice::Nothing,
                "a short outage has failed the apply"
            );
            self.count("outlasted");
        }
        let has_ended_in_order = has_only(|it| {
            matches!(
                it,
                Trouble::PluginKilled | Trouble::Refusal(..) | Trouble::Signal
            )
        });

        self.may_have_lost_result = troubles
            .iter()
            .any(|(_, it)| matches!(it, Trouble::PluginKilled | Trouble::Kill));
        if self.dice.one_in(2) {
            self.change_machine(&mut advice);
        }

        for _ in 0..MOST_COMMANDS {
            let is_blocked = matches!(advice, Advice::ForceUnlock(_));
            assert!(
                !(is_blocked && has_ended_in_order),
                "an ended job blocks the next"
            );
            advice = self.follow(advice);
        }
        assert_eq!(advice, Advice::Nothing, "the advice leads nowhere");
        self.check_end();
    }

    /// Goes on with a fresh checkout. The recovery file comes along, or is lost with its runner.
    fn change_machine(&mut self, advice: &mut Advice) {
        self.machine += 1;
        self.lines.push("another machine".to_owned());
        if matches!(advice, Advice::Recover(_)) && self.dice.one_in(3) {
            self.lose_files();
            *advice = Advice::Repeat;
        }
    }

    fn lose_files(&mut self) {
        self.lines.push("the checkout is lost".to_owned());
        self.may_have_lost_result = true;
        self.checkout = TempDir::new().unwrap();
        self.checkout.path().clone_into(&mut self.world.root);
    }

    /// Takes one step, and returns the next.
    fn follow(&mut self, advice: Advice) -> Advice {
        match advice {
            Advice::Nothing => Advice::Nothing,
            // A script reads no messages.
            Advice::Recover(_) if self.processes == 1 && self.dice.one_in(2) => self.run_job(&[]),
            Advice::Recover(name) => {
                self.recover(&name);
                Advice::Repeat
            }
            Advice::ForceUnlock(id) => {
                self.force_unlock(&id);
                Advice::Repeat
            }
            Advice::ApplyTheRest => {
                self.count("resumed");
                assert_eq!(self.run_job(&[]), Advice::Nothing, "the rest is refused");
                Advice::Nothing
            }
            Advice::PlanAgain => {
                self.count("planned again");
                self.saved = None;
                self.run_job(&[])
            }
            Advice::Repeat => self.run_job(&[]),
        }
    }

    fn new_process(&mut self, life: &Arc<Life>) -> Locker {
        self.processes += 1;
        let process = Arc::new(Process {
            machine: self.machine,
            number: self.processes,
        });
        let holder = self.world.holder();
        self.world.locker_of(life, process, holder).unwrap()
    }

    /// Runs `pravo apply`, and returns what its messages advise.
    fn run_job(&mut self, troubles: &[(u64, Trouble)]) -> Advice {
        let life = Arc::new(Life::new(None));
        self.world.cloud.calls();
        let result = self.apply(&life, troubles);
        self.check_deeds();

        let (applied, error) = match result {
            Ok(applied) => (Some(applied.clone()), applied.error),
            Err(error) => (None, Some(error)),
        };
        if life.is_dead() {
            // Whatever a dead process has said or written since is not real.
            self.lose_files();
            return Advice::Repeat;
        }

        if let (
            Some(saved),
            Some(Applied {
                txn: Some(txn),
                done,
                ..
            }),
        ) = (&mut self.saved, &applied)
        {
            saved.mark(txn, done);
            *saved = through_a_file(saved);
        }
        let advice = error.map_or(Advice::Nothing, |error| {
            self.lines.push(error.to_string());
            self.advice_of(&error, applied.as_ref())
        });
        self.lines.push(format!("-> {advice:?}"));
        advice
    }

    /// Starts as the engine does, and applies the saved plan or a new one.
    fn apply(
        &mut self,
        life: &Arc<Life>,
        troubles: &[(u64, Trouble)],
    ) -> Result<Applied, RunError> {
        let locker = self.new_process(life);
        let mut loaded = World::load(&locker, StateParts::Records)?;
        let files = recovery::Files {
            root: self.checkout.path(),
            spelling: &Spelling::default(),
            unseal: &Ok,
        };
        files.check(&locker, &loaded)?;

        let part = self.saved.as_ref().map(SavedPlanData::rest);
        if let Some(part) = &part {
            moves::as_planned(&mut loaded.records, &part.plan.carried);
        }
        let retry_budget = RetryBudget::default();
        let findings = Findings {
            deciding_values: part.as_ref().map(|it| it.plan.deciding_values.clone()),
            ..Findings::default()
        };
        let options = Options {
            retry_budget: retry_budget.clone(),
            ..self.world.options(false)
        };
        let running = self.world.start_as(
            &self.sketch,
            Arc::clone(life),
            locker,
            options,
            findings,
            loaded,
        )?;
        let session = Arc::new(running.session);

        let (plan, later) = match part {
            Some(part) => (part.plan, Some(part.later)),
            None => (session.plan()?, None),
        };
        self.warnings.extend(plan.warnings.clone());

        trouble::arrange(troubles, &self.world, life, &session, &retry_budget);
        let options = ApplyOptions {
            later,
            ..ApplyOptions::default()
        };
        session.apply_under(options, plan)
    }

    /// Reads the advice from the data of an error, and not from its text.
    fn advice_of(&self, error: &RunError, applied: Option<&Applied>) -> Advice {
        let helps = error.diagnostics.iter().flat_map(|it| it.help());
        for command in helps.filter_map(|it| it.command.as_deref()) {
            if let Some(name) = command.strip_prefix("state recover ") {
                return Advice::Recover(name.to_owned());
            }
            if let Some(id) = command.strip_prefix("force-unlock ") {
                return Advice::ForceUnlock(id.to_owned());
            }
        }

        match (applied, &self.saved) {
            _ if error.error_kind == ErrorKind::Stale => Advice::PlanAgain,
            (Some(applied), Some(saved)) if saved.remaining() > 0 => {
                if applied.outdates_plan {
                    Advice::PlanAgain
                } else {
                    Advice::ApplyTheRest
                }
            }
            _ => Advice::Repeat,
        }
    }

    fn recover(&mut self, name: &str) {
        self.count("recovered");
        let locker = self.new_process(&Arc::new(Life::new(None)));
        let bytes = fs::read(self.checkout.path().join(name)).unwrap();
        let recovery = Recovery::parse(&bytes).unwrap();

        block_on(locker.end_locks_of(&recovery.txn))
            .unwrap()
            .unwrap();
        let results = block_on(locker.recover(&recovery)).unwrap().unwrap();
        self.lines.push(format!("state recover: {results:?}"));
        assert!(
            !results
                .iter()
                .any(|it| matches!(it.1, PutBack::Moved { .. }))
        );
        Recovery::note_as_recovered(self.checkout.path(), &bytes).unwrap();
    }

    fn force_unlock(&mut self, id: &str) {
        self.count("unlocked");
        let locker = self.new_process(&Arc::new(Life::new(None)));
        let mut locks = block_on(locker.state().locks()).unwrap().unwrap();
        locks.retain(|it| it.id() == id);
        assert!(!locks.is_empty(), "no lock has the ID {id}");

        for lock in locks {
            let outcome = block_on(locker.unlock(&lock.addr, true)).unwrap().unwrap();
            if matches!(outcome, UnlockOutcome::Released(it) if it.is_create_in_doubt) {
                self.warnings
                    .push(lock.cut_off_create(&Spelling::default()));
            }
        }
    }

    /// Fails if the saved plan has made a call that it does not show.
    fn check_deeds(&mut self) {
        let deeds = deeds(&self.world);
        self.lines.push(format!("apply: {deeds:?}"));
        for deed in deeds.iter().filter(|_| self.saved.is_some()) {
            let (verb, name) = deed.split_once(' ').unwrap();
            let is_shown = |address| self.reviewed.contains(&format!("{verb} {address}"));
            assert!(
                addresses_of(name).into_iter().any(is_shown),
                "{deed} was not reviewed"
            );
        }
    }

    /// Checks that the estate gets finished, and that every object without a record was warned of.
    fn check_end(&mut self) {
        self.saved = None;
        self.world.clock.advance(601);
        for _ in 0..2 {
            assert_eq!(self.run_job(&[]), Advice::Nothing);
        }
        let plan = self.world.plan(&self.sketch).unwrap();
        assert!(plan.is_empty(), "{:?}", super::super::actions(&plan));
        assert_eq!(self.world.locks(), Vec::<String>::new());

        let records = self.world.records();
        let recorded = BTreeSet::from_iter(records.values().filter_map(|it| it.attributes.id()));
        let things = self.world.cloud.lock().things.clone();
        for (_, thing) in things.iter().filter(|(id, _)| !recorded.contains(*id)) {
            let name = thing.get("name").and_then(Data::as_str).unwrap();
            assert!(self.may_have_lost_result, "{name} was created twice");

            let is_warned_of = |address| {
                let start = format!("{address}: an apply (txn ");
                self.warnings.iter().any(|it| it.starts_with(&start))
            };
            assert!(
                addresses_of(name).into_iter().any(is_warned_of),
                "no warning of {name}"
            );
            self.count("warned");
        }
    }

    fn count(&mut self, what: &'static str) {
        *self.counts.entry(what).or_default() += 1;
    }
}

/// Prints the story if a check fails.
impl Drop for Story<'_> {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("{}", self.lines.join("\n"));
        }
    }
}

/// Returns the addresses at which the object with this name may be recorded.
fn addresses_of(name: &str) -> Vec<&str> {
    let pair = ADDRESSES.iter().find(|[first, _]| *first == name);
    pair.map_or_else(|| vec![name], |it| it.to_vec())
}

#[test]
fn the_advice_after_any_failure_can_be_followed_and_creates_nothing_twice() {
    let mut counts = Counts::new();
    for seed in 1..=pravo_trials::rounds(80, 400) {
        if let Some(mut story) = Story::new(seed.into(), &mut counts) {
            story.play();
        }
    }
    assert_eq!(counts.len(), 6, "{counts:?}");
}
