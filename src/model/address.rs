//! Node addresses: the path of a node in the specification, and its text form.

mod groups;

pub use groups::Groups;
pub(crate) use groups::pattern;

use crate::Name;
use std::fmt;

/// One step of a path: a field's label or a list index.
#[derive(
    Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, serde::Serialize, serde::Deserialize,
)]
pub enum Step {
    /// A field, by its label without quotes.
    Field(String),
    /// A list element, counted from 0.
    Index(usize),
}

/// The path of a node in the specification, such as `ports.a` or `servers[0]`.
///
/// Its text form is CUE's: labels that are not identifiers are quoted (`hosts."a-b"`), list
/// elements stand in brackets. Equality, order and hash are those of the text form.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Address(Name);

impl Address {
    /// Returns true if this address is `path` or is nested under it.
    pub fn is_in(&self, path: &str) -> bool {
        let rest = self.as_str().strip_prefix(path);
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
    }

    /// Builds an address from its steps.
    pub fn from_steps(steps: &[Step]) -> Self {
        let mut text = String::new();
        for step in steps {
            push_step(&mut text, step);
        }
        Self(text.into())
    }

    /// Parses an address, as found in a record or on the command line.
    ///
    /// # Errors
    /// Fails if the text is not a path in CUE syntax.
    pub fn parse(text: &str) -> Result<Self, String> {
        // Most addresses have no quotes and no index, and so only one way to be written.
        if text.split('.').all(is_identifier) {
            return Ok(Self(text.into()));
        }
        let steps = parse_steps(text).ok_or_else(|| not_an_address(text))?;
        Ok(Self::from_steps(&steps))
    }

    /// Rebuilds an address from the result of [`Address::as_str`], without checking it.
    pub(crate) fn restored(text: &str) -> Self {
        Self(text.into())
    }

    /// Returns the address that has the steps of `inner` after its own.
    pub fn join(&self, inner: &Self) -> Self {
        let needs_dot = !self.0.is_empty() && inner.0.starts_with(|first| first != '[');
        let dot = if needs_dot { "." } else { "" };
        Self(format!("{self}{dot}{inner}").into())
    }

    /// Reverses [`Address::join`]. Returns `None` if the address is not in `outer`.
    pub fn strip_prefix(&self, outer: &Self) -> Option<Self> {
        self.is_in(outer.as_str())
            .then(|| Self::from_steps(&self.steps()[outer.steps().len()..]))
    }

    /// Returns the text form.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns the steps of the path. For a group they end before its first `[*]`.
    pub fn steps(&self) -> Vec<Step> {
        if self.0.is_empty() {
            return Vec::new();
        }
        if self.is_group() {
            let written = groups::written_steps(&self.0).into_iter();
            let path = String::from_iter(written.take_while(|step| *step != groups::ANY));
            return parse_steps(&path).unwrap_or_default();
        }
        parse_steps(&self.0).expect("an address is made of steps or parsed")
    }

    /// Returns the last step, which is the `name` of a record: a label, or an index as digits.
    pub fn name(&self) -> String {
        if let Some(last) = self.0.rsplit('.').next().filter(|last| is_identifier(last)) {
            return last.to_owned();
        }
        match self.steps().pop() {
            Some(Step::Field(label)) => label,
            Some(Step::Index(index)) => index.to_string(),
            None => String::new(),
        }
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::borrow::Borrow<str> for Address {
    fn borrow(&self) -> &str {
        &self.0
    }
}

impl serde::Serialize for Address {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.0)
    }
}

impl<'de> serde::Deserialize<'de> for Address {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = <Name as serde::Deserialize>::deserialize(deserializer)?;
        Self::parse_dependency(&text).map_err(serde::de::Error::custom)
    }
}

