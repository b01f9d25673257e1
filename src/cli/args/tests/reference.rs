//! Generates `docs/reference/commands.md` from the grammar. `PRAVO_UPDATE=1` rewrites the page.

use crate::args::whole_grammar;
use clap::{Arg, Command};
use std::collections::HashMap;
use std::fs;
use std::path::Path;

const INTRODUCTION: &str = "\
# Commands

<!-- Generated from src/cli/args.rs. To update: PRAVO_UPDATE=1 cargo test --workspace command_reference -->

`pravo COMMAND --help` prints all flags of one command. A long flag takes one dash or two, so `-auto-approve` and
`--auto-approve` are the same flag. See also the [environment variables](environment.md).

## Exit codes

| Code | Meaning |
|---|---|
| 0 | Success. |
| 1 | An error that has no code of its own. |
| 2 | `plan -detailed-exitcode` found changes, or `drift` found drift. |
| 3 | The plan is stale, would undo a newer commit, needs a rebase, destroys more than its preview, or [has left work](../guides/rounds.md#exit-codes-when-work-is-left). |
| 4 | A resource is locked or reserved by somebody else. |
| 5 | A policy refused the plan, or approvals are missing. |
| 6 | The specification is invalid. |
";

/// The command that has first described a flag, by the row of that flag.
type Described = HashMap<String, String>;

fn reference() -> String {
    let grammar = whole_grammar();
    let mut described = Described::new();
    let mut page = format!("{INTRODUCTION}\n## Flags of every command\n");
    page += &arguments(&grammar, "pravo", &mut described);

    let links =
        visible_subcommands(&grammar).map(|it| format!("[`{0}`](#pravo-{0})", it.get_name()));
    page += &format!(
        "\n## All commands\n\n{}\n",
        Vec::from_iter(links).join(", ")
    );

    for command in visible_subcommands(&grammar) {
        page += &section(command, "pravo", "##", &mut described);
    }
    page
}

fn visible_subcommands(command: &Command) -> impl Iterator<Item = &Command> {
    command.get_subcommands().filter(|it| !it.is_hide_set())
}

fn about(command: &Command) -> String {
    escape(&command.get_about().unwrap().to_string())
}

/// Describes a command and its subcommands.
fn section(command: &Command, parent: &str, heading: &str, described: &mut Described) -> String {
    let name = format!("{parent} {}", command.get_name());
    let mut text = format!("\n{heading} {name}\n\n{}.\n", about(command));
    text += &arguments(command, &name, described);
    if let Some(help) = command.get_after_help() {
        let help = help.to_string();
        let example = help
            .trim_start_matches("Example:")
            .trim()
            .replace("\n  ", "\n");
        if example != name {
            text += &format!("\n```sh\n{example}\n```\n");
        }
    }
    for subcommand in visible_subcommands(command) {
        text += &section(subcommand, &name, "###", described);
    }
    text
}

/// Returns the table of a command's arguments, and links for the flags that it shares with an
/// earlier command.
fn arguments(command: &Command, name: &str, described: &mut Described) -> String {
    let mut text = String::new();
    let mut shared = Vec::new();
    for arg in command.get_arguments().filter(|arg| !arg.is_hide_set()) {
        let help = escape(&arg.get_help().unwrap().to_string());
        let row = format!("| {} | {help} |\n", spelling(arg));
        if let Some((first, long)) = described.get(&row).zip(arg.get_long()) {
            shared.push(format!("[`--{long}`](#{})", first.replace(' ', "-")));
        } else {
            text += &row;
            described.insert(row, name.to_owned());
        }
    }

    if !text.is_empty() {
        text.insert_str(0, "\n| Argument | Description |\n|---|---|\n");
    }
    if !shared.is_empty() {
        text += &format!("\nShared flags: {}.\n", shared.join(", "));
    }
    text
}

/// Returns an argument as it is typed, such as `` `-t`, `--inject NAME=VALUE` ``.
fn spelling(arg: &Arg) -> String {
    let value = arg.get_value_names().map_or_else(
        || arg.get_id().as_str().to_uppercase(),
        |names| names.join(" "),
    );
    if arg.is_positional() {
        let repeats = matches!(arg.get_action(), clap::ArgAction::Append);
        let value = if repeats { value + "…" } else { value };
        return if arg.is_required_set() {
            format!("`{value}`")
        } else {
            format!("`[{value}]`")
        };
    }
    let short = arg.get_short().map(|letter| format!("-{letter}"));
    let long = arg.get_long_and_visible_aliases().unwrap_or_default();
    let long = long.iter().map(|name| format!("--{name}"));
    let names = Vec::from_iter(short.into_iter().chain(long)).join("`, `");
    if arg.get_action().takes_values() {
        format!("`{names} {value}`")
    } else {
        format!("`{names}`")
    }
}

/// Escapes what GitHub would read as a table border, HTML or a formula.
fn escape(text: &str) -> String {
    let text = text.replace('|', "\\|").replace('<', "\\<");
    text.replace('$', "\\$")
}

#[test]
#[expect(clippy::disallowed_methods, reason = "a test reads its own switch")]
fn the_command_reference_is_up_to_date() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/reference/commands.md");
    if std::env::var_os("PRAVO_UPDATE").is_some() {
        fs::write(&path, reference()).unwrap();
    }
    assert!(
        fs::read_to_string(&path).unwrap() == reference(),
        "docs/reference/commands.md is out of date; run this test with PRAVO_UPDATE=1"
    );
}
