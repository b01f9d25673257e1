//! Places the nodes in columns, with dependencies to the left of their dependents.
//!
//! This is the layered method of Sugiyama. An edge gets a slot of its own in each column that it
//! passes, so it never crosses a box. Parts that are not connected are laid out one by one.

mod pack;

use crate::{Graph, Node};

/// The maximum number of nodes that are laid out. A larger picture can't be read.
pub const MAX_NODES: usize = 500;

/// The maximum number of edges that are laid out.
pub const MAX_EDGES: usize = 2000;

// These sizes are in pixels.
const BOX_HEIGHT: f64 = 46.0;
const CHARACTER_WIDTH: f64 = 7.9;
const NARROWEST_TEXT: f64 = 80.0;
pub(crate) const BOX_PADDING: f64 = 12.0;
const ROW_GAP: f64 = 18.0;
const COLUMN_GAP: f64 = 48.0;

/// The size of a box's second line, relative to its first.
const DETAIL_SCALE: f64 = 11.0 / 13.0;

/// The number of times that the columns are reordered, in both directions.
const SWEEPS: usize = 4;

/// The error for a graph with more than [`MAX_NODES`] nodes or [`MAX_EDGES`] edges.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TooLarge;

/// A position in pixels, from the top left corner.
pub type Point = (f64, f64);

/// The box of a node, in pixels.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Rect {
    /// Its left side.
    pub x: f64,
    /// Its top.
    pub y: f64,
    /// Its width.
    pub width: f64,
    /// Its height.
    pub height: f64,
}

/// The positions of the nodes and edges of a graph, in the graph's order.
#[derive(Clone, Debug, PartialEq)]
pub struct Layout {
    /// The width and the height of the picture.
    pub size: Point,
    /// The box of each node.
    pub nodes: Vec<Rect>,
    /// The points of each edge, from the dependent to the dependency.
    pub edges: Vec<Vec<Point>>,
}

/// A node, or the passage of an edge through a column.
#[derive(Default)]
struct Slot {
    column: usize,
    width: f64,
    height: f64,
    /// The vertical position of its centre.
    y: f64,
    /// The connected slots in the columns to its left and to its right.
    neighbours: [Vec<usize>; 2],
}

impl Graph {
    /// Computes the layout, with `spare` pixels free on the right of each box. The same graph
    /// always gets the same one.
    ///
    /// # Errors
    /// Fails if the graph is too large.
    pub fn layout(&self, spare: f64) -> Result<Layout, TooLarge> {
        if self.nodes.len() > MAX_NODES || self.edges.len() > MAX_EDGES {
            return Err(TooLarge);
        }
        Ok(pack::pack(self, |part| part.layered(spare)))
    }

    /// Lays out a graph in one set of columns, without a margin.
    fn layered(&self, spare: f64) -> Layout {
        let padding = 2.0 * BOX_PADDING + spare;
        let slot = |(node, column): (&Node, usize)| Slot {
            column,
            width: node.text_width().max(NARROWEST_TEXT) + padding,
            height: BOX_HEIGHT,
            ..Slot::default()
        };
        let mut slots = Vec::from_iter(self.nodes.iter().zip(self.columns()).map(slot));
        let routes = Vec::from_iter(self.edges.iter().map(|&edge| route(&mut slots, edge)));
        let count = slots.iter().map(|slot| slot.column + 1).max().unwrap_or(0);
        let mut columns = vec![Vec::new(); count];
        for (index, slot) in slots.iter().enumerate() {
            columns[slot.column].push(index);
        }
        for _ in 0..SWEEPS {
            columns
                .iter_mut()
                .for_each(|column| arrange(&mut slots, column, 0));
            columns
                .iter_mut()
                .rev()
                .for_each(|column| arrange(&mut slots, column, 1));
        }
        let (boxes, size) = boxes(&slots, &columns);
        let edges = routes.iter().map(|route| points(route, &boxes)).collect();
        let nodes = boxes[..self.nodes.len()].to_vec();
        Layout { size, nodes, edges }
    }

    /// Returns the column of each node. Two nodes with an edge between them never share one.
    fn columns(&self) -> Vec<usize> {
        let mut waiting_for = vec![0_usize; self.nodes.len()];
        let edges = || self.edges.iter().filter(|(from, to)| from != to);
        edges().for_each(|&(from, _)| waiting_for[from] += 1);
        let mut columns = vec![0_usize; self.nodes.len()];
        let mut open = Vec::from_iter(0..self.nodes.len());
        // In a cycle every node waits, and the one that waits least goes first.
        while let Some(next) = (0..open.len()).min_by_key(|at| waiting_for[open[*at]]) {
            let node = open.remove(next);
            for &(from, to) in edges().filter(|(from, to)| *from == node || *to == node) {
                let other = if to == node { from } else { to };
                waiting_for[from] -= usize::from(to == node);
                if open.contains(&other) {
                    columns[other] = columns[other].max(columns[node] + 1);
                }
            }
        }
        // A node without dependencies moves up to its first dependent, which shortens its edges.
        for node in (0..self.nodes.len()).filter(|node| edges().all(|(from, _)| from != node)) {
            let dependents = edges().filter(|(_, to)| *to == node);
            let first = dependents.map(|(from, _)| columns[*from]).min();
            columns[node] = columns[node].max(first.unwrap_or(0).saturating_sub(1));
        }
        columns
    }
}

