//! Which provider instance destroys an object, when instances are renamed or removed.

use crate::plans::folder;
use crate::support::estate::{Estate, Judged};
use crate::support::things::{applied, edit};
use crate::support::world::has;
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
    deleted_with(estate, "endpoint")
}

/// Returns a setting of each instance that destroyed an object since the last call.
fn deleted_with(estate: &Estate, setting: &str) -> Vec<Value> {
    let configured = estate.asked("configure");
    let calls = estate.asked("apply").into_iter();
    let deletes = calls.filter(|call| call["planned"].is_null());
    let endpoint = |call: Value| {
        let own = configured.iter().find(|one| one["pid"] == call["pid"]);
        own.unwrap()["config"][setting].clone()
    };
    let found = deletes.map(endpoint).collect();
    estate.forget();
    found
}

#[test]
fn a_replaced_object_is_destroyed_where_the_plan_has_found_it() {
    for (after, endpoint) in [
        ("new=eu", "eu"),
        // The names are swapped.
        ("two=eu one=us", "eu"),
        // The plan has shown the object that this instance found.
        ("two=us one=eu", "us"),
        ("new=eu2", "eu2"),
    ] {
        for order in ["", FIRST] {
            let estate = applied(&estate_of("one=eu two=us", "a", order));
            edit(&estate, &estate_of(after, "b", order));
            estate.apply();
            assert_eq!(deleted_at(&estate), [endpoint], "{after}{order}");
        }
    }
}

