//! Attribute paths such as `triggers["stage"]`, and their text form.

mod set;

pub use set::PathSet;

use crate::Type;
use crate::address::push_label;
use serde::{Deserialize, Serialize};
use std::fmt;

/// One step into a value.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub enum PathStep {
    /// An attribute of an object, or a block, by name.
    Attribute(String),
    /// An entry of a map, by key.
    Key(String),
    /// An element of a list or tuple, counted from 0.
    Index(usize),
}

/// A path into the value of a node. An empty path means the whole value.
///
/// It is written in CUE syntax: `subject[0].common_name`, `triggers["stage"]`, `"odd-name"`.
/// Elements of a set can't be addressed, so a path ends at the set.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub struct AttributePath(pub Vec<PathStep>);

/// A reference from one node's configuration to another node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reference {
    /// The part of the configuration that reads.
    pub from: AttributePath,
    /// The node that is read.
    pub to: crate::Address,
    /// The attribute that is read, or `None` for the whole node.
    pub attribute: Option<String>,
}

impl AttributePath {
    /// Returns the path with a key wherever a type has a map. CUE has the same labels for the
    /// entries of a map and the attributes of an object.
    #[must_use]
    pub fn with_keys_of(mut self, mut kind: &Type) -> Self {
        for step in &mut self.0 {
            kind = match (kind, &*step) {
                (Type::Map(inner), PathStep::Attribute(name) | PathStep::Key(name)) => {
                    *step = PathStep::Key(name.clone());
                    inner
                }
                (Type::List(inner) | Type::Set(inner), PathStep::Index(_)) => inner,
                (Type::Object(all, _), PathStep::Attribute(name)) if all.contains_key(name) => {
                    &all[name]
                }
                _ => break,
            };
        }
        self
    }

    /// Creates the path of a top-level attribute.
    pub fn attribute(name: impl Into<String>) -> Self {
        Self(vec![PathStep::Attribute(name.into())])
    }

    /// Returns the path with one more step.
    pub fn then(&self, step: PathStep) -> Self {
        let mut steps = self.0.clone();
        steps.push(step);
        Self(steps)
    }

    /// Parses a path. Returns `None` if the text is invalid.
    pub fn parse(text: &str) -> Option<Self> {
        let mut steps = Vec::new();
        let mut rest = text;
        while !rest.is_empty() {
            let (step, tail) = parse_step(rest, steps.is_empty())?;
            steps.push(step);
            rest = tail;
        }
        Some(Self(steps))
    }
}

impl fmt::Display for AttributePath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut text = String::new();
        for step in &self.0 {
            match step {
                PathStep::Index(index) => text.push_str(&format!("[{index}]")),
                PathStep::Key(key) => {
                    text.push('[');
                    push_quoted(&mut text, key);
                    text.push(']');
                }
                PathStep::Attribute(name) => {
                    if !text.is_empty() {
                        text.push('.');
                    }
                    push_label(&mut text, name);
                }
            }
        }
        f.write_str(&text)
    }
}

fn parse_step(text: &str, first: bool) -> Option<(PathStep, &str)> {
    if let Some(inner) = text.strip_prefix('[') {
        if let Some(quoted) = inner.strip_prefix('"') {
            let (key, tail) = crate::address::parse_quoted(quoted)?;
            return Some((PathStep::Key(key), tail.strip_prefix(']')?));
        }
        let (digits, tail) = inner.split_once(']')?;
        return Some((PathStep::Index(digits.parse().ok()?), tail));
    }
    let label = if first { text } else { text.strip_prefix('.')? };
    let (name, tail) = crate::address::parse_label(label)?;
    Some((PathStep::Attribute(name), tail))
}

/// Appends a quoted string with CUE's escapes.
fn push_quoted(text: &mut String, inner: &str) {
    if crate::address::is_identifier(inner) {
        text.push('"');
        text.push_str(inner);
        text.push('"');
    } else {
        push_label(text, inner);
    }
}

#[cfg(test)]
mod tests;
