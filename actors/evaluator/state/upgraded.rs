//! Keeps the objects of records with older schemas, once their providers have upgraded them.

use super::{EvalState, PublishedValue};
use crate::graph::is_foreign;
use pravo_model::{Address, Data, Mode, Record};

impl EvalState {
    /// Returns the records that are still to be upgraded, among some nodes and their dependencies.
    pub(crate) fn older_records(&self, nodes: &[Address]) -> Vec<(usize, Record)> {
        let older = self
            .with_dependencies(nodes)
            .into_iter()
            .filter_map(|index| {
                let (node, record) = (&self.graph.nodes[index], self.record(index)?);
                let is_older = record.mode == Mode::Managed
                    && node.typed.is_newer_than(record)
                    && !is_foreign(record, &node.decl);
                (is_older && !self.upgraded.contains_key(&index)).then(|| (index, record.clone()))
            });
        older.collect()
    }

    /// Lets an upgraded object stand for the record of a node.
    pub(crate) fn note_upgraded(&mut self, index: usize, object: Data) {
        self.learn(index, &object);
        self.upgraded.insert(index, object);

        // Its readers have seen it without values so far.
        let published = &self.nodes[index].published;
        if matches!(published, PublishedValue::Same | PublishedValue::Held) {
            self.enter(index, published.clone());
        }
    }
}
