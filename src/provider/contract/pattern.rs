//! Describes the values that a plugin may return, and finds where a response departs from them.
//!
//! `plan.rs` derives a [`Pattern`] from a configuration, and `result.rs` derives one from a plan.
//! Neither looks at the response: [`Pattern::mismatches`] is the only walk over it.

use super::parts::{keys, part};
use super::sets::match_up;
use pravo_model::{AttributePath, Data, PathStep, Type};
use std::collections::HashMap;
use std::ops::RangeInclusive;

/// A set of allowed values. From `Scalar` on, the variants match no null or unknown value.
pub(super) enum Pattern<'a> {
    /// Every value.
    Any,
    /// No value.
    Never(Mismatch),
    /// This value, and all that the pattern matches.
    Also(&'a Data, Box<Self>),
    /// All that the pattern matches, except this value.
    Except(&'a Data, Mismatch, Box<Self>),
    /// The values of the pattern whose own type, if they carry one, fits this type.
    OfType(&'a Type, Box<Self>),
    /// This string, number or bool.
    Scalar(&'a Data),
    /// An object with a pattern for each attribute.
    Object(Vec<(&'a str, Self)>),
    /// A map with exactly these keys, which are sorted.
    Map(Vec<(&'a str, Self)>),
    /// A list or tuple with a pattern for each element.
    List(Vec<Self>),
    /// A set that these elements can become, with the pattern of each.
    Set(&'a [Data], HashMap<&'a Data, Self>),
    /// A set that can end up as large as this one.
    SetOfSize(&'a [Data]),
    /// A set of any size, whose elements all match one pattern.
    SetOf(Box<Self>),
}

/// The way in which a value departs from its pattern.
#[derive(Clone, Copy)]
pub(super) enum Mismatch {
    Null,
    Unknown,
    Length {
        expected: usize,
        found: usize,
    },
    Keys,
    Elements,
    Type,
    Value,
    /// A rule that brings its own message.
    Rule(&'static str),
}

impl<'a> Pattern<'a> {
    /// Returns the pattern of a single value.
    pub(super) fn only(value: &'a Data, message: &'static str) -> Self {
        Self::Never(Mismatch::Rule(message)).also(value)
    }

    pub(super) fn also(self, value: &'a Data) -> Self {
        Self::Also(value, Box::new(self))
    }

    pub(super) fn except(self, value: &'a Data, message: &'static str) -> Self {
        Self::Except(value, Mismatch::Rule(message), Box::new(self))
    }

    /// Returns the places at which a value does not match.
    pub(super) fn mismatches(&self, value: &Data) -> Vec<(AttributePath, Mismatch)> {
        let here = |mismatch| vec![(AttributePath::default(), mismatch)];
        let length = |expected, found| here(Mismatch::Length { expected, found });

        match (self, value.untyped()) {
            (Self::Any, _) => Vec::new(),
            (Self::Never(mismatch), _) => here(*mismatch),
            (Self::Also(allowed, _), _) if allowed.means(value) => Vec::new(),
            (Self::Except(refused, mismatch, _), _) if refused.means(value) => here(*mismatch),
            (Self::OfType(kind, _), _) if has_other_type(value, kind) => here(Mismatch::Type),
            (Self::Also(_, rest) | Self::Except(_, _, rest) | Self::OfType(_, rest), _) => {
                rest.mismatches(value)
            }

            (_, Data::Null) => here(Mismatch::Null),
            (_, Data::Unknown) => here(Mismatch::Unknown),
            (Self::Scalar(expected), found) if *expected == found => Vec::new(),

            (Self::Object(attributes), Data::Map(_)) => {
                in_entries(attributes, value, PathStep::Attribute)
            }
            (Self::Map(entries), Data::Map(_)) => {
                if entries.iter().map(|(key, _)| *key).ne(keys(value)) {
                    return here(Mismatch::Keys);
                }
                in_entries(entries, value, PathStep::Key)
            }
            (Self::List(patterns), Data::List(items)) => {
                if patterns.len() != items.len() {
                    return length(patterns.len(), items.len());
                }
                let pairs = patterns.iter().zip(items).enumerate();
                pairs
                    .flat_map(|(index, (it, item))| it.below(item, || PathStep::Index(index)))
                    .collect()
            }

            (Self::Set(expected, patterns), Data::List(items)) => {
                let may_be = |it: &Data, item: &Data| patterns[it].mismatches(item).is_empty();
                if items.len() > expected.len() || !match_up(expected, items, may_be) {
                    return here(Mismatch::Elements);
                }
                Vec::new()
            }
            (Self::SetOfSize(expected), Data::List(items)) => {
                let allowed = final_sizes(expected);
                if !final_sizes(items).any(|size| allowed.contains(&size)) {
                    return length(expected.len(), items.len());
                }
                Vec::new()
            }
            (Self::SetOf(pattern), Data::List(items)) => {
                items.iter().flat_map(|it| pattern.mismatches(it)).collect()
            }

            _ => here(Mismatch::Value),
        }
    }

    /// Returns the mismatches in a part of a value, with the step that leads to that part.
    fn below(&self, value: &Data, step: impl Fn() -> PathStep) -> Vec<(AttributePath, Mismatch)> {
        let mut mismatches = self.mismatches(value);
        for (path, _) in &mut mismatches {
            path.0.insert(0, step());
        }
        mismatches
    }
}

fn in_entries(
    patterns: &[(&str, Pattern<'_>)],
    value: &Data,
    step: fn(String) -> PathStep,
) -> Vec<(AttributePath, Mismatch)> {
    patterns
        .iter()
        .flat_map(|(name, pattern)| pattern.below(part(value, name), || step(name.to_string())))
        .collect()
}

fn has_other_type(value: &Data, expected: &Type) -> bool {
    matches!(value, Data::Dynamic(own, _) if expected.unify(own).is_none())
}

/// Returns the sizes that a set can have once it is known. Unknown elements may turn out equal.
fn final_sizes(items: &[Data]) -> RangeInclusive<usize> {
    if items.iter().all(Data::is_wholly_known) {
        items.len()..=items.len()
    } else {
        1..=items.len()
    }
}
