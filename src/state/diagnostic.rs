//! What a person is told: an error or a warning, its details and its place.

pub mod text;

use crate::Address;

/// How grave a diagnostic is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Severity {
    /// The command fails.
    Error,
    /// The command goes on.
    Warning,
}

/// One error or warning.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Diagnostic {
    /// Error or warning.
    pub severity: Severity,
    /// One sentence that names the thing and says what was expected.
    pub summary: String,
    /// Further lines, shown below the summary as they stand; may be empty.
    pub detail: String,
    /// The path of the attribute that a provider complains about, in CUE's form.
    pub attribute: Option<String>,
}

impl Diagnostic {
    /// An error of one sentence.
    pub fn error(summary: impl Into<String>) -> Self {
        Self::new(Severity::Error, summary)
    }

    /// A warning of one sentence.
    pub fn warning(summary: impl Into<String>) -> Self {
        Self::new(Severity::Warning, summary)
    }

    fn new(severity: Severity, summary: impl Into<String>) -> Self {
        Self {
            severity,
            summary: summary.into(),
            detail: String::new(),
            attribute: None,
        }
    }
}

/// Writes a word as a shell takes it: in quotes where a character could mean something there.
pub fn shell_word(word: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || "_./:=,@%+-".contains(c);
    match !word.is_empty() && word.chars().all(plain) {
        true => word.to_owned(),
        false => format!("'{}'", word.replace('\'', "'\\''")),
    }
}

/// Names the first of some addresses and counts the others.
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
