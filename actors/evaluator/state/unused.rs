//! Finds the data sources whose new answers make no difference.
//!
//! A caller's identity has another session in each job, and a token is new with each read. An
//! apply that recorded such an answer would lock out all others, and make their plans stale. An
//! answer is *unused* if all its readers come out the same with the record. In doubt it is used.

use super::diff::declared_node;
use super::{EvalState, PublishedValue};
use crate::graph::ephemerals::EphemeralKind;
use crate::run::RunError;
use pravo_model::{Address, Data, ProviderConfig};
use pravo_plan::decide::differing;
use pravo_plan::normal::canonical;
use pravo_plan::{Age, Triggers, reach};
use pravo_spec::NodeView;
use std::collections::BTreeSet;
use std::sync::Arc;

/// A data source whose answer differs from its record.
pub(crate) struct NewAnswer {
    pub(crate) index: usize,
    /// True if it may decide which nodes exist.
    pub(crate) decides_nodes: bool,
}

/// Something that may read a changed part of an answer.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Reader {
    /// A node, by its rank in dependency order.
    Node(usize),
    Provider(String),
    Call(usize),
    Output(usize),
}

/// The part of a reader's value that ends up in the state.
#[derive(PartialEq)]
enum Outcome {
    Node { hash: String, triggers: Triggers },
    Provider(ProviderConfig),
    Value(Data),
}

struct Candidate {
    index: usize,
    readers: BTreeSet<Reader>,
}

impl EvalState {
    /// Returns the indexes of the unused answers. All nodes must have been planned.
    pub(crate) fn unused_answers(
        &mut self,
        mut answers: Vec<NewAnswer>,
    ) -> Result<Vec<usize>, RunError> {
        answers.retain(|answer| self.differs_only_in_answer(answer.index));

        let deciding = answers.iter().filter(|answer| answer.decides_nodes);
        let deciding = Vec::from_iter(deciding.map(|answer| answer.index));
        if !deciding.is_empty() && !self.has_same_nodes_with_records(&deciding)? {
            answers.retain(|answer| !answer.decides_nodes);
        }

        let mut candidates =
            Vec::from_iter(answers.iter().filter_map(|it| self.candidate(it.index)));
        // The others may make a difference once a used answer is in place, so they are tried again.
        loop {
            let differing = self.differing_readers(&candidates)?;
            if differing.is_empty() {
                return Ok(candidates.iter().map(|it| it.index).collect());
            }
            candidates.retain(|candidate| candidate.readers.is_disjoint(&differing));
        }
    }

    /// Returns true if the record of a data source needs no write for any other reason.
    fn differs_only_in_answer(&mut self, index: usize) -> bool {
        let graph = Arc::clone(&self.graph);
        let node = &graph.nodes[index];
        if !matches!(*node.age, Age::Always)
            || !self.nodes[index].as_recorded
            || self.lacks_marks(index)
        {
            return false;
        }

        let Ok(provider) = self.provider(&node.decl.resource_type.provider_key) else {
            return false;
        };
        let Some(record) = self.record(index) else {
            return false;
        };
        let declared = declared_node(&graph, index, Some(record), Some(&record.config_hash), &[]);

        reach::causes(Some(record), &declared, false).is_empty()
            && !reach::has_other_provider_config(record, &provider.summary)
            && !record
                .extras
                .provider_config
                .has_other_origins(&provider.summary)
            && !self.input.requests.contains_key(&record.addr)
    }

    fn candidate(&self, index: usize) -> Option<Candidate> {
        let graph = &self.graph;
        let recorded = self.recorded(index).ok()??;
        let answer = self.value(index).ok()??;
        let nodes = self.reading_nodes(index, differing(&recorded, &answer));

        // The record of a data source does not change the object of a node that reads it.
        let sees_text = graph.conventions.dependents_see == NodeView::Text;
        let is_source = |at: usize| at == index || sees_text && nodes.contains(&at);
        let reads = |dependencies: &[Address]| {
            dependencies
                .iter()
                .filter_map(|it| graph.index(it))
                .any(is_source)
        };

        let mut readers = BTreeSet::from_iter(nodes.iter().map(|at| Reader::Node(self.ranks[*at])));
        for (key, instance) in &graph.instances {
            if reads(&instance.dependencies) {
                readers.insert(Reader::Provider(key.clone()));
            }
        }
        for (at, ephemeral) in graph.ephemerals.list.iter().enumerate() {
            if ephemeral.is_call() && reads(&ephemeral.decl.dependencies) {
                readers.insert(Reader::Call(at));
            }
        }
        for (at, output) in graph.outputs.iter().enumerate() {
            if reads(&output.dependencies) {
                readers.insert(Reader::Output(at));
            }
        }
        Some(Candidate { index, readers })
    }

