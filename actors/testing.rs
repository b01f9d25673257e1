//! Fakes for tests: a specification, a cloud behind a scripted plugin, an in-memory state, and a
//! switch that kills the process at a chosen step.

pub(crate) mod cloud;
pub(crate) mod dice;
pub(crate) mod estate;
pub(crate) mod mortal;
pub(crate) mod turnstile;

use crate::options::RunGoal;
use crate::plugin::Plugins;
use crate::{
    Applied, ApplyOptions, LoadedState, Options, PluginInfo, RunError, Session, SessionInputs,
    StateParts, WritePolicy,
};
use crate::{Findings, RunPurpose};
use cloud::{Cloud, CloudPlugins};
use crossbeam_channel::{Receiver, unbounded};
use estate::Sketch;
use mortal::{Life, Mortal};
use pravo_model::{ClockAndRng, Event, Holder, HostId, Time};
use pravo_plan::saved::PlanPart;
use pravo_plan::{Plan, Refresh};
use pravo_spec::Conventions;
use pravo_store::{Locker, MemoryStore, Processes, State, block_on, moves};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

/// The source of the fake provider. It is that of AWS, so that `known_types` has rows for it.
pub(crate) const SOURCE: &str = "registry.opentofu.org/hashicorp/aws";

/// A clock that stands unless it is moved, and countable randomness.
pub(crate) struct Clock {
    now: AtomicU64,
    random: AtomicU64,
}

impl Clock {
    fn new() -> Self {
        Self {
            now: AtomicU64::new(1_700_000_000_000),
            random: AtomicU64::new(1),
        }
    }

    pub(crate) fn advance(&self, seconds: u64) {
        self.now.fetch_add(seconds * 1000, Ordering::Relaxed);
    }
}

impl ClockAndRng for Clock {
    fn now(&self) -> Time {
        let now = self.now.fetch_add(1, Ordering::Relaxed);
        Time::from_unix_ms(i64::try_from(now).unwrap()).unwrap()
    }

    fn random(&self) -> [u8; 16] {
        let number = self.random.fetch_add(1, Ordering::Relaxed);
        let mut bytes = [0; 16];
        // The first ten bytes become the tail of a transaction's name.
        bytes[..8].copy_from_slice(&number.to_be_bytes());
        bytes
    }
}

/// Processes of which only the one of the present session lives.
struct Present(String);

impl Processes for Present {
    fn host(&self) -> HostId {
        HostId::new("here")
    }

    fn start_of(&self, _: u32) -> Option<String> {
        Some(self.0.clone())
    }
}

/// The things that outlive a process: the cloud, the state and the clock.
pub(crate) struct World {
    pub(crate) cloud: Arc<Cloud>,
    pub(crate) objects: Arc<MemoryStore>,
    pub(crate) clock: Arc<Clock>,
    sessions: AtomicU64,
    /// The rules of every specification that runs here.
    pub(crate) conventions: Conventions,
    pub(crate) parallelism: usize,
    /// The lock timeout of an apply.
    pub(crate) timeout: std::time::Duration,
    pub(crate) actor: Option<String>,
    pub(crate) refresh: Refresh,
    pub(crate) drift: bool,
    pub(crate) full: bool,
    /// The version of the plugin.
    pub(crate) version: &'static str,
    pub(crate) writes: WritePolicy,
    pub(crate) replace: Vec<pravo_model::Address>,
    /// The prefix of the keys that the state refuses to write.
    pub(crate) refuses: Option<String>,
    /// The root, where a recovery file goes.
    pub(crate) root: PathBuf,
}

/// A session and its events.
pub(crate) struct Running {
    pub(crate) session: Session,
    pub(crate) events: Receiver<Event>,
    pub(crate) life: Arc<Life>,
}

