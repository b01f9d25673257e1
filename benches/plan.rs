//! Whole commands on an estate, beside the peer in the same run: time, peak memory and calls of
//! the provider. Then many applies at once on one state.
//!
//! pravo runs each case twice: in CUE, and on a copy of the peer's own `.tf` files.
//!
//! `cargo bench --bench plan [-- SIZE…]` (1,000 resources without sizes). The peer is `tofu` or
//! `terraform` on the path, up to 10,000 resources. Without a peer the figures stand alone.
//!
//! Both use the same plugin: the released `terraform-provider-null` in the directory that
//! `PRAVO_BENCH_PLUGINS` names, or else the bundled one, whose calls are counted.
//! `PRAVO_BENCH_BEFORE` names an earlier build, which is measured up to the same size.

#![allow(clippy::print_stdout, reason = "a bench prints its figures")]
#![allow(unreachable_pub, reason = "what benches share is theirs alone")]

mod common;

use common::estate;
use common::process::{Figure, earlier, exists, median, middle, once, ran_one, row, sizes};
use common::root::{PRAVO, released_plugins};
use std::error::Error;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;

const PEERS: [&str; 2] = ["tofu", "terraform"];

/// The names of the state, for pravo and for the peer.
const STATES: [&str; 2] = ["pravo.state", "terraform.tfstate"];

/// How often a command is run, unless it takes more than so many seconds.
const RUNS: (usize, f64) = (5, 10.0);

/// What is measured: its name, our words and those of the peer.
const CASES: [(&str, &str, &str); 5] = [
    ("create", "apply -auto-approve", "apply -auto-approve"),
    ("plan, unchanged", "plan", "plan"),
    (
        "plan, unchanged, -refresh=false",
        "plan -refresh=false",
        "plan -refresh=false",
    ),
    (
        "plan, a change that reaches 10",
        "plan -t rev=2",
        "plan -var rev=2",
    ),
    (
        "plan, a change that reaches 10 %",
        "plan -t wide=2",
        "plan -var wide=2",
    ),
];

type Result<T> = std::result::Result<T, Box<dyn Error>>;

fn main() -> Result<()> {
    if ran_one() {
        return Ok(());
    }
    let peer = PEERS.into_iter().find(|program| exists(program));
    for size in sizes(&[1000]) {
        let peer = peer.filter(|_| size <= 10_000);
        println!("\n{size} resources; pravo | {}", peer.unwrap_or("no peer"));
        in_a_directory(|dir| beside_the_peer(dir, size, peer))?;
    }
    in_a_directory(|dir| {
        common::together::applies(&dir.join("pravo"), |words| command(PRAVO, dir, words))
    })
}

fn in_a_directory(work: impl FnOnce(&Path) -> Result<()>) -> Result<()> {
    let dir = std::env::temp_dir().join(format!("pravo-bench-{}", std::process::id()));
    fs::create_dir_all(dir.join("pravo"))?;
    let done = install(&dir).and_then(|()| work(&dir));
    fs::remove_dir_all(&dir)?;
    done
}

/// Gives both programs their plugin. The bundled one writes a line for each call into the file
/// `calls`, if that exists.
fn install(dir: &Path) -> Result<()> {
    let (plugin, shown) = (dir.join("terraform-provider-null"), dir.display());
    let log = format!("export PRAVO_LOG=pravo_bundled=trace; exec 2>> '{shown}/calls'");
    let serve = format!("exec '{PRAVO}' plugin serve null");
    fs::write(
        &plugin,
        format!("#!/bin/sh\nif [ -e '{shown}/calls' ]; then {log}; fi\n{serve}\n"),
    )?;
    fs::set_permissions(plugin, fs::Permissions::from_mode(0o755))?;
    let plugins = released_plugins().unwrap_or_else(|| dir.to_owned());
    let overrides = format!("dev_overrides {{ \"hashicorp/null\" = {plugins:?} }}");
    Ok(fs::write(
        dir.join("cli.tfrc"),
        format!("provider_installation {{\n{overrides}\n}}\n"),
    )?)
}

fn beside_the_peer(dir: &Path, size: usize, peer: Option<&str>) -> Result<()> {
    estate::write(dir, size)?;
    once(&mut command(PRAVO, dir, "init"), &[0])?;
    fs::create_dir(dir.join("folder"))?;
    fs::copy(dir.join("tf/main.tf"), dir.join("folder/main.tf"))?;
    once(&mut in_folder(dir, "init"), &[0])?;

    let earlier = earlier().filter(|_| size <= 10_000);
    if let Some(earlier) = &earlier {
        fs::create_dir(dir.join("earlier"))?;
        fs::copy(dir.join("pravo/main.cue"), dir.join("earlier/main.cue"))?;
        once(&mut command(earlier, dir, "init"), &[0])?;
    }
    for (name, our_words, their_words) in CASES {
        let theirs = peer
            .map(|peer| measure(peer, dir, their_words))
            .transpose()?;
        let beside = theirs.map(|(figure, _)| figure);
        let calls = rows(name, PRAVO, dir, our_words, beside)?;
        if let Some(calls) = calls {
            let theirs = theirs.and_then(|(_, calls)| calls);
            let theirs = theirs.map_or_else(String::new, |calls| format!("{:>17} {calls:>9}", "|"));
            println!("{:<34} {calls:>9}{theirs}", "  calls of the provider");
        }
        folder_rows(dir, their_words, beside)?;
        if let Some(earlier) = &earlier
            && let Err(error) = rows("  the earlier build", earlier, dir, our_words, beside)
        {
            println!("  {error}");
        }
    }
    one_node(dir)
}

