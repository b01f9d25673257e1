//! Scripts of commands with what they print, as data in `tests/commands`.
//!
//! A script is a sentence, commands and files. A line `$ pravo …` is run by a shell in the
//! directory of the files; below it stand its standard output (`> `), its standard error (`! `)
//! and, where it is not 0, its exit code (`? 6`). `-- PATH --` begins a file; a file that stands
//! between commands is written at that moment. `PRAVO_UPDATE=1` rewrites what was printed.
//!
//! Each script is a test of its own: `cargo test --workspace commands::lifecycle::twins` runs
//! `tests/commands/lifecycle/twins.txtar`. Those in `git` need that program, and run with
//! `-- --ignored`. Those in `linux` are skipped on other systems. `tests/bin` has helpers in place
//! of the programs that differ on macOS.
#![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]
#![allow(
    clippy::disallowed_methods,
    reason = "a test reads its own environment"
)]

#[path = "suite/support/transcript.rs"]
mod transcript;
#[expect(dead_code, reason = "the suite uses the rest")]
#[path = "suite/support/world.rs"]
mod world;

use libtest_mimic::{Arguments, Failed, Trial};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use transcript::stable_lines;
use world::{World, text};

/// A part of a script.
enum Part {
    /// Text that is neither a command nor a file.
    Text(String),
    /// A command and what it printed.
    Run(String, String),
    /// A file.
    File(String, String),
}

fn main() -> ExitCode {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/commands");
    let trials = Vec::from_iter(scripts(&root).into_iter().map(|path| {
        let name = path.strip_prefix(&root).unwrap().with_extension("");
        let name = format!("commands::{}", name.display()).replace('/', "::");
        let needs_git = name.starts_with("commands::git::");
        let needs_linux = name.starts_with("commands::linux::") && !cfg!(target_os = "linux");
        Trial::test(name, move || check(&path)).with_ignored_flag(needs_git || needs_linux)
    }));
    assert!(!trials.is_empty(), "tests/commands holds no script");

    let mut arguments = Arguments::from_args();
    arguments.test_threads = arguments.test_threads.or_else(pravo_trials::threads);
    libtest_mimic::run(&arguments, trials).exit_code()
}

/// Runs a script and fails if the output differs from what the script records.
fn check(path: &Path) -> Result<(), Failed> {
    let recorded = fs::read_to_string(path)?;
    let actual = run(path, &recorded);
    if actual == recorded {
        Ok(())
    } else if std::env::var_os("PRAVO_UPDATE").is_some() {
        Ok(fs::write(path, actual)?)
    } else {
        Err(format!("{}\n{}", path.display(), difference(&recorded, &actual)).into())
    }
}

fn scripts(root: &Path) -> Vec<PathBuf> {
    let mut directories = vec![root.to_owned()];
    let mut found = Vec::new();
    while let Some(directory) = directories.pop() {
        for entry in fs::read_dir(directory).unwrap() {
            let path = entry.unwrap().path();
            match path.extension() {
                _ if path.is_dir() => directories.push(path),
                Some(extension) if extension == "txtar" => found.push(path),
                _ => panic!("{} is not a script", path.display()),
            }
        }
    }
    found.sort();
    found
}

fn difference(before: &str, after: &str) -> String {
    let mut out = String::new();
    let (old, new): (Vec<_>, Vec<_>) = (before.lines().collect(), after.lines().collect());
    for op in similar::capture_diff_slices(similar::Algorithm::Myers, &old, &new) {
        if op.tag() != similar::DiffTag::Equal {
            out.extend(op.old_range().map(|line| format!("- {}\n", old[line])));
            out.extend(op.new_range().map(|line| format!("+ {}\n", new[line])));
        }
    }
    out
}

fn parse(script: &str) -> Vec<Part> {
    let mut parts: Vec<Part> = Vec::new();
    for line in script.split_inclusive('\n') {
        if let Some(command) = line.strip_prefix("$ ") {
            parts.push(Part::Run(command.trim_end().to_owned(), String::new()));
            continue;
        }
        if let Some(path) = line
            .strip_prefix("-- ")
            .and_then(|l| l.trim_end().strip_suffix(" --"))
        {
            parts.push(Part::File(path.to_owned(), String::new()));
            continue;
        }
        let printed = [">", "!", "?"].iter().any(|mark| line.starts_with(mark));
        match parts.last_mut() {
            Some(Part::File(_, content)) => content.push_str(line),
            Some(Part::Run(_, output)) if printed => output.push_str(line),
            Some(Part::Text(text)) => text.push_str(line),
            _ => parts.push(Part::Text(line.to_owned())),
        }
    }
    parts
}

/// Runs a script and gives it back with what was printed.
fn run(path: &Path, script: &str) -> String {
    let name = path.file_stem().unwrap().to_string_lossy();
    let world = World::new(&name);
    let parts = parse(script);
    let first_run = parts.iter().position(|part| matches!(part, Part::Run(..)));
    let last_run = parts.iter().rposition(|part| matches!(part, Part::Run(..)));
    let (Some(first_run), Some(last_run)) = (first_run, last_run) else {
        panic!("{} runs nothing", path.display());
    };
    let at_start = |index: usize| index < first_run || index > last_run;
    for (index, part) in parts.iter().enumerate() {
        if let Part::File(path, content) = part
            && at_start(index)
        {
            world.write(path, content);
        }
    }
    let mut out = String::new();
    for (index, part) in parts.iter().enumerate() {
        match part {
            Part::Text(text) => out.push_str(text),
            Part::File(path, content) => {
                if !at_start(index) {
                    world.write(path, content);
                }
                out.push_str(&format!("-- {path} --\n{content}"));
            }
            Part::Run(command, _) => {
                out.push_str(&format!("$ {command}\n{}", printed(&world, command)));
            }
        }
    }
    out
}

fn printed(world: &World, command: &str) -> String {
    let output = world.command("sh").args(["-c", command]).output().unwrap();
    let mut out = String::new();
    for (mark, bytes) in [("> ", &output.stdout), ("! ", &output.stderr)] {
        for line in stable_lines(&text(bytes)) {
            out.push_str(&format!("{mark}{line}"));
            out.truncate(out.trim_end_matches(' ').len());
            out.push('\n');
        }
    }
    match output.status.code() {
        Some(0) => {}
        Some(code) => out.push_str(&format!("? {code}\n")),
        None => out.push_str("? killed\n"),
    }
    out
}
