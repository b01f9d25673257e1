//! A simulation of the jobs of a trunk: each commit has one, and they overlap, come late, fail, are
//! killed and are run again. The seed decides which job takes the next steps.
//! `PROPTEST_CASES` says how many histories each test has.

mod commits;
mod job;

use crate::testing::World;
use crate::testing::cloud::Mishap;
use crate::testing::estate::Sketch;
use crate::writes::Writes;
use commits::{Dice, NODES};
use job::{Ending, Job, Order};
use pravo_plan::Refresh;
use proptest::prelude::*;
use std::collections::BTreeMap;
use std::sync::Arc;

const COMMITS: usize = 6;

/// The maximum number of jobs that run at the same time.
const RUNNERS: usize = 4;

/// More turns than any history needs whose jobs all come to an end.
const MOST_TURNS: usize = 5000;

/// A way in which a history breaks the promise.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Fault {
    /// The newest job has succeeded, but a plan of its commit is not empty.
    LostCommit,
    /// A job has changed an object after that of a newer commit did.
    UndoneCommit,
    NeverEnds,
}

struct History {
    world: Arc<World>,
    dice: Dice,
    order: Order,
    commits: Vec<Sketch>,
    /// The commits whose jobs are still to start.
    waiting: Vec<usize>,
    running: Vec<Job>,
    /// The newest commit whose job has started, and true once that has succeeded.
    newest: (usize, bool),
    /// The newest commit whose job has changed each object.
    changed_by: BTreeMap<String, usize>,
    lines: Vec<String>,
}

impl History {
    fn new(seed: u64, order: Order) -> Self {
        let mut dice = Dice::new(seed);
        let commits = commits::random(&mut dice, COMMITS + 1);
        let lines = Vec::from_iter(
            commits
                .iter()
                .zip(0..)
                .map(|(it, n)| format!("commit {n}: {it}")),
        );
        let commits = Vec::from_iter(commits.iter().map(commits::Text::sketch));

        let world = World::new();
        world.apply(&commits[0]).unwrap();
        world.cloud.calls();
        Self {
            world: Arc::new(world),
            dice,
            order,
            commits,
            waiting: Vec::from_iter(1..=COMMITS),
            running: Vec::new(),
            newest: (0, true),
            changed_by: BTreeMap::new(),
            lines,
        }
    }

    fn run(&mut self) -> Result<(), Fault> {
        for _ in 0..MOST_TURNS {
            let may_start = !self.waiting.is_empty() && self.running.len() < RUNNERS;
            if self.running.is_empty() {
                self.check_newest()?;
                if !may_start {
                    return Ok(());
                }
            }

            if may_start && (self.running.is_empty() || self.dice.one_in(5)) {
                self.start_job();
            } else {
                self.take_turn()?;
            }
        }
        Err(Fault::NeverEnds)
    }

    fn start_job(&mut self) {
        let is_out_of_turn = self.dice.one_in(3);
        let choices = if is_out_of_turn {
            self.waiting.len()
        } else {
            1
        };
        let commit = self.waiting.remove(self.dice.below(choices));
        if commit > self.newest.0 {
            self.newest = (commit, false);
        }

        let may_wait = !self.dice.one_in(6);
        self.lines
            .push(format!("job {commit} starts; it may wait: {may_wait}"));
        let job = Job::start(
            &self.world,
            &self.commits[commit],
            commit,
            self.order,
            may_wait,
            &self.running,
        );
        self.running.push(job);
    }

    /// Lets one job take some steps, in which its provider may fail, or kills it.
    fn take_turn(&mut self) -> Result<(), Fault> {
        let index = self.dice.below(self.running.len());
        let job = &self.running[index];
        let commit = job.commit;

        if self.dice.one_in(15) {
            let mishap = [Mishap::Refused, Mishap::HalfDone, Mishap::TimesOut][self.dice.below(3)];
            let name = format!("n{}", self.dice.below(NODES));
            self.world.cloud.mishap(&name, mishap);
        }
        let has_ended = if self.dice.one_in(80) {
            job.kill()
        } else {
            job.run(1 + self.dice.below(12) as u64)
        };
        self.world.cloud.heal();

        self.check_calls(commit)?;
        if has_ended {
            let ending = self.running.remove(index).ending();
            self.note_ending(commit, &ending);
        }
        Ok(())
    }

    fn note_ending(&mut self, commit: usize, ending: &Ending) {
        self.lines.push(format!("job {commit} ends: {ending:?}"));
        if commit == self.newest.0 && ending.is_ok() {
            self.newest.1 = true;
        }

        // The newest job is run until it succeeds, and any other now and then.
        if commit == COMMITS && ending.is_err() || self.dice.one_in(5) {
            self.waiting.push(commit);
        }
    }

    fn check_calls(&mut self, commit: usize) -> Result<(), Fault> {
        for call in self.world.cloud.calls() {
            let Some(("create" | "update" | "delete", name)) = call.split_once(' ') else {
                continue;
            };
            self.lines.push(format!("job {commit}: {call}"));
            if self.changed_by.insert(name.to_owned(), commit) > Some(commit) {
                return Err(Fault::UndoneCommit);
            }
        }
        Ok(())
    }

    /// Plans the newest commit if its job has succeeded. That plan writes nothing.
    fn check_newest(&mut self) -> Result<(), Fault> {
        let (commit, true) = self.newest else {
            return Ok(());
        };

        let world = Arc::get_mut(&mut self.world).expect("no job runs");
        (world.writes, world.refresh) = (Writes::Nothing, Refresh::All);
        let plan = world.plan(&self.commits[commit]).unwrap();
        world.cloud.calls();
        if !plan.has_changes() {
            return Ok(());
        }

        let (actions, outputs) = (super::actions(&plan), plan.outputs.keys());
        self.lines.push(format!(
            "a plan of {commit} has {actions:?} and {outputs:?}"
        ));
        Err(Fault::LostCommit)
    }
}

fn assert_no_fault(seed: u64, order: Order) {
    let mut history = History::new(seed, order);
    if let Err(fault) = history.run() {
        panic!(
            "{fault:?} with the seed {seed}:\n{}",
            history.lines.join("\n")
        );
    }
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 40,
        max_shrink_iters: 0,
        rng_seed: prop::test_runner::RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn jobs_with_numbers_end_at_the_newest_commit(seed: u64) {
        assert_no_fault(seed, Order::Numbers);
    }

    #[test]
    fn jobs_with_the_whole_history_end_at_the_newest_commit(seed: u64) {
        assert_no_fault(seed, Order::Ancestry);
    }
}

#[test]
fn jobs_that_know_no_order_lose_and_undo_commits() {
    let mut faults = (1..=200).filter_map(|seed| History::new(seed, Order::Unknown).run().err());
    assert!(faults.any(|it| it == Fault::UndoneCommit));
    assert!(faults.any(|it| it == Fault::LostCommit));
}
