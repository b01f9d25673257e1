//! Turns the references in the text into edges between instances.
//!
//! A node depends on each block that its text reaches, evaluated or not. Three rules keep the edges
//! from growing with the square of the instances:
//!
//! - A key such as `module.net[each.key]` leads into one instance of the call (`edges/targets.rs`).
//! - If a trace shows that the node reads some instances of a block or a call, the edges to the
//!   others are dropped.
//! - Many instances that only order the node become one edge to a group (`edges/members.rs`).

mod members;
mod targets;

use super::Evaluation;
use super::frame::Frame;
use crate::error::{Result, catch};
use crate::expression::Evaluator;
use crate::module::condition::Condition;
use crate::module::names::Item;
use crate::module::resource::Category;
use crate::program::graph::{Need, Reached};
use members::{Members, Part};
use pravo_model::Address;
use rustc_hash::FxHashMap;
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::hash::Hash;
use std::sync::Arc;
use targets::{Target, Targets};

/// The dependencies of a node, a provider or an output.
#[derive(Clone, Debug, Default)]
pub struct Edges {
    /// The nodes that it depends on, sorted. Nodes that read the same share this list.
    pub nodes: Arc<[usize]>,
    /// Those of them that its values may come from, sorted. `None` stands for all.
    pub read: Option<Arc<[usize]>>,
    /// The groups that it comes after, sorted. Only the records of a folder have any.
    pub groups: Vec<Address>,
    /// The undecided blocks that it depends on, by their indexes in [`Evaluation::undecided`],
    /// sorted.
    pub undecided: Vec<usize>,
    /// The inputs of a [`Callable`](crate::Callable) module that it reads.
    pub inputs: BTreeSet<usize>,
}

/// The results that many nodes share. They hold for one tree, with or without a trace.
#[derive(Default)]
pub(super) struct Found {
    members: Memo<Part, Arc<Members>>,
    /// The targets of each item in the instance of a module.
    of_items: Memo<(usize, Item), Targets>,
    /// The targets of all items in the instance of a module together.
    of_modules: Memo<usize, Targets>,
    /// The targets that take the place of a block where it has no instances.
    of_empty: Memo<Part, Targets>,
    /// The edges of the nodes that read the same, as the instances of a block often do.
    edges: Memo<Reads, Edges>,
}

struct Memo<K, V>(RefCell<FxHashMap<K, V>>);

impl<K, V> Default for Memo<K, V> {
    fn default() -> Self {
        Self(RefCell::default())
    }
}

impl<K: Eq + Hash, V: Clone> Memo<K, V> {
    fn get(&self, key: K, compute: impl FnOnce() -> V) -> V {
        if let Some(known) = self.0.borrow().get(&key) {
            return known.clone();
        }

        let value = crate::limits::with_stack(compute);
        self.0.borrow_mut().insert(key, value.clone());
        value
    }
}

/// All that decides the edges of a node.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Reads {
    targets: Targets,
    /// The nodes that its values come from, or `None` if the trace can't tell.
    origins: Option<Vec<usize>>,
    /// True if the objects of nodes decide which instances its block or its modules have.
    has_computed_keys: bool,
    /// The instances of its own block that its provisioners read.
    siblings: Vec<usize>,
    may_group: bool,
}

/// The nodes that some values come from.
#[derive(Default)]
struct Origins {
    nodes: BTreeSet<usize>,
    /// The instances of modules that these nodes are in.
    instances: BTreeSet<usize>,
    /// True if no other node can affect the values.
    is_complete: bool,
}

impl Evaluation {
    /// Returns the edges of a node. A trace must be running.
    pub(super) fn edges_of_node(&self, node: usize) -> Edges {
        let mut owners = self.tree.owners(node);
        let reads = Reads {
            // An error that remains with known values is reported when the node is planned.
            origins: self.origins(node).ok().flatten(),
            has_computed_keys: owners.any(|it| self.has_computed_keys(it.instance, it.item)),
            siblings: self.siblings_in_commands(node),
            targets: self.targets_of_node(node),
            may_group: self.resource_of(node).category.has_record(),
        };

        self.found.edges.get(reads.clone(), || {
            let is_complete = reads.origins.is_some() && !reads.has_computed_keys;
            let mut origins = self.origins_in(reads.origins.unwrap_or_default());
            origins.is_complete = is_complete;
            origins.nodes.extend(reads.siblings);
            self.edges(&reads.targets, &origins, reads.may_group)
        })
    }

    /// Returns the edges of `count`, `for_each` or `enabled`.
    pub(super) fn edges_of_keys(&self, instance: usize, keys: Item) -> Edges {
        self.edges(&self.targets_of(instance, keys), &Origins::default(), true)
    }

    /// Returns the edges to all instances of some blocks, as seen from one module instance.
    pub(super) fn edges_to_all(&self, instance: usize, reach: &[Reached]) -> Edges {
        self.edges(
            &self.reached_from(instance, reach),
            &Origins::default(),
            false,
        )
    }

