//! Tests for `ignore_changes`.

use super::actions;
use crate::testing::World;
use crate::testing::estate::{Sketch, Sketched, address, of, text};
use pravo_model::{AttributePath, Data};
use pravo_spec::{Ignored, Lifecycle};

fn ignoring(ignored: Ignored) -> Lifecycle {
    Lifecycle {
        ignored,
        ..Lifecycle::default()
    }
}

fn input() -> Lifecycle {
    ignoring(Ignored::Parts(vec![AttributePath::attribute("input")]))
}

/// `a` with an input of its own, and `b` that reads it.
fn pair(input: &str, force: &str, lifecycle: Lifecycle) -> Sketch {
    let a = Sketched::thing("a")
        .with("input", text(input))
        .with("force", text(force))
        .living(lifecycle);
    Sketch::new([a, Sketched::thing("b").with("input", of("a", "input"))])
}

/// Somebody else changes an attribute of `a`.
fn meddle(world: &World, attribute: &str, value: &str) {
    for thing in world.cloud.lock().things.values_mut() {
        if thing.get("name") == Some(&"a".into())
            && let Data::Map(entries) = thing
        {
            entries.insert(attribute.to_owned(), value.into());
        }
    }
    world.clock.advance(7200);
}

#[test]
fn another_configuration_of_an_ignored_part_is_no_change() {
    for lifecycle in [input(), ignoring(Ignored::All)] {
        let world = World::new();
        world.apply(&pair("one", "1", lifecycle.clone())).unwrap();
        let plan = world.plan(&pair("two", "1", lifecycle)).unwrap();
        assert!(plan.is_empty(), "{:?}", actions(&plan));
    }
}

#[test]
fn what_is_ignored_stays_as_it_is_when_something_else_changes() {
    let world = World::new();
    world.apply(&pair("one", "1", input())).unwrap();
    let mut sketch = pair("two", "1", input());
    sketch.nodes[0].attributes.insert("secret", text("new"));
    assert_eq!(actions(&world.plan(&sketch).unwrap()), ["update a"]);
    world.apply(&sketch).unwrap();
    let object = world.records()[&address("a")].attributes.value();
    assert_eq!(
        (&object["input"], &object["secret"]),
        (&"one".into(), &"new".into())
    );
    // A new object has nothing that could be kept.
    world.apply(&pair("two", "2", input())).unwrap();
    let object = world.records()[&address("a")].attributes.value();
    assert_eq!(object["input"], "two");
}

#[test]
fn drift_of_an_ignored_part_is_marked_and_changes_only_whoever_reads_it() {
    let world = World::new();
    let sketch = pair("one", "1", input());
    world.apply(&sketch).unwrap();
    meddle(&world, "input", "theirs");
    let mut sketch = sketch;
    sketch.nodes[0].refresh = pravo_spec::Age::parse("1h");
    let plan = world.plan(&sketch).unwrap();
    assert_eq!(actions(&plan), ["no-op a", "update b"]);
    let a = world.records()[&address("a")].value.clone();
    assert!(a.is_marked());
    assert_eq!(
        (a.revision, &a.attributes.value()["input"]),
        (2, &"theirs".into())
    );
    world.apply(&sketch).unwrap();
    assert!(world.plan(&sketch).unwrap().is_empty());
    meddle(&world, "secret", "theirs");
    assert_eq!(actions(&world.plan(&sketch).unwrap()), ["update a"]);
    assert!(world.records()[&address("a")].is_marked());
}
