//! In which order nodes are worked on: along the edges, and against them for what is destroyed.

mod heirs;
mod steps;

pub use heirs::{Heir, Making, Turn, heirs};
pub use steps::{Fate, Order, Step, Task, apply_order};

use pravo_state::Address;
use rustc_hash::FxHashMap;
use std::cmp::Reverse;
use std::collections::BinaryHeap;

/// Nodes and the edges between them. A node is meant by its place in the list it was made of.
#[derive(Clone, Debug, Default)]
pub struct Graph {
    addresses: Vec<Address>,
    places: FxHashMap<Address, usize>,
    upstream: Vec<Vec<usize>>,
    downstream: Vec<Vec<usize>>,
}

impl Graph {
    /// Makes a graph of nodes and the addresses that each depends on. Addresses that are no nodes
    /// of the graph, and the node itself, are left out.
    pub fn new<'a, D>(nodes: impl IntoIterator<Item = (Address, D)>) -> Self
    where
        D: IntoIterator<Item = &'a Address>,
    {
        let mut addresses = Vec::new();
        let mut wanted = Vec::new();
        for (address, dependencies) in nodes {
            addresses.push(address);
            wanted.push(dependencies);
        }
        let places: FxHashMap<Address, usize> = addresses
            .iter()
            .enumerate()
            .map(|(at, a)| (a.clone(), at))
            .collect();
        let mut upstream: Vec<Vec<usize>> = Vec::with_capacity(addresses.len());
        let mut downstream = vec![Vec::new(); addresses.len()];
        for (at, dependencies) in wanted.into_iter().enumerate() {
            let mut edges: Vec<usize> = dependencies
                .into_iter()
                .filter_map(|d| places.get(d).copied())
                .collect();
            edges.sort_unstable();
            edges.dedup();
            edges.retain(|up| *up != at);
            for up in &edges {
                downstream[*up].push(at);
            }
            upstream.push(edges);
        }
        Self {
            addresses,
            places,
            upstream,
            downstream,
        }
    }

    /// How many nodes there are.
    pub fn len(&self) -> usize {
        self.addresses.len()
    }

    /// Whether there are none.
    pub fn is_empty(&self) -> bool {
        self.addresses.is_empty()
    }

    /// The address of a node.
    pub fn address(&self, at: usize) -> &Address {
        &self.addresses[at]
    }

    /// The place of an address.
    pub fn place(&self, address: &Address) -> Option<usize> {
        self.places.get(address).copied()
    }

    /// What a node depends on directly, by place.
    pub fn upstream(&self, at: usize) -> &[usize] {
        &self.upstream[at]
    }

    /// What depends on a node directly, by place.
    pub fn downstream(&self, at: usize) -> &[usize] {
        &self.downstream[at]
    }

    /// Every node after all it depends on; where the edges leave a choice, in the order of the
    /// list.
    ///
    /// # Errors
    /// The nodes of cycles, sorted by address.
    pub fn sorted(&self) -> Result<Vec<usize>, Vec<Address>> {
        sorted(&self.upstream, &self.downstream).ok_or_else(|| self.cycles())
    }

    /// The nodes that lie on cycles, sorted by address.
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

    /// The given nodes and everything that depends on them, directly or not.
    pub fn reachable(&self, from: impl IntoIterator<Item = usize>) -> Vec<bool> {
        spread(&self.downstream, from)
    }

    /// The given nodes and everything they depend on, directly or not.
    pub fn needed(&self, by: impl IntoIterator<Item = usize>) -> Vec<bool> {
        spread(&self.upstream, by)
    }
}

/// Every node after those above it; nothing when there are cycles.
fn sorted(upstream: &[Vec<usize>], downstream: &[Vec<usize>]) -> Option<Vec<usize>> {
    let mut waiting: Vec<usize> = upstream.iter().map(Vec::len).collect();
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

/// A number for each node; two nodes that lie on one cycle have the same. Source: Kosaraju's
/// algorithm.
fn knots(upstream: &[Vec<usize>], downstream: &[Vec<usize>]) -> Vec<usize> {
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

fn spread(edges: &[Vec<usize>], from: impl IntoIterator<Item = usize>) -> Vec<bool> {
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
