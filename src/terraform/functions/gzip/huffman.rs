//! Builds Huffman codes of a limited length.

/// The canonical code of an alphabet.
pub(super) struct Code {
    /// The number of bits of each symbol, or 0 for one that does not occur.
    pub(super) lengths: Vec<usize>,
    /// The bits of each symbol, in the order in which they are written.
    pub(super) bits: Vec<usize>,
}

impl Code {
    pub(super) fn with_lengths(lengths: Vec<usize>) -> Self {
        let mut bits = vec![0; lengths.len()];
        let mut next: usize = 0;
        for length in 1..=lengths.iter().copied().max().unwrap_or(0) {
            for symbol in (0..lengths.len()).filter(|it| lengths[*it] == length) {
                bits[symbol] = next.reverse_bits() >> (usize::BITS as usize - length);
                next += 1;
            }
            next <<= 1;
        }
        Self { lengths, bits }
    }

    /// Finds the shortest code for symbols that occur so many times, by the package-merge
    /// algorithm.
    pub(super) fn shortest(counts: &[usize], max_length: usize) -> Self {
        let mut symbols = Vec::from_iter((0..counts.len()).filter(|it| counts[*it] > 0));
        symbols.sort_by_key(|it| counts[*it]);

        // An item is a weight, with true for a symbol. So a package comes before a symbol of its
        // weight.
        let mut levels: Vec<Vec<(usize, bool)>> = Vec::new();
        for _ in 0..max_length {
            let pairs = levels
                .last()
                .into_iter()
                .flat_map(|below| below.as_chunks::<2>().0);
            let mut items = Vec::from_iter(pairs.map(|pair| (pair[0].0 + pair[1].0, false)));
            items.extend(symbols.iter().map(|it| (counts[*it], true)));
            items.sort_unstable();
            levels.push(items);
        }

        let mut lengths = vec![0; counts.len()];
        let mut taken = (2 * symbols.len()).saturating_sub(2).max(symbols.len());
        for items in levels.iter().rev() {
            let count = items[..taken]
                .iter()
                .filter(|(_, is_symbol)| *is_symbol)
                .count();
            for symbol in &symbols[..count] {
                lengths[*symbol] += 1;
            }
            taken = 2 * (taken - count);
        }
        Self::with_lengths(lengths)
    }

    /// Returns the number of bits that symbols take which occur so many times.
    pub(super) fn size(&self, counts: &[usize]) -> usize {
        counts
            .iter()
            .zip(&self.lengths)
            .map(|(count, length)| count * length)
            .sum()
    }
}
