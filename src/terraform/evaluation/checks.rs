//! Checks the conditions, also those of parts that no changed node reads.

use super::frame::Frame;
use super::{Edges, Evaluation};
use crate::configuration::ROOT;
use crate::error::{Error, Errors, Result};
use crate::module::condition::Condition;
use crate::module::names::Item;
use crate::module::resource::Category;
use crate::program::graph::{Need, Reached, Symbol};
use pravo_model::Diagnostic;
use pravo_model::terraform::checks::Status;

impl Evaluation {
    /// Checks all conditions that the objects so far decide. Returns the warnings of the `check`
    /// blocks.
    ///
    /// # Errors
    /// Returns the other conditions that are false, and all that can't be evaluated.
    pub fn check(&self) -> Result<Vec<Diagnostic>, Vec<Diagnostic>> {
        let mut errors = Errors::default();
        let mut warnings = Vec::new();

        for (instance, item) in self.checked_items() {
            match item {
                Item::Check(index) => {
                    let frame = Frame::of_item(self, instance, item);
                    let named = |error: Error| error.inside(|| self.describe(instance, item));
                    for assertion in &self.text_of(instance).checks[index] {
                        let violation = errors.keep(assertion.violation(&frame).map_err(named));
                        warnings.extend(violation.flatten().map(|it| named(it).into_warning()));
                    }
                }
                Item::Resource(index) => {
                    let resource = &self.text_of(instance).resources[index];
                    let nodes = self
                        .tree
                        .decided(instance, Item::ResourceKeys(index))
                        .unwrap_or_default();
                    for node in nodes.filter(|it| {
                        resource.category == Category::RemoteState
                            || self.has_object(&self.tree.nodes[*it].address)
                    }) {
                        match self.check_conditions(node, resource.conditions()) {
                            Ok(()) => {}
                            Err(error) if resource.check.is_some() => {
                                warnings.push(error.into_warning())
                            }
                            Err(error) => errors.add(error),
                        }
                    }
                }
                Item::Import(index) => {
                    errors.keep(self.check_import_targets(instance, index));
                }
                // A plan evaluates those that it covers anyway.
                Item::Output(_) if self.is_outermost(instance) && self.impure.is_none() => {}
                _ => drop(errors.keep(self.item(instance, item))),
            }
        }
        errors.check().map(|()| warnings)
    }

    /// Returns true if a condition is still unknown, as one with `timestamp()` is in a plan.
    pub fn has_unknown_conditions(&self) -> bool {
        let mut items = self.checked_items();
        items.any(|(instance, item)| self.is_condition_unknown(instance, item))
    }

    fn is_condition_unknown(&self, instance: usize, item: Item) -> bool {
        let (conditions, nodes) = self.conditions_of(instance, item);
        nodes.into_iter().any(|node| {
            let frame = Frame::of_condition(self, instance, item, node);
            let mut statuses = conditions.iter().map(|it| it.result(&frame).0);
            statuses.any(|it| it == Status::Unknown)
        })
    }

    /// Returns the conditions of an item, and the nodes that they hold for. An item that is no
    /// resource has one `None`.
    pub(super) fn conditions_of(
        &self,
        instance: usize,
        item: Item,
    ) -> (Vec<&Condition>, Vec<Option<usize>>) {
        let text = self.text_of(instance);
        let conditions = match item {
            Item::Variable(index) => &text.variables[index].validations[..],
            Item::Output(index) => &text.outputs[index].preconditions,
            Item::Check(index) => &text.checks[index],
            Item::Resource(index) => {
                let nodes = self
                    .tree
                    .decided(instance, Item::ResourceKeys(index))
                    .unwrap_or_default();
                return (
                    text.resources[index].conditions().collect(),
                    nodes.map(Some).collect(),
                );
            }
            _ => &[],
        };
        (conditions.iter().collect(), vec![None])
    }

    /// Returns true if a node's object has to pass conditions before anything may depend on it.
    pub fn has_postconditions(&self, node: usize) -> bool {
        let resource = self.resource_of(node);
        !resource.postconditions.is_empty() && resource.check.is_none()
    }

    /// Returns the source of each precondition and postcondition of a node.
    pub fn condition_texts(&self, node: usize) -> Vec<String> {
        let conditions = self.resource_of(node).conditions();
        conditions.into_iter().map(Condition::text).collect()
    }

