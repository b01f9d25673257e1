//! One run of `pravo apply -auto-approve`, on a thread that takes only the steps that it is given.

use crate::testing::cloud;
use crate::testing::estate::Sketch;
use crate::testing::mortal::Life;
use crate::testing::turnstile::Turnstile;
use crate::testing::{SOURCE, World};
use crate::{
    Applied, CommitContent, ErrorKind, HistoryGap, LoadedState, Options, PluginInfo, Replay,
    RunError, Session, SkippedEffects, StateParts, codes,
};
use crate::{Findings, RunPurpose};
use pravo_model::transaction::Commit;
use pravo_model::{ClockAndRng, Holder, HostId, ProcessStatus};
use pravo_store::Processes;
use pravo_team::{Ancestry, CommitHeader, CommitRelation, CommitRole, TrunkOptions};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, Weak};
use std::thread::JoinHandle;
use std::time::Duration;

/// Says how the jobs can tell which of two commits is newer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Order {
    /// Each has `-sequence`, and the commits up to its own.
    Numbers,
    /// Each has all commits.
    Ancestry,
    Unknown,
}

impl Ancestry for Order {
    fn relations(&self, own: &str, others: &[&str]) -> Vec<CommitRelation> {
        let relation = |other: &&str| match self {
            Self::Numbers | Self::Ancestry if *other < own => CommitRelation::Older,
            Self::Ancestry => CommitRelation::Newer,
            Self::Numbers | Self::Unknown => CommitRelation::Unknown,
        };
        others.iter().map(relation).collect()
    }

    fn header(&self, own: &str) -> CommitHeader {
        let parent = own.parse::<usize>().unwrap().checked_sub(1);
        CommitHeader {
            parents: Vec::from_iter(parent.map(hash_of)),
            time: None,
        }
    }
}

fn hash_of(commit: usize) -> String {
    format!("{commit:02}")
}

/// The clone and the flags of one job.
#[derive(Clone, Debug)]
pub(super) struct Setup {
    pub(super) order: Order,
    pub(super) may_wait: bool,
    /// The commits that the job lacks, or can't evaluate.
    pub(super) unread: BTreeSet<usize>,
    pub(super) allows_skipped: bool,
    /// The number of the job, unless it is that of its commit.
    pub(super) number: Option<u64>,
}

impl Setup {
    pub(super) fn new(order: Order) -> Self {
        Self {
            order,
            may_wait: false,
            unread: BTreeSet::new(),
            allows_skipped: false,
            number: None,
        }
    }
}

/// The end of a job, with its error.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Ending {
    Succeeded,
    /// The job has failed, and may succeed if it is run again.
    Failed(String),
    /// The job was refused, because a commit that it skips has to be applied first.
    Refused(String),
}

/// The processes as one job sees them.
#[derive(Clone)]
struct Process {
    name: String,
    /// The names of the running jobs, which they all share.
    living: Arc<Mutex<BTreeSet<String>>>,
}

impl Processes for Process {
    fn host(&self) -> HostId {
        HostId::new(&self.name)
    }

    fn start_of(&self, _: u32) -> Option<String> {
        Some(self.name.clone())
    }

    fn process_status(&self, _: &HostId, _: u32, start: Option<&str>) -> ProcessStatus {
        if start.is_some_and(|name| self.living.lock().unwrap().contains(name)) {
            ProcessStatus::Alive
        } else {
            ProcessStatus::Gone
        }
    }
}

pub(super) struct Job {
    pub(super) commit: usize,
    process: Process,
    life: Arc<Life>,
    turnstile: Arc<Turnstile>,
    session: Arc<Mutex<Weak<Session>>>,
    is_warned: Arc<AtomicBool>,
    thread: Option<JoinHandle<Ending>>,
}

/// All that the thread of a job has.
struct Command {
    world: Arc<World>,
    /// The texts of all commits up to its own.
    commits: Vec<Sketch>,
    unread: BTreeSet<usize>,
    holder: Holder,
    options: Options,
    /// The session while it applies.
    session: Arc<Mutex<Weak<Session>>>,
    is_warned: Arc<AtomicBool>,
    process: Process,
    life: Arc<Life>,
    turnstile: Arc<Turnstile>,
}

impl Job {
    pub(super) fn start(
        world: &Arc<World>,
        commits: &[Sketch],
        commit: usize,
        setup: Setup,
        others: &[Self],
    ) -> Self {
        let Setup {
            order,
            may_wait,
            unread,
            allows_skipped,
            number,
        } = setup;
        let living = others.first().map(|it| Arc::clone(&it.process.living));
        let process = Process {
            name: format!("job {commit} at {}", world.clock.now().unix_ms()),
            living: living.unwrap_or_default(),
        };
        process.living.lock().unwrap().insert(process.name.clone());

        let holder = Holder {
            commit: Some(Commit {
                hash: hash_of(commit),
                dirty: false,
            }),
            sequence: (order == Order::Numbers).then_some(number.unwrap_or(commit as u64)),
            ..world.holder()
        };
        let options = Options {
            lock_timeout: Duration::from_secs(if may_wait { 86_400 } else { 0 }),
            purpose: RunPurpose::Apply,
            trunk: Some(TrunkOptions {
                ancestry: Arc::new(order),
                is_unattended: true,
                allows_older: false,
                allows_skipped,
                replaces: false,
                first_plan: Arc::default(),
            }),
            ..Options::default()
        };

        let turnstile = Arc::new(Turnstile::default());
        let life = Arc::new(Life::behind(Arc::clone(&turnstile)));
        let session = Arc::default();
        let is_warned = Arc::default();
        let command = Command {
            is_warned: Arc::clone(&is_warned),
            session: Arc::clone(&session),
            world: Arc::clone(world),
            commits: commits[..=commit].to_vec(),
            unread,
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
            session,
            is_warned,
            thread: Some(thread),
        }
    }

