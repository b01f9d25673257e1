//! Turns the blocks that an item reaches into edges between instances.
//!
//! A node depends on all instances of each block that its text reaches. If a trace shows that the
//! node reads only some instances of a block or a module call, the edges to the other instances are
//! dropped. At least one edge to each block remains.

use super::Evaluation;
use super::frame::Frame;
use super::tree::Expansion;
use crate::error::{Result, catch};
use crate::expression::Evaluator;
use crate::module::condition::Condition;
use crate::module::names::Item;
use crate::program::graph::Reached;
use rustc_hash::FxHashSet;
use std::collections::BTreeSet;

/// The dependencies of a node, a provider or an output.
#[derive(Clone, Debug, Default)]
pub struct Edges {
    /// The nodes that it depends on, sorted.
    pub nodes: Vec<usize>,
    /// The undecided blocks that it depends on, by their indexes in [`Evaluation::undecided`],
    /// sorted.
    pub undecided: Vec<usize>,
    /// The inputs of a [`Callable`](crate::Callable) module that it reads.
    pub inputs: BTreeSet<usize>,
}

/// A search for the instances of reached blocks.
pub(super) struct Search<'a> {
    evaluation: &'a Evaluation,
    /// The nodes that the values come from.
    read_nodes: BTreeSet<usize>,
    /// The instances of modules that these nodes are in.
    read_instances: BTreeSet<usize>,
    undecided: BTreeSet<usize>,
}

impl Evaluation {
    /// Returns the edges to the instances of some blocks, as seen from one module instance. With
    /// `origins`, only the instances that are read get an edge.
    pub(super) fn edges(&self, instance: usize, reach: &[Reached], origins: &[usize]) -> Edges {
        let mut search = Search::new(self, origins);
        let mut nodes = origins.to_vec();
        let mut passed = FxHashSet::default();

        let mut open = Vec::from_iter(reach.iter().map(|reached| (instance, *reached)));
        let mut inputs = BTreeSet::new();
        while let Some((from, reached)) = open.pop() {
            if let Item::Given(index) = reached.block.item {
                inputs.insert(index);
                continue;
            }
            for instance in search.modules(from, reached) {
                let Item::Resource(index) = reached.block.item else {
                    search.note_if_undecided(instance, reached.block.item);
                    continue;
                };
                let found = search.instances(instance, Item::ResourceKeys(index), reached.is_whole);

                // The dependencies of a block without instances still order its dependents.
                if found.is_empty() && passed.insert((instance, index)) {
                    open.extend(
                        self.program
                            .graph
                            .reach(reached.block)
                            .iter()
                            .map(|further| (instance, *further)),
                    );
                }
                nodes.extend(found);
            }
        }

        nodes.sort_unstable();
        nodes.dedup();
        Edges {
            nodes,
            undecided: search.undecided.into_iter().collect(),
            inputs,
        }
    }

    /// Returns the nodes that the values of a node come from, or none if the trace can't tell.
    pub(super) fn origins(&self, node: usize) -> Result<Vec<usize>> {
        let resource = self.resource_of(node);
        let frame = Frame::of_node(self, node);
        let mut evaluator = Evaluator::new(Some(&frame));

        self.decode_node(node, &mut evaluator)?;
        let conditions = resource.conditions().flat_map(Condition::expressions);
        for expression in conditions.chain(&resource.lifecycle.replace_triggered_by) {
            let _ = catch(evaluator.evaluate(expression))?;
        }

        let mut values = evaluator.into_operands();
        for owner in self.tree.owners(node).filter(|it| it.key.is_some()) {
            values.push(self.each_value(&owner)?);
        }

        let mut origins = self
            .trace
            .as_ref()
            .and_then(|trace| trace.nodes(&values))
            .unwrap_or_default();
        origins.retain(|origin| *origin != node);
        Ok(origins)
    }
}

impl<'a> Search<'a> {
    pub(super) fn new(evaluation: &'a Evaluation, origins: &[usize]) -> Self {
        let tree = &evaluation.tree;
        Self {
            evaluation,
            read_nodes: origins.iter().copied().collect(),
            read_instances: origins
                .iter()
                .flat_map(|node| tree.ancestors(tree.nodes[*node].instance))
                .collect(),
            undecided: BTreeSet::new(),
        }
    }

    /// Returns the instances of the module that a reached block is in.
    pub(super) fn modules(&mut self, from: usize, reached: Reached) -> Vec<usize> {
        let tree = &self.evaluation.tree;
        let called = &self.evaluation.configuration().modules[reached.block.module];
        let Some((parent, call)) = called.caller.filter(|_| called.path.len() > reached.depth)
        else {
            return Vec::from_iter(
                tree.ancestors(from)
                    .find(|it| tree.instances[*it].path.len() == reached.depth),
            );
        };

        let mut outer = reached;
        outer.block.module = parent;
        let callers = self.modules(from, outer).into_iter();
        callers
            .flat_map(|caller| self.instances(caller, Item::CallKeys(call), reached.is_whole))
            .collect()
    }

    /// Returns the instances of a block that are read, or all if none is.
    fn instances(&mut self, instance: usize, keys: Item, is_whole: bool) -> Vec<usize> {
        self.note_if_undecided(instance, keys);
        let all = self
            .evaluation
            .tree
            .decided(instance, keys)
            .unwrap_or_default();
        let read = match keys {
            Item::CallKeys(_) => &self.read_instances,
            _ => &self.read_nodes,
        };

        let read = Vec::from_iter(read.range(all.clone()).copied());
        if is_whole || read.is_empty() {
            all.collect()
        } else {
            read
        }
    }

    fn note_if_undecided(&mut self, instance: usize, keys: Item) {
        if let Some(Expansion::Undecided(index)) =
            self.evaluation.tree.expansions.get(&(instance, keys))
        {
            self.undecided.insert(*index);
        }
    }
}