/// Prints what the peer's command takes when pravo runs it. A folder is evaluated anew each time,
/// so these are also the figures after an edit.
fn folder_rows(dir: &Path, words: &str, peer: Option<Figure>) -> Result<()> {
    row(
        "  the same .tf files",
        once(&mut in_folder(dir, words), &[0])?,
        peer,
    );

    if words.starts_with("plan") && !words.contains("-refresh") {
        let settings = dir.join("folder/_pravo.cue");
        fs::write(&settings, "$settings: refresh: \"24h\"\n")?;
        let figure = median(RUNS.0, || Ok(()), || in_folder(dir, words))?;
        row("    with a refresh age", figure, peer);
        fs::remove_file(settings)?;
    }
    Ok(())
}

fn in_folder(dir: &Path, words: &str) -> Command {
    let mut command = command(PRAVO, dir, words);
    command.current_dir(dir.join("folder"));
    command
}

/// Prints what a plan takes that reaches one node, and how much of that opens the state.
fn one_node(dir: &Path) -> Result<()> {
    let plan = || command(PRAVO, dir, "plan -v -replace vm_0_0");
    once(&mut plan(), &[0])?;
    row("plan that reaches 1", median(3, || Ok(()), plan)?, None);
    let opening = |_| -> Result<f64> {
        let said = String::from_utf8(plan().output()?.stderr)?;
        let line = said.lines().find(|line| line.starts_with("state "));
        let (_, took) = line
            .and_then(|line| line.split_once("took="))
            .ok_or(said.as_str())?;
        let units = [("µs", 1e-6), ("ms", 1e-3), ("s", 1.0)];
        let seconds = |(unit, factor): (&str, f64)| {
            Some(factor * took.strip_suffix(unit)?.parse::<f64>().ok()?)
        };
        Ok(units.into_iter().find_map(seconds).ok_or(took)?)
    };
    let seconds = middle((0..9).map(opening).collect::<Result<_>>()?);
    println!("{:<34} {seconds:>9.3} s", "  of it, opening the state");
    Ok(())
}

/// Prints what a command of a build of pravo takes. Answers how often it calls the provider.
fn rows(
    name: &str,
    program: &str,
    dir: &Path,
    words: &str,
    peer: Option<Figure>,
) -> Result<Option<usize>> {
    let (figure, calls) = measure(program, dir, words)?;
    row(name, figure, peer);
    if words.starts_with("plan") {
        let forget =
            || fs::remove_dir_all(dir.join("cache/evaluations")).map_err(|e| e.to_string());
        let runs = if figure.seconds < 1.0 { RUNS.0 } else { 3 };
        let evaluated = median(runs, forget, || command(program, dir, words))?;
        row("  without a saved evaluation", evaluated, peer);
        let edit = || edit(&dir.join(directory(program))).map_err(|e| e.to_string());
        let edited = median(runs, edit, || command(program, dir, words))?;
        row("  after an edit", edited, peer);
    }
    Ok(calls)
}

/// Adds a field to the specification. That outdates the evaluation cache and changes no resource.
fn edit(root: &Path) -> std::io::Result<()> {
    let path = root.join("main.cue");
    let text = fs::read_to_string(&path)?;
    fs::write(path, format!("{text}note_{}: true\n", text.len()))
}

/// Times a command, and counts its calls to the provider. The calls are counted in a separate run,
/// as logging them slows the plugin.
fn measure(program: &str, dir: &Path, words: &str) -> Result<(Figure, Option<usize>)> {
    let run = || command(program, dir, words);
    let is_plan = words.starts_with("plan");
    let prepare = || {
        if is_plan {
            Ok(())
        } else {
            start_anew(program, dir).map_err(|error| error.to_string())
        }
    };
    let mut figure = once(&mut run(), &[0])?;
    // The first plan of pravo saves the evaluation, so it is never the one that counts.
    if figure.seconds < RUNS.1 || is_plan && !PEERS.contains(&program) {
        figure = median(RUNS.0, prepare, run)?;
    }
    if released_plugins().is_some() {
        return Ok((figure, None));
    }
    prepare()?;
    let log = dir.join("calls");
    fs::write(&log, "")?;
    once(&mut run(), &[0])?;
    let calls = fs::read_to_string(&log)?.lines().count();
    fs::remove_file(log)?;
    Ok((figure, Some(calls)))
}

/// Moves the state of a program and the saved evaluations aside. Deleting them would slow the next
/// run.
fn start_anew(program: &str, dir: &Path) -> std::io::Result<()> {
    let states = STATES.map(|name| dir.join(directory(program)).join(name));
    for path in states.iter().chain([&dir.join("cache/evaluations")]) {
        if path.exists() {
            let aside = tempfile::tempdir_in(dir)?.keep();
            fs::rename(path, aside.join("old"))?;
        }
    }
    Ok(())
}

/// The directory in which a program runs.
fn directory(program: &str) -> &'static str {
    match program {
        PRAVO => "pravo",
        _ if PEERS.contains(&program) => "tf",
        _ => "earlier",
    }
}

fn command(program: &str, dir: &Path, words: &str) -> Command {
    let mut command = Command::new(program);
    command
        .current_dir(dir.join(directory(program)))
        .args(words.split(' '))
        .env("TF_CLI_CONFIG_FILE", dir.join("cli.tfrc"))
        .env("CHECKPOINT_DISABLE", "1")
        .env("PRAVO_CACHE_DIR", dir.join("cache"));
    command
}
