//! What a plan promises: its known values stay, and its unknown ones may become anything.

use super::pattern::{Mismatch, Pattern};
use super::{Typed, Violation, all_canonical};
use pravo_model::{AttributeKind, Block, Data, NestedBlock, Nesting, Type};

/// Returns the paths at which the result of an apply, or a repeated plan, differs from the plan.
pub fn check_result(typed: Typed<'_>, planned: &Data, actual: &Data) -> Vec<Violation> {
    let (block, kind) = typed;
    let [planned, actual] = match all_canonical([planned, actual], kind) {
        Ok(values) => values,
        Err(violations) => return violations,
    };

    if planned == actual {
        return Vec::new();
    }

    let mismatches = promise(&planned, kind, Place::Block(block)).mismatches(&actual);
    Violation::all(mismatches, describe)
}

/// What the schema says that a value is.
#[derive(Clone, Copy)]
enum Place<'a> {
    Block(&'a Block),
    /// A list, set or map of blocks.
    Blocks(&'a NestedBlock),
    /// An attribute with nested attributes, or a part of one.
    Attribute,
    /// Any other attribute, or a part of one. Its objects may be written as blocks.
    Value,
}

impl Place<'_> {
    /// Returns the place of an entry, or of an element if there is no name.
    fn inside(self, name: Option<&str>) -> Self {
        match self {
            Self::Blocks(nested) => Self::Block(&nested.block),
            Self::Block(block) => match name.and_then(|name| block.nested(name)) {
                Some(nested) if matches!(nested.nesting, Nesting::Single | Nesting::Group) => {
                    Self::Block(&nested.block)
                }
                Some(nested) => Self::Blocks(nested),
                None => match name.and_then(|name| block.attribute(name)) {
                    Some(it) if matches!(it.kind, AttributeKind::Value(_)) => Self::Value,
                    _ => Self::Attribute,
                },
            },
            Self::Attribute | Self::Value => self,
        }
    }
}

/// Returns the values that a planned one may become.
fn promise<'a>(planned: &'a Data, kind: &'a Type, place: Place<'a>) -> Pattern<'a> {
    let pattern = match (planned, place) {
        (Data::Dynamic(own, inner), Place::Attribute | Place::Value) => {
            Pattern::OfType(own, Box::new(promise(inner, own, place)))
        }
        (Data::Dynamic(own, inner), _) => return promise(inner, own, place),

        (Data::Unknown, _) | (Data::Null, Place::Blocks(_)) => Pattern::Any,
        (Data::Null, _) if *kind == Type::Dynamic => Pattern::Any,
        (Data::Null, _) => Pattern::only(planned, "was absent, but is now present"),
        (Data::Bool(_) | Data::Number(_) | Data::String(_), _) => Pattern::Scalar(planned),

        (Data::List(items), Place::Value) if items.iter().any(is_placeholder) => Pattern::Any,
        (Data::List(items), _) => {
            let patterns = items
                .iter()
                .enumerate()
                .map(|(index, it)| promise(it, element_type(kind, index), place.inside(None)));
            match kind {
                Type::Set(_) => Pattern::Set(items, items.iter().zip(patterns).collect()),
                _ => Pattern::List(patterns.collect()),
            }
        }
        (Data::Map(entries), _) => {
            let patterns = entries.iter().map(|(name, it)| {
                let pattern = promise(it, entry_type(kind, name), place.inside(Some(name)));
                (name, pattern)
            });
            match (kind, place) {
                (Type::Map(_), _) | (_, Place::Blocks(_)) => Pattern::Map(patterns.collect()),
                _ => Pattern::Object(patterns.collect()),
            }
        }
    };

    // The protocol lets a later response leave a collection of blocks open.
    match place {
        Place::Blocks(_) => pattern.also(&Data::Null).also(&Data::Unknown),
        Place::Block(_) | Place::Attribute | Place::Value => pattern,
    }
}

/// Returns true for an object that has unknown attributes and no known value. In an attribute that
/// is written as a `dynamic` block, it stands for any number of elements.
fn is_placeholder(element: &Data) -> bool {
    matches!(element, Data::Map(_)) && !element.is_wholly_known() && has_no_value(element)
}

/// The old plugin SDK plans the zero of its type for an attribute that is not set.
fn has_no_value(data: &Data) -> bool {
    match data.untyped() {
        Data::Bool(value) => !value,
        Data::Number(number) => number.to_string() == "0",
        Data::String(text) => text.is_empty(),
        Data::List(items) => items.iter().all(has_no_value),
        Data::Map(entries) => entries.values().all(has_no_value),
        Data::Null | Data::Unknown | Data::Dynamic(..) => true,
    }
}

fn element_type(kind: &Type, index: usize) -> &Type {
    match kind {
        Type::List(inner) | Type::Set(inner) => inner,
        Type::Tuple(kinds) => kinds.get(index).unwrap_or(&Type::Dynamic),
        _ => &Type::Dynamic,
    }
}

fn entry_type<'a>(kind: &'a Type, name: &str) -> &'a Type {
    match kind {
        Type::Map(inner) => inner,
        Type::Object(kinds, _) => kinds.get(name).unwrap_or(&Type::Dynamic),
        _ => &Type::Dynamic,
    }
}

fn describe(mismatch: Mismatch) -> String {
    match mismatch {
        Mismatch::Null => "was present, but is now absent".into(),
        Mismatch::Unknown => "was known, but is now unknown".into(),
        Mismatch::Length { expected, found } => {
            format!("has {found} elements, planned were {expected}")
        }
        Mismatch::Keys => "has other keys than were planned".into(),
        Mismatch::Elements => "has other elements than were planned".into(),
        Mismatch::Type => "has another type than was planned".into(),
        Mismatch::Value => "has another value than was planned".into(),
        Mismatch::Rule(message) => message.into(),
    }
}
