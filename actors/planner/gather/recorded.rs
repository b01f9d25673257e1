//! The edges that the state records. Most are the declared ones, so only the others are collected.

use crate::graph::ResourceGraph;
use crate::planner::results::PlanResults;
use crate::record_index::RecordIndex;
use pravo_model::record::KnownEdges;
use pravo_model::{Address, Groups};
use pravo_plan::Change;
use pravo_plan::coverage::uses::RecordedUses;
use std::collections::{HashMap, HashSet};

/// A node or record: its index if it is declared, and its address.
pub(super) type IndexedAddress<'a> = (Option<usize>, &'a Address);

pub(super) struct RecordedEdges<'a> {
    graph: &'a ResourceGraph,
    records: &'a RecordIndex,
    /// For each node, true if it has no record, or its recorded dependencies differ from the
    /// declared ones.
    differs: Vec<bool>,
    /// All other records, by each address that they depend on.
    others: HashMap<&'a Address, Vec<&'a Address>>,
}

impl<'a> RecordedEdges<'a> {
    pub(super) fn new(graph: &'a ResourceGraph, results: &'a PlanResults) -> Self {
        let records = &results.records;
        // A node with a missing record or other dependencies is always dirty.
        let mut indexes = results
            .dirty
            .clone()
            .unwrap_or_else(|| (0..graph.nodes.len()).collect());
        indexes.retain(|index| {
            let declared = &graph.nodes[*index].dependencies;
            records
                .at(*index)
                .is_none_or(|record| *record.dependencies != **declared)
        });
        let mut differs = vec![false; graph.nodes.len()];
        indexes.iter().for_each(|index| differs[*index] = true);
        let mut others = HashMap::<_, Vec<_>>::new();
        let differing = indexes.into_iter().filter_map(|index| records.at(index));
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
            graph,
            records,
            differs,
            others,
        }
    }

    /// Returns the records that depend directly on a record.
    pub(super) fn dependents(
        &self,
        node: IndexedAddress<'_>,
    ) -> impl Iterator<Item = IndexedAddress<'a>> {
        let (index, address) = node;
        let graph = &self.graph.graph;
        let below = index.map_or(&[][..], |index| graph.downstream(index));
        let declared = below
            .iter()
            .filter(|index| !self.differs[**index])
            .map(|index| (Some(*index), graph.address(*index)));
        let others = self.others.get(address).into_iter().flatten();
        declared.chain(others.map(|other| (graph.index(other), *other)))
    }

    /// Returns the records that depend on each group.
    fn group_users(&self) -> HashMap<&'a Address, Vec<IndexedAddress<'a>>> {
        let mut users = HashMap::<_, Vec<_>>::new();
        for (index, record) in self.records.indexed() {
            for group in record.dependencies.iter().filter(|it| it.is_group()) {
                users.entry(group).or_default().push((index, &record.addr));
            }
        }
        users
    }

    /// Counts these nodes and every record that depends on theirs, directly or not.
    pub(super) fn blast_radius(&self, changed: impl Iterator<Item = IndexedAddress<'a>>) -> usize {
        let (mut declared, mut undeclared) = (vec![false; self.differs.len()], HashSet::new());
        let mut is_new = |(index, address): &IndexedAddress<'a>| match index {
            Some(index) => !std::mem::replace(&mut declared[*index], true),
            None => undeclared.insert(*address),
        };
        let mut group_users = self.group_users();
        let groups = Groups::among(group_users.keys().copied());

        let (mut count, mut open) = (0, Vec::new());
        for node @ (index, address) in changed {
            if !is_new(&node) {
                continue;
            }
            count += 1;
            open.extend(self.records.of(index, address).map(|_| node));
            while let Some(node) = open.pop() {
                let before = open.len();
                open.extend(self.dependents(node).filter(&mut is_new));
                for group in groups.of(node.1) {
                    let users = group_users.remove(group).unwrap_or_default();
                    open.extend(users.into_iter().filter(&mut is_new));
                }
                count += open.len() - before;
            }
        }
        count
    }
}

/// Notes the indirect users of each object that is destroyed, so that the apply can tell a new one.
pub(super) fn note_indirect_users(records: &RecordIndex, changes: &mut [Change]) {
    let destroying = changes.iter_mut().filter(|change| change.destroys_object());
    let mut destroying: HashMap<_, _> = destroying
        .map(|change| (change.address.clone(), change))
        .collect();
    if destroying.is_empty() {
        return;
    }

    let all = records.indexed().map(|(_, record)| record);
    let mut users = Vec::from_iter(all.filter(|record| !record.extras.also_uses.is_empty()));
    users.sort_by_key(|record| &record.addr);
    for user in users {
        for used in &user.extras.also_uses {
            if let Some(change) = destroying.get_mut(used) {
                change.extras.indirect_users.push(user.addr.clone());
            }
        }
    }
}

/// Returns the declared dependencies of the objects that are destroyed, and of all that use them.
pub(super) fn known_edges(
    graph: &ResourceGraph,
    records: &RecordIndex,
    changes: &[Change],
) -> KnownEdges {
    let destroying = changes.iter().filter(|change| change.destroys_object());
    let destroyed = Vec::from_iter(destroying.map(|change| &change.address));
    if destroyed.is_empty() {
        return KnownEdges::default();
    }

    let uses = records.uses();
    let users = uses.users_of(destroyed).into_iter();
    KnownEdges(
        users
            .map(|it| (it.clone(), graph.dependencies_of(it).to_vec()))
            .collect(),
    )
}
