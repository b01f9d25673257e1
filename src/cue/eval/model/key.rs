//! Names for vertices and frames that are the same in every trial of a choice.

/// A hash of the way in which something came about. A trial builds its own vertices and frames,
/// with the same keys as those of every other trial.
///
/// Keys are compared only within one vertex, its ancestors and its trails, so 64 bits are plenty.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub(crate) struct Key(u64);

impl Key {
    /// Joins keys whose order and number of repetitions do not matter.
    pub(crate) fn of_set(mut keys: Vec<Key>) -> Key {
        keys.sort();
        keys.dedup();
        keys.into_iter().fold(Key::NONE, Key::with)
    }

    pub(crate) const NONE: Key = Key(0);

    #[inline]
    pub(crate) fn with(self, part: impl Into<u64>) -> Key {
        Key(scramble(scramble(self.0) ^ part.into()))
    }
}

impl From<Key> for u64 {
    #[inline]
    fn from(key: Key) -> u64 {
        key.0
    }
}

/// Spreads each bit over the whole word. Different words stay different.
#[inline]
fn scramble(word: u64) -> u64 {
    const ODD: u64 = 0x9e37_79b9_7f4a_7c15;
    let word = (word ^ word >> 32).wrapping_add(ODD).wrapping_mul(ODD);
    (word ^ word >> 29).wrapping_mul(ODD)
}
