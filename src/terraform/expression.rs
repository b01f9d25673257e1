//! Evaluates expressions.
//!
//! Two rules hold throughout. If a result depends on an unknown, it is unknown. If it depends on a
//! marked value, it has the marks.

pub(crate) mod access;
mod call;
mod loops;
mod mismatch;
mod operators;
pub(crate) mod references;
pub(crate) mod shared;
mod template;
pub(crate) mod trace;

pub(crate) use call::unknown_functions;
pub(crate) use loops::pairs;

use crate::codes;
use crate::convert::require;
use crate::dialect::Rules;
use crate::error::{Error, Result};
use crate::host::Host;
use crate::limits::{MAX_TEMPLATES, with_stack};
use crate::number::Number;
use crate::source::{Source, Span};
use crate::syntax::Expression;
use crate::value::{Entries, Marks, Origin, Value};
use pravo_hcl::{Entry, Expr, Kind};
use pravo_model::{Time, Type};
use references::{Key, Reference};
use trace::Trace;

/// The surroundings of an expression: the names that it may read, and all that functions need.
pub(crate) trait Scope {
    fn host(&self) -> &dyn Host;

    /// Returns the value that a path begins with, such as `var.rules` in `var.rules[0].port`, and
    /// the number of keys that lead to it.
    fn resolve(&self, root: &str, keys: &[Key<'_>]) -> Result<(Value, usize)>;

    /// Calls `provider::PROVIDER::FUNCTION`.
    fn call_provider(&self, provider: &str, function: &str, arguments: &[Value]) -> Result<Value>;

    /// Returns the one result of a call such as `uuid()`, or `None` before the apply.
    fn once(&self, site: &Site, call: &dyn Fn() -> Result<Value>) -> Result<Option<Value>>;

    /// Fails if a function may not look at a path.
    fn check_readable(&self, _path: &str) -> Result<()> {
        Ok(())
    }

    /// Notes a result that has marks.
    fn note_secrets(&self, _value: &Value) {}

    /// Returns true if `base64gzip` has to give other bytes, to show what depends on them.
    fn packs_otherwise(&self) -> bool {
        false
    }

    /// Returns true in an instance of a block with `count` or `for_each`.
    fn has_key(&self) -> bool {
        false
    }

    /// Returns the value of a part that is the same for all instances. It may be remembered.
    fn shared(
        &self,
        _: shared::PartId,
        compute: &mut dyn FnMut() -> Result<Value>,
    ) -> Result<Value> {
        compute()
    }

    /// Fails with a mistake that OpenTofu finds only once a value is known, or just notes it.
    fn doubt(&self, error: Error) -> Result<()> {
        Err(error)
    }

    /// Returns the rules of the dialect.
    fn rules(&self) -> Rules;

    /// Returns the time of the plan.
    fn plan_time(&self) -> Time;

    /// Returns the trace, if the origins of unknowns are being followed.
    fn trace(&self) -> Option<&Trace>;
}

/// Tells one call from all others in an instance of a block.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Site {
    /// The turn of each loop around it, and the offsets of the call and of the calls of templates.
    path: Vec<usize>,
    /// The number of templates that it is in.
    templates: usize,
    /// True if it is in an argument of `try` or `can`.
    pub(crate) is_tried: bool,
}

/// Evaluates an expression in a scope.
pub(crate) fn evaluate(expression: &Expression, scope: &dyn Scope) -> Result<Value> {
    Evaluator::new(Some(scope)).evaluate(expression)
}

/// Evaluates a part of an expression by itself. It fails if it reads the variable of a loop around
/// it.
pub(crate) fn evaluate_part(whole: &Expression, part: &Expr, scope: &dyn Scope) -> Result<Value> {
    let mut evaluator = Evaluator::new(Some(scope));
    evaluator.source = Some(&whole.source);
    evaluator.value(part)
}

/// Evaluates an expression that may have neither references nor functions.
pub(crate) fn constant(expression: &Expression) -> Result<Value> {
    Evaluator::new(None).evaluate(expression)
}

/// Evaluates the text of a template, which may read only its variables.
pub(crate) fn render(
    source: &Source,
    variables: &Entries,
    scope: &dyn Scope,
    site: &Site,
) -> Result<Value> {
    if site.templates == MAX_TEMPLATES {
        return Err(Error::limit(format!(
            "templates may call each other at most {MAX_TEMPLATES} deep"
        )));
    }

    let template = Expression::new(source, source.parse(pravo_hcl::parse_template)?);
    for reference in references::find(&template.expr) {
        if !variables.contains_key(reference.root) {
            let error = unknown_name(reference.root).at(source.span(&reference.expr.range));
            return Err(error.with_help("pass it to the template in the second argument"));
        }
    }

    let mut evaluator = Evaluator::new(Some(scope));
    evaluator.site = Site {
        templates: site.templates + 1,
        ..site.clone()
    };
    evaluator.bindings.extend(
        variables
            .iter()
            .map(|(name, value)| (name.as_str(), value.clone())),
    );
    evaluator.evaluate(&template)
}

/// The name under which the element of a splat is bound. No variable can have it.
const ELEMENT: &str = "*";

/// A way to evaluate the parts of a tuple or an object.
type Evaluate<'a> = fn(&mut Evaluator<'a>, &'a Expr) -> Result<Value>;

pub(crate) struct Evaluator<'a> {
    /// The scope, or `None` for a constant.
    scope: Option<&'a dyn Scope>,
    /// The source of the current expression.
    source: Option<&'a Source>,
    /// The variables of the loops around the current expression, the innermost last.
    bindings: Vec<(&'a str, Value)>,
    site: Site,
    /// The number of turns that its loops have taken.
    turns: usize,
    /// In a trace, the values with unknowns that the unfinished expressions have read.
    operands: Vec<Value>,
}

impl<'a> Evaluator<'a> {
    pub(crate) fn new(scope: Option<&'a dyn Scope>) -> Self {
        Self {
            scope,
            source: None,
            bindings: Vec::new(),
            site: Site::default(),
            turns: 0,
            operands: Vec::new(),
        }
    }

