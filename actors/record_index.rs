//! A run's view of the records: those that it loaded, plus its own writes.

use crate::graph::ResourceGraph;
use pravo_model::{Address, Record};
use pravo_plan::coverage::uses::RecordedUses;
use pravo_plan::usage::{UsageGraph, users_of};
use pravo_store::{Records, Versioned};
use std::collections::{BTreeMap, BTreeSet, HashSet, VecDeque};
use std::sync::Arc;

/// Records by address and by node index. Cloning is cheap, and a clone does not see later changes.
#[derive(Clone)]
pub(crate) struct RecordIndex {
    graph: Arc<ResourceGraph>,
    declared: Arc<Vec<Option<Arc<Versioned<Record>>>>>,
    undeclared: Arc<Records>,
    with_secrets: Arc<BTreeSet<usize>>,
}

impl RecordIndex {
    pub(crate) fn new(graph: &Arc<ResourceGraph>, records: Records) -> Self {
        // A separate loop lets the processor overlap the cache misses of the lookups.
        let indexes: Vec<_> = records.keys().map(|at| graph.index(at)).collect();
        let mut declared = vec![None; graph.nodes.len()];
        let (mut undeclared, mut with_secrets) = (Records::new(), BTreeSet::new());
        for (index, (address, stored)) in indexes.into_iter().zip(records) {
            let Some(index) = index else {
                undeclared.insert(address, stored);
                continue;
            };
            if !stored.extras.sensitive.is_empty() {
                with_secrets.insert(index);
            }
            declared[index] = Some(stored);
        }
        Self {
            graph: Arc::clone(graph),
            declared: Arc::new(declared),
            undeclared: Arc::new(undeclared),
            with_secrets: Arc::new(with_secrets),
        }
    }

    pub(crate) fn get(&self, address: &Address) -> Option<&Versioned<Record>> {
        self.of(self.graph.index(address), address)
    }

    /// Returns the record at an address, given its node index if it is declared.
    pub(crate) fn of(&self, index: Option<usize>, address: &Address) -> Option<&Versioned<Record>> {
        match index {
            Some(index) => self.at(index),
            None => self.undeclared.get(address).map(Arc::as_ref),
        }
    }

    /// Returns the record of a declared node.
    pub(crate) fn at(&self, index: usize) -> Option<&Versioned<Record>> {
        self.declared[index].as_deref()
    }

    /// Returns a shared pointer to the record of the node with this index.
    pub(crate) fn shared(&self, index: usize) -> Option<Arc<Versioned<Record>>> {
        self.declared[index].clone()
    }

    /// Returns the indexes of the declared nodes whose records have, or had, sensitive attributes.
    pub(crate) fn with_secrets(&self) -> impl Iterator<Item = usize> {
        self.with_secrets.iter().copied()
    }

    /// Inserts or replaces a record.
    pub(crate) fn put(&mut self, stored: Arc<Versioned<Record>>) {
        match self.graph.index(&stored.addr) {
            Some(index) => {
                if !stored.extras.sensitive.is_empty() {
                    Arc::make_mut(&mut self.with_secrets).insert(index);
                }
                Arc::make_mut(&mut self.declared)[index] = Some(stored);
            }
            None => drop(Arc::make_mut(&mut self.undeclared).insert(stored.addr.clone(), stored)),
        }
    }

    /// Returns the records without a node, by address.
    pub(crate) fn undeclared(&self) -> impl Iterator<Item = &Versioned<Record>> + Clone {
        self.undeclared.values().map(Arc::as_ref)
    }

    /// Returns all records with their node indexes: the declared ones in the order of the
    /// specification, then the others.
    pub(crate) fn indexed(
        &self,
    ) -> impl Iterator<Item = (Option<usize>, &Versioned<Record>)> + Clone {
        let declared =
            (0..self.declared.len()).filter_map(|index| Some((Some(index), self.at(index)?)));
        declared.chain(self.undeclared().map(|kept| (None, kept)))
    }

