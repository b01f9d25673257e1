//! Which provider instance destroys an object, when instances are renamed or removed.

use super::{edit, has, standing};
use crate::estate::Estate;
use serde_json::{Value, json};

const FIRST: &str = ", $lifecycle: create_before_destroy: true";

/// Declares instances, each as `KEY=ENDPOINT`, and a thing of the first one.
fn estate_of(instances: &str, name: &str, more: &str) -> String {
    let instances: Vec<_> = instances
        .split(' ')
        .filter_map(|one| one.split_once('='))
        .collect();
    let declared = instances
        .iter()
        .map(|(key, at)| format!("${key}: test.#Provider & {{endpoint: {at:?}}};"));
    let (declared, key): (String, _) = (declared.collect(), instances[0].0);
    format!("{declared} a: ${key}.#Resource.test_thing & {{name: {name:?}{more}}}")
}

/// Returns the endpoints at which objects were destroyed since the last call.
fn deleted_at(estate: &Estate) -> Vec<Value> {
    let configured = estate.asked("configure");
    let calls = estate.asked("apply").into_iter();
    let deletes = calls.filter(|call| call["planned"].is_null());
    let endpoint = |call: Value| {
        let own = configured.iter().find(|one| one["pid"] == call["pid"]);
        own.unwrap()["config"]["endpoint"].clone()
    };
    let found = deletes.map(endpoint).collect();
    estate.forget();
    found
}

#[test]
fn a_replaced_object_is_destroyed_where_it_was_made() {
    for (after, endpoint) in [
        ("new=eu", "eu"),
        // The names are swapped.
        ("two=eu one=us", "eu"),
        ("two=us one=eu", "eu"),
        // Only this instance is left, and the plan found the object through it.
        ("new=eu2", "eu2"),
    ] {
        for order in ["", FIRST] {
            let estate = standing(&estate_of("one=eu two=us", "a", order));
            edit(&estate, &estate_of(after, "b", order));
            estate.apply();
            assert_eq!(deleted_at(&estate), [endpoint], "{after}{order}");
        }
    }
}

#[test]
fn a_removed_resource_is_destroyed_through_the_instance_with_its_configuration() {
    let estate = standing(&estate_of("main=east next=west", "a", ""));
    let instances = r#"$old: test.#Provider & {endpoint: "east"}
        $main: test.#Provider & {endpoint: "west"}"#;
    edit(&estate, instances);
    estate.apply();
    assert_eq!(deleted_at(&estate), ["east"]);
}

#[test]
fn a_renamed_instance_serves_drift_and_destroy_only_with_the_recorded_configuration() {
    let estate = standing(&estate_of("one=eu", "a", ""));
    edit(&estate, &estate_of("new=us", "a", ""));
    has(&estate.ends(1, "destroy -auto-approve"), "put $one back");
    edit(&estate, &estate_of("new=eu one=us", "a", ""));
    estate.ends(0, "drift");
    estate.ends(0, "destroy -auto-approve");
    assert_eq!(deleted_at(&estate), ["eu"]);
}

#[test]
fn a_deposed_object_follows_a_rename_and_no_other_change() {
    for (second, third, is_cleared) in [
        ("one=eu", "new=eu", true),
        ("two=us one=eu", "two=us", false),
    ] {
        let mut estate = standing(&estate_of("one=eu", "a", FIRST));
        edit(&estate, &estate_of(second, "b", FIRST));
        estate.rules = json!([{"call": "apply", "name": "a", "error": "busy"}]);
        estate.ends(1, "apply -auto-approve");
        estate.rules = json!([]);
        estate.forget();
        edit(&estate, &estate_of(third, "b", FIRST));
        if !is_cleared {
            has(&estate.ends(1, "apply -auto-approve"), "put $one back");
            edit(&estate, &estate_of(second, "b", FIRST));
        }
        estate.apply();
        assert_eq!(deleted_at(&estate), ["eu"]);
    }
}

#[test]
fn a_removed_instance_is_made_up_only_if_it_had_no_configuration() {
    let secret = "s: pravo.#SecretEnv & {name: \"USER\"};";
    for (config, code) in [("", 0), ("token: \"t\"", 1), ("endpoint: s.value", 1)] {
        let thing = "a: $one.#Resource.test_thing & {name: \"a\"}";
        let estate = standing(&format!(
            "{secret} $one: test.#Provider & {{{config}}}; {thing}"
        ));
        assert!(estate.record("a").unwrap().get("provider_config").is_none());
        edit(&estate, "");
        let reported = estate.ends(code, "apply -auto-approve");
        assert_eq!(reported.contains("put $one back"), code == 1, "{reported}");
    }
}
