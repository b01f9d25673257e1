//! The body of a node, extracted from the evaluator as a tree of plain values.

use crate::{Position, SpecErrors};
use pravo_model::Number;

/// A value of the specification.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Body {
    /// `null`.
    Null,
    /// `true` or `false`.
    Bool(bool),
    /// A number.
    Number(Number),
    /// A string.
    String(String),
    /// A list.
    List(Vec<Item>),
    /// A struct: its regular fields, and the required ones that are missing.
    Struct(Vec<Entry>),
    /// A value that is not concrete, with the reason.
    Open(Open),
    /// A value of a type that no provider accepts, such as `bytes`.
    Foreign(&'static str),
    /// A reference to an unknown value of the wrong type. Only null would fit both types, and
    /// nobody wrote null.
    Unfit {
        /// The path that it refers to.
        on: String,
        /// The name of that value's type, such as `number`.
        found: &'static str,
    },
}

/// An element of a list.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Item {
    /// Its value.
    pub body: Body,
    /// Its source position.
    pub position: Option<Position>,
}

/// A field of a struct.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Entry {
    /// The label, without quotes.
    pub label: String,
    /// Its value, or `None` if the field is required and missing.
    pub body: Option<Body>,
    /// True if the value is open and the user's own constraint does not allow null.
    pub rejects_null: bool,
    /// True if the value is only a type such as `string`, so that the attribute may stay unset.
    pub is_bare_type: bool,
    /// True if the value is open although the field is marked with `!`.
    pub is_required: bool,
    /// Its source position.
    pub position: Option<Position>,
}

/// The reason why a value is not concrete.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Open {
    /// It refers to a node, so it may become known with an apply.
    Node,
    /// It refers to nothing: the provider picks the value.
    Nothing,
    /// It refers to an attribute of a node that is known to be null.
    Null,
    /// It depends on something else that is not concrete.
    Depends {
        /// The path it depends on, as the specification names it.
        on: String,
        /// True if that path is a tag.
        tag: bool,
    },
    /// Its evaluation fails with these errors.
    Fails(SpecErrors),
}

impl Body {
    /// Returns true if no part of it is open.
    pub(crate) fn is_concrete(&self) -> bool {
        match self {
            Self::List(items) => items.iter().all(|it| it.body.is_concrete()),
            Self::Struct(entries) => {
                let mut bodies = entries.iter().map(|it| it.body.as_ref());
                bodies.all(|it| it.is_some_and(Self::is_concrete))
            }
            Self::Open(_) | Self::Unfit { .. } => false,
            Self::Null | Self::Bool(_) | Self::Number(_) | Self::String(_) | Self::Foreign(_) => {
                true
            }
        }
    }

    /// Returns the fields of a struct; none for anything else.
    pub(crate) fn entries(&self) -> &[Entry] {
        match self {
            Self::Struct(entries) => entries,
            _ => &[],
        }
    }

    /// Returns the name of the value's type, for messages.
    pub(crate) fn kind(&self) -> &'static str {
        match self {
            Self::Null => "null",
            Self::Bool(_) => "bool",
            Self::Number(_) => "number",
            Self::String(_) => "string",
            Self::List(_) => "list",
            Self::Struct(_) => "struct",
            Self::Open(_) => "a value that is not concrete",
            Self::Foreign(kind) | Self::Unfit { found: kind, .. } => kind,
        }
    }
}
