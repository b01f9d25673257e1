//! Sets the size of the tests that try many seeds or steps, and finds the programs that they start
//! and a directory for their files.
//!
//! Without `PRAVO_TEST_TIMES` each of them runs a small sample. With 1 it has its full size, as in
//! CI, and a higher number multiplies its rounds.

use std::path::PathBuf;
use std::sync::LazyLock;

/// A sample takes one step of so many.
const STRIDE: usize = 5;

/// The directory that Linux keeps in memory.
const MEMORY: &str = "/dev/shm";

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

/// Returns the number in `RUST_TEST_THREADS`, for the tests whose harness does not read it.
#[expect(
    clippy::disallowed_methods,
    reason = "whoever runs the tests decides this"
)]
pub fn threads() -> Option<usize> {
    let text = std::env::var("RUST_TEST_THREADS").ok()?;
    Some(text.parse().expect("RUST_TEST_THREADS is a number"))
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

/// Returns the directory for the files of tests that are not about the disk.
///
/// Each apply syncs its files several times, which costs nothing in memory. `TMPDIR` chooses
/// another directory.
#[expect(
    clippy::disallowed_methods,
    reason = "whoever runs the tests decides this"
)]
pub fn scratch_directory() -> PathBuf {
    static IS_IN_MEMORY: LazyLock<bool> =
        LazyLock::new(|| std::env::var_os("TMPDIR").is_none() && is_memory_usable());

    if *IS_IN_MEMORY {
        MEMORY.into()
    } else {
        std::env::temp_dir()
    }
}

/// Returns true if the directory in memory has room, and lets the tests run the scripts that they
/// write there.
#[cfg(target_os = "linux")]
fn is_memory_usable() -> bool {
    use rustix::fs::{StatVfsMountFlags as Flags, statvfs};

    /// The tests need this many free bytes. A container often has only 64 MiB.
    const ROOM: u64 = 4 << 30;

    statvfs(MEMORY).is_ok_and(|it| {
        !it.f_flag.intersects(Flags::NOEXEC | Flags::RDONLY) && it.f_bavail * it.f_frsize >= ROOM
    })
}

#[cfg(not(target_os = "linux"))]
fn is_memory_usable() -> bool {
    false
}
