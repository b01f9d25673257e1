//! An apply makes the next plan read what it may have damaged, and nothing else.

use crate::support::estate::Estate;
use crate::support::things::{applied, edit};
use crate::support::world::has;
use serde_json::json;

const TRUSTING: &str = r#"$settings: pravo.#Settings & {refresh: "1h"};"#;

/// Returns the names of the objects that a plan reads, sorted.
fn read_by_plan(estate: &Estate) -> Vec<String> {
    estate.forget();
    estate.plan();
    let calls = estate.asked("read").into_iter();
    let mut names =
        Vec::from_iter(calls.map(|call| call["state"]["name"].as_str().unwrap().to_owned()));
    names.sort();
    names
}

fn family() -> Estate {
    applied(&format!(
        "{TRUSTING} role: T; other: T; grant: T & {{note: role.name}}; leaf: T & {{note: grant.name}}
        found: L & {{name: role.name}}; far: T & {{note: found.name}}"
    ))
}

#[test]
fn the_users_of_a_destroyed_object_are_read_once_and_keep_their_revisions() {
    let estate = family();
    estate.ends(0, "apply -auto-approve -replace role");
    assert_eq!(estate.record("grant").unwrap()["revision"], 1);
    assert_eq!(read_by_plan(&estate), ["far", "grant"]);
    assert_eq!(read_by_plan(&estate), [""; 0]);
}

#[test]
fn the_doubt_goes_on_down_where_an_object_is_gone() {
    let mut estate = family();
    estate.ends(0, "apply -auto-approve -replace role");
    estate.rules = json!([{"call": "read", "name": "grant", "state": "null"}]);
    has(&estate.ends(0, "apply -auto-approve"), "the object is gone");
    assert_eq!(read_by_plan(&estate), ["leaf"]);
}

#[test]
fn the_users_are_in_doubt_before_the_delete_begins() {
    let mut estate = family();
    estate.rules = json!([{"call": "apply", "until_stop": true}]);
    let mut apply = estate.start("apply -auto-approve -replace role");
    estate.wait_for("apply");
    apply.kill().unwrap();
    apply.wait().unwrap();
    assert!(estate.record("grant").unwrap()["refreshed_at"].is_null());
}

#[test]
fn a_record_with_the_name_of_a_destroyed_object_is_read() {
    let rest = format!(r#"{TRUSTING} other: T; new: T & {{name: "old", size: 2}}"#);
    let estate = applied(&format!("{rest}; old: T"));
    edit(&estate, &rest);
    estate.apply();
    assert_eq!(read_by_plan(&estate), ["old"]);
}

#[test]
fn a_record_is_read_after_a_failed_call_even_if_the_edit_is_taken_back() {
    for next in ["a: T & {size: 2}", ""] {
        for state in [None, Some("null")] {
            let text = format!("{TRUSTING} a: T");
            let mut estate = applied(&text);
            estate.rules = json!([{"call": "apply", "error": "timeout", "state": state}]);
            edit(&estate, &format!("{TRUSTING} {next}"));
            estate.fail();
            edit(&estate, &text);
            assert_eq!(read_by_plan(&estate), ["a"], "{next} {state:?}");
        }
    }
}

#[test]
fn an_untainted_object_is_read_and_stays() {
    let mut estate = crate::support::things::fresh(&format!("{TRUSTING} a: T"));
    estate.rules = json!([{"call": "apply", "error": "half done"}]);
    estate.fail();
    estate.rules = json!([]);

    estate.ends(0, "untaint a");
    has(&estate.ends(1, "untaint a"), "a is not tainted");
    assert_eq!(read_by_plan(&estate), ["a"]);
    estate.apply();
    assert_eq!(estate.deeds(), [""; 0]);
}
