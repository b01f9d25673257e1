//! Generates the same pseudo-random names as the reference implementation. It uses a 128-bit
//! permuted congruential generator (O'Neill 2014, variant DXSM) with the same seed for each file.

/// The generator. Its seed, multiplier and increment are those of the reference implementation.
#[derive(Debug)]
pub(super) struct NameGenerator {
    state: u128,
    /// The last number that each name was given.
    counts: rustc_hash::FxHashMap<String, usize>,
}

impl Default for NameGenerator {
    fn default() -> Self {
        Self {
            state: 123 << 64 | 456,
            counts: Default::default(),
        }
    }
}

impl NameGenerator {
    const MULTIPLIER: u128 = 2_549_297_995_355_413_924 << 64 | 4_865_540_595_714_422_341;
    const INCREMENT: u128 = 6_364_136_223_846_793_005 << 64 | 1_442_695_040_888_963_407;
    const OUTPUT: u64 = 0xda94_2042_e4dd_58b5;

    fn draw(&mut self) -> u64 {
        let state = self.state.wrapping_mul(Self::MULTIPLIER);
        self.state = state.wrapping_add(Self::INCREMENT);
        let (mut high, low) = ((self.state >> 64) as u64, self.state as u64);
        high ^= high >> 32;
        high = high.wrapping_mul(Self::OUTPUT);
        high ^= high >> 48;
        high.wrapping_mul(low | 1)
    }

    /// Returns a free name with a random suffix, which grows until the name is free.
    pub(super) fn any(&mut self, base: &str, mut free: impl FnMut(&str) -> bool) -> String {
        let mut digits = 1;
        loop {
            let number = self.draw() & ((1 << (4 * digits)) - 1);
            let name = format!("{base}_{number:X}");
            if free(&name) {
                return name;
            }
            digits = (digits + 1).min(14);
        }
    }

    /// Returns `base` if it is free, and else counts up until a name is.
    pub(super) fn first(&mut self, base: &str, mut free: impl FnMut(&str) -> bool) -> String {
        let count = self.counts.entry(base.to_owned()).or_default();
        let mut name = base.to_owned();
        while !free(&name) {
            *count += 1;
            name = format!("{base}_{count}");
        }
        name
    }
}
