//! Plans and applies of a part of an estate: `-only` and `-except`.

use crate::support::estate::Estate;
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
        assert_eq!(deeds(&estate, &format!("-only {name}")), "create a");
        assert_eq!(deeds(&estate, &format!("-only {name}")), "create x");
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
        ("-only a -replace a", "b still uses the object of a"),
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
