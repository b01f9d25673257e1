//! `state pull` and `state push`.

use crate::support::bucket::keep_at;
use crate::support::commands::{APPLY, assert_unlocked, shell};
use crate::support::sealing::seal;
use crate::support::site::Site;
use crate::support::things::{applied, edit, fresh};
use crate::support::world::has;
use pravo_test_bucket::{Fault, Server};

#[test]
fn a_state_moves_to_any_store_and_back_byte_by_byte() {
    let (estate, site) = (
        applied("a: T; b: T & {note: a.id}; o: #Output & {value: b.id}"),
        Site::any(&[]),
    );
    site.keep(&estate);
    estate.world.shell("mv pravo.state original");
    has(
        &estate.ends(1, "state pull copy"),
        &format!("there is no state at {}", site.location),
    );
    has(&estate.ends(0, "state push original"), "2 records written");
    estate.ends(0, "plan -detailed-exitcode");
    estate.ends(0, "state pull copy");
    let same = estate
        .world
        .command("diff")
        .args(["-r", "-x", "locks", "original", "copy"])
        .status();
    assert!(same.unwrap().success());
    edit(&estate, "a: T");
    estate.apply();
    has(
        &estate.ends(0, "state pull copy"),
        "Removed ./copy/resources/b.json",
    );
}

#[test]
fn a_push_that_would_lose_something_needs_force() {
    let estate = applied("a: T");
    for (short, line, name) in [
        ("a: T & {size: 1}", "apply -auto-approve", ": a;"),
        ("a: T; b: T", "apply -auto-approve", ": b;"),
        ("a: T", "apply -auto-approve -replace a", ": a;"),
    ] {
        estate.ends(0, "state pull copy");
        edit(&estate, short);
        estate.ends(0, line);
        has(&estate.ends(1, "state push copy"), name);
        estate.ends(0, "state push copy -force");
        edit(&estate, "a: T");
        estate.ends(0, "plan -detailed-exitcode");
    }
    estate
        .world
        .alter("copy/meta.json", |meta| meta["lineage"] = "other".into());
    has(&estate.ends(1, "state push copy"), "another lineage");
    has(&estate.ends(1, "state pull copy"), "is not a copy of");
    has(&estate.ends(1, "state pull ."), "not part of a state");
    has(
        &estate.ends(1, "state push nowhere -force"),
        "there is no state at ./nowhere",
    );
}

#[test]
fn a_record_that_was_edited_by_hand_is_written_under_its_lock_one_revision_higher() {
    let estate = applied("a: T; b: T");
    estate.ends(0, "state pull copy");
    estate.world.alter("copy/resources/a.json", |record| {
        record["attributes"]["id"] = "repaired".into()
    });
    estate.ends(0, "plan -replace a -refresh=all --reserve 1h --actor ann");
    estate.ends(4, "state push copy");
    estate.ends(4, "state push copy -force");
    estate.ends(0, "state unlock a");
    has(&estate.ends(0, "state push copy"), "1 record written");
    has(&estate.ends(0, "state log"), "push a r1 -> r2");
    assert_eq!(estate.record("a").unwrap()["attributes"]["id"], "repaired");
    estate.world.write("copy/resources/b.json", "{");
    has(
        &estate.ends(1, "state push copy -force"),
        "copy/resources/b.json",
    );
    assert_unlocked(&estate);
}

#[test]
fn half_a_push_is_not_taken_for_a_state_and_goes_on() {
    let (estate, server) = (
        applied(&crate::support::things::things(40, 1)),
        Server::start(&[]),
    );
    keep_at(&estate, &server.endpoint(), "");
    server.fail(|request| {
        (request.key == "resources/t9.json").then_some(Fault::Refuse(403, "AccessDenied"))
    });
    estate.ends(1, "state push pravo.state");
    server.store().faults = None;
    has(
        &estate.ends(1, "plan"),
        "meta.json is missing though there are records",
    );
    estate.ends(0, "state push pravo.state");
    estate.ends(0, "plan -detailed-exitcode");
}

