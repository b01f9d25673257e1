//! Writes each block in the smallest of the three forms of RFC 1951.

use super::huffman::Code;
use super::matches::Token;

const END_OF_BLOCK: usize = 256;

/// The order in which a header lists the lengths of its own code.
const HEADER_ORDER: [usize; 19] = [
    16, 17, 18, 0, 8, 7, 9, 6, 10, 5, 11, 4, 12, 3, 13, 2, 14, 1, 15,
];

#[derive(Default)]
pub(super) struct Writer {
    pub(super) bytes: Vec<u8>,
    /// The number of bits that are still free in the last byte.
    free: usize,
}

/// A symbol, with the number that follows it in `extra_bits` bits.
#[derive(Clone, Copy)]
struct Symbol {
    index: usize,
    extra: usize,
    extra_bits: usize,
}

/// The two codes of a block. That of the literals has the lengths of repetitions too.
struct Codes {
    literals: Code,
    distances: Code,
}

impl Writer {
    pub(super) fn block(&mut self, tokens: &[Token], raw: Option<&[u8]>) {
        let mut symbols = Vec::from_iter(tokens.iter().map(symbols_of));
        symbols.push((Symbol::plain(END_OF_BLOCK), None));
        let literals = count(symbols.iter().map(|(literal, _)| literal));
        let mut distances = count(symbols.iter().flat_map(|(_, distance)| distance));
        if distances.is_empty() {
            distances.push(1);
        }

        let extra: usize = symbols
            .iter()
            .map(|(literal, distance)| literal.extra_bits + distance.map_or(0, |it| it.extra_bits))
            .sum();
        let size_with = |codes: &Codes| {
            3 + codes.literals.size(&literals) + codes.distances.size(&distances) + extra
        };
        let fixed = Codes::fixed();
        let own = Codes {
            literals: Code::shortest(&literals, 15),
            distances: Code::shortest(&distances, 15),
        };
        let own_size = own.header_size() + size_with(&own);

        let smallest = own_size.min(size_with(&fixed));
        if let Some(raw) =
            raw.filter(|it| it.len() <= u16::MAX.into() && (it.len() + 5) * 8 < smallest)
        {
            return self.stored(raw, false);
        }
        let codes = if own_size < size_with(&fixed) {
            self.bits(0b100, 3);
            self.header(&own);
            own
        } else {
            self.bits(0b010, 3);
            fixed
        };

        for (literal, distance) in symbols {
            self.symbol(&codes.literals, literal);
            if let Some(distance) = distance {
                self.symbol(&codes.distances, distance);
            }
        }
    }

    pub(super) fn stored(&mut self, raw: &[u8], is_last: bool) {
        self.bits(is_last.into(), 3);
        self.free = 0;
        self.bits(raw.len(), 16);
        self.bits(!raw.len(), 16);
        self.bytes.extend(raw);
    }

    /// Describes the codes of a block that has its own.
    fn header(&mut self, codes: &Codes) {
        let runs = runs(&[&codes.literals.lengths[..], &codes.distances.lengths].concat());
        let code = Code::shortest(&count(runs.iter()), 7);
        let mut listed =
            Vec::from(HEADER_ORDER.map(|index| code.lengths.get(index).copied().unwrap_or(0)));
        while listed.len() > 4 && listed.ends_with(&[0]) {
            listed.pop();
        }

        self.bits(codes.literals.lengths.len() - 257, 5);
        self.bits(codes.distances.lengths.len() - 1, 5);
        self.bits(listed.len() - 4, 4);
        for length in listed {
            self.bits(length, 3);
        }
        for run in runs {
            self.symbol(&code, run);
        }
    }

    fn symbol(&mut self, code: &Code, symbol: Symbol) {
        self.bits(code.bits[symbol.index], code.lengths[symbol.index]);
        self.bits(symbol.extra, symbol.extra_bits);
    }

    /// Writes the lowest bits of a number.
    fn bits(&mut self, number: usize, count: usize) {
        for bit in 0..count {
            if self.free == 0 {
                self.bytes.push(0);
                self.free = 8;
            }
            let last = self.bytes.len() - 1;
            self.bytes[last] |= u8::from(number >> bit & 1 == 1) << (8 - self.free);
            self.free -= 1;
        }
    }
}

impl Codes {
    fn fixed() -> Self {
        Self {
            literals: Code::with_lengths([&[8; 144][..], &[9; 112], &[7; 24], &[8; 8]].concat()),
            distances: Code::with_lengths(vec![5; 30]),
        }
    }

    fn header_size(&self) -> usize {
        let mut trial = Writer::default();
        trial.header(self);
        trial.bytes.len() * 8 - trial.free
    }
}

impl Symbol {
    fn plain(index: usize) -> Self {
        Self {
            index,
            extra: 0,
            extra_bits: 0,
        }
    }

    /// Encodes a number. The symbol says where its highest bit is, and has the `kept` bits after
    /// that.
    fn of_number(first: usize, number: usize, kept: usize) -> Self {
        let extra_bits = (number >> kept).checked_ilog2().unwrap_or(0) as usize;
        Self {
            index: first + (extra_bits << kept) + (number >> extra_bits),
            extra: number,
            extra_bits,
        }
    }
}

/// Returns a literal alone, or a length with its distance.
fn symbols_of(token: &Token) -> (Symbol, Option<Symbol>) {
    match *token {
        Token::Literal(byte) => (Symbol::plain(byte.into()), None),
        Token::Repetition { length, distance } => {
            let length = match length {
                258 => Symbol::plain(285),
                _ => Symbol::of_number(257, length - 3, 2),
            };
            (length, Some(Symbol::of_number(0, distance - 1, 1)))
        }
    }
}

/// Returns how often each symbol occurs, up to the last that does.
fn count<'a>(symbols: impl Iterator<Item = &'a Symbol>) -> Vec<usize> {
    let mut counts = Vec::new();
    for symbol in symbols {
        counts.resize(counts.len().max(symbol.index + 1), 0);
        counts[symbol.index] += 1;
    }
    counts
}

/// Encodes the lengths of a code, with one symbol for each run of equal ones.
fn runs(lengths: &[usize]) -> Vec<Symbol> {
    let mut symbols = Vec::new();
    for run in lengths.chunk_by(|a, b| a == b) {
        let mut left = run.len();
        while left > 0 {
            let (index, least, extra_bits) = match (run[0], left) {
                (0, 11..) => (18, 11, 7),
                (0, 3..) => (17, 3, 3),
                (_, 3..) if left < run.len() => (16, 3, 2),
                (length, _) => (length, 1, 0),
            };
            let extra = (left - least).min((1 << extra_bits) - 1);
            symbols.push(Symbol {
                index,
                extra,
                extra_bits,
            });
            left -= least + extra;
        }
    }
    symbols
}
