//! Reads a `variable` block, and converts the values that it is given.

use super::condition::Condition;
use super::constraint::Constraint;
use super::overrides::EARLIER_TYPE;
use crate::error::{Error, Result};
use crate::expression::constant;
use crate::source::Span;
use crate::syntax::Block;
use crate::types;
use crate::value::{Marks, Value};
use pravo_model::Type;

/// The names that mean something else in a `module` block.
const RESERVED: [&str; 9] = [
    "source",
    "version",
    "providers",
    "provider",
    "count",
    "for_each",
    "lifecycle",
    "depends_on",
    "locals",
];

#[derive(Clone)]
pub(crate) struct Variable {
    pub(crate) name: String,
    pub(crate) span: Span,
    pub(crate) description: String,
    constraint: Option<Constraint>,
    pub(crate) marks: Marks,
    is_nullable: bool,
    pub(crate) deprecated: Option<String>,
    pub(crate) validations: Vec<Condition>,
    pub(crate) default: Option<Value>,
}

impl Variable {
    pub(crate) fn read(block: Block) -> Result<Self> {
        let name = block.labels.concat();
        if RESERVED.contains(&name.as_str()) {
            return Err(block
                .span
                .invalid(format!("a variable can't be called {name}")));
        }

        let mut body = block.body;
        let mut variable = Self {
            name,
            span: block.span,
            description: body.take_text("description")?.unwrap_or_default(),
            constraint: Constraint::take(&mut body)?,
            marks: Marks {
                sensitive: body.take_flag("sensitive")?.unwrap_or(false),
                ephemeral: body.take_flag("ephemeral")?.unwrap_or(false),
                suspected: false,
            },
            is_nullable: body.take_flag("nullable")?.unwrap_or(true),
            deprecated: body.take_text("deprecated")?,
            validations: Condition::take(&mut body, "validation")?,
            default: None,
        };
        let earlier = body.arguments.extract_if(.., |it| it.name == EARLIER_TYPE);
        let earlier = Vec::from_iter(earlier.map(|it| it.value));

        if let Some(default) = body.take("default") {
            let mut value = constant(&default)?;
            for written in earlier {
                let converted = Constraint::of(written)?.apply(&value);
                value = converted.map_err(|error| error.at(default.span()))?;
            }

            let value = variable.accept(&value);
            variable.default = Some(value.map_err(|error| error.at(default.span()))?);
        }

        // Any variable may stand in the source of a module, whether it is const or not.
        body.take_flag("const")?;
        body.finish()?;
        Ok(variable)
    }

    /// Returns true if text from the command line is the value itself, and not an expression.
    pub(crate) fn takes_plain_text(&self) -> bool {
        self.constraint
            .as_ref()
            .is_none_or(|it| matches!(it.kind, Type::String | Type::Number | Type::Bool))
    }

    /// Returns the value that it has when it is given this one. If it is not nullable, null stands
    /// for its default.
    pub(crate) fn accept(&self, given: &Value) -> Result<Value> {
        let accepted = match &self.constraint {
            _ if given.all_marks().ephemeral && !self.marks.ephemeral => {
                Err(Error::invalid("the value is ephemeral")
                    .with_help("add ephemeral = true to the variable"))
            }
            _ if given.is_null() && !self.is_nullable => self
                .default
                .clone()
                .ok_or_else(|| Error::invalid("the value must not be null")),
            Some(constraint) => constraint.apply(&given.clone().marked(self.marks)),
            None => Ok(given.clone().marked(self.marks)),
        };
        accepted.map_err(|error| error.inside(|| format!("var.{}", self.name)))
    }

    /// Returns the value that it has when it is given none. Without a default that is unknown.
    pub(crate) fn fallback(&self) -> Value {
        self.default.clone().unwrap_or_else(|| self.unknown())
    }

    pub(crate) fn unknown(&self) -> Value {
        Value::unknown(types::plain(self.kind())).marked(self.marks)
    }

    pub(crate) fn kind(&self) -> &Type {
        self.constraint
            .as_ref()
            .map_or(&Type::Dynamic, |it| &it.kind)
    }
}
