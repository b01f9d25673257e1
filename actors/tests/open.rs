//! Tests that nodes in an open container are neither planned nor deleted.

use super::actions;
use crate::testing::World;
use crate::testing::estate::{Maybe, Sketch, Sketched, address, of, text};
use pravo_plan::{Plan, Reason};

/// `switch` decides whether `extra` is there.
fn sketch(switch: &str) -> Sketch {
    let switch = Sketched::thing("switch").with("input", text(switch));
    Sketch::new([switch, Sketched::thing("other")]).maybe(extra(None))
}

fn extra(path: Option<&'static str>) -> Maybe {
    let name = path.map_or("extra".to_owned(), |path| format!("{path}.extra"));
    Maybe {
        path,
        on: ("switch", "echo"),
        nodes: vec![Sketched::thing(name)],
    }
}

const OPEN: &str = "the package: which resources exist is known only after switch";

fn left(names: &str) -> String {
    format!("left as they are until that is known: {names}")
}

fn plan(world: &World, sketch: &Sketch) -> Plan {
    world.plan(sketch).unwrap()
}

#[test]
fn the_rest_is_planned_and_the_next_apply_makes_what_was_open() {
    let world = World::new();
    let planned = plan(&world, &sketch("yes"));
    assert_eq!(actions(&planned), ["create switch", "create other"]);
    assert_eq!(planned.postponed.open, [OPEN]);
    assert_eq!(planned.warnings, [OPEN]);
    assert!(planned.has_work());
    assert_eq!(world.apply(&sketch("yes")).unwrap().error, None);

    let planned = plan(&world, &sketch("yes"));
    assert_eq!(actions(&planned), ["create extra"]);
    assert_eq!(planned.warnings, [""; 0]);
    world.apply(&sketch("yes")).unwrap();
    let planned = plan(&world, &sketch("yes"));
    assert!(planned.is_empty() && !planned.has_work());
    assert_eq!(world.cloud.names(), ["extra", "other", "switch"]);
}

#[test]
fn a_planned_value_decides_in_the_same_plan() {
    let world = World::new();
    world.apply(&sketch("no")).unwrap();
    let planned = plan(&world, &sketch("yes"));
    assert_eq!(actions(&planned), ["update switch", "create extra"]);
    assert_eq!(world.apply(&sketch("yes")).unwrap().error, None);
    let planned = plan(&world, &sketch("no"));
    assert_eq!(actions(&planned), ["update switch", "delete extra"]);
    assert_eq!(*planned.needs[&address("extra")], [address("switch")]);
}

#[test]
fn the_rounds_start_over_when_a_deciding_record_has_drifted() {
    let world = World::new();
    world.apply(&sketch("yes")).unwrap();
    world.cloud.lock().things.clear();
    world.clock.advance(2 * 3600);
    // The plan of `extra` has `switch` read, which is gone.
    let planned = plan(&world, &sketch("yes"));
    assert_eq!(actions(&planned), ["create switch"]);
    assert_eq!(planned.postponed.open, [OPEN]);
}

#[test]
fn nothing_recorded_in_an_open_part_is_deleted() {
    let world = World::new();
    world.apply(&sketch("yes")).unwrap();
    world.apply(&sketch("yes")).unwrap();

    // The switch is made anew, so nobody knows whether `extra` is wanted.
    let again = |switch: &str| {
        let mut next = sketch(switch);
        next.nodes[0].attributes.insert("force", text("1"));
        next
    };
    let planned = plan(&world, &again("yes"));
    assert_eq!(actions(&planned), ["replace switch"]);
    assert_eq!(planned.warnings, [OPEN.to_owned(), left("extra")]);
    let held = planned
        .left_alone
        .iter()
        .find(|l| l.address == address("extra"));
    assert_eq!(held.unwrap().reasons, [Reason::Held]);

    // It is switched off: that is known once it is applied, and then `extra` goes.
    let planned = plan(&world, &again("no"));
    assert_eq!(actions(&planned), ["replace switch"]);
    world.apply(&again("no")).unwrap();
    assert_eq!(world.cloud.names(), ["extra", "other", "switch"]);
    let planned = plan(&world, &again("no"));
    assert_eq!(actions(&planned), ["delete extra"]);
    world.apply(&again("no")).unwrap();
    assert_eq!(world.cloud.names(), ["other", "switch"]);
}