    /// Returns all records in a map of their own.
    pub(crate) fn all(&self) -> Records {
        let mut all = Records::clone(&self.undeclared);
        let declared = self.declared.iter().flatten();
        all.extend(declared.map(|stored| (stored.addr.clone(), Arc::clone(stored))));
        all
    }

    /// Returns all records, by address.
    pub(crate) fn sorted(&self) -> impl Iterator<Item = &Versioned<Record>> {
        let mut all: Vec<_> = self.indexed().map(|(_, stored)| stored).collect();
        all.sort_by_key(|stored| &stored.value.addr);
        all.into_iter()
    }

    /// Returns pairs of an address and one that it needs, by which each object that `ends` needs
    /// those of `users` that use it.
    pub(crate) fn needed_users<'a>(
        &'a self,
        users: impl Iterator<Item = &'a Record>,
        ends: impl Fn(&Address) -> bool,
    ) -> Vec<(Address, Address)> {
        let mut groups = self.groups();
        groups.retain(|_, members| {
            members.retain(&ends);
            !members.is_empty()
        });

        let mut pairs = Vec::new();
        for user in users {
            for used in self.used_by(user) {
                if ends(used) {
                    pairs.push((used.clone(), user.addr.clone()));
                } else if groups.contains_key(used) {
                    pairs.push((users_of(used), user.addr.clone()));
                }
            }
        }
        for (group, members) in groups {
            pairs.extend(members.into_iter().map(|member| (member, users_of(&group))));
        }
        pairs
    }

    /// Returns the blocks of the `used` nodes on which a node no longer depends, even indirectly.
    fn blocks_that_text_drops(&self, node: usize, used: &BTreeSet<&Address>) -> BTreeSet<String> {
        let graph = &self.graph.graph;
        let declared = used.iter().filter(|it| self.graph.index(it).is_some());
        let mut blocks = BTreeSet::from_iter(declared.filter_map(|it| self.block_of(it)));

        let (mut open, mut seen) = (VecDeque::from([node]), HashSet::new());
        while let Some(next) = open.pop_front().filter(|_| !blocks.is_empty()) {
            if let Some(block) = self.block_of(graph.address(next)) {
                blocks.remove(&block);
            }
            open.extend(graph.upstream(next).iter().filter(|it| seen.insert(**it)));
        }
        blocks
    }

    fn block_of(&self, address: &Address) -> Option<String> {
        Some(self.graph.spelling.instance(address)?.block())
    }
}

impl RecordedUses for RecordIndex {
    fn record(&self, address: &Address) -> Option<&Record> {
        Some(&self.get(address)?.value)
    }

    /// A state file has edges only between blocks, so its records seem to use all instances. Where
    /// the text still has an edge between the two blocks, it says which instances those are.
    fn used_by<'a>(&'a self, record: &'a Record) -> BTreeSet<&'a Address> {
        let mut used = pravo_plan::usage::through_records(record.all_dependencies(), |node| {
            Some(&self.get(node)?.value)
        });

        if record.is_taken_over()
            && let Some(index) = self.graph.index(&record.addr)
        {
            let dropped = self.blocks_that_text_drops(index, &used);
            let is_dropped = |it| {
                !dropped.is_empty() && self.block_of(it).is_some_and(|it| dropped.contains(&it))
            };
            used.retain(|it| self.graph.index(it).is_none() || is_dropped(*it));
            used.extend(
                self.graph
                    .with_indirect(self.graph.nodes[index].dependencies.iter()),
            );
        }
        used
    }

    fn groups(&self) -> BTreeMap<Address, Vec<Address>> {
        pravo_plan::usage::through_groups(self.indexed().map(|(_, stored)| &stored.value))
    }

    /// Returns the uses that the text declares or a record has.
    fn uses(&self) -> UsageGraph {
        let nodes = self.graph.nodes.iter();
        let declared = nodes.map(|it| (&it.decl.address, it.dependencies.iter().collect()));
        let recorded = self.indexed().map(|(_, it)| (&it.addr, self.used_by(it)));
        UsageGraph::new(declared.chain(recorded))
    }
}
