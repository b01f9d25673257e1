//! Lists the revisions that a plan depends on.

use crate::graph::ResourceGraph;
use crate::options::Options;
use crate::planner::findings::PlanResults;
use pravo_model::{Address, Revision};
use std::collections::BTreeMap;

pub(in crate::planner) struct Expected {
    /// The records that the plan changes.
    pub(in crate::planner) expects: BTreeMap<Address, Revision>,
    /// The records that the changes read, directly or not.
    pub(super) reads: BTreeMap<Address, Revision>,
    /// The declared nodes that the plan lists, in the order of the specification.
    pub(super) order: Vec<Address>,
}

/// Makes the lists. The findings must still have their entries.
pub(super) fn list(
    resources: &ResourceGraph,
    findings: &PlanResults,
    options: &Options,
) -> Expected {
    let graph = &resources.graph;
    let staying: Vec<usize> = findings.entries.indexes().collect();
    let revision = |(index, address): (Option<usize>, &Address)| {
        let record = findings.records.of(index, address);
        let at = record.map_or_else(Revision::none, |kept| kept.at());
        (address.clone(), at)
    };
    let declared = |index: usize| (Some(index), graph.address(index));
    let gone = findings.gone.keys();
    let gone = gone.map(|address| (graph.index(address), address));
    let changed = staying.iter().copied().map(declared).chain(gone);
    let indexes = || changed.clone().filter_map(|(index, _)| index);
    // A resource that has left a container is deleted because of the nodes that decide it.
    let left = findings.gone.keys();
    let deciders = left.flat_map(|address| findings.deciders.around(address.as_str()).flatten());
    let deciders = deciders.filter_map(|node| graph.index(node));
    let mut named = graph.read(staying.iter().copied().chain(deciders));
    indexes().for_each(|index| named[index] = false);
    let read = (0..named.len()).filter(|index| named[*index]);
    let reads = read.map(declared).map(revision).collect();
    indexes().for_each(|index| named[index] = true);
    let is_listed = |index: &usize| !options.destroys() && (options.lists_all() || named[*index]);
    let listed = (0..named.len()).filter(is_listed);
    Expected {
        expects: changed.map(revision).collect(),
        reads,
        order: listed.map(|index| graph.address(index).clone()).collect(),
    }
}
