//! Properties of the layout, on random graphs.

use crate::{Graph, MAX_NODES, Node, TooLarge};
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

fn graph(count: usize, edges: Vec<(usize, usize)>) -> Graph {
    let node = |index: usize| Node {
        label: "n".repeat(index % 7 + 1),
        detail: String::new(),
    };
    Graph {
        nodes: (0..count).map(node).collect(),
        edges,
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn boxes_fit_the_picture_and_nothing_crosses_them(edges in vec((0..20_usize, 0..20_usize), 0..40)) {
        let layout = graph(20, edges).layout(0.0).unwrap();
        for (index, a) in layout.nodes.iter().enumerate() {
            prop_assert!(a.x > 0.0 && a.x + a.width < layout.size.0);
            prop_assert!(a.y > 0.0 && a.y + a.height < layout.size.1);
            for b in &layout.nodes[..index] {
                let is_apart = a.x + a.width < b.x || b.x + b.width < a.x;
                prop_assert!(is_apart || (a.y - b.y).abs() > a.height);
            }
            for (x, y) in layout.edges.iter().flat_map(|points| &points[1..points.len() - 1]) {
                prop_assert!(*x < a.x || *x > a.x + a.width || *y < a.y || *y > a.y + a.height);
            }
        }
    }

    #[test]
    fn dependencies_are_left_of_their_dependents(pairs in vec((0..20_usize, 0..20_usize), 0..40)) {
        let pairs = pairs.into_iter().filter(|(a, b)| a != b);
        let graph = graph(20, pairs.map(|(a, b)| (a.min(b), a.max(b))).collect());
        let layout = graph.layout(0.0).unwrap();
        for (dependent, dependency) in graph.edges {
            prop_assert!(layout.nodes[dependency].x < layout.nodes[dependent].x);
        }
    }
}

#[test]
fn separate_chains_are_straight() {
    let layout = graph(4, vec![(2, 1), (3, 0)]).layout(0.0).unwrap();
    assert!(layout.edges.iter().all(|points| points[0].1 == points[1].1));
}

#[test]
fn a_graph_past_the_limit_is_refused() {
    assert!(graph(MAX_NODES, Vec::new()).layout(0.0).is_ok());
    assert_eq!(graph(MAX_NODES + 1, Vec::new()).layout(0.0), Err(TooLarge));
}
