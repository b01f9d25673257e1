//! Reads the `type` of a variable or an output, with the defaults of its optional attributes.

use crate::convert::convert;
use crate::error::{Error, Result};
use crate::expression::constant;
use crate::source::Source;
use crate::syntax::{Body, Expression};
use crate::types;
use crate::value::{Data, Entries, Value};
use pravo_hcl::{Entry, Expr, Kind};
use pravo_model::Type;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

#[derive(Clone)]
pub(crate) struct Constraint {
    pub(super) kind: Type,
    inner: Inner,
    /// The last large value that got its defaults, with the result. The instances of a module are
    /// often given the same one.
    last_filled: Arc<Mutex<Option<[Value; 2]>>>,
}

/// The constraints inside a constraint.
#[derive(Clone)]
enum Inner {
    Nothing,
    Element(Box<Constraint>),
    Items(Vec<Constraint>),
    Attributes {
        each: BTreeMap<String, Constraint>,
        defaults: Entries,
    },
}

impl From<Type> for Constraint {
    fn from(kind: Type) -> Self {
        Self::new(kind, Inner::Nothing)
    }
}

impl Constraint {
    fn new(kind: Type, inner: Inner) -> Self {
        Self {
            kind,
            inner,
            last_filled: Arc::default(),
        }
    }

    /// Takes the argument `type` out of a body.
    pub(super) fn take(body: &mut Body) -> Result<Option<Self>> {
        body.take("type").map(Self::of).transpose()
    }

    pub(super) fn of(written: Expression) -> Result<Self> {
        let written = written.unquoted()?;
        Self::read(&written.source, &written.expr)
    }

    pub(crate) fn read(source: &Source, expr: &Expr) -> Result<Self> {
        match &*expr.kind {
            // These two short forms are allowed only at the top.
            Kind::Name(name) if name == "list" => Ok(types::list(Type::Dynamic).into()),
            Kind::Name(name) if name == "map" => Ok(types::map(Type::Dynamic).into()),
            _ => Reader { source }.constraint(expr),
        }
    }

    /// Fills in the defaults from the outside in, and then converts.
    pub(crate) fn apply(&self, value: &Value) -> Result<Value> {
        convert(&self.with_defaults(value), &self.kind)
    }

    fn with_defaults(&self, value: &Value) -> Value {
        if value.has_unknown_shape() || !self.has_defaults() {
            return value.clone();
        }
        if value.conversion().is_none() {
            return self.fill(value);
        }

        let last = self.last_filled.lock();
        let mut last = last.unwrap_or_else(PoisonError::into_inner);
        last.take_if(|[given, _]| !given.is_clone_of_large(value));
        last.get_or_insert_with(|| [value.clone(), self.fill(value)])[1].clone()
    }

    fn fill(&self, value: &Value) -> Value {
        let filled = match (&self.inner, value.data()) {
            (Inner::Element(element), Data::Sequence(sequence)) => Value::tuple(
                sequence
                    .elements
                    .iter()
                    .map(|item| element.with_defaults(item)),
            ),
            (Inner::Element(element), Data::Mapping(mapping)) => Value::object(
                mapping
                    .elements
                    .iter()
                    .map(|(key, it)| (key.clone(), element.with_defaults(it))),
            ),
            (Inner::Items(each), Data::Sequence(tuple)) if each.len() == tuple.elements.len() => {
                Value::tuple(
                    each.iter()
                        .zip(&tuple.elements)
                        .map(|(it, item)| it.with_defaults(item)),
                )
            }
            (Inner::Attributes { each, defaults }, Data::Mapping(object)) => {
                Value::object(each.iter().filter_map(|(name, constraint)| {
                    let given = object.elements.get(name);
                    let value = given
                        .filter(|it| !it.is_null())
                        .or(defaults.get(name))
                        .or(given)?;
                    Some((name.clone(), constraint.with_defaults(value)))
                }))
            }
            _ => value.clone(),
        };
        filled.marked(value.marks())
    }

    fn has_defaults(&self) -> bool {
        match &self.inner {
            Inner::Nothing => false,
            Inner::Element(element) => element.has_defaults(),
            Inner::Items(each) => each.iter().any(Self::has_defaults),
            Inner::Attributes { each, defaults } => {
                !defaults.is_empty() || each.values().any(Self::has_defaults)
            }
        }
    }
}

struct Reader<'a> {
    source: &'a Source,
}

impl Reader<'_> {
    fn constraint(&self, expr: &Expr) -> Result<Constraint> {
        if let Kind::Name(name) = &*expr.kind {
            return match name.as_str() {
                "string" => Ok(Type::String.into()),
                "number" => Ok(Type::Number.into()),
                "bool" => Ok(Type::Bool.into()),
                "any" => Ok(Type::Dynamic.into()),
                _ => Err(self.no_type(expr)),
            };
        }

        let Some((name, [argument])) = as_call(expr) else {
            return Err(self.no_type(expr));
        };
        match (name, &*argument.kind) {
            ("list", _) => self.collection(types::list, argument),
            ("set", _) => self.collection(types::set, argument),
            ("map", _) => self.collection(types::map, argument),
            ("object", Kind::Object(entries)) => self.object(entries),
            ("tuple", Kind::Tuple(items)) => {
                let each: Vec<_> = items
                    .iter()
                    .map(|(item, _)| self.constraint(item))
                    .collect::<Result<_>>()?;
                Ok(Constraint::new(
                    Type::Tuple(each.iter().map(|it| it.kind.clone()).collect()),
                    Inner::Items(each),
                ))
            }
            _ => Err(self.no_type(expr)),
        }
    }

    fn collection(&self, make: fn(Type) -> Type, element: &Expr) -> Result<Constraint> {
        let element = self.constraint(element)?;
        Ok(Constraint::new(
            make(element.kind.clone()),
            Inner::Element(element.into()),
        ))
    }

    fn object(&self, entries: &[Entry]) -> Result<Constraint> {
        let mut each = BTreeMap::new();
        let mut defaults = Entries::new();
        let mut optional = Vec::new();
        for entry in entries {
            let name = entry
                .key
                .as_str()
                .ok_or_else(|| self.no_type(&entry.key))?
                .to_owned();
            let (kind, default) = match as_call(&entry.value) {
                Some(("optional", [kind, rest @ ..])) if rest.len() <= 1 => {
                    optional.push(name.clone());
                    (kind, rest.first())
                }
                _ => (&entry.value, None),
            };

            let constraint = self.constraint(kind)?;
            if let Some(default) = default {
                let value = constant(&Expression::new(self.source, default.clone()))?;
                let value = convert(&value, &constraint.kind)
                    .map_err(|error| error.at(self.source.span(&default.range)))?;
                defaults.insert(name.clone(), value);
            }
            each.insert(name, constraint);
        }

        let kinds = each
            .iter()
            .map(|(name, it)| (name.clone(), it.kind.clone()));
        Ok(Constraint::new(
            Type::Object(kinds.collect(), optional),
            Inner::Attributes { each, defaults },
        ))
    }

    fn no_type(&self, expr: &Expr) -> Error {
        let help =
            "write string, number, bool, any, list(…), set(…), map(…), tuple([…]) or object({…})";
        Error::invalid("this is not a type")
            .at(self.source.span(&expr.range))
            .with_help(help)
    }
}

fn as_call(expr: &Expr) -> Option<(&str, &[Expr])> {
    match &*expr.kind {
        Kind::Call {
            name,
            arguments,
            expands: false,
        } => Some((name, arguments)),
        _ => None,
    }
}
