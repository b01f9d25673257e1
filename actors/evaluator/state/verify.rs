//! The second opinion: checks what a plan or an apply claims against a plain evaluation.

use super::EvalState;
use crate::graph::ephemerals::EphemeralReader;
use crate::run::RunError;
use pravo_model::{Address, Data, hash};
use pravo_plan::normal::{canonical, without_write_only};
use pravo_spec::{Answer, SecondOpinion};
use rustc_hash::FxHashSet;
use std::collections::BTreeSet;
use std::sync::Arc;

/// The maximum number of passes of a plain evaluation. Three are usually enough, whatever the size.
const MAX_PASSES: usize = 12;

/// The results of a plan or an apply that the second opinion has to check.
#[derive(Default)]
pub(crate) struct ResultsToVerify {
    /// Addresses at which the specification declares no node.
    pub(crate) absent: Vec<Address>,
    /// Node indexes, each with the hash of its configuration. `None` stands for the recorded hash.
    pub(crate) hashes: Vec<(usize, Option<String>)>,
    /// Outputs with their values.
    pub(crate) outputs: Vec<(Address, Data)>,
    /// True if the claim is also that no node exists outside of the graph and its open containers.
    pub(crate) has_all_nodes: bool,
}

/// The ways in which the plain evaluation can disagree with a plan or an apply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum VerifyMismatch {
    /// The specification declares a node that the plan takes to be absent.
    Declared,
    /// The specification declares that node if an undecided condition turns out to be true.
    MayBeDeclared,
    /// Something on the path of that node is undecided, so it is not proven to be absent.
    Unproven,
    /// The specification declares a node that the plan does not know.
    Missed,
    /// The specification does not declare a node that the plan takes to be declared.
    NotDeclared,
    /// The configuration or the output has another value.
    Differs,
}

/// The result of a check.
#[derive(Default)]
pub(crate) struct VerifyOutcome {
    pub(crate) objections: Vec<(Address, VerifyMismatch)>,
    /// The nodes and outputs that it finds in open containers.
    pub(crate) in_open_containers: Vec<Address>,
    /// True if a claim could be neither confirmed nor contradicted.
    has_doubts: bool,
}

impl EvalState {
    /// Evaluates the specification plainly with the values that the nodes have now, and compares.
    pub(crate) fn second_opinion(
        &mut self,
        to_verify: &ResultsToVerify,
    ) -> Result<VerifyOutcome, RunError> {
        // A part of the specification is much quicker to evaluate, and is enough to agree. An
        // objection or a doubt may come from what was left out, so only the whole one can raise it.
        if let Some(focus) = self.focus(to_verify) {
            let opinion = self.opinion_on(to_verify, Some(&focus))?;
            if opinion.objections.is_empty() && !opinion.has_doubts {
                return Ok(opinion);
            }
            tracing::debug!("the second opinion needs the whole specification");
        }
        self.opinion_on(to_verify, None)
    }

    /// Returns the addresses of the claims, if it is worth evaluating them without the rest.
    fn focus(&self, to_verify: &ResultsToVerify) -> Option<Vec<Address>> {
        let graph = &self.graph;
        let is_about_all = to_verify.has_all_nodes
            || !to_verify.outputs.is_empty()
            || !graph.undecided.containers.is_empty();
        if is_about_all || graph.conventions.contains_hcl {
            return None;
        }

        let declared = to_verify
            .hashes
            .iter()
            .map(|(index, _)| graph.graph.address(*index));
        Some(declared.chain(&to_verify.absent).cloned().collect())
    }

    fn opinion_on(
        &mut self,
        to_verify: &ResultsToVerify,
        focus: Option<&[Address]>,
    ) -> Result<VerifyOutcome, RunError> {
        let answers = (0..self.nodes.len()).filter_map(|index| self.answer(index));
        let plain = self.spec.plain_evaluation(answers.collect(), focus);
        let Some(mut plain) = self.redact_errors(plain)? else {
            return Ok(VerifyOutcome::default());
        };

        let mut opinion = self.compare(plain.as_mut(), to_verify);
        for _ in 1..MAX_PASSES {
            if opinion.objections.is_empty() && !opinion.has_doubts || !plain.refine() {
                break;
            }
            opinion = self.compare(plain.as_mut(), to_verify);
        }

        // Without this, `if server.ready {…}` would lose its nodes for as long as `ready` is
        // unknown, and the plan would destroy them.
        if opinion.objections.is_empty()
            && !to_verify.absent.is_empty()
            && plain.assume_conditions()
        {
            let nodes: FxHashSet<Address> = plain.nodes().into_iter().collect();
            let declared = to_verify.absent.iter().filter(|node| nodes.contains(*node));
            let mismatch = |node: &Address| (node.clone(), VerifyMismatch::MayBeDeclared);
            opinion.objections = declared.map(mismatch).collect();
        }

        if !opinion.in_open_containers.is_empty() {
            self.spec
                .language()?
                .keep_plain_addresses(&mut opinion.in_open_containers);
        }
        Ok(opinion)
    }

