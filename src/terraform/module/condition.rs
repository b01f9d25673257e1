//! The blocks `validation`, `precondition`, `postcondition` and `assert`, which have one form.

use crate::codes;
use crate::convert::require;
use crate::error::{Error, Result};
use crate::expression::{Scope, evaluate, references};
use crate::syntax::{Body, Expression};
use crate::value::Value;
use pravo_model::Type;
use pravo_model::terraform::checks::Status;

/// The maximum number of values that the error of a condition shows.
const MAX_VALUES: usize = 5;

/// The maximum length of a collection that it writes out.
const MAX_VALUE_BYTES: usize = 300;

#[derive(Clone)]
pub(crate) struct Condition {
    condition: Expression,
    message: Expression,
}

impl Condition {
    /// Takes the blocks of one of these types out of a body.
    pub(crate) fn take(body: &mut Body, name: &str) -> Result<Vec<Self>> {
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

    /// Returns the source of the condition itself.
    pub(crate) fn text(&self) -> String {
        self.condition.span().text().to_owned()
    }

    pub(crate) fn expressions(&self) -> [&Expression; 2] {
        [&self.condition, &self.message]
    }

    /// Like [`Condition::violation`], for the assertion of a test, which has to be known.
    pub(crate) fn assertion(&self, scope: &dyn Scope) -> Result<Option<Error>> {
        if typed(&self.condition, &Type::Bool, scope)?.is_unknown() {
            let error = self
                .condition
                .span()
                .invalid("this condition is known only after apply");
            return Err(error
                .with_help("use command = apply, or give the value with a mock or an override"));
        }
        self.violation(scope)
    }

    /// Evaluates it, without checking the result.
    pub(crate) fn validate(&self, scope: &dyn Scope) -> Result<()> {
        typed(&self.condition, &Type::Bool, scope)?;
        typed(&self.message, &Type::String, scope).map(drop)
    }

    /// Fails with its message if it is false. One that is unknown passes for now.
    pub(crate) fn check(&self, scope: &dyn Scope) -> Result<()> {
        self.violation(scope)?.map_or(Ok(()), Err)
    }

    /// Returns its result, and its message if it is false.
    pub(crate) fn result(&self, scope: &dyn Scope) -> (Status, Option<String>) {
        match typed(&self.condition, &Type::Bool, scope).map(|it| it.as_bool()) {
            Ok(Some(true)) => (Status::Pass, None),
            Ok(Some(false)) => (Status::Fail, self.message(scope).ok()),
            Ok(None) => (Status::Unknown, None),
            Err(_) => (Status::Error, None),
        }
    }

    fn message(&self, scope: &dyn Scope) -> Result<String> {
        let message = typed(&self.message, &Type::String, scope)?;
        let text = message.as_str().filter(|_| message.marks().is_empty());
        let text = text.unwrap_or("this condition fails, and its message can't be shown");
        Ok(text.trim().to_owned())
    }

    /// Returns the error with its message if it is false. Fails if it can't be evaluated.
    pub(crate) fn violation(&self, scope: &dyn Scope) -> Result<Option<Error>> {
        if typed(&self.condition, &Type::Bool, scope)?.as_bool() != Some(false) {
            return Ok(None);
        }

        let message = self.message(scope)?;
        let error = Error::new(codes::CONDITION, message).at(self.condition.span());
        Ok(Some(match self.values_read(scope).join(", ") {
            values if values.is_empty() => error,
            values => error.with_help(values),
        }))
    }

    /// Describes the values that the condition reads, as in `var.size is 3`.
    fn values_read(&self, scope: &dyn Scope) -> Vec<String> {
        let mut described = Vec::new();
        for reference in references::find(&self.condition.expr) {
            let value = evaluate(&self.condition.part(reference.expr), scope);
            let text = self.condition.source.text();
            let name = match text.get(reference.expr.range.clone()) {
                Some(written) if written.starts_with(reference.root) => written.to_owned(),
                _ => reference.names(),
            };

            if let Some(value) = value.ok().filter(|it| !it.is_unknown()) {
                let line = format!("{name} is {}", briefly(&value));
                if !described.contains(&line) && described.len() < MAX_VALUES {
                    described.push(line);
                }
            }
        }
        described
    }
}

/// Returns a value for a message. A short collection is written out, unless it has a secret.
fn briefly(value: &Value) -> String {
    let is_plain_collection =
        value.all_marks().is_empty() && (value.items().is_some() || value.entries().is_some());
    let json = || pravo_model::json::to_plain(&crate::data::to_plain(value).ok()?).ok();

    let text = is_plain_collection
        .then(json)
        .flatten()
        .map(|it| it.to_string());
    text.filter(|it| it.len() <= MAX_VALUE_BYTES)
        .unwrap_or_else(|| value.quoted())
}

fn typed(expression: &Expression, kind: &Type, scope: &dyn Scope) -> Result<Value> {
    require(&evaluate(expression, scope)?, kind).map_err(|error| error.at(expression.span()))
}
