//! Applies that overlap.

use crate::testing::World;
use crate::testing::estate::{Sketch, Sketched, of, text};
use std::collections::BTreeMap;

/// Two nodes, and an output of each.
fn pair(a: &str, b: &str) -> Sketch {
    Sketch::new([
        Sketched::thing("a").with("input", text(a)),
        Sketched::thing("b").with("input", text(b)),
    ])
    .output("oa", of("a", "echo"))
    .output("ob", of("b", "echo"))
}

fn outputs(world: &World) -> BTreeMap<String, String> {
    let state = world.plan(&pair("", "")).unwrap();
    let recorded = state
        .outputs
        .changed
        .into_iter()
        .filter_map(|(name, change)| Some((name, change.before?.as_str()?.to_owned())));
    recorded.collect()
}

#[test]
fn an_apply_leaves_the_outputs_alone_that_its_plan_does_not_change() {
    let world = World::new();
    world.apply(&pair("1", "1")).unwrap();
    let waiting = world.start(&pair("2", "1"), None).unwrap();
    let plan = waiting.session.plan().unwrap();
    assert_eq!(plan.outputs.changed.keys().collect::<Vec<_>>(), ["oa"]);
    // While the first one waits for a yes, another one comes through.
    world.apply(&pair("1", "2")).unwrap();
    let applied = waiting.session.apply(plan).unwrap();
    assert_eq!(applied.error, None);
    assert_eq!(outputs(&world)["oa"], "[2]");
    assert_eq!(outputs(&world)["ob"], "[2]");
}

#[test]
fn many_first_applies_at_once_leave_all_their_outputs() {
    let world = World::new();
    let one = |n: usize| {
        let name = format!("n{n}");
        let thing = Sketched::thing(name.clone()).with("input", text(name.clone()));
        Sketch::new([thing]).output(&format!("o{n}"), of(name, "echo"))
    };
    let all: Vec<_> = (0..16)
        .map(|n| {
            let running = world.start(&one(n), None).unwrap();
            let plan = running.session.plan().unwrap();
            (running, plan)
        })
        .collect();
    std::thread::scope(|scope| {
        for (running, plan) in &all {
            let plan = plan.clone();
            scope.spawn(move || assert_eq!(running.session.apply(plan).unwrap().error, None));
        }
    });
    assert_eq!(outputs(&world).len(), 16);
}
