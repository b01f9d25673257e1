//! Concrete data, which builtins return and encoders write, and its JSON form.

pub(crate) mod json_reader;
pub(crate) mod json_writer;

use num_bigint::BigInt;

use crate::number::{Decimal, Number};

/// An opaque reference to a value of the evaluator. Only the `Host` that created it can use it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Handle(pub u64);

/// A concrete value, which functions return and encoders write.
#[derive(Clone, Debug, PartialEq)]
pub enum Data {
    /// `null`.
    Null,
    /// A bool.
    Bool(bool),
    /// A number.
    Number(Number),
    /// A number that prints with the text of its literal (elements of list literals do).
    Literal(Number, Box<str>),
    /// A string.
    String(String),
    /// Bytes.
    Bytes(Vec<u8>),
    /// A closed list.
    List(Vec<Data>),
    /// A struct of regular fields, in order. Equal names unify.
    Struct(Vec<(String, Data)>),
    /// A value that the evaluator already has, such as an element of an argument.
    Value(Handle),
    /// A value with a YAML tag.
    Tagged(Box<str>, Box<Data>),
}

impl Data {
    /// Creates a list of strings.
    pub fn strings<S: Into<String>>(items: impl IntoIterator<Item = S>) -> Self {
        Self::List(items.into_iter().map(|s| Self::String(s.into())).collect())
    }

    /// Creates a list of values that the evaluator already has.
    pub fn values(items: impl IntoIterator<Item = Handle>) -> Self {
        Self::List(items.into_iter().map(Self::Value).collect())
    }

    /// Converts a function's result to an int if it is integral at 34 digits, and otherwise to a
    /// float.
    pub fn decimal(value: Decimal) -> Self {
        Self::Number(Number::from_result(value))
    }
}

impl From<bool> for Data {
    fn from(value: bool) -> Self {
        Self::Bool(value)
    }
}

impl From<i64> for Data {
    fn from(value: i64) -> Self {
        Self::Number(Number::int(value))
    }
}

impl From<usize> for Data {
    fn from(value: usize) -> Self {
        Self::Number(Number::from_int_decimal(Decimal::from_u64(value as u64)))
    }
}

impl From<f64> for Data {
    fn from(value: f64) -> Self {
        Self::Number(Number::float(value))
    }
}

impl From<BigInt> for Data {
    fn from(value: BigInt) -> Self {
        Self::Number(Number::from_int_decimal(Decimal::from_bigint(&value)))
    }
}

impl From<String> for Data {
    fn from(value: String) -> Self {
        Self::String(value)
    }
}

impl From<&str> for Data {
    fn from(value: &str) -> Self {
        Self::String(value.to_owned())
    }
}

impl From<Vec<u8>> for Data {
    fn from(value: Vec<u8>) -> Self {
        Self::Bytes(value)
    }
}
