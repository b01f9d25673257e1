//! Computes the value of each kind of item.

use super::Evaluation;
use super::cells::Cell;
use super::frame::Frame;
use crate::configuration::ROOT;
use crate::error::Result;
use crate::expression::evaluate;
use crate::module::Output;
use crate::module::names::Item;
use crate::module::resource::{Category, Repeat};
use crate::syntax::Expression;
use crate::value::{Marks, Origin, Value};
use pravo_model::{Step, Type};
use std::sync::Arc;

impl Evaluation {
    /// Returns the value of an item in the instance of a module. No `try` of a reader catches its
    /// error.
    pub(super) fn item(&self, instance: usize, item: Item) -> Result<Value> {
        self.cells.get(Cell::Item(instance, item), || {
            self.compute(instance, item)
                .map_err(|error| error.inside(|| self.describe(instance, item)).fatal())
        })
    }

    fn compute(&self, instance: usize, item: Item) -> Result<Value> {
        if let Some(value) = self.value_in_apply(instance, item) {
            return Ok(value);
        }

        let text = self.text_of(instance);
        let frame = Frame::of_item(self, instance, item);

        match item {
            Item::Given(index) if instance == ROOT && self.configuration().is_called() => {
                Ok(self.input(index))
            }
            Item::Given(index) if instance == ROOT && self.is_validating() => {
                Ok(text.variables[index].unknown())
            }
            Item::Given(index) => self.given(instance, index),
            Item::Variable(index) => {
                if let Err(error) = self.check_variable(instance, index) {
                    return Err(self.wrong_input_of(instance, index).unwrap_or(error));
                }
                self.item(instance, Item::Given(index))
            }
            Item::Local(index) => evaluate(&text.locals[index], &frame),
            Item::Output(index) => {
                if let Some(outputs) = self.overridden(instance) {
                    let output = &text.outputs[index];
                    let marks = Marks {
                        sensitive: output.is_sensitive,
                        ..Marks::default()
                    };
                    return Ok(super::judge::entry(outputs, &output.name).marked(marks));
                }
                self.output_value(&text.outputs[index], &frame, self.is_outermost(instance))
            }
            Item::ResourceKeys(_) | Item::CallKeys(_) => {
                keys(self.repeat(instance, item).expression(), &frame)
            }
            Item::Provider(index) => keys(text.providers[index].for_each.as_ref(), &frame),
            Item::Resource(index) => self.all_instances(instance, Item::ResourceKeys(index)),
            Item::Call(index) => self.all_instances(instance, Item::CallKeys(index)),
            Item::Import(index) => super::imports::ids(
                &text.imports[index],
                &self.tree.instances[instance].path,
                &frame,
            ),
            Item::Check(_) => unreachable!("no reference can name a check"),
        }
    }

    fn check_variable(&self, instance: usize, index: usize) -> Result<()> {
        let frame = Frame::of_item(self, instance, Item::Variable(index));
        for validation in &self.text_of(instance).variables[index].validations {
            validation.check(&frame)?;
        }
        Ok(())
    }

    /// Returns the error of another variable that the rules of this one read. It is the cause.
    fn wrong_input_of(&self, instance: usize, index: usize) -> Option<crate::error::Error> {
        let own = self.symbol(instance, Item::Variable(index));
        let mut read = self.program.graph.uses(own).iter().map(|it| it.symbol);
        read.find_map(|symbol| match symbol.item {
            Item::Given(other) | Item::Variable(other)
                if other != index && symbol.module == own.module =>
            {
                let error = self.check_variable(instance, other).err()?;
                Some(error.inside(|| self.describe(instance, Item::Variable(other))))
            }
            _ => None,
        })
    }

    fn given(&self, instance: usize, index: usize) -> Result<Value> {
        let called = &self.tree.instances[instance];
        let Some(((_, call), caller)) = self
            .configuration()
            .call_of(called.module)
            .zip(called.caller.clone())
        else {
            return self.configuration().root_value(index);
        };
        let variable = &self.text_of(instance).variables[index];
        let Some(argument) = call.arguments.get(&variable.name) else {
            return Ok(variable.fallback());
        };

        let given = evaluate(&argument.value, &Frame::new(self, caller))?;
        let accepted = variable
            .accept(&given)
            .map_err(|error| error.at(argument.value.span()))?;
        Ok(self.made_from(accepted, given))
    }

