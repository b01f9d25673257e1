//! Splits bytes into literals and repetitions of earlier bytes.

/// The farthest that a repetition may look back.
const WINDOW: usize = 1 << 15;
const SHORTEST: usize = 4;
const LONGEST: usize = 258;

/// The farthest that a repetition of the shortest length is worth looking back.
const NEAR: usize = 4096;

/// A repetition of this length is taken without looking for a longer one at the next byte.
const LONG: usize = 16;

/// A repetition of this length ends a search.
const LONG_ENOUGH: usize = 128;
const MAX_CANDIDATES: usize = 128;
const TOKENS_IN_BLOCK: usize = 1 << 14;
const HASH_BITS: u32 = 17;

#[derive(Clone, Copy)]
pub(super) enum Token {
    Literal(u8),
    Repetition { length: usize, distance: usize },
}

/// An index of the positions that have been passed.
struct History<'a> {
    input: &'a [u8],
    /// The first position that is still in memory. Go keeps two windows, and drops one at a time.
    first: usize,
    /// The number of positions that are in the index.
    indexed: usize,
    /// The last position with each hash.
    latest: Vec<Option<usize>>,
    /// For each position in the window, the one before it with the same hash.
    earlier: Vec<Option<usize>>,
}

/// Calls `write` with the tokens of each block, and with its bytes if those are still in memory.
pub(super) fn for_each_block(input: &[u8], mut write: impl FnMut(&[Token], Option<&[u8]>)) {
    let mut history = History {
        input,
        first: 0,
        indexed: 0,
        latest: vec![None; 1 << HASH_BITS],
        earlier: vec![None; WINDOW],
    };
    let mut tokens = Vec::new();
    let mut block_start = 0;
    let mut at = 0;
    let mut found_ahead = None;

    while at < input.len() {
        let mut token = found_ahead.take().unwrap_or_else(|| history.best_at(at));
        history.advance_to(at + 1);
        if token.length() < LONG && at + 1 < input.len() {
            let next = history.best_at(at + 1);
            if token.length() == 1 || next.length() > token.length() {
                token = Token::Literal(input[at]);
                found_ahead = Some(next);
            }
        }

        tokens.push(token);
        at += token.length();
        if tokens.len() == TOKENS_IN_BLOCK || at == input.len() {
            write(
                &tokens,
                (block_start >= history.first).then(|| &input[block_start..at]),
            );
            tokens.clear();
            block_start = at;
        }
    }
}

impl Token {
    fn length(self) -> usize {
        match self {
            Self::Literal(_) => 1,
            Self::Repetition { length, .. } => length,
        }
    }
}

impl History<'_> {
    /// Adds all positions up to this one to the index.
    fn advance_to(&mut self, at: usize) {
        let end_of_memory = self.first + 2 * WINDOW;
        if at + SHORTEST + LONGEST > end_of_memory && end_of_memory < self.input.len() {
            self.first += WINDOW;
        }

        while self.indexed <= at {
            self.earlier[self.indexed % WINDOW] =
                self.input[self.indexed..].first_chunk().and_then(|bytes| {
                    let hash =
                        u32::from_be_bytes(*bytes).wrapping_mul(0x1e35_a7bd) >> (32 - HASH_BITS);
                    self.latest[hash as usize].replace(self.indexed)
                });
            self.indexed += 1;
        }
    }

    /// Returns the longest repetition that starts at a position, or else its byte.
    fn best_at(&mut self, at: usize) -> Token {
        self.advance_to(at);
        let wanted = &self.input[at..self.input.len().min(at + LONGEST)];
        let oldest = at.saturating_sub(WINDOW).max(self.first);
        let before = |position: &usize| {
            self.earlier[position % WINDOW].filter(|it| (oldest..*position).contains(it))
        };

        let mut best = Token::Literal(wanted[0]);
        for start in std::iter::successors(before(&at), before).take(MAX_CANDIDATES) {
            let length = wanted
                .iter()
                .zip(&self.input[start..])
                .take_while(|(a, b)| a == b)
                .count();
            let distance = at - start;
            if length > best.length()
                && (length > SHORTEST || length == SHORTEST && distance <= NEAR)
            {
                best = Token::Repetition { length, distance };
                if length >= LONG_ENOUGH.min(wanted.len()) {
                    break;
                }
            }
        }
        best
    }
}
