//! The edges of all nodes in one direction, in two allocations.

use std::ops::Index;

/// The indexes of each node's neighbours.
#[derive(Clone, Debug, Default)]
pub(crate) struct Edges {
    /// For each node, the index in `to` after its last neighbour.
    ends: Vec<usize>,
    to: Vec<usize>,
}

impl Edges {
    /// Adds the next node.
    pub(super) fn push(&mut self, neighbours: impl IntoIterator<Item = usize>) {
        self.to.extend(neighbours);
        self.ends.push(self.to.len());
    }

    /// Counts the nodes.
    pub(crate) fn len(&self) -> usize {
        self.ends.len()
    }

    /// Builds the edges of `count` nodes from pairs `(from, to)`, and keeps their order.
    pub(super) fn of(count: usize, edges: impl Iterator<Item = (usize, usize)> + Clone) -> Self {
        let mut next = vec![0; count];
        edges.clone().for_each(|(from, _)| next[from] += 1);
        let mut start = 0;
        for count in &mut next {
            start += std::mem::replace(count, start);
        }
        let mut to = vec![0; start];
        for (from, neighbour) in edges {
            to[next[from]] = neighbour;
            next[from] += 1;
        }
        Self { ends: next, to }
    }

    /// Returns the edges reversed.
    pub(super) fn reversed(&self) -> Self {
        let back = |from: usize| self[from].iter().map(move |to| (*to, from));
        Self::of(self.len(), (0..self.len()).flat_map(back))
    }
}

impl Index<usize> for Edges {
    type Output = [usize];

    #[inline]
    fn index(&self, at: usize) -> &[usize] {
        let start = at.checked_sub(1).map_or(0, |before| self.ends[before]);
        &self.to[start..self.ends[at]]
    }
}
