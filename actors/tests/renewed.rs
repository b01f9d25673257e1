//! Tests for `create_before_destroy`.

use super::actions;
use super::crash::at_every_step;
use crate::testing::World;
use crate::testing::cloud::Mishap;
use crate::testing::estate::{Sketch, Sketched, address, of, text};
use pravo_plan::ReplaceOrder;
use pravo_spec::Lifecycle;

fn renewed() -> Lifecycle {
    Lifecycle {
        create_before_destroy: Some(true),
        ..Lifecycle::default()
    }
}

/// A net, a host on it that is made before the old one goes, and a name that follows the host.
fn hosting(force: &str) -> Sketch {
    let net = Sketched::thing("net").with("force", text(force));
    let host = Sketched::thing("host").with("force", of("net", "id"));
    let name = Sketched::thing("name").with("input", of("host", "id"));
    Sketch::new([net, host.living(renewed()), name])
}

fn changes(world: &World) -> Vec<String> {
    let mut calls = world.cloud.calls();
    calls.retain(|call| !call.starts_with("plan ") && !call.starts_with("read "));
    calls
}

#[test]
fn the_old_object_goes_when_everything_uses_the_new_one() {
    let world = World::new();
    world.apply(&hosting("1")).unwrap();
    let old = world.records()[&address("host")].value.clone();
    changes(&world);
    let plan = world.plan(&hosting("2")).unwrap();
    assert_eq!(
        actions(&plan),
        ["replace net", "replace host", "update name"]
    );
    let orders: Vec<ReplaceOrder> = plan.changes.iter().map(|change| change.order).collect();
    // What it stands on follows it.
    assert_eq!(orders[..2], [ReplaceOrder::CreateFirst; 2]);
    let applied = world.apply(&hosting("2")).unwrap();
    assert_eq!(
        (applied.error, applied.added, applied.destroyed),
        (None, 2, 2)
    );
    assert_eq!(
        changes(&world),
        [
            "create net",
            "create host",
            "update name",
            "delete host",
            "delete net"
        ]
    );
    let new = world.records()[&address("host")].value.clone();
    assert_eq!(
        (new.revision, new.extras.deposed.len()),
        (old.revision + 1, 0)
    );
    assert!(new.create_before_destroy);
    assert!(world.locks().is_empty());
    assert!(world.plan(&hosting("2")).unwrap().is_empty());
}

#[test]
fn the_order_outlives_the_line_that_asked_for_it() {
    let world = World::new();
    world.apply(&hosting("1")).unwrap();
    let living = |says: Option<bool>| Lifecycle {
        create_before_destroy: says,
        ..Lifecycle::default()
    };
    let order = |says: Option<bool>, force: &str| {
        let host = Sketched::thing("host").with("force", text(force));
        let plan = world.plan(&Sketch::new([host.living(living(says))]));
        let changes = plan.unwrap().changes;
        let host = changes
            .iter()
            .find(|change| change.address == address("host"));
        host.unwrap().order
    };
    assert_eq!(order(None, "2"), ReplaceOrder::CreateFirst);
    assert_eq!(order(Some(false), "2"), ReplaceOrder::DeleteFirst);
}

#[test]
fn an_old_object_stands_when_there_is_no_new_one() {
    let world = World::new();
    world.apply(&hosting("1")).unwrap();
    let old = world.records()[&address("host")].value.clone();
    let running = world.start(&hosting("2"), None).unwrap();
    let plan = running.session.plan().unwrap();
    world.cloud.mishap("host", Mishap::Refused);
    let applied = running.session.apply(plan).unwrap();
    assert_eq!(
        (applied.added, applied.destroyed, applied.failed),
        (1, 0, 1)
    );
    drop(running);
    assert_eq!(world.records()[&address("host")].value, old);
    assert_eq!(world.records()[&address("net")].extras.deposed.len(), 1);
    world.cloud.heal();
    assert_eq!(world.apply(&hosting("2")).unwrap().error, None);
    assert_eq!(world.cloud.names(), ["host", "name", "net"]);
    assert!(world.plan(&hosting("2")).unwrap().is_empty());
}

#[test]
fn an_old_object_that_could_not_be_destroyed_goes_with_the_next_apply() {
    let world = World::new();
    let sketch = |force: &str| {
        Sketch::new([Sketched::thing("a")
            .with("force", text(force))
            .living(renewed())])
    };
    world.apply(&sketch("1")).unwrap();
    let running = world.start(&sketch("2"), None).unwrap();
    let plan = running.session.plan().unwrap();
    world.cloud.mishap("a", Mishap::InUse);
    let applied = running.session.apply(plan).unwrap();
    assert_eq!(
        (applied.added, applied.destroyed, applied.failed),
        (1, 0, 1)
    );
    drop(running);
    assert_eq!(world.cloud.names(), ["a", "a"]);
    let plan = world.plan(&sketch("2")).unwrap();
    assert_eq!(actions(&plan), ["no-op a"]);
    assert_eq!(
        (plan.changes[0].extras.deposed.len(), plan.summary.destroy),
        (1, 1)
    );
    assert!(plan.has_changes());
    world.cloud.heal();
    let applied = world.apply(&sketch("2")).unwrap();
    assert_eq!((applied.error, applied.destroyed), (None, 1));
    assert_eq!(world.cloud.names(), ["a"]);
    assert!(world.plan(&sketch("2")).unwrap().is_empty());
}

#[test]
fn a_deposed_object_goes_before_what_it_used() {
    let world = World::new();
    world.apply(&hosting("1")).unwrap();
    let host = Sketched::thing("host").with("force", text("alone"));
    let mut sketch = Sketch::new([host.living(renewed()), hosting("1").nodes.remove(0)]);
    world.cloud.mishap("host", Mishap::InUse);
    let error = world.apply(&sketch).unwrap().error.unwrap().to_string();
    assert!(
        error.contains("apply once with $lifecycle: destroy: false"),
        "{error}"
    );
    sketch.nodes.pop();
    assert_eq!(world.apply(&sketch).unwrap().not_started, 1);
    assert_eq!(world.cloud.names(), ["host", "host", "net"]);
    world.cloud.heal();
    changes(&world);
    assert_eq!(world.apply(&sketch).unwrap().error, None);
    assert_eq!(changes(&world), ["delete host", "delete net"]);
}

#[test]
fn a_destroy_takes_the_old_objects_too() {
    let world = World::new();
    let sketch = |force: &str| {
        Sketch::new([Sketched::thing("a")
            .with("force", text(force))
            .living(renewed())])
    };
    world.apply(&sketch("1")).unwrap();
    world.cloud.mishap("a", Mishap::InUse);
    world.apply(&sketch("2")).unwrap();
    world.cloud.heal();
    assert_eq!(world.destroy(&sketch("2")).unwrap().destroyed, 2);
    assert!(world.cloud.names().is_empty() && world.records().is_empty());
}

#[test]
fn an_apply_that_makes_new_objects_first_can_die_at_every_step() {
    let prepare = |world: &World| assert_eq!(world.apply(&hosting("1")).unwrap().error, None);
    at_every_step(prepare, &hosting("2"));
}