    /// Lets it take some steps. Returns true if it has ended.
    pub(super) fn run(&self, steps: u64) -> bool {
        self.turnstile.run(steps)
    }

    /// Returns true once one of its plans has warned of a skipped commit.
    pub(super) fn is_warned(&self) -> bool {
        self.is_warned.load(Ordering::Relaxed)
    }

    /// Interrupts it, if it has begun to apply.
    pub(super) fn cancel(&self) {
        if let Some(session) = self.session.lock().unwrap().upgrade() {
            session.interrupt();
        }
    }

    /// Ends it where it is, and returns true.
    pub(super) fn kill(&self) -> bool {
        self.life.kill();
        self.turnstile.run(u64::MAX)
    }

    pub(super) fn ending(mut self) -> Ending {
        let ending = self.thread.take().unwrap().join().unwrap();
        if self.life.is_dead() {
            return Ending::Failed("killed".to_owned());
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
                    Arc::make_mut(&mut self.options.earlier).add(&[], &applied);
                    continue;
                }
                Ok(_) => return Ending::Succeeded,
            };

            let summary = error.diagnostics[0].summary.clone();
            match error.diagnostics[0].code() {
                Some(codes::SUPERSEDED) => return Ending::Succeeded,
                Some(codes::STALE_PLAN | codes::LOCKED) if may_wait => {}
                Some(codes::SKIPPED_COMMIT) => return Ending::Refused(summary),
                _ if error.error_kind == ErrorKind::Specification => {
                    return Ending::Refused(summary);
                }
                _ => return Ending::Failed(summary),
            }
        }
    }

    fn plan_and_apply(&self) -> Result<Applied, RunError> {
        let (world, life) = (&self.world, Arc::clone(&self.life));
        let locker = world.locker_of(&life, Arc::new(self.process.clone()), self.holder.clone())?;
        let state_parts = StateParts::for_plan(&self.options, &self.holder);

        let loaded = World::load(&locker, state_parts)?;
        let findings = Findings {
            skipped: self.skipped(&loaded).map(Arc::new),
            ..Findings::default()
        };

        let own = self.commits.last().unwrap();
        let running = world.start_as(own, life, locker, self.options.clone(), findings, loaded)?;
        let plan = running.session.plan()?;
        if plan
            .warnings
            .iter()
            .any(|it| it.starts_with("the skipped commit"))
        {
            self.is_warned.store(true, Ordering::Relaxed);
        }

        let session = Arc::new(running.session);
        *self.session.lock().unwrap() = Arc::downgrade(&session);
        let applied = session.apply(plan);
        *self.session.lock().unwrap() = Weak::new();
        applied
    }

    /// Replays the commits since the last finished job.
    fn skipped(&self, loaded: &LoadedState) -> Option<SkippedEffects> {
        let trunk = self.options.trunk.as_ref()?;
        let commit_range = trunk.commit_range(&self.holder, loaded.newest()?)?;
        let finished = &commit_range.finished;
        let own = self.commits.len() - 1;

        let first = finished.commit.as_deref()?.parse::<usize>().unwrap();

        let read = |replay: &Replay<'_>, commit: usize, parents: &[String]| {
            let mut sketch = self.commits[commit].clone();
            sketch.conventions = self.world.conventions;
            sketch.declare();
            let plugin = PluginInfo {
                version: self.world.version.into(),
                schema: cloud::schema().into(),
            };
            let installed = BTreeMap::from([(SOURCE.to_owned(), plugin)]);
            replay.read(parents, Box::new(sketch), installed).unwrap()
        };

        let mut replay = Replay::new(loaded, finished.commit.as_deref());
        let mut parents = Vec::new();
        let hashes = Vec::from_iter((first..own).map(hash_of));
        let roles = commit_range.roles(&Vec::from_iter(hashes.iter().map(String::as_str)));

        let mut last = None;
        for (commit, role) in (first..own).zip(roles) {
            let content = match (last.take(), role) {
                (Some(before), CommitRole::Ignored) => before,
                _ if self.unread.contains(&commit) && role != CommitRole::Attempted => {
                    Rc::new(CommitContent::Unread(
                        HistoryGap::of_commit(&hash_of(commit), &[], false).into(),
                    ))
                }
                _ => {
                    let mut text = read(&replay, commit, &parents);
                    text.has_run = role != CommitRole::Skipped;
                    Rc::new(CommitContent::Text(text.into()))
                }
            };
            replay.add(&hash_of(commit), &parents, Rc::clone(last.insert(content)));
            parents = vec![hash_of(commit)];
        }

        let text = read(&replay, own, &parents);
        Some(replay.finish(Some(&hash_of(own)), &parents, &text))
    }
}

impl Drop for Command {
    fn drop(&mut self) {
        self.turnstile.leave();
    }
}
