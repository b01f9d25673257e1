//! Replacements: the old objects go against the recorded edges, the new ones come along the
//! declared ones.

use super::actions;
use crate::testing::World;
use crate::testing::cloud::Mishap;
use crate::testing::estate::{Sketch, Sketched, address, of, text};
use pravo_model::Action;
use proptest::prelude::*;

/// A net, a host on it, and an image that the host uses from `force` 2 on.
fn hosting(force: &str) -> Sketch {
    let net = Sketched::thing("net").with("force", text(force));
    let host = Sketched::thing("host").with("force", of("net", "id"));
    match force {
        "1" => Sketch::new([net, host]),
        _ => Sketch::new([
            net,
            host.with("input", of("image", "id")),
            Sketched::thing("image"),
        ]),
    }
}

/// The calls that changed something.
fn changes(world: &World) -> Vec<String> {
    let mut calls = world.cloud.calls();
    calls.retain(|call| !call.starts_with("plan ") && !call.starts_with("read "));
    calls
}

#[test]
fn the_old_objects_of_replacements_go_before_what_they_used() {
    let world = World::new();
    world.apply(&hosting("1")).unwrap();
    let before = world.records()[&address("host")].value.clone();
    changes(&world);
    let applied = world.apply(&hosting("2")).unwrap();
    assert_eq!(applied.error, None);
    assert_eq!((applied.added, applied.destroyed), (3, 2));
    assert_eq!(
        changes(&world),
        [
            "create image",
            "delete host",
            "delete net",
            "create net",
            "create host"
        ]
    );
    let after = world.records()[&address("host")].value.clone();
    assert_eq!(after.revision, before.revision + 1);
    assert_eq!(after.generation, applied.txn);
    let log = &world.transactions()[0];
    let logged = log
        .changes
        .iter()
        .map(|c| (c.addr.as_str(), c.action.clone()));
    assert_eq!(
        logged.collect::<Vec<_>>(),
        [
            ("host", Action::Replace),
            ("image", Action::Create),
            ("net", Action::Replace)
        ]
    );
    assert!(world.locks().is_empty());
    assert!(world.plan(&hosting("2")).unwrap().is_empty());
}

/// A file of the same path is the same file, whatever else changed with its address.
#[test]
fn an_object_of_the_same_name_is_made_after_the_old_one_went() {
    let world = World::new();
    let sketch = |address: &str, input: &str| {
        let thing = Sketched::thing(address).with("name", text("conf"));
        Sketch::new([thing.with("input", text(input))])
    };
    world.apply(&sketch("old", "1")).unwrap();
    changes(&world);
    let plan = world.plan(&sketch("new", "2")).unwrap();
    assert_eq!(
        plan.warnings,
        [
            "new is the same thing as old, which goes: was it renamed? Run \"pravo state mv old new\" \
          before the apply to keep it"
        ]
    );
    world.apply(&sketch("new", "2")).unwrap();
    assert_eq!(changes(&world), ["delete conf", "create conf"]);
}

/// An object at a new address may be the old one: a file, a bucket.
#[test]
fn a_renamed_node_loses_its_old_object_before_it_gets_the_new_one() {
    let names = || (0..8).map(|n| format!("n{n}"));
    let under = |parent: &str| {
        let things =
            names().map(|n| Sketched::thing(format!("{parent}.{n}")).with("name", text(n)));
        Sketch::new(things)
    };
    let world = World::new();
    world.apply(&under("f1")).unwrap();
    changes(&world);
    let plan = world.plan(&under("f2")).unwrap();
    assert_eq!(
        plan.warnings,
        [
            "f2.n0 has the configuration of f1.n0, which goes, and 7 more are like that: was f1 \
             renamed? Run \"pravo state mv f1 f2\" before the apply to keep what is in it"
        ]
    );
    let applied = world.apply(&under("f2")).unwrap();
    assert_eq!((applied.added, applied.destroyed), (8, 8));
    let calls = changes(&world);
    for name in names() {
        let of_name = calls.iter().filter(|call| call.ends_with(&name));
        let expected = [format!("delete {name}"), format!("create {name}")];
        assert!(of_name.eq(&expected), "{calls:?}");
    }
}