#[test]
fn what_was_recorded_before_stays_while_the_record_of_the_switch_is_of_no_use() {
    let world = World::new();
    world.apply(&sketch("yes")).unwrap();
    world.apply(&sketch("yes")).unwrap();
    let mut inner = world.cloud.lock();
    inner
        .things
        .retain(|_, thing| thing.get("name") != Some(&"switch".into()));
    drop(inner);
    let planned = {
        let mut next = sketch("yes");
        next.nodes[0] = next.nodes[0].clone().aged("always");
        plan(&world, &next)
    };
    assert_eq!(actions(&planned), ["create switch"]);
    let planned = plan(&world, &sketch("yes"));
    assert_eq!(actions(&planned), ["create switch"]);
    assert_eq!(planned.warnings, [OPEN.to_owned(), left("extra")]);
}

#[test]
fn what_hangs_on_a_node_that_is_left_open_is_open_too() {
    let world = World::new();
    let inner = |switch: &str, input: &str| {
        let mut sketch = sketch(switch);
        sketch.nodes[0].attributes.insert("force", text(switch));
        let extra = sketch.maybe[0].nodes[0].clone();
        sketch.maybe[0].nodes[0] = extra.with("input", text(input));
        sketch.maybe(Maybe {
            path: Some("hosts"),
            on: ("extra", "echo"),
            nodes: vec![Sketched::thing("hosts.a")],
        })
    };
    for _ in 0..3 {
        world.apply(&inner("yes", "yes")).unwrap();
    }
    assert_eq!(world.cloud.names(), ["extra", "hosts.a", "other", "switch"]);
    let planned = plan(&world, &inner("no", "yes"));
    assert_eq!(actions(&planned), ["replace switch"]);
    let hosts = "hosts: which resources exist is known only after extra";
    assert_eq!(planned.postponed.open, [OPEN, hosts]);
    assert!(planned.warnings.contains(&left("extra, hosts.a")));
}

#[test]
fn only_what_stands_below_an_open_part_is_held() {
    let world = World::new();
    let all = ["hosts.old", "hosts[1]", "hosts", "hostsmore", "old"];
    let before = all.map(Sketched::thing);
    world.apply(&Sketch::new(before)).unwrap();
    let switch = Sketched::thing("switch").with("input", text("yes"));
    let next = Sketch::new([switch]).maybe(extra(Some("hosts")));
    let planned = plan(&world, &next);
    assert_eq!(
        actions(&planned),
        ["create switch", "delete hostsmore", "delete old"]
    );
    let announced = "hosts: which resources exist is known only after switch";
    let held = left("hosts, hosts.old, hosts[1]");
    assert_eq!(planned.warnings, [announced.to_owned(), held]);
}

#[test]
fn who_reads_an_open_part_waits_with_it() {
    let world = World::new();
    let reading = |sketch: Sketch| {
        let mut sketch = sketch;
        let reader = Sketched::thing("reader").with("input", of("extra", "id"));
        let after = Sketched::thing("after").with("input", of("reader", "id"));
        sketch.nodes.extend([reader, after]);
        sketch
    };
    let planned = plan(&world, &reading(sketch("yes")));
    assert_eq!(actions(&planned), ["create switch", "create other"]);
    assert_eq!(planned.warnings, [OPEN.to_owned(), left("after, reader")]);
    world.apply(&reading(sketch("yes"))).unwrap();
    let applied = world.apply(&reading(sketch("yes"))).unwrap();
    assert_eq!((applied.added, applied.error), (3, None));
}

#[test]
fn an_output_in_an_open_part_is_kept() {
    let world = World::new();
    let whole = sketch("yes").output("url", text("x"));
    world.apply(&whole).unwrap();
    let planned = plan(&world, &sketch("yes"));
    assert!(
        planned.outputs.changed.contains_key("url"),
        "nothing is open any more"
    );
    let mut next = sketch("yes");
    next.nodes[0].attributes.insert("force", text("1"));
    assert!(plan(&world, &next).outputs.changed.is_empty());
    world.apply(&next).unwrap();
    assert!(world.apply(&sketch("yes")).is_ok());
}

#[test]
fn a_destroy_takes_everything_whatever_is_open() {
    let world = World::new();
    world.apply(&sketch("yes")).unwrap();
    world.apply(&sketch("yes")).unwrap();
    world.cloud.lock().things.clear();
    assert_eq!(world.destroy(&sketch("yes")).unwrap().error, None);
    assert!(world.records().is_empty());
}

#[test]
fn a_specification_without_resources_says_that_everything_goes() {
    let world = World::new();
    world.apply(&sketch("no")).unwrap();
    let planned = plan(&world, &Sketch::new([]));
    assert_eq!(actions(&planned), ["delete other", "delete switch"]);
    assert_eq!(
        planned.warnings,
        [
            "the specification declares no resources, so all 2 resources of the state will be destroyed"
        ]
    );
    let one = Sketch::new([Sketched::thing("other")]);
    assert_eq!(plan(&world, &one).warnings, [""; 0]);
}
