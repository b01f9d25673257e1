//! JSON: the canonical text that everything kept is written in, and provider values as JSON.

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
pub use plain::{from_plain, infer_type, to_document, to_plain};
pub use typed::{from_json, to_json};
pub use types::{type_from_json, type_to_json};

use std::fmt;

/// How deep a kept value may be nested. Readers of JSON stop at 128, and a record holds its values
/// some levels down.
pub const MAX_DEPTH: usize = 100;

/// Whether a JSON text is nested deeper than a limit. Most texts have fewer brackets than that,
/// which is quicker to find out.
pub(crate) fn is_deeper(text: &str, limit: usize) -> bool {
    memchr::memchr2_iter(b'{', b'[', text.as_bytes())
        .nth(limit)
        .is_some()
        && depth(text) > limit
}

/// A value that has no place in JSON or does not fit its type: where, and why. It never shows
/// the value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error {
    path: Vec<String>,
    problem: String,
}

impl Error {
    /// A problem with the value itself, such as "is not known".
    pub fn new(problem: impl Into<String>) -> Self {
        Self {
            path: Vec::new(),
            problem: problem.into(),
        }
    }

    /// The same problem, seen from the object or list that holds the value at `name`.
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

/// Reads a stored object. An editor may have put a byte order mark before it.
///
/// # Errors
/// The rest of a sentence that begins with the object's name. It quotes no value.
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