    /// Returns the groups of resources whose changes defer the read of a data source, sorted.
    pub(super) fn awaited(&self, node: usize) -> Vec<Address> {
        let node = &self.tree.nodes[node];
        let block = self.symbol(node.instance, Item::Resource(node.resource));

        let awaited = self.program.graph.awaited(block).iter();
        sorted(
            awaited
                .map(|it| self.group_of(self.part(node.instance, it)))
                .collect(),
        )
    }

    /// Returns the resources in those groups, or `None` if it is not known yet which there are.
    pub(super) fn awaited_resources(&self, node: usize) -> Option<Vec<usize>> {
        let node = &self.tree.nodes[node];
        let block = self.symbol(node.instance, Item::Resource(node.resource));

        let mut resources = Vec::new();
        for reached in self.program.graph.awaited(block) {
            let members = self.members(self.part(node.instance, reached));
            if !members.undecided.is_empty() {
                return None;
            }
            resources.extend(&members.nodes);
        }
        resources.retain(|it| self.resource_of(*it).category == Category::Managed);
        Some(resources)
    }

    fn edges(&self, targets: &[Target], origins: &Origins, may_group: bool) -> Edges {
        let mut edges = Edges::default();
        let mut nodes = Vec::new();
        let mut read = Vec::from_iter(origins.nodes.iter().copied());

        let mut open = targets.to_vec();
        while let Some(target) = open.pop() {
            if let Item::Given(index) = target.part.block.item {
                edges.inputs.insert(index);
                continue;
            }

            let narrower = self.narrowed(target, origins);
            if !narrower.is_empty() {
                open.extend(narrower);
                continue;
            }

            let members = self.members(target.part);
            edges.undecided.extend(&members.undecided);

            let may_be_read = match target.need {
                Need::Value => !origins.is_complete || members.has_computed_keys,
                Need::Whole => true,
                Need::Changes => false,
            };
            match members.group(target.need).filter(|_| may_group) {
                _ if may_be_read => read.extend(&members.nodes),
                Some(group) => edges.groups.push(group.clone()),
                None => nodes.extend(&members.nodes),
            }
        }

        let read = sorted(read);
        nodes.extend(&read);
        let nodes = sorted(nodes);
        Edges {
            read: (read.len() < nodes.len()).then(|| read.into()),
            nodes: nodes.into(),
            groups: sorted(edges.groups),
            undecided: sorted(edges.undecided),
            inputs: edges.inputs,
        }
    }

    /// Goes one call or block deeper into a target, and returns the instances there that have an
    /// origin. Returns none if the target has to stay as it is.
    fn narrowed(&self, target: Target, origins: &Origins) -> Vec<Target> {
        let Target { part, need } = target;
        if need != Need::Value || part.node.is_some() {
            return Vec::new();
        }

        let decided = |keys| self.tree.decided(part.scope, keys).unwrap_or_default();
        let parts = match (self.next_call(part), part.block.item) {
            (Some(keys), _) => {
                let read = origins.instances.range(decided(keys));
                read.map(|&scope| Part { scope, ..part }).collect()
            }
            (None, Item::Resource(index)) => {
                let read = origins.nodes.range(decided(Item::ResourceKeys(index)));
                read.map(|&node| Part {
                    node: Some(node),
                    ..part
                })
                .collect()
            }
            (None, _) => Vec::new(),
        };
        parts
            .into_iter()
            .map(|part| Target { part, need })
            .collect()
    }

    /// Returns the origins of the values of a node, if the trace can tell.
    fn origins(&self, node: usize) -> Result<Option<Vec<usize>>> {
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

        let Some(mut nodes) = self.trace.as_ref().and_then(|trace| trace.nodes(&values)) else {
            return Ok(None);
        };
        nodes.retain(|origin| *origin != node);
        Ok(Some(nodes))
    }

    /// Returns the other instances of its own block that the provisioners of a node read. The graph
    /// of blocks has no edge for these.
    fn siblings_in_commands(&self, node: usize) -> Vec<usize> {
        let frame = Frame::of_node(self, node);
        let expressions = self
            .resource_of(node)
            .provisioners
            .iter()
            .flat_map(|it| it.expressions());

        let mut read = Vec::new();
        for expression in expressions {
            let mut evaluator = Evaluator::new(Some(&frame));
            let value = evaluator.evaluate(expression);
            let mut values = evaluator.into_operands();
            values.extend(value);
            read.extend(
                self.trace
                    .iter()
                    .filter_map(|it| it.nodes(&values))
                    .flatten(),
            );
        }

        let block = |node: usize| {
            (
                self.tree.nodes[node].instance,
                self.tree.nodes[node].resource,
            )
        };
        read.retain(|other| *other != node && block(*other) == block(node));
        read
    }

    fn origins_in(&self, nodes: Vec<usize>) -> Origins {
        let around = |node: &usize| self.tree.ancestors(self.tree.nodes[*node].instance);
        Origins {
            instances: nodes.iter().flat_map(around).collect(),
            nodes: nodes.into_iter().collect(),
            is_complete: false,
        }
    }
}

fn sorted<T: Ord>(mut all: Vec<T>) -> Vec<T> {
    all.sort_unstable();
    all.dedup();
    all
}
