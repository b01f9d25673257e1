//! Applies with many creates, and what they leave when they are killed.

use crate::support::estate::Estate;
use crate::support::things::{applied, edit, fresh, things};
use crate::support::world::{Dice, has, wait_until};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::json;
use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;
use std::process::{Child, Stdio};

/// Returns the number of creates in most of these tests, of which ten run at once.
fn many() -> usize {
    pravo_trials::size(30, 200)
}

/// Returns the name of a thing that is far from the first ten, counted from the end.
fn last(but: usize) -> String {
    format!("t{}", many() - 1 - but)
}

/// Starts an apply. Its plan is thrown away, as it would fill a pipe.
fn start(estate: &Estate) -> Child {
    let mut command = estate.command(&["apply", "-auto-approve", "-quiet"]);
    command.stdout(Stdio::null()).stderr(Stdio::piped());
    command.spawn().unwrap()
}

/// The nodes of which a plan warns that they may have been created.
fn in_doubt(estate: &Estate) -> BTreeSet<String> {
    let reported = estate.ends(0, "plan");
    let lines = reported
        .lines()
        .filter(|line| line.contains("while it was being created"));
    lines
        .map(|line| line.split(": ").nth(1).unwrap().to_owned())
        .collect()
}

/// Starts an apply whose first ten changes hang.
fn hanging(estate: &mut Estate) -> Child {
    estate.rules = json!([{"call": "apply", "until_stop": true}]);
    let apply = start(estate);
    wait_until(|| estate.count_asked("apply") == 10);
    estate.rules = json!([]);
    apply
}

fn kill(mut apply: Child) {
    apply.kill().unwrap();
    apply.wait().unwrap();
}

/// Kills an apply of many creates, and rewrites its locks as `f041999` leaves them: hard links to
/// one file that marks every create, and a journal of the ten that began. Returns the journal's
/// path.
fn killed_in_earlier_format(estate: &mut Estate) -> PathBuf {
    kill(hanging(estate));
    let state = estate.world.dir.join("pravo.state");
    let lock = fs::read(state.join("locks/t0.lock")).unwrap();
    let mut lock: serde_json::Value = serde_json::from_slice(&lock).unwrap();
    lock["addr"] = "$shared".into();
    for field in ["creating", "journaled", "shared"] {
        lock[field] = true.into();
    }
    let shared = estate.world.dir.join("shared");
    fs::write(&shared, lock.to_string()).unwrap();
    for n in 0..many() {
        let path = state.join(format!("locks/t{n}.lock"));
        fs::remove_file(&path).unwrap();
        fs::hard_link(&shared, path).unwrap();
    }
    let journal = state.join(format!("txn/{}.creates", lock["txn"].as_str().unwrap()));
    let lines = asked_to_create(estate).into_iter().map(|name| name + "\n");
    fs::write(&journal, lines.collect::<String>()).unwrap();
    journal
}

fn asked_to_create(estate: &Estate) -> BTreeSet<String> {
    let deeds = estate.deeds();
    deeds
        .iter()
        .filter_map(|deed| Some(deed.strip_prefix("create ")?.to_owned()))
        .collect()
}

#[test]
fn after_a_kill_only_the_creates_that_began_are_in_doubt() {
    let mut estate = fresh(&things(many(), 1));
    kill(hanging(&mut estate));
    let begun = asked_to_create(&estate);
    assert_eq!(in_doubt(&estate), begun);
    assert_eq!(estate.ends(0, "state locks").matches("[stale]").count(), 10);
    estate.ends(0, "plan --reserve 1m");
    assert_eq!(in_doubt(&estate), begun);
    estate.apply();
    has(&estate.ends(0, "state locks"), "No locks");
}

#[test]
fn the_shared_locks_and_the_journal_of_an_earlier_release_are_read_and_taken_over() {
    let mut estate = fresh(&things(many(), 1));
    let journal = fs::read_to_string(killed_in_earlier_format(&mut estate)).unwrap();
    has(&estate.ends(0, "state locks"), &last(0));
    assert_eq!(journal.lines().count(), 10);
    assert!(in_doubt(&estate).iter().eq(journal.lines()));
    estate.apply();
    has(&estate.ends(0, "state locks"), "No locks");
}

