//! An index of how secrets begin, which masking consults at every position of a text.

use rustc_hash::FxHashSet;

/// A secret of at least this length is masked wherever it occurs, and a shorter one only as a whole
/// word. Otherwise the password `a` would mask every `a`.
pub(super) const LONG: usize = 6;

/// The number of slots in the table of byte pairs.
const SLOTS: usize = 4096;

/// The first [`LONG`] bytes of each secret, or all of a shorter one. Few positions of a text begin
/// with one, so masking costs little however many secrets there are.
#[derive(Clone, Debug, Default)]
pub(super) struct SecretPrefixes {
    all: FxHashSet<Box<[u8]>>,
    /// Marks the slot for the first two bytes of each long secret. This rules out most positions
    /// without hashing. The table is empty until there is a long secret.
    pairs: Vec<bool>,
    has_short: bool,
}

impl SecretPrefixes {
    /// Adds the start of a secret.
    pub(super) fn insert(&mut self, secret: &[u8]) {
        if secret.len() < LONG {
            self.has_short = true;
        } else {
            self.pairs.resize(SLOTS, false);
            self.pairs[slot(secret)] = true;
        }
        self.all.insert(secret[..secret.len().min(LONG)].into());
    }

    /// Adds the starts in another index.
    pub(super) fn join(&mut self, other: &Self) {
        other.all.iter().for_each(|start| self.insert(start));
    }

    /// Returns true if a text begins with the first [`LONG`] bytes of a long secret.
    pub(super) fn begins_long(&self, text: &[u8]) -> bool {
        text.len() >= LONG
            && self.pairs.get(slot(text)) == Some(&true)
            && self.all.contains(&text[..LONG])
    }

    /// Returns true if any secret is shorter than [`LONG`].
    pub(super) fn has_short(&self) -> bool {
        self.has_short
    }

    /// Returns true if a word of fewer than [`LONG`] bytes is a secret.
    pub(super) fn is_short(&self, word: &[u8]) -> bool {
        self.all.contains(word)
    }
}

/// Returns the slot for the first two bytes of a text that has at least two.
fn slot(text: &[u8]) -> usize {
    (usize::from(text[0]) * 67 + usize::from(text[1])) % SLOTS
}

#[cfg(test)]
mod tests {
    use super::{LONG, SecretPrefixes};
    use proptest::collection::vec;
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    /// Short texts of few different bytes, so that they often begin alike.
    fn bytes() -> impl Strategy<Value = Vec<u8>> {
        vec(
            prop_oneof![6 => Just(b'a'), 1 => Just(0), 1 => Just(255)],
            0..9,
        )
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..Default::default() })]

        #[test]
        fn the_index_agrees_with_a_search(secrets in vec(bytes(), 0..8), text in bytes()) {
            let mut halves = [SecretPrefixes::default(), SecretPrefixes::default()];
            for (n, secret) in secrets.iter().enumerate() {
                halves[n % 2].insert(secret);
            }
            let [mut starts, other] = halves;
            starts.join(&other);
            let mut long = secrets.iter().filter_map(|secret| secret.get(..LONG));
            prop_assert_eq!(starts.begins_long(&text), long.any(|start| text.starts_with(start)));
            prop_assert_eq!(starts.has_short(), secrets.iter().any(|it| it.len() < LONG));
            if text.len() < LONG {
                prop_assert_eq!(starts.is_short(&text), secrets.contains(&text));
            }
        }
    }
}
