//! The edges that the state records. Most are the declared ones, so only the others are collected.

use crate::estate::Estate;
use crate::known::Known;
use pravo_state::Address;
use std::collections::{HashMap, HashSet};

pub(super) struct RecordedEdges<'a> {
    estate: &'a Estate,
    records: &'a Known,
    /// By place: whether the node has a record with its declared dependencies.
    as_declared: Vec<bool>,
    /// All other records, by each address that they depend on.
    others: HashMap<&'a Address, Vec<&'a Address>>,
}

impl<'a> RecordedEdges<'a> {
    pub(super) fn new(estate: &'a Estate, records: &'a Known) -> Self {
        let mut as_declared = vec![false; estate.nodes.len()];
        let mut others = HashMap::<_, Vec<_>>::new();
        for (place, record) in records.placed() {
            match place.filter(|place| estate.nodes[*place].dependencies == record.dependencies) {
                Some(place) => as_declared[place] = true,
                None => {
                    for above in record
                        .dependencies
                        .iter()
                        .filter(|above| **above != record.addr)
                    {
                        others.entry(above).or_default().push(&record.addr);
                    }
                }
            }
        }
        Self {
            estate,
            records,
            as_declared,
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
            .filter(|place| self.as_declared[**place])
            .map(|place| graph.address(*place));
        declared.chain(self.others.get(address).into_iter().flatten().copied())
    }

    /// Counts these nodes and every record that depends on theirs, directly or not.
    pub(super) fn blast_radius(&self, changed: impl Iterator<Item = &'a Address>) -> usize {
        let mut open: Vec<&Address> = changed.collect();
        let mut reached: HashSet<&Address> = open.iter().copied().collect();
        open.retain(|address| self.records.get(address).is_some());
        while let Some(address) = open.pop() {
            open.extend(
                self.dependents(address)
                    .filter(|below| reached.insert(below)),
            );
        }
        reached.len()
    }
}