    /// Checks the postconditions of a node against the object that is filled in.
    ///
    /// # Errors
    /// Returns the first that is false.
    pub fn check_postconditions(&self, node: usize) -> Result<(), Diagnostic> {
        Ok(self.check_conditions(node, &self.resource_of(node).postconditions)?)
    }

    pub(super) fn check_conditions<'a>(
        &self,
        node: usize,
        conditions: impl IntoIterator<Item = &'a Condition>,
    ) -> Result<()> {
        if self.is_validating() {
            return Ok(());
        }

        for condition in conditions {
            condition
                .check(&Frame::of_node(self, node))
                .map_err(|error| error.inside(|| self.name_of(node).to_string()))?;
        }
        Ok(())
    }

    /// Returns the dependencies of [`Evaluation::check`], or `None` if it has nothing to do.
    pub(super) fn edges_of_checks(&self) -> Option<Edges> {
        let mut symbols = Vec::from_iter(
            self.checked_items()
                .map(|(instance, item)| self.symbol(instance, item)),
        );
        symbols.dedup();

        let mut blocks = Vec::from_iter(
            symbols
                .iter()
                .copied()
                .filter(|it| matches!(it.item, Item::Resource(_))),
        );
        blocks.extend(
            symbols
                .iter()
                .flat_map(|it| self.program.graph.reach(*it))
                .map(|it| it.block),
        );
        blocks.sort_unstable();
        blocks.dedup();

        let reach = Vec::from_iter(blocks.into_iter().map(|block| Reached {
            block,
            depth: 0,
            need: Need::Whole,
        }));
        (!symbols.is_empty()).then(|| self.edges_to_all(ROOT, &reach))
    }

    /// Evaluates every variable, local and output in the trace. The error of one that reads a node
    /// is put off, because it may go away once that node is known.
    pub(super) fn try_all_cells(&mut self, errors: &mut Errors) {
        let mut doubtful = Vec::new();
        for (instance, item) in self.all_items() {
            if !matches!(item, Item::Variable(_) | Item::Local(_) | Item::Output(_)) {
                continue;
            }

            let reads_nodes = || self.reads_nodes(self.symbol(instance, item));
            let may_be_wrong = self.is_lenient && !matches!(item, Item::Variable(_));
            match self.item(instance, item) {
                Ok(_) if !reads_nodes() && self.is_condition_unknown(instance, item) => {
                    doubtful.push((instance, item));
                }
                Ok(_) => {}
                Err(error) if may_be_wrong || self.may_be_expected(&error) || reads_nodes() => {
                    doubtful.push((instance, item));
                }
                Err(error) => errors.add(error),
            }
        }
        self.doubtful = doubtful.into_iter().collect();
    }

    fn checked_items(&self) -> impl Iterator<Item = (usize, Item)> {
        self.all_items().filter(|&(instance, item)| {
            let text = self.text_of(instance);
            let reads_nodes = || self.reads_nodes(self.symbol(instance, item));
            match item {
                _ if self.is_validating() => false,
                // An apply evaluates only those whose values change.
                Item::Output(index) if self.is_outermost(instance) => {
                    !text.outputs[index].preconditions.is_empty()
                }
                _ if self.doubtful.contains(&(instance, item)) => true,
                Item::Check(_) => true,
                Item::Import(index) => self.check_import_targets(instance, index).is_err(),
                Item::Resource(index) => text.resources[index].conditions().next().is_some(),
                Item::Variable(index) => {
                    !text.variables[index].validations.is_empty() && reads_nodes()
                }
                Item::Output(index) => {
                    !text.outputs[index].preconditions.is_empty() && reads_nodes()
                }
                _ => false,
            }
        })
    }

    /// Returns the items of all instances of modules, each after those that it uses.
    pub(super) fn all_items(&self) -> impl Iterator<Item = (usize, Item)> {
        let symbols = self.program.graph.order.iter();
        symbols.flat_map(|symbol| {
            self.tree.by_module[symbol.module]
                .iter()
                .filter(|instance| self.overridden(**instance).is_none())
                .map(|instance| (*instance, symbol.item))
        })
    }

    fn reads_nodes(&self, symbol: Symbol) -> bool {
        self.program
            .graph
            .reach(symbol)
            .iter()
            .any(|it| match it.block.item {
                Item::Resource(_) => true,
                Item::Given(index) => !self.is_constant_input(index),
                _ => false,
            })
    }
}
