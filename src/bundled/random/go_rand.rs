//! Draws seeded values, with the same bits as the released plugin.
//!
//! The numbers follow `x[n] = x[n-607] + x[n-273]` modulo 2⁶⁴. The first 607 are a fixed table,
//! mixed with the sequence `y[n] = 48271 y[n-1]` modulo 2³¹ - 1 that starts from the seed.

use std::collections::VecDeque;
use std::iter::{repeat_with, successors};

/// The table, one signed integer a line. It is the state of the same recurrence after 7.8e12 steps;
/// a test derives it.
const WORDS: &str = include_str!("go_rand_words.txt");

const LONG_LAG: usize = 607;
const SHORT_LAG: usize = 273;
const MODULUS: i64 = (1 << 31) - 1;

/// The last [`LONG_LAG`] numbers, oldest first.
pub(super) struct Source(VecDeque<u64>);

impl Source {
    pub(super) fn from_text(seed: &str) -> Self {
        const CHECKSUM: crc::Crc<u64> = crc::Crc::<u64>::new(&crc::CRC_64_GO_ISO);
        Self::new(CHECKSUM.checksum(seed.as_bytes()).cast_signed())
    }

    pub(super) fn new(seed: i64) -> Self {
        let table = WORDS
            .lines()
            .filter_map(|line| line.parse().ok())
            .map(i64::cast_unsigned);
        let mut numbers = Vec::from_iter(table.zip(seed_words(seed, 20)).map(|(a, b)| a ^ b));

        // The table runs backwards in time, and starts in the middle.
        numbers.reverse();
        numbers.rotate_left(SHORT_LAG);
        Self(numbers.into())
    }

    fn int63(&mut self) -> i64 {
        let next = self.0[0].wrapping_add(self.0[LONG_LAG - SHORT_LAG]);
        self.0.pop_front();
        self.0.push_back(next);
        next.cast_signed() & i64::MAX
    }

    /// Returns a number from 0 to below `limit`, or `None` if `limit` is not positive.
    pub(super) fn below(&mut self, limit: i64) -> Option<i64> {
        let bits = if limit <= MODULUS { 31 } else { 63 };

        // Numbers beyond the last multiple of the limit would favour small results.
        let rounds = (1_u64 << bits).checked_div(limit.try_into().ok()?)?;
        repeat_with(|| self.int63() >> (63 - bits))
            .find(|number| (number / limit).cast_unsigned() < rounds)
            .map(|number| number % limit)
    }

    /// Returns the numbers from 0 to below `count` in a random order.
    pub(super) fn permutation(&mut self, count: usize) -> Vec<usize> {
        let mut order = Vec::from_iter(0..count);
        for last in 0..count {
            order.swap(last, self.below(last as i64 + 1).unwrap_or(0) as usize);
        }
        order
    }
}

/// Returns words that each overlay three terms of the seed's sequence, `shift` bits apart.
fn seed_words(seed: i64, shift: u32) -> impl Iterator<Item = u64> {
    let start = Some(seed.rem_euclid(MODULUS)).filter(|it| *it != 0);
    let mut terms = successors(start.or(Some(89_482_311)), |y| Some(y * 48_271 % MODULUS)).skip(21);
    repeat_with(move || {
        terms
            .by_ref()
            .take(3)
            .fold(0, |word, y| word << shift ^ y.cast_unsigned())
    })
}

#[cfg(test)]
mod tests;
