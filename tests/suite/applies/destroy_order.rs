//! An object stays for as long as another may use it, also through a data source.

use crate::support::things::{applied, edit};
use crate::support::world::has;
use serde_json::json;

const CHAIN: &str = "net: T; found: L & {name: net.name}; host: T & {note: found.answer}";

#[test]
fn a_user_behind_a_data_source_goes_first() {
    for is_of_earlier_release in [false, true] {
        let mut estate = applied(CHAIN);
        if is_of_earlier_release {
            estate
                .world
                .alter("pravo.state/resources/host.json", |record| {
                    record.as_object_mut().unwrap().remove("also_uses").unwrap();
                });
        }
        edit(&estate, r#"found: L & {name: "default"}"#);
        has(
            &estate.ends(1, "plan -only net"),
            "would have to destroy these too: host",
        );

        // The second apply finds the data source with its new edges.
        estate.rules = json!([{"call": "apply", "name": "host", "error": "busy"}]);
        estate.fail();
        estate.fail();
        assert_eq!(estate.deeds(), ["delete host", "delete host"]);
    }
}

#[test]
fn the_old_edges_outlive_a_failed_update() {
    let mut estate = applied("old: T; new: T; host: T & {note: old.name}");
    edit(&estate, "new: T; host: T & {note: new.name}");
    estate.rules =
        json!([{"call": "apply", "name": "host", "error": "busy", "set": {"note": "old"}}]);
    estate.fail();
    estate.fail();
    assert_eq!(estate.deeds(), ["update host", "update host"]);

    estate.rules = json!([]);
    estate.apply();
    assert_eq!(estate.deeds(), ["update host", "delete old"]);
    assert!(estate.record("host").unwrap()["also_uses"].is_null());
}

#[test]
fn a_saved_plan_destroys_nothing_that_has_a_new_user_behind_a_data_source() {
    let before = "net: T; found: L & {name: net.name}";
    let estate = applied(before);
    estate.ends(0, "plan -replace net -out saved");
    edit(&estate, CHAIN);
    estate.apply();
    edit(&estate, before);
    has(
        &estate.ends(3, "apply saved"),
        "host has come to depend on it",
    );
}

#[test]
fn a_replacement_waits_with_the_record_that_uses_its_object() {
    let text = |version: u8| {
        format!(
            r#"zones: T & {{name: "zones{version}"}}; net: T & {{name: "net{version}"}}
            out: #Output & {{value: net.name}}
            if zones.id != "" {{
                host: T & {{name: "in-" + net.name}}
            }}"#
        )
    };
    let mut estate = applied(&text(1));
    estate.rules = json!([{"call": "plan", "replace": ["name"]}]);
    edit(&estate, &text(2));
    has(
        &estate.ends(0, "plan -out saved"),
        "net has to be replaced, but",
    );
    let printed = estate.ends(3, "apply saved");
    assert!(
        !printed.contains("second opinion") && !printed.contains("another apply"),
        "{printed}"
    );
    assert_eq!(estate.deeds(), ["delete zones1", "create zones2"]);
    has(&estate.ends(0, "output out"), "net1");

    estate.apply();
    assert_eq!(estate.deeds()[..2], ["delete in-net1", "delete net1"]);
}

/// Returns a resource that is replaced with `create_before_destroy` when its name changes.
fn renewed(name: &str) -> String {
    format!("server: T & {{name: {name:?}, $lifecycle: create_before_destroy: true}};")
}

#[test]
fn an_old_object_stays_until_all_below_its_successor_is_made() {
    let check = r#"check: T & {name: "check-" + server.name}"#;
    for below in [
        check.to_owned(),
        format!("{check}; user: T & {{note: check.id}}"),
    ] {
        let mut estate = applied(&(renewed("old") + &below));
        edit(&estate, &(renewed("new") + &below));

        // The second apply finds no record of the check, which was destroyed first.
        estate.rules = json!([{"call": "apply", "name": "check-new", "error": "not healthy"}]);
        estate.fail();
        estate.fail();
        assert!(
            !estate.deeds().contains(&"delete old".to_owned()),
            "{below}"
        );

        estate.rules = json!([]);
        estate.apply();
        assert_eq!(estate.deeds().last().unwrap(), "delete old", "{below}");
    }
}

#[test]
fn a_user_goes_first_although_the_record_in_between_is_gone() {
    let chain = |zone| {
        format!(
            "net: T; subnet: T & {{name: {zone:?}, note: net.id}}; host: T & {{note: subnet.id}}"
        )
    };
    let mut estate = applied(&chain("one"));
    edit(&estate, &chain("two"));
    estate.rules = json!([{"call": "apply", "name": "two", "error": "full", "state": "null"}]);
    estate.fail();
    assert_eq!(estate.deeds(), ["delete one", "create two"]);

    estate.rules = json!([{"call": "apply", "name": "host", "error": "busy"}]);
    estate.ends(1, "destroy -auto-approve");
    assert_eq!(estate.deeds(), ["delete host"]);
}
