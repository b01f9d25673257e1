//! Plain data: the values that providers, records and plans hold.

mod entries;
mod stored;

pub use entries::Entries;

use crate::Number;

/// A provider value without its type. A separate [`crate::Type`] tells lists, sets and tuples
/// apart, and maps from objects.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Default)]
pub enum Data {
    /// The null value.
    #[default]
    Null,
    /// True or false.
    Bool(bool),
    /// An exact decimal number.
    Number(Number),
    /// Text, in Unicode.
    String(String),
    /// The elements of a list, set or tuple, in order.
    List(Vec<Data>),
    /// The entries of a map, or the attributes of an object, by name.
    Map(Entries),
    /// A value together with its type, for an attribute that accepts any type
    /// (`DynamicPseudoType`).
    Dynamic(Box<crate::Type>, Box<Data>),
    /// A value that is known only after an apply.
    Unknown,
}

impl Data {
    /// Returns true if no part of the value is unknown.
    pub fn is_wholly_known(&self) -> bool {
        match self {
            Self::Unknown => false,
            Self::List(items) => items.iter().all(Self::is_wholly_known),
            Self::Map(entries) => entries.values().all(Self::is_wholly_known),
            Self::Dynamic(_, value) => value.is_wholly_known(),
            _ => true,
        }
    }

    /// Returns true if two values are equivalent. Nulls are equal whatever their types, and so are
    /// unknown values, because a provider may know a type that the configuration leaves open.
    pub fn means(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Dynamic(one, a), Self::Dynamic(other, b)) => {
                (a.is_null() || one.unify(other).is_some()) && a.means(b)
            }
            (Self::Dynamic(_, inner), open @ (Self::Null | Self::Unknown))
            | (open @ (Self::Null | Self::Unknown), Self::Dynamic(_, inner)) => **inner == *open,
            (Self::List(a), Self::List(b)) => {
                a.len() == b.len() && a.iter().zip(b).all(|(a, b)| a.means(b))
            }
            (Self::Map(a), Self::Map(b)) => {
                let mut pairs = a.iter().zip(b);
                a.len() == b.len() && pairs.all(|((x, a), (y, b))| x == y && a.means(b))
            }
            (one, other) => one == other,
        }
    }

    /// Returns true if the value is null.
    pub fn is_null(&self) -> bool {
        matches!(self, Self::Null)
    }

    /// Returns the attribute or entry with this name, if the value is a map.
    pub fn get(&self, name: &str) -> Option<&Data> {
        match self {
            Self::Map(entries) => entries.get(name),
            Self::Dynamic(_, value) => value.get(name),
            _ => None,
        }
    }

    /// Returns the value without the type that a dynamic attribute gives it.
    pub fn untyped(&self) -> &Data {
        match self {
            Self::Dynamic(_, value) => value.untyped(),
            value => value,
        }
    }

    /// Returns the elements of a list, set or tuple. Any other value has none.
    pub fn elements(&self) -> &[Data] {
        match self.untyped() {
            Self::List(items) => items,
            _ => &[],
        }
    }

    /// Returns the text, if the value is a string.
    pub fn as_str(&self) -> Option<&str> {
        match self {
            Self::String(text) => Some(text),
            _ => None,
        }
    }
}

impl From<&str> for Data {
    fn from(text: &str) -> Self {
        Self::String(text.to_owned())
    }
}

impl From<String> for Data {
    fn from(text: String) -> Self {
        Self::String(text)
    }
}

impl From<bool> for Data {
    fn from(value: bool) -> Self {
        Self::Bool(value)
    }
}

impl From<i64> for Data {
    fn from(value: i64) -> Self {
        Self::Number(value.into())
    }
}

#[cfg(test)]
mod tests;
