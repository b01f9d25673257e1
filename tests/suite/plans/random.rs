//! Random specifications in which values take every road that the language has: a plan that follows
//! what edges read must find what a full plan finds. `PROPTEST_CASES` says how many.

use crate::support::estate::Estate;
use crate::support::things::applied;
use proptest::prelude::*;
use proptest::sample::Index;
use serde_json::{Value, json};

/// How the node `N` reads the earlier node `U`.
const ROADS: [&str; 12] = [
    "note: U.id",
    "note: U.mode",
    "note: U.note",
    "note: U._via",
    "note: N_plain",
    "note: U[_key]",
    "note: N_data.answer",
    "note: [for u in [U] {u.mode}][0]",
    "note: \"n\", name: \"N\\(U.mode)\"",
    "note: \"n\", if U.mode == \"moved\" {size: 1}",
    "note: U.mode, $lifecycle: ignore_changes: [\"note\"]",
    "note: \"n\", $lifecycle: replace_triggered_by: [U.mode]",
];

fn text(nodes: &[(Index, Index, &str)]) -> String {
    let mut text = "_key: \"mode\"; n0: T & {note: \"n\", _via: \"v\"}\n".to_owned();
    for (at, (up, via, road)) in (1..).zip(nodes) {
        let mut node = format!(
            "N: T & {{{road}, _via: n{}.mode}}; N_plain: U.mode\n",
            via.index(at)
        );
        if road.contains("N_data") {
            node.push_str("N_data: L & {name: U.mode}\n");
        }
        text += &node
            .replace('N', &format!("n{at}"))
            .replace('U', &format!("n{}", up.index(at)));
    }
    text
}

fn changes(estate: &Estate, words: &[&str]) -> Vec<Value> {
    let plan: Value = serde_json::from_str(&estate.ok(words)).unwrap();
    let changes = plan["changes"]
        .as_array()
        .unwrap()
        .iter()
        .filter(|c| c["action"] != "no-op");
    changes
        .map(|c| json!([c["addr"], c["action"], c["after"]]))
        .collect()
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: pravo_trials::rounds(1, 3),
        max_shrink_iters: 40,
        rng_seed: prop::test_runner::RngSeed::Fixed(1),
        ..ProptestConfig::default()
    })]

    #[test]
    fn reach_finds_what_a_full_plan_finds_and_its_file_applies(
        nodes in prop::collection::vec(
            (any::<Index>(), any::<Index>(), prop::sample::select(&ROADS[..])),
            4..60,
        ),
        moved in 0..4,
    ) {
        let node = format!("n{moved}");
        let watched = format!("{node}: $lifecycle: refresh: \"always\"");
        let mut estate = applied(&(text(&nodes) + &watched));
        estate.ends(0, "plan -detailed-exitcode");
        // With the evaluation saved, only the messages say whom the drift concerns.
        let name = &estate.record(&node).unwrap()["attributes"]["name"];
        estate.rules = json!([{"call": "read", "name": name, "set": {"mode": "moved"}}]);
        let reached = changes(&estate, &["plan", "--json", "-out", "p"]);
        prop_assert_eq!(reached, changes(&estate, &["plan", "--json", "-full"]));
        estate.ends(0, "apply p");
        estate.ends(0, "plan -full -detailed-exitcode");
    }
}
