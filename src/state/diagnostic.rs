//! Errors and warnings, with their details and source positions.

pub mod text;

use crate::{Address, Name};
use serde::{Deserialize, Serialize};
use std::fmt;

/// A position in a file of the specification.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Position {
    /// The file as errors name it, relative to the root: `./web.cue`.
    pub file: Name,
    /// The line, starting at 1.
    pub line: u32,
    /// The column in bytes, starting at 1, as in the `cue` command.
    pub column: u32,
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}:{}", self.file, self.line, self.column)
    }
}

/// The severity of a diagnostic.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Severity {
    /// The command fails.
    Error,
    /// The command continues.
    Warning,
}

/// One error or warning.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Diagnostic {
    /// Error or warning.
    pub severity: Severity,
    /// One sentence that names the thing and says what was expected.
    pub summary: String,
    /// Further lines, which are printed unchanged below the summary. May be empty.
    pub detail: String,
    /// The path of the attribute that a provider complains about, in CUE's form.
    pub attribute: Option<String>,
    /// The resource or data source that a provider complains about.
    pub address: Option<Address>,
    /// The position in the specification. If there are several, `detail` lists them all.
    pub position: Option<Box<Position>>,
}

impl Diagnostic {
    /// Creates an error with only a summary.
    pub fn error(summary: impl Into<String>) -> Self {
        Self::new(Severity::Error, summary)
    }

    /// Creates a warning with only a summary.
    pub fn warning(summary: impl Into<String>) -> Self {
        Self::new(Severity::Warning, summary)
    }

    /// Puts other diagnostics into the detail, as indented lines.
    #[must_use]
    pub fn with_causes(mut self, errors: &[Self]) -> Self {
        let lines = errors.iter().flat_map(|error| {
            let detail = error.detail.lines().map(|line| format!("    {line}\n"));
            std::iter::once(format!("  {}\n", error.summary)).chain(detail)
        });
        self.detail = lines.collect();
        self
    }

    /// Creates a diagnostic of one sentence.
    pub fn new(severity: Severity, summary: impl Into<String>) -> Self {
        Self {
            severity,
            summary: summary.into(),
            detail: String::new(),
            attribute: None,
            address: None,
            position: None,
        }
    }
}

/// Quotes a word for a shell if it contains special characters.
pub fn shell_word(word: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || "_./:=,@%+-".contains(c);
    if !word.is_empty() && word.chars().all(plain) {
        word.to_owned()
    } else {
        format!("'{}'", word.replace('\'', "'\\''"))
    }
}

/// Lists the first `most` addresses, and says how many more there are.
pub fn few<'a>(addresses: impl IntoIterator<Item = &'a Address>, most: usize) -> String {
    let mut addresses = addresses.into_iter();
    let named: Vec<&str> = addresses.by_ref().take(most).map(Address::as_str).collect();
    match addresses.count() {
        0 => named.join(", "),
        more => format!("{} and {more} more", named.join(", ")),
    }
}

/// Names a provider by its source, and by its version if it has one.
pub fn with_version(source: &str, version: &str) -> String {
    match version {
        "" => source.to_owned(),
        version => [source, " v", version].concat(),
    }
}

#[cfg(test)]
mod tests {
    use super::few;
    use crate::Address;

    #[test]
    fn more_addresses_than_a_message_holds_are_counted() {
        let names = ["a", "b", "c"].map(|name| Address::parse(name).unwrap());
        for (count, want) in [(0, ""), (2, "a, b"), (3, "a, b and 1 more")] {
            assert_eq!(few(&names[..count], 2), want);
        }
    }
}
