//! The edges that the state records. Most are the declared ones, so only the others are collected.

use crate::estate::Estate;
use crate::known::Known;
use crate::planner::findings::Findings;
use pravo_state::Address;
use std::collections::{HashMap, HashSet};

pub(super) struct RecordedEdges<'a> {
    estate: &'a Estate,
    records: &'a Known,
    /// By place: whether the node has no record, or one with other than its declared dependencies.
    differs: Vec<bool>,
    /// All other records, by each address that they depend on.
    others: HashMap<&'a Address, Vec<&'a Address>>,
}

impl<'a> RecordedEdges<'a> {
    pub(super) fn new(estate: &'a Estate, findings: &'a Findings) -> Self {
        let records = &findings.records;
        // A missing record and other edges are causes of a node's own.
        let mut places = findings
            .suspects
            .clone()
            .unwrap_or_else(|| (0..estate.nodes.len()).collect());
        places.retain(|place| {
            let declared = &estate.nodes[*place].dependencies;
            records
                .at(*place)
                .is_none_or(|record| record.dependencies != *declared)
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

    /// The records that depend on a record directly.
    pub(super) fn dependents(&self, address: &Address) -> impl Iterator<Item = &'a Address> {
        let graph = &self.estate.graph;
        let below = graph
            .place(address)
            .map_or(&[][..], |place| graph.downstream(place));
        let declared = below
            .iter()
            .filter(|place| !self.differs[**place])
            .map(|place| graph.address(*place));
        declared.chain(self.others.get(address).into_iter().flatten().copied())
    }

    /// Counts these nodes and every record that depends on theirs, directly or not.
    pub(super) fn blast_radius(&self, changed: impl Iterator<Item = &'a Address>) -> usize {
        let (mut declared, mut undeclared) = (vec![false; self.differs.len()], HashSet::new());
        let mut is_new = |address: &&'a Address| match self.estate.place(address) {
            Some(place) => !std::mem::replace(&mut declared[place], true),
            None => undeclared.insert(*address),
        };
        let mut open: Vec<&Address> = changed.filter(&mut is_new).collect();
        let mut count = open.len();
        open.retain(|address| self.records.get(address).is_some());
        while let Some(address) = open.pop() {
            let before = open.len();
            open.extend(self.dependents(address).filter(&mut is_new));
            count += open.len() - before;
        }
        count
    }
}
