//! Saved plans: when they are stale, and what a part of one does.

use crate::support::estate::Estate;
use crate::support::things::{applied, edit, fresh, spelt_out};
use crate::support::world::has;
use serde_json::{Value, json};
use std::fs;

fn copy(estate: &Estate, from: &str, to: &str) {
    fs::copy(estate.world.dir.join(from), estate.world.dir.join(to)).unwrap();
}

#[test]
fn applies_that_do_nothing_leave_a_plan_current() {
    let text = |size| format!("d: L & {{name: \"d\"}}; a: T & {{note: d.answer, size: {size}}}");
    let estate = applied(&text(1));
    edit(&estate, &text(2));
    estate.ends(0, "plan -out p");
    edit(&estate, &text(1));
    let log = estate.ends(0, "state log -v");
    estate.apply();
    estate.apply();
    assert_eq!(estate.ends(0, "state log -v"), log);
    edit(&estate, &text(2));
    estate.ends(0, "apply p");
    assert_eq!(estate.deeds(), ["update a"]);
}

#[test]
fn a_first_plan_creates_once_however_often_it_is_applied() {
    let estate = fresh("a: T");
    estate.ends(0, "plan -out p");
    copy(&estate, "p", "q");
    estate.ends(0, "apply p");
    has(&estate.ends(0, "apply p"), "Nothing is left to do");
    has(
        &estate.ends(3, "apply q"),
        "a changed in state (revision 1, plan expected 0)",
    );
    assert_eq!(estate.deeds(), ["create a"]);
    has(&estate.ends(0, "state locks"), "No locks");
}

#[test]
fn a_record_that_was_made_anew_is_told_from_the_old_one() {
    let estate = applied("a: T");
    edit(&estate, "a: T; b: T & {note: a.id}");
    estate.ends(0, "plan -out p");
    edit(&estate, "a: T");
    estate.ends(0, "destroy -auto-approve");
    estate.apply();
    edit(&estate, "a: T; b: T & {note: a.id}");
    has(
        &estate.ends(3, "apply p"),
        "a was removed and created again since the plan was made; the plan reads it",
    );
}

#[test]
fn another_version_of_a_provider_is_refused_by_name() {
    let estate = Estate::installed(&spelt_out("a: T"));
    estate.ends(0, "plan -out p");
    let versions = estate
        .world
        .dir
        .join("plugins/registry.opentofu.org/acme/test");
    fs::rename(versions.join("1.0.0"), versions.join("1.1.0")).unwrap();
    estate.ends(0, "init -upgrade");
    has(
        &estate.ends(3, "apply p"),
        "provider test is 1.1.0, the plan was made with 1.0.0",
    );
}

#[test]
fn a_part_takes_what_it_needs_and_nothing_else() {
    let text = |size| {
        format!(
            "a: T & {{size: {size}}}; between: T & {{note: a.id}}; apart: T & {{size: {size}}}
         b: T & {{size: {size}, note: between.id}}; c: T & {{size: b.size}}"
        )
    };
    let estate = applied(&text(1));
    edit(&estate, &text(2));
    assert_eq!(estate.ends(0, "state dependents b"), "c\n");
    estate.ends(0, "plan -out p");
    has(&estate.ends(1, "apply p -only c"), "is -only a,b,c)");
    has(&estate.ends(0, "apply p -only a,b,c"), "0 added, 3 changed");
    assert_eq!(estate.deeds(), ["update a", "update b", "update c"]);
}

#[test]
fn a_part_records_only_the_outputs_that_it_settles() {
    let text = |size| {
        format!(
            "a: T & {{size: {size}}}; b: T & {{size: {size}}}; o1: #Output & {{value: a.size}}
         o2: #Output & {{value: b.size}}; o3: #Output & {{value: a.size + b.size}}"
        )
    };
    let estate = applied(&text(1));
    edit(&estate, &text(2));
    estate.ends(0, "plan -out p");
    estate.ends(0, "apply p -only a");
    assert_eq!(estate.ends(0, "output"), "o1: 2\no2: 1\no3: 2\n");
    estate.ends(0, "apply p");
    assert_eq!(estate.ends(0, "output"), "o1: 2\no2: 2\no3: 4\n");
    estate.ends(0, "plan -destroy -out p");
    estate.ends(0, "apply p -except b");
    assert_eq!(estate.ends(0, "output"), "o2: 2\n");
    estate.ends(0, "apply p");
    assert_eq!(estate.ends(0, "output"), "");
}

