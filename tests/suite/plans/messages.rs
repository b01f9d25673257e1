//! The messages of a plan, as `PRAVO_LOG` shows them edge by edge.

use crate::support::estate::{Estate, Judged};
use crate::support::things::{applied, edit};
use crate::support::world::text;

/// Runs a command and returns its log of the graph, without times and levels.
fn graph_log(estate: &Estate, words: &[&str]) -> Vec<String> {
    let mut command = estate.command(words);
    let output = command
        .env("PRAVO_LOG", "pravo::graph=debug")
        .judged(estate);
    let log = text(&output.stderr);
    let lines = log
        .lines()
        .filter_map(|line| line.split_once("pravo::graph: "));
    lines.map(|(_, rest)| rest.to_owned()).collect()
}

fn starting_with<'a>(log: &'a [String], start: &str) -> Vec<&'a str> {
    let mut found = Vec::from_iter(log.iter().filter_map(|line| line.strip_prefix(start)));
    found.sort_unstable();
    found
}

#[test]
fn a_change_reaches_exactly_the_readers_of_the_changed_attributes() {
    let specification = |note: &str| {
        let hosts =
            (0..pravo_trials::size(20, 200)).map(|n| format!("host{n}: T & {{note: net.id}};"));
        format!(
            "net: T & {{note: \"{note}\"}}; board: T & {{note: net.note}};
             sign: T & {{note: board.note + net.id}}; label: T & {{note: board.name}};
             sticker: T & {{note: label.note}}; {}",
            hosts.collect::<String>()
        )
    };
    let estate = applied(&specification("one"));
    edit(&estate, &specification("two"));
    let log = graph_log(&estate, &["plan"]);
    assert_eq!(
        starting_with(&log, "DependencyChanged "),
        [
            "from=board to=sign attributes=note",
            "from=net to=board attributes=note"
        ]
    );
    assert_eq!(
        starting_with(&log, "node started node="),
        ["board", "net", "sign"]
    );
}

#[test]
fn a_node_starts_at_its_first_message_and_plans_after_its_last() {
    let specification = |note: &str| {
        format!(
            "a: T & {{note: \"{note}\"}}; b: T & {{note: a.note}}; c: T & {{note: a.note + b.note}}"
        )
    };
    let mut estate = applied(&specification("one"));
    edit(&estate, &specification("two"));
    let about_c = |mut log: Vec<String>| {
        log.retain(|line| line.contains("node=c") || line.contains("to=c"));
        log
    };
    let expected = [
        "node started node=c",
        "DependencyChanged from=a to=c attributes=note",
        "DependencyChanged from=b to=c attributes=note",
        "PlanNode node=c messages=2",
    ];
    assert_eq!(about_c(graph_log(&estate, &["plan"])), expected);

    estate.rules = serde_json::json!([{"call": "plan", "name": "b", "error": "no"}]);
    assert_eq!(about_c(graph_log(&estate, &["plan"])), expected[..2]);
}

#[test]
fn a_reader_of_many_changes_gets_only_the_first_messages() {
    let specification = |note: &str| {
        let hosts = (0..40).map(|n| format!("hosts: h{n}: T & {{note: \"{note}\"}};"));
        let notes = (0..40).map(|n| format!("hosts.h{n}.note"));
        let all = Vec::from_iter(notes).join(" + ");
        format!("{} all: T & {{note: {all}}}", String::from_iter(hosts))
    };
    let estate = applied(&specification("one"));
    edit(&estate, &specification("two"));

    let log = graph_log(&estate, &["plan"]);
    assert_eq!(starting_with(&log, "PlanNode node=all "), ["messages=32"]);
    assert!(estate.ends(0, "plan").contains("41 to change"));
}

#[test]
fn a_reason_names_only_the_first_of_many_unknown_inputs() {
    let hosts = String::from_iter((10..50).map(|n| format!("hosts: h{n}: T;")));
    let ids = Vec::from_iter((10..50).map(|n| format!("hosts.h{n}.id"))).join(" + ");
    let estate = applied(&format!("{hosts} all: T & {{note: {ids}}}"));

    let replaced = Vec::from_iter((10..50).map(|n| format!("hosts.h{n}"))).join(",");
    let why = estate.ends(0, &format!("why all -replace {replaced}"));
    assert!(why.contains("hosts.h28, hosts.h29 and others"), "{why}");
}

#[test]
fn one_actor_applies_both_halves_of_a_replacement() {
    let estate = applied("a: T");
    estate.ends(0, "plan -replace a -out p");
    assert_eq!(
        graph_log(&estate, &["apply", "p"]),
        [
            "node started node=a",
            "ApplyStep node=a part=End",
            "ApplyStep node=a part=Make"
        ]
    );
}
