//! The viewer on a large state: the time to the first picture, searches, and the server's memory.
//!
//! `cargo bench --bench view [-- SIZE…]` (10,000 resources without sizes). It needs Linux, and the
//! tools that `.ci/browser` installs.

#![allow(clippy::print_stdout, reason = "a bench prints its figures")]
#![allow(unreachable_pub, reason = "what benches share is theirs alone")]

mod common;

use std::error::Error;
use std::process::{Command, Stdio};

const PRAVO: &str = env!("CARGO_BIN_EXE_pravo");

fn main() -> Result<(), Box<dyn Error>> {
    for size in common::process::sizes(&[10_000]) {
        let dir = tempfile::tempdir()?;
        common::estate::write(dir.path(), size)?;
        let root = dir.path().join("pravo");
        let run = |command: &mut Command| {
            command
                .env("PRAVO_OFFLINE", "1")
                .env("PRAVO_CACHE_DIR", dir.path().join("cache"));
            let has_passed = command.status()?.success();
            has_passed
                .then_some(())
                .ok_or::<Box<dyn Error>>(format!("{command:?} failed").into())
        };
        for words in ["init", "apply -auto-approve", "plan"] {
            let mut pravo = Command::new(PRAVO);
            run(pravo
                .args(words.split(' '))
                .current_dir(&root)
                .stdout(Stdio::null()))?;
        }
        println!("\n{size} resources");
        run(Command::new("node")
            .args(["tests/browser/measure.js", PRAVO])
            .arg(&root))?;
    }
    Ok(())
}
