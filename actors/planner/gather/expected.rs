//! Lists the revisions that a plan depends on.

use crate::estate::Estate;
use crate::options::Options;
use crate::planner::findings::Findings;
use pravo_state::{Address, Revision};
use std::collections::BTreeMap;

pub(super) struct Expected {
    /// The records that the plan changes.
    pub(super) expects: BTreeMap<Address, Revision>,
    /// The records that the changes read, directly or not.
    pub(super) reads: BTreeMap<Address, Revision>,
    /// The declared nodes that the plan lists, in the order of the specification.
    pub(super) order: Vec<Address>,
}

/// Makes the lists. The findings must still have their entries.
pub(super) fn list(estate: &Estate, findings: &Findings, options: &Options) -> Expected {
    let graph = &estate.graph;
    let staying: Vec<usize> = findings.entries.places().collect();
    let revision = |(place, address): (Option<usize>, &Address)| {
        let record = findings.records.of(place, address);
        let at = record.map_or_else(Revision::none, |kept| kept.at());
        (address.clone(), at)
    };
    let declared = |place: usize| (Some(place), graph.address(place));
    let gone = findings.gone.keys();
    let gone = gone.map(|address| (graph.place(address), address));
    let changed = staying.iter().copied().map(declared).chain(gone);
    let places = || changed.clone().filter_map(|(place, _)| place);
    // A resource that has left a container is deleted because of the nodes that decide it.
    let left = findings.gone.keys();
    let deciders = left.flat_map(|address| findings.deciders.around(address.as_str()).flatten());
    let deciders = deciders.filter_map(|node| graph.place(node));
    let mut named = graph.needed(staying.iter().copied().chain(deciders));
    places().for_each(|place| named[place] = false);
    let read = (0..named.len()).filter(|place| named[*place]);
    let reads = read.map(declared).map(revision).collect();
    places().for_each(|place| named[place] = true);
    let is_listed = |place: &usize| !options.destroy && (options.lists_all() || named[*place]);
    let listed = (0..named.len()).filter(is_listed);
    Expected {
        expects: changed.map(revision).collect(),
        reads,
        order: listed.map(|place| graph.address(place).clone()).collect(),
    }
}
