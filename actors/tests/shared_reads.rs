//! Counts the reads of the data sources that `known_types` lists.

use super::actions;
use crate::testing::World;
use crate::testing::cloud::{DOCUMENT, REGION};
use crate::testing::estate::{Sketch, Sketched, address, of, text};
use pravo_plan::Refresh;
use pravo_spec::Age;

fn data(name: &str, kind: &'static str, key: &str) -> Sketched {
    Sketched::lookup(name, text(key)).of_type(kind)
}

/// Returns a root whose records have always expired, as those of a Terraform folder have.
fn root(nodes: impl IntoIterator<Item = Sketched>) -> Sketch {
    let mut sketch = Sketch::new(nodes);
    sketch.refresh = Age::Always;
    sketch
}

/// Returns the keys that were looked up since the last call, sorted.
fn reads(world: &World) -> Vec<String> {
    let calls = world.cloud.calls();
    let keys = calls.iter().filter_map(|it| it.strip_prefix("look up "));
    let mut keys = Vec::from_iter(keys.map(str::to_owned));
    keys.sort();
    keys
}

fn reads_of_plan(world: &World, sketch: &Sketch) -> Vec<String> {
    world.cloud.calls();
    world.plan(sketch).unwrap();
    reads(world)
}

#[test]
fn only_equal_data_sources_of_the_table_share_a_read() {
    let sketch = root([
        data("a", REGION, "region"),
        data("b", REGION, "region"),
        data("c", REGION, "region"),
        data("d", REGION, "other"),
        data("e", "cloud_lookup", "plain"),
        data("f", "cloud_lookup", "plain"),
    ]);
    let shared = ["other", "plain", "plain", "region"];
    let mut world = World::new();
    assert_eq!(reads_of_plan(&world, &sketch), shared);

    world.apply(&sketch).unwrap();
    assert_eq!(world.records().len(), 6);
    for (refresh, full, count) in [
        (Refresh::Age, false, shared.len()),
        (Refresh::Expired, false, shared.len()),
        (Refresh::All, false, 6),
        (Refresh::Age, true, 6),
    ] {
        world.refresh = refresh;
        world.full = full;
        assert_eq!(
            reads_of_plan(&world, &sketch).len(),
            count,
            "{refresh:?} {full}"
        );
    }
}

#[test]
fn each_plan_of_a_session_asks_again() {
    let world = World::new();
    let sketch = root([data("a", REGION, "region"), data("b", REGION, "region")]);
    let running = world.start(&sketch, None).unwrap();

    running.session.plan().unwrap();
    running.session.plan().unwrap();
    assert_eq!(reads(&world), ["region", "region"]);
}

#[test]
fn each_provider_instance_gets_its_own_answer() {
    let mut sketch = root([
        data("a", REGION, "region"),
        data("b", REGION, "region"),
        data("c", REGION, "region").west(),
        data("d", REGION, "region").west(),
    ]);
    sketch.west = Some(text("there"));
    let world = World::new();

    let plan = world.plan(&sketch).unwrap();
    assert_eq!(reads(&world), ["region", "region"]);

    assert_eq!(plan.changes.len(), 4);
    for (change, endpoint) in plan.changes.iter().zip(["here", "here", "there", "there"]) {
        let value = change.after.as_ref().unwrap().get("value").unwrap();
        assert!(
            value.as_str().unwrap().contains(&format!("{endpoint:?}")),
            "{value:?}"
        );
    }
}

#[test]
fn an_error_reaches_every_node_that_asked() {
    let world = World::new();
    let sketch = root(["a", "b", "c"].map(|name| data(name, DOCUMENT, "wrong")));

    let error = world.plan(&sketch).unwrap_err();
    let summaries = Vec::from_iter(error.diagnostics.iter().map(|it| it.summary.as_str()));
    assert_eq!(
        summaries,
        [
            "a: no such action",
            "b: no such action",
            "c: no such action"
        ]
    );
    assert_eq!(reads(&world), ["wrong"]);
}

#[test]
fn a_scoped_plan_reads_a_policy_document_only_if_its_answer_may_differ() {
    let sketch = |own: &str| {
        root([
            data("source", "cloud_lookup", "source"),
            data("fixed", DOCUMENT, own),
            Sketched::lookup("derived", of("source", "value")).of_type(DOCUMENT),
            Sketched::thing("role").with("input", of("derived", "value")),
        ])
    };
    let applied = sketch("fixed");
    let mut world = World::new();
    world.apply(&applied).unwrap();

    assert_eq!(reads_of_plan(&world, &applied), ["source"]);
    assert_eq!(world.plan(&applied).unwrap().summary.not_read, 1);
    assert_eq!(
        reads_of_plan(&world, &sketch("edited")),
        ["edited", "source"]
    );

    world.cloud.lock().suffix.push('!');
    assert_eq!(reads_of_plan(&world, &applied), ["source", "source!"]);
    let plan = world.plan(&applied).unwrap();
    assert!(
        plan.changes.iter().any(|it| it.address == address("role")),
        "{:?}",
        actions(&plan)
    );
    world.cloud.lock().suffix.clear();

    let all = ["fixed", "source", "source"];
    world.refresh = Refresh::Expired;
    assert_eq!(reads_of_plan(&world, &applied), all);

    world.refresh = Refresh::Age;
    world.version = "1.0.1";
    assert_eq!(reads_of_plan(&world, &applied), all);
}

#[test]
fn an_age_on_a_policy_document_itself_is_obeyed() {
    let world = World::new();
    let sketch = root([data("a", DOCUMENT, "key").aged("always")]);
    world.apply(&sketch).unwrap();

    assert_eq!(reads_of_plan(&world, &sketch), ["key"]);
}

#[test]
fn a_plan_names_the_age_of_the_oldest_record_that_it_has_not_read() {
    let mut world = World::new();
    world.apply(&root([Sketched::thing("old")])).unwrap();
    world.clock.advance(2 * 86_400);
    let sketch = root([Sketched::thing("old"), Sketched::thing("new")]);
    world.apply(&sketch).unwrap();
    world.clock.advance(86_400);

    let line = |world: &World| world.plan(&sketch).unwrap().summary.graph_line();
    assert!(
        line(&world).ends_with(", 2 not read (the oldest for 3d)."),
        "{}",
        line(&world)
    );

    world.refresh = Refresh::All;
    world.plan(&sketch).unwrap();
    world.refresh = Refresh::Age;
    assert!(line(&world).ends_with(", 2 not read."), "{}", line(&world));
}
