//! Cuts a command line into commands, flags and arguments, by the rules of Go's flags.

use super::table::{self, FlagForm};
use clap::Command;
use std::collections::HashSet;
use std::path::PathBuf;

/// One flag with its value, or another word.
pub(super) enum Word {
    /// A flag as it is written, with its dashes.
    Flag(String, Option<String>),
    Command(String),
    Argument(String),
}

/// Joins each flag with its value, and tells commands from their arguments.
pub(super) fn split(grammar: &Command, arguments: &[String]) -> Vec<Word> {
    let mut words = Vec::new();
    let mut command = grammar;
    let mut rest = arguments.iter().cloned();

    while let Some(word) = rest.next() {
        if word == "--" {
            words.extend([word].into_iter().chain(rest).map(Word::Argument));
            break;
        }

        let next = if let Some(inner) = command.find_subcommand(&word) {
            command = inner;
            Word::Command(inner.get_name().to_owned())
        } else if !word.starts_with('-') || word == "-" {
            Word::Argument(word)
        } else if let Some((flag, value)) = word.split_once('=') {
            Word::Flag(flag.to_owned(), Some(value.to_owned()))
        } else {
            let name = word.trim_start_matches('-');
            let own = command
                .get_arguments()
                .find(|it| it.get_long() == Some(name) || name.chars().eq(it.get_short()));
            let needs_value = own
                .and_then(clap::Arg::get_num_args)
                .is_some_and(|it| it.min_values() > 0);
            let value = if needs_value || takes_value(&command_of(&words), name) {
                rest.next()
            } else {
                None
            };
            Word::Flag(word, value)
        };

        // Terragrunt puts the flags of a subcommand that it does not know in front of it.
        let parent = words.iter().rposition(|it| matches!(it, Word::Command(_)));
        match parent.filter(|_| matches!(next, Word::Command(_))) {
            Some(parent) => words.insert(parent + 1, next),
            None => words.push(next),
        }
    }
    words
}

/// Returns true if a flag that pravo's grammar may lack needs a value.
pub(super) fn takes_value(command: &str, name: &str) -> bool {
    matches!(command, "init" | "drift") && matches!(name, "only" | "except")
        || table::find(command, name).is_some_and(|it| it.form == FlagForm::Value)
}

/// Keeps only the last of each switch, so that `-flag=false` turns off an earlier `-flag`.
pub(super) fn keep_last_switches(words: &mut Vec<Word>, command: &str) {
    let mut seen = HashSet::new();
    words.reverse();
    words.retain(|word| {
        let Word::Flag(flag, value) = word else {
            return true;
        };
        let name = flag.trim_start_matches('-');
        let is_switch = table::find(command, name).is_some_and(|it| it.form == FlagForm::Switch);

        // A bare `-refresh` may have pravo's own value as its next word.
        !is_switch || seen.insert(name.to_owned()) || name == "refresh" && value.is_none()
    });
    words.reverse();
}

/// Reads the value of a switch.
pub(super) fn is_on(value: Option<&str>) -> Option<bool> {
    match value {
        None | Some("1" | "t" | "T" | "true" | "TRUE" | "True") => Some(true),
        Some("0" | "f" | "F" | "false" | "FALSE" | "False") => Some(false),
        Some(_) => None,
    }
}

/// Returns the names of the command, such as `state list`.
pub(super) fn command_of(words: &[Word]) -> String {
    let names = words.iter().filter_map(|word| match word {
        Word::Command(name) => Some(name.as_str()),
        _ => None,
    });
    Vec::from_iter(names).join(" ")
}

pub(super) fn root_of(words: &[Word]) -> PathBuf {
    let named = words.iter().rev().find_map(|word| match word {
        Word::Flag(flag, Some(directory))
            if matches!(flag.trim_start_matches('-'), "C" | "chdir") =>
        {
            Some(directory.clone())
        }
        Word::Flag(flag, Some(rest)) => Some(format!("{}={rest}", flag.strip_prefix("-C")?)),
        Word::Flag(flag, None) => flag.strip_prefix("-C").map(str::to_owned),
        _ => None,
    });
    named.map_or_else(|| ".".into(), PathBuf::from)
}

/// Puts the words of `TF_CLI_ARGS` and `TF_CLI_ARGS_command` after the command, as Terraform does.
pub(super) fn with_environment(arguments: &[String], command: &str) -> Result<Vec<String>, String> {
    let mut all = arguments.to_vec();
    let last = command.rsplit(' ').next().unwrap_or_default();
    let is_command = |at: &usize| {
        arguments[*at] == last
            && (*at == 0 || !matches!(arguments[at - 1].as_str(), "-C" | "-chdir"))
    };
    let Some(at) = (0..arguments.len()).find(is_command) else {
        return Ok(all);
    };

    for name in [
        "TF_CLI_ARGS".to_owned(),
        format!("TF_CLI_ARGS_{}", command.replace([' ', '-'], "_")),
    ] {
        let text = crate::system::variable(&name).unwrap_or_default();
        let words =
            shlex::split(&text).ok_or_else(|| format!("{name} has a quote that is not closed"))?;
        all.splice(at + 1..at + 1, words);
    }
    Ok(all)
}
