//! Lists the dependencies of objects as a state file has them: by block, and with the indirect
//! ones.
//!
//! Terraform orders the destroys of removed blocks by these lists alone. A data source has none, so
//! what is read through one has to be named by the reader.

use pravo_model::terraform::Names;
use pravo_model::{Address, Record};
use std::collections::{BTreeMap, BTreeSet};

/// The maximum number of entries in all lists together. A long chain of blocks would give a file
/// that grows with the square of its length.
const MAX_ENTRIES: usize = 1_000_000;

/// The dependencies between the blocks of some records.
pub(super) struct BlockGraph<'a> {
    names: &'a Names,
    /// The names of the blocks, sorted. The other fields have their indexes.
    blocks: Vec<String>,
    edges: Vec<BTreeSet<usize>>,
    /// All that each block depends on, if indirect dependencies are listed.
    ancestors: Option<Vec<BTreeSet<usize>>>,
}

impl<'a> BlockGraph<'a> {
    /// Finds the edges. With `lists_indirect` it follows them too, unless the lists get too long.
    pub(super) fn of(records: &[&Record], names: &'a Names, lists_indirect: bool) -> Self {
        let mut by_block = BTreeMap::<String, Vec<&Record>>::new();
        for record in records {
            if let Some(name) = names.get(&record.addr) {
                by_block.entry(name.block()).or_default().push(record);
            }
        }

        let mut graph = Self {
            names,
            blocks: by_block.keys().cloned().collect(),
            edges: Vec::new(),
            ancestors: None,
        };
        let used = |records: &Vec<&Record>| {
            // The instances of a block often use the same, which may be very many.
            let mut used = BTreeSet::new();
            for alike in records.chunk_by(|one, other| one.used().eq(other.used())) {
                used.extend(alike[0].used());
            }
            graph.indexes(used)
        };
        graph.edges = by_block.values().map(used).collect();

        let mut room = MAX_ENTRIES;
        let ancestors = by_block.values().zip(&graph.edges).map(|(records, edges)| {
            let all = graph.reached_from(edges.clone());
            room = room.checked_sub(all.len() * records.len())?;
            Some(all)
        });
        graph.ancestors = lists_indirect.then(|| ancestors.collect()).flatten();
        graph
    }

    /// Returns the list of the current object of a record.
    pub(super) fn of_record(&self, record: &Record) -> Vec<&str> {
        let own = self.index(&record.addr);
        match own.zip(self.ancestors.as_ref()) {
            Some((own, ancestors)) => self.spell(&ancestors[own], record),
            None => self.spell(&self.indexes(record.used()), record),
        }
    }

    /// Returns the list of a deposed object of a record, which has used these nodes.
    pub(super) fn of_deposed(&self, record: &Record, used: &[Address]) -> Vec<&str> {
        // An empty list may mean that they were not recorded.
        if used.is_empty() {
            return self.of_record(record);
        }
        self.spell(&self.indexes(used), record)
    }

    /// Returns the blocks that have `create_before_destroy`, and all that they depend on. A record
    /// has only its own setting, and a state file the inherited one, by which a removed block goes
    /// last.
    pub(super) fn creating_first(&self, records: &[&Record]) -> BTreeSet<&str> {
        let own = records.iter().filter(|it| it.create_before_destroy);
        let all = self.reached_from(own.filter_map(|it| self.index(&it.addr)).collect());
        all.into_iter().map(|it| &*self.blocks[it]).collect()
    }

    /// Returns some blocks with all that they depend on.
    fn reached_from(&self, mut found: BTreeSet<usize>) -> BTreeSet<usize> {
        let mut waiting = Vec::from_iter(found.iter().copied());
        while let Some(block) = waiting.pop() {
            waiting.extend(self.edges[block].iter().filter(|it| found.insert(**it)));
        }
        found
    }

    fn index(&self, address: &Address) -> Option<usize> {
        let block = self.names.get(address)?.block();
        self.blocks.binary_search(&block).ok()
    }

    fn indexes<'b>(&self, nodes: impl IntoIterator<Item = &'b Address>) -> BTreeSet<usize> {
        let blocks = self.names.blocks(nodes).into_iter();
        blocks
            .filter_map(|it| self.blocks.binary_search(&it).ok())
            .collect()
    }

    fn spell(&self, blocks: &BTreeSet<usize>, user: &Record) -> Vec<&str> {
        let own = self.index(&user.addr);
        let others = blocks.iter().filter(|it| Some(**it) != own);
        others.map(|it| &*self.blocks[*it]).collect()
    }
}
