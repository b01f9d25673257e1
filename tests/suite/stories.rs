//! Draws stories that cross features, plays them with the real program, and judges each command.
//!
//! `PRAVO_SEEDS=FIRST-LAST` chooses the stories. `script.rs` says what a story is, `judge.rs` says
//! what has to hold, and `model.rs` what each command has to do. `twins.rs` tells each story in both
//! languages.

mod address;
mod cue;
mod draw;
mod evidence;
mod exclusions;
mod features;
mod hcl;
mod judge;
mod model;
mod play;
mod refusals;
mod repository;
mod root;
mod script;
mod twins;
mod workplace;

use crate::support::world::chosen_seeds;
use exclusions::EXCLUSIONS;
use play::{Applies, Outcome};
use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::{Config, RngSeed, TestRunner};
use script::Story;
use std::collections::BTreeMap;
use std::fs;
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

/// The directory for the transcripts of the scripts, and of the random stories that meet a bug.
const TRANSCRIPTS: &str = concat!(env!("CARGO_TARGET_TMPDIR"), "/stories");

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
                    if outcome.failure.is_some() || !outcome.open_bugs.is_empty() {
                        keep_transcript(&format!("seed-{seed}"), &outcome);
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

fn keep_transcript(name: &str, outcome: &Outcome) {
    fs::create_dir_all(TRANSCRIPTS).unwrap();
    fs::write(format!("{TRANSCRIPTS}/{name}.txt"), &outcome.transcript).unwrap();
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

    let mut applies = Applies::default();
    for outcome in outcomes.values() {
        applies += outcome.applies;
    }
    let share = |count: usize| count * 100 / applies.succeeded.max(1);
    lines.push(format!(
        "{} applies have succeeded. {} % were compared with the model, and for {} % it left no choice.",
        applies.succeeded,
        share(applies.compared),
        share(applies.exact),
    ));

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
    println!("{}", counts(&outcomes, started.elapsed()));

    let is_alone = outcomes.len() == 1;
    let Some((seed, outcome)) = outcomes.into_iter().find(|(_, it)| it.failure.is_some()) else {
        return;
    };
    assert!(
        is_alone,
        "{TRANSCRIPTS} has the transcripts of the failures; PRAVO_SEEDS={seed} shrinks the first"
    );

    println!("Shrinking the story, for up to {TIME_TO_SHRINK:?}.");
    let (story, outcome) = shrink(seed, outcome);
    panic!(
        "{}\n{:?}\n\nSave this story in tests/suite/stories/scripts:\n{}",
        outcome.transcript,
        outcome.failure.unwrap(),
        serde_json::to_string(&story.tidied()).unwrap()
    );
}

/// Returns the stories in `scripts`, by their names.
fn scripts() -> BTreeMap<String, Story> {
    let dir = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/suite/stories/scripts");
    let mut scripts = BTreeMap::new();
    for entry in fs::read_dir(dir).unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_stem().unwrap().to_str().unwrap();
        let story = serde_json::from_slice(&fs::read(&path).unwrap());
        scripts.insert(name.to_owned(), story.unwrap());
    }
    scripts
}

fn open_bugs() -> impl Iterator<Item = &'static str> {
    let excluded = EXCLUSIONS.iter().map(|it| it.name);
    excluded.chain(twins::open_bugs())
}

/// Each script has to show the open bug of its name, or else to be played to its end.
fn play_scripts(needs_git: bool) {
    let mut wrong = Vec::new();
    let chosen = std::env::var("PRAVO_SCRIPT").unwrap_or_default();
    for (name, story) in scripts() {
        if story.needs_git() != needs_git || !name.starts_with(&chosen) {
            continue;
        }

        let outcome = play_both(&story);
        keep_transcript(&name, &outcome);
        let is_right = if open_bugs().any(|it| it == name) {
            outcome.open_bugs.contains(&*name)
        } else {
            !outcome.is_cut_short
        };
        if outcome.failure.is_some() || !is_right {
            wrong.push(format!(
                "{name}: {:?} {:?}",
                outcome.failure, outcome.open_bugs
            ));
        }
    }
    assert!(
        wrong.is_empty(),
        "these scripts fail, or miss their open bugs; see {TRANSCRIPTS}:\n{}",
        wrong.join("\n")
    );
}

#[test]
fn scripts_without_git_pass_or_show_their_open_bugs() {
    play_scripts(false);
}

#[test]
#[ignore = "needs git; .ci/run runs it"]
fn scripts_with_git_pass_or_show_their_open_bugs() {
    play_scripts(true);
}

#[test]
fn each_open_bug_has_a_script() {
    let scripts = scripts();
    let unproven = Vec::from_iter(open_bugs().filter(|it| !scripts.contains_key(*it)));
    assert_eq!(unproven, [""; 0]);
}
