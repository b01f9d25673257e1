//! Draws stories that cross features, plays them with the real program, and judges each command.
//!
//! `PRAVO_SEEDS=FIRST-LAST` chooses the stories. `script.rs` says what a story is, and `judge.rs`
//! says what has to hold. `twins.rs` tells each story in both languages.

mod address;
mod cue;
mod draw;
mod evidence;
mod features;
mod hcl;
mod judge;
mod play;
mod refusals;
mod root;
mod script;
mod twins;
mod workplace;

use crate::support::judge::EXCLUSIONS;
use crate::support::world::chosen_seeds;
use play::Outcome;
use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::{Config, RngSeed, TestRunner};
use script::Story;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Mutex;
use std::time::{Duration, Instant};
use twins::play_both;

/// The number of stories without `PRAVO_SEEDS`.
const SEEDS: u64 = 70;

/// A story mostly waits for the programs that it starts.
const THREADS: usize = 4;

/// A run prints its progress after each so many stories.
const STORIES_PER_REPORT: usize = 20;

/// A failure is printed as it is once it has shrunk for this long.
const TIME_TO_SHRINK: Duration = Duration::from_secs(120);

fn drawn(seed: u64) -> impl ValueTree<Value = Story> {
    let mut runner = TestRunner::new(Config {
        rng_seed: RngSeed::Fixed(seed),
        ..Config::default()
    });
    draw::story(seed).new_tree(&mut runner).unwrap()
}

/// Returns the plainest story that was found to break the same invariant as that of a seed.
fn shrink(seed: u64, mut outcome: Outcome) -> (Story, Outcome) {
    let broken = |outcome: &Outcome| outcome.failure.as_ref().map(|it| it.invariant);
    let mut tree = drawn(seed);
    let mut story = tree.current();
    let started = Instant::now();

    let mut has_next = tree.simplify();
    while has_next && started.elapsed() < TIME_TO_SHRINK {
        let tried = play_both(&tree.current());
        has_next = if broken(&tried) == broken(&outcome) {
            (story, outcome) = (tree.current(), tried);
            tree.simplify()
        } else {
            tree.complicate()
        };
    }
    (story, outcome)
}

fn play_seed(seed: u64) -> Outcome {
    let outcome = std::panic::catch_unwind(|| play_both(&drawn(seed).current()));
    outcome.unwrap_or_else(|_| panic!("the story of seed {seed} can't be played"))
}

/// Plays the stories of some seeds. It prints each failure at once, and its progress now and then.
fn play_all(seeds: RangeInclusive<u64>) -> BTreeMap<u64, Outcome> {
    let started = Instant::now();
    let total = seeds.clone().count();
    let seeds = Mutex::new(seeds);
    let next_seed = || seeds.lock().unwrap().next();
    let outcomes = Mutex::new(BTreeMap::new());

    std::thread::scope(|scope| {
        for _ in 0..THREADS {
            scope.spawn(|| {
                while let Some(seed) = next_seed() {
                    let outcome = play_seed(seed);
                    if let Some(line) = failure_line(seed, &outcome) {
                        println!("{line}");
                    }

                    let mut outcomes = outcomes.lock().unwrap();
                    outcomes.insert(seed, outcome);
                    if outcomes.len() % STORIES_PER_REPORT == 0 && outcomes.len() < total {
                        println!("{}", progress(&outcomes, total, started.elapsed()));
                    }
                }
            });
        }
    });
    outcomes.into_inner().unwrap()
}

fn failure_line(seed: u64, outcome: &Outcome) -> Option<String> {
    let violation = outcome.failure.as_ref()?;
    Some(format!("seed {seed} fails: {violation:?}"))
}

fn progress(outcomes: &BTreeMap<u64, Outcome>, total: usize, time: Duration) -> String {
    format!(
        "{} of {total} stories, {:.0} in a minute, {} failed.",
        outcomes.len(),
        outcomes.len() as f64 * 60.0 / time.as_secs_f64(),
        outcomes.values().filter(|it| it.failure.is_some()).count(),
    )
}

fn counts(outcomes: &BTreeMap<u64, Outcome>, time: Duration) -> String {
    let steps = Vec::from_iter(outcomes.values().flat_map(|it| &it.features));
    let never_met = features::never_met(&steps);
    let mut lines = Vec::from_iter(never_met.iter().map(|it| format!("never met: {it}")));

    let mut open_bugs = BTreeMap::<_, Vec<_>>::new();
    let mut differences = BTreeMap::<_, usize>::new();
    for (seed, outcome) in outcomes {
        if let Some(demand) = outcome.allowed_difference {
            *differences.entry(demand).or_default() += 1;
        }
        for name in &outcome.open_bugs {
            open_bugs.entry(name).or_default().push(seed);
        }
        lines.extend(failure_line(*seed, outcome));
    }
    for (demand, count) in differences {
        lines.push(format!("the languages differ in {count} stories: {demand}"));
    }
    for (name, seeds) in open_bugs {
        lines.push(format!("open bug {name}: seeds {seeds:?}"));
    }

    lines.push(format!(
        "{} {} of {} steps were refused. {} pairs of features never met.",
        progress(outcomes, outcomes.len(), time),
        outcomes.values().map(|it| it.refused).sum::<usize>(),
        steps.len(),
        never_met.len()
    ));
    lines.join("\n")
}

#[test]
#[ignore = "needs git; .ci/run runs it"]
fn random_stories_keep_the_invariants() {
    let started = Instant::now();
    let outcomes = play_all(chosen_seeds().unwrap_or(1..=SEEDS));
    let counts = counts(&outcomes, started.elapsed());

    let mut outcomes = outcomes.into_iter();
    if let Some((seed, outcome)) = outcomes.find(|(_, it)| it.failure.is_some()) {
        println!("Shrinking the story of seed {seed}, for up to {TIME_TO_SHRINK:?}.");
        let (story, outcome) = shrink(seed, outcome);
        panic!(
            "{}\n{:?}\n\nSave this story of seed {seed} in tests/suite/stories/scripts:\n{}\n\n\
             {counts}",
            outcome.transcript,
            outcome.failure.unwrap(),
            serde_json::to_string(&story).unwrap()
        );
    }
    println!("{counts}");
}

#[test]
#[ignore = "needs git; .ci/run runs it"]
fn each_script_passes_or_shows_the_open_bug_of_its_name() {
    let scripts = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/suite/stories/scripts");
    let mut unproven = Vec::from_iter(
        EXCLUSIONS
            .iter()
            .map(|it| it.name)
            .chain(twins::open_bugs()),
    );
    let mut wrong = Vec::new();

    for entry in std::fs::read_dir(scripts).unwrap() {
        let path = entry.unwrap().path();
        let story = serde_json::from_slice(&std::fs::read(&path).unwrap()).unwrap();
        let outcome = play_both(&story);

        let name = path.file_stem().unwrap().to_str().unwrap();
        let expected = unproven.extract_if(.., |it| *it == name).next();
        if outcome.failure.is_some() || outcome.open_bugs != expected.into_iter().collect() {
            println!("{name}\n{}", outcome.transcript);
            wrong.push(format!(
                "{name}: {:?} {:?}",
                outcome.failure, outcome.open_bugs
            ));
        }
    }
    assert_eq!(
        wrong, [""; 0],
        "these scripts fail, or meet other open bugs"
    );
    assert_eq!(unproven, [""; 0], "these open bugs have no script");
}
