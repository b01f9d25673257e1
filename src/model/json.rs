//! Canonical JSON, which all stored objects use, and conversions between provider values and JSON.

mod canonical;
mod direct;
mod fields;
mod plain;
mod typed;
mod types;

pub(crate) use canonical::compact;
pub use canonical::{canonical, depth, pretty};
pub(crate) use direct::from_text;
pub use fields::{Fields, Writer};
pub use plain::{from_plain, infer_type, to_plain};
pub use typed::{from_json, to_json};
pub use types::{type_from_json, type_to_json};

use std::fmt;

/// The maximum nesting depth of a stored value. JSON parsers stop at 128, and a record adds a few
/// levels around its values.
pub const MAX_DEPTH: usize = 100;

/// Returns true if a JSON text is nested deeper than `limit`. It first counts the brackets, which
/// is faster and rules out most texts.
pub(crate) fn is_deeper(text: &str, limit: usize) -> bool {
    memchr::memchr2_iter(b'{', b'[', text.as_bytes())
        .nth(limit)
        .is_some()
        && depth(text) > limit
}

/// The error for a value that can't be written as JSON or does not match its type. It gives the
/// path and the reason, never the value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error {
    path: Vec<String>,
    problem: String,
}

impl Error {
    /// Creates an error about the value itself, such as "is not known".
    pub fn new(problem: impl Into<String>) -> Self {
        Self {
            path: Vec::new(),
            problem: problem.into(),
        }
    }

    /// Prepends `name` to the path of the error.
    #[must_use]
    pub fn below(mut self, name: &str) -> Self {
        self.path.push(name.to_owned());
        self
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.path.is_empty() {
            return write!(f, "the value {}", self.problem);
        }
        let path: Vec<&str> = self.path.iter().rev().map(String::as_str).collect();
        write!(f, "{} {}", path.join("."), self.problem)
    }
}

impl std::error::Error for Error {}

/// Parses a stored object, ignoring a byte order mark.
///
/// # Errors
/// Returns the rest of a sentence that begins with the object's name. It quotes no value.
pub fn parse<'a, T: serde::Deserialize<'a>>(bytes: &'a [u8]) -> Result<T, String> {
    let bytes = bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(bytes);
    serde_json::from_slice(bytes).map_err(|error| {
        format!(
            "is damaged at line {}, column {}",
            error.line(),
            error.column()
        )
    })
}

#[cfg(test)]
mod tests;
