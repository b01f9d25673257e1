//! In a Terraform folder, only an apply changes the state.

use crate::support::bucket::stop_after;
use crate::support::commands::{APPLY, assert_unlocked, shell, together};
use crate::support::estate::{Estate, Judged};
use crate::support::folder::{KEY, folder, thing, write};
use crate::support::sealing::seal;
use crate::support::stored_plans::{status, store};
use crate::support::world::{Dice, has};
use pravo_test_bucket::{BUCKET, Quirk, Server};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::sync::atomic::Ordering;

const MOVE: &str = "moved {; from = test_thing.db; to = test_thing.pg; };";

/// Each command that plans, and must not write. Nobody answers the questions of the last two.
const FORMS: [&str; 12] = [
    "plan",
    "plan -out=next",
    "plan -out=next -lock=false",
    "plan -out=next -refresh=true",
    "plan -out=next -minimal-refresh",
    "plan -out=next -destroy",
    "plan -out=next -target=test_thing.web",
    "plan -full",
    "plan -all",
    "why",
    "apply",
    "destroy",
];

/// Returns a database at this address, and a server that reads its ID.
fn base(address: &str) -> String {
    let db = format!(r#"resource "test_thing" "{address}" {{ name = "db" }};"#);
    db + &thing("web", &format!("note = test_thing.{address}.id"))
}

fn import(id: &str) -> String {
    thing("old", "") + &format!(r#"import {{; to = test_thing.old; id = "{id}"; }};"#)
}

/// Lets the cloud change an attribute of the database that its configuration does not set.
fn tick(estate: &mut Estate, value: &str) {
    estate.rules = json!([{"call": "read", "name": "db", "set": {"mode": value}}]);
}

fn applied() -> Estate {
    let estate = folder();
    write(&estate, &base("db"));
    estate.apply();
    estate.forget();
    estate
}

/// Returns a folder whose bucket has only Terraform's file.
fn before_take_over(server: &Server) -> Estate {
    let estate = applied();
    hand_to_bucket(&estate, server);
    estate
}

/// Gives a folder a backend that has its state only as Terraform's file.
fn hand_to_bucket(estate: &Estate, server: &Server) {
    estate.ends(0, "state export-tfstate exported");
    server
        .store()
        .plant(KEY, estate.world.read("exported").into_bytes());

    let s3 = json!({"bucket": BUCKET, "key": KEY, "region": "us-east-1", "use_path_style": true, "endpoints": {"s3": server.endpoint()}});
    let backend = json!({"terraform": {"backend": {"s3": s3}}});
    estate.world.write("backend.tf.json", backend.to_string());
    estate.ends(0, "init -reconfigure");
}

fn contents(server: &Server) -> BTreeMap<String, Vec<u8>> {
    let objects = server.store().objects.clone();
    objects
        .into_iter()
        .map(|(key, it)| (key, it.bytes))
        .collect()
}

fn names(estate: &Estate) -> String {
    let list = estate.ok(&["state", "list"]).replace("test_thing.", "");
    list.trim().replace('\n', " ")
}

#[test]
fn no_form_of_plan_writes_to_the_state() {
    let server = Server::start(&[]);
    let mut estate = before_take_over(&server);
    let mut dice = Dice(1);

    // The second round has a state of pravo's own.
    for _ in 0..2 {
        for form in FORMS
            .iter()
            .cycle()
            .take(pravo_trials::rounds(12, 36) as usize)
        {
            let renamed = [base("db"), base("pg") + MOVE];
            let imported = [String::new(), import("old")];
            let text = thing("new", "") + &renamed[dice.index(2)] + &imported[dice.index(2)];
            write(&estate, &text);

            let drift = [
                json!({"call": "read"}),
                json!({"call": "read", "set": {"mode": "ticks"}}),
                json!({"call": "read", "name": "web", "set": {"note": "by hand"}}),
                json!({"call": "read", "name": "web", "state": "null"}),
            ];
            let release = json!({"call": "schema", "version": dice.below(2)});
            estate.rules = json!([drift[dice.index(4)], release]);

            let before = contents(&server);
            let writes = stop_after(&server, usize::MAX);
            let is_declined = ["apply", "destroy"].contains(form);
            let mut command = estate.command(&Vec::from_iter(form.split(' ')));
            if is_declined {
                // Under this name the question needs no terminal.
                command.env("PRAVO_AS", "tofu");
            }
            let output = command.judged(&estate);

            let case = format!("{form} with {}\n{text}\n{output:?}", estate.rules);
            assert_eq!(output.status.success(), !is_declined, "{case}");
            assert_eq!(case.contains("Enter a value"), is_declined, "{case}");
            assert_eq!(writes.load(Ordering::Relaxed), 0, "{case}");
            assert!(contents(&server) == before, "{case}");
        }

        write(&estate, &base("db"));
        estate.rules = json!([]);
        estate.apply();
    }
}

#[test]
fn a_stored_plan_writes_only_itself_and_its_apply_writes_the_rest() {
    let mut estate = seal(applied());
    write(&estate, &(base("pg") + MOVE + &import("old")));
    tick(&mut estate, "one");

    shell(&estate, "cp -r pravo.state/resources before");
    let id = store(&estate, "-reserve=1h");
    shell(&estate, "diff -r pravo.state/resources before");
    assert_eq!(status(&estate, &id), "pending");

    estate.ends(0, &format!("apply {id}"));
    assert_eq!(names(&estate), "old pg web");
    estate.ends(0, "state verify");
    assert_unlocked(&estate);
}

#[test]
fn a_refresh_that_is_asked_for_is_recorded_unless_the_provider_is_another() {
    let mut estate = applied();
    let mode =
        |estate: &Estate| estate.record("test_thing.db").unwrap()["attributes"]["mode"].clone();

    for line in [
        "drift",
        "plan -refresh-only",
        "plan -refresh=all",
        "plan -refresh=expired",
    ] {
        let words = Vec::from_iter(line.split(' '));
        tick(&mut estate, line);
        estate.run(&words);
        assert_eq!(mode(&estate), line);

        tick(&mut estate, "of a newer release");
        estate.rules = json!([estate.rules[0], {"call": "schema", "version": 1}]);
        estate.run(&words);
        assert_eq!(mode(&estate), line);
    }
}

#[test]
fn a_plan_with_a_wrong_import_is_thrown_away() {
    let estate = applied();
    for id in ["wrong", "old"] {
        write(&estate, &(base("db") + &import(id)));
        estate.ends(0, "plan -out=next");
    }

    estate.ends(0, "apply next");
    assert_eq!(estate.deeds(), ["update old"]);
}

#[test]
fn plans_that_read_a_ticking_database_apply_in_any_order() {
    for order in [&[&["a"][..], &["b"]][..], &[&["b"], &["a"]], &[&["a", "b"]]] {
        let mut estate = applied();
        let reader = |name| thing(name, "note = test_thing.db.id");
        write(&estate, &(base("db") + &reader("a") + &reader("b")));
        for name in ["a", "b"] {
            tick(&mut estate, name);
            estate.ends(0, &format!("plan -target=test_thing.{name} -out={name}"));
        }

        for files in order {
            let lines = Vec::from_iter(files.iter().map(|it| format!("apply {it}")));
            for (code, printed) in together(&estate, &lines) {
                assert_eq!(code, 0, "{order:?}: {printed}");
            }
            tick(&mut estate, "at night");
            estate.run(&["drift"]);
        }
        assert_eq!(names(&estate), "a b db web");
    }
}

#[test]
fn a_plan_is_stale_once_a_value_that_it_uses_is_refreshed() {
    let user = |arguments| base("db") + &thing("user", arguments);
    let provider = r#"provider "test" {; alias = "in"; endpoint = test_thing.db.mode; };"#;
    for text in [
        user("note = test_thing.db.mode"),
        user("note = test_thing.db.mode; token = test_thing.first.id"),
        user("for_each = toset([test_thing.db.mode])"),
        user("provider = test.in") + provider,
        base("db") + r#"output "mode" { value = test_thing.db.mode };"#,
        base("pg") + MOVE + &thing("user", "note = test_thing.pg.mode"),
    ] {
        let mut estate = applied();
        let text = text + &thing("first", "");
        write(&estate, &text);
        estate.ends(0, "plan -out=next");

        tick(&mut estate, "other");
        write(&estate, &base("db"));
        estate.ends(0, "apply -auto-approve -target=test_thing.db");

        write(&estate, &text);
        has(
            &estate.ends(3, "apply next"),
            "other values for test_thing.",
        );
        assert_eq!(estate.deeds(), [""; 0], "{text}");
    }
}

#[test]
fn a_refresh_that_finds_the_drift_which_a_plan_repairs_leaves_it_valid() {
    let mut estate = applied();
    estate.rules = json!([{"call": "read", "name": "db", "set": {"note": "by hand"}}]);
    estate.ends(0, "plan -out=next");

    estate.run(&["drift"]);
    estate.ends(0, "plan -refresh-only");
    estate.ends(0, "apply next");
    assert_eq!(estate.deeds(), ["update db"]);
}

#[test]
fn a_plan_before_the_take_over_names_no_lineage() {
    let server = Server::start(&[]);
    let estate = before_take_over(&server);
    write(&estate, &(base("db") + &thing("new", "")));
    assert_eq!(estate.json("plan -out=next")["lineage"], "");

    estate.ends(0, "apply next");
    assert_ne!(estate.json("plan")["lineage"], "");
}

#[test]
fn a_plan_before_the_take_over_carries_a_refresh_that_is_asked_for() {
    let server = Server::start(&[]);
    let mut estate = before_take_over(&server);
    write(&estate, &(base("pg") + MOVE));
    estate.rules = json!([{"call": "read", "name": "web", "set": {"note": "by hand"}}]);
    estate.ends(0, "plan -out=next -refresh=all");

    estate.forget();
    estate.ends(0, "apply next");
    assert_eq!(estate.deeds(), ["update web"]);
}

#[test]
fn each_part_of_a_plan_writes_its_own_moves_and_imports() {
    let server = Server::start(&[]);
    let estate = before_take_over(&server);
    write(
        &estate,
        &(base("pg") + MOVE + &import("old") + &thing("new", "")),
    );
    estate.ends(0, "plan -out=next");

    for (flag, expected) in [
        (" -only=test_thing.new", "db new web"),
        (" -only=test_thing.pg", "new pg web"),
        ("", "new old pg web"),
    ] {
        estate.ends(0, &format!("apply{flag} next"));
        assert_eq!(names(&estate), expected);
    }
    estate.ends(0, "plan -detailed-exitcode");
}

#[test]
fn a_move_is_stale_if_another_record_has_taken_its_place() {
    let estate = folder();
    write(&estate, &(thing("db", "") + &thing("twin", "")));
    estate.apply();
    write(&estate, &(thing("pg", "") + &thing("twin", "") + MOVE));
    estate.ends(0, "plan -out=next");

    estate.ends(0, "state mv test_thing.twin test_thing.pg");
    estate.ends(3, "apply next");
    assert_eq!(names(&estate), "db pg");
}

#[test]
fn a_plan_of_another_state_file_takes_nothing_over() {
    let server = Server::start(&[]);
    let estate = before_take_over(&server);
    estate.ends(0, "plan -out=next");

    let mut newer: Value = serde_json::from_str(&estate.world.read("exported")).unwrap();
    newer["serial"] = json!(7);
    server.store().plant(KEY, newer.to_string().into_bytes());
    has(&estate.ends(3, "apply next"), "state file changed");
    assert_eq!(server.keys(""), [KEY]);
}

#[test]
fn one_more_apply_finishes_a_take_over_a_move_and_an_import_after_a_stop_at_any_write() {
    let server = Server::start(&[]);
    let estate = before_take_over(&server);
    write(&estate, &(base("pg") + MOVE + &import("old")));
    estate.ends(0, "plan -out=saved");

    for allowed in (0..).step_by(pravo_trials::stride()) {
        server.store().objects.clear();
        server
            .store()
            .plant(KEY, estate.world.read("exported").into_bytes());
        shell(&estate, "cp saved next");
        let writes = stop_after(&server, allowed);
        estate.run(&["apply", "next"]);
        server.fail(|_| None);

        // The runner is gone, and so is its recovery file.
        shell(&estate, "rm -f pravo.recovery-*");
        if allowed % 2 == 0 {
            estate.ends(0, "plan -out=next");
            estate.ends(0, "apply next");
        } else {
            estate.ends(0, APPLY);
        }
        assert_eq!(names(&estate), "old pg web", "{allowed}");
        assert!(
            estate.deeds().iter().all(|it| it == "update old"),
            "{allowed}"
        );
        estate.ends(0, "plan -detailed-exitcode");
        assert_unlocked(&estate);

        if writes.load(Ordering::Relaxed) <= allowed {
            assert!(allowed > 20, "only {allowed} writes");
            break;
        }
    }
}

#[test]
fn a_first_plan_lists_the_missing_state_once() {
    let server = Server::start(&[]);
    let estate = before_take_over(&server);
    server.store().clear_counts();

    estate.ends(0, "plan -detailed-exitcode");
    let log = server.store().log.clone();
    assert_eq!(
        log.iter().filter(|it| it.0.starts_with("LIST")).count(),
        1,
        "{log:?}"
    );
}

#[test]
fn a_take_over_that_raises_the_format_leaves_a_pack() {
    let estate = folder();
    estate.world.write(
        "many/main.tf",
        r#"resource "terraform_data" "each" { count = 40 }"#,
    );
    let module = r#"module "many" { source = "./many" };"#;
    write(
        &estate,
        &(thing("web", "depends_on = [module.many]") + module),
    );
    estate.ends(0, "init");
    estate.apply();

    let server = Server::start(&[]);
    hand_to_bucket(&estate, &server);
    estate.apply();

    std::fs::remove_dir_all(estate.world.dir.join(".cache/pravo/buckets")).ok();
    let sent = crate::support::bucket::requests(&estate, &server, "plan");
    assert!(sent.len() < 20, "{sent:?}");
}

#[test]
fn a_take_over_needs_to_list_only_the_key_of_the_file() {
    let server = Server::start(&[Quirk::ListsOnly(KEY), Quirk::ShortPages]);
    let estate = before_take_over(&server);
    write(&estate, &(base("db") + &thing("new", "")));

    estate.apply();
    assert_eq!(names(&estate), "db new web");
    estate.ends(0, "plan -detailed-exitcode");
}
