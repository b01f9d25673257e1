//! Lays out the help: an overview that fits one screen, and a page for each command.

use super::{Cli, GlobalFlags};
use clap::{Args, CommandFactory, Error};

/// The commands that the overview describes, in the order in which people use them.
const DAILY: [&str; 7] = [
    "init", "validate", "plan", "apply", "destroy", "test", "fmt",
];

/// The other commands, which the overview only names.
const GROUPS: [(&str, &[&str]); 6] = [
    (
        "Looking",
        &[
            "why", "show", "view", "output", "drift", "console", "schema",
        ],
    ),
    ("The state", &["state", "import", "untaint", "workspace"]),
    ("Teams", &["policy", "id", "protect", "mcp"]),
    ("CUE", &["adopt", "eval", "cue"]),
    (
        "As in OpenTofu",
        &[
            "refresh",
            "taint",
            "force-unlock",
            "get",
            "providers",
            "graph",
            "metadata",
        ],
    ),
    (
        "pravo itself",
        &["completions", "plugin", "version", "help"],
    ),
];

/// Returns the text of `pravo -help`.
pub(super) fn overview() -> String {
    let grammar = Cli::command();
    let about = |command: &clap::Command| command.get_about().unwrap_or_default().to_string();

    let mut text = format!("{}\n\n", about(&grammar));
    text += "Usage: pravo [-C DIR] COMMAND [FLAGS]\n";
    text += "       pravo plan -minimal-refresh   # refresh only what your edit affects\n";
    text += "       pravo -C network apply        # apply the directory network\n";
    text += "\nDaily work:\n";
    for command in DAILY.iter().filter_map(|it| grammar.find_subcommand(it)) {
        text += &format!("  {:<10}{}\n", command.get_name(), about(command));
    }

    text.push('\n');
    for (heading, names) in GROUPS {
        text += &format!("{:<17}{}\n", format!("{heading}:"), names.join(", "));
    }
    text + "\nRun \"pravo COMMAND -help\" to see what a command does, and its flags.\n"
}

/// Returns the help of one command, which clap hands over as an error.
pub(super) fn page(help: &Error) -> String {
    let help = help.to_string();
    let mut sections = Vec::from_iter(help.split("\n\n"));

    // Most people want the flags of `plan`, so its subcommands go down to just above the examples.
    if help.contains("Usage: pravo plan [")
        && let Some(at) = sections.iter().position(|it| it.starts_with("Commands:"))
    {
        let commands = sections.remove(at);
        sections.insert(sections.len() - 1, commands);
    }
    format!("{}\n{}", sections.join("\n\n"), shared_flags())
}

/// Returns the flags of every command, for the end of a help text.
fn shared_flags() -> String {
    let flags = GlobalFlags::augment_args(clap::Command::new("pravo"))
        .mut_args(|arg| arg.hide(false))
        .disable_help_flag(true)
        .help_template("Flags of every command:\n{options}\n")
        .render_help();
    flags.to_string()
}
