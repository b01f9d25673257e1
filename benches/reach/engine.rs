//! The engine alone: made-up estates in memory, a saved evaluation, and a provider that answers at
//! once.

mod estate;
mod provider;

use crate::Result;
use crate::chart::{Panel, Series, grouped};
use crate::common::together::succeeded;
use estate::{Estate, SHAPES, SOURCE};
use pravo_actors::{LoadedState, Options, PluginInfo, Session, SessionInputs};
use pravo_model::{ClockAndRng, Event, Holder, HostId, Time};
use pravo_plan::propagation::{DirtyReason, NodeOutcome, Propagation};
use pravo_store::{Locker, MemoryStore, State, SystemProcesses, block_on};
use std::process::Command;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The shape that the chart shows.
const DRAWN: &str = "layers";

/// Measures one estate if the arguments name a shape. Returns true if they do.
pub fn ran_one_shape() -> bool {
    let words = Vec::from_iter(std::env::args().skip(1));
    let Some((name, shape)) = SHAPES
        .iter()
        .find(|(name, _)| words.first().is_some_and(|it| it == name))
    else {
        return false;
    };
    measure(name, &Estate::new(words[1].parse().unwrap(), *shape));
    true
}

/// Measures each shape at each size, in a process of its own for the peak of its memory.
pub fn run(sizes: &[usize]) -> Result<Vec<Panel>> {
    let mut series = Vec::new();
    for (colour, size) in sizes.iter().enumerate() {
        for (name, _) in SHAPES {
            let output = Command::new(std::env::current_exe()?)
                .args([name, &size.to_string()])
                .output()?;
            succeeded(&output)?;
            let table = String::from_utf8(output.stdout)?;
            print!("{table}");

            if name == DRAWN {
                series.push(Series {
                    name: format!("{} nodes", grouped(*size)),
                    colour,
                    is_peer: false,
                    points: table.lines().filter_map(point).collect(),
                });
            }
        }
    }

    Ok(vec![Panel {
        title: "The engine alone",
        x: "nodes that the change reaches",
        y: "seconds",
        series,
    }])
}

/// Reads the reach and the seconds from a row of the table.
fn point(row: &str) -> Option<(usize, f64)> {
    let mut cells = row.split_whitespace();
    Some((cells.next()?.parse().ok()?, cells.next()?.parse().ok()?))
}

fn measure(name: &str, estate: &Estate) {
    let size = estate.graph.len();
    println!(
        "\n{name} of {size} nodes; one message alone takes {:?}",
        one_message(estate)
    );
    println!("   reach    seconds  messages  messages/s bytes/node");

    // The first plan saves the evaluation.
    plan(estate, 0);
    for reach in (0..=size.ilog10()).map(|power| 10_usize.pow(power)) {
        let (took, messages) = plan(estate, reach);
        let seconds = took.as_secs_f64();
        let rate = messages as f64 / seconds;
        let bytes = peak().map_or_else(|| "-".to_owned(), |peak| (peak / size).to_string());
        println!("{reach:>8} {seconds:>10.5} {messages:>9} {rate:>11.0} {bytes:>10}");
    }
}

/// The time of one message in a pass over all nodes, without the work that it starts.
fn one_message(estate: &Estate) -> Duration {
    let tops = estate.sources(estate.graph.len());
    let sources: Vec<_> = tops.map(|place| (place, DirtyReason::Changed)).collect();
    let changed = NodeOutcome::Changed {
        attributes: vec!["id".to_owned()],
        uncertain: Vec::new(),
    };
    let started = Instant::now();
    let mut propagation = Propagation::of_nodes(&estate.graph);
    propagation.begin(&sources, &[]);
    while let Some((place, _)) = propagation.next_visit() {
        propagation.finish(place, &changed, |reader, names| {
            estate
                .declared
                .reads
                .any(reader, place, |name| names.iter().any(|one| one == name))
        });
    }
    started.elapsed().div_f64(propagation.edges_passed() as f64)
}

/// Plans a change that reaches so many nodes. Returns the time and the number of messages.
fn plan(estate: &Estate, reach: usize) -> (Duration, u64) {
    let (events, heard) = crossbeam_channel::unbounded();
    let installed = PluginInfo {
        version: estate::VERSION.to_owned(),
        schema: Arc::new(provider::schema()),
    };
    let replace = estate
        .sources(reach)
        .map(|place| estate.graph.address(place).clone());
    let session = Session::start(SessionInputs {
        specification: Box::new(estate.clone()),
        locker: locker(),
        loaded: LoadedState {
            records: estate.records(),
            rest: None,
            took: Duration::ZERO,
        },
        plugins: Arc::new(provider::Instant),
        installed: [(SOURCE.to_owned(), installed)].into(),
        clock: Arc::new(Still),
        root: std::env::temp_dir(),
        events,
        findings: Arc::default(),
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
        host: HostId::default(),
        pid: 0,
        pid_start: None,
        command: String::new(),
        actor: None,
        reason: None,
        commit: None,
        sequence: None,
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
