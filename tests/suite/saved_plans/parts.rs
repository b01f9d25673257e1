//! Parts of one plan file that are applied at the same time.

use crate::support::estate::{Estate, Judged};
use crate::support::things::{applied, edit, fresh, things};
use crate::support::world::{has, wait_until};
use serde_json::{Value, json};
use std::fs::File;
use std::process::Child;

const BEFORE: &str = "old: T; kept: T";
const AFTER: &str = "kept: T & {size: 2}; new: T; b: T; c: T
    slow: T & {$depends_on: [kept, new]}";

/// Starts a part that creates, updates and deletes a record, and then waits for the file `go`.
fn with_paused_part() -> (Estate, Child) {
    let mut estate = applied(BEFORE);
    edit(&estate, AFTER);
    estate.ends(0, "plan -out p");

    estate.rules = json!([{"call": "apply", "name": "slow", "until": estate.world.dir.join("go")}]);
    let part = estate.start("apply p -except b,c");
    wait_until(|| estate.count_asked("apply") == 4 && estate.record("old").is_none());
    (estate, part)
}

fn finish(estate: &Estate, mut part: Child) {
    estate.world.write("go", "");
    assert!(part.wait().unwrap().success());
}

#[test]
fn the_writes_of_a_running_part_do_not_make_another_part_stale() {
    let (estate, part) = with_paused_part();
    has(&estate.ends(0, "apply p -only b"), "1 added");

    finish(&estate, part);
    has(&estate.ends(0, "apply p"), "1 added, 0 changed");
    estate.ends(0, "plan -detailed-exitcode");
}

#[test]
fn the_changes_of_a_running_part_are_not_made_again() {
    let (estate, part) = with_paused_part();
    for line in ["apply p", "apply p -only b,new"] {
        has(&estate.ends(3, line), "new changed in state");
    }

    finish(&estate, part);
    assert_eq!(estate.count_asked("apply"), 4);
}

#[test]
fn the_write_of_another_plan_makes_every_part_stale() {
    let (estate, part) = with_paused_part();
    estate.ends(0, "apply -auto-approve -only c");

    let refusal = estate.ends(3, "apply p -only b");
    has(&refusal, "c changed in state");
    assert_eq!(refusal.matches("changed in state").count(), 1);
    finish(&estate, part);
}

#[test]
fn the_writes_of_a_killed_part_make_every_part_stale() {
    let (estate, mut part) = with_paused_part();
    part.kill().unwrap();
    part.wait().unwrap();

    has(&estate.ends(3, "apply p -only b"), "new changed in state");
}

#[test]
fn a_rejected_part_leaves_the_file_as_it_was() {
    let estate = fresh("a: T; b: T");
    estate.ends(0, "plan -out p --reserve 1h --actor one");
    let before = estate.world.read("p");

    estate.ends(4, "apply p -only a --actor two");
    assert_eq!(estate.world.read("p"), before);
}

#[test]
fn a_part_marks_the_file_behind_a_link() {
    let estate = fresh("a: T; b: T; c: T");
    estate.ends(0, "plan -out p");
    let path = estate.world.dir.join("p");
    std::os::unix::fs::symlink(&path, estate.world.dir.join("link")).unwrap();

    estate.ends(0, "apply link -only a");
    if cfg!(target_os = "linux") {
        let mut apply = estate.command(&["apply", "/dev/stdin", "-only", "b"]);
        let output = apply.stdin(File::open(&path).unwrap()).judged(&estate);
        assert!(output.status.success(), "{output:?}");
    }

    estate.ends(0, "apply p");
    assert_eq!(estate.deeds().len(), 3);
}

#[test]
fn parts_that_are_applied_at_once_all_leave_their_marks() {
    let estate = fresh(&things(12, 1));
    estate.ends(0, "plan -out p");

    let parts = Vec::from_iter((0..12).map(|n| estate.start(&format!("apply p -only t{n}"))));
    for part in parts {
        let output = part.wait_with_output().unwrap();
        assert!(output.status.success(), "{output:?}");
    }

    let file: Value = serde_json::from_str(&estate.world.read("p")).unwrap();
    assert_eq!(file["applied"].as_object().unwrap().len(), 12);
    assert_eq!(file["saved"].get("running"), None);
}
