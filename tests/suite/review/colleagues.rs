//! What people are told about each other's work, and reservations of stored plans.

use crate::support::commands::{APPLY, assert_unlocked, ended, shell};
use crate::support::estate::{Estate, Judged};
use crate::support::sealing::{readers, seal};
use crate::support::stored_plans::{CAREFUL, store};
use crate::support::things::{applied, edit, fresh};
use crate::support::world::{has, text, wait_until};
use serde_json::json;

const COMMIT: &str = "git add main.cue; git -c user.name=t -c user.email=t@t commit -qm next";

/// Commits the specification and returns the hash.
fn commit(estate: &Estate) -> String {
    let script = format!("git init -q; {COMMIT}; git rev-parse HEAD > hash");
    shell(estate, &script);
    estate.world.read("hash").trim().to_owned()
}

#[test]
fn a_delete_names_who_created_the_object_and_warns_of_a_colleagues_recent_work() {
    let estate = fresh("a: T; b: T; p: pravo.#Policy & {rule: _}");
    let hash = commit(&estate);
    estate.ends(0, "apply -auto-approve --actor ann");
    edit(&estate, "a: T");
    let reported = estate.ends(0, "plan -out saved --actor bob");
    for wanted in [
        "// created by ann at ",
        "// written by ann at ",
        &format!("Z from commit {}\n", &hash[..12]),
        "Warning: this plan destroys b, created by ann at ",
        "Warning: this plan removes the policy p, written by ann at ",
    ] {
        has(&reported, wanted);
        has(&estate.ends(0, "show saved"), wanted);
    }
    let plan = estate.json("plan --actor ann");
    let created = &plan["changes"][0]["created"];
    assert_eq!([&created["commit"], &plan["commit"]], [&hash; 2]);
    assert_eq!(
        [&plan["dirty"], &plan["warnings"]],
        [&json!(true), &json!([])]
    );
    assert_eq!(estate.json("plan -destroy")["warnings"], json!([]));

    let log = format!("pravo.state/txn/{}.json", created["txn"].as_str().unwrap());
    let long_ago = json!("2001-01-01T00:00:00Z");
    estate.world.alter(&log, |txn| txn["started"] = long_ago);
    assert_eq!(estate.json("plan --actor bob")["warnings"], json!([]));
    std::fs::remove_file(estate.world.dir.join(log)).unwrap();
    has(&estate.ends(0, "plan"), "cannot be read from the log");
}

#[test]
fn the_commit_is_found_without_git() {
    let estate = fresh("a: T");
    let hash = commit(&estate);
    for step in ["true", "git pack-refs --all", "git checkout -q --detach"] {
        shell(&estate, step);
        let mut plan = estate.command(&["plan", "--json"]);
        let printed = plan.env("PATH", "/nowhere").judged(&estate).stdout;
        has(&text(&printed), &format!("\"commit\": \"{hash}\""));
    }
}

#[test]
fn show_and_list_say_what_a_plan_still_needs_by_the_policies_of_now() {
    let estate = seal(applied(&format!("{CAREFUL}a: T")));
    let id = store(estate.by("dan"), "-replace a --reason TICKET");
    let show = &format!("plan show {id}");
    for line in [show, "plan list"] {
        let wanted =
            "  reason: TICKET\n  needs 1 approval by a writer or an admin (careful@1); 1 is";
        has(&estate.ends(0, line), wanted);
    }
    has(&estate.ends(0, show), "this checkout can apply it");
    estate.by("eve").ends(0, &format!("plan approve {id}"));
    has(&estate.ends(0, "plan list"), "none is missing");
    assert_eq!(estate.json(show)["review"]["approved_by"], json!(["eve"]));

    edit(&estate, &(CAREFUL.replace("min: 1", "min: 3") + "a: T"));
    estate.by("ada").apply();
    let listed = &estate.json("plan list")["plans"][0];
    assert_eq!(listed["approvals_missing"], 2);
    assert_eq!(listed["can_apply_here"], false);
    has(&estate.ends(0, "plan list"), "checkout cannot apply it");
    edit(&estate, "no: pravo.#Policy & {rule: summary: add: 0}; a: T");
    estate.apply();
    has(&estate.ends(0, show), "  policy no@1 refuses the plan");
    estate.world.write("broken.cue", "package main\nx: nope");
    let listed = &estate.json("plan list")["plans"][0];
    assert_eq!(listed["differences"], json!(null));
}

