//! Lays out a dependency graph, and draws it as SVG or Mermaid. Start with [`Graph`].

mod layout;
mod mermaid;
mod svg;

pub use layout::{Layout, MAX_EDGES, MAX_NODES, Point, Rect, TooLarge};
pub use svg::path;

/// A box in the picture.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Node {
    /// The first line, such as an address. It may hold any text.
    pub label: String,
    /// The second line, such as a resource type.
    pub detail: String,
}

/// A directed graph. It may have cycles.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Graph {
    /// The nodes.
    pub nodes: Vec<Node>,
    /// The edges, each from a dependent to its dependency, as indexes into `nodes`.
    pub edges: Vec<(usize, usize)>,
}

impl Graph {
    /// Returns the part with these nodes and their transitive dependencies and dependents.
    pub fn around(&self, starts: &[usize]) -> Self {
        let dependencies = self.reachable(starts, self.edges.iter().copied());
        let dependents = self.reachable(starts, self.edges.iter().map(|&(from, to)| (to, from)));
        self.only(|node| dependencies[node] || dependents[node])
    }

    /// Returns the part with the nodes that `is_kept` accepts, and the edges between them.
    fn only(&self, is_kept: impl Fn(usize) -> bool) -> Self {
        let mut part = Self::default();
        let mut new_index = vec![None; self.nodes.len()];
        for (index, node) in self.nodes.iter().enumerate() {
            if is_kept(index) {
                new_index[index] = Some(part.nodes.len());
                part.nodes.push(node.clone());
            }
        }
        let edges = self.edges.iter();
        part.edges
            .extend(edges.filter_map(|&(from, to)| new_index[from].zip(new_index[to])));
        part
    }

    fn reachable(
        &self,
        starts: &[usize],
        edges: impl Iterator<Item = (usize, usize)>,
    ) -> Vec<bool> {
        let mut next = vec![Vec::new(); self.nodes.len()];
        edges.for_each(|(from, to)| next[from].push(to));
        let (mut is_found, mut open) = (vec![false; self.nodes.len()], starts.to_vec());
        while let Some(node) = open.pop() {
            if !std::mem::replace(&mut is_found[node], true) {
                open.extend(&next[node]);
            }
        }
        is_found
    }
}
