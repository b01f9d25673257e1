//! Jobs with numbers on one state. What needs git is in `tests/commands/git`.

use crate::support::commands::{APPLY, assert_unlocked, ended, started_until};
use crate::support::estate::Estate;
use crate::support::sealing::{REKEY, seal};
use crate::support::site::Site;
use crate::support::stored_plans::{CAREFUL, store};
use crate::support::things::{applied, edit, fresh};
use crate::support::world::{has, wait_until};
use serde_json::json;
use std::process::Child;

fn job(number: u32) -> String {
    format!("{APPLY} -lock-timeout=5m -sequence={number}")
}

fn text(a: u32, b: u32) -> String {
    format!(r#"a: T & {{note: "{a}"}}; b: T & {{note: "{b}"}};"#)
}

/// Starts a command that stops in a call of the provider until the file `go` exists.
fn held(estate: &mut Estate, line: &str, call: &str) -> Child {
    estate.forget();
    estate.rules = json!([{"call": call, "name": "a", "until": estate.world.dir.join("go")}]);
    let running = estate.start(line);
    wait_until(|| {
        estate
            .asked(call)
            .iter()
            .any(|it| it.to_string().contains(r#""name":"a""#))
    });
    estate.rules = json!([]);
    running
}

#[test]
fn a_job_applies_what_is_free_and_then_reverts_the_running_one_on_any_store() {
    let site = Site::any(&[]);
    let mut estate = site.estate(&text(1, 1));
    estate.ends(0, &job(1));
    edit(&estate, &text(2, 1));
    let first = held(&mut estate, &job(2), "apply");

    edit(&estate, &text(1, 2));
    has(
        &estate.ends(0, "plan"),
        "is working on a; this plan does not know the result",
    );
    has(
        &estate.ends(4, &format!("{APPLY} -sequence=3")),
        "has to end first",
    );
    let line = format!("{} -replace=b -allow-skipped", job(3));
    let second = started_until(&estate, &line, "Waiting for another apply");
    assert_eq!(estate.deeds(), ["update a", "delete b", "create b"]);

    estate.world.write("go", "");
    assert_eq!((ended(first).0, ended(second).0), (0, 0));
    assert_eq!(estate.deeds(), ["update a"]);
    has(
        &estate.world.read("printed"),
        "1 added, 1 changed, 1 destroyed",
    );
    estate.ends(0, "plan -detailed-exitcode");
    assert_unlocked(&estate);
}

/// Applies one text, holds the job of the next in its change of `a`, and starts that of a third.
/// Returns what the third does beside the second, what it does afterwards, and its exit code.
fn overlap([first, older, newer]: [&str; 3]) -> (Vec<String>, Vec<String>, i32) {
    let mut estate = applied(first);
    edit(&estate, older);
    let running = held(&mut estate, &job(1), "apply");
    estate.deeds();

    edit(&estate, newer);
    let waiting = started_until(&estate, &job(2), "Waiting for");
    let beside = estate.deeds();

    estate.world.write("go", "");
    assert_eq!(ended(running).0, 0);
    let code = ended(waiting).0;
    (beside, estate.deeds(), code)
}

#[test]
fn a_job_waits_for_what_is_renamed_moved_or_used() {
    let chain = |net: u32, user: &str| {
        format!("net: T & {{size: {net}}}; subnet: T & {{$depends_on: [net]}}; {user}")
    };
    let user = "a: T & {$depends_on: [subnet]}";
    let moved = r#"b: T & {name: "a", note: "2", $from: "a"}"#;

    for (texts, afterwards) in [
        (["s: T", "s: T; a: T", "s: T; b: T"], 2),
        (["a: T", r#"a: T & {note: "2"}"#, moved], 0),
        ([&chain(1, ""), &chain(1, user), &chain(2, user)], 1),
        ([&chain(1, ""), &chain(1, user), &chain(2, "a: T")], 1),
    ] {
        let (beside, later, code) = overlap(texts);
        assert_eq!(
            (beside.len(), later.len(), code),
            (0, afterwards, 0),
            "{texts:?}"
        );
    }
}

#[test]
fn a_data_source_that_was_removed_keeps_nothing_waiting() {
    let older = "s: T; a: T; l: L & {name: a.id}";
    let (beside, _, code) = overlap(["s: T", older, r#"s: T & {note: "2"}; a: T"#]);
    assert_eq!((beside, code), (vec!["update s".to_owned()], 0));
}

#[test]
fn the_policies_judge_all_rounds_of_a_job_together() {
    let policy = "one: pravo.#Policy & {rule: summary: change: <2};";
    let first = format!(r#"{policy} b: T & {{note: "1"}}"#);
    let older = format!(r#"{first}; a: T & {{note: "1"}}"#);
    let newer = text(2, 2) + policy;

    let (beside, later, code) = overlap([&first, &older, &newer]);
    assert_eq!((beside, later, code), (vec!["update b".into()], vec![], 5));
}

#[test]
fn a_job_with_a_number_leaves_no_work() {
    let late = r#"a: T; each: {if a.id != "" {b: T}}"#;
    let estate = fresh(late);
    estate.ends(0, &job(1));
    estate.ends(0, "plan -detailed-exitcode");

    let estate = fresh(late);
    estate.ends(0, "plan -out=saved");
    has(
        &estate.ends(3, "apply saved -sequence=1"),
        "could not know all the work",
    );
}

#[test]
fn an_apply_that_fails_early_keeps_its_moves() {
    let with = |note: u32, db: &str| format!(r#"a: T & {{note: "{note}"}}; {db}"#);
    let new = r#"new: T & {name: "old", note: "2", $depends_on: [a]}"#;
    let mut estate = applied(&with(1, "old: T"));

    edit(&estate, &with(2, &format!(r#"{new}; new: $from: "old""#)));
    estate.rules = json!([{"call": "apply", "name": "a", "error": "no"}]);
    estate.ends(1, APPLY);
    estate.deeds();

    estate.rules = json!([]);
    edit(&estate, &with(2, new));
    estate.apply();
    assert_eq!(estate.deeds(), ["update old"]);
}

#[test]
fn a_job_that_is_superseded_in_its_plan_leaves_no_import() {
    let mut estate = applied("s: T");
    edit(&estate, r#"s: T; a: T & {$import: "a"}"#);
    let older = held(&mut estate, &job(1), "read");

    edit(&estate, "s: T");
    estate.ends(0, &job(2));
    estate.world.write("go", "");
    has(&ended(older).1, "superseded by job 2");
    assert_eq!(estate.record("a"), None);
}

#[test]
fn a_damaged_mark_is_found() {
    let estate = applied("a: T");
    estate.world.write("pravo.state/newest.json", "{");
    has(&estate.ends(1, "state verify"), "newest.json");
}

#[test]
fn a_job_that_waits_ends_when_a_newer_one_comes() {
    let mut estate = applied(&text(1, 1));
    edit(&estate, &text(2, 1));
    let first = held(&mut estate, &job(1), "apply");

    edit(&estate, &text(2, 2));
    let second = started_until(&estate, &job(2), "Waiting for");
    has(
        &estate.world.read("printed"),
        "Applying 1 of 2 changes now; the rest waits for",
    );

    let third = estate.start(&job(3));
    assert_eq!(ended(second).0, 0);
    has(
        &estate.world.read("printed"),
        "job 2 is superseded by job 3",
    );

    estate.world.write("go", "");
    assert_eq!((ended(first).0, ended(third).0), (0, 0));
    assert_eq!(estate.deeds(), ["update a", "update b"]);
}

#[test]
fn a_job_that_is_overtaken_in_its_plan_changes_nothing() {
    let mut estate = applied(&text(1, 1));
    edit(&estate, &text(2, 1));
    let older = held(&mut estate, &format!("{} -json", job(1)), "plan");

    edit(&estate, &text(1, 1));
    has(&estate.ends(0, &job(2)), "No changes");
    estate.world.write("go", "");

    let (code, printed) = ended(older);
    has(
        &printed,
        r#"{"type":"superseded","message":"job 1 is superseded by job 2"#,
    );
    assert_eq!((code, estate.deeds()), (0, Vec::new()));
}

#[test]
fn a_saved_plan_with_a_number_answers_for_the_whole_root() {
    let estate = applied(&text(1, 1));
    estate.ends(0, "plan -out=empty");
    edit(&estate, &text(2, 1));
    estate.ends(0, "plan -out=edit");
    estate.ends(0, "plan -only=a -out=part");
    has(&estate.ends(1, "apply part -sequence=1"), "whole root");
    estate.ends(0, "apply edit -sequence=1");

    edit(&estate, &text(1, 1));
    has(
        &estate.ends(3, "apply empty -sequence=3"),
        "it changes a in a way that was not shown",
    );
    assert_eq!(estate.deeds(), ["update a"]);

    // The refused job has superseded nobody.
    estate.ends(0, "plan -out=late");
    has(&estate.ends(0, "apply late -sequence=2"), "job 2 is live");
    has(
        &estate.ends(0, "apply empty -sequence=1"),
        "superseded by job 2",
    );
    assert_eq!(estate.deeds(), ["update a"]);
}

#[test]
fn a_saved_plan_goes_live_beside_an_older_job() {
    let mut estate = applied(&text(1, 1));
    edit(&estate, &text(2, 1));
    let older = held(&mut estate, &job(1), "apply");

    edit(&estate, &text(2, 2));
    estate.ends(0, "plan -out=both");
    let line = "apply both -lock-timeout=5m -sequence=2";
    let newer = started_until(&estate, line, "Waiting for another apply");
    assert_eq!(estate.deeds(), ["update a", "update b"]);
    has(
        &estate.ends(0, &job(0)),
        "is not live in full until a newer job",
    );

    estate.world.write("go", "");
    assert_eq!((ended(older).0, ended(newer).0), (0, 0));
    assert!(estate.world.read("printed").ends_with("job 2 is live.\n"));
    has(&estate.world.read("printed"), "Plan: 0 to add, 2 to change");
    estate.ends(0, "apply both");
    assert_eq!(estate.deeds(), [""; 0]);
}

#[test]
fn an_update_passes_a_removal_or_a_move_and_a_create_waits_for_a_destroy() {
    let first = format!("{} c: T", text(1, 1));
    let older = format!("{} c: T", text(2, 1));
    for (rest, free, later) in [
        ("", 1, 1),
        (r#"d: T & {name: "c", $from: "c"}"#, 1, 0),
        ("c: T; d: T", 2, 0),
        ("d: T", 1, 2),
    ] {
        let (beside, after, code) = overlap([&first, &older, &(text(2, 2) + rest)]);
        assert!(beside.contains(&"update b".to_owned()), "{rest}");
        assert_eq!(
            (beside.len(), after.len(), code),
            (free, later, 0),
            "{rest}"
        );
    }
}

#[test]
fn a_saved_plan_says_whom_it_waits_for() {
    let mut estate = applied(&text(1, 1));
    edit(&estate, &text(2, 1));
    estate.ends(0, "plan -out=saved");
    let first = held(&mut estate, APPLY, "apply");

    let second = started_until(
        &estate,
        "apply saved -lock-timeout=5m",
        "which is working on a.",
    );
    estate.world.write("go", "");
    assert_eq!((ended(first).0, ended(second).0), (0, 3));
}

#[test]
fn a_replacement_that_is_half_done_refuses_only_those_who_need_it() {
    let with = |user: &str| format!("a: T; user: T & {{note: a.id, {user}}}; other: T");
    let mut estate = applied(&with(""));
    let gate = estate.world.dir.join("go");
    estate.rules = json!([
        {"call": "apply", "name": "a", "times": 1},
        {"call": "apply", "name": "a", "until": gate},
    ]);
    let renewal = estate.start(&format!("{APPLY} -replace=a"));
    wait_until(|| estate.count_asked("apply") == 2);
    estate.rules = json!([]);

    let printed = estate.ends(0, &format!("{APPLY} -replace=other"));
    has(&printed, "is working on a, user");
    has(&estate.ends(0, "plan"), "No changes for now");
    estate.ends(4, &format!("{APPLY} -replace=user"));
    edit(&estate, &with("size: 2"));
    estate.ends(4, APPLY);

    estate.world.write("go", "");
    assert_eq!(ended(renewal).0, 0);
}

#[test]
fn no_flag_passes_a_policy_an_approval_or_a_role() {
    let base = format!("{CAREFUL} few: pravo.#Policy & {{rule: summary: add: <2}};");
    let estate = seal(applied(&format!("{base} a: T")));
    estate.by("dan").ends(0, &job(5));

    // Neither a job that is refused nor a reader takes over the work of others.
    for (who, text, code) in [
        ("dan", "a: T; b: T; c: T", 5),
        ("dan", "", 5),
        ("rae", "a: T", 1),
    ] {
        edit(&estate, &format!("{base} {text}"));
        estate.by(who).ends(code, &job(6));
        estate.ends(code, &format!("{} -allow-older", job(1)));
    }
    has(&estate.by("dan").ends(0, &job(4)), "superseded by job 5");

    edit(&estate, &base);
    let id = store(&estate, "");
    estate.ends(5, "apply -stored -sequence=6 -allow-older");
    estate.by("eve").ends(0, &format!("plan approve {id}"));
    has(&estate.ends(3, "apply -stored"), "no stored plan fits");
    estate.by("dan").ends(0, "apply -stored -sequence=6");
    assert_eq!(estate.deeds(), ["delete a"]);

    // The number is signed like any other object.
    estate.by("ada").ends(0, REKEY);
    has(&estate.ends(0, &job(5)), "superseded by job 6");
    let forged = r#"{"sequence": {"number": 99}}"#;
    estate.world.write("pravo.state/newest.json", forged);
    has(&estate.ends(1, &job(7)), "is not sealed");
}

#[test]
fn the_policies_judge_the_whole_plan_before_its_free_part() {
    let policy = "one: pravo.#Policy & {rule: summary: change: <2};";
    let mut estate = applied(&(text(1, 1) + policy));
    edit(&estate, &(text(2, 1) + policy));
    let first = held(&mut estate, &job(1), "apply");

    edit(&estate, &(text(2, 2) + policy));
    estate.ends(5, &job(2));
    estate.world.write("go", "");
    assert_eq!(
        (ended(first).0, estate.deeds()),
        (0, vec!["update a".to_owned()])
    );
}

#[test]
fn a_number_that_was_raised_by_mistake_can_be_lowered() {
    let estate = applied(&text(1, 1));
    estate.ends(0, &job(9000));
    edit(&estate, &text(2, 1));
    has(&estate.ends(0, &job(2)), "superseded by job 9000");

    estate.ends(0, &format!("{} -allow-older", job(2)));
    edit(&estate, &text(2, 2));
    estate.ends(0, &job(3));
    assert_eq!(estate.deeds(), ["update a", "update b"]);
}

#[test]
fn a_saved_plan_is_made_anew_only_after_an_older_job() {
    let size_and_note = r#"a: T & {note: "1", size: 7}; b: T & {note: "1"}"#;
    for (other, line, code, said) in [
        (text(3, 1), job(1), 0, "1 changed"),
        (
            text(3, 1),
            APPLY.to_owned(),
            3,
            "not by the completed work of an older job",
        ),
        (
            text(3, 1),
            job(2),
            3,
            "not by the completed work of an older job",
        ),
        (
            size_and_note.to_owned(),
            job(1),
            3,
            "in a way that was not shown",
        ),
    ] {
        let wanted = r#"a: T & {note: "2", size: 1}; b: T & {note: "1"}"#;
        let estate = applied(&wanted.replace('2', "1"));
        edit(&estate, wanted);
        estate.ends(0, "plan -out=saved");

        edit(&estate, &other.replace(r#""3""#, r#""3", size: 1"#));
        estate.ends(0, &line);
        edit(&estate, wanted);
        has(&estate.ends(code, "apply saved -sequence=2"), said);
    }
}

#[test]
fn a_saved_plan_does_not_repeat_a_killed_create() {
    let mut estate = applied("b: T");
    edit(&estate, "a: T; b: T");
    estate.ends(0, "plan -out=saved");
    let mut killed = held(&mut estate, "apply saved -sequence=1", "apply");
    killed.kill().unwrap();
    killed.wait().unwrap();
    estate.world.write("go", "");

    has(
        &estate.ends(3, "apply saved -sequence=1"),
        "an apply was cut off",
    );
}
