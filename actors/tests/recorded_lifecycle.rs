//! Tests for `$lifecycle`, whose settings stay in the record when the resource is removed from the
//! specification.

use super::actions;
use crate::testing::World;
use crate::testing::cloud::Mishap;
use crate::testing::estate::{Sketch, Sketched, address, text};
use pravo_plan::ReplaceOrder;
use pravo_spec::Lifecycle;

fn protected(value: bool) -> Lifecycle {
    Lifecycle {
        prevent_destroy: Some(value),
        ..Lifecycle::default()
    }
}

fn forgotten() -> Lifecycle {
    Lifecycle {
        destroy: Some(false),
        ..Lifecycle::default()
    }
}

/// A thing that has to be replaced when `force` changes.
fn thing(force: &str, lifecycle: Lifecycle) -> Sketch {
    Sketch::new([Sketched::thing("a")
        .with("force", text(force))
        .living(lifecycle)])
}

fn refusal(world: &World, sketch: &Sketch) -> String {
    world.plan(sketch).unwrap_err().to_string()
}

#[test]
fn a_protected_object_is_neither_destroyed_nor_replaced_until_that_is_lifted() {
    let world = World::new();
    let (silent, nothing) = (Lifecycle::default(), Sketch::new([]));
    world.apply(&thing("1", protected(true))).unwrap();
    assert!(world.records()[&address("a")].prevent_destroy);
    assert!(world.plan(&thing("1", protected(true))).unwrap().is_empty());
    for lifecycle in [protected(true), silent.clone()] {
        let text = refusal(&world, &thing("2", lifecycle));
        let reported = "a: would be replaced, as force cannot change in place, but prevent_destroy";
        assert!(text.contains(reported), "{text}");
    }
    // Neither the line nor the whole resource can be deleted to lift it.
    assert!(world.plan(&thing("1", silent.clone())).unwrap().is_empty());
    let reported = "a: would be destroyed, but prevent_destroy is set";
    let text = refusal(&world, &nothing);
    assert!(
        text.contains(reported) && text.contains("put the resource back"),
        "{text}"
    );
    let running = world.start_with(&thing("1", silent.clone()), None, true);
    let text = running.unwrap().session.plan().unwrap_err().to_string();
    assert!(text.contains(reported), "{text}");
    assert_eq!(world.cloud.names(), ["a"]);
    world.cloud.calls();
    // A change of the promise alone asks nobody.
    let plan = world.plan(&thing("1", protected(false))).unwrap();
    assert_eq!(actions(&plan), ["no-op a"]);
    assert_eq!(
        plan.changes[0].lifecycle(),
        ["prevent_destroy: true -> false"]
    );
    assert!(plan.has_changes() && plan.shows_anything());
    world.apply(&thing("1", protected(false))).unwrap();
    assert_eq!(world.cloud.calls(), [""; 0]);
    assert!(!world.records()[&address("a")].prevent_destroy);
    assert_eq!(world.apply(&nothing).unwrap().destroyed, 1);
}

#[test]
fn what_the_specification_says_now_counts_at_once() {
    let world = World::new();
    world.apply(&thing("1", protected(true))).unwrap();
    let plan = world.plan(&thing("2", protected(false))).unwrap();
    assert_eq!(actions(&plan), ["replace a"]);
    let applied = world.apply(&thing("2", protected(false))).unwrap();
    assert_eq!((applied.added, applied.destroyed), (1, 1));
    let destroyed = world.destroy(&thing("2", protected(false))).unwrap();
    assert_eq!(destroyed.destroyed, 1);
}

#[test]
fn an_object_that_is_not_to_be_destroyed_is_forgotten() {
    for whole in [true, false] {
        let world = World::new();
        world.apply(&thing("1", forgotten())).unwrap();
        let applied = if whole {
            world.destroy(&thing("1", Lifecycle::default())).unwrap()
        } else {
            world.apply(&Sketch::new([])).unwrap()
        };
        assert_eq!((applied.destroyed, applied.forgotten), (0, 1));
        assert_eq!(world.cloud.names(), ["a"]);
        assert!(world.records().is_empty());
    }
}

#[test]
fn a_replacement_leaves_an_object_that_is_not_to_be_destroyed() {
    let world = World::new();
    world.apply(&thing("1", forgotten())).unwrap();
    let plan = world.plan(&thing("2", forgotten())).unwrap();
    assert_eq!(actions(&plan), ["replace a"]);
    assert_eq!(plan.changes[0].order, ReplaceOrder::LeaveOld);
    let summary = &plan.summary;
    assert_eq!((summary.add, summary.destroy, summary.forget), (1, 0, 1));
    assert!(
        plan.warnings[0].contains("stay where they are"),
        "{:?}",
        plan.warnings
    );
    // As long as there is no new one, the old one is kept.
    world.cloud.mishap("a", Mishap::Refused);
    let old = world.records()[&address("a")].value.clone();
    assert_eq!(world.apply(&thing("2", forgotten())).unwrap().failed, 1);
    assert_eq!(world.records()[&address("a")].value, old);
    world.cloud.heal();
    let applied = world.apply(&thing("2", forgotten())).unwrap();
    let counts = (applied.added, applied.destroyed, applied.forgotten);
    assert_eq!((applied.error, counts), (None, (1, 0, 1)));
    assert_eq!(world.cloud.names(), ["a", "a"]);
    let new = world.records()[&address("a")].value.clone();
    assert_eq!(new.revision, old.revision + 1);
    assert_ne!(new.attributes, old.attributes);
    assert!(world.plan(&thing("2", forgotten())).unwrap().is_empty());
}