#[test]
fn a_part_writes_no_edge_to_what_it_left_out() {
    let estate = applied("svc: T");
    edit(&estate, "svc: T & {$depends_on: [cfg]}; cfg: T; other: T");
    estate.ends(0, "plan -out p");
    let before = estate.record("svc");
    estate.ends(0, "apply p -only other");
    assert_eq!(estate.record("svc"), before);
    estate.ends(0, "apply p -only cfg");
    assert_eq!(estate.ends(0, "state graph"), "svc -> cfg\n");
}

#[test]
fn of_two_applies_of_one_file_each_change_is_made_by_one() {
    let mut estate = fresh("a: T; b: T; c: T");
    estate.rules = json!([{"call": "apply", "delay": 1500}]);
    estate.ends(0, "plan -out p");
    let both = |lines: [&str; 2]| {
        lines
            .map(|line| estate.start(line))
            .map(|mut apply| apply.wait().unwrap().code().unwrap())
    };
    assert_eq!(both(["apply p -only a", "apply p -only b"]), [0, 0]);
    assert_eq!(
        estate.ends(0, "show p").matches("already applied").count(),
        2
    );
    estate.forget();
    let codes = both(["apply p"; 2]);
    assert!(matches!(codes, [0, 0 | 3 | 4] | [3 | 4, 0]), "{codes:?}");
    assert_eq!(estate.deeds(), ["create c"]);
}

