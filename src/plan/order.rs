//! Holds a dependency graph, and sorts it.
//!
//! The planner builds one [`Graph`] of the declared nodes to plan them in order. An apply calls
//! [`apply_order`], which puts creates in dependency order and destroys in the reverse.
//!
//! The same input always gives the same order. Nothing here recurses, so a chain may be as long
//! as the estate.
//!
//! Read next: `order/steps.rs`, which turns changes into the steps of an apply.

mod declared;
pub(crate) mod edges;
mod groups;
mod outages;
mod renewals;
mod steps;
mod successors;
mod transitive;

pub use outages::Outage;
pub use steps::{Step, StepKind, StepOrder, Task, apply_order};
pub use successors::{ObjectChange, ObjectSpec, Successor, successors};

use edges::Edges;
use hashbrown::HashTable;
use pravo_model::cycle::cycles;
use pravo_model::{Address, Groups};
use rustc_hash::FxBuildHasher;
use std::cmp::Reverse;
use std::collections::{BTreeSet, BinaryHeap};
use std::hash::BuildHasher;

/// A dependency graph. Nodes are identified by their index in the list that it was built from.
///
/// The groups among the dependencies are numbered after the nodes, and depend on their members. An
/// edge to a group orders a node after all of them, but makes none a direct dependency.
#[derive(Clone, Debug, Default)]
pub struct Graph {
    /// The number of nodes.
    nodes: usize,
    /// The addresses of the nodes, and then those of the groups.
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
        D: IntoIterator<Item = &'a Address> + Clone,
    {
        let (mut addresses, dependency_lists): (Vec<Address>, Vec<D>) = nodes.into_iter().unzip();
        let nodes = addresses.len();

        let dependencies = dependency_lists.iter().cloned().flatten();
        let groups = BTreeSet::from_iter(dependencies.filter(|it| it.is_group()));
        addresses.extend(groups.iter().copied().cloned());

        let mut indexes = HashTable::with_capacity(addresses.len());
        for (node, address) in (0_u32..).zip(&addresses) {
            indexes.insert_unique(hash(address), node, |node| hash(&addresses[*node as usize]));
        }
        let mut graph = Self {
            nodes,
            addresses,
            indexes,
            ..Self::default()
        };

        // The instances of a block often have the same list, which is looked up only once.
        let mut edges = Vec::new();
        let mut last: Option<D> = None;
        for (node, dependencies) in dependency_lists.into_iter().enumerate() {
            let previous = last.replace(dependencies.clone());
            if previous.is_none_or(|it| it.into_iter().ne(dependencies.clone())) {
                edges.clear();
                edges.extend(
                    dependencies
                        .into_iter()
                        .filter_map(|it| graph.node_or_group(it)),
                );
                edges.sort_unstable();
                edges.dedup();
            }

            let others = edges
                .iter()
                .copied()
                .filter(|dependency| *dependency != node);
            graph.upstream.push(others);
        }
        edges.clear();

        let members = Groups::among(groups.iter().copied()).members(&graph.addresses[..nodes]);
        for group in groups {
            let members = members.get(group).into_iter().flatten();
            edges.extend(members.filter_map(|member| graph.index(member)));
            graph.upstream.push(edges.drain(..));
        }

        graph.downstream = graph.upstream.reversed();
        graph
    }

    /// Returns the number of nodes.
    pub fn len(&self) -> usize {
        self.nodes
    }

    /// Returns true if the graph has no nodes.
    pub fn is_empty(&self) -> bool {
        self.addresses.is_empty()
    }

    /// Returns the address of a node.
    pub fn address(&self, node: usize) -> &Address {
        &self.addresses[node]
    }

    /// Returns the index of a node.
    pub fn index(&self, address: &Address) -> Option<usize> {
        self.node_or_group(address).filter(|it| *it < self.nodes)
    }

    fn node_or_group(&self, address: &Address) -> Option<usize> {
        let has_address = |node: &u32| self.addresses[*node as usize] == *address;
        let found = self.indexes.find(hash(address), has_address)?;
        Some(*found as usize)
    }

    /// Returns the direct dependencies of a node, or the members of a group.
    pub fn upstream(&self, node: usize) -> &[usize] {
        self.nodes_and_groups(&self.upstream[node]).0
    }

    /// Returns the direct dependents of a node or a group.
    pub fn downstream(&self, node: usize) -> &[usize] {
        self.nodes_and_groups(&self.downstream[node]).0
    }

    /// Returns the indexes of all groups.
    pub fn groups(&self) -> std::ops::Range<usize> {
        self.nodes..self.addresses.len()
    }

    /// Returns the groups that a node depends on.
    pub fn groups_before(&self, node: usize) -> &[usize] {
        self.nodes_and_groups(&self.upstream[node]).1
    }

    /// Returns the groups that a node is a member of.
    pub fn groups_around(&self, node: usize) -> &[usize] {
        self.nodes_and_groups(&self.downstream[node]).1
    }

