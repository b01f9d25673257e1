//! Resources that are replaced for the values of others.

use super::actions;
use crate::testing::World;
use crate::testing::estate::{Piece, Sketch, Sketched, address, of, text};

/// `net`, and `host` that is replaced when a value changes.
fn estate(input: &str, value: Vec<Piece>) -> Sketch {
    let net = Sketched::thing("net").with("input", text(input));
    Sketch::new([net, Sketched::thing("host").replaced_for("net.echo", value)])
}

#[test]
fn a_resource_is_replaced_when_a_value_changes_that_it_names() {
    let world = World::new();
    let sketch = |input: &str| estate(input, of("net", "echo"));
    world.apply(&sketch("1")).unwrap();
    assert!(world.plan(&sketch("1")).unwrap().is_empty());
    let old = world.records()[&address("host")].value.clone();
    let plan = world.plan(&sketch("2")).unwrap();
    assert_eq!(actions(&plan), ["update net", "replace host"]);
    let reasons: Vec<String> = plan.changes[1]
        .reasons
        .iter()
        .map(ToString::to_string)
        .collect();
    assert!(
        reasons[0].contains("replaced because net.echo changed ($lifecycle)"),
        "{reasons:?}"
    );
    assert_eq!(
        plan.changes[1].heading(false, pravo_model::Syntax::Cue),
        Some("will be replaced, as $lifecycle says".into())
    );
    let applied = world.apply(&sketch("2")).unwrap();
    assert_eq!(
        (applied.error, applied.added, applied.destroyed),
        (None, 1, 1)
    );
    let new = world.records()[&address("host")].value.clone();
    assert_ne!(
        (&new.extras.triggers, new.attributes.id()),
        (&old.extras.triggers, old.attributes.id())
    );
    assert!(world.plan(&sketch("2")).unwrap().is_empty());
}

#[test]
fn a_value_that_is_not_known_yet_counts_as_changed() {
    let world = World::new();
    let sketch = |force: &str| {
        let mut sketch = estate("1", of("net", "id"));
        sketch.nodes[0].attributes.insert("force", text(force));
        sketch
    };
    world.apply(&sketch("1")).unwrap();
    let plan = world.plan(&sketch("2")).unwrap();
    assert_eq!(actions(&plan), ["replace net", "replace host"]);
    assert_eq!(world.apply(&sketch("2")).unwrap().error, None);
    assert!(world.plan(&sketch("2")).unwrap().is_empty());
}

#[test]
fn an_object_that_is_made_anew_has_changed_whatever_its_values() {
    let mut world = World::new();
    let sketch = estate("1", of("net", "echo"));
    world.apply(&sketch).unwrap();
    world
        .cloud
        .lock()
        .things
        .retain(|_, thing| thing.get("name") != Some(&"net".into()));
    world.refresh = pravo_plan::Refresh::All;
    let plan = world.plan(&sketch).unwrap();
    assert_eq!(actions(&plan), ["create net", "replace host"]);
    world.apply(&sketch).unwrap();
    let calls = world.cloud.calls();
    assert!(calls.contains(&"delete host".to_owned()), "{calls:?}");
    assert!(world.plan(&sketch).unwrap().is_empty());
}

#[test]
fn a_record_takes_a_new_value_without_a_replacement() {
    let world = World::new();
    let mut plain = estate("1", text("x"));
    plain.nodes[1] = Sketched::thing("host");
    world.apply(&plain).unwrap();
    let plan = world.plan(&estate("2", of("net", "echo"))).unwrap();
    assert_eq!(actions(&plan), ["update net", "no-op host"]);
    world.apply(&estate("2", of("net", "echo"))).unwrap();
    let plan = world.plan(&estate("3", of("net", "echo"))).unwrap();
    assert_eq!(actions(&plan), ["update net", "replace host"]);
    world.apply(&plain).unwrap();
    assert!(world.records()[&address("host")].extras.triggers.is_empty());
}

#[test]
fn a_whole_resource_that_no_apply_changes_triggers_nothing() {
    let mut world = World::new();
    let mut sketch = estate("1", Vec::new());
    sketch.nodes[1] = Sketched::thing("host")
        .after("net")
        .replaced_for("net", Vec::new());
    world.apply(&sketch).unwrap();
    super::waves::tamper(&world, "net", "echo");
    world.refresh = pravo_plan::Refresh::All;
    assert_eq!(actions(&world.plan(&sketch).unwrap()), ["no-op net"]);
    assert_eq!(world.apply(&sketch).unwrap().destroyed, 0);
    assert!(world.plan(&sketch).unwrap().is_empty());
}

#[test]
fn a_resource_is_replaced_when_an_apply_changes_another_one() {
    let world = World::new();
    let sketch = |input: &str| {
        let mut sketch = estate(input, Vec::new());
        sketch.nodes[1] = Sketched::thing("host")
            .after("net")
            .replaced_for("net", Vec::new());
        sketch
    };
    world.apply(&sketch("1")).unwrap();
    assert!(world.plan(&sketch("1")).unwrap().is_empty());
    let plan = world.plan(&sketch("2")).unwrap();
    assert_eq!(actions(&plan), ["update net", "replace host"]);
    assert_eq!(world.apply(&sketch("2")).unwrap().error, None);
    assert!(world.plan(&sketch("2")).unwrap().is_empty());
}
