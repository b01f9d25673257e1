//! Ephemeral resources and functions: asked when somebody reads them, closed whatever happens, and
//! recorded nowhere.

use crate::support::estate::{Estate, Judged};
use crate::support::judge::Invariant;
use crate::support::world::text;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};
use std::fs;
use std::process::Stdio;

const SECRET: &str = "hush-hush-4711";

const LEASE: &str = "pass: $test.#Ephemeral.test_lookup & {name: \"p\"}\n\
                     a: $test.#Resource.test_thing & {name: \"a\", secret: pass.answer}";

/// An estate with a resource that takes what an ephemeral one gives, and other rules.
fn estate(rules: &[Value]) -> Estate {
    let mut estate = Estate::new("6", LEASE);
    let mut all = vec![json!({"call": "open", "set": {"answer": SECRET}, "renew_in": 50})];
    all.extend_from_slice(rules);
    estate.rules = all.into();
    estate
}

/// How often an ephemeral resource was opened; it was closed as often.
#[track_caller]
fn opened(estate: &Estate) -> usize {
    let (open, close) = (estate.asked("open").len(), estate.asked("close").len());
    assert_eq!(open, close, "{:?}", estate.log());
    estate.forget();
    open
}

#[test]
fn an_ephemeral_resource_is_open_while_something_reached_reads_it() {
    let estate = estate(&[]);
    let plan = estate.plan();
    assert!(plan.contains("1 ephemeral opened"), "{plan}");
    assert!(plan.contains("  +     secret:  (write-only)"), "{plan}");
    assert_eq!(opened(&estate), 1);
    let output = estate.run(&["apply", "-auto-approve"]);
    assert!(output.status.success(), "{}", text(&output.stderr));
    let applied = &estate.asked("apply")[0];
    assert_eq!(applied["config"]["secret"], SECRET);
    assert_eq!(applied["planned"]["secret"], Value::Null);
    assert_eq!(opened(&estate), 2, "once for the plan, once for the apply");
    for shown in [&output.stdout, &output.stderr] {
        assert!(!text(shown).contains(SECRET));
    }
    let state = estate.world.dir.join("pravo.state");
    for directory in ["resources", "txn"] {
        for file in fs::read_dir(state.join(directory)).unwrap() {
            let held = fs::read(file.unwrap().path()).unwrap();
            assert!(!text(&held).contains(SECRET));
        }
    }
    let plan = estate.plan();
    assert!(plan.contains("No changes."), "{plan}");
    assert_eq!(opened(&estate), 0, "nothing that reads it was reached");
}

#[test]
fn an_ephemeral_resource_is_renewed_until_it_is_closed() {
    let estate = estate(&[json!({"call": "apply", "delay": 1000})]);
    estate.apply();
    let renewed = estate.asked("renew");
    assert_eq!(renewed[0]["private"], json!([1]));
    // The last answer of the plugin goes to the close.
    let close = estate.asked("close").pop().unwrap();
    assert!(close["private"].as_array().unwrap().len() > 1, "{close}");
    opened(&estate);
}

#[test]
fn an_ephemeral_resource_is_closed_after_an_error() {
    let estate = estate(&[
        json!({"call": "apply", "error": format!("no {SECRET} here")}),
        json!({"call": "schema", "sensitive": ["answer"]}),
    ]);
    estate.ok(&["init"]);
    let reported = estate.fail();
    assert!(reported.contains("no (sensitive) here"), "{reported}");
    assert_eq!(opened(&estate), 2);
}

#[test]
fn a_plain_ephemeral_result_is_shown_in_messages_but_not_logged() {
    let said = format!("no {SECRET} here");
    let estate = estate(&[json!({"call": "plan", "error": said, "log": format!("got {SECRET}")})]);
    // The result is ephemeral, but not sensitive.
    estate.waive(Invariant::Hidden);
    let mut plan = estate.command(&["plan"]);
    let reported = text(&plan.env("PRAVO_LOG", "debug").judged(&estate).stderr);
    assert!(reported.contains(&said), "{reported}");
    assert!(reported.contains("got (sensitive)"), "{reported}");
}

#[test]
fn a_function_result_is_secret_only_if_an_argument_is() {
    let call = |first: &str| {
        format!(
            "pass: pravo.#SecretEnv & {{name: \"PASS\"}}\n\
             $safe: test.#Provider & {{endpoint: \"there\", token: pass.value}}\n\
             j: $safe.#Function.join & {{first: {first}}}\n\
             a: $test.#Resource.test_thing & {{name: j.result}}"
        )
    };
    let estate = Estate::new("6", &call("\"x\""));
    estate.ok(&["validate"]);
    for secret in ["pass.value", "$safe.token", "\"a \\(pass.value)\""] {
        estate.declare(&call(secret));
        let reported = estate.ends(6, "validate");
        assert!(
            reported.contains("would record the value of pass"),
            "{reported}"
        );
    }
}

#[test]
fn an_ephemeral_resource_is_closed_after_an_interrupt() {
    let estate = estate(&[json!({"call": "apply", "until_stop": true})]);
    let mut apply = estate.command(&["apply", "-auto-approve"]);
    let apply = apply.stdout(Stdio::piped()).stderr(Stdio::piped());
    let child = apply.spawn().unwrap();
    estate.wait_for("apply");
    kill_process(Pid::from_child(&child), Signal::INT).unwrap();
    let output = child.wait_with_output().unwrap();
    assert!(text(&output.stderr).contains("Stopping"), "{output:?}");
    assert_eq!(opened(&estate), 2);
}