#[test]
fn a_removed_resource_gets_another_instance_only_once_its_own_is_gone() {
    let estate = applied(&estate_of("main=east next=west", "a", ""));
    let old = r#"$old: test.#Provider & {endpoint: "east"};"#;

    // A forgotten tag looks just like this.
    edit(
        &estate,
        &format!(r#"{old} $main: test.#Provider & {{endpoint: "west"}}"#),
    );
    has(
        &estate.ends(1, "apply -auto-approve"),
        "main has another configuration",
    );

    edit(&estate, old);
    estate.apply();
    assert_eq!(deleted_at(&estate), ["east"]);
}

#[test]
fn a_renamed_instance_serves_drift_and_destroy_only_with_the_recorded_configuration() {
    let estate = applied(&estate_of("one=eu", "a", ""));
    edit(&estate, &estate_of("new=us", "a", ""));
    has(&estate.ends(1, "destroy -auto-approve"), "put $one back");
    edit(&estate, &estate_of("new=eu one=us", "a", ""));
    estate.ends(0, "drift");
    estate.ends(0, "destroy -auto-approve");
    assert_eq!(deleted_at(&estate), ["eu"]);
}

#[test]
fn a_deposed_object_follows_a_rename_and_no_other_change() {
    for (second, third, is_cleared) in [("one=eu", "new=eu", true), ("one=eu", "two=us", false)] {
        let mut estate = applied(&estate_of("one=eu", "a", FIRST));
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
        let estate = applied(&format!(
            "{secret} $one: test.#Provider & {{{config}}}; {thing}"
        ));
        assert!(estate.record("a").unwrap().get("provider_config").is_none());
        edit(&estate, "");
        let reported = estate.ends(code, "apply -auto-approve");
        assert_eq!(reported.contains("put $one back"), code == 1, "{reported}");
    }
}

/// Declares instances at one endpoint, each as `KEY=TOKEN`, beside the secrets that they may read.
fn accounts(instances: &str) -> String {
    let mut text = r#"prod: pravo.#SecretEnv & {name: "LANG"}
        trial: pravo.#SecretEnv & {name: "USER"}
        _tokens: {live: "C.UTF-8", other: "tester"};"#
        .to_owned();
    for (key, token) in instances.split(' ').filter_map(|one| one.split_once('=')) {
        text += &format!("${key}: test.#Provider & {{endpoint: \"eu\", token: {token}}};");
    }
    text
}

fn thing_of(key: &str, name: &str) -> String {
    format!("a: ${key}.#Resource.test_thing & {{name: {name:?}{FIRST}}}")
}

#[test]
fn an_instance_with_other_credentials_never_stands_in() {
    // The tokens of two accounts, and true if their origins prove which is which.
    for (prod, trial, is_proven) in [
        ("prod.value", "trial.value", true),
        ("_tokens.live", "_tokens.other", true),
        ("prod.value", "null", true),
        (r#""x"+prod.value"#, r#""x"+trial.value"#, false),
    ] {
        let estate =
            applied(&(accounts(&format!("one={prod} two={trial}")) + &thing_of("two", "a")));
        edit(&estate, &accounts(&format!("one={prod}")));
        has(&estate.ends(1, "apply -auto-approve"), "put $two back");

        edit(&estate, &accounts(&format!("two={prod} one={trial}")));
        let refusal = estate.ends(1, "apply -auto-approve");
        if is_proven {
            has(&refusal, "one has the old one");
            edit(&estate, &accounts(&format!("one={prod} two={trial}")));
            estate.apply();
            let token = json!((trial != "null").then_some("tester"));
            assert_eq!(deleted_with(&estate, "token"), [token]);
        } else {
            has(&refusal, "it is not certain");
        }
    }
}

#[test]
fn equal_origins_prove_nothing_for_a_secret_that_is_computed_or_written_in_place() {
    for (prod, trial) in [(r#""p""#, r#""q""#), ("prod.value", r#"prod.value+"2""#)] {
        let estate =
            applied(&(accounts(&format!("one={prod} two={trial}")) + &thing_of("two", "a")));
        edit(&estate, &accounts(&format!("one={prod}")));
        has(&estate.ends(1, "apply -auto-approve"), "put $two back");

        edit(
            &estate,
            &(accounts(&format!("one={prod} new={trial}")) + &thing_of("new", "a")),
        );
        estate.ends(0, "destroy -auto-approve");
    }
}

#[test]
fn only_an_apply_records_that_a_secret_comes_from_elsewhere() {
    let estate = applied(&(accounts("one=trial.value") + &thing_of("one", "a")));
    let origins = || estate.record("a").unwrap()["provider_secrets"]["origins"].clone();
    let mut rotated = estate.command(&["plan", "-detailed-exitcode"]);
    assert!(rotated.env("USER", "next").judged(&estate).status.success());
    assert_eq!(estate.count_asked("read"), 0);

    edit(
        &estate,
        &(accounts("one=prod.value") + &thing_of("one", "a")),
    );
    estate.plan();
    assert_eq!(estate.count_asked("read"), 1);
    assert_eq!(origins(), json!({"token": ["env USER"]}));
    estate.apply();
    assert_eq!(origins(), json!({"token": ["env LANG"]}));
}

#[test]
fn a_deposed_object_is_destroyed_in_its_own_account_after_a_rename() {
    let both = accounts("one=prod.value two=trial.value");
    let mut estate = applied(&(both.clone() + &thing_of("two", "a")));
    edit(&estate, &(both + &thing_of("two", "b")));
    estate.rules = json!([{"call": "apply", "name": "a", "error": "busy"}]);
    estate.ends(1, "apply -auto-approve");

    estate.rules = json!([]);
    estate.forget();
    edit(
        &estate,
        &(accounts("one=prod.value new=trial.value") + &thing_of("new", "b")),
    );
    estate.apply();
    assert_eq!(deleted_with(&estate, "token"), ["tester"]);
}

#[test]
fn a_record_without_origins_gets_a_stand_in_only_if_there_is_one_candidate() {
    let estate = applied(&(accounts("old=trial.value") + &thing_of("old", "a")));
    estate
        .world
        .alter("pravo.state/resources/a.json", |record| {
            record
                .as_object_mut()
                .unwrap()
                .remove("provider_secrets")
                .unwrap();
        });
    edit(&estate, &accounts("one=prod.value two=trial.value"));
    has(&estate.ends(1, "apply -auto-approve"), "put $old back");
    edit(&estate, &accounts("two=trial.value"));
    estate.apply();
    assert_eq!(deleted_with(&estate, "token"), ["tester"]);
}

#[test]
fn an_object_is_read_before_it_is_updated_at_an_endpoint_that_the_apply_decides() {
    let text = |place: &str| {
        format!(
            "place: T & {{name: {place:?}}}; $in: test.#Provider & {{endpoint: place.id+place.name}}
            a: $in.#Resource.test_thing & {{name: \"a\", note: {place:?}}}"
        )
    };
    let mut estate = applied(&text("eu"));
    edit(&estate, &text("us"));
    estate.apply();
    assert!(estate.deeds().contains(&"update a".to_owned()));

    edit(&estate, &text("asia"));
    estate.rules = json!([{"call": "read", "name": "a", "state": "null"}]);
    has(&estate.fail(), "with it the object is not found");
    assert!(!estate.deeds().contains(&"update a".to_owned()));
    has(&estate.plan(), "a (test_thing) will be created");
}

/// Declares two instances in a folder, with these endpoints, and what follows.
fn folder_of(first: &str, second: &str, resources: &str) -> String {
    let instance =
        |alias, at| format!("provider \"test\" {{; alias = {alias:?}; endpoint = {at:?}; }};");
    instance("one", first) + &instance("two", second) + resources
}

fn thing(alias: &str, name: &str) -> String {
    format!("resource \"test_thing\" \"a\" {{; provider = test.{alias}; name = {name:?}; }}")
}

#[test]
fn a_folder_replaces_the_object_that_its_plan_has_read() {
    for edited in [
        folder_of("eu", "us", &thing("two", "b")),
        folder_of("us", "eu", &thing("one", "b")),
    ] {
        let estate = folder::applied_folder(&folder_of("eu", "us", &thing("one", "a")));
        folder::write(&estate, &edited);
        estate.apply();
        assert_eq!(deleted_at(&estate), ["us"], "{edited}");
    }
}

#[test]
fn a_folder_destroys_nothing_through_an_instance_that_it_has_never_named() {
    let estate = folder::applied_folder(&folder_of("prod", "prod", &thing("one", "a")));
    folder::write(&estate, &folder_of("dev", "prod", &thing("one", "a")));
    let refusal = estate.ends(1, "destroy -auto-approve");
    has(&refusal, "has another configuration than it had");
    assert_eq!(deleted_at(&estate), [""; 0]);

    folder::write(&estate, &folder_of("dev", "prod", &thing("two", "a")));
    estate.ends(0, "destroy -auto-approve");
    assert_eq!(deleted_at(&estate), ["prod"]);
}