impl World {
    pub(crate) fn new() -> Self {
        Self {
            cloud: Arc::new(Cloud::default()),
            objects: Arc::new(MemoryStore::new()),
            clock: Arc::new(Clock::new()),
            sessions: AtomicU64::new(1),
            conventions: Conventions::CUE,
            parallelism: 10,
            timeout: std::time::Duration::ZERO,
            actor: None,
            refresh: Refresh::default(),
            drift: false,
            full: false,
            version: "1.0.0",
            writes: WritePolicy::All,
            replace: Vec::new(),
            refuses: None,
            root: std::env::temp_dir(),
        }
    }

    /// Returns a world with the conventions that a seed draws. Half of all seeds give a folder's.
    pub(crate) fn drawn(seed: u64) -> Self {
        let conventions = match seed % 4 {
            0 => Conventions::CUE,
            2 => Conventions::CUE_WITH_CALLS,
            _ => Conventions::FOLDER,
        };
        Self {
            conventions,
            ..Self::new()
        }
    }

    /// A process that works on a specification and dies at a step, if one is given.
    pub(crate) fn start(&self, sketch: &Sketch, dies_at: Option<u64>) -> Result<Running, RunError> {
        self.start_with(sketch, dies_at, false)
    }

    pub(crate) fn start_with(
        &self,
        sketch: &Sketch,
        dies_at: Option<u64>,
        destroy: bool,
    ) -> Result<Running, RunError> {
        self.start_under(sketch, dies_at, self.options(destroy))
    }

    pub(crate) fn start_under(
        &self,
        sketch: &Sketch,
        dies_at: Option<u64>,
        options: Options,
    ) -> Result<Running, RunError> {
        let life = Arc::new(Life::new(dies_at));
        let locker = self.locker(&life)?;
        let loaded = Self::load(&locker, StateParts::Records)?;
        let findings = Findings {
            write_policy: if options.purpose == RunPurpose::Inspect {
                WritePolicy::Reads
            } else {
                self.writes
            },
            ..Findings::default()
        };
        self.start_as(sketch, life, locker, options, findings, loaded)
    }

    pub(crate) fn options(&self, destroy: bool) -> Options {
        Options {
            parallelism: self.parallelism,
            lock_timeout: self.timeout,
            goal: match (destroy, self.drift) {
                (true, _) => RunGoal::Destroy,
                (false, true) => RunGoal::Drift,
                (false, false) => RunGoal::Match,
            },
            refresh: if self.drift {
                Refresh::All
            } else {
                self.refresh
            },
            full: self.full,
            replace: self.replace.clone(),
            explain: true,
            purpose: RunPurpose::Any,
            ..Options::default()
        }
    }

    /// Applies a part of a saved plan in a process of its own, which starts as the engine's does.
    pub(crate) fn apply_saved(&self, sketch: &Sketch, part: PlanPart) -> Result<Applied, RunError> {
        let life = Arc::new(Life::new(None));
        let locker = self.locker(&life)?;
        let mut loaded = Self::load(&locker, StateParts::Records)?;
        moves::as_planned(&mut loaded.records, &part.plan.carried);

        let findings = Findings {
            deciding_values: Some(part.plan.deciding_values.clone()),
            ..Findings::default()
        };
        let running = self.start_as(sketch, life, locker, self.options(false), findings, loaded)?;
        let of_apply = ApplyOptions {
            later: Some(part.later),
            ..ApplyOptions::default()
        };
        running.session.apply_under(of_apply, part.plan)
    }

    /// Reads the state, and finishes the moves of a process that was killed.
    pub(crate) fn load(locker: &Locker, state_parts: StateParts) -> Result<LoadedState, RunError> {
        let mut loaded = block_on(LoadedState::read(locker, state_parts)).unwrap()?;
        if moves::unfinished(&loaded.records).next().is_some() {
            block_on(loaded.finish_moves(
                locker,
                state_parts,
                WritePolicy::All,
                &Default::default(),
            ))
            .unwrap()?;
        }
        Ok(loaded)
    }

