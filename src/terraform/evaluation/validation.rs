//! Checks a folder as `tofu validate` does: for any values of its variables.
//!
//! Each block has one instance, whose key is unknown. Variables, resources and the outputs of
//! modules are unknown too, so only the locals carry values from one expression to another.

use super::Evaluation;
use super::frame::{Frame, Owner};
use crate::error::{Errors, Result};
use crate::expression::{Evaluator, evaluate};
use crate::module::names::Item;
use crate::module::resource::{Category, Repeat};
use crate::types;
use crate::value::{Marks, Value};
use pravo_model::Type;
use std::sync::Arc;

impl Evaluation {
    pub(super) fn is_validating(&self) -> bool {
        self.configuration().is_validating
    }

    /// Returns a warning for each mistake that has been found, and that `tofu validate` lets pass.
    pub fn doubts(&self) -> Vec<pravo_model::Diagnostic> {
        self.doubts.borrow().clone()
    }

    /// Turns such a mistake into a warning, unless this is a plan.
    pub(super) fn doubt(&self, error: crate::error::Error) -> Result<()> {
        if !self.is_validating() {
            return Err(error);
        }

        let warning = error.into_warning();
        let mut doubts = self.doubts.borrow_mut();
        if !doubts.contains(&warning) {
            doubts.push(warning);
        }
        Ok(())
    }

    /// Returns `count.index`, `each.key` or `each.value`, if the owner has it.
    pub(super) fn any_key(&self, owner: &Owner, root: &str, name: &str) -> Option<Value> {
        let own = match owner.item {
            Item::Provider(_) => Some("each"),
            item => self.repeat(owner.instance, item).variable(),
        };
        let kind = match (own.filter(|it| *it == root)?, name) {
            ("count", "index") => Type::Number,
            ("each", "key") => Type::String,
            ("each", "value") => Type::Dynamic,
            _ => return None,
        };
        Some(Value::unknown(kind))
    }

    /// Returns what a reference to a variable, a resource or a call gives.
    pub(super) fn any_value(&self, instance: usize, item: Item) -> Option<Value> {
        match item {
            Item::Variable(index) => Some(self.text_of(instance).variables[index].unknown()),
            Item::Resource(index) => Some(self.any_resource(instance, index)),
            Item::Call(index) => Some(self.any_call(instance, index)),
            _ => None,
        }
    }

    fn any_resource(&self, instance: usize, index: usize) -> Value {
        let resource = &self.text_of(instance).resources[index];
        let linked = &self.program.resources[self.tree.instances[instance].module][index];
        let value = if resource.repeat.has_keys() {
            Value::unknown(Type::Dynamic)
        } else {
            Value::unknown(Arc::clone(&linked.schema.kind))
        };

        match resource.category {
            Category::Ephemeral => value.marked(Marks::EPHEMERAL),
            Category::Managed | Category::Data | Category::RemoteState => value,
        }
    }

    fn any_call(&self, instance: usize, index: usize) -> Value {
        let configuration = self.configuration();
        let child = configuration.modules[self.tree.instances[instance].module].children[index];
        let outputs = configuration.text(child).outputs.iter();
        let outputs = outputs.map(|it| (it.name.clone(), Type::Dynamic));

        let object = Type::Object(outputs.collect(), Default::default());
        Value::unknown(match self.text_of(instance).calls[index].repeat {
            Repeat::Once | Repeat::Enabled(_) => object,
            Repeat::Count(_) => types::list(object),
            Repeat::ForEach(_) => types::map(object),
        })
    }

    /// Evaluates all items, and adds their errors.
    pub(super) fn validate_items(&self, errors: &mut Errors) {
        for (instance, item) in self.all_items() {
            match item {
                Item::Variable(_) | Item::Local(_) | Item::Output(_) | Item::Import(_) => {
                    errors.keep(self.item(instance, item));
                }
                Item::Check(index) => {
                    let frame = Frame::of_item(self, instance, item);
                    for assertion in &self.text_of(instance).checks[index] {
                        errors.keep(assertion.validate(&frame));
                    }
                }
                _ => {}
            }
        }

        for node in 0..self.tree.nodes.len() {
            let name = || self.name_of(node).to_string();
            errors.keep(self.validate_node(node).map_err(|error| error.inside(name)));
        }
    }

    fn validate_node(&self, node: usize) -> Result<()> {
        let resource = self.resource_of(node);
        let frame = Frame::of_node(self, node);
        for condition in resource.conditions() {
            condition.validate(&frame)?;
        }
        for expression in resource.provisioners.iter().flat_map(|it| it.expressions()) {
            evaluate(expression, &frame)?;
        }
        self.decode_node(node, &mut Evaluator::new(Some(&frame)))
            .map(drop)
    }
}
