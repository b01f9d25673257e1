//! Packs the connected parts of a graph into one picture that has about the shape of a screen.

use super::{Layout, Point, ROW_GAP, Rect};
use crate::Graph;

/// The ratio of width to height that is aimed for.
const SHAPE: f64 = 1.3;

/// The free space around the picture, in pixels.
const MARGIN: f64 = 24.0;

/// A connected part, with the indexes of its nodes and edges in the whole graph.
struct Part {
    nodes: Vec<usize>,
    edges: Vec<usize>,
    layout: Layout,
}

/// Lays out each connected part with `lay_out`, and puts the parts in rows, the tallest first.
pub(super) fn pack(graph: &Graph, lay_out: impl Fn(&Graph) -> Layout) -> Layout {
    let mut parts = connected_parts(graph, lay_out);
    // Single boxes get one width, so that they form a grid.
    let singles = parts.iter().filter(|part| part.edges.is_empty());
    let widest = singles.map(|part| part.layout.size.0).fold(0.0, f64::max);
    for part in parts.iter_mut().filter(|part| part.edges.is_empty()) {
        (part.layout.size.0, part.layout.nodes[0].width) = (widest, widest);
    }
    parts.sort_by(|a, b| {
        let by_edges = a.edges.is_empty().cmp(&b.edges.is_empty());
        by_edges.then(b.layout.size.1.total_cmp(&a.layout.size.1))
    });

    let (offsets, size) = rows(&Vec::from_iter(parts.iter().map(|part| part.layout.size)));
    let (mut nodes, mut edges) = (Vec::new(), vec![Vec::new(); graph.edges.len()]);
    for (part, (dx, dy)) in parts.into_iter().zip(offsets) {
        for (index, rect) in part.nodes.into_iter().zip(part.layout.nodes) {
            let (x, y) = (rect.x + dx, rect.y + dy);
            nodes.push((index, Rect { x, y, ..rect }));
        }
        for (index, points) in part.edges.into_iter().zip(part.layout.edges) {
            edges[index] = points.iter().map(|(x, y)| (x + dx, y + dy)).collect();
        }
    }
    nodes.sort_by_key(|(index, _)| *index);
    let nodes = nodes.into_iter().map(|(_, rect)| rect).collect();
    Layout { size, nodes, edges }
}

fn connected_parts(graph: &Graph, lay_out: impl Fn(&Graph) -> Layout) -> Vec<Part> {
    let both_ways = || graph.edges.iter().flat_map(|&(a, b)| [(a, b), (b, a)]);
    let (mut parts, mut left) = (Vec::new(), Vec::from_iter(0..graph.nodes.len()));
    while let Some(&first) = left.first() {
        let is_member = graph.reachable(&[first], both_ways());
        let nodes = Vec::from_iter(left.extract_if(.., |node| is_member[*node]));
        let edges = (0..graph.edges.len()).filter(|edge| is_member[graph.edges[*edge].0]);
        parts.push(Part {
            nodes,
            edges: edges.collect(),
            layout: lay_out(&graph.only(|node| is_member[node])),
        });
    }
    parts
}

/// Returns the position of each rectangle, and the size of the picture.
fn rows(sizes: &[Point]) -> (Vec<Point>, Point) {
    let area: f64 = sizes
        .iter()
        .map(|(w, h)| (w + MARGIN) * (h + ROW_GAP))
        .sum();
    let limit = sizes
        .iter()
        .map(|size| size.0)
        .fold((area * SHAPE).sqrt(), f64::max);
    let (mut offsets, mut x, mut top) = (Vec::new(), 0.0, 0.0);
    let (mut right, mut bottom) = (0.0_f64, 0.0_f64);
    for &(width, height) in sizes {
        // A rectangle stays in its row if most of it fits, or else wide ones would form one column.
        if x + width / 2.0 > limit {
            (x, top) = (0.0, bottom + MARGIN);
        }
        offsets.push((x + MARGIN, top + MARGIN));
        (right, bottom) = (right.max(x + width), bottom.max(top + height));
        x += width + MARGIN;
    }
    (offsets, (right + 2.0 * MARGIN, bottom + 2.0 * MARGIN))
}
