//! The edges of all nodes in one direction, in two allocations.

use std::ops::{Index, Range};

/// The indexes of each node's neighbours. Consecutive nodes with the same neighbours, such as the
/// instances of a block, share one list.
#[derive(Clone, Debug, Default)]
pub(crate) struct Edges {
    /// For each node, the place of its neighbours in `to`.
    ranges: Vec<Range<usize>>,
    to: Vec<usize>,
}

impl Edges {
    /// Adds the next node.
    pub(super) fn push(&mut self, neighbours: impl IntoIterator<Item = usize>) {
        let start = self.to.len();
        self.to.extend(neighbours);

        let last = self.ranges.last().cloned().unwrap_or_default();
        if self.to[last.clone()] == self.to[start..] {
            self.to.truncate(start);
            self.ranges.push(last);
        } else {
            self.ranges.push(start..self.to.len());
        }
    }

    /// Counts the nodes.
    pub(crate) fn len(&self) -> usize {
        self.ranges.len()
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

        let mut shared = Self::default();
        let mut start = 0;
        for end in next {
            shared.push(to[start..end].iter().copied());
            start = end;
        }
        shared
    }

    /// Returns the edges reversed.
    pub(super) fn reversed(&self) -> Self {
        // The nodes that share a list are reversed together, so no list of all edges is needed.
        let mut runs = Vec::new();
        let mut start = 0;
        for run in self.ranges.chunk_by(PartialEq::eq) {
            runs.push(start..start + run.len());
            start += run.len();
        }

        let back = |run: usize| self[runs[run].start].iter().map(move |to| (*to, run));
        let runs_by_node = Self::of(self.len(), (0..runs.len()).flat_map(back));

        let mut reversed = Self::default();
        for node in 0..self.len() {
            reversed.push(runs_by_node[node].iter().flat_map(|it| runs[*it].clone()));
        }
        reversed
    }
}

impl Index<usize> for Edges {
    type Output = [usize];

    #[inline]
    fn index(&self, at: usize) -> &[usize] {
        &self.to[self.ranges[at].clone()]
    }
}
