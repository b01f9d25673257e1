//! Lists the instances of a block, and names the group that can stand for them.

use crate::evaluation::Evaluation;
use crate::evaluation::tree::Expansion;
use crate::module::names::Item;
use crate::module::resource::Category;
use crate::program::graph::{Need, Reached, Symbol};
use pravo_model::{Address, Step};
use std::ops::Range;
use std::sync::Arc;

/// The maximum number of instances for which a `depends_on` makes one edge each.
const MAX_AWAITED: usize = 3;

/// The same for a reference whose value is not used. Most modules have some, and a group raises the
/// format of the state, so a block with one instance for each zone has to stay below this.
const MAX_UNREAD: usize = 8;

/// The instances of a block or a call that lie in one instance of a module, at any depth.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(super) struct Part {
    pub(super) scope: usize,
    pub(super) block: Symbol,
    /// The only one that is meant, if not all are.
    pub(super) node: Option<usize>,
}

/// The content of a [`Part`]. For a call it has only the nodes with records.
#[derive(Default)]
pub(super) struct Members {
    pub(super) nodes: Vec<usize>,
    pub(super) undecided: Vec<usize>,
    /// True if the block has no instances in some instance of its module.
    pub(super) has_gaps: bool,
    /// True if the objects of nodes have decided which instances there are.
    pub(super) has_computed_keys: bool,
    /// True if the address of the part covers a node that must not be in a group.
    has_outsider: bool,
    group: Option<Address>,
}

impl Members {
    /// Returns the group that takes the place of edges to all nodes, if they are many.
    pub(super) fn group(&self, need: Need) -> Option<&Address> {
        let group = self.group.as_ref();
        group.filter(|_| need == Need::Changes || self.nodes.len() > MAX_UNREAD)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.nodes.is_empty() && self.undecided.is_empty()
    }
}

impl Evaluation {
    /// Returns the part that an item in the instance of a module reaches.
    pub(super) fn part(&self, from: usize, reached: &Reached) -> Part {
        let mut around = self.tree.ancestors(from);
        let scope = around.find(|it| self.tree.instances[*it].path.len() <= reached.depth);
        Part {
            scope: scope.expect("the root is around every instance"),
            block: reached.block,
            node: None,
        }
    }

    /// Returns the keys of the first call on the way from the scope of a part to its block.
    pub(super) fn next_call(&self, part: Part) -> Option<Item> {
        let module = self.tree.instances[part.scope].module;
        let mut calls = part.block.calls_around(self.configuration());
        match calls.find(|call| call.module == module)?.item {
            Item::Call(index) => Some(Item::CallKeys(index)),
            _ => None,
        }
    }

    pub(super) fn members(&self, part: Part) -> Arc<Members> {
        self.found.members.get(part, || {
            let mut members = Members::default();
            self.add_members(part, &mut members);

            // A caller in CUE takes the edges of its modules one by one.
            let may_group = !members.has_outsider && !self.configuration().is_called();
            if may_group && members.nodes.len() > MAX_AWAITED {
                members.group = Some(self.group_of(part));
            }
            Arc::new(members)
        })
    }

    fn add_members(&self, part: Part, members: &mut Members) {
        if let Some(node) = part.node {
            return members.nodes.push(node);
        }
        if let Some(keys) = self.next_call(part) {
            for scope in self.enter(part.scope, keys, members) {
                self.add_members(Part { scope, ..part }, members);
            }
            return;
        }

        match part.block.item {
            Item::Resource(index) => {
                let resource = &self.text_of(part.scope).resources[index];
                let nodes = self.enter(part.scope, Item::ResourceKeys(index), members);
                members.has_outsider |= !resource.category.has_record() || resource.check.is_some();
                members.has_gaps |= nodes.is_empty();
                members.nodes.extend(nodes);
            }
            Item::Call(index) => {
                for scope in self.enter(part.scope, Item::CallKeys(index), members) {
                    self.add_module_members(scope, members);
                }
            }
            keys @ Item::CallKeys(_) => drop(self.enter(part.scope, keys, members)),
            _ => {}
        }
    }

    fn add_module_members(&self, scope: usize, members: &mut Members) {
        let text = self.text_of(scope);
        let recorded =
            (0..text.resources.len()).filter(|it| text.resources[*it].category.has_record());

        for item in recorded
            .map(Item::Resource)
            .chain((0..text.calls.len()).map(Item::Call))
        {
            let block = self.symbol(scope, item);
            self.add_members(
                Part {
                    scope,
                    block,
                    node: None,
                },
                members,
            );
        }
    }

    /// Returns the instances of a resource or a call, and notes how they were decided.
    fn enter(&self, instance: usize, keys: Item, members: &mut Members) -> Range<usize> {
        match self.tree.expansions.get(&(instance, keys)) {
            Some(Expansion::Decided(range)) => {
                members.has_computed_keys |=
                    !range.is_empty() && self.has_computed_keys(instance, keys);
                return range.clone();
            }
            Some(Expansion::Undecided(index)) => members.undecided.push(*index),
            None => {}
        }
        0..0
    }

    /// Returns true in a trace if the keys of a block come from the objects of nodes. The trace
    /// takes such keys for constants.
    pub(super) fn has_computed_keys(&self, instance: usize, keys: Item) -> bool {
        self.repeat(instance, keys).expression().is_some()
            && !self
                .item(instance, keys)
                .is_ok_and(|it| it.entries().is_some() || !it.has_unknown())
    }

    /// Returns the address of the group of all instances in a part.
    pub(super) fn group_of(&self, part: Part) -> Address {
        let configuration = self.configuration();
        let field = |name: &str| Some(Step::Field(name.to_owned()));
        let known = &self.tree.instances[part.scope].path;

        let mut way = vec![part.block];
        way.extend(part.block.calls_around(configuration));

        let mut path = Vec::new();
        for (depth, block) in way.into_iter().rev().enumerate() {
            let text = configuration.text(block.module);
            match block.item {
                Item::Call(index) => {
                    let call = &text.calls[index];
                    path.extend([field("module"), field(&call.name)]);
                    if call.repeat.has_keys() && block != part.block {
                        path.push(known.get(depth).and_then(|(_, key)| key.clone()));
                    }
                }
                Item::Resource(index) => {
                    let resource = &text.resources[index];
                    if resource.category == Category::Data {
                        path.push(field("data"));
                    }
                    path.extend([field(&resource.kind), field(&resource.name)]);
                }
                _ => {}
            }
        }
        Address::group(path)
    }
}
