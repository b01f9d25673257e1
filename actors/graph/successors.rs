//! Finds the node that takes over a former address.

use super::GraphNode;
use pravo_model::Address;
use std::collections::HashMap;

/// The index of the node whose `$from` names an address.
pub(crate) struct Successors(HashMap<Address, usize>);

impl Successors {
    pub(crate) fn of(nodes: &[GraphNode]) -> Self {
        let mut indexes = HashMap::new();
        for (index, node) in nodes.iter().enumerate() {
            indexes.extend(node.decl.extras.from.iter().map(|it| (it.clone(), index)));
        }
        Self(indexes)
    }

    pub(crate) fn get(&self, address: &Address) -> Option<usize> {
        self.0.get(address).copied()
    }
}