#[test]
fn what_turns_out_the_same_is_not_replaced() {
    let estate = applied(
        "gen: T & {$lifecycle: create_before_destroy: true}
        d: L & {name: gen.id}; dep: T & {name: \"of \\(d.answer)\"}",
    );
    has(
        &estate.ends(0, "plan -replace gen -out p"),
        "dep (test_thing) must be replaced",
    );
    estate.ends(0, "apply p");
    assert!(estate.deeds().iter().all(|deed| deed.ends_with(" gen")));
}

#[test]
fn after_an_error_the_rest_is_applied_and_after_a_difference_it_is_not() {
    let mut estate = fresh("a: T; b: T & {note: a.id}; c: T & {note: b.id}");
    let mode = |mode| json!({"call": "plan", "name": "c", "set": {"mode": mode}});
    estate.rules =
        json!([mode("x"), {"call": "apply", "name": "b", "error": "no", "state": "null"}]);
    estate.ends(0, "plan -out p");
    has(
        &estate.ends(1, "apply p"),
        "Recorded 1 of 3 changes; apply the rest with \"pravo apply p\".",
    );
    estate.forget();
    estate.rules = json!([mode("y")]);
    has(
        &estate.ends(3, "apply p"),
        "c: the provider now plans mode: \"y\", the saved plan has \"x\"",
    );
    assert_eq!(estate.deeds(), ["create b"]);
    has(&estate.ends(3, "apply p"), "b changed in state");
}

#[test]
fn a_refused_update_or_delete_leaves_the_plan_good_unless_a_read_finds_a_change() {
    for edited in ["a: T & {note: \"new\"}; b: T", "b: T"] {
        let refusal = json!({"call": "apply", "name": "a", "error": "frozen"});
        let mut estate = applied("a: T; b: T");
        edit(&estate, edited);
        estate.ends(0, "plan -out p");

        estate.rules = json!([refusal]);
        has(&estate.ends(1, "apply p"), "apply the rest with");
        estate.rules = json!([]);
        estate.ends(0, "apply p");
        estate.ends(0, "plan -detailed-exitcode");
    }

    let mut estate = applied("a: T");
    edit(&estate, "a: T & {note: \"new\"}");
    estate.ends(0, "plan -out p");
    estate.rules = json!([
        {"call": "apply", "error": "half done"},
        {"call": "read", "times": 1},
        {"call": "read", "set": {"note": "new"}},
    ]);
    has(
        &estate.ends(1, "apply p"),
        "p can't do the rest; make a new plan.",
    );
    estate.ends(3, "apply p");
}

#[test]
fn a_create_that_may_have_happened_is_repeated_only_by_a_plan_that_warns() {
    let mut estate = fresh("a: T");
    estate.ends(0, "plan -out p");
    estate.rules = json!([{"call": "apply", "die": "panic: no memory"}]);
    estate.ends(1, "apply p");
    estate.rules = json!([]);
    has(
        &estate.ends(3, "apply p"),
        "a was left locked by an apply that stopped",
    );
    estate.ends(0, "plan --reserve 5m");
    has(
        &estate.ends(0, "plan -out p"),
        "look for an object nobody manages",
    );
    estate.ends(0, "apply p");
    has(&estate.ends(0, "state locks"), "No locks");
}

#[test]
fn a_file_carries_private_bytes_and_no_ephemeral_value() {
    let text = |size| {
        format!(
            "e: $test.#Ephemeral.test_lookup & {{name: \"e\"}}
         a: T & {{size: {size}, secret: e.answer, any: {{\"$unknown\": [1.5, null]}}}}"
        )
    };
    let mut estate = fresh(&text(1));
    let bytes: Value = (0..=255).collect();
    let token = |token| json!({"call": "open", "set": {"answer": token}});
    estate.rules = json!([{"call": "apply", "private": bytes}, token("first-token")]);
    estate.apply();
    edit(&estate, &text(2));
    estate.ends(0, "plan -out p");
    assert!(
        !fs::read_to_string(estate.world.dir.join("p"))
            .unwrap()
            .contains("-token")
    );
    estate.forget();
    estate.rules = json!([token("second-token")]);
    estate.ends(0, "apply p");
    let call = &estate.asked("apply")[0];
    assert_eq!(call["private"], bytes);
    assert_eq!(call["config"]["secret"], "second-token");
    assert_eq!(call["prior"]["any"], json!({"$unknown": [1.5, null]}));
}

#[test]
fn the_file_tells_other_programs_what_it_expects_and_what_is_applied() {
    let estate = applied("a: T");
    edit(&estate, "a: T; b: T & {note: a.id}; c: T & {note: b.id}");
    let document = estate.json("plan -out p --actor ann");
    let read = || serde_json::from_str::<Value>(&estate.world.read("p")).unwrap();
    let file = read();
    for name in [
        "created",
        "command",
        "actor",
        "tags",
        "lineage",
        "providers",
    ] {
        assert!(
            !file[name].is_null() && file[name] == document[name],
            "{name}"
        );
    }
    assert!(file["user"].is_string() && file["host"].is_string());
    let hash = pravo_model::hash::sha256_hex(estate.world.read("main.cue").as_bytes());
    assert_eq!(file["files"]["main.cue"], hash);
    assert_eq!(file["expects"]["b"]["revision"], 0);
    assert_eq!(file["reads"]["a"]["revision"], 1);
    assert!(file.get("applied").is_none());

    // The edges are internal in the file, and public in its document.
    let shown = estate.json("show p");
    let mut changes = shown["changes"].as_array().unwrap().iter();
    let reader = changes.find(|it| it["addr"] == "c").unwrap();
    assert_eq!(reader["dependencies"], json!(["b"]));

    estate.ends(0, "apply p -only b");
    let txn = &estate.record("b").unwrap()["txn"];
    assert_eq!(read()["applied"], json!({"b": txn}));
    assert_eq!(
        read()["expects"]["b"],
        json!({"revision": 1, "generation": txn})
    );
}

#[test]
fn a_verbose_apply_names_the_files_that_make_a_plan_stale() {
    let estate = fresh("a: T");
    let package = estate
        .world
        .read("main.cue")
        .lines()
        .next()
        .unwrap()
        .to_owned();
    estate.world.write("old.cue", &package);
    estate.ends(0, "plan -out p");
    fs::rename(
        estate.world.dir.join("old.cue"),
        estate.world.dir.join("new.cue"),
    )
    .unwrap();
    edit(&estate, "a: T // a comment");
    let said = estate.ends(3, "apply p -v");
    let named = said
        .lines()
        .filter_map(|line| line.strip_suffix(" since the plan was made"));
    assert_eq!(
        Vec::from_iter(named),
        [
            "main.cue changed",
            "new.cue was added",
            "old.cue was removed",
            "  - the configuration changed"
        ]
    );
}

#[test]
fn the_blast_radius_follows_recorded_edges_where_the_declared_ones_differ() {
    let estate = applied("a: T; b: T & {$depends_on: [a]}; c: T & {$depends_on: [b]}; d: T");
    let radius = |short| {
        edit(&estate, short);
        estate.json("plan")["summary"]["blast_radius"].clone()
    };
    assert_eq!(
        radius("a: T & {size: 2}; b: T; c: T & {$depends_on: [b]}; d: T & {$depends_on: [a]}"),
        3
    );
    assert_eq!(radius("a: T; c: T; d: T & {$depends_on: [e]}; e: T"), 3);
}
