//! Looks at the members of a group once for all nodes that depend on it.

use super::EvalState;
use pravo_model::{Address, Mode};
use pravo_spec::SpecErrors;
use std::sync::Arc;

/// The summary of a group whose members are all planned and filled in. It is dropped when one of
/// them gets other values.
pub(super) struct GroupState {
    /// A member that an apply has to change. It is a resource if there is such a one.
    pending: Option<usize>,
}

impl EvalState {
    /// Fills in the values of all dependencies of a node. Those of its groups decide no value, but
    /// the branch that a condition does not take can still make the result sensitive.
    pub(super) fn fill_dependencies(&mut self, index: usize) -> Result<(), SpecErrors> {
        let graph = Arc::clone(&self.graph);
        for &group in graph.graph.groups_before(index) {
            if self.groups.contains_key(&group) {
                continue;
            }

            let members = graph.graph.upstream(group);
            self.fill(members)?;

            let pending = members
                .iter()
                .copied()
                .filter(|it| self.nodes[*it].is_pending());
            let pending = pending.min_by_key(|it| graph.nodes[*it].decl.mode != Mode::Managed);
            self.groups.insert(group, GroupState { pending });
        }
        self.fill(graph.graph.upstream(index))
    }

    /// Returns one member with a pending change for each group of an evaluated node that has any.
    pub(super) fn pending_members(&self, index: usize) -> impl Iterator<Item = Address> {
        let graph = &self.graph.graph;
        let groups = graph.groups_before(index).iter();
        groups.filter_map(|it| Some(graph.address(self.groups.get(it)?.pending?).clone()))
    }
}
