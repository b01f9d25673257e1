//! Applies in which many nodes are ready at the same time.

use crate::testing::World;
use crate::testing::cloud::Mishap;
use crate::testing::estate::{Sketch, Sketched, of, text};
use proptest::prelude::*;
use proptest::sample::Index;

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
    Sketch::new(all).caching()
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: pravo_trials::rounds(1, 6),
        rng_seed: prop::test_runner::RngSeed::Fixed(1),
        ..ProptestConfig::default()
    })]

    #[test]
    fn parallelism_changes_no_result_and_repeats_no_evaluation(
        layers in layers(), failures: [Index; 3],
    ) {
        let [serial, parallel] = [1, 10].map(|parallelism| {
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
        prop_assert_eq!(serial, parallel);
    }
}