#[test]
fn an_old_object_stands_when_what_the_new_one_reads_cannot_be_made() {
    let world = World::new();
    world.apply(&hosting("1")).unwrap();
    world.cloud.mishap("image", Mishap::Refused);
    let applied = world.apply(&hosting("2")).unwrap();
    assert_eq!(
        (applied.destroyed, applied.failed, applied.not_started),
        (0, 1, 2)
    );
    assert_eq!(world.cloud.names(), ["host", "net"]);
    world.cloud.heal();
    assert_eq!(world.apply(&hosting("2")).unwrap().error, None);
    assert!(world.plan(&hosting("2")).unwrap().is_empty());
}

#[test]
fn of_a_replacement_whose_second_half_has_no_turn_the_log_says_that_the_object_is_gone() {
    let world = World::new();
    world.apply(&hosting("1")).unwrap();
    let running = world.start(&hosting("2"), None).unwrap();
    let plan = running.session.plan().unwrap();
    world.cloud.mishap("net", Mishap::Refused);
    let applied = running.session.apply(plan).unwrap();
    assert_eq!((applied.added, applied.destroyed), (1, 1));
    assert_eq!((applied.failed, applied.not_started), (1, 1));
    let log = &world.transactions()[0];
    let host = log
        .changes
        .iter()
        .find(|c| c.addr.as_str() == "host")
        .unwrap();
    assert_eq!((&host.action, host.after_revision), (&Action::Delete, 0));
    assert!(!world.records().contains_key(&address("host")));
    assert!(world.locks().is_empty());
    world.cloud.heal();
    let plan = world.plan(&hosting("2")).unwrap();
    assert_eq!(actions(&plan), ["replace net", "create host"]);
    assert_eq!(world.apply(&hosting("2")).unwrap().error, None);
    assert!(world.plan(&hosting("2")).unwrap().is_empty());
}

#[test]
fn an_object_stays_when_the_apply_finds_no_reason_to_replace_it() {
    let world = World::new();
    let sketch = |note: &str| {
        let a = Sketched::thing("a")
            .with("input", text("x"))
            .with("force", text(note));
        Sketch::new([a, Sketched::thing("b").with("force", of("a", "echo"))])
    };
    world.apply(&sketch("1")).unwrap();
    let plan = world.plan(&sketch("2")).unwrap();
    assert_eq!(actions(&plan), ["replace a", "replace b"]);
    world.apply(&sketch("2")).unwrap();
    assert!(world.plan(&sketch("2")).unwrap().is_empty());
}

/// For each node, which earlier ones it reads so that it is replaced with them, and its own text.
type Nodes = Vec<(Vec<usize>, u8, bool)>;

fn estate(nodes: &Nodes) -> Sketch {
    let name = |at: usize| format!("n{at}");
    let things = nodes
        .iter()
        .enumerate()
        .map(|(at, (reads, own, in_place))| {
            let mut value = text(format!("{own}"));
            for read in reads.iter().filter(|_| at > 0) {
                value.extend(of(name(read % at), "id"));
            }
            let attribute = if *in_place { "input" } else { "force" };
            Sketched::thing(name(at)).with(attribute, value)
        });
    Sketch::new(things)
}

fn nodes() -> impl Strategy<Value = Nodes> {
    let node = (
        prop::collection::vec(0usize..20, 0..3),
        0u8..3,
        prop::bool::weighted(0.2),
    );
    prop::collection::vec(node, 1..12)
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 40, ..ProptestConfig::default() })]

    #[test]
    fn any_estate_becomes_any_other(first in nodes(), second in nodes()) {
        let world = World::new();
        prop_assert_eq!(world.apply(&estate(&first)).unwrap().error, None);
        let records = world.records();
        changes(&world);
        prop_assert_eq!(world.apply(&estate(&second)).unwrap().error, None);
        let calls = changes(&world);
        let deleted = |name: &str| calls.iter().position(|call| *call == format!("delete {name}"));
        for (address, record) in &records {
            let Some(end) = deleted(address.as_str()) else { continue };
            for used in record.dependencies.iter() {
                if let Some(after) = deleted(used.as_str()) {
                    prop_assert!(end < after, "{address} uses {used}: {calls:?}");
                }
            }
        }
        prop_assert!(world.plan(&estate(&second)).unwrap().is_empty());
        prop_assert_eq!(world.cloud.names().len(), second.len());
        prop_assert!(world.locks().is_empty());
    }
}