    fn output_value(&self, output: &Output, frame: &Frame<'_>, is_in_root: bool) -> Result<Value> {
        for precondition in &output.preconditions {
            precondition.check(frame)?;
        }

        let mut value = evaluate(&output.value, frame)?;
        if let Some(constraint) = &output.constraint {
            let converted = constraint
                .apply(&value)
                .map_err(|error| error.at(output.value.span()))?;
            value = self.made_from(converted, value);
        }

        let marks = value.all_marks();
        let wrong = |message| output.value.span().invalid(message);
        let is_under_test = self.configuration().scenario.is_some();
        if is_in_root && !is_under_test && (marks.ephemeral || output.is_ephemeral) {
            return Err(wrong(
                "an output of the root is recorded, so it can't be ephemeral",
            ));
        }
        if marks.ephemeral && !output.is_ephemeral {
            return Err(
                wrong("the value is ephemeral").with_help("add ephemeral = true to the output")
            );
        }
        if is_in_root && marks.sensitive && !output.is_sensitive && !output.is_ephemeral {
            return Err(wrong("the value is made from a sensitive one")
                .with_help("add sensitive = true to the output"));
        }

        Ok(value.marked(Marks {
            sensitive: output.is_sensitive,
            ephemeral: output.is_ephemeral,
            suspected: false,
        }))
    }

    /// Notes in the trace, if there is one, that the new unknowns of a result come from an operand.
    pub(super) fn made_from(&self, result: Value, operand: Value) -> Value {
        match &self.trace {
            Some(trace) => trace.made_from(result, &[operand]),
            None => result,
        }
    }

    pub(super) fn repeat(&self, instance: usize, keys: Item) -> &Repeat {
        match keys {
            Item::ResourceKeys(index) => &self.text_of(instance).resources[index].repeat,
            Item::CallKeys(index) => &self.text_of(instance).calls[index].repeat,
            _ => &Repeat::Once,
        }
    }

    /// Returns a whole resource or call: one object, a tuple of them, or an object of them by key.
    fn all_instances(&self, instance: usize, keys: Item) -> Result<Value> {
        let Some(range) = self.tree.decided(instance, keys) else {
            return Ok(Value::unknown(Type::Dynamic));
        };
        let mut values: Vec<Value> = range
            .clone()
            .map(|index| self.one_instance(keys, index))
            .collect::<Result<_>>()?;

        Ok(match self.repeat(instance, keys) {
            Repeat::Once | Repeat::Enabled(_) => {
                values.pop().unwrap_or_else(|| Value::null(Type::Dynamic))
            }
            Repeat::Count(_) => Value::tuple(values),
            Repeat::ForEach(_) => {
                let names = range.filter_map(|index| match self.tree.key_of(keys, index)? {
                    Step::Field(name) => Some(name.clone()),
                    Step::Index(_) => None,
                });
                Value::object(names.zip(values))
            }
        })
    }

    /// Returns the object of a node, or the outputs of a module's instance.
    pub(super) fn one_instance(&self, keys: Item, index: usize) -> Result<Value> {
        if let Item::ResourceKeys(_) = keys {
            return self.object(index);
        }

        let mut outputs = Vec::new();
        for (at, output) in self.text_of(index).outputs.iter().enumerate() {
            outputs.push((output.name.clone(), self.item(index, Item::Output(at))?));
        }
        Ok(Value::object(outputs))
    }

    pub(super) fn object(&self, node: usize) -> Result<Value> {
        self.cells.note_read(Cell::Object(node));
        let unknown = || Value::unknown(Arc::clone(&self.linked_of(node).schema.kind)).not_null();
        let object = match self.trace {
            Some(_) => unknown().traced_to(Origin::Node(node)),
            None => self
                .objects
                .get(&self.tree.nodes[node].address)
                .cloned()
                .unwrap_or_else(unknown),
        };

        match self.resource_of(node).category {
            Category::Ephemeral => Ok(object.marked(Marks::EPHEMERAL)),
            Category::Managed | Category::Data => Ok(object),
            Category::RemoteState => self
                .overridden_state(node)
                .map_or_else(|| self.remote_state(node), Ok),
        }
    }
}

/// Evaluates `count`, `for_each` or `enabled`. A block without one has null.
fn keys(expression: Option<&Expression>, frame: &Frame<'_>) -> Result<Value> {
    let Some(expression) = expression else {
        return Ok(Value::null(Type::Dynamic));
    };

    let value = evaluate(expression, frame)?;
    if value.marks().ephemeral {
        return Err(expression
            .span()
            .invalid("an ephemeral value can't decide which instances there are"));
    }
    Ok(value)
}
