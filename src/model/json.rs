//! Canonical JSON, which all stored objects use, and conversions between provider values and JSON.

mod canonical;
mod direct;
mod fields;
mod plain;
mod typed;
mod types;

pub(crate) use canonical::compact;
pub use canonical::{canonical, depth, elements, pretty};
pub(crate) use direct::from_text;
pub use fields::{Fields, Writer};
pub use plain::{from_plain, infer_type, to_plain};
pub use typed::{from_json, to_json};
pub use types::{type_from_json, type_to_json};

use crate::{PathStep, Type};
use std::fmt;

/// The maximum nesting depth of a stored value: 100 levels, and the blocks of a resource around it.
pub const MAX_DEPTH: usize = 110;

/// The maximum nesting depth of a JSON text that holds such values. One of any type comes with its
/// type, which takes up to three levels for each of its own.
pub(crate) const MAX_TEXT_DEPTH: usize = 3 * MAX_DEPTH + 20;

/// Parses a text that holds values. serde_json alone would stop at 128 levels.
///
/// # Errors
/// Fails if it is not valid, does not fit the type, or is too deep for any value.
pub fn from_str<'a, T: serde::Deserialize<'a>>(text: &'a str) -> serde_json::Result<T> {
    from_slice(text.as_bytes())
}

/// Like [`from_str`], for bytes.
///
/// # Errors
/// See [`from_str`].
pub fn from_slice<'a, T: serde::Deserialize<'a>>(bytes: &'a [u8]) -> serde_json::Result<T> {
    let mut reader = serde_json::Deserializer::from_slice(bytes);
    if !is_deeper(bytes, MAX_TEXT_DEPTH) {
        reader.disable_recursion_limit();
    }

    let value = T::deserialize(&mut reader)?;
    reader.end().map(|()| value)
}

/// Returns true if a JSON text is nested deeper than `limit`. It first counts the brackets, which
/// is faster and rules out most texts.
pub(crate) fn is_deeper(text: &[u8], limit: usize) -> bool {
    memchr::memchr2_iter(b'{', b'[', text).nth(limit).is_some() && depth(text) > limit
}

/// The error for a value that can't be written as JSON or does not match its type. It gives the
/// path and the reason, never the value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error {
    /// The path to the value, innermost step first.
    pub reversed_path: Vec<PathStep>,
    /// What is wrong with the value.
    pub problem: Problem,
}

/// What is wrong with a value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Problem {
    /// It does not have this type.
    WrongType(Type),
    /// It is an attribute that the type of its object lacks.
    NotInSchema,
    /// The rest of a sentence about it, such as "is not known".
    Other(String),
}

impl Error {
    /// Creates an error about the value itself, such as "is not known".
    pub fn new(problem: impl Into<String>) -> Self {
        Problem::Other(problem.into()).into()
    }

    /// Prepends the attribute `name` to the path of the error.
    #[must_use]
    pub fn below(self, name: &str) -> Self {
        self.inside(PathStep::Attribute(name.to_owned()))
    }

    fn inside(mut self, step: PathStep) -> Self {
        self.reversed_path.push(step);
        self
    }
}

impl From<Problem> for Error {
    fn from(problem: Problem) -> Self {
        Self {
            reversed_path: Vec::new(),
            problem,
        }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.reversed_path.is_empty() {
            return write!(f, "the value {}", self.problem);
        }

        let steps = self.reversed_path.iter().rev().map(|step| match step {
            PathStep::Attribute(name) | PathStep::Key(name) => name.clone(),
            PathStep::Index(index) => index.to_string(),
        });
        write!(f, "{} {}", Vec::from_iter(steps).join("."), self.problem)
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let wanted = match self {
            Self::NotInSchema => return f.write_str("is not in the schema"),
            Self::Other(text) => return f.write_str(text),
            Self::WrongType(kind) => match kind {
                Type::Bool => "a bool",
                Type::Number => "a number",
                Type::String => "a string",
                Type::Dynamic => "a value with its type",
                Type::List(_) => "a list",
                Type::Set(_) => "a set",
                Type::Map(_) => "a map",
                Type::Object(..) => "an object",
                Type::Tuple(_) => "a tuple of the right length",
            },
        };
        write!(f, "is not {wanted}")
    }
}

impl std::error::Error for Error {}

/// Returns a JSON file without the byte order mark that an editor may have given it.
pub fn without_mark(bytes: &[u8]) -> &[u8] {
    bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(bytes)
}

/// Parses a stored object, ignoring a byte order mark.
///
/// # Errors
/// Returns the rest of a sentence that begins with the object's name. It quotes no value.
pub fn parse<'a, T: serde::Deserialize<'a>>(bytes: &'a [u8]) -> Result<T, String> {
    from_slice(without_mark(bytes)).map_err(|error| {
        format!(
            "is damaged at line {}, column {}",
            error.line(),
            error.column()
        )
    })
}

#[cfg(test)]
mod tests;