    /// Starts a session in a process that has this locker.
    pub(crate) fn start_as(
        &self,
        sketch: &Sketch,
        life: Arc<Life>,
        locker: Locker,
        options: Options,
        findings: Findings,
        loaded: LoadedState,
    ) -> Result<Running, RunError> {
        let clock: Arc<dyn ClockAndRng> = Arc::clone(&self.clock) as Arc<dyn ClockAndRng>;
        let (events, heard) = unbounded();
        let plugins: Arc<dyn Plugins> = Arc::new(CloudPlugins::new(
            Arc::clone(&self.cloud),
            Arc::clone(&life),
            Arc::clone(&self.objects),
        ));
        let schema = Arc::new(cloud::schema());
        let installed = PluginInfo {
            version: self.version.into(),
            schema,
        };
        let mut sketch = sketch.clone();
        sketch.conventions = self.conventions;
        sketch.declare();
        let session = Session::start(SessionInputs {
            specification: Box::new(sketch),
            locker,
            loaded,
            plugins,
            installed: BTreeMap::from([(SOURCE.to_owned(), installed)]),
            clock,
            root: self.root.clone(),
            events,
            options,
            findings: Arc::new(findings),
        })?;
        Ok(Running {
            session,
            events: heard,
            life,
        })
    }

    /// The locks of a new process, to which all earlier ones have ended.
    pub(crate) fn locker(&self, life: &Arc<Life>) -> Result<Locker, RunError> {
        let number = self.sessions.fetch_add(1, Ordering::Relaxed);
        let processes = Arc::new(Present(format!("session {number}")));
        self.locker_of(life, processes, self.holder())
    }

    pub(crate) fn locker_of(
        &self,
        life: &Arc<Life>,
        processes: Arc<dyn Processes>,
        holder: Holder,
    ) -> Result<Locker, RunError> {
        let mortal = Arc::new(Mortal::new(
            Arc::clone(&self.objects),
            Arc::clone(life),
            self.refuses.clone(),
        ));
        let clock: Arc<dyn ClockAndRng> = Arc::clone(&self.clock) as Arc<dyn ClockAndRng>;
        let state = block_on(State::open_write(mortal, clock.as_ref())).unwrap()?;
        Ok(Locker::new(state, processes, clock, holder))
    }

    pub(crate) fn holder(&self) -> Holder {
        Holder {
            user: "tester".into(),
            host: HostId::default(),
            pid: 0,
            pid_start: None,
            command: "pravo apply".into(),
            actor: self.actor.clone(),
            reason: None,
            commit: None,
            sequence: None,
            plan: None,
        }
    }

    /// Plans in a process of its own.
    pub(crate) fn plan(&self, sketch: &Sketch) -> Result<Plan, RunError> {
        self.start(sketch, None)?.session.plan()
    }

    /// Plans and applies in a process of its own.
    pub(crate) fn apply(&self, sketch: &Sketch) -> Result<Applied, RunError> {
        let running = self.start(sketch, None)?;
        let plan = running.session.plan()?;
        running.session.apply(plan)
    }

    /// Plans and applies the destruction of everything.
    pub(crate) fn destroy(&self, sketch: &Sketch) -> Result<Applied, RunError> {
        let running = self.start_with(sketch, None, true)?;
        let plan = running.session.plan()?;
        running.session.apply(plan)
    }

    fn read(&self) -> State {
        let objects = Arc::clone(&self.objects);
        block_on(State::open_read(objects)).unwrap().unwrap()
    }

    pub(crate) fn records(&self) -> pravo_store::Records {
        block_on(self.read().records()).unwrap().unwrap()
    }

    pub(crate) fn outputs(&self) -> pravo_model::Outputs {
        block_on(self.read().outputs())
            .unwrap()
            .unwrap()
            .unwrap_or_default()
    }

    pub(crate) fn locks(&self) -> Vec<String> {
        let locks = block_on(self.read().locks()).unwrap().unwrap();
        locks.iter().map(|lock| lock.addr.to_string()).collect()
    }

    pub(crate) fn transactions(&self) -> Vec<pravo_model::Transaction> {
        block_on(self.read().transactions(100))
            .unwrap()
            .unwrap()
            .found
    }
}