#[test]
fn what_reads_an_ephemeral_resource_that_does_not_open_is_not_planned() {
    let mut estate = Estate::new("6", LEASE);
    estate.rules = json!([{"call": "open", "error": "no lease left"}]);
    let output = estate.run(&["plan"]);
    let reported = text(&output.stderr);
    assert_eq!(output.status.code(), Some(1), "{reported}");
    assert!(reported.contains("pass: no lease left"), "{reported}");
    assert!(estate.asked("plan").is_empty());
}

#[test]
fn a_function_is_called_when_its_arguments_are_known() {
    let mut estate = Estate::new(
        "6",
        "a: $test.#Resource.test_thing & {name: \"a\"}\n\
         j: $test.#Function.join & {first: \"x\", more: [null, a.id]}\n\
         k: $test.#Function.join & {first: \"k\"}\n\
         b: $test.#Resource.test_thing & {name: \"b\", note: j.result, mode: k.result}",
    );
    let plan = estate.plan();
    assert!(plan.contains("note:    (known after apply)"), "{plan}");
    assert!(plan.contains("mode:    \"k\""), "{plan}");
    assert!(plan.contains("1 function called"), "{plan}");
    estate.apply();
    let record = estate.record("b").unwrap();
    assert_eq!(record["attributes"]["note"], "x-made-a");
    assert_eq!(record["dependencies"], json!(["a"]));
    let plan = estate.plan();
    assert!(plan.contains("No changes."), "{plan}");
    assert!(plan.contains("2 functions called"), "{plan}");
    estate.rules = json!([{"call": "function", "name": "k", "error": "too short"}]);
    let reported = text(&estate.run(&["plan"]).stderr);
    assert!(
        reported.contains("Error: k: too short\n    ./main.cue:11:1"),
        "{reported}"
    );
    estate.rules = json!([{"call": "function", "name": "x-made-a", "error": "no such zone"}]);
    let reported = text(&estate.run(&["plan"]).stderr);
    assert!(
        reported.contains("Error: j.more[0]: no such zone\n    ./main.cue:10:"),
        "{reported}"
    );
}

/// Returns the opens and applies since the last call, in order.
fn opens_and_applies(estate: &Estate) -> Vec<String> {
    let describe = |line: &Value| match line["call"].as_str()? {
        "open" => Some("open".to_owned()),
        "apply" => Some(
            line["planned"]["name"]
                .as_str()
                .unwrap_or("delete")
                .to_owned(),
        ),
        _ => None,
    };
    let calls = estate.log().iter().filter_map(describe).collect();
    estate.forget();
    calls
}

#[test]
fn an_ephemeral_resource_waits_for_the_changes_that_it_depends_on() {
    for link in ["name: base.name", "name: \"p\", $depends_on: [base]"] {
        let estate = Estate::new("6", "");
        // The first round creates, the second one updates.
        for round in 1..=2 {
            estate.declare(&format!(
                "base: $test.#Resource.test_thing & {{name: \"base\", size: {round}}}\n\
                 pass: $test.#Ephemeral.test_lookup & {{{link}}}\n\
                 a: $test.#Resource.test_thing & {{name: \"a\", size: {round}, secret: pass.answer}}"
            ));
            let plan = estate.plan();
            let said = "# pass (test_lookup) will be opened during the apply";
            assert!(plan.contains(said), "{plan}");
            assert_eq!(estate.json("plan")["changes"][2]["deferred"], true);
            estate.ok(&["plan", "-out", "p"]);
            estate.ok(&["apply", "p"]);
            assert_eq!(opens_and_applies(&estate), ["base", "open", "a"]);
        }
    }
}

#[test]
fn the_credentials_of_a_provider_wait_only_for_what_does_not_exist() {
    let estate = Estate::new("6", "");
    let declare = |size: usize, rest: &str| {
        estate.declare(&format!(
            "base: $test.#Resource.test_thing & {{name: \"base\", size: {size}}}\n\
             pass: $test.#Ephemeral.test_lookup & {{name: base.name}}\n\
             $far: test.#Provider & {{token: pass.answer}}\n{rest}"
        ));
    };
    let thing = |size| format!("a: $far.#Resource.test_thing & {{name: \"a\", size: {size}}}");
    declare(1, &thing(1));
    estate.apply();
    assert_eq!(opens_and_applies(&estate), ["base", "open", "a"]);
    declare(2, &thing(2));
    estate.apply();
    assert_eq!(opens_and_applies(&estate), ["open", "base", "open", "a"]);
    let replaced = estate.ends(0, "plan -replace base");
    assert!(!replaced.contains("ephemeral opened"), "{replaced}");
    declare(3, "");
    estate.ends(0, "apply -auto-approve -replace base");
    assert!(estate.record("a").is_none());
}

#[test]
fn the_senders_of_one_value_are_applied_in_the_same_part_of_a_plan() {
    let sender = |name: &str| {
        format!("{name}: $test.#Resource.test_thing & {{name: \"{name}\", secret: pass.answer}}\n")
    };
    let other = "c: $test.#Resource.test_thing & {name: \"c\"}";
    let estate = Estate::new(
        "6",
        &format!(
            "pass: $test.#Ephemeral.test_lookup & {{name: \"p\"}}\n{}{}{other}",
            sender("a"),
            sender("b")
        ),
    );
    estate.ok(&["plan", "-out", "p"]);
    estate.forget();

    assert!(
        estate
            .ends(1, "apply -only a p")
            .contains("it also needs b")
    );
    estate.ends(0, "apply -only a,b p");
    let mut deeds = estate.deeds();
    deeds.sort();
    assert_eq!(deeds, ["create a", "create b"]);
}
