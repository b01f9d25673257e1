//! Runs commands on an estate, one at a time or side by side.

use super::estate::Estate;
use super::world::{text, wait_until};
use std::collections::BTreeSet;
use std::process::Child;

pub(crate) const APPLY: &str = "apply -auto-approve";

#[track_caller]
pub(crate) fn shell(estate: &Estate, script: &str) {
    estate.world.shell(script);
}

/// Waits for a command. Returns its exit code, -1 after a kill, and all that it printed.
pub(crate) fn ended(command: Child) -> (i32, String) {
    let output = command.wait_with_output().unwrap();
    (
        output.status.code().unwrap_or(-1),
        text(&output.stdout) + &text(&output.stderr),
    )
}

/// Starts a command, and returns it once it has printed a text. All that it prints is in `printed`.
pub(crate) fn started_until(estate: &Estate, line: &str, wanted: &str) -> Child {
    let file = std::fs::File::create(estate.world.dir.join("printed")).unwrap();
    let mut command = estate.command(&Vec::from_iter(line.split(' ')));
    let running = command
        .stdout(file.try_clone().unwrap())
        .stderr(file)
        .spawn();

    wait_until(|| estate.world.read("printed").contains(wanted));
    running.unwrap()
}

/// Runs command lines at the same time.
pub(crate) fn together(estate: &Estate, lines: &[impl AsRef<str>]) -> Vec<(i32, String)> {
    let running: Vec<Child> = lines
        .iter()
        .map(|line| estate.start(line.as_ref()))
        .collect();
    running.into_iter().map(ended).collect()
}

#[track_caller]
pub(crate) fn assert_unlocked(estate: &Estate) {
    assert_eq!(estate.json("state locks"), serde_json::json!([]));
}

/// Puts back what applies left in recovery files. Returns how many files there were.
pub(crate) fn recover(estate: &Estate) -> usize {
    let names = estate
        .world
        .dir
        .read_dir()
        .unwrap()
        .map(|entry| entry.unwrap().file_name().into_string().unwrap());
    let names: Vec<String> = names
        .filter(|name| name.starts_with("pravo.recovery-"))
        .collect();
    for name in &names {
        estate.ok(&["state", "recover", name]);
        std::fs::remove_file(estate.world.dir.join(name)).unwrap();
    }
    names.len()
}

/// Returns the names of all commands, such as `state` and `state rm`, from the help texts.
pub(crate) fn all_commands(estate: &Estate) -> BTreeSet<String> {
    let mut all = commands_in_overview(estate);
    for parent in all.clone().iter().filter(|it| *it != "cue") {
        all.extend(commands_below(estate, parent));
    }
    all
}

/// The overview has a line for each daily command, and lists the others behind their topics.
fn commands_in_overview(estate: &Estate) -> BTreeSet<String> {
    let help = estate.ends(0, "-help");
    let (_, listed) = help.split_once("Daily work:\n").unwrap();

    let names =
        listed.lines().flat_map(
            |line| match (line.strip_prefix("  "), line.split_once(':')) {
                (Some(daily), _) => Vec::from_iter(daily.split(' ').next()),
                (None, Some((_, names))) => names.split(',').map(str::trim).collect(),
                (None, None) => Vec::new(),
            },
        );
    names
        .filter(|it| *it != "help")
        .map(str::to_owned)
        .collect()
}

fn commands_below(estate: &Estate, parent: &str) -> Vec<String> {
    let help = estate.ends(0, &format!("{parent} -help"));
    let (_, listed) = help.split_once("Commands:\n").unwrap_or_default();
    let lines = listed.lines().take_while(|it| !it.is_empty());
    let names = lines.filter_map(|it| it.strip_prefix("  ")?.split(' ').next());
    let names = names.filter(|it| !matches!(*it, "" | "help"));
    names.map(|it| format!("{parent} {it}")).collect()
}