impl Node {
    fn text_width(&self) -> f64 {
        text_width(&self.label).max((text_width(&self.detail) * DETAIL_SCALE).ceil())
    }
}

/// Estimates the width of a line. Characters outside ASCII may take two cells.
fn text_width(text: &str) -> f64 {
    let cells = text.chars().map(|c| if c.is_ascii() { 1.0 } else { 2.0 });
    (cells.sum::<f64>() * CHARACTER_WIDTH).ceil()
}

/// Adds a slot to each column between the ends of an edge. Returns all slots of the edge.
fn route(slots: &mut Vec<Slot>, edge: (usize, usize)) -> Vec<usize> {
    let (from, to) = edge;
    let (start, end) = (slots[from].column, slots[to].column);
    let mut route = vec![from];
    for step in 1..start.abs_diff(end) {
        let column = if start < end {
            start + step
        } else {
            start - step
        };
        route.push(slots.len());
        slots.push(Slot {
            column,
            ..Slot::default()
        });
    }
    route.push(to);
    let side = usize::from(start < end);
    for pair in route.windows(2).filter(|_| from != to) {
        slots[pair[0]].neighbours[side].push(pair[1]);
        slots[pair[1]].neighbours[1 - side].push(pair[0]);
    }
    route
}

/// Moves each slot of a column as close to its neighbours on one side as the other slots allow.
fn arrange(slots: &mut [Slot], column: &mut [usize], side: usize) {
    for &index in column.iter() {
        let neighbours = &slots[index].neighbours[side];
        if !neighbours.is_empty() {
            let sum: f64 = neighbours.iter().map(|other| slots[*other].y).sum();
            slots[index].y = sum / neighbours.len() as f64;
        }
    }
    column.sort_by(|a, b| slots[*a].y.total_cmp(&slots[*b].y));
    // Slots that would overlap form a run, which moves by the mean of the shifts that they want.
    let (mut runs, mut offsets, mut bottom) = (Vec::<(f64, usize)>::new(), Vec::new(), 0.0);
    for slot in column.iter().map(|index| &slots[*index]) {
        let offset = bottom + slot.height / 2.0;
        bottom += slot.height + ROW_GAP;
        offsets.push(offset);
        let (mut sum, mut count) = (slot.y - offset, 1);
        while let Some(above) = runs.pop_if(|run| run.0 / run.1 as f64 > sum / count as f64) {
            (sum, count) = (sum + above.0, count + above.1);
        }
        runs.push((sum, count));
    }
    let shifts = runs
        .iter()
        .flat_map(|&(sum, count)| vec![sum / count as f64; count]);
    for ((index, offset), shift) in column.iter().zip(offsets).zip(shifts) {
        slots[*index].y = offset + shift.round();
    }
}

/// Returns the box of each slot, as wide as its column, and the size of the picture.
fn boxes(slots: &[Slot], columns: &[Vec<usize>]) -> (Vec<Rect>, Point) {
    let (mut spans, mut right) = (Vec::new(), 0.0);
    for column in columns {
        let width = column
            .iter()
            .map(|index| slots[*index].width)
            .fold(0.0, f64::max);
        let x = if spans.is_empty() {
            right
        } else {
            right + COLUMN_GAP
        };
        spans.push((x, width));
        right = x + width;
    }
    let top_of = |slot: &Slot| slot.y - slot.height / 2.0;
    let top = slots.iter().map(top_of).fold(f64::INFINITY, f64::min);
    let boxes = Vec::from_iter(slots.iter().map(|slot| {
        let (x, width) = spans[slot.column];
        Rect {
            x,
            y: top_of(slot) - top,
            width,
            height: slot.height,
        }
    }));
    let bottom = boxes
        .iter()
        .map(|rect| rect.y + rect.height)
        .fold(0.0, f64::max);
    (boxes, (right, bottom))
}

/// Returns the points where an edge leaves and enters each of its slots.
fn points(route: &[usize], boxes: &[Rect]) -> Vec<Point> {
    let left = |rect: Rect| (rect.x, rect.y + rect.height / 2.0);
    let right = |rect: Rect| (rect.x + rect.width, rect.y + rect.height / 2.0);
    let ends = route.windows(2).flat_map(|pair| {
        let (from, to) = (boxes[pair[0]], boxes[pair[1]]);
        if from.x < to.x {
            [right(from), left(to)]
        } else {
            [left(from), right(to)]
        }
    });
    ends.collect()
}

#[cfg(test)]
mod tests;