#[test]
fn the_policies_in_force_are_listed_whatever_the_checkout_declares() {
    let estate = fresh("");
    has(&estate.ends(0, "policy list"), "No policies");
    edit(
        &estate,
        &format!("{CAREFUL}old: pravo.#Policy & {{rule: _}}"),
    );
    estate.ends(0, "apply -auto-approve --actor ann");
    edit(&estate, CAREFUL);
    estate.apply();
    edit(&estate, "");
    let reported = estate.ends(0, "policy list");
    has(&reported, "careful@1\n  written by ann at ");
    has(&reported, "summary: destroy: >0");
    let listed = estate.json("policy list");
    assert_eq!(listed["policies"].as_array().unwrap().len(), 1);
}

#[test]
fn a_reservation_belongs_to_its_stored_plan() {
    let estate = fresh("a: T; b: T");
    let id = store(&estate, "--reserve 1h --actor ann");
    for line in [
        "apply -auto-approve --actor ann",
        "plan --store --reserve 1h --actor ann",
        "plan --actor bob",
    ] {
        has(&estate.ends(4, line), &format!("for {id}"));
    }
    estate.ends(0, &format!("apply {id} --only a --actor ci"));
    has(&estate.ends(4, APPLY), "b is reserved by ann");
    estate.ends(0, &format!("apply {id} --actor ci"));
    assert_unlocked(&estate);

    estate.ends(0, "plan -replace b --reserve 1h --actor ann");
    let id = store(&estate, "-replace a --reserve 1h --actor ann");
    estate.ends(0, &format!("plan drop {id} --actor ann"));
    let locks = estate.json("state locks");
    assert_eq!([&locks[0]["addr"], &locks[1]], [&json!("b"), &json!(null)]);
}

#[test]
fn an_apply_that_waited_for_a_lock_plans_again() {
    let estate = applied("a: T");
    edit(&estate, "a: T; b: T; c: T");
    estate.ends(0, "plan -only b --reserve 1h --actor ann");
    // It becomes the lock of a command on another machine.
    let lock = "pravo.state/locks/b.lock";
    estate.world.alter(lock, |lock| {
        lock["kind"] = "lock".into();
        lock["host"] = "elsewhere".into();
    });
    let mut waiter = estate.command(&["apply", "-auto-approve", "-lock-timeout", "10m"]);
    let log = std::fs::File::create(estate.world.dir.join("waiter")).unwrap();
    let waiter = waiter.stdout(log).spawn().unwrap();
    wait_until(|| estate.world.read("waiter").contains("2 to add"));
    estate.ends(0, "apply -auto-approve -only c -lock-timeout 10m");
    estate.ends(0, "state unlock b -force");
    assert_eq!(ended(waiter).0, 0);
    has(&estate.world.read("waiter"), "planning again");
    assert_eq!(estate.deeds(), ["create c", "create b"]);
}

#[test]
fn a_job_takes_its_identity_from_the_environment_and_tells_nobody() {
    let variable = "v: pravo.#Env & {name: \"PRAVO_IDENTITY\", default: \"none\"}";
    let estate = seal(applied(&format!(
        "{variable}; o: #Output & {{value: v.value}}"
    )));
    let secret = estate.world.read("people/dan/identity.txt");
    let run = |value: &str, words: &[&str]| {
        let mut command = estate.command(words);
        let output = command.env("PRAVO_IDENTITY", value).judged(&estate);
        text(&output.stdout) + &text(&output.stderr)
    };
    for value in [&secret, "people/dan/identity.txt"] {
        has(&run(value, &["id", "show"]), "name:dan");
        has(&run(value, &["plan"]), "No changes");
    }
    for value in ["AGE-SECRET-KEY-hush", "hush", &"hush".repeat(2000)] {
        let reported = run(value, &["plan"]);
        assert!(reported.contains("PRAVO_IDENTITY") && !reported.contains("hush"));
    }
}

#[test]
fn the_keys_in_force_are_shown_beside_the_readers_file() {
    let estate = applied("a: T");
    has(&estate.ends(0, "protect show"), "is not sealed");
    let estate = seal(estate);
    readers(&estate, "ada:admin dan:reader rae:reader new:writer");
    let shown = estate.json("protect show");
    let members = shown["members"].as_array().unwrap().iter();
    let roles = members.map(|one| json!([one["name"], one["role"], one["acts_as"]]));
    let wanted = json!([
        ["ada", "admin", "admin"],
        ["dan", "writer", "reader"],
        ["eve", "writer", null],
        ["rae", "reader", "reader"]
    ]);
    assert_eq!(json!(Vec::from_iter(roles)), wanted);
    has(&estate.by("rae").ends(0, "protect show"), "\nnew is in ");
}

#[test]
fn in_a_sealed_state_the_key_stands_for_a_missing_actor() {
    let estate = seal(fresh("a: T; b: T"));
    estate.by("dan").apply();
    edit(&estate, "b: T");
    assert_eq!(estate.json("plan")["warnings"], json!([]));
    has(
        &estate.by("eve").ends(0, "plan"),
        "destroys a, created by dan",
    );
}