#[test]
fn a_plan_on_an_empty_bucket_points_to_the_directory_that_was_left_behind() {
    let (estate, server) = (applied("a: T"), Server::start(&[]));
    keep_at(&estate, &server.endpoint(), "");
    has(
        &estate.ends(1, "plan"),
        "take the records along with \"pravo state push pravo.state\"",
    );
    estate.ends(0, "state push pravo.state");
    assert!(
        !estate
            .ends(0, "plan -detailed-exitcode")
            .contains("Warning")
    );
}

#[test]
fn a_new_state_in_a_git_work_tree_ignores_itself_once() {
    let estate = fresh("a: T");
    shell(&estate, "rm .gitignore; git init -q .");
    estate.ends(0, APPLY);
    estate.ends(0, "state pull copies/first");
    let staged = "git add -A; git ls-files pravo.state copies";
    shell(&estate, &format!("test -z \"$({staged})\""));
    shell(&estate, "rm pravo.state/.gitignore");
    estate.ends(0, "apply -auto-approve -replace a");
    shell(&estate, &format!("{staged} | grep -q resources/a.json"));
}

#[test]
fn an_older_copy_undoes_no_removal_output_or_policy_without_force() {
    let old = "a: T; o: #Output & {value: 1}; p: pravo.#Policy & {rule: summary: add: <5};";
    let estate = applied(old);
    for (new, wanted) in [
        (old.replace("a: T;", ""), "would bring back a;"),
        (old.replace("value: 1", "value: 2"), "change its outputs"),
        (old.replace("<5", "<3"), "in an older form: p;"),
        (format!("{old}q: pravo.#Policy & {{rule: {{}}}}"), ": q;"),
    ] {
        estate.ends(0, "state pull copy");
        edit(&estate, &new);
        estate.apply();
        has(&estate.ends(1, "state push copy"), wanted);
        shell(&estate, "mv pravo.state/txn pruned");
        has(&estate.ends(1, "state push copy"), wanted);
        shell(&estate, "mv pruned pravo.state/txn");
        estate.ends(0, "state push copy -force");
        edit(&estate, old);
        estate.ends(0, "plan -detailed-exitcode");
        estate.ends(0, "state verify");
    }
}

#[test]
fn a_pull_spoils_no_better_copy_without_force() {
    let estate = applied("a: T");
    shell(&estate, "cp -r pravo.state old");
    edit(&estate, "a: T & {size: 2}; b: T");
    estate.apply();
    shell(&estate, "cp -r pravo.state new");
    for (script, wanted) in [
        ("rm -r txn resources/b.json; cp -r ../old/txn .", "has txn/"),
        ("cp ../old/resources/* resources", "has revision 2 of"),
        ("echo '{' > resources/b.json", "has a whole resources/b"),
    ] {
        let reset = "rm -rf pravo.state copy; cp -r new pravo.state; cp -r new copy";
        shell(&estate, &format!("{reset}; cd pravo.state; {script}"));
        has(&estate.ends(1, "state pull copy"), wanted);
        shell(&estate, "diff -r new copy");
        estate.ends(0, "state pull copy -force");
        shell(&estate, "diff -r pravo.state/resources copy/resources");
    }
    // A log that was pruned is no sign of an older state.
    shell(&estate, "rm -r pravo.state; cp -r new pravo.state");
    shell(&estate, "rm pravo.state/txn/$(ls old/txn)");
    estate.ends(0, "state pull copy");
}

#[test]
fn a_damaged_record_is_replaced_by_a_forced_push_or_removed() {
    let short = "a: T; b: T; o: #Output & {value: a.id}; p: pravo.#Policy & {rule: {}}";
    for estate in [applied(short), seal(applied(short))] {
        estate.ends(0, "state pull copy");
        for damage in ["true", "echo '{}'", "cat resources/b.json"] {
            let damage = |key| shell(&estate, &format!("cd pravo.state; {damage} > {key}"));
            damage("resources/a.json");
            damage("policies/p.json");
            has(&estate.ends(1, "state verify"), "2 problems");
            estate.ends(1, "state push copy");
            estate.ends(0, "state push copy -force");
            estate.ends(0, "plan -detailed-exitcode");
        }
        estate.world.write("pravo.state/resources/a.json", "{");
        estate.ends(0, "state rm a -auto-approve");
        assert_eq!(estate.ends(0, "state list"), "b\n");
        estate.ends(0, "state verify");
    }
}
