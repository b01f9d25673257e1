//! Tests for the fields of the document.

use super::{EntryFilter, document};
use crate::*;
use pravo_model::schema::Block;
use pravo_model::{Address, Data};
use std::collections::BTreeMap;
use std::sync::Arc;

fn address(text: &str) -> Address {
    Address::parse(text).unwrap()
}

fn object(entries: &[(&str, Data)]) -> Data {
    Data::Map(
        entries
            .iter()
            .map(|(k, v)| ((*k).to_owned(), v.clone()))
            .collect(),
    )
}

fn created() -> Change {
    Change {
        address: address("deploy.a"),
        mode: Mode::Managed,
        type_name: "null_resource".into(),
        action: Action::Create,
        provider: "null".into(),
        reasons: vec![Reason::New],
        before: None,
        after: Some(Arc::new(object(&[
            ("id", Data::Unknown),
            (
                "triggers",
                object(&[("zone", "a".into()), ("port", Data::Unknown)]),
            ),
        ]))),
        schema: Arc::new(Block::default()),
        read: None,
        refreshed: false,
        drifted: false,
        gone: false,
        removed: false,
        dependencies: [address("ports.a")].into(),
        dependents: [].into(),
        order: ReplaceOrder::DeleteFirst,
        extras: Default::default(),
    }
}

fn plan() -> Plan {
    Plan {
        has_unknown_conditions: false,
        scoped_reads: None,
        branch: None,
        settlement: None,
        policies: Vec::new(),
        ephemerals: Vec::new(),
        header: PlanHeader {
            syntax: pravo_model::Syntax::Cue,
            user: None,
            branch: None,
            host: None,
            created: "2026-01-01T00:00:00Z".into(),
            command: "pravo plan".into(),
            actor: None,
            reason: None,
            commit: None,
            lineage: "l".into(),
            tags: vec![],
            inject_vars: false,
            fingerprint: String::new(),
            mode: PlanMode::Apply,
            refresh: "age".into(),
        },
        providers: vec![],
        changes: vec![created()],
        left_alone: vec![LeftAlone {
            address: address("ports.a"),
            mode: Mode::Managed,
            type_name: "random_integer".into(),
            skipped: true,
            reasons: vec![],
        }],
        order: vec![address("ports.a"), address("deploy.a")],
        outputs: Default::default(),
        needs: BTreeMap::new(),
        own_answers: Vec::new(),
        input_digests: Default::default(),
        evaluation: None,
        applied_changes: Vec::new(),
        carried: Default::default(),
        take_over: None,
        equal_tfstate: None,
        stopped: Default::default(),
        seen: Default::default(),
        summary: Summary::default(),
        postponed: Default::default(),
        known_edges: Default::default(),
        drift: Vec::new(),
        deciding_values: Default::default(),
        warnings: vec![],
        expects: BTreeMap::new(),
        reads: BTreeMap::new(),
        planned_states: BTreeMap::new(),
    }
}

#[test]
fn a_created_node_has_the_fields_that_apply_in_their_order() {
    let document = document(&plan(), EntryFilter::Planned);
    let entry = format!("{:#}\n", document["changes"][0]);
    let expected = r#"{
  "addr": "deploy.a",
  "mode": "managed",
  "type": "null_resource",
  "name": "a",
  "action": "create",
  "provider": "null",
  "reasons": [
    "not in the state: a new resource"
  ],
  "after": {
    "id": {
      "$unknown": true
    },
    "triggers": {
      "port": {
        "$unknown": true
      },
      "zone": "a"
    }
  },
  "dependencies": [
    "ports.a"
  ]
}
"#;
    assert_eq!(entry, expected);
}

#[test]
fn nodes_left_alone_are_shown_on_demand_in_the_order_of_the_specification() {
    let all = document(&plan(), EntryFilter::WithSkipped);
    let addresses: Vec<&str> = all["changes"]
        .as_array()
        .unwrap()
        .iter()
        .map(|c| c["addr"].as_str().unwrap())
        .collect();
    assert_eq!(addresses, ["ports.a", "deploy.a"]);
    let keys: Vec<&String> = all["changes"][0].as_object().unwrap().keys().collect();
    assert_eq!(keys, ["addr", "mode", "type", "name", "action", "skipped"]);
    let some = document(&plan(), EntryFilter::Planned);
    assert_eq!(some["changes"].as_array().unwrap().len(), 1);
}

#[test]
fn digits_of_numbers_survive() {
    let number = pravo_model::Number::parse("123456789012345678901234567890.5").unwrap();
    let value = super::value(&Data::Number(number));
    assert_eq!(value.to_string(), "123456789012345678901234567890.5");
}
