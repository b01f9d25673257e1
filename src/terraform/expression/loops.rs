//! Evaluates `for` expressions and splats.

use super::{ELEMENT, Evaluator};
use crate::error::{Error, Result};
use crate::limits::{MAX_TURNS, Size};
use crate::types;
use crate::value::{Data, Marks, Value};
use pravo_hcl::{Expr, Loop};
use pravo_model::Type;
use std::collections::BTreeMap;

/// Tracks how the values that control a loop or a template affect its whole result.
#[derive(Clone, Copy, Default)]
pub(super) struct Influence {
    pub(super) marks: Marks,
    pub(super) is_unknown: bool,
}

/// Returns true if a value is unknown, or is a set with an element that may yet equal another. A
/// set of objects with unknown attributes is known, as the usual validation of a certificate needs.
fn is_unknown_to_loops(value: &Value) -> bool {
    let items = value.items();
    value.has_unknown_shape() && items.is_none_or(|all| all.iter().any(Value::is_unknown))
}

impl Influence {
    pub(super) fn add(&mut self, value: &Value) {
        self.marks = self.marks.union(value.marks());
        self.is_unknown |= is_unknown_to_loops(value);
    }

    pub(super) fn join(&mut self, other: Self) {
        self.marks = self.marks.union(other.marks);
        self.is_unknown |= other.is_unknown;
    }

    pub(super) fn apply(self, known: Value, kind: Type) -> Value {
        let result = if self.is_unknown {
            Value::unknown(kind)
        } else {
            known
        };
        result.marked(self.marks)
    }
}

impl<'a> Evaluator<'a> {
    /// Runs a body for each element that passes a condition, with the loop's variables bound.
    pub(super) fn each(
        &mut self,
        head: &'a Loop,
        condition: Option<&'a Expr>,
        body: &mut dyn FnMut(&mut Self) -> Result<()>,
    ) -> Result<Influence> {
        let collection = self.value(&head.collection)?;
        let pairs = pairs(&collection).map_err(|error| error.at(self.span(&head.collection)))?;
        let mut influence = Influence::default();
        influence.add(&collection);

        for (turn, (key, value)) in pairs.into_iter().enumerate() {
            let key = head.key.as_deref().map(|name| (name, key));
            let bindings = key.into_iter().chain([(head.value.as_str(), value)]);
            let passes = self.in_turn(turn, bindings, |evaluator| {
                evaluator.run_if(condition, body)
            });
            influence.add(&passes.map_err(|error| redact_errors(error, &collection))?);
        }
        Ok(influence)
    }