    /// Returns true if a plain evaluation finds the same nodes and outputs when these nodes have
    /// the values of their records.
    pub(super) fn has_same_nodes_with_records(
        &mut self,
        indexes: &[usize],
    ) -> Result<bool, RunError> {
        let graph = Arc::clone(&self.graph);
        let awaited = graph
            .undecided
            .containers
            .iter()
            .flat_map(|it| &it.waits_for);
        let is_awaited = graph.graph.needed(awaited.filter_map(|it| graph.index(it)));
        if indexes.iter().any(|index| is_awaited[*index]) {
            return Ok(false);
        }

        let answers = (0..self.nodes.len()).filter_map(|index| {
            let mut answer = self.answer(index)?;
            if indexes.contains(&index) {
                answer.object = Arc::new(self.recorded(index).ok()??);
            }
            Some(answer)
        });
        let plain = self.spec.plain_evaluation(answers.collect(), None);
        let Some(mut plain) = self.redact_errors(plain)? else {
            return Ok(false);
        };
        let is_settled = (1..MAX_PASSES).any(|_| !plain.refine());

        let nodes = graph.nodes.iter().map(|it| &it.decl.address);
        let declared: FxHashSet<_> = nodes
            .chain(graph.outputs.iter().map(|it| &it.address))
            .collect();
        let found = [plain.nodes(), plain.outputs()].concat();
        Ok(is_settled && declared == found.iter().collect())
    }

    /// Returns the nodes that only one of the graph and a plain evaluation has.
    pub(crate) fn other_nodes(&mut self) -> Result<Vec<Address>, RunError> {
        let answers = (0..self.nodes.len()).filter_map(|index| self.answer(index));
        let plain = self.spec.plain_evaluation(answers.collect(), None);
        let Some(mut plain) = self.redact_errors(plain)? else {
            return Ok(Vec::new());
        };
        for _ in 1..MAX_PASSES {
            if !plain.refine() {
                break;
            }
        }

        let found = BTreeSet::from_iter(plain.nodes());
        let declared =
            BTreeSet::from_iter(self.graph.nodes.iter().map(|it| it.decl.address.clone()));
        let others = found.symmetric_difference(&declared);
        let decided = others.filter(|it| !self.graph.undecided.contains(it.as_str()));
        Ok(decided.cloned().collect())
    }

    /// Returns the values of a node: the known ones of this run, else the recorded ones.
    fn answer(&self, index: usize) -> Option<Answer> {
        let mut object = self.value(index).ok()??;
        if !object.is_wholly_known()
            && let Ok(Some(recorded)) = self.recorded(index)
        {
            complete(Arc::make_mut(&mut object), &recorded);
        }
        let node = &self.graph.nodes[index];
        Some(Answer {
            address: node.decl.address.clone(),
            block: Arc::clone(&node.typed.block),
            object,
        })
    }

