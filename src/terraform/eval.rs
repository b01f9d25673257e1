//! Evaluates expressions.
//!
//! Two rules hold throughout. If a result depends on an unknown, it is unknown. If it depends on a
//! marked value, it has the marks.

pub(crate) mod access;
mod call;
mod loops;
mod operators;
pub(crate) mod references;
mod template;

use crate::codes;
use crate::convert::require;
use crate::error::{Error, Result};
use crate::host::Host;
use crate::limits::with_stack;
use crate::number::Number;
use crate::source::{Source, Span};
use crate::value::{Entries, Marks, Value};
use pravo_hcl::{Entry, Expr, Kind};
use pravo_state::Type;
use references::Reference;

/// Gives the values of references such as `var.region`.
pub(crate) trait Scope {
    fn resolve(&self, root: &str, name: &str) -> Result<Value>;
}

/// The names that an expression may read.
#[derive(Clone, Copy)]
pub(crate) enum Names<'a> {
    /// None, and no function either: a default, or a value in a `.tfvars` file.
    Constant,
    /// Those of a module.
    Module(&'a dyn Scope),
    /// The variables of a template, which is so many calls deep.
    Template(&'a Entries, usize),
}

/// Evaluates an expression of a source.
pub(crate) fn evaluate(
    expr: &Expr,
    source: &Source,
    names: Names<'_>,
    host: &dyn Host,
) -> Result<Value> {
    let mut evaluator = Evaluator {
        source,
        names,
        host,
        bindings: Vec::new(),
    };

    // A wrong reference is an error even where it is never evaluated, and inside `try`.
    for reference in references::find(expr) {
        if let Err(error) = evaluator.resolve(&reference) {
            let span = evaluator.span(reference.expr);
            return Err(if error.is_cycle() {
                error.through(span)
            } else {
                error.at(span)
            });
        }
    }
    evaluator.value(expr)
}

/// The name under which the element of a splat is bound. No variable can have it.
const ELEMENT: &str = "*";

/// A way to evaluate the parts of a tuple or an object.
type Evaluate<'a> = fn(&mut Evaluator<'a>, &'a Expr) -> Result<Value>;

struct Evaluator<'a> {
    source: &'a Source,
    names: Names<'a>,
    host: &'a dyn Host,
    /// The variables of the loops around the current expression, the innermost last.
    bindings: Vec<(&'a str, Value)>,
}

impl<'a> Evaluator<'a> {
    fn value(&mut self, expr: &'a Expr) -> Result<Value> {
        let checked = with_stack(|| {
            let value = self.compute(expr)?;
            value.size().check()?;
            Ok(value)
        });
        checked.map_err(|error: Error| error.at(self.span(expr)))
    }

    /// Evaluates an expression that has to give a value of a type, and not null.
    fn typed(&mut self, expr: &'a Expr, kind: &Type) -> Result<Value> {
        require(&self.value(expr)?, kind).map_err(|error| error.at(self.span(expr)))
    }

    fn compute(&mut self, expr: &'a Expr) -> Result<Value> {
        if let Some(reference) = Reference::of(expr)
            && self.variable(reference.root).is_none()
        {
            return self.resolve(&reference);
        }

        match &*expr.kind {
            Kind::Null => Ok(Value::null(Type::Dynamic)),
            Kind::Bool(flag) => Ok((*flag).into()),
            Kind::Number(text) => Ok(Number::parse(text)?.into()),
            Kind::Template(parts) => self.template(parts, expr.is_bare_interpolation),
            Kind::Name(name) => self.variable(name).ok_or_else(|| unknown_name(name)),
            Kind::Element => self.variable(ELEMENT).ok_or_else(|| unknown_name(ELEMENT)),

            Kind::Tuple(items) => self.tuple(items.iter().map(|(item, _)| item), Self::value),
            Kind::Object(entries) => self.object(entries, Self::value),
            Kind::Get(base, name) => access::attribute(&self.value(base)?, name),
            Kind::Index(base, key) => access::index(&self.value(base)?, &self.value(key)?),

            Kind::Call {
                name,
                arguments,
                expands,
            } => self.call(expr, name, arguments, *expands),
            Kind::Unary(sign, operand) => self.unary(*sign, operand),
            Kind::Binary(sign, left, right) => self.binary(sign, left, right),
            Kind::Conditional(condition, then, otherwise) => {
                self.conditional(condition, then, otherwise)
            }

            Kind::Splat(base, each) => self.splat(base, each),
            Kind::For {
                head,
                key: None,
                value,
                condition,
                ..
            } => self.tuple_loop(head, value, condition.as_ref()),
            Kind::For {
                head,
                key: Some(key),
                value,
                groups,
                condition,
            } => self.object_loop(head, key, value, *groups, condition.as_ref()),
        }
    }

    /// Returns a variable of a loop or of a template.
    fn variable(&self, name: &str) -> Option<Value> {
        match (
            self.bindings.iter().rfind(|(bound, _)| *bound == name),
            self.names,
        ) {
            (Some((_, value)), _) => Some(value.clone()),
            (None, Names::Template(variables, _)) => variables.get(name).cloned(),
            (None, _) => None,
        }
    }

    fn resolve(&self, reference: &Reference<'_>) -> Result<Value> {
        let root = reference.root;
        match (self.names, reference.name) {
            (Names::Module(scope), Some(name)) => with_stack(|| scope.resolve(root, name)),
            (Names::Module(_), None) => Err(unknown_name(root)
                .with_help("a reference has two parts, as in var.region; text needs quotes")),
            (Names::Template(..), _) => self.variable(root).ok_or_else(|| {
                unknown_name(root).with_help("pass it to the template in the second argument")
            }),
            // The word may be a secret that lacks its quotes.
            (Names::Constant, _) => {
                Err(Error::invalid("a reference is not allowed here")
                    .with_help("put text in quotes"))
            }
        }
    }

    fn tuple(
        &mut self,
        items: impl Iterator<Item = &'a Expr>,
        evaluate: Evaluate<'a>,
    ) -> Result<Value> {
        let items: Result<Vec<Value>> = items.map(|item| evaluate(self, item)).collect();
        Ok(Value::tuple(items?))
    }

    fn object(&mut self, entries: &'a [Entry], evaluate: Evaluate<'a>) -> Result<Value> {
        let mut attributes = Vec::with_capacity(entries.len());
        let mut marks = Marks::default();
        for entry in entries {
            if !entry.is_in_parentheses && references::is_path(&entry.key) {
                let error = Error::invalid("this key could be a name or a reference");
                return Err(error
                    .at(self.span(&entry.key))
                    .with_help("put it in quotes or in parentheses"));
            }

            let key = self.typed(&entry.key, &Type::String)?;
            let value = evaluate(self, &entry.value)?;
            marks = marks.union(key.marks());
            attributes.push(key.as_str().map(|name| (name.to_owned(), value)));
        }

        let known: Option<Vec<_>> = attributes.into_iter().collect();
        Ok(known
            .map_or_else(|| Value::unknown(Type::Dynamic), Value::object)
            .marked(marks))
    }

    fn span(&self, expr: &Expr) -> Span {
        self.source.span(&expr.range)
    }
}

pub(crate) fn unknown_name(name: &str) -> Error {
    Error::new(codes::UNKNOWN_NAME, format!("{name} is not declared"))
}