    fn nodes_and_groups<'a>(&self, sorted: &'a [usize]) -> (&'a [usize], &'a [usize]) {
        sorted.split_at(sorted.partition_point(|it| *it < self.nodes))
    }

    /// Sorts the nodes so that each follows its dependencies. Ties keep the order of the list.
    ///
    /// # Errors
    /// Returns the nodes that are on cycles, sorted by address.
    pub fn sorted(&self) -> Result<Vec<usize>, Vec<Address>> {
        let mut order = sorted(&self.upstream, &self.downstream).ok_or_else(|| self.cycles())?;
        order.retain(|it| *it < self.nodes);
        Ok(order)
    }

    /// Returns the nodes that lie on cycles, sorted by address.
    fn cycles(&self) -> Vec<Address> {
        let component_of = components(&self.upstream);
        let mut sizes = vec![0; component_of.len()];
        for component in &component_of {
            sizes[*component] += 1;
        }

        // A node that is alone in its component is on no cycle.
        let mut addresses: Vec<Address> = (0..self.len())
            .filter(|node| sizes[component_of[*node]] > 1)
            .map(|node| self.addresses[node].clone())
            .collect();
        addresses.sort();
        addresses
    }

    /// Returns a mask of the given nodes and their transitive dependents.
    pub fn reachable(&self, from: impl IntoIterator<Item = usize>) -> Vec<bool> {
        let mut mask = closure(&self.downstream, from);
        mask.truncate(self.nodes);
        mask
    }

    /// Returns a mask of the given nodes and their transitive dependencies.
    pub fn needed(&self, by: impl IntoIterator<Item = usize>) -> Vec<bool> {
        let mut mask = closure(&self.upstream, by);
        mask.truncate(self.nodes);
        mask
    }

    /// Returns, for each node, the first of some nodes that it depends on, directly or not.
    pub fn first_reaching(&self, from: &[usize]) -> Vec<Option<usize>> {
        first_sources(&self.downstream, from)
    }

    /// Returns, for each node, the first of some nodes that depends on it, directly or not.
    pub fn first_needing(&self, by: &[usize]) -> Vec<Option<usize>> {
        first_sources(&self.upstream, by)
    }

    /// Like [`Graph::needed`], but does not pass through groups.
    pub fn read(&self, by: impl IntoIterator<Item = usize>) -> Vec<bool> {
        closure_by(self.nodes, by, |node| self.upstream(node))
    }
}

/// Returns, for each node, the first of the `sources` from which some edges lead to it.
fn first_sources(edges: &Edges, sources: &[usize]) -> Vec<Option<usize>> {
    let mut source_of = vec![None; edges.len()];
    for source in sources {
        let mut open = vec![*source];
        while let Some(node) = open.pop() {
            for next in &edges[node] {
                if source_of[*next].is_none() {
                    source_of[*next] = Some(*source);
                    open.push(*next);
                }
            }
        }
    }
    source_of
}

fn hash(address: &Address) -> u64 {
    FxBuildHasher.hash_one(address)
}

/// Sorts nodes topologically. Returns `None` if there is a cycle.
fn sorted(upstream: &Edges, downstream: &Edges) -> Option<Vec<usize>> {
    // A node is ready once none of its dependencies is unmet.
    let mut unmet: Vec<usize> = (0..upstream.len())
        .map(|node| upstream[node].len())
        .collect();
    let mut ready: BinaryHeap<Reverse<usize>> = (0..unmet.len())
        .filter(|node| unmet[*node] == 0)
        .map(Reverse)
        .collect();

    let mut order = Vec::with_capacity(unmet.len());
    while let Some(Reverse(node)) = ready.pop() {
        order.push(node);
        for dependent in &downstream[node] {
            unmet[*dependent] -= 1;
            if unmet[*dependent] == 0 {
                ready.push(Reverse(*dependent));
            }
        }
    }

    (order.len() == unmet.len()).then_some(order)
}

/// Returns a number for each node. Two nodes get the same number if a cycle passes through both.
fn components(edges: &Edges) -> Vec<usize> {
    let lists: Vec<Vec<usize>> = (0..edges.len()).map(|node| edges[node].to_vec()).collect();

    let mut component_of: Vec<usize> = (0..edges.len()).collect();
    for cycle in cycles(&lists) {
        for node in &cycle {
            component_of[*node] = cycle[0];
        }
    }
    component_of
}

/// Returns a mask of the nodes that the edges lead to from the given ones, which are included.
fn closure(edges: &Edges, from: impl IntoIterator<Item = usize>) -> Vec<bool> {
    closure_by(edges.len(), from, |node| &edges[node])
}

fn closure_by<'a>(
    count: usize,
    from: impl IntoIterator<Item = usize>,
    neighbours: impl Fn(usize) -> &'a [usize],
) -> Vec<bool> {
    let mut seen = vec![false; count];
    let mut stack: Vec<usize> = from.into_iter().collect();
    for node in &stack {
        seen[*node] = true;
    }

    while let Some(node) = stack.pop() {
        for next in neighbours(node) {
            if !seen[*next] {
                seen[*next] = true;
                stack.push(*next);
            }
        }
    }
    seen
}

#[cfg(test)]
mod tests;
