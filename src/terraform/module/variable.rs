//! Reads a `variable` block, and checks the values that it is given.

use super::constraint::Constraint;
use super::{Module, unexpected};
use crate::convert::require;
use crate::error::{Error, Result};
use crate::eval::{Names, evaluate};
use crate::host::Host;
use crate::source::Source;
use crate::types;
use crate::value::{Marks, Value};
use pravo_hcl::{Block, Expr, Item};
use pravo_state::Type;

/// The arguments of a `variable` block.
const ARGUMENTS: [&str; 7] = [
    "type",
    "default",
    "description",
    "sensitive",
    "ephemeral",
    "nullable",
    "deprecated",
];

pub(super) struct Variable {
    /// The reference to it, such as `var.region`.
    reference: String,
    source: Source,
    constraint: Option<Constraint>,
    marks: Marks,
    is_nullable: bool,
    rules: Vec<Rule>,
    /// Its default, until it is given another value.
    value: Option<Value>,
}

/// A `validation` block.
struct Rule {
    condition: Expr,
    message: Expr,
}

impl Variable {
    pub(super) fn read(source: &Source, block: &Block, host: &dyn Host) -> Result<Self> {
        let mut rules = Vec::new();
        for item in &block.body.items {
            match item {
                Item::Attribute(attribute) if ARGUMENTS.contains(&attribute.name.as_str()) => {}
                Item::Block(inner) if inner.name == "validation" => {
                    rules.push(Rule::read(source, inner)?)
                }
                _ => return Err(unexpected(source, item)),
            }
        }

        let constant = |expr: &Expr| evaluate(expr, source, Names::Constant, host);
        let flag = |name: &str| -> Result<Option<bool>> {
            let Some(expr) = block.body.get(name) else {
                return Ok(None);
            };
            let value = require(&constant(expr)?, &Type::Bool);
            Ok(value
                .map_err(|error| error.at(source.span(&expr.range)))?
                .as_bool())
        };

        let mut variable = Self {
            reference: format!("var.{}", block.labels.concat()),
            source: source.clone(),
            constraint: block
                .body
                .get("type")
                .map(|it| Constraint::read(it, source, host))
                .transpose()?,
            marks: Marks {
                sensitive: flag("sensitive")?.unwrap_or(false),
                ephemeral: flag("ephemeral")?.unwrap_or(false),
            },
            is_nullable: flag("nullable")?.unwrap_or(true),
            rules,
            value: None,
        };
        if let Some(default) = block.body.get("default") {
            variable
                .assign(&constant(default)?)
                .map_err(|error| error.at(source.span(&default.range)))?;
        }
        Ok(variable)
    }

    /// Returns true if text from the environment is the value itself, and not an expression.
    pub(super) fn takes_plain_text(&self) -> bool {
        self.constraint
            .as_ref()
            .is_none_or(|it| matches!(it.kind, Type::String | Type::Number | Type::Bool))
    }

    /// Gives it a value. If it is not nullable, null stands for its default.
    pub(super) fn assign(&mut self, value: &Value) -> Result<()> {
        if value.is_null() && !self.is_nullable {
            return match self.value {
                Some(_) => Ok(()),
                None => Err(Error::invalid(format!(
                    "{} must not be null",
                    self.reference
                ))),
            };
        }

        self.value = Some(match &self.constraint {
            Some(constraint) => constraint
                .apply(value)
                .map_err(|error| error.about(&self.reference))?,
            None => value.clone(),
        });
        Ok(())
    }

    pub(super) fn value(&self) -> Value {
        let kind = || {
            self.constraint
                .as_ref()
                .map_or(Type::Dynamic, |it| types::plain(&it.kind))
        };
        self.value
            .clone()
            .unwrap_or_else(|| Value::unknown(kind()))
            .marked(self.marks)
    }

    /// Checks its rules. One whose condition is unknown passes for now.
    pub(super) fn validate(&self, module: &Module<'_>) -> Result<()> {
        let typed = |expr: &Expr, kind: &Type| {
            let value = evaluate(expr, &self.source, Names::Module(module), module.host)?;
            require(&value, kind).map_err(|error| error.at(self.source.span(&expr.range)))
        };

        for rule in &self.rules {
            if typed(&rule.condition, &Type::Bool)?.as_bool() == Some(false) {
                let message = typed(&rule.message, &Type::String)?;
                let text = message.as_str().filter(|_| message.marks().is_empty());
                let error = Error::invalid(
                    text.unwrap_or("this rule fails, and its message can't be shown")
                        .trim(),
                );
                return Err(error
                    .about(&self.reference)
                    .at(self.source.span(&rule.condition.range)));
            }
        }
        Ok(())
    }
}

impl Rule {
    fn read(source: &Source, block: &Block) -> Result<Self> {
        let body = &block.body;
        match (
            body.get("condition"),
            body.get("error_message"),
            body.items.len(),
        ) {
            (Some(condition), Some(message), 2) => Ok(Self {
                condition: condition.clone(),
                message: message.clone(),
            }),
            _ => Err(
                Error::invalid("a validation has exactly a condition and an error_message")
                    .at(source.span(&block.header)),
            ),
        }
    }
}
