//! Tests for how far the messages of a plan travel, and which nodes are started or evaluated.

use super::actions;
use crate::testing::World;
use crate::testing::estate::{Sketch, Sketched, of, text};
use pravo_model::{Data, Event};
use pravo_plan::Plan;

/// Makes a plan, and counts the actors that nodes got for it.
fn plan(world: &World, sketch: &Sketch) -> (Plan, u64) {
    let running = world.start(sketch, None).unwrap();
    let plan = running.session.plan().unwrap();
    let actors = running.events.try_iter().find_map(|event| match event {
        Event::PhaseCompleted { counts, .. } => {
            counts.into_iter().find(|(name, _)| *name == "actors")
        }
        _ => None,
    });
    (plan, actors.unwrap().1)
}

/// Changes an attribute of a thing behind pravo's back.
pub(super) fn tamper(world: &World, name: &str, attribute: &str) {
    for thing in world.cloud.lock().things.values_mut() {
        if let Data::Map(attributes) = thing
            && attributes["name"] == name.into()
        {
            attributes.insert(attribute.to_owned(), "by hand".into());
        }
    }
}

/// A network whose `id` 200 hosts read, and whose `echo` one board reads.
fn fan(input: &str) -> Sketch {
    let net = Sketched::thing("net")
        .with("input", text(input))
        .aged("always");
    let board = Sketched::thing("board").with("input", of("net", "echo"));
    let hosts =
        (0..200).map(|n| Sketched::thing(format!("host{n}")).with("input", of("net", "id")));
    Sketch::new([net, board].into_iter().chain(hosts))
}

#[test]
fn a_change_starts_actors_only_for_those_who_read_it() {
    let world = World::new();
    world.apply(&fan("one")).unwrap();
    let edited = fan("two").caching();
    let (plan, actors) = plan(&world, &edited);
    assert_eq!(actions(&plan), ["update net", "update board"]);
    assert_eq!(actors, 2);
    assert_eq!(edited.asked(), 202, "an edited text is evaluated once");
}

#[test]
fn with_a_saved_evaluation_nobody_else_is_evaluated() {
    let (world, sketch) = (World::new(), fan("one").caching());
    world.apply(&sketch).unwrap();
    world.plan(&sketch).unwrap();
    sketch.asked();
    tamper(&world, "net", "echo");
    let (plan, actors) = plan(&world, &sketch);
    assert_eq!(actions(&plan), ["no-op net", "update board"]);
    assert_eq!((actors, sketch.asked()), (2, 2));
}

#[test]
fn drift_of_an_input_plans_again_what_lies_below_it_and_nothing_else() {
    let sketch = |round: &str| {
        Sketch::new([
            Sketched::thing("top"),
            Sketched::thing("middle").with("input", of("top", "echo")),
            Sketched::thing("bottom").with("input", [of("middle", "echo"), text(round)].concat()),
            Sketched::thing("apart").with("input", text(round)),
        ])
    };
    let world = World::new();
    world.apply(&sketch("1")).unwrap();
    tamper(&world, "top", "echo");
    tamper(&world, "middle", "echo");
    world.clock.advance(7200);
    world.cloud.calls();
    let (plan, _) = plan(&world, &sketch("2"));
    assert_eq!(
        actions(&plan),
        [
            "no-op top",
            "update middle",
            "update bottom",
            "update apart"
        ]
    );
    let calls = world.cloud.calls();
    for once in [
        "read top",
        "read middle",
        "read bottom",
        "read apart",
        "plan apart",
    ] {
        assert_eq!(
            calls.iter().filter(|call| *call == once).count(),
            1,
            "{once}: {calls:?}"
        );
    }
}
