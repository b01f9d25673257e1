//! Follows the references of an item through the instances of modules, to the blocks behind them.
//!
//! A reference whose key names one instance of a call is followed into that instance. Any other
//! takes all instances at once, by the edges between blocks. A block without instances is replaced
//! by its own targets, which still order its dependents.

use super::members::Part;
use super::sorted;
use crate::evaluation::Evaluation;
use crate::evaluation::frame::{Frame, plain_key};
use crate::expression::evaluate;
use crate::expression::references::Key;
use crate::module::names::Item;
use crate::module::statement::instance_key;
use crate::program::graph::{Need, Reached, Symbol, Use};
use crate::value::Value;
use rustc_hash::FxHashSet;
use std::sync::Arc;

/// Some instances of a block, and the reason why they are needed.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(super) struct Target {
    pub(super) part: Part,
    pub(super) need: Need,
}

pub(super) type Targets = Arc<[Target]>;

impl Evaluation {
    pub(super) fn targets_of_node(&self, node: usize) -> Targets {
        let instance = self.tree.nodes[node].instance;
        let item = Item::Resource(self.tree.nodes[node].resource);

        let uses = self.program.graph.uses(self.symbol(instance, item));
        if uses.iter().all(|it| it.key.is_none()) {
            return self.targets_of(instance, item);
        }
        self.follow_uses(instance, item, &Frame::of_node(self, node))
            .into()
    }

    /// Returns the targets of an item in the instance of a module.
    pub(super) fn targets_of(&self, instance: usize, item: Item) -> Targets {
        self.found.of_items.get((instance, item), || {
            let (Item::Given(_), Some(caller)) = (item, &self.tree.instances[instance].caller)
            else {
                let frame = Frame::of_item(self, instance, item);
                return self.follow_uses(instance, item, &frame).into();
            };

            let mut targets = self.follow_uses(instance, item, &Frame::new(self, caller.clone()));
            self.narrow_argument(instance, item, &mut targets);
            targets.into()
        })
    }

    /// Returns the targets of all uses of an item. Their keys are evaluated in `frame`.
    fn follow_uses(&self, instance: usize, item: Item, frame: &Frame<'_>) -> Vec<Target> {
        let configuration = self.configuration();
        let graph = &self.program.graph;
        let symbol = self.symbol(instance, item);

        let mut targets = Vec::new();
        for used in graph.uses(symbol) {
            // A read is deferred by a change of any instance, as in OpenTofu.
            let takes_all = used.need == Need::Changes && symbol.awaits_changes(configuration);
            if takes_all || self.follow(instance, used, frame, &mut targets).is_none() {
                let reach = graph.reached_by(configuration, [used].into_iter());
                targets.extend(self.reached_from(instance, &reach));
            }
        }
        sorted(targets)
    }

    /// Adds the targets of one use. Returns `None` if it may mean any instance of a call.
    fn follow(
        &self,
        from: usize,
        used: &Use,
        frame: &Frame<'_>,
        targets: &mut Vec<Target>,
    ) -> Option<()> {
        let Symbol { module, item } = used.symbol;
        let around = |module| self.enclosing(from, module);

        match item {
            Item::Call(_) if used.need == Need::Changes => return None,
            Item::Call(call) => {
                let inner = self.selected(around(module)?, call, used, frame)?;
                extend(
                    targets,
                    &self.targets_of_module(inner, used.symbol),
                    used.need,
                );
            }
            Item::Output(_) => {
                let (parent, call) = self.configuration().modules[module].caller?;
                let inner = self.selected(around(parent)?, call, used, frame)?;
                self.add_item(inner, item, used.need, targets);
            }
            _ => self.add_item(around(module)?, item, used.need, targets),
        }
        Some(())
    }

    /// Returns the instance of a module that another instance is, or lies in.
    fn enclosing(&self, inner: usize, module: usize) -> Option<usize> {
        self.tree
            .ancestors(inner)
            .find(|it| self.tree.instances[*it].module == module)
    }

    /// Returns the one instance of a call that a reference can mean.
    fn selected(&self, caller: usize, call: usize, used: &Use, frame: &Frame<'_>) -> Option<usize> {
        let keys = Item::CallKeys(call);
        let all = self.tree.decided(caller, keys)?;
        if all.len() == 1 {
            return Some(all.start);
        }

        // Like OpenTofu, this ignores a key in `depends_on`.
        if used.need == Need::Changes || frame.instance() != caller {
            return None;
        }
        let key = Key::Value(evaluate(used.key.as_ref()?, frame).ok()?);
        let key = plain_key(&key, self.repeat(caller, keys)).ok()??;
        self.tree.find(keys, all, &instance_key(&key).ok()?)
    }

