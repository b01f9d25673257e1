//! A root that reads the outputs of another.

use super::{APPLY, served, state_at};
use crate::plans::{edit, fresh};
use crate::world::has;
use serde_json::json;
use std::io::{BufRead, BufReader};
use std::process::Stdio;

const NET: &str = "net: pravo.#RemoteOutputs & {state: path: \"net\"};";

#[test]
fn nothing_stands_in_for_an_output_that_is_not_there() {
    let estate = fresh(&format!("{NET} a: T & {{note: net.outputs.id}}"));
    estate.ends(0, "validate");
    has(
        &estate.ends(1, "plan"),
        "net: ./net/outputs.json does not exist; apply that root first",
    );
    for (outputs, problem) in [
        (json!({}), "the state at ./net has no output id"),
        (
            json!({"id": {"$sensitive": "hush"}}),
            "the output id of ./net is sensitive",
        ),
    ] {
        estate.world.write("net/outputs.json", outputs.to_string());
        for reader in [
            "a: T & {note: net.outputs.id}",
            "a: T & {note: *net.outputs.id | \"mock\"}",
            "net: outputs: id: \"mock\"",
            "_all: net.outputs; a: T & {note: *_all.id | \"mock\"}",
            "for x in net.outputs.id {;a: T;}",
            "if net.outputs.id != _|_ {;a: T;}",
        ] {
            edit(&estate, &format!("{NET}{reader}"));
            has(&(estate.ends(1, "plan") + reader), problem);
        }
    }
    edit(&estate, NET);
    assert_eq!(estate.json("eval -e net.outputs"), json!({}));
}

#[test]
fn a_new_value_reaches_its_readers_and_a_saved_plan_keeps_the_old_one() {
    let each = r#"for n in net.outputs["all-names"] {
        (n): $test.#Resource.test_thing & {name: n, note: net.outputs.id}
    }"#;
    let estate = fresh(&format!("{NET}{each}"));
    let publish = |id| {
        estate.world.write(
            "net/outputs.json",
            json!({"id": id, "\"all-names\"": ["a"]}).to_string(),
        )
    };
    estate.ends(0, "validate");
    publish("one");
    estate.apply();
    estate.ends(0, "plan -detailed-exitcode");
    publish("two");
    estate.ends(2, "plan -detailed-exitcode -out p");
    publish("three");
    estate.ends(0, "apply p");
    assert_eq!(estate.record("a").unwrap()["attributes"]["note"], "two");
    estate.world.write("net/outputs.json", "{");
    has(
        &estate.ends(1, "plan"),
        "./net/outputs.json is not a JSON object",
    );
    has(&estate.ends(0, "destroy -auto-approve"), "1 destroyed");
}

#[test]
fn a_bucket_is_asked_for_one_object() {
    let (net, server) = served(&[], "n: T; id: #Output & {value: n.id}");
    net.apply();
    server.store().log.clear();
    let state = state_at(&server.endpoint(), "");
    let estate = fresh(&format!(
        "net: pravo.#RemoteOutputs & {{state: {state}}}; a: T & {{note: net.outputs.id}}"
    ));
    estate.ends(0, APPLY);
    let asked: Vec<String> = server
        .store()
        .log
        .drain(..)
        .map(|(request, _)| request)
        .collect();
    assert_eq!(asked, ["GET outputs.json"]);
    assert_eq!(
        estate.record("a").unwrap()["attributes"]["note"],
        net.json("output id")
    );
}

#[test]
fn a_long_evaluation_says_so_on_a_terminal() {
    let (net, server) = served(&[], "");
    net.apply();
    let estate = fresh(&format!(
        "net: pravo.#RemoteOutputs & {{state: {}}}",
        state_at(&server.endpoint(), "")
    ));
    let ((near, far), stalled) = (crate::world::terminal(), server.store());
    let plan = estate
        .command(&["plan", "--json"])
        .stderr(far)
        .stdout(Stdio::piped())
        .spawn();
    has(
        &BufReader::new(&near).lines().next().unwrap().unwrap(),
        "Still evaluating the specification",
    );
    drop(stalled);
    let document: serde_json::Value = serde_json::from_str(&super::ended(plan.unwrap()).1).unwrap();
    assert_eq!(document["changes"], json!([]));
}
