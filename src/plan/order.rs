//! Orders nodes: in dependency order to create them, and in reverse to destroy them.

pub(crate) mod edges;
mod steps;
mod successors;

pub use steps::{Order, Step, StepKind, Task, apply_order};
pub use successors::{Making, ObjectChange, Successor, successors};

use edges::Edges;
use hashbrown::HashTable;
use pravo_state::Address;
use rustc_hash::FxBuildHasher;
use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::hash::BuildHasher;

/// A dependency graph. Nodes are identified by their index in the list that it was built from.
#[derive(Clone, Debug, Default)]
pub struct Graph {
    addresses: Vec<Address>,
    /// The indexes, by the hash of their addresses.
    indexes: HashTable<u32>,
    pub(crate) upstream: Edges,
    pub(crate) downstream: Edges,
}

impl Graph {
    /// Builds a graph from nodes and their dependencies. It ignores dependencies on unknown
    /// addresses and on the node itself.
    pub fn new<'a, D>(nodes: impl IntoIterator<Item = (Address, D)>) -> Self
    where
        D: IntoIterator<Item = &'a Address>,
    {
        let (addresses, wanted): (Vec<Address>, Vec<D>) = nodes.into_iter().unzip();
        let mut indexes = HashTable::with_capacity(addresses.len());
        for (at, address) in (0_u32..).zip(&addresses) {
            indexes.insert_unique(hash(address), at, |at| hash(&addresses[*at as usize]));
        }
        let mut graph = Self {
            addresses,
            indexes,
            ..Self::default()
        };
        let mut edges = Vec::new();
        for (at, dependencies) in wanted.into_iter().enumerate() {
            edges.extend(dependencies.into_iter().filter_map(|d| graph.index(d)));
            edges.sort_unstable();
            edges.dedup();
            graph.upstream.push(edges.drain(..).filter(|up| *up != at));
        }
        graph.downstream = graph.upstream.reversed();
        graph
    }

    /// Returns the number of nodes.
    pub fn len(&self) -> usize {
        self.addresses.len()
    }

    /// Returns true if there are none.
    pub fn is_empty(&self) -> bool {
        self.addresses.is_empty()
    }

    /// Returns the address of a node.
    pub fn address(&self, at: usize) -> &Address {
        &self.addresses[at]
    }

    /// Returns the index of an address.
    pub fn index(&self, address: &Address) -> Option<usize> {
        let is_at = |at: &u32| self.addresses[*at as usize] == *address;
        let found = self.indexes.find(hash(address), is_at)?;
        Some(*found as usize)
    }

    /// Returns the direct dependencies of a node.
    pub fn upstream(&self, at: usize) -> &[usize] {
        &self.upstream[at]
    }

    /// Returns the direct dependents of a node.
    pub fn downstream(&self, at: usize) -> &[usize] {
        &self.downstream[at]
    }

    /// Sorts the nodes so that each follows its dependencies. Ties keep the order of the list.
    ///
    /// # Errors
    /// Returns the nodes that are on cycles, sorted by address.
    pub fn sorted(&self) -> Result<Vec<usize>, Vec<Address>> {
        sorted(&self.upstream, &self.downstream).ok_or_else(|| self.cycles())
    }

    /// Returns the nodes that lie on cycles, sorted by address.
    fn cycles(&self) -> Vec<Address> {
        let knots = knots(&self.upstream, &self.downstream);
        let mut sizes = vec![0; self.len()];
        for knot in &knots {
            sizes[*knot] += 1;
        }
        let mut addresses: Vec<Address> = (0..self.len())
            .filter(|at| sizes[knots[*at]] > 1)
            .map(|at| self.addresses[at].clone())
            .collect();
        addresses.sort();
        addresses
    }

    /// Returns a mask of the given nodes and their transitive dependents.
    pub fn reachable(&self, from: impl IntoIterator<Item = usize>) -> Vec<bool> {
        spread(&self.downstream, from)
    }

    /// Returns a mask of the given nodes and their transitive dependencies.
    pub fn needed(&self, by: impl IntoIterator<Item = usize>) -> Vec<bool> {
        spread(&self.upstream, by)
    }
}

fn hash(address: &Address) -> u64 {
    FxBuildHasher.hash_one(address)
}

/// Sorts nodes topologically. Returns `None` if there is a cycle.
fn sorted(upstream: &Edges, downstream: &Edges) -> Option<Vec<usize>> {
    let mut waiting: Vec<usize> = (0..upstream.len()).map(|at| upstream[at].len()).collect();
    let mut ready: BinaryHeap<Reverse<usize>> = (0..waiting.len())
        .filter(|at| waiting[*at] == 0)
        .map(Reverse)
        .collect();
    let mut order = Vec::with_capacity(waiting.len());
    while let Some(Reverse(at)) = ready.pop() {
        order.push(at);
        for down in &downstream[at] {
            waiting[*down] -= 1;
            if waiting[*down] == 0 {
                ready.push(Reverse(*down));
            }
        }
    }
    (order.len() == waiting.len()).then_some(order)
}

/// Numbers the strongly connected components with Kosaraju's algorithm, so that nodes on the same
/// cycle get the same number.
fn knots(upstream: &Edges, downstream: &Edges) -> Vec<usize> {
    let mut left = Vec::with_capacity(upstream.len());
    let mut seen = vec![false; upstream.len()];
    for start in 0..upstream.len() {
        let mut path = Vec::new();
        if !std::mem::replace(&mut seen[start], true) {
            path.push((start, downstream[start].iter()));
        }
        while let Some((at, next)) = path.last_mut() {
            match next.next() {
                None => {
                    left.push(*at);
                    path.pop();
                }
                Some(down) if !std::mem::replace(&mut seen[*down], true) => {
                    path.push((*down, downstream[*down].iter()));
                }
                Some(_) => {}
            }
        }
    }
    let mut knots = vec![usize::MAX; upstream.len()];
    for knot in left.into_iter().rev() {
        let mut open = vec![knot];
        while let Some(at) = open.pop() {
            if knots[at] == usize::MAX {
                knots[at] = knot;
                open.extend(&upstream[at]);
            }
        }
    }
    knots
}

fn spread(edges: &Edges, from: impl IntoIterator<Item = usize>) -> Vec<bool> {
    let mut seen = vec![false; edges.len()];
    let mut open: Vec<usize> = from.into_iter().collect();
    for at in &open {
        seen[*at] = true;
    }
    while let Some(at) = open.pop() {
        for next in &edges[at] {
            if !seen[*next] {
                seen[*next] = true;
                open.push(*next);
            }
        }
    }
    seen
}

#[cfg(test)]
mod tests;
