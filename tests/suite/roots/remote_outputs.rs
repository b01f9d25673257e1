//! A root that reads the outputs of another.

use crate::support::bucket::{served, state_at};
use crate::support::commands::{APPLY, shell};
use crate::support::estate::Estate;
use crate::support::judge::Invariant;
use crate::support::sealing::{READERS, seal};
use crate::support::things::{applied, edit, fresh};
use crate::support::world::has;
use pravo_test_bucket::Fault;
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
fn a_new_value_reaches_its_readers_and_makes_a_saved_plan_stale() {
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
    has(
        &estate.ends(3, "apply p"),
        "the output id of ./net has changed",
    );
    publish("two");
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
fn a_reader_needs_only_one_object_of_a_bucket() {
    let (net, server) = served(&[], "n: T; id: #Output & {value: n.id}");
    net.apply();
    server.store().log.clear();
    server.fail(|request| {
        let denial = pravo_test_bucket::Fault::Refuse(403, "AccessDenied");
        (request.key != "outputs.json").then_some(denial)
    });

    let state = state_at(&server.endpoint(), "");
    let estate = fresh(&format!(
        "net: pravo.#RemoteOutputs & {{state: {state}}}; a: T & {{note: net.outputs.id}}"
    ));
    // The judge's own plan would add a request.
    estate.waive(Invariant::Complete);
    estate.ends(0, APPLY);
    server.fail(|_| None);
    let mut asked: Vec<String> = server
        .store()
        .log
        .drain(..)
        .map(|(request, _)| request)
        .collect();
    asked.retain(|it| !it.ends_with("meta.json"));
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
    let ((near, far), stalled) = (crate::support::world::terminal(), server.store());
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
    let document: serde_json::Value =
        serde_json::from_str(&crate::support::commands::ended(plan.unwrap()).1).unwrap();
    assert_eq!(document["changes"], json!([]));
}

/// Returns a root that reads the output `id` at a place, with the identities of another root.
fn reader_of(net: &Estate, state: &str) -> Estate {
    let estate = fresh(&format!(
        "net: pravo.#RemoteOutputs & {{state: {state}}}; a: T & {{note: net.outputs.id}}"
    ));
    let people = net.world.dir.join("people");
    let script = format!("cp -r {} .; rm -rf people/*/seen", people.display());
    shell(&estate, &script);
    estate
}

#[test]
fn a_reader_of_a_sealed_root_uses_its_outputs() {
    let outputs = "id: #Output & {value: n.id}; hush: #Output & {value: 1, sensitive: true}";
    let net = seal(applied(&format!("n: T; {outputs}")));
    let path = json!({"path": net.world.dir.join("pravo.state")});
    let estate = reader_of(&net, &path.to_string());
    has(&estate.by("nobody").ends(1, APPLY), "there is no identity");
    estate.ends(0, "id new --name nobody");
    has(&estate.ends(1, APPLY), "not for the key of nobody");
    assert!(!estate.by("rae").ends(0, APPLY).contains("Warning"));
    assert_eq!(estate.record("a").unwrap()["attributes"]["note"], "made-n");
    assert_eq!(estate.world.holding(".cache", "made-n"), [""; 0]);
    assert_eq!(estate.json("eval -e net.outputs"), json!({"id": "made-n"}));
    net.world.write("pravo.state/outputs.json", r#"{"id": 1}"#);
    has(&estate.ends(1, "plan"), "was sealed and is not any more");
}

#[test]
fn the_admins_of_a_sealed_bucket_come_from_the_checkout_or_the_first_use() {
    const TRUSTED: &str = ".pravo/access/trusted.txt";
    let (net, server) = served(&[], "n: T; id: #Output & {value: n.id}");
    let net = seal(net);
    net.apply();
    let estate = reader_of(&net, &state_at(&server.endpoint(), ""));
    has(&estate.by("rae").ends(0, "plan"), "trusted as they are now");
    assert!(!estate.ends(0, "plan").contains("Warning"));
    let lines = net.world.read(READERS);
    let others = lines.replace("role:admin", "role:reader");
    estate.world.write(TRUSTED, others);
    has(
        &estate.ends(1, "plan"),
        "not an admin that this checkout knows",
    );
    estate.world.write(TRUSTED, lines.lines().next().unwrap());
    assert!(!estate.by("dan").ends(0, "plan").contains("Warning"));
}

#[test]
fn only_the_outputs_that_are_read_count_also_with_a_cached_evaluation() {
    let estate = fresh(&format!("{NET} a: T & {{note: net.outputs.id}}"));
    let publish =
        |outputs: serde_json::Value| estate.world.write("net/outputs.json", outputs.to_string());
    publish(json!({"id": "one", "other": "unread-4410"}));
    estate.apply();
    estate.plan();
    estate.ends(0, "plan -out p");
    assert!(!estate.world.read("p").contains("unread-4410"));
    let id = crate::support::stored_plans::store(&estate, "-replace a");

    publish(json!({"id": {"$sensitive": "one"}}));
    has(&estate.ends(3, "apply p"), "has become sensitive");
    has(
        &estate.ends(0, &format!("plan show {id}")),
        "has become sensitive",
    );

    publish(json!({"id": "one", "new": "two"}));
    estate.ends(0, "apply p");
    edit(&estate, &format!("{NET} a: T & {{note: net.outputs.new}}"));
    estate.ends(3, &format!("apply {id}"));
}

#[test]
fn a_denied_apply_keeps_the_outputs_and_one_without_an_answer_fails() {
    let (net, server) = served(&[], "n: T; id: #Output & {value: n.id}");
    net.apply();
    let state = state_at(&server.endpoint(), "");
    let estate = fresh(&format!(
        "net: pravo.#RemoteOutputs & {{state: {state}}}; a: T & {{note: net.outputs.id}}"
    ));
    estate.ends(0, "plan -out p");

    server.fail(|_| Some(Fault::Refuse(400, "BadRequest")));
    has(&estate.ends(1, "apply p"), "cannot check the outputs");
    assert!(estate.deeds().is_empty());

    server.fail(|_| Some(Fault::Refuse(403, "AccessDenied")));
    has(&estate.ends(0, "apply p"), "which may have changed");
    assert_eq!(estate.record("a").unwrap()["attributes"]["note"], "made-n");
}

#[test]
fn an_apply_without_a_key_keeps_the_sealed_outputs() {
    let net = seal(applied("n: T; id: #Output & {value: n.id}"));
    let estate = reader_of(
        &net,
        &json!({"path": net.world.dir.join("pravo.state")}).to_string(),
    );
    estate.by("rae").ends(0, "plan -out p");

    estate.by("nobody").ends(0, "id new --name nobody");
    has(&estate.ends(0, "apply p"), "which may have changed");
}

#[test]
fn an_apply_that_may_have_waited_plans_again_with_the_new_outputs() {
    let mut estate = fresh(&format!("{NET} a: T & {{note: net.outputs.id}}"));
    estate.world.write("net/outputs.json", r#"{"id": "old"}"#);
    estate.rules = json!([{"call": "plan", "times": 1, "delay": 2000}]);

    let apply = estate.start("apply -auto-approve -lock-timeout=1m");
    estate.wait_for("plan");
    estate.world.write("net/outputs.json", r#"{"id": "new"}"#);
    assert!(apply.wait_with_output().unwrap().status.success());
    assert_eq!(estate.record("a").unwrap()["attributes"]["note"], "new");
}
