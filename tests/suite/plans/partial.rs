//! Plans and applies of a part of an estate: `-only` and `-except`.

use super::folder::{applied_folder, write};
use crate::support::estate::Estate;
use crate::support::folder::thing;
use crate::support::things::{applied, edit, fresh};
use crate::support::world::has;
use serde_json::json;

const CHAIN: &str = "a: T; b: T & {note: a.id}; c: T & {note: b.id}; other: T";

fn deeds(estate: &Estate, flags: &str) -> String {
    estate.ends(0, &format!("apply -auto-approve {flags}"));
    let mut deeds = estate.deeds();
    deeds.sort();
    deeds.join(", ")
}

#[test]
fn a_selection_is_closed_under_dependencies() {
    assert_eq!(deeds(&fresh(CHAIN), "-only b"), "create a, create b");
    assert_eq!(deeds(&fresh(CHAIN), "-except b"), "create a, create other");
    assert_eq!(
        deeds(&applied(CHAIN), "-destroy -only b"),
        "delete b, delete c"
    );
    assert_eq!(
        deeds(&applied(CHAIN), "-destroy -except b"),
        "delete c, delete other"
    );
}

#[test]
fn a_delete_comes_with_what_still_uses_the_object() {
    for (flags, wanted) in [
        ("-only b", "delete b, update c"),
        ("-except c", "delete other"),
    ] {
        let estate = applied(CHAIN);
        edit(&estate, "c: T");
        assert_eq!(deeds(&estate, flags), wanted);
    }
}

#[test]
fn what_is_left_out_is_not_planned_and_the_plan_says_so() {
    let mut estate = fresh(&format!(
        "{CHAIN}; near: #Output & {{value: a.id}}; far: #Output & {{value: c.id}}"
    ));
    estate.rules = json!([{"call": "plan", "name": "b", "error": "no such kind yet"}]);
    estate.ends(1, "plan");
    let reported = estate.ends(0, "plan -only a -out p");
    has(
        &reported,
        "this plan is partial; it leaves out these, which may have changes: b, c, other",
    );
    has(&reported, "Graph: planned 1 of 4, 3 left out.");
    assert_eq!(estate.json("show p")["partial"], true);
    estate.ends(0, "apply p");
    let outputs = estate.json("output");
    assert!(outputs.get("near").is_some() && outputs.get("far").is_none());
    has(
        &estate.ends(0, "plan -only a"),
        "No changes in the selected part.",
    );
    has(
        &estate.ends(0, "why -only a c"),
        "left out by -only or -except",
    );
}

