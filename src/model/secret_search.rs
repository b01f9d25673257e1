//! Looks for many secrets in a text at once.

use aho_corasick::{AhoCorasick, AhoCorasickKind};
use std::collections::BTreeSet;

/// The length in bytes from which a secret is looked for in what a provider returns.
pub const MIN_EQUAL_BYTES: usize = 4;

/// The length in bytes from which a secret is also found inside a longer string. A shorter one
/// could be there by chance.
pub const MIN_INFIX_BYTES: usize = 8;

/// The number of long secrets from which building an automaton costs less than trying each.
const MIN_FOR_AUTOMATON: usize = 32;

/// Finds a secret in a string that equals it, and a long one anywhere. White space around a secret
/// does not count.
#[derive(Debug)]
pub struct SecretSearch {
    short: BTreeSet<String>,
    long: Vec<String>,
    automaton: Option<AhoCorasick>,
}

impl SecretSearch {
    /// Prepares a search for these secrets.
    pub fn new(secrets: impl IntoIterator<Item: AsRef<str>>) -> Self {
        let secrets = secrets.into_iter().map(|it| it.as_ref().trim().to_owned());
        let (short, long): (BTreeSet<_>, _) = secrets.partition(|it| it.len() < MIN_INFIX_BYTES);

        let mut builder = AhoCorasick::builder();
        builder.kind(Some(AhoCorasickKind::NoncontiguousNFA));
        let automaton = (long.len() >= MIN_FOR_AUTOMATON).then(|| builder.build(&long));
        Self {
            short,
            long: Vec::from_iter(long),
            automaton: automaton.and_then(Result::ok),
        }
    }

    /// Returns true if it has no secret to look for.
    pub fn is_empty(&self) -> bool {
        self.short.is_empty() && self.long.is_empty()
    }

    /// Returns true if a string holds one of the secrets.
    pub fn is_in(&self, text: &str) -> bool {
        self.found_in(text).next().is_some()
    }

    /// Returns true if a key holds a long secret. Short words are too common as keys.
    pub fn is_in_key(&self, key: &str) -> bool {
        key.len() >= MIN_INFIX_BYTES && self.is_in(key)
    }

    /// Returns the secrets that a string holds. One may come several times.
    pub fn found_in<'a>(&'a self, text: &str) -> impl Iterator<Item = &'a str> {
        let at_once = self.automaton.iter().flat_map(move |automaton| {
            let matches = automaton.find_overlapping_iter(text);
            matches.map(|it| &self.long[it.pattern()])
        });
        let rest = self.automaton.as_ref().map_or(&*self.long, |_| &[]);
        let one_by_one = rest.iter().filter(move |it| text.contains(*it));

        let equal = self.short.get(text.trim()).into_iter();
        equal.chain(at_once).chain(one_by_one).map(String::as_str)
    }
}

#[cfg(test)]
mod tests {
    use super::{MIN_FOR_AUTOMATON, SecretSearch};

    #[test]
    fn few_and_many_secrets_are_found_alike() {
        for count in [0, MIN_FOR_AUTOMATON] {
            let own = ["pin1", " password\n", "password-2"].map(str::to_owned);
            let others = (0..count).map(|it| format!("another-{it}"));
            let search = SecretSearch::new(others.chain(own));

            let found = |text| Vec::from_iter(search.found_in(text));
            assert_eq!(found("my password-2."), ["password", "password-2"]);
            assert_eq!(found("pin1\n"), ["pin1"]);
            assert_eq!(found("my pin1, passwor"), [""; 0]);
        }
    }
}
