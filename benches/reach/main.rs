//! Measures how the cost of a change follows its reach, and draws a chart of each part.
//!
//! `cargo bench --bench reach [-- PART… SIZE…]`. The parts are `edits`, `engine`, `jobs` and
//! `branches`; without any, all of them run. `PRAVO_BENCH_PLUGINS` names a directory with the
//! released `null` and `time` plugins. With that and `tofu` on the path, OpenTofu is measured in
//! the same run. `PRAVO_BENCH_BEFORE` names an earlier build, whose plans are timed but not drawn.
#![allow(clippy::print_stdout, reason = "a bench prints its figures")]
#![allow(clippy::unwrap_used, reason = "a bench that cannot go on fails")]
#![allow(unreachable_pub, reason = "what benches share is theirs alone")]

mod batch;
mod branches;
mod chart;
#[path = "../common"]
#[allow(dead_code, reason = "no bench uses all of it")]
mod common {
    pub mod estate;
    pub mod process;
    pub mod root;
    pub mod together;
}
mod edits;
mod engine;
mod jobs;

use chart::Panel;
use common::process::{ran_one, sizes};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

/// A part of the bench: its name, its usual sizes, and the function that measures them.
type Part = (
    &'static str,
    &'static [usize],
    fn(&[usize]) -> Result<Vec<Panel>>,
);

const PARTS: [Part; 3] = [
    ("edits", &[1000, 10_000], edits::run),
    ("engine", &[1000, 100_000, 1_000_000], engine::run),
    ("jobs", &[1, 4, 16, 64], jobs::run),
];

fn main() -> Result<()> {
    if ran_one() || engine::ran_one_shape() {
        return Ok(());
    }
    let is_named = |name: &str| std::env::args().any(|word| word == name);
    let runs_all = !PARTS.iter().any(|(name, ..)| is_named(name)) && !is_named("branches");
    if runs_all || is_named("branches") {
        branches::run()?;
    }

    for (name, usual, run) in PARTS {
        if runs_all || is_named(name) {
            let file = format!("{}/{name}.svg", env!("CARGO_TARGET_TMPDIR"));
            std::fs::write(&file, chart::svg(&run(&sizes(usual))?)?)?;
            println!("\nThe chart is in {file}");
        }
    }
    Ok(())
}