    /// Returns the nodes that may see these attributes of a node. In CUE they can also see them
    /// through a part of another node that its hash does not cover.
    fn reading_nodes(&self, source: usize, attributes: Vec<String>) -> BTreeSet<usize> {
        let graph = &self.graph;
        let mut found = BTreeSet::new();
        let mut open = vec![(source, attributes)];

        while let Some((index, attributes)) = open.pop() {
            for reader in graph.graph.downstream(index).iter().copied() {
                let is_new =
                    graph.reads_attributes(reader, index, &attributes) && found.insert(reader);
                if is_new && graph.conventions.dependents_see == NodeView::Text {
                    open.push((reader, self.rewritten(reader, true).collect()));
                }
            }
        }
        found
    }

    /// Evaluates the readers with the records, and then with the answers. Returns those that are
    /// not known to come out the same.
    fn differing_readers(
        &mut self,
        candidates: &[Candidate],
    ) -> Result<BTreeSet<Reader>, RunError> {
        let readers: BTreeSet<&Reader> = candidates.iter().flat_map(|it| &it.readers).collect();
        if readers.is_empty() {
            return Ok(BTreeSet::new());
        }
        let sources = Vec::from_iter(candidates.iter().map(|it| it.index));
        let answers = Vec::from_iter(sources.iter().map(|at| self.nodes[*at].published.clone()));

        self.exchange(&sources, vec![PublishedValue::Same; sources.len()]);
        let with_records = Vec::from_iter(readers.iter().map(|reader| self.outcome_of(reader)));
        self.exchange(&sources, answers);
        self.fill(&sources)?;

        let mut differing = BTreeSet::new();
        for (reader, with_record) in readers.into_iter().zip(with_records) {
            if self.outcome_of(reader) != with_record || with_record.is_none() {
                differing.insert(reader.clone());
            }
        }
        Ok(differing)
    }

    fn exchange(&mut self, indexes: &[usize], values: Vec<PublishedValue>) {
        if self.graph.conventions.dependents_see == NodeView::Text {
            self.forget_planned_values();
        }
        for (index, value) in indexes.iter().zip(values) {
            self.enter(*index, value);
        }
    }

    /// Evaluates a reader. Returns `None` if it has an error or an unknown part.
    fn outcome_of(&mut self, reader: &Reader) -> Option<Outcome> {
        let graph = Arc::clone(&self.graph);
        let known = |value: Data| value.is_wholly_known().then_some(Outcome::Value(value));
        match reader {
            Reader::Node(rank) => self.outcome_of_node(graph.sorted[*rank]),
            Reader::Provider(key) => {
                let instance = &graph.instances[key];
                self.fill_addresses(&instance.dependencies).ok()?;
                let provider = self.configured(instance).ok()?;
                provider
                    .is_usable()
                    .then_some(Outcome::Provider(provider.summary))
            }
            Reader::Call(at) => {
                let call = &graph.ephemerals.list[*at];
                let EphemeralKind::Call(_, typed, _) = &call.kind else {
                    return None;
                };
                self.fill_addresses(&call.decl.dependencies).ok()?;
                known(
                    self.spec
                        .language()
                        .ok()?
                        .evaluate_config(call.address(), &typed.schema)
                        .ok()?,
                )
            }
            Reader::Output(at) => {
                let output = &graph.outputs[*at];
                self.fill_addresses(&output.dependencies).ok()?;
                known(
                    self.spec
                        .language()
                        .ok()?
                        .output(output.address.as_str())
                        .ok()?
                        .value,
                )
            }
        }
    }

    fn outcome_of_node(&mut self, index: usize) -> Option<Outcome> {
        let graph = Arc::clone(&self.graph);
        let node = &graph.nodes[index];
        self.fill(graph.graph.upstream(index)).ok()?;

        let config = self
            .spec
            .language()
            .ok()?
            .evaluate_config(&node.decl.address, &node.typed.schema)
            .ok()?;
        Some(Outcome::Node {
            hash: self
                .hash_of(index, &canonical(&node.typed.block, config))
                .ok()??,
            triggers: self.triggers_at(index).ok()?,
        })
    }
}
