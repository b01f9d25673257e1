//! Finds the parts of a root whose values a plan depends on.
//!
//! A plan that is saved keeps digests of these parts, and its apply compares them. Both ask here,
//! so that they mean the same.

use super::ResourceGraph;
use pravo_model::{Address, Record};
use pravo_plan::{Action, Change, Plan};
use std::collections::BTreeSet;

/// The nodes, provider instances and outputs that must evaluate as they did in a plan.
#[derive(Clone, Default)]
pub(crate) struct PlanScope {
    /// The indexes of the declared nodes that the plan changes or reads.
    pub(crate) nodes: BTreeSet<usize>,
    /// Those that get a new object, for which `ignore_changes` does not count.
    pub(crate) created: BTreeSet<usize>,
    /// The keys of the instances that serve those nodes, or destroy an object.
    pub(crate) providers: BTreeSet<String>,
    /// The indexes of the outputs that the apply writes.
    pub(crate) outputs: Vec<usize>,
}

impl PlanScope {
    /// Returns the scope of some changes of a plan.
    pub(crate) fn of<'a>(
        graph: &ResourceGraph,
        plan: &Plan,
        changes: impl Iterator<Item = &'a Change>,
    ) -> Self {
        let mut scope = Self::default();
        let mut has_renamed_provider = false;
        for change in changes.filter(|it| !it.is_mere_refresh()) {
            if graph.instances.contains_key(&*change.provider) {
                scope.providers.insert(change.provider.to_string());
            } else {
                has_renamed_provider |= change.destroys();
            }

            let index = graph.index(&change.address).filter(|_| !change.removed);
            scope.nodes.extend(index);
            if is_created(change) {
                scope.created.extend(index);
            }
        }

        let applied = plan.applied_changes.iter().filter(|it| is_created(it));
        scope
            .created
            .extend(applied.filter_map(|it| graph.index(&it.address)));

        // The plan has not evaluated a resource that an earlier part has destroyed.
        let removed = plan.applied_changes.iter().filter(|it| it.removed);
        let removed = BTreeSet::from_iter(removed.map(|it| &it.address));
        let reads = plan.reads.keys().filter(|it| !removed.contains(it));
        for index in reads.filter_map(|it| graph.index(it)) {
            let key = &graph.nodes[index].decl.resource_type.provider_key;
            if scope.nodes.insert(index) && graph.instances.contains_key(&**key) {
                scope.providers.insert(key.to_string());
            }
        }

        // The instance for such an object is chosen among all, by their configurations.
        if has_renamed_provider {
            scope.providers.extend(graph.instances.keys().cloned());
        }

        let written = BTreeSet::from_iter(plan.outputs.to_write().map(String::as_str));
        let is_written = |at: &usize| written.contains(graph.outputs[*at].address.as_str());
        if !plan.is_destroy() {
            scope.outputs = (0..graph.outputs.len()).filter(is_written).collect();
        }
        scope
    }

    /// Returns its nodes, and all that they, its providers and its outputs read, directly or not.
    pub(crate) fn inputs<'a>(
        &self,
        graph: &'a ResourceGraph,
    ) -> impl Iterator<Item = &'a Address> + use<'a> {
        let of_providers = self
            .providers
            .iter()
            .map(|it| &graph.instances[it].dependencies);
        let of_outputs = self
            .outputs
            .iter()
            .map(|it| &graph.outputs[*it].dependencies);
        let read = of_providers.chain(of_outputs).flatten();
        let starts = read.filter_map(|it| graph.index(it));

        let is_input = graph.graph.read(starts.chain(self.nodes.iter().copied()));
        let indexes = (0..is_input.len()).filter(move |it| is_input[*it]);
        indexes.map(|it| graph.graph.address(it))
    }

    /// Keeps only what is one of these nodes, or depends on one.
    pub(crate) fn keep_reached<'a>(
        &mut self,
        graph: &ResourceGraph,
        from: impl Iterator<Item = &'a Address>,
    ) {
        let is_reached = graph.graph.reachable(from.filter_map(|it| graph.index(it)));
        self.nodes.retain(|it| is_reached[*it]);
        self.providers
            .retain(|it| reads_any(graph, &graph.instances[it].dependencies, &is_reached));
        self.outputs
            .retain(|it| reads_any(graph, &graph.outputs[*it].dependencies, &is_reached));
    }

    /// Drops the outputs that depend on one of these nodes.
    pub(crate) fn drop_outputs_of(&mut self, graph: &ResourceGraph, nodes: &[Address]) {
        let is_reached = graph
            .graph
            .reachable(nodes.iter().filter_map(|it| graph.index(it)));
        self.outputs
            .retain(|it| !reads_any(graph, &graph.outputs[*it].dependencies, &is_reached));
    }
}

/// Returns true if the revision that a plan expects of a record also stands for its object.
pub(crate) fn is_covered_by_revision(graph: &ResourceGraph, plan: &Plan, record: &Record) -> bool {
    !graph.conventions.carries_writes
        && (plan.expects.contains_key(&record.addr) || plan.reads.contains_key(&record.addr))
}

fn is_created(change: &Change) -> bool {
    matches!(change.action, Action::Create | Action::Replace)
}

fn reads_any(graph: &ResourceGraph, dependencies: &[Address], is_wanted: &[bool]) -> bool {
    let mut indexes = dependencies.iter().filter_map(|it| graph.index(it));
    indexes.any(|it| is_wanted[it])
}
