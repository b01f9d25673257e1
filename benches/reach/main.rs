//! What the reach of a change costs in the engine alone: made-up estates in memory, a saved
//! evaluation, and a provider that answers at once.
//!
//! `cargo bench --bench reach [-- SIZE…]` (1,000, 100,000 and 1,000,000 nodes without sizes).

#![allow(clippy::print_stdout, reason = "a bench prints its figures")]
#![allow(clippy::unwrap_used, reason = "a bench that cannot go on fails")]
#![allow(unreachable_pub, reason = "what benches share is theirs alone")]

mod estate;
#[path = "../common/process.rs"]
#[expect(dead_code, reason = "only the sizes are read with it")]
mod process;
mod provider;

use estate::{Estate, SHAPES, SOURCE};
use pravo_actors::{Installed, Job, Loaded, Options, Session};
use pravo_plan::propagation::{DirtyReason, Outcome, Propagation};
use pravo_state::{ClockAndRng, Event, Holder, Host, Time};
use pravo_store::{Locker, MemoryStore, State, SystemProcesses, block_on};
use std::process::Command;
use std::sync::Arc;
use std::time::{Duration, Instant};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() {
    let sizes = process::sizes(&[1000, 100_000, 1_000_000]);
    let named = |(name, _): &&(&str, _)| std::env::args().any(|word| word == *name);
    if let Some((name, shape)) = SHAPES.iter().find(named) {
        return measure(name, &Estate::new(sizes[0], *shape));
    }
    // Each estate gets a process of its own, for the peak of its memory.
    for size in sizes {
        for (name, _) in SHAPES {
            let mut command = Command::new(std::env::current_exe().unwrap());
            assert!(
                command
                    .arg(name)
                    .arg(size.to_string())
                    .status()
                    .unwrap()
                    .success()
            );
        }
    }
}

fn measure(name: &str, estate: &Estate) {
    let size = estate.graph.len();
    println!(
        "\n{name} of {size} nodes; one message alone takes {:?}",
        one_message(estate)
    );
    println!(
        "{:>8} {:>10} {:>9} {:>11} {:>10}",
        "reach", "plan", "messages", "messages/s", "bytes/node"
    );
    // The first plan saves the evaluation.
    plan(estate, 0);
    let mut reaches = vec![0, 1, 10, size / 100, size];
    reaches.dedup();
    for reach in reaches {
        let (took, messages) = plan(estate, reach);
        let rate = messages as f64 / took.as_secs_f64();
        let bytes = peak().map_or_else(|| "-".to_owned(), |peak| (peak / size).to_string());
        println!("{reach:>8} {took:>10.1?} {messages:>9} {rate:>11.0} {bytes:>10}");
    }
}

/// The time of one message in a pass over all nodes, without the work that it starts.
fn one_message(estate: &Estate) -> Duration {
    let tops = estate.sources(estate.graph.len());
    let sources: Vec<_> = tops.map(|place| (place, DirtyReason::Changed)).collect();
    let changed = Outcome::Changed {
        attributes: vec!["id".to_owned()],
        uncertain: Vec::new(),
    };
    let started = Instant::now();
    let mut propagation = Propagation::of_nodes(&estate.graph);
    propagation.begin(&sources, &[]);
    while let Some((place, _)) = propagation.next_visit() {
        propagation.finish(place, &changed, |reader, names| {
            estate
                .reads
                .any(reader, place, |name| names.iter().any(|one| one == name))
        });
    }
    started.elapsed().div_f64(propagation.edges_passed() as f64)
}

/// Plans a change that reaches so many nodes. Answers the time and the number of messages.
fn plan(estate: &Estate, reach: usize) -> (Duration, u64) {
    let (events, heard) = crossbeam_channel::unbounded();
    let installed = Installed {
        version: estate::VERSION.to_owned(),
        schema: Arc::new(provider::schema()),
    };
    let replace = estate
        .sources(reach)
        .map(|place| estate.graph.address(place).clone());
    let session = Session::start(Job {
        specification: Box::new(estate.clone()),
        locker: locker(),
        loaded: Loaded {
            records: estate.records(),
            rest: None,
            took: Duration::ZERO,
        },
        plugins: Arc::new(provider::Instant),
        installed: [(SOURCE.to_owned(), installed)].into(),
        clock: Arc::new(Still),
        root: std::env::temp_dir(),
        events,
        options: Options {
            replace: replace.collect(),
            ..Options::default()
        },
    });
    assert_eq!(session.unwrap().plan().unwrap().changes.len(), reach);
    let phase = |event| match event {
        Event::PhaseCompleted {
            name: "plan",
            took,
            counts,
        } => Some((took, counts[0].1)),
        _ => None,
    };
    heard.try_iter().find_map(phase).unwrap()
}

fn locker() -> Locker {
    let state = block_on(State::open_write(Arc::new(MemoryStore::new()), &Still));
    let holder = Holder {
        user: "bench".to_owned(),
        host: Host::default(),
        pid: 0,
        pid_start: None,
        command: String::new(),
        actor: None,
        reason: None,
        commit: None,
        plan: None,
    };
    Locker::new(
        state.unwrap().unwrap(),
        Arc::new(SystemProcesses::new()),
        Arc::new(Still),
        holder,
    )
}

/// A clock that stands.
struct Still;

impl ClockAndRng for Still {
    fn now(&self) -> Time {
        Time::EPOCH
    }

    fn random(&self) -> [u8; 16] {
        [0; 16]
    }
}

/// The most memory that this process has had so far, where the system tells it.
fn peak() -> Option<usize> {
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    let kibibytes = status.split("VmHWM:").nth(1)?.split_whitespace().next()?;
    Some(1024 * kibibytes.parse::<usize>().ok()?)
}