    pub(crate) fn evaluate(&mut self, expression: &'a Expression) -> Result<Value> {
        self.source = Some(&expression.source);
        self.value(&expression.expr)
    }

    fn value(&mut self, expr: &'a Expr) -> Result<Value> {
        let first_operand = self.operands.len();
        let result = with_stack(|| match Reference::of(expr) {
            Some(reference) => self.read(&reference),
            None => {
                let value = self.compute_or_reuse(expr)?;
                value.size().check()?;
                Ok(value)
            }
        });

        let value = result.map_err(|error| error.at(self.span(expr)))?;
        if let Some(scope) = self.scope.filter(|_| !value.all_marks().is_empty()) {
            scope.note_secrets(&value);
        }
        Ok(self.note_result(expr, value, first_operand))
    }

    /// Evaluates an expression that has to give a value of a type, and not null.
    fn typed(&mut self, expr: &'a Expr, kind: &Type) -> Result<Value> {
        require(&self.value(expr)?, kind).map_err(|error| error.at(self.span(expr)))
    }

    fn compute(&mut self, expr: &'a Expr) -> Result<Value> {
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
        let (_, value) = self.bindings.iter().rfind(|(bound, _)| *bound == name)?;
        Some(value.clone())
    }

    /// Evaluates a path. The scope gets all its keys, so that `a.b[k]` need not build all of `a.b`.
    fn read(&mut self, reference: &Reference<'a>) -> Result<Value> {
        let mut keys = Vec::with_capacity(reference.steps.len());
        for step in &reference.steps {
            keys.push(match step {
                references::Step::Name(name) => Key::Name(name),
                references::Step::Index(key) => Key::Value(self.value(key)?),
            });
        }
        self.follow(reference.root, &keys)
    }

    fn follow(&mut self, root: &str, keys: &[Key<'_>]) -> Result<Value> {
        let (mut value, taken) = match (self.variable(root), self.scope) {
            (Some(value), _) => (value, 0),
            (None, Some(scope)) => scope.resolve(root, keys)?,
            // The word may be a secret that lacks its quotes.
            (None, None) => {
                let help = match keys {
                    [] => "put text in quotes",
                    _ => "write the value itself; if that is text, put it in quotes",
                };
                return Err(Error::invalid("a reference is not allowed here").with_help(help));
            }
        };
        if self.trace().is_some() {
            value = value.traced_to(Origin::Anywhere);
        }

        for key in &keys[taken..] {
            let element = match key {
                Key::Name(name) => access::attribute(&value, name)?,
                Key::Value(key) => access::index(&value, key)?,
            };
            if element.has_untraced() && !value.has_untraced() {
                self.note_operand(&value);
            }
            value = element;
        }
        Ok(value)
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
        self.source
            .expect("an expression is being evaluated")
            .span(&expr.range)
    }
}

pub(crate) fn unknown_name(name: &str) -> Error {
    Error::new(codes::UNKNOWN_NAME, format!("{name} is not declared"))
}