    /// Runs one turn of a loop, with its variables bound.
    pub(crate) fn in_turn<T>(
        &mut self,
        turn: usize,
        bindings: impl IntoIterator<Item = (&'a str, Value)>,
        body: impl FnOnce(&mut Self) -> Result<T>,
    ) -> Result<T> {
        self.turns += 1;
        if self.turns > MAX_TURNS {
            return Err(Error::limit(format!(
                "the loops of one block may take at most {MAX_TURNS} turns"
            )));
        }

        let outer = self.bindings.len();
        self.bindings.extend(bindings);
        self.site.path.push(turn);
        let result = body(self);
        self.site.path.pop();
        self.bindings.truncate(outer);
        result
    }

    /// Runs a body if a condition holds, and returns the value of that condition.
    fn run_if(
        &mut self,
        condition: Option<&'a Expr>,
        body: &mut dyn FnMut(&mut Self) -> Result<()>,
    ) -> Result<Value> {
        let passes = match condition {
            Some(condition) => self.typed(condition, &Type::Bool)?,
            None => true.into(),
        };
        if passes.as_bool() == Some(true) {
            body(self)?;
        }
        Ok(passes)
    }

    pub(super) fn tuple_loop(
        &mut self,
        head: &'a Loop,
        value: &'a Expr,
        condition: Option<&'a Expr>,
    ) -> Result<Value> {
        let mut items = Vec::new();
        let mut size = Size::default();
        let influence = self.each(head, condition, &mut |evaluator| {
            let item = evaluator.value(value)?;
            size.add(item.size());
            items.push(item);
            size.check()
        })?;
        Ok(influence.apply(Value::tuple(items), Type::Dynamic))
    }

    pub(super) fn object_loop(
        &mut self,
        head: &'a Loop,
        key: &'a Expr,
        value: &'a Expr,
        groups: bool,
        condition: Option<&'a Expr>,
    ) -> Result<Value> {
        let mut by_key = BTreeMap::<String, Vec<Value>>::new();
        let mut of_keys = Influence::default();
        let mut size = Size::default();
        let mut influence = self.each(head, condition, &mut |evaluator| {
            let name = evaluator.typed(key, &Type::String)?;
            of_keys.add(&name);
            let Some(text) = name.as_str() else {
                return Ok(());
            };

            let group = by_key.entry(text.to_owned()).or_default();
            if !groups && !group.is_empty() {
                let error = Error::invalid(format!("the key {} comes twice", name.quoted()));
                return Err(error
                    .at(evaluator.span(key))
                    .with_help("to group the values of a key, write ... after the value"));
            }

            let item = evaluator.value(value)?;
            size.add(item.size());
            size.bytes += text.len();
            group.push(item);
            size.check()
        })?;
        influence.join(of_keys);

        let entries = by_key.into_iter().map(|(name, mut group)| {
            let value = if groups {
                Value::tuple(group)
            } else {
                group.swap_remove(0)
            };
            (name, value)
        });
        Ok(influence.apply(Value::object(entries), Type::Dynamic))
    }

    /// Evaluates `base[*].each`. A value that is no sequence counts as one element, and null as
    /// none.
    pub(super) fn splat(&mut self, base: &'a Expr, each: &'a Expr) -> Result<Value> {
        let base = self.value(base)?;
        let opened = base.opened();
        let items = match opened.items() {
            Some(items) => items,
            None if base.is_null() && base.is_sequence() => return Err(base.instead_of("a list")),
            None if base.is_null() || base.is_sequence() => &[],
            None => std::slice::from_ref(&base),
        };
        let items: Vec<Value> = items
            .iter()
            .map(|item| self.with_element(item.clone(), each))
            .collect::<Result<_>>()?;

        let result = match base.element_type().filter(|_| base.is_sequence()) {
            Some(element) => {
                let sample = match items.first() {
                    Some(first) => first.clone(),
                    None => {
                        let sample = Value::unknown(element.clone());
                        let sample = match self.trace() {
                            Some(trace) => trace.made_from(sample, &[]),
                            None => sample,
                        };
                        self.with_element(sample, each)?
                    }
                };
                let element = sample.kind();
                if is_unknown_to_loops(&base) {
                    Value::unknown(types::list(element)).not_null()
                } else if items.iter().all(|item| item.kind() == element) {
                    Value::list(element, items)
                } else {
                    Value::tuple(items)
                }
            }
            None if !base.is_unknown() => Value::tuple(items),
            None if base.is_sequence() => Value::unknown(Value::tuple(items).kind()),
            None => Value::unknown(Type::Dynamic),
        };
        Ok(result.marked(base.marks()))
    }

    fn with_element(&mut self, element: Value, each: &'a Expr) -> Result<Value> {
        self.bindings.push((ELEMENT, element));
        let result = self.value(each);
        self.bindings.pop();
        result
    }
}

/// Returns the keys and the values that a loop goes through. The key in a set is the element
/// itself.
pub(crate) fn pairs(collection: &Value) -> Result<Vec<(Value, Value)>> {
    Ok(match collection.data() {
        Data::Sequence(set) if collection.is_set() => set
            .elements
            .iter()
            .map(|item| (item.clone(), item.clone()))
            .collect(),
        Data::Sequence(list) => (0_usize..)
            .map(Value::from)
            .zip(list.elements.iter().cloned())
            .collect(),
        Data::Mapping(map) => map
            .elements
            .iter()
            .map(|(key, value)| (key.as_str().into(), value.clone()))
            .collect(),
        Data::Unknown(_)
            if collection.is_untyped() || collection.is_sequence() || collection.is_mapping() =>
        {
            Vec::new()
        }
        _ => return Err(collection.instead_of("a collection")),
    })
}

/// Hides an error in a loop over a secret, whose elements have no marks of their own.
fn redact_errors(error: Error, collection: &Value) -> Error {
    if collection.marks().is_empty() {
        return error;
    }
    error.hidden("this loop fails for an element of a sensitive value")
}
