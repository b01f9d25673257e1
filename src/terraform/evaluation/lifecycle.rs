//! Evaluates the `lifecycle` block of an instance.

use super::Evaluation;
use super::frame::{Frame, plain_key};
use crate::convert::require;
use crate::error::Result;
use crate::expression::evaluate;
use crate::expression::references::{Key, Reference, Step as WrittenStep};
use crate::module::names::{Item, Target};
use crate::module::resource::{Category, attribute_path};
use crate::module::statement::instance_key;
use crate::syntax::Expression;
use pravo_model::command::ActionTrigger;
use pravo_model::{Address, AttributePath, PathStep, Type};

/// The `lifecycle` of one instance.
pub struct Lifecycle {
    /// The value of `prevent_destroy`.
    pub prevent_destroy: bool,
    /// True for `destroy = false`.
    pub forgets: bool,
    /// The value of `create_before_destroy`.
    pub create_before_destroy: bool,
    /// The paths in `ignore_changes`. The empty path stands for `all`.
    pub ignored: Vec<AttributePath>,
    /// The instances in `replace_triggered_by`, each with a path into it that may be empty.
    pub triggers: Vec<(Address, AttributePath)>,
    /// The `action_trigger` blocks whose conditions are not known to be false.
    pub action_triggers: Vec<ActionTrigger>,
}

impl Evaluation {
    /// Returns true if `ignore_changes` keeps the recorded value of an argument. A result of the
    /// provider is none, even with `all`.
    pub fn ignores(&self, node: usize, path: &AttributePath) -> bool {
        let linked = self.linked_of(node);
        let attribute = match path.0.first() {
            Some(PathStep::Attribute(name)) => linked.schema.block.attribute(name),
            _ => None,
        };
        !attribute.is_some_and(|it| it.is_only_computed())
            && linked.ignored.iter().any(|it| path.0.starts_with(&it.0))
    }

    pub(super) fn lifecycle(&self, node: usize) -> Result<Lifecycle> {
        let written = &self.resource_of(node).lifecycle;

        let mut triggers = Vec::new();
        if !self.is_validating() {
            for entry in &written.replace_triggered_by {
                let named = self.triggers(node, entry);
                triggers.extend(named.map_err(|error| error.at(entry.span()))?);
            }
        }

        let mut action_triggers = Vec::new();
        for trigger in &written.action_triggers {
            let condition = trigger.condition.as_ref().map(|it| self.flag(node, it));
            if condition.transpose()? != Some(Some(false)) {
                action_triggers.push(ActionTrigger {
                    on_create: trigger.on_create,
                    on_update: trigger.on_update,
                    position: trigger.span.start(),
                });
            }
        }

        Ok(Lifecycle {
            prevent_destroy: self.is_protected(node)?,
            forgets: written.forgets,
            create_before_destroy: written.create_before_destroy,
            ignored: self.linked_of(node).ignored.clone(),
            triggers,
            action_triggers,
        })
    }

    /// Evaluates `prevent_destroy`. While the variables may be unknown, an unknown value protects.
    fn is_protected(&self, node: usize) -> Result<bool> {
        let Some(flag) = &self.resource_of(node).lifecycle.prevent_destroy else {
            return Ok(false);
        };
        let configuration = self.configuration();
        match self.flag(node, flag)? {
            Some(is_protected) => Ok(is_protected),
            None if self.is_validating() || configuration.require_values().is_err() => Ok(true),
            None => Err(flag
                .span()
                .invalid("prevent_destroy has to be known before a plan")),
        }
    }

    /// Evaluates a bool for a node, if it is known.
    fn flag(&self, node: usize, flag: &Expression) -> Result<Option<bool>> {
        let value = evaluate(flag, &Frame::of_node(self, node))?;
        let value = require(&value, &Type::Bool).map_err(|error| error.at(flag.span()))?;
        Ok(value.as_bool())
    }

    /// Returns what `replace_triggered_by` may name in a block whose instances are not known yet.
    /// Its keys can't be evaluated, so each stands for all instances, or for a whole attribute.
    pub(super) fn possible_triggers(
        &self,
        instance: usize,
        resource: usize,
    ) -> Vec<(Address, AttributePath)> {
        let text = self.text_of(instance);
        let named_by = |entry: &Expression| {
            let reference = Reference::of(&entry.expr)?;
            let names = Vec::from_iter(reference.steps.iter().map(|step| match step {
                WrittenStep::Name(name) => Some(Key::Name(name)),
                WrittenStep::Index(_) => None,
            }));
            let leading =
                |start: usize| Vec::from_iter(names.iter().skip(start).map_while(|it| it.clone()));

            let found = text.names.find(reference.root, &leading(0)).ok()?;
            let (Target::Item(Item::Resource(index)), taken) = found else {
                return None;
            };
            let has_key = text.resources[index].repeat.has_keys();
            let path = attribute_path(&leading(taken + usize::from(has_key)))?;

            let nodes = self.tree.decided(instance, Item::ResourceKeys(index))?;
            let nodes = self.tree.nodes[nodes].iter();
            Some(nodes.map(move |it| (it.address.clone(), path.clone())))
        };

        let entries = &text.resources[resource].lifecycle.replace_triggered_by;
        entries.iter().filter_map(named_by).flatten().collect()
    }

    /// Returns the instances that an entry of `replace_triggered_by` names.
    fn triggers(&self, node: usize, entry: &Expression) -> Result<Vec<(Address, AttributePath)>> {
        let instance = self.tree.nodes[node].instance;
        let wrong = || {
            entry
                .span()
                .invalid("want a managed resource, an instance of it, or an attribute")
        };
        let reference = Reference::of(&entry.expr).ok_or_else(wrong)?;

        let mut keys = Vec::new();
        for step in &reference.steps {
            keys.push(match step {
                WrittenStep::Name(name) => Key::Name(name),
                WrittenStep::Index(key) => {
                    Key::Value(evaluate(&entry.part(key), &Frame::of_node(self, node))?)
                }
            });
        }
        let text = self.text_of(instance);
        let (index, mut rest) = match text.names.find(reference.root, &keys)? {
            (Target::Item(Item::Resource(index)), taken)
                if text.resources[index].category == Category::Managed =>
            {
                (index, &keys[taken..])
            }
            _ => return Err(wrong()),
        };

        // The block has no instances yet, and the node already depends on it.
        let Some(mut nodes) = self.tree.decided(instance, Item::ResourceKeys(index)) else {
            return Ok(Vec::new());
        };
        let repeat = &text.resources[index].repeat;
        if repeat.has_keys()
            && let Some(key) = rest.split_off_first()
        {
            let key = instance_key(&plain_key(key, repeat)?.ok_or_else(wrong)?)?;
            let only = self
                .tree
                .find(Item::ResourceKeys(index), nodes, &key)
                .ok_or_else(|| entry.span().invalid("there is no such instance"))?;
            nodes = only..only + 1;
        }

        let path = attribute_path(rest).ok_or_else(wrong)?;
        Ok(self.tree.nodes[nodes]
            .iter()
            .map(|it| (it.address.clone(), path.clone()))
            .collect())
    }
}
