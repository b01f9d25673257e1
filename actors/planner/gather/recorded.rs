//! The edges that the state records. Most are the declared ones, so only the others are collected.

use crate::estate::Estate;
use crate::known::Known;
use crate::planner::findings::Findings;
use pravo_state::Address;
use std::collections::{HashMap, HashSet};

/// A node or record: its index if it is declared, and its address.
pub(super) type Placed<'a> = (Option<usize>, &'a Address);

pub(super) struct RecordedEdges<'a> {
    estate: &'a Estate,
    records: &'a Known,
    /// For each node, true if it has no record, or its recorded dependencies differ from the
    /// declared ones.
    differs: Vec<bool>,
    /// All other records, by each address that they depend on.
    others: HashMap<&'a Address, Vec<&'a Address>>,
}

impl<'a> RecordedEdges<'a> {
    pub(super) fn new(estate: &'a Estate, findings: &'a Findings) -> Self {
        let records = &findings.records;
        // A node with a missing record or other dependencies is always dirty.
        let mut places = findings
            .dirty
            .clone()
            .unwrap_or_else(|| (0..estate.nodes.len()).collect());
        places.retain(|place| {
            let declared = &estate.nodes[*place].dependencies;
            records
                .at(*place)
                .is_none_or(|record| *record.dependencies != **declared)
        });
        let mut differs = vec![false; estate.nodes.len()];
        places.iter().for_each(|place| differs[*place] = true);
        let mut others = HashMap::<_, Vec<_>>::new();
        let differing = places.into_iter().filter_map(|place| records.at(place));
        for record in differing.chain(records.undeclared()) {
            for above in record
                .dependencies
                .iter()
                .filter(|above| **above != record.addr)
            {
                others.entry(above).or_default().push(&record.addr);
            }
        }
        Self {
            estate,
            records,
            differs,
            others,
        }
    }

    /// Returns the records that depend directly on a record.
    pub(super) fn dependents(
        &self,
        (place, address): Placed<'_>,
    ) -> impl Iterator<Item = Placed<'a>> {
        let graph = &self.estate.graph;
        let below = place.map_or(&[][..], |place| graph.downstream(place));
        let declared = below
            .iter()
            .filter(|place| !self.differs[**place])
            .map(|place| (Some(*place), graph.address(*place)));
        let others = self.others.get(address).into_iter().flatten();
        declared.chain(others.map(|other| (graph.place(other), *other)))
    }

    /// Counts these nodes and every record that depends on theirs, directly or not.
    pub(super) fn blast_radius(&self, changed: impl Iterator<Item = Placed<'a>>) -> usize {
        let (mut declared, mut undeclared) = (vec![false; self.differs.len()], HashSet::new());
        let mut is_new = |(place, address): &Placed<'a>| match place {
            Some(place) => !std::mem::replace(&mut declared[*place], true),
            None => undeclared.insert(*address),
        };
        let (mut count, mut open) = (0, Vec::new());
        for node @ (place, address) in changed {
            if !is_new(&node) {
                continue;
            }
            count += 1;
            open.extend(self.records.of(place, address).map(|_| node));
            while let Some(node) = open.pop() {
                let before = open.len();
                open.extend(self.dependents(node).filter(&mut is_new));
                count += open.len() - before;
            }
        }
        count
    }
}
