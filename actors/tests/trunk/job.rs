//! One run of `pravo apply -auto-approve`, on a thread that takes only the steps that it is given.

use crate::testing::World;
use crate::testing::estate::Sketch;
use crate::testing::mortal::Life;
use crate::testing::turnstile::Turnstile;
use crate::{Ancestry, Applied, Options, Reading, Relation, RunError, Trunk, codes};
use pravo_state::transaction::Commit;
use pravo_state::{ClockAndRng, Holder, Host, Liveness};
use pravo_store::Processes;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::Duration;

/// Says how the jobs can tell which of two commits is newer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Order {
    /// Each has `-sequence`, and a shallow clone.
    Numbers,
    /// Each has all commits.
    Ancestry,
    Unknown,
}

impl Ancestry for Order {
    fn relations(&self, own: &str, others: &[&str]) -> Vec<Relation> {
        let relation = |other: &&str| match self {
            Self::Ancestry if *other < own => Relation::Older,
            Self::Ancestry => Relation::Newer,
            Self::Numbers | Self::Unknown => Relation::Unknown,
        };
        others.iter().map(relation).collect()
    }
}

/// The error of a job that does not exit with 0.
pub(super) type Ending = Result<(), String>;

/// The processes as one job sees them.
#[derive(Clone)]
struct Process {
    name: String,
    /// The names of the running jobs, which they all share.
    living: Arc<Mutex<BTreeSet<String>>>,
}

impl Processes for Process {
    fn host(&self) -> Host {
        Host::new(&self.name)
    }

    fn start_of(&self, _: u32) -> Option<String> {
        Some(self.name.clone())
    }

    fn liveness(&self, _: &Host, _: u32, start: Option<&str>) -> Liveness {
        if start.is_some_and(|name| self.living.lock().unwrap().contains(name)) {
            Liveness::Alive
        } else {
            Liveness::Gone
        }
    }
}

pub(super) struct Job {
    pub(super) commit: usize,
    process: Process,
    life: Arc<Life>,
    turnstile: Arc<Turnstile>,
    thread: Option<JoinHandle<Ending>>,
}

/// All that the thread of a job has.
struct Command {
    world: Arc<World>,
    sketch: Sketch,
    holder: Holder,
    options: Options,
    process: Process,
    life: Arc<Life>,
    turnstile: Arc<Turnstile>,
}

impl Job {
    pub(super) fn start(
        world: &Arc<World>,
        sketch: &Sketch,
        commit: usize,
        order: Order,
        may_wait: bool,
        others: &[Self],
    ) -> Self {
        let living = others.first().map(|it| Arc::clone(&it.process.living));
        let process = Process {
            name: format!("job {commit} at {}", world.clock.now().unix_ms()),
            living: living.unwrap_or_default(),
        };
        process.living.lock().unwrap().insert(process.name.clone());

        let holder = Holder {
            commit: Some(Commit {
                hash: format!("{commit:02}"),
                dirty: false,
            }),
            sequence: (order == Order::Numbers).then_some(commit as u64),
            ..world.holder()
        };
        let options = Options {
            lock_timeout: Duration::from_secs(if may_wait { 86_400 } else { 0 }),
            apply_follows: true,
            trunk: Some(Trunk {
                ancestry: Arc::new(order),
                is_unattended: true,
                allows_older: false,
            }),
            ..Options::default()
        };

        let turnstile = Arc::new(Turnstile::default());
        let life = Arc::new(Life::behind(Arc::clone(&turnstile)));
        let command = Command {
            world: Arc::clone(world),
            sketch: sketch.clone(),
            holder,
            options,
            process: process.clone(),
            life: Arc::clone(&life),
            turnstile: Arc::clone(&turnstile),
        };
        let thread = std::thread::spawn(move || command.run());
        turnstile.run(0);

        Self {
            commit,
            process,
            life,
            turnstile,
            thread: Some(thread),
        }
    }

    /// Lets it take some steps. Returns true if it has ended.
    pub(super) fn run(&self, steps: u64) -> bool {
        self.turnstile.run(steps)
    }

    /// Ends it where it is, and returns true.
    pub(super) fn kill(&self) -> bool {
        self.life.kill();
        self.turnstile.run(u64::MAX)
    }

    pub(super) fn ending(mut self) -> Ending {
        let ending = self.thread.take().unwrap().join().unwrap();
        if self.life.is_dead() {
            return Err("killed".to_owned());
        }
        ending
    }
}

impl Drop for Job {
    fn drop(&mut self) {
        self.kill();
        self.process
            .living
            .lock()
            .unwrap()
            .remove(&self.process.name);
    }
}

impl Command {
    /// Plans and applies as often as the engine would.
    fn run(mut self) -> Ending {
        let may_wait = !self.options.lock_timeout.is_zero();
        loop {
            let error = match self.plan_and_apply() {
                Ok(Applied {
                    error: Some(error), ..
                })
                | Err(error) => error,
                Ok(applied) if applied.plans_again => {
                    Arc::make_mut(&mut self.options.done).extend(applied.done);
                    continue;
                }
                Ok(_) => return Ok(()),
            };

            match error.diagnostics[0].code() {
                Some(codes::SUPERSEDED) => return Ok(()),
                Some(codes::STALE_PLAN | codes::LOCKED) if may_wait => {}
                _ => return Err(error.diagnostics[0].summary.clone()),
            }
        }
    }

    fn plan_and_apply(&self) -> Result<Applied, RunError> {
        let (world, life) = (&self.world, Arc::clone(&self.life));
        let locker = world.locker_of(&life, Arc::new(self.process.clone()), self.holder.clone())?;
        let reading = Reading::for_plan(&self.options, &self.holder);

        let running = world.start_as(&self.sketch, life, locker, self.options.clone(), reading)?;
        running.session.apply(running.session.plan()?)
    }
}

impl Drop for Command {
    fn drop(&mut self) {
        self.turnstile.leave();
    }
}
