//! Applies in which so many nodes wait for their turn that they are evaluated ahead.

use crate::testing::World;
use crate::testing::cloud::Mishap;
use crate::testing::estate::{Sketch, Sketched, address, of, text};
use crossbeam_channel::Receiver;
use pravo_state::Event;
use proptest::prelude::*;
use proptest::sample::Index;
use std::time::{Duration, Instant};

/// How long a test waits for something that takes milliseconds.
const PATIENCE: Duration = Duration::from_secs(60);

/// The node of the layer above that a node reads, the attribute that it sets, and whether a new
/// object is made before the old one goes.
type Node = (Index, &'static str, bool);

fn layers() -> impl Strategy<Value = Vec<Vec<Node>>> {
    let sets = prop::sample::select(&["input", "force"][..]);
    let layer = prop::collection::vec((any::<Index>(), sets, any::<bool>()), 40..150);
    prop::collection::vec(layer, 2..=3)
}

fn sketch(layers: &[Vec<Node>], round: usize) -> Sketch {
    let mut all = Vec::new();
    for (depth, layer) in layers.iter().enumerate() {
        for (at, (reads, sets, is_renewed)) in layer.iter().enumerate() {
            let mut value = text(format!("{round} {at} "));
            if let Some(above) = depth.checked_sub(1) {
                let read = format!("n{above}_{}", reads.index(layers[above].len()));
                value.extend([of(&read, "echo"), of(&read, "id")].concat());
            }
            let mut node = Sketched::thing(format!("n{depth}_{at}")).with(sets, value);
            node.lifecycle.create_before_destroy = is_renewed.then_some(true);
            all.push(node);
        }
    }
    Sketch::new(all).remembering()
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 6,
        rng_seed: prop::test_runner::RngSeed::Fixed(1),
        ..ProptestConfig::default()
    })]

    #[test]
    fn evaluating_ahead_changes_no_result_and_repeats_no_evaluation(
        layers in layers(), failures: [Index; 3],
    ) {
        // With one permit each node is evaluated in its turn.
        let [in_turn, ahead] = [1, 10].map(|parallelism| {
            let mut world = World::new();
            world.parallelism = parallelism;
            let mut outcomes = Vec::new();
            for round in 0..3 {
                let sketch = sketch(&layers, round);
                world.cloud.heal();
                for node in failures.iter().filter(|_| round == 1) {
                    world.cloud.mishap(&node.get(&sketch.nodes).name, Mishap::Refused);
                }
                let applied = world.apply(&sketch).unwrap();
                let counts = [applied.added, applied.changed, applied.failed, applied.not_started];
                outcomes.push((counts, applied.error, sketch.asked(), world.cloud.names()));
            }
            world.full = true;
            assert!(world.plan(&sketch(&layers, 2)).unwrap().is_empty());
            outcomes
        });
        prop_assert_eq!(in_turn, ahead);
    }
}

/// The node `a` and its 90 readers `n10` to `n99`. The evaluation of one waits for the receiver.
fn gated(node: &str) -> (Sketch, Receiver<()>) {
    let reader = |n| Sketched::thing(format!("n{n}")).with("input", of("a", "id"));
    let mut sketch = Sketch::new((10..100).map(reader).chain([Sketched::thing("a")]));
    let (gate, passed) = crossbeam_channel::bounded(0);
    sketch.gate = Some((address(node), gate));
    (sketch.remembering(), passed)
}

#[test]
fn nodes_are_created_and_recorded_while_a_later_one_is_evaluated() {
    let (world, (sketch, passed)) = (World::new(), gated("n99"));
    std::thread::scope(|scope| {
        let (passed, started) = (passed, Instant::now());
        let apply = scope.spawn(|| world.apply(&sketch).unwrap());
        passed.recv_timeout(PATIENCE).unwrap();
        while world.records().len() < 90 && started.elapsed() < PATIENCE {
            std::thread::yield_now();
        }
        assert_eq!(world.records().len(), 90);
        passed.recv().unwrap();
        assert_eq!(apply.join().unwrap().added, 91);
    });
}

#[test]
fn an_interrupt_is_heard_during_an_evaluation_and_ends_those_that_follow() {
    let (world, (sketch, passed)) = (World::new(), gated("n10"));
    let running = world.start(&sketch, None).unwrap();
    let plan = running.session.plan().unwrap();
    sketch.asked();
    let applied = std::thread::scope(|scope| {
        let passed = passed;
        let apply = scope.spawn(|| running.session.apply(plan).unwrap());
        passed.recv_timeout(PATIENCE).unwrap();
        running.session.interrupt();
        let next = || running.events.recv_timeout(PATIENCE).unwrap();
        while !matches!(next(), Event::StopRequested { .. }) {}
        passed.recv().unwrap();
        apply.join().unwrap()
    });
    let counts = (applied.added, applied.failed, applied.not_started);
    assert_eq!((counts, sketch.asked()), ((1, 0, 90), 2));
    assert!(world.locks().is_empty());
}
