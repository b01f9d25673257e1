//! Lists the states of other roots that a folder reads, and the outputs that reach one node.

use super::Evaluation;
use crate::configuration::ROOT;
use crate::host::{RemoteBlock, RemoteState};
use crate::module::names::Item;
use crate::module::resource::Category;
use crate::program::graph::Symbol;
use pravo_model::OutputNames;
use rustc_hash::FxHashMap;

impl Evaluation {
    /// Returns each instance of a `terraform_remote_state`, and each such block that may still get
    /// instances.
    pub fn remote_blocks(&self) -> Vec<RemoteBlock> {
        let nodes = (0..self.tree.nodes.len()).filter(|node| self.is_remote_state(*node));
        let mut found = Vec::from_iter(
            nodes.map(|node| self.remote_block(node, &self.linked_of(node).outputs_read)),
        );

        for (module, called) in self.configuration().modules.iter().enumerate() {
            for (index, resource) in called.text.resources.iter().enumerate() {
                if resource.category == Category::RemoteState
                    && !self.has_all_instances(module, Item::ResourceKeys(index))
                {
                    found.push(RemoteBlock {
                        name: format!("{}{resource}", called.prefix()),
                        state: None,
                        read: self.program.resources[module][index].outputs_read.clone(),
                    });
                }
            }
        }
        found
    }

    /// Returns the remote states that a node reads, each with only the outputs that reach the node.
    pub fn remote_blocks_of_node(&self, node: usize) -> Vec<RemoteBlock> {
        let node = &self.tree.nodes[node];
        self.remote_blocks_of(node.instance, Item::Resource(node.resource))
    }

    /// Like [`Evaluation::remote_blocks_of_node`], for an output of the root.
    pub fn remote_blocks_of_output(&self, name: &str) -> Vec<RemoteBlock> {
        let output = self.configuration().text(ROOT).names.output(name);
        output.map_or_else(Vec::new, |item| self.remote_blocks_of(ROOT, item))
    }

    fn remote_blocks_of(&self, instance: usize, item: Item) -> Vec<RemoteBlock> {
        let reader = self.symbol(instance, item);
        let mut reach = self.program.graph.reach(reader).to_vec();
        reach.retain(|it| it.block.category(self.configuration()) == Some(Category::RemoteState));
        if reach.is_empty() {
            return Vec::new();
        }

        let names = self.outputs_reaching(reader);
        let describe = |node: usize| {
            let place = &self.tree.nodes[node];
            let block = self.symbol(place.instance, Item::Resource(place.resource));
            Some(self.remote_block(node, names.get(&block)?))
        };
        let nodes = self.edges_to_all(instance, &reach).nodes;
        nodes.iter().copied().filter_map(describe).collect()
    }

    /// Returns the outputs that an item reads through no resource, by their blocks.
    fn outputs_reaching(&self, reader: Symbol) -> FxHashMap<Symbol, OutputNames> {
        let mut found = FxHashMap::<_, OutputNames>::default();
        for symbol in self.program.graph.sources(self.configuration(), reader) {
            for (block, names) in self.program.outputs_read.get(&symbol).into_iter().flatten() {
                found.entry(*block).or_default().merge(names);
            }
        }
        found
    }

    fn remote_block(&self, node: usize, read: &OutputNames) -> RemoteBlock {
        let arguments = self.remote_arguments(node).ok();
        RemoteBlock {
            name: self.name_of(node).to_string(),
            state: arguments.and_then(|it| RemoteState::from_arguments(it.entries()?).ok()),
            read: read.clone(),
        }
    }

    pub(super) fn is_remote_state(&self, node: usize) -> bool {
        self.resource_of(node).category == Category::RemoteState
    }

    /// Returns true if the keys of a block are known everywhere, and so are those of its callers.
    fn has_all_instances(&self, module: usize, keys: Item) -> bool {
        let mut instances = self.tree.by_module[module].iter();
        let caller = self.configuration().modules[module].caller;
        instances.all(|instance| self.tree.decided(*instance, keys).is_some())
            && caller
                .is_none_or(|(parent, call)| self.has_all_instances(parent, Item::CallKeys(call)))
    }
}