/// Appends one step to the text form of a path: `.label`, `."quoted"` or `[0]`.
pub fn push_step(text: &mut String, step: &Step) {
    match step {
        Step::Index(index) => text.push_str(&format!("[{index}]")),
        Step::Field(label) => {
            if !text.is_empty() {
                text.push('.');
            }
            push_label(text, label);
        }
    }
}

/// Appends a label in CUE syntax, with quotes unless it is an identifier.
pub fn push_label(text: &mut String, label: &str) {
    if is_identifier(label) {
        text.push_str(label);
        return;
    }
    text.push('"');
    for character in label.chars() {
        match character {
            '"' => text.push_str("\\\""),
            '\\' => text.push_str("\\\\"),
            '\n' => text.push_str("\\n"),
            '\r' => text.push_str("\\r"),
            '\t' => text.push_str("\\t"),
            other if other.is_control() => text.push_str(&format!("\\u{:04x}", other as u32)),
            other => text.push(other),
        }
    }
    text.push('"');
}

/// Returns true if the label of a regular field needs no quotes: it is a letter or `$`, followed by
/// letters, digits, `_` and `$`. A bare `_x` would be hidden and a bare `#x` a definition, so those
/// are quoted.
pub fn is_identifier(label: &str) -> bool {
    let mut characters = label.chars();
    let letter = |c: char| c.is_alphabetic() || c == '$';
    characters.next().is_some_and(letter)
        && characters.all(|c| letter(c) || c.is_numeric() || c == '_')
}

fn not_an_address(text: &str) -> String {
    let mut keys = text
        .split('[')
        .skip(1)
        .filter_map(|it| Some(it.split_once(']')?.0));
    match keys.find(|it| !it.contains('"') && it.contains(char::is_alphabetic)) {
        Some(key) => format!(
            "{text:?} is not an address; write the key as [{key:?}], and put the address in single \
             quotes so that the shell keeps it whole"
        ),
        None => format!("{text:?} is not an address"),
    }
}

fn parse_steps(text: &str) -> Option<Vec<Step>> {
    let mut steps = Vec::new();
    let mut rest = text;
    while !rest.is_empty() {
        let (step, tail) = parse_step(rest, steps.is_empty())?;
        steps.push(step);
        rest = tail;
    }
    (!steps.is_empty()).then_some(steps)
}

/// Parses the step that a text begins with, and returns the rest.
fn parse_step(text: &str, is_first: bool) -> Option<(Step, &str)> {
    if let Some(inner) = text.strip_prefix('[') {
        let (digits, tail) = inner.split_once(']')?;
        return Some((Step::Index(digits.parse().ok()?), tail));
    }

    let label = if is_first {
        text
    } else {
        text.strip_prefix('.')?
    };
    let (label, tail) = parse_label(label)?;
    Some((Step::Field(label), tail))
}

pub(crate) fn parse_label(text: &str) -> Option<(String, &str)> {
    if let Some(quoted) = text.strip_prefix('"') {
        return parse_quoted(quoted);
    }
    let end = text.find(['.', '[']).unwrap_or(text.len());
    let (label, tail) = text.split_at(end);
    is_identifier(label).then(|| (label.to_owned(), tail))
}

pub(crate) fn parse_quoted(text: &str) -> Option<(String, &str)> {
    let mut label = String::new();
    let mut characters = text.char_indices();
    while let Some((at, character)) = characters.next() {
        match character {
            '"' => return Some((label, &text[at + 1..])),
            '\\' => match characters.next()?.1 {
                'n' => label.push('\n'),
                'r' => label.push('\r'),
                't' => label.push('\t'),
                'u' => {
                    let mut code = 0;
                    for _ in 0..4 {
                        code = code * 16 + characters.next()?.1.to_digit(16)?;
                    }
                    label.push(char::from_u32(code)?);
                }
                other @ ('"' | '\\' | '/') => label.push(other),
                _ => return None,
            },
            other => label.push(other),
        }
    }
    None
}

#[cfg(test)]
mod tests;
