//! Applies that take turns because their resources may write one parent object.

use crate::support::bucket::{MINIO, served};
use crate::support::commands::{APPLY, assert_unlocked, ended};
use crate::support::estate::Estate;
use crate::support::folder::{folder, thing, write};
use crate::support::things::edit;
use crate::support::world::{has, wait_until};
use serde_json::json;
use std::io::{BufRead, BufReader};
use std::process::Child;

const FAMILY: &str = r#"lock_families = { groups = ["test_th*"] }"#;

fn folder_with(setting: &str, text: &str) -> Estate {
    let estate = folder();
    estate.world.write("pravo.hcl", setting);
    write(&estate, text);
    estate
}

/// Starts an apply, and returns when it hangs in the call for `a`. The file `go` lets it go on.
fn hanging(estate: &mut Estate, line: &str) -> Child {
    estate.forget();
    estate.rules = json!([{"call": "apply", "name": "a", "until": estate.world.dir.join("go")}]);
    let apply = estate.start(line);
    estate.wait_for("apply");
    apply
}

/// Returns the line in which a command says that it waits.
fn wait_of(command: &mut Child) -> String {
    let lines = BufReader::new(command.stdout.as_mut().unwrap()).lines();
    let mut lines = lines.map(Result::unwrap);
    lines.find(|it| it.starts_with("Waiting")).unwrap()
}

#[test]
fn an_apply_waits_for_a_family_without_being_asked_and_holds_nothing_meanwhile() {
    let mut estate = folder_with(FAMILY, &(thing("a", "") + &thing("b", "")));
    let first = hanging(&mut estate, "apply -auto-approve -target=test_thing.a");

    let impatient = "apply -auto-approve -target=test_thing.b -lock-timeout=0s";
    has(&estate.ends(4, impatient), "groups");

    let mut second = estate.start("apply -auto-approve -target=test_thing.b");
    has(&wait_of(&mut second), "a resource of the family groups.");
    let locks = estate.json("state locks");
    let locked = Vec::from_iter(locks.as_array().unwrap().iter().map(|it| &it["addr"]));
    assert_eq!(locked, ["$family.groups", "test_thing.a"]);

    estate.world.write("go", "");
    assert_eq!([ended(first).0, ended(second).0], [0, 0]);
    assert_eq!(estate.deeds(), ["create a", "create b"]);
    assert_unlocked(&estate);
}

#[test]
fn a_move_needs_no_family_and_that_of_a_killed_apply_is_taken_over() {
    let mut estate = folder_with(FAMILY, &thing("old", ""));
    estate.apply();

    let moved = "moved {; from = test_thing.old; to = test_thing.new; };";
    let renamed = r#"resource "test_thing" "new" { name = "old" };"#;
    write(&estate, &(thing("old", "") + &thing("a", "")));
    let mut first = hanging(&mut estate, APPLY);

    write(&estate, &(thing("b", "") + renamed + moved));
    let only = "apply -auto-approve -lock-timeout=0s -target=test_thing";
    estate.ends(0, &format!("{only}.new -target=test_thing.old"));

    first.kill().unwrap();
    first.wait().unwrap();
    estate.world.write("go", "");
    estate.ends(0, &format!("{only}.b"));
    assert!(!estate.ends(0, "state locks").contains("family"));
}

#[test]
fn an_apply_that_has_not_waited_reads_only_listed_types_again_before_an_update() {
    for (setting, reads) in [("", 1), (FAMILY, 2)] {
        let estate = folder_with(setting, &thing("group", "size = 1"));
        estate.apply();
        write(&estate, &thing("group", "size = 2"));

        estate.forget();
        estate.ends(0, "apply -auto-approve");
        assert_eq!(estate.asked("read").len(), reads);
    }
}

#[test]
fn a_saved_plan_reads_each_object_again_before_its_update() {
    // The provider keeps a `mode` that the text does not set, and would remove such a `note`.
    for (setting, edited, code, reads, deeds) in [
        ("", "note", 3, 1, 0),
        ("", "mode", 0, 1, 1),
        (FAMILY, "note", 3, 1, 0),
        (FAMILY, "mode", 0, 1, 1),
    ] {
        let mut estate = folder_with(setting, &thing("group", "size = 1"));
        estate.apply();
        write(&estate, &thing("group", "size = 2"));
        estate.ends(0, "plan -out=next");

        estate.forget();
        estate.rules = json!([{"call": "read", "set": {edited: "one more policy"}}]);
        let printed = estate.ends(code, "apply next");
        assert_eq!(printed.contains("has changed in note"), code == 3);
        assert_eq!(estate.asked("read").len(), reads);
        assert_eq!(estate.deeds().len(), deeds);
        assert_unlocked(&estate);
    }
}

#[test]
fn a_job_in_cue_that_waits_for_a_family_writes_nothing_meanwhile() {
    let setting = r#"$settings: lock_families: "my-groups": ["test_thing"]"#;
    let (mut estate, server) = served(&MINIO, "");
    edit(&estate, &format!("a: T; b: T; {setting}"));
    let first = hanging(&mut estate, "apply -auto-approve -only a");

    let mut second = estate.start("apply -auto-approve -only b");
    has(&wait_of(&mut second), "the family my-groups.");
    let before = server.store().log.len();
    wait_until(|| server.store().log.len() >= before + 5);
    let meanwhile = server.store().log[before..].to_vec();
    assert!(
        meanwhile.iter().all(|(it, _)| it.starts_with("GET ")),
        "{meanwhile:?}"
    );

    estate.world.write("go", "");
    assert_eq!([ended(first).0, ended(second).0], [0, 0]);
}

#[test]
fn a_family_is_released_with_its_last_change() {
    let member = |name: &str| format!(r#"resource "terraform_data" "{name}" {{}};"#);
    let text = member("first") + &member("second");
    let slow = thing("a", "depends_on = [terraform_data.first]");
    let mut estate = folder_with(
        r#"lock_families = { data = ["terraform_data"] }"#,
        &(text + &slow),
    );
    let first = hanging(&mut estate, "apply -auto-approve -target=test_thing.a");

    estate.ends(
        0,
        "apply -auto-approve -target=terraform_data.second -lock-timeout=0s",
    );

    estate.world.write("go", "");
    assert_eq!(ended(first).0, 0);
    assert_unlocked(&estate);
}

#[test]
fn the_wait_for_a_whole_provider_names_the_setting() {
    let families =
        pravo_model::LockFamilies::new([("groups".to_owned(), vec!["x_*".to_owned()])].into());
    let locks = families.locks_for(["x_group"]);
    let advice = Vec::from_iter(locks.iter().map(|it| families.advice_for(it)));

    assert!(
        matches!(&advice[..], [None, Some(it)] if it.contains("lock_families")),
        "{advice:?}"
    );
}
