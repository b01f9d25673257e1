//! Passes values between a [`Callable`](crate::Callable) module and its caller.

use super::Evaluation;
use super::cells::Cell;
use crate::called::Passed;
use crate::configuration::ROOT;
use crate::module::names::Item;
use crate::value::Value;
use pravo_model::{Address, Diagnostic, Type};

/// The value that a caller has given to a variable.
pub(super) struct Input {
    value: Value,
    is_constant: bool,
}

impl Evaluation {
    /// Gives a variable a value, or with `None` its default. A constant is made from no node, so it
    /// is the same in every plan and may narrow edges.
    ///
    /// # Errors
    /// Fails if the value does not fit the variable, which is unknown then.
    pub fn give(
        &mut self,
        index: usize,
        given: Option<&Passed>,
        is_constant: bool,
    ) -> Result<(), Diagnostic> {
        self.inputs.remove(&index);
        self.cells.invalidate(Cell::Item(ROOT, Item::Given(index)));

        let variable = &self.configuration().text(ROOT).variables[index];
        let value = match given {
            Some(given) => variable
                .accept(&given.to_value()?)
                .map_err(|error| error.at(variable.span.clone()))?,
            None => variable.default.clone().ok_or_else(|| {
                variable
                    .span
                    .invalid(format!("var.{} has no value", variable.name))
            })?,
        };
        self.inputs.insert(index, Input { value, is_constant });
        Ok(())
    }

    /// Checks the `validation` blocks of a variable.
    ///
    /// # Errors
    /// Returns the first condition that is false.
    pub fn validate(&self, index: usize) -> Result<(), Diagnostic> {
        self.item(ROOT, Item::Variable(index))?;
        Ok(())
    }

    /// Returns the value of an output for the caller.
    ///
    /// # Errors
    /// Fails if it is wrong.
    pub fn pass_output(&self, index: usize) -> Result<Passed, Diagnostic> {
        Ok(Passed::of(&self.item(ROOT, Item::Output(index))?)?)
    }

    /// Returns true if the object of a node is filled in.
    pub fn has_object(&self, address: &Address) -> bool {
        self.objects.contains_key(address)
    }

    pub(super) fn input(&self, index: usize) -> Value {
        match self.inputs.get(&index) {
            Some(input) if input.is_constant || self.trace.is_none() => input.value.clone(),
            // The caller knows the edges of its own values, so they come from no node here.
            _ => self.made_from(
                self.text_of(ROOT).variables[index].unknown(),
                Value::null(Type::Dynamic),
            ),
        }
    }

    pub(super) fn is_constant_input(&self, index: usize) -> bool {
        self.inputs
            .get(&index)
            .is_some_and(|input| input.is_constant)
    }

    /// Returns true for the instance whose outputs are recorded.
    pub(super) fn is_outermost(&self, instance: usize) -> bool {
        instance == ROOT && !self.configuration().is_called()
    }
}