#[test]
fn creates_that_wait_behind_slow_ones_are_not_in_doubt() {
    let quick = many() * 5 / 4;
    let mut estate = fresh(&things(quick + many(), 1));
    estate.rules = json!([
        {"call": "apply", "times": quick},
        {"call": "apply", "until_stop": true},
    ]);
    let apply = start(&estate);
    wait_until(|| estate.count_asked("apply") == quick + 10);
    let asked = asked_to_create(&estate);
    let unrecorded = |estate: &Estate| {
        let names = asked.iter().filter(|name| estate.record(name).is_none());
        names.cloned().collect::<BTreeSet<_>>()
    };
    wait_until(|| unrecorded(&estate).len() == 10);
    kill(apply);
    estate.rules = json!([]);
    assert_eq!(in_doubt(&estate), unrecorded(&estate));
}

#[test]
fn each_configuration_is_checked_once_before_it_is_planned() {
    let (all, wrong, old) = (many(), last(9), last(4));
    let mut estate = fresh(&things(all, 1));
    estate.rules = json!([
        {"call": "validate", "name": wrong, "error": "no such size"},
        {"call": "validate", "name": old, "warning": "an old size"},
    ]);
    let reported = estate.ends(1, "plan");
    let error = format!("{wrong}: no such size");
    assert_eq!(reported.matches(&error).count(), 1, "{reported}");
    let warning = format!("{old}: an old size");
    assert_eq!(reported.matches(&warning).count(), 1, "{reported}");
    let counts = |estate: &Estate| ["validate", "plan"].map(|call| estate.asked(call).len());
    assert_eq!(counts(&estate), [all, all - 1]);

    let refusal = estate.rules[0].clone();
    estate.rules = json!([{"call": "validate", "name": wrong, "times": 1}, refusal]);
    estate.forget();
    let reported = estate.ends(1, "apply -auto-approve");
    has(&reported, &error);
    has(
        &reported,
        &format!("{} added, 0 changed, 0 destroyed; 1 failed", all - 1),
    );
    assert_eq!(counts(&estate), [2 * all, 2 * all - 1]);
}

#[test]
fn a_configuration_that_turns_out_wrong_while_it_waits_fails_alone() {
    let count = pravo_trials::size(20, 100);
    let reader = |n| match n {
        n if n == count * 7 / 10 => {
            "wrong: T & {note: t0.id & =~\"^never\"}\nlast: T & {note: wrong.id}\n".to_owned()
        }
        n => format!("r{n}: T & {{note: t0.id}}\n"),
    };
    let readers: String = (0..count).map(reader).collect();
    for parallelism in [1, 10] {
        let estate = fresh(&format!("{}\n{readers}", things(1, 1)));
        let words = format!("apply -auto-approve -parallelism {parallelism}");
        let reported = estate.ends(6, &words);
        has(&reported, "wrong.note: invalid value");
        has(&reported, "./main.cue:");
        has(
            &reported,
            &format!("{count} added, 0 changed, 0 destroyed; 1 failed, 1 not"),
        );
        assert!(!asked_to_create(&estate).contains("wrong"));
    }
}

#[test]
fn a_single_permit_means_one_call_at_a_time() {
    let estate = fresh(&things(20, 1));
    estate.ends(0, "apply -auto-approve -parallelism 1");
    let log = estate.log();
    let calls = log.iter().filter_map(|line| line["call"].as_str());
    let calls = calls.filter(|call| ["validate", "plan", "apply"].contains(call));
    let expected = [
        ["validate", "plan"].repeat(20),
        ["validate", "plan", "apply"].repeat(20),
    ];
    assert_eq!(calls.collect::<Vec<_>>(), expected.concat());
}

#[test]
fn the_journal_of_a_killed_apply_holds_until_its_last_lock_goes() {
    let mut estate = fresh(&things(many(), 1));
    killed_in_earlier_format(&mut estate);
    let mut begun = in_doubt(&estate);
    let first = begun.pop_first().unwrap();
    estate.ends(0, &format!("state unlock {first}"));
    assert_eq!(in_doubt(&estate), begun);
    estate.ends(0, "state unlock --stale");
    assert_eq!(in_doubt(&estate), BTreeSet::new());
}

#[test]
fn a_killed_create_over_a_gone_record_stays_in_doubt() {
    let count = pravo_trials::size(20, 130);
    let mut estate = applied(&things(count, 1));
    estate.rules = json!([
        {"call": "read", "state": "null"},
        {"call": "apply", "name": "t19", "until_stop": true},
    ]);
    estate.ends(2, "drift -quiet");
    let apply = start(&estate);
    let is_recorded = |n| estate.record(&format!("t{n}")).unwrap()["gone"].is_null();
    wait_until(|| estate.count_asked("apply") == count);
    wait_until(|| (0..count).all(|n| n == 19 || is_recorded(n)));
    kill(apply);
    estate.rules = json!([]);
    for _ in 0..2 {
        assert_eq!(in_doubt(&estate), BTreeSet::from(["t19".to_owned()]));
    }
    estate.apply();
    assert!(in_doubt(&estate).is_empty());
}