    /// Returns the targets of a whole instance of a call.
    fn targets_of_module(&self, instance: usize, call: Symbol) -> Targets {
        self.found.of_modules.get(instance, || {
            let mut targets = Vec::new();
            for Use { symbol, need, .. } in self.program.graph.uses(call) {
                // A call uses its own items, and the keys of the calls that lead to it.
                if let Some(scope) = self.enclosing(instance, symbol.module) {
                    self.add_item(scope, symbol.item, *need, &mut targets);
                }
            }
            sorted(targets).into()
        })
    }

    /// Adds an item if it is a block, and the targets that lie behind it.
    fn add_item(&self, scope: usize, item: Item, need: Need, targets: &mut Vec<Target>) {
        let block = self.symbol(scope, item);
        let part = Part {
            scope,
            block,
            node: None,
        };
        let widely = || self.reached_from(scope, self.program.graph.reach(block));

        match item {
            Item::Resource(index) => {
                let nodes = self.tree.decided(scope, Item::ResourceKeys(index));
                if nodes.as_ref().is_none_or(|it| !it.is_empty()) {
                    targets.push(Target { part, need });
                }

                // The readers of a node without a record take over its edges.
                if !self.text_of(scope).resources[index].category.has_record() {
                    return extend(targets, &widely(), need.max(Need::Whole));
                }
                if nodes.is_some_and(|it| !it.is_empty()) {
                    return;
                }
            }
            Item::Call(index) => {
                let Some(all) = self
                    .tree
                    .decided(scope, Item::CallKeys(index))
                    .filter(|it| it.len() == 1)
                else {
                    return extend(targets, &widely(), need);
                };
                return extend(targets, &self.targets_of_module(all.start, block), need);
            }
            Item::Provider(_) => return extend(targets, &widely(), need),
            Item::CallKeys(_) if self.tree.decided(scope, item).is_none() => {
                targets.push(Target { part, need });
            }
            Item::Given(_)
                if self.configuration().is_called() && scope == crate::configuration::ROOT =>
            {
                targets.push(Target { part, need });
            }
            _ => {}
        }
        extend(targets, &self.targets_of(scope, item), need);
    }

    /// Returns the targets for all instances of some blocks, as seen from one module instance.
    pub(super) fn reached_from(&self, instance: usize, reach: &[Reached]) -> Vec<Target> {
        let mut targets = Vec::new();
        let mut calls = FxHashSet::default();

        for reached in reach {
            let part = self.part(instance, reached);
            let need = reached.need;
            match part.block.item {
                Item::Given(_) => targets.push(Target { part, need }),
                Item::Call(_) => {
                    if need == Need::Changes && self.members(part).group(need).is_some() {
                        calls.insert(part);
                        targets.push(Target { part, need });
                    }
                }
                _ => {
                    let members = self.members(part);
                    if !members.is_empty() {
                        targets.push(Target { part, need });
                    }
                    if members.has_gaps {
                        extend(&mut targets, &self.targets_of_empty(part), need);
                    }
                }
            }
        }

        // The group of a call stands for the records in it.
        let configuration = self.configuration();
        targets.retain(|Target { part, need }| {
            let mut around = part.block.calls_around(configuration);
            *need != Need::Changes
                || part
                    .block
                    .category(configuration)
                    .is_some_and(|it| !it.has_record())
                || !around.any(|block| calls.contains(&Part { block, ..*part }))
        });
        sorted(targets)
    }

    fn targets_of_empty(&self, part: Part) -> Targets {
        self.found.of_empty.get(part, || {
            self.reached_from(part.scope, self.program.graph.reach(part.block))
                .into()
        })
    }

    /// Narrows the targets of an argument such as `local.ids[each.key]` to the one instance that
    /// its value comes from. A known value does not show its origin, and narrows nothing.
    fn narrow_argument(&self, instance: usize, argument: Item, targets: &mut [Target]) {
        let Some(trace) = self.trace.as_ref().filter(|_| !targets.is_empty()) else {
            return;
        };
        let value = self.item(instance, argument).ok().filter(has_only_unknowns);
        let Some(nodes) = value.and_then(|value| trace.nodes(&[value])) else {
            return;
        };

        let origins = self.origins_in(nodes);
        for target in targets {
            while let [only] = self.narrowed(*target, &origins)[..] {
                *target = only;
            }
        }
    }
}

/// Adds targets that are reached for a reason.
fn extend(targets: &mut Vec<Target>, further: &[Target], need: Need) {
    targets.extend(further.iter().map(|it| Target {
        need: need.max(it.need),
        ..*it
    }));
}

fn has_only_unknowns(value: &Value) -> bool {
    value.is_unknown()
        || value
            .items()
            .is_some_and(|it| it.iter().all(Value::is_unknown))
}
