//! Tests for each value of `-refresh`, and for drift checks.

use super::{actions, chain};
use crate::testing::World;
use crate::testing::estate::{Sketch, Sketched, address, text};
use pravo_model::Data;
use pravo_plan::drift::DriftReport;
use pravo_plan::{Action, Reason, Refresh};

/// Returns the reads and lookups since the last call, sorted.
fn reads(world: &World) -> Vec<String> {
    let mut calls = world.cloud.calls();
    calls.retain(|call| call.starts_with("read") || call.starts_with("look up"));
    calls.sort();
    calls
}

/// Gives the thing of a name another input, as somebody does outside pravo.
fn meddle(world: &World, name: &str) {
    let mut inner = world.cloud.lock();
    for thing in inner.things.values_mut() {
        if let Data::Map(entries) = thing
            && entries.get("name").and_then(Data::as_str) == Some(name)
        {
            entries.insert("input", "meddled".into());
        }
    }
}

#[test]
fn each_value_reads_its_records() {
    let mut world = World::new();
    let mut sketch = chain();
    sketch.nodes.push(Sketched::thing("young").aged("1w"));
    let found = Sketched::lookup("found", text("k")).aged("1d");
    sketch.nodes.push(found);
    world.apply(&sketch).unwrap();
    world.clock.advance(7200);
    world.cloud.calls();
    let expected: [(Refresh, &[&str], &str); 4] = [
        (
            Refresh::Nothing,
            &[],
            "Graph: planned 0 of 5, 5 unchanged and skipped.",
        ),
        (
            Refresh::Age,
            &[],
            "Graph: planned 0 of 5, 5 unchanged and skipped, 2 within refresh age, 3 not read \
             (the oldest for 2h).",
        ),
        (
            Refresh::Expired,
            &["read a", "read b", "read c"],
            "Graph: planned 0 of 5, 5 unchanged and skipped, 3 refreshed, 2 within refresh age.",
        ),
        (
            Refresh::All,
            &["look up k", "read a", "read b", "read c", "read young"],
            "Graph: planned 0 of 5, 5 unchanged and skipped, 5 refreshed.",
        ),
    ];
    for (refresh, read, line) in expected {
        world.refresh = refresh;
        let plan = world.plan(&sketch).unwrap();
        assert_eq!(plan.summary.graph_line(), line, "{refresh:?}");
        assert_eq!(reads(&world), read, "{refresh:?}");
        assert_eq!(plan.header.refresh, refresh.as_str());
        assert_eq!(actions(&plan), [""; 0]);
    }
}

#[test]
fn without_reading_a_change_is_planned_from_its_record_and_doubts_are_told() {
    let mut world = World::new();
    world.apply(&chain()).unwrap();
    world.clock.advance(7200);
    let objects = &world.objects;
    let key = "resources/b.json";
    let record = objects.contents().into_iter().find(|(name, _)| name == key);
    let mut record: serde_json::Value = serde_json::from_slice(&record.unwrap().1).unwrap();
    record.as_object_mut().unwrap().remove("refreshed_at");
    objects.plant(key, record.to_string());
    world.cloud.calls();
    world.refresh = Refresh::Nothing;
    let mut sketch = chain();
    sketch.nodes[0] = Sketched::thing("a").with("input", text("two"));
    let plan = world.plan(&sketch).unwrap();
    assert_eq!(actions(&plan), ["update a", "update b", "update c"]);
    assert_eq!(reads(&world), [""; 0]);
    assert_eq!(
        plan.warnings,
        [
            "b was not read, although the last apply could not tell what it did; its real state \
             is read again whatever the refresh age"
        ]
    );
    assert_eq!(world.apply(&sketch).unwrap().error, None);
    assert_eq!(reads(&world), [""; 0]);
}

#[test]
fn without_reading_a_data_source_is_its_record_or_waits_for_the_apply() {
    let mut world = World::new();
    world.refresh = Refresh::Nothing;
    let sketch = |key: &str| Sketch::new([Sketched::lookup("found", text(key)).aged("always")]);
    let plan = world.plan(&sketch("k")).unwrap();
    assert_eq!(actions(&plan), ["read found"]);
    assert!(plan.changes[0].deferred());
    assert_eq!(reads(&world), [""; 0]);
    world.apply(&sketch("k")).unwrap();
    assert_eq!(reads(&world), ["look up k"]);
    assert!(world.plan(&sketch("k")).unwrap().is_empty());
    assert_eq!(reads(&world), [""; 0]);
    let plan = world.plan(&sketch("other")).unwrap();
    assert!(
        plan.changes[0].deferred(),
        "the record answers another question"
    );
}

#[test]
fn reading_everything_starts_a_provider_that_nothing_needs() {
    let mut world = World::new();
    let mut sketch = Sketch::new([]);
    world.plan(&sketch).unwrap();
    assert_eq!(world.cloud.lock().launched, 0);
    world.refresh = Refresh::All;
    world.plan(&sketch).unwrap();
    assert_eq!(world.cloud.lock().launched, 1);
    sketch.endpoint = text("nowhere");
    let error = world.plan(&sketch).unwrap_err().to_string();
    assert!(error.contains("provider cloud"), "{error}");
}

#[test]
fn drift_is_reported_until_an_apply_ends_it() {
    let mut world = World::new();
    let mut sketch = chain();
    sketch.nodes.push(Sketched::lookup("found", text("k")));
    world.apply(&sketch).unwrap();
    world.drift = true;
    let report = |world: &World| DriftReport::of(&world.plan(&sketch).unwrap());
    let found = report(&world);
    assert!(!found.is_drift());
    assert_eq!((found.total, found.read), (3, 3));

    meddle(&world, "c");
    let found = report(&world);
    assert_eq!((found.total, found.read), (3, 3));
    let [changed] = found.changed.as_slice() else {
        panic!("{found:?}")
    };
    assert_eq!(changed.address, address("c"));
    assert_eq!(changed.action, Some(Action::Update));
    assert_eq!(
        changed.reasons,
        [Reason::Drift, Reason::DriftIn(vec!["input".into()])]
    );
    assert!(world.records()[&address("c")].is_marked());
    assert!(report(&world).is_drift(), "nothing was done about it");
    world.drift = false;
    world.apply(&sketch).unwrap();
    world.drift = true;
    assert!(!report(&world).is_drift());
}

#[test]
fn a_plan_needs_a_state_that_it_can_read_and_no_more() {
    let mut world = World::new();
    world.apply(&chain()).unwrap();
    world.refresh = Refresh::All;
    world.refuses = Some(String::new());
    meddle(&world, "a");
    let plan = world.plan(&chain()).unwrap();
    assert_eq!(actions(&plan), ["update a"]);
    let [unrecorded] = plan.warnings.as_slice() else {
        panic!("{:?}", plan.warnings)
    };
    let start =
        "3 records were read, but that is not kept in the state, so the next plan reads again";
    assert!(unrecorded.starts_with(start), "{unrecorded}");
    assert!(!world.records()[&address("a")].is_marked());
}

#[test]
fn a_plan_that_only_asked_a_data_source_is_not_logged() {
    let world = World::new();
    let sketch = Sketch::new([Sketched::lookup("found", text("k")).aged("always")]);
    world.apply(&sketch).unwrap();
    let before = world.transactions().len();
    world.plan(&sketch).unwrap();
    assert_eq!(reads(&world).len(), 2);
    assert_eq!(world.transactions().len(), before);
}