#[test]
fn replacements_that_did_not_begin_are_not_in_doubt() {
    let count = many();
    let renewed = |round| {
        format!(
            "for n in list.Range(0, {count}, 1) {{\"t\\(n)\": $test.#Resource.test_thing & {{name: \"{round}-\\(n)\", $lifecycle: create_before_destroy: true}}}}"
        )
    };
    let mut estate = fresh("");
    let declare = |estate: &Estate, round| {
        estate.world.write(
            "more.cue",
            format!("package main\nimport \"list\"\n{}\n", renewed(round)),
        )
    };
    declare(&estate, 1);
    estate.apply();
    estate.forget();
    declare(&estate, 2);
    kill(hanging(&mut estate));
    assert_eq!(in_doubt(&estate).len(), 10);
}

#[test]
fn without_a_whole_journal_every_create_is_in_doubt() {
    type Damage = fn(&PathBuf, String);
    let damages: [(Damage, usize); 4] = [
        (
            |path, text| {
                fs::write(path, format!("{text}{}\n{1}\nnot {1}\n", last(1), last(0))).unwrap()
            },
            11,
        ),
        (|path, _| fs::remove_file(path).unwrap(), many()),
        (
            |path, text| fs::write(path, format!("\0\0\n{text}")).unwrap(),
            many(),
        ),
        (|path, text| fs::write(path, text + &last(0)).unwrap(), 10),
    ];
    for (damage, count) in damages {
        let mut estate = fresh(&things(many(), 1));
        let path = killed_in_earlier_format(&mut estate);
        damage(&path, fs::read_to_string(&path).unwrap());
        assert_eq!(in_doubt(&estate).len(), count);
    }
}

#[test]
fn a_kill_at_any_moment_leaves_each_object_recorded_or_in_doubt() {
    let mut dice = Dice(11);
    for _ in 0..pravo_trials::rounds(1, 4) {
        let estate = fresh(&things(2 * many(), 1));
        let (apply, calls) = (start(&estate), many() / 2 + dice.index(many() * 3 / 2));
        wait_until(|| estate.count_asked("apply") >= calls);
        kill(apply);
        estate.world.wait_for_silence();
        let asked = asked_to_create(&estate);
        let doubted = in_doubt(&estate);
        let mut unrecorded = asked.clone();
        unrecorded.retain(|name| estate.record(name).is_none());
        assert!(unrecorded.is_subset(&doubted), "{unrecorded:?} {doubted:?}");
        assert!(doubted.len() <= 10, "more than -parallelism: {doubted:?}");
        estate.apply();
        estate.ends(0, "plan -detailed-exitcode");
    }
}

#[test]
fn an_apply_that_ends_or_is_rejected_leaves_no_lock() {
    let estate = applied(&things(many(), 1));
    edit(&estate, &things(2 * many(), 1));
    estate.ends(0, "plan -out p");
    estate.ends(0, "plan --reserve 1m --actor ann");
    estate.ends(4, "apply p --actor bob");
    estate.ends(0, "apply p --actor ann");
    has(&estate.ends(0, "state locks"), "No locks");
}

#[test]
fn an_interrupt_leaves_no_doubt_about_creates_that_did_not_begin() {
    let mut estate = fresh(&things(many(), 1));
    let apply = hanging(&mut estate);
    kill_process(Pid::from_child(&apply), Signal::INT).unwrap();
    apply.wait_with_output().unwrap();
    assert!(in_doubt(&estate).is_subset(&asked_to_create(&estate)));
}

#[test]
fn a_lock_that_was_removed_stops_its_create() {
    let mut estate = fresh(&format!("{} late: T & {{note: t0.id}}", things(many(), 1)));
    estate.rules = json!([{"call": "apply", "name": "t0", "until": estate.world.dir.join("go")}]);
    let apply = start(&estate);
    estate.wait_for("apply");
    fs::remove_file(estate.world.dir.join("pravo.state/locks/late.lock")).unwrap();
    estate.world.write("go", "");

    let ended = apply.wait_with_output().unwrap();
    has(
        &crate::support::world::text(&ended.stderr),
        "lock lost: late",
    );
    assert_eq!(ended.status.code(), Some(4));
    assert!(!asked_to_create(&estate).contains("late"));
}
