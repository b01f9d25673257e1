//! Sets the size of the tests that try many seeds or steps, and finds the programs that they start.
//!
//! Without `PRAVO_TEST_TIMES` each of them runs a small sample. With 1 it has its full size, as in
//! CI, and a higher number multiplies its rounds.

use std::path::PathBuf;

/// A sample takes one step of so many.
const STRIDE: usize = 5;

/// Returns the number of rounds of a trial.
pub fn rounds(sample: u32, full: u32) -> u32 {
    times().map_or(sample, |times| full * times)
}

/// Returns the size of a trial's estate or history. No number multiplies that.
pub fn size(sample: usize, full: usize) -> usize {
    times().map_or(sample, |_| full)
}

/// Returns the distance between the steps that a sweep tries.
pub fn stride() -> usize {
    times().map_or(STRIDE, |_| 1)
}

#[expect(
    clippy::disallowed_methods,
    reason = "whoever runs the tests decides this"
)]
fn times() -> Option<u32> {
    let text = std::env::var("PRAVO_TEST_TIMES").ok()?;
    let times = text.parse().ok().filter(|times| *times > 0);
    Some(times.expect("PRAVO_TEST_TIMES is a number above 0"))
}

/// Returns the path of an example, which plain `cargo test` builds in a directory above the test.
///
/// # Panics
/// Panics if it is not built.
pub fn example(name: &str) -> PathBuf {
    let test = std::env::current_exe().expect("a test has a path");
    let mut places = test.ancestors().map(|it| it.join("examples").join(name));
    let found = places.find(|it| it.is_file());
    found.unwrap_or_else(|| panic!("run plain `cargo test`, which builds the example {name}"))
}
