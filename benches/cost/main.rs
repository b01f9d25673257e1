//! How cost grows with the size of a specification: CPU time and peak memory of whole commands at
//! N and 10 N resources, for shapes whose edges grow linearly. Linear cost gives ratios up to 10.
//!
//! `cargo bench --bench cost [-- N… SHAPE…]` (N is 400 by default, and all shapes run). Each
//! command runs once, with the bundled plugins, whose CPU time is included.

#![allow(clippy::print_stdout, reason = "a bench prints its figures")]
#![allow(unreachable_pub, reason = "what benches share is theirs alone")]

#[path = "../common/process.rs"]
#[allow(dead_code, reason = "no bench uses all of it")]
mod process;
mod shapes;

use process::{Figure, once, ran_one, sizes};
use shapes::{SHAPES, Shape};
use std::error::Error;
use std::fs;
use std::process::Command;

const PRAVO: &str = env!("CARGO_BIN_EXE_pravo");

/// The steps in their order: name, arguments, and the revision that the specification has.
const STEPS: [(&str, &str, u32); 4] = [
    ("validate", "validate", 1),
    ("first plan", "plan", 1),
    ("apply", "apply -auto-approve", 1),
    ("plan after an edit", "plan", 2),
];

type Result<T> = std::result::Result<T, Box<dyn Error>>;

fn main() -> Result<()> {
    if ran_one() {
        return Ok(());
    }
    let mut failed = Vec::new();
    let chosen = chosen()?;
    for size in sizes(&[400]) {
        println!(
            "\nCPU time and peak memory: {size} resources | {}",
            10 * size
        );
        for shape in &chosen {
            println!("{}", shape.name);
            if let Err(error) = compare(shape, size) {
                println!("  {error}");
                failed.push(shape.name);
            }
        }
    }
    if failed.is_empty() {
        return Ok(());
    }
    Err(format!("failed to measure {}", failed.join(", ")).into())
}

/// Returns the shapes that the arguments name, or all.
fn chosen() -> Result<Vec<&'static Shape>> {
    let find = |name: String| {
        let found = SHAPES.iter().find(|shape| shape.name == name);
        let names = || SHAPES.map(|shape| shape.name).join(", ");
        found.ok_or_else(|| format!("unknown shape {name}; want one of {}", names()).into())
    };
    let named = process::names().into_iter().map(find);
    let named: Vec<&Shape> = named.collect::<Result<_>>()?;
    if named.is_empty() {
        return Ok(SHAPES.iter().collect());
    }
    Ok(named)
}

fn compare(shape: &Shape, size: usize) -> Result<()> {
    let (small, large) = (measure(shape, size)?, measure(shape, 10 * size)?);
    let cells = |f: Figure| format!("{:>8.3} s {:>7.1} MiB", f.cpu_seconds, f.mebibytes);
    for (((name, ..), small), large) in STEPS.iter().zip(small).zip(large) {
        println!(
            "  {name:<20} {} | {} | {:>6.1}x CPU {:>5.1}x memory",
            cells(small),
            cells(large),
            large.cpu_seconds / small.cpu_seconds,
            large.mebibytes / small.mebibytes
        );
    }
    Ok(())
}

/// Runs all steps in a new directory.
fn measure(shape: &Shape, size: usize) -> Result<Vec<Figure>> {
    let dir = tempfile::tempdir()?;
    let root = dir.path().join("root");
    fs::create_dir(&root)?;
    fs::write(dir.path().join("cli.tfrc"), "")?;
    fs::write(root.join("input.txt"), "input")?;
    let run = |words: &str, revision: u32| -> Result<Figure> {
        fs::write(root.join("main.cue"), shape.text(size, revision))?;
        let mut command = Command::new(PRAVO);
        command
            .current_dir(&root)
            .args(words.split(' '))
            .env("PRAVO_OFFLINE", "1")
            .env("TF_CLI_CONFIG_FILE", dir.path().join("cli.tfrc"))
            .env("PRAVO_CACHE_DIR", dir.path().join("cache"));
        Ok(once(&mut command, &[0])?)
    };
    run("init", 1)?;
    let steps = STEPS.iter();
    steps
        .map(|(_, words, revision)| run(words, *revision))
        .collect()
}
