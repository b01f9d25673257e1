//! The instances of modules, resources and providers, and their names.

use super::frame::Owner;
use super::{Edges, Evaluation};
use crate::module::Module;
use crate::module::names::Item;
use crate::module::resource::Category;
use crate::program::graph::Symbol;
use pravo_model::AttributePath;
use pravo_model::terraform::InstanceName;
use pravo_model::{Address, Mode, Position, Step};
use rustc_hash::FxHashMap;
use std::ops::Range;

#[derive(Default)]
pub(super) struct Tree {
    pub(super) instances: Vec<ModuleInstance>,
    /// The instances of each module.
    pub(super) by_module: Vec<Vec<usize>>,
    /// The instances of resources. Each comes after those that it depends on.
    pub(super) nodes: Vec<NodeInstance>,
    pub(super) by_address: FxHashMap<Address, usize>,
    pub(super) providers: Vec<ProviderInstance>,
    /// The instances of each block, by the instance of its module and the item of its keys.
    pub(super) expansions: FxHashMap<(usize, Item), Expansion>,
    pub(super) undecided: Vec<Undecided>,
}

#[derive(Default)]
pub(super) struct ModuleInstance {
    pub(super) module: usize,
    /// The instance of the call that makes it.
    pub(super) caller: Option<Owner>,
    /// The calls that lead to it, each with its key.
    pub(super) path: Vec<(String, Option<Step>)>,
}

pub(super) struct NodeInstance {
    /// The instance of its module.
    pub(super) instance: usize,
    pub(super) resource: usize,
    pub(super) key: Option<Step>,
    pub(super) address: Address,
}

pub(super) struct ProviderInstance {
    pub(super) block: usize,
    /// The instance of its block, if one is written.
    pub(super) owner: Option<Owner>,
    /// The `provider_key` in the records of its resources.
    pub(super) key: String,
}

pub(super) enum Expansion {
    /// The indexes of its nodes or of its module's instances, in the order of their keys.
    Decided(Range<usize>),
    /// Its index among the undecided blocks.
    Undecided(usize),
}

/// A block whose `count`, `for_each` or `enabled` is not known yet.
#[derive(Clone, Debug)]
pub struct Undecided {
    /// The address of the block, without a key.
    pub address: Address,
    /// The position of that argument.
    pub position: Position,
    /// The nodes whose objects may decide it, sorted.
    pub waits_for: Vec<usize>,
    /// The remote states whose planned outputs may decide it.
    pub awaited_states: Vec<usize>,
    /// The dependencies of that argument.
    pub edges: Edges,
    /// The ephemeral resources that its instances may read.
    pub ephemerals: Vec<usize>,
    /// The instances that its `replace_triggered_by` may name, each with a path into it.
    pub triggers: Vec<(Address, AttributePath)>,
}

impl ModuleInstance {
    pub(super) fn key(&self) -> Option<&Step> {
        self.caller.as_ref()?.key.as_ref()
    }
}

impl NodeInstance {
    pub(super) fn owner(&self) -> Owner {
        Owner {
            instance: self.instance,
            item: Item::ResourceKeys(self.resource),
            key: self.key.clone(),
        }
    }
}

impl Tree {
    /// Returns the instances of a block, if they are known.
    pub(super) fn decided(&self, instance: usize, keys: Item) -> Option<Range<usize>> {
        match self.expansions.get(&(instance, keys))? {
            Expansion::Decided(range) => Some(range.clone()),
            Expansion::Undecided(_) => None,
        }
    }

    /// Returns the key of one instance of a block.
    pub(super) fn key_of(&self, keys: Item, index: usize) -> Option<&Step> {
        match keys {
            Item::CallKeys(_) => self.instances[index].key(),
            _ => self.nodes[index].key.as_ref(),
        }
    }

    /// Returns the instance of a block that has a key.
    pub(super) fn find(&self, keys: Item, range: Range<usize>, key: &Step) -> Option<usize> {
        let found = match keys {
            Item::CallKeys(_) => {
                self.instances[range.clone()].binary_search_by_key(&Some(key), ModuleInstance::key)
            }
            _ => self.nodes[range.clone()].binary_search_by_key(&Some(key), |it| it.key.as_ref()),
        };
        Some(range.start + found.ok()?)
    }

    /// Returns a module instance and its callers, up to the root.
    pub(super) fn ancestors(&self, instance: usize) -> impl Iterator<Item = usize> {
        std::iter::successors(Some(instance), |it| {
            Some(self.instances[*it].caller.as_ref()?.instance)
        })
    }

    /// Returns the instance of a node's block, and those of the calls around it.
    pub(super) fn owners(&self, node: usize) -> impl Iterator<Item = Owner> {
        std::iter::successors(Some(self.nodes[node].owner()), |it| {
            self.instances[it.instance].caller.clone()
        })
    }
}

impl Evaluation {
    pub(super) fn text_of(&self, instance: usize) -> &Module {
        self.configuration()
            .text(self.tree.instances[instance].module)
    }

    pub(super) fn symbol(&self, instance: usize, item: Item) -> Symbol {
        Symbol::new(self.tree.instances[instance].module, item)
    }

    /// Returns each instance of a module, as the calls that lead to it.
    pub fn module_instances(&self) -> impl Iterator<Item = Vec<(String, Option<Step>)>> {
        self.tree.instances.iter().map(|it| it.path.to_vec())
    }

    pub(super) fn name_of(&self, node: usize) -> InstanceName {
        let node = &self.tree.nodes[node];
        self.resource_name(node.instance, node.resource, node.key.clone())
    }

    /// Returns the address of a resource's instance, or without a key that of its block.
    pub(super) fn address_of(
        &self,
        instance: usize,
        resource: usize,
        key: Option<Step>,
    ) -> Address {
        let mut name = self.resource_name(instance, resource, key);
        if self.text_of(instance).resources[resource].category != Category::Ephemeral {
            return name.record_address();
        }

        name.kind
            .clone_from(&self.text_of(instance).resources[resource].kind);
        let mut steps = name.record_address().steps();
        steps.insert(
            steps.len() - 2 - usize::from(name.key.is_some()),
            Step::Field("ephemeral".to_owned()),
        );
        Address::from_steps(&steps)
    }

    fn resource_name(&self, instance: usize, resource: usize, key: Option<Step>) -> InstanceName {
        let resource = &self.text_of(instance).resources[resource];
        let (mode, kind) = match resource.category {
            Category::Managed => (Mode::Managed, resource.kind.clone()),
            Category::Data | Category::RemoteState => (Mode::Data, resource.kind.clone()),
            Category::Ephemeral => (Mode::Managed, format!("ephemeral.{}", resource.kind)),
        };
        InstanceName {
            mode,
            key,
            ..self.name_in(instance, &kind, &resource.name)
        }
    }

    /// Returns the full name of something like `local.a` or `module.b` in the instance of a module.
    pub(super) fn name_in(&self, instance: usize, kind: &str, name: &str) -> InstanceName {
        InstanceName {
            modules: self.tree.instances[instance].path.clone(),
            mode: Mode::Managed,
            kind: kind.to_owned(),
            name: name.to_owned(),
            key: None,
        }
    }

    /// Returns the full name of an item, for a message.
    pub(super) fn describe(&self, instance: usize, item: Item) -> String {
        let own = self.text_of(instance).names.describe(item);
        match own.split_once('.') {
            Some((kind, name)) => self.name_in(instance, kind, name).to_string(),
            None => own.to_owned(),
        }
    }
}