    fn compare(&self, plain: &mut dyn SecondOpinion, to_verify: &ResultsToVerify) -> VerifyOutcome {
        let (graph, found) = (&self.graph, plain.nodes());
        let nodes: FxHashSet<&Address> = found.iter().collect();
        let mut opinion = VerifyOutcome::default();
        for address in &to_verify.absent {
            if nodes.contains(address) {
                opinion.note(address, Some(false), VerifyMismatch::Declared);
            } else if plain.may_appear(address) {
                opinion.note(address, Some(false), VerifyMismatch::Unproven);
            } else {
                opinion.has_doubts |= plain.is_uncertain(address);
            }
        }

        let unchecked = self.reading_calls();
        for (index, claimed) in to_verify.hashes.iter().filter(|(at, _)| !unchecked[*at]) {
            let address = graph.graph.address(*index);
            if !nodes.contains(address) {
                let is_certain = !plain.is_uncertain(address);
                opinion.note(
                    address,
                    is_certain.then_some(false),
                    VerifyMismatch::NotDeclared,
                );
            } else if let Some(claimed) = claimed.as_ref().or(self.recorded_hash(*index)) {
                let agrees = self.plain_hash(plain, *index).map(|hash| hash == *claimed);
                opinion.note(address, agrees, VerifyMismatch::Differs);
            }
        }

        for (at, output) in graph.outputs.iter().enumerate() {
            let claimed = to_verify
                .outputs
                .binary_search_by_key(&&output.address, |(address, _)| address);
            let mut read = output.dependencies.iter().filter_map(|a| graph.index(a));
            if let Ok(claimed) = claimed
                && !self.reads_call(EphemeralReader::Output(at))
                && !read.any(|index| unchecked[index])
            {
                let value = plain.output(&output.address);
                let agrees = value.map(|value| value == to_verify.outputs[claimed].1);
                opinion.note(&output.address, agrees, VerifyMismatch::Differs);
            }
        }

        // A node that only the plain evaluation finds was missed, unless the plan has left its
        // place open.
        for address in found.iter().filter(|node| graph.index(node).is_none()) {
            if graph.undecided.contains(address.as_str()) {
                opinion.in_open_containers.push(address.clone());
            } else if to_verify.has_all_nodes {
                opinion.note(address, Some(false), VerifyMismatch::Missed);
            }
        }
        let declared: FxHashSet<&Address> = graph.outputs.iter().map(|o| &o.address).collect();
        let is_new = |at: &Address| !declared.contains(at) && graph.undecided.contains(at.as_str());
        let outputs = plain.outputs().into_iter().filter(is_new);
        opinion.in_open_containers.extend(outputs);

        // Only the exact answers show what an open container holds.
        opinion.has_doubts |= to_verify.has_all_nodes && !graph.undecided.containers.is_empty();
        opinion
    }

    /// An imported record claims no configuration.
    fn recorded_hash(&self, index: usize) -> Option<&String> {
        let record = self.record(index).filter(|it| !it.is_taken_over())?;
        Some(&record.config_hash).filter(|it| !it.is_empty())
    }

    /// Returns the hash of a configuration in the plain evaluation, if it is known there.
    fn plain_hash(&self, plain: &mut dyn SecondOpinion, index: usize) -> Option<String> {
        let node = &self.graph.nodes[index];
        let block = &node.typed.schema.block;
        let config = plain.config(&node.decl.address, block)?;
        let (config, _) = without_write_only(block, canonical(block, config));
        hash::config_hash(&config, block, &node.ignored).ok()
    }

    /// Returns, for each node, if it depends on a provider function. The plain evaluation asks no
    /// provider, so it can't check these nodes.
    fn reading_calls(&self) -> Vec<bool> {
        let readers =
            (0..self.nodes.len()).filter(|at| self.reads_call(EphemeralReader::Node(*at)));
        self.graph.graph.reachable(readers)
    }

    fn reads_call(&self, reader: EphemeralReader<'_>) -> bool {
        let ephemerals = &self.graph.ephemerals;
        let mut read = ephemerals.of(reader).iter();
        read.any(|index| ephemerals.list[*index].is_call())
    }
}

impl VerifyOutcome {
    /// Notes if the plain evaluation agrees with a claim. `None` means that it can't decide.
    fn note(&mut self, address: &Address, agrees: Option<bool>, mismatch: VerifyMismatch) {
        self.has_doubts |= agrees.is_none();
        if agrees == Some(false) {
            self.objections.push((address.clone(), mismatch));
        }
    }
}

/// Replaces the unknown parts of a planned value by the recorded ones, where there are any.
fn complete(planned: &mut Data, recorded: &Data) {
    match (planned, recorded) {
        (planned @ Data::Unknown, _) => *planned = recorded.clone(),
        (Data::Map(entries), Data::Map(old)) => {
            for (name, value) in entries.iter_mut() {
                if let Some(old) = old.get(name) {
                    complete(value, old);
                }
            }
        }
        (Data::List(items), Data::List(old)) => {
            for (item, old) in items.iter_mut().zip(old) {
                complete(item, old);
            }
        }
        _ => {}
    }
}
