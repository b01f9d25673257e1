//! The facts about an unknown: its type, its refinements, and its origin.
//!
//! Refinements decide a condition such as `"arn:${x.id}" != ""` during a plan. They never leave the
//! crate. Origins are explained in [`trace`](crate::expression::trace).

use super::{Data, Value};
use pravo_model::Type;
use std::sync::Arc;
use unicode_segmentation::UnicodeSegmentation;

#[derive(Clone, Debug)]
pub(crate) struct Unknown {
    pub(super) kind: Arc<Type>,
    pub(crate) origin: Option<Origin>,
    is_not_null: bool,
    range: Range,
}

/// The values that an unknown may turn out to have.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Range {
    Any,
    /// The strings that begin with this.
    Prefix(String),
    /// The numbers within these bounds, or the collections with such a length.
    Between(i64, i64),
}

/// The source of an unknown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Origin {
    /// The object of the node with this index.
    Node(usize),
    /// The operands with this index in the trace.
    Operands(usize),
    /// Any node that the text reaches.
    Anywhere,
}

impl Value {
    pub(crate) fn unknown(kind: impl Into<Arc<Type>>) -> Self {
        let unknown = Unknown {
            kind: kind.into(),
            origin: None,
            is_not_null: false,
            range: Range::Any,
        };
        Data::Unknown(unknown.into()).into()
    }

    /// Returns an unknown string that begins with a text.
    pub(crate) fn starting_with(text: &str) -> Self {
        let mut prefix = super::normalized(text.to_owned());

        // The rest may begin with an accent, which would turn a last "e" into "é".
        if !prefix.ends_with(is_separator) {
            let last = prefix.graphemes(true).next_back().unwrap_or_default();
            prefix.truncate(prefix.len() - last.len());
        }
        Self::unknown(Type::String)
            .not_null()
            .within(Range::Prefix(prefix))
    }

    /// Returns the unknown that stands for either of two values of one type.
    pub(crate) fn either(left: &Self, right: &Self, kind: Type) -> Self {
        let mut result = Self::unknown(kind);
        if !left.may_be_null() && !right.may_be_null() {
            result = result.not_null();
        }

        match left.bounds().zip(right.bounds()) {
            Some((one, other)) if left.kind() == right.kind() => {
                result.within(Range::Between(one.0.min(other.0), one.1.max(other.1)))
            }
            _ => result,
        }
    }

    /// Notes that it is not null. As in OpenTofu, that is lost on an unknown without a type.
    pub(crate) fn not_null(self) -> Self {
        self.change_unknown(|it| it.is_not_null = *it.kind != Type::Dynamic)
    }

    /// Narrows the range of an unknown. A list whose length is then certain gets its elements.
    pub(crate) fn within(self, range: Range) -> Self {
        if let Range::Between(least, most) = range
            && least == most
            && !self.may_be_null()
        {
            match self.declared() {
                Some(Type::Number) => return crate::number::Number::from(least).into(),
                Some(Type::List(element)) => {
                    let element = Type::clone(element);
                    let items = vec![Self::unknown(element.clone()); least as usize];
                    return Self::list(element, items);
                }
                _ => {}
            }
        }
        self.change_unknown(|it| it.range = range)
    }

    /// Returns the same unknown after a conversion.
    pub(crate) fn retyped(self, kind: Type) -> Self {
        self.change_unknown(|it| {
            it.kind = kind.into();
            it.range = Range::Any;
        })
    }

    fn change_unknown(mut self, change: impl FnOnce(&mut Unknown)) -> Self {
        if let Data::Unknown(unknown) = &mut self.data {
            change(Arc::make_mut(unknown));
        }
        self
    }

    pub(crate) fn may_be_null(&self) -> bool {
        match &self.data {
            Data::Unknown(unknown) => !unknown.is_not_null,
            _ => self.is_null(),
        }
    }

    /// Returns the text that an unknown string is known to begin with.
    pub(crate) fn prefix(&self) -> &str {
        if let Data::Unknown(unknown) = &self.data
            && let Range::Prefix(text) = &unknown.range
        {
            return text;
        }
        ""
    }

    /// Returns the least and the most that a number may be, or the length of a list, a set or a
    /// map.
    pub(crate) fn bounds(&self) -> Option<(i64, i64)> {
        let exact = match &self.data {
            Data::Unknown(unknown) => match unknown.range {
                Range::Between(least, most) => return Some((least, most)),
                _ => return None,
            },
            Data::Number(number) => number.to_i64()?,
            _ if self.element_type().is_none() => return None,
            Data::Sequence(sequence) => sequence.elements.len() as i64,
            Data::Mapping(mapping) => mapping.elements.len() as i64,
            _ => return None,
        };
        Some((if self.has_unknown_shape() { 1 } else { exact }, exact))
    }

    /// Returns true if it is an unknown whose refinements rule out a known value.
    pub(super) fn excludes(&self, other: &Self) -> bool {
        if !self.is_unknown() || other.is_unknown() {
            return false;
        }

        match (other.data(), self.bounds().zip(other.bounds())) {
            (Data::Null(_), _) => !self.may_be_null(),
            (Data::String(text), _) => !text.starts_with(self.prefix()),
            (_, Some((own, others))) => others.1 < own.0 || own.1 < others.0,
            _ => false,
        }
    }

    /// Returns true if a part of it is an unknown without an origin.
    pub(crate) fn has_untraced(&self) -> bool {
        self.summary().has_untraced
    }

    /// Gives an origin to each unknown part that has none.
    pub(crate) fn traced_to(&self, origin: Origin) -> Self {
        if !self.has_untraced() {
            return self.clone();
        }
        self.map_elements(|it| it.traced_to(origin))
            .change_unknown(|it| it.origin = Some(origin))
    }

    /// Removes the origins, because each unknown part now depends on more than they say.
    pub(crate) fn untraced(&self) -> Self {
        if !self.summary().has_traced {
            return self.clone();
        }
        self.map_elements(Self::untraced)
            .change_unknown(|it| it.origin = None)
    }
}

/// Returns true for the blanks and signs that OpenTofu trusts at the end of a prefix. A combining
/// stroke would turn `=` into `≠`, and likewise `<` and `>`. The backtick is an accent itself.
fn is_separator(character: char) -> bool {
    match character {
        ' ' | '\t' => true,
        '<'..='>' | '`' => false,
        _ => character.is_ascii_punctuation(),
    }
}
