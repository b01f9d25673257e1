//! The blocks `validation`, `precondition`, `postcondition` and `assert`, which have one form.

use crate::codes;
use crate::convert::require;
use crate::error::{Error, Result};
use crate::expression::{Scope, evaluate};
use crate::syntax::{Body, Expression};
use pravo_state::Type;

pub(crate) struct Condition {
    condition: Expression,
    message: Expression,
}

impl Condition {
    /// Takes the blocks of one of these types out of a body.
    pub(super) fn take(body: &mut Body, name: &str) -> Result<Vec<Self>> {
        let mut all = Vec::new();
        for mut block in body.take_blocks(name, 0)? {
            all.push(Self {
                condition: block.require("condition")?.with_templates()?,
                message: block.require("error_message")?.with_templates()?,
            });
            block.body.finish()?;
        }
        Ok(all)
    }

    pub(crate) fn expressions(&self) -> [&Expression; 2] {
        [&self.condition, &self.message]
    }

    /// Fails with its message if it is false. One that is unknown passes for now.
    pub(crate) fn check(&self, scope: &dyn Scope) -> Result<()> {
        let typed = |expression: &Expression, kind| {
            require(&evaluate(expression, scope)?, kind)
                .map_err(|error| error.at(expression.span()))
        };
        if typed(&self.condition, &Type::Bool)?.as_bool() != Some(false) {
            return Ok(());
        }

        let message = typed(&self.message, &Type::String)?;
        let text = message.as_str().filter(|_| message.marks().is_empty());
        let text = text.unwrap_or("this condition fails, and its message can't be shown");
        Err(Error::new(codes::CONDITION, text.trim()).at(self.condition.span()))
    }
}
