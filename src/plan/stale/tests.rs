//! The reasons of a stale plan, in the order of the specification.

use super::stale;
use crate::{Plan, PlanHeader, PlanMode, Summary};
use pravo_model::{Address, Mode, Record, Revision, TransactionId};
use std::collections::BTreeMap;

fn address(text: &str) -> Address {
    Address::parse(text).unwrap()
}

fn revision(count: u64, generation: &str) -> Revision {
    Revision {
        count,
        generation: TransactionId::parse(generation).ok(),
    }
}

fn record(addr: &str, count: u64, generation: &str) -> Record {
    let mut record = Record::new(address(addr), Mode::Managed, "thing");
    record.revision = count;
    record.generation = TransactionId::parse(generation).ok();
    record
}

fn plan() -> Plan {
    let expects = [
        ("z", revision(0, "")),
        ("a", revision(2, "T1")),
        ("same", revision(1, "T1")),
    ];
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
            created: String::new(),
            command: String::new(),
            actor: None,
            reason: None,
            commit: None,
            lineage: String::new(),
            tags: vec![],
            inject_vars: false,
            fingerprint: String::new(),
            mode: PlanMode::Apply,
            refresh: "age".into(),
        },
        providers: vec![],
        changes: vec![],
        left_alone: vec![],
        order: ["z", "b", "a", "same"].map(address).to_vec(),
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
        expects: expects.map(|(a, r)| (address(a), r)).into(),
        reads: [(address("b"), revision(2, "T1"))].into(),
        planned_states: BTreeMap::new(),
    }
}

#[test]
fn each_record_that_moved_is_named() {
    let now = [
        record("z", 1, "T2"),
        record("b", 3, "T1"),
        record("a", 2, "T9"),
        record("same", 1, "T1"),
    ];
    let found = stale(&plan(), |a| now.iter().find(|r| r.addr == *a));
    let texts: Vec<String> = found
        .iter()
        .map(|it| it.text(&Default::default()))
        .collect();
    assert_eq!(
        texts,
        [
            "z changed in state (revision 1, plan expected 0)",
            "b changed in state (revision 3, plan expected 2); the plan reads it",
            "a was removed and created again since the plan was made",
        ]
    );
}

#[test]
fn a_record_that_went_counts_as_revision_0() {
    let now = [record("b", 2, "T1"), record("a", 2, "T1")];
    let found = stale(&plan(), |a| now.iter().find(|r| r.addr == *a));
    assert_eq!(found.len(), 1);
    assert_eq!(
        found[0].text(&Default::default()),
        "same changed in state (revision 0, plan expected 1)"
    );
}
