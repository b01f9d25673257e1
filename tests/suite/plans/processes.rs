//! How many plugin processes a run starts, and which provider instance a resource belongs to.

use super::fresh;
use crate::estate::Estate;
use crate::world::{terminal, text};
use serde_json::json;
use std::collections::BTreeSet;
use std::io::{BufRead, BufReader, Write};
use std::process::Stdio;

/// Counts the processes that were called since the last count.
fn processes(estate: &Estate) -> usize {
    let log = estate.log();
    let pids: BTreeSet<_> = log.iter().map(|line| line["pid"].as_u64()).collect();
    estate.forget();
    pids.len()
}

#[test]
fn instances_share_a_process_only_if_their_configurations_are_equal() {
    for (token, count) in [("t", 1), ("other", 2)] {
        let estate = fresh(&format!(
            "a: T; $two: test.#Provider & {{endpoint: \"here\", token: \"{token}\"}}
             b: $two.#Resource.test_thing & {{name: \"b\"}}"
        ));
        estate.apply();
        assert_eq!(processes(&estate), count);
        assert_eq!(estate.record("b").unwrap()["provider_key"], "two");
    }
}

#[test]
fn functions_and_resources_share_a_process_whichever_comes_first() {
    for text in [
        "f: $test.#Function.join & {first: \"x\"}; a: T & {note: f.result}",
        "a: T; f: $test.#Function.join & {first: a.id}; b: T & {note: f.result}",
        "a: T; f: $test.#Function.join & {first: \"x\"}; b: T & {note: f.result}",
    ] {
        let estate = fresh(text);
        estate.apply();
        assert_eq!(processes(&estate), 1, "{text}");
    }
}

#[test]
fn a_function_alone_configures_nothing() {
    let mut estate =
        fresh("f: $test.#Function.join & {first: \"x\"}; o: #Output & {value: f.result}");
    estate.rules = json!([{"call": "configure", "error": "no credentials"}]);
    estate.apply();
}

#[test]
fn providers_are_configured_again_after_the_question() {
    let estate = fresh("a: T");
    let (mut near, far) = terminal();
    let mut command = estate.command(&["apply"]);
    let mut apply = command.stdin(far).stdout(Stdio::piped()).spawn().unwrap();
    let (mut out, mut printed) = (BufReader::new(apply.stdout.take().unwrap()), Vec::new());
    while !text(&printed).ends_with("is accepted: ") {
        assert!(out.read_until(b' ', &mut printed).unwrap() > 0);
    }
    assert_eq!(estate.asked("configure").len(), 1);
    near.write_all(b"yes\n").unwrap();
    assert!(apply.wait().unwrap().success());
    assert_eq!(estate.asked("configure").len(), 2);
}