#[test]
fn a_field_selects_what_it_holds_and_what_decides_that() {
    let text = "a: T; other: T
        group: {if a.id != \"\" {x: $test.#Resource.test_thing & {name: \"x\"}}}";
    for name in ["group", "group.x"] {
        let estate = fresh(text);
        assert_eq!(
            deeds(&estate, &format!("-only {name}")),
            "create a, create x"
        );
    }
}

#[test]
fn a_move_is_made_or_left_out_as_a_whole() {
    let estate = applied("old: T; other: T");
    edit(
        &estate,
        "new: T & {name: \"old\", $from: \"old\"}; other: T & {size: 1}",
    );
    assert_eq!(deeds(&estate, "-except new"), "update other");
    assert!(estate.record("old").is_some());
    assert_eq!(deeds(&estate, "-only old"), "");
    assert!(estate.record("new").is_some());
}

#[test]
fn selections_that_cannot_be_planned_are_refused() {
    let estate = applied("a: T & {$lifecycle: create_before_destroy: true}; b: T & {note: a.id}");
    for (flags, wanted) in [
        ("-only typo", "-only typo: there is no such resource"),
        ("-except typo", "-except typo: there is no such resource"),
        ("-only a -replace b", "-replace b: -only leaves it out"),
    ] {
        has(&estate.ends(1, &format!("plan {flags}")), wanted);
    }
}

#[test]
fn destroy_takes_a_part() {
    let estate = applied("a: T; b: T; c: T");
    estate.ends(0, "destroy -auto-approve -only a");
    estate.ends(0, "destroy -auto-approve -except b");
    assert_eq!(estate.deeds(), ["delete a", "delete c"]);
}

#[test]
fn a_move_is_no_delete_and_brings_no_user_along() {
    for flags in ["-only old,net", "-only net", "-except db"] {
        let estate = applied("old: T & {name: \"net\"}; db: T & {note: old.id}");
        edit(
            &estate,
            "net: T & {$from: \"old\", size: 2}; db: T & {note: net.id, size: 2}",
        );
        assert_eq!(deeds(&estate, flags), "update net", "{flags}");
    }
}

#[test]
fn an_old_object_stays_deposed_until_its_users_are_selected() {
    let mut estate =
        applied("a: T & {$lifecycle: create_before_destroy: true}; b: T & {note: a.id}");
    estate.rules = json!([{"call": "plan", "name": "a2", "replace": ["name"]}]);
    edit(
        &estate,
        "a: T & {name: \"a2\", $lifecycle: create_before_destroy: true}; b: T & {note: a.id}",
    );

    assert_eq!(deeds(&estate, "-only a"), "create a2");
    assert_eq!(deeds(&estate, "-only a"), "");
    estate.apply();
    assert_eq!(estate.deeds(), ["update b", "delete a"]);
}

#[test]
fn a_namesake_under_another_alias_is_one_object_if_both_are_configured_alike() {
    let text = |label: &str, alias: &str| {
        format!(
            r#"provider "test" {{; alias = "one"; token = "t"; endpoint = "here"; }}
            provider "test" {{; alias = "alike"; token = "t"; endpoint = "here"; }}
            provider "test" {{; alias = "far"; token = "t"; endpoint = "there"; }}
            resource "test_thing" "{label}" {{; provider = test.{alias}; name = "logs"; }}"#
        )
    };
    let estate = applied_folder(&text("old", "one"));

    write(&estate, &text("new", "alike"));
    has(
        &estate.ends(1, "plan -target test_thing.new"),
        "which has the same name",
    );
    write(&estate, &text("new", "far"));
    has(&estate.ends(0, "plan -target test_thing.new"), "1 to add");
}

#[test]
fn a_loop_that_is_not_selected_is_no_work_that_is_left() {
    let estate = applied_folder("");
    let rules = thing("rule", "for_each = toset([test_thing.server.id])");
    let output = r#"output "rules" { value = keys(test_thing.rule) }"#;
    write(&estate, &format!("{}{rules}{output}", thing("server", "")));

    let plan = estate.ends(0, "plan -target test_thing.server -out p");
    has(&plan, "which may have changes: test_thing.rule");
    estate.ends(0, "apply p");
    assert_eq!(estate.deeds(), ["create server"]);
}

#[test]
fn a_selection_writes_the_outputs_that_read_what_it_changes() {
    let text = |release: &str, count: usize| {
        format!(
            r#"resource "terraform_data" "web" {{
              count = {count}; input = "{release}${{count.index}}"
            }}
            output "servers" {{ value = join(",", terraform_data.web[*].output) }}
            output "release" {{ value = "{release}" }}"#
        )
    };
    let estate = applied_folder(&text("old", 3));
    let outputs_after = |count: usize, target: &str| {
        write(&estate, &text("new", count));
        deeds(&estate, &format!("-target terraform_data.{target}"));
        ["servers", "release"].map(|it| estate.ends(0, &format!("output -raw {it}")))
    };

    assert_eq!(outputs_after(3, "web[0]"), ["new0,old1,old2", "old"]);
    assert_eq!(outputs_after(2, "web[2]"), ["new0,old1", "old"]);
    assert_eq!(outputs_after(0, "web")[0], "");
}
