//! Lets a command line that was written for `tofu` run in a Terraform folder.
//!
//! [`translate`] is the one pass before the grammar. It adds the words of `TF_CLI_ARGS`, reads
//! flags by the rules of Go, and gives OpenTofu's names and addresses their spelling in pravo. A
//! root in CUE is not affected, unless `-all` may bring folders in.
//!
//! Read next: `table.rs` lists OpenTofu's flags, and `flags.rs` declares those that only a folder
//! has.

mod all;
pub(super) mod flags;
mod table;
#[cfg(test)]
mod tests;
mod words;

use super::plans::between_commas;
use crate::compat_mode::CompatMode;
use crate::system;
use clap::Command;
use flags::FolderFlags;
use pravo_engine::{parse_duration, parse_terraform_address};
use std::path::Path;
pub(super) use table::nearest_flag;
use table::{FlagEffect, FlagForm};
use words::{Word, command_of, root_of, split};

/// The commands whose arguments are addresses. `import` has only one.
const WITH_ADDRESSES: [&str; 10] = [
    "why",
    "taint",
    "untaint",
    "state list",
    "state show",
    "state graph",
    "state dependents",
    "state log",
    "state rm",
    "state mv",
];

/// A command line of a Terraform folder, in the words of pravo's grammar.
pub(super) struct TranslatedArgs {
    pub(super) words: Vec<String>,
    /// The flags that only a folder has. They are kept apart, so that no log records them.
    pub(super) folder_words: Vec<String>,
    /// The facts that are no flag of the grammar.
    pub(super) flags: FolderFlags,
}

/// Returns the mode of a command line. `-all` and a root in CUE have only pravo's own.
pub(super) fn compat_mode(
    grammar: &Command,
    arguments: &[String],
    wanted: CompatMode,
) -> CompatMode {
    let words = split(grammar, arguments);
    match system::plain_project(root_of(&words)) {
        _ if all::is_given(&words) => CompatMode::Pravo,
        Some(project) if project.is_cue() => CompatMode::Pravo,
        _ => wanted,
    }
}

/// Returns true if a command line has a command.
pub(super) fn has_command(grammar: &Command, arguments: &[String]) -> bool {
    !command_of(&split(grammar, arguments)).is_empty()
}

/// Returns the command line in pravo's words, or `None` if it does not run in a Terraform folder.
pub(super) fn translate(
    grammar: &Command,
    arguments: &[String],
    compat_mode: CompatMode,
) -> Result<Option<TranslatedArgs>, String> {
    let words = split(grammar, arguments);
    let command = command_of(&words);
    let root = root_of(&words);
    let names_file = words
        .iter()
        .any(|it| matches!(it, Word::Flag(name, _) if name.trim_start_matches('-') == "state"));
    let has_opentofu_flags = match command.as_str() {
        "adopt" | "cue" => false,
        "fmt" => true,
        _ if compat_mode == CompatMode::OpenTofu || all::is_given(&words) => true,
        _ => system::plain_project(&root).is_some_and(|it| {
            it.is_terraform() || (names_file || command == "console") && !it.is_cue()
        }),
    };
    if !has_opentofu_flags {
        return Ok(None);
    }

    let mut words = split(grammar, &words::with_environment(arguments, &command)?);
    words::keep_last_switches(&mut words, &command);
    let mut flags = FolderFlags::default();
    if all::is_given(&words) {
        words = flags.roots.take(words, &command)?;
    }

    let mut translator = Translator {
        command: &command,
        root: &root,
        compat_mode,
        has_saved_plan: command == "apply"
            && words.iter().any(|it| matches!(it, Word::Argument(_))),
        folder_words: Vec::new(),
        flags,
    };

    let mut line = Vec::new();
    let mut is_first_argument = true;
    for word in words {
        match word {
            Word::Command(name) => line.push(name),
            Word::Flag(flag, value) => line.extend(translator.flag(&flag, value.as_deref())?),
            Word::Argument(text) if text == "--" => line.push(text),
            Word::Argument(text) => {
                let is_address = WITH_ADDRESSES.contains(&command.as_str())
                    || is_first_argument && matches!(command.as_str(), "import" | "state unlock");
                line.push(if is_address {
                    own_spelling(&text)
                } else {
                    text
                });
                is_first_argument = false;
            }
        }
    }

    // `-refresh=true` only says that there is a refresh, and the other flag says how much.
    if line
        .iter()
        .any(|it| it.trim_start_matches('-') == "minimal-refresh")
    {
        line.retain(|it| it != "--refresh=on");
    }
    Ok(Some(TranslatedArgs {
        words: line,
        folder_words: translator.folder_words,
        flags: translator.flags,
    }))
}

/// Translates the flags of one command. Each method returns the word for pravo's grammar, unless it
/// has taken the flag.
struct Translator<'a> {
    command: &'a str,
    root: &'a Path,
    compat_mode: CompatMode,
    has_saved_plan: bool,
    folder_words: Vec<String>,
    flags: FolderFlags,
}

impl Translator<'_> {
    fn flag(&mut self, flag: &str, value: Option<&str>) -> Result<Option<String>, String> {
        let name = flag.trim_start_matches('-');
        if value.is_none() && words::takes_value(self.command, name) {
            return Err(format!("-{name} needs a value"));
        }

        self.flags.has_targets |= matches!(name.trim_end_matches("-file"), "target" | "exclude");

        let known = table::find(self.command, name).map(|it| (it.effect, it.form));
        match (known, value, words::is_on(value)) {
            (Some((FlagEffect::Ignored, _)), ..) => Ok(None),
            (Some((FlagEffect::Refused(reason), _)), ..) => Err(format!(
                "pravo does not support -{name} of {}: {reason}",
                self.command
            )),
            (Some((FlagEffect::Folder, FlagForm::Value)), Some(text), _) => {
                let text = if name == "lock-timeout" {
                    &own_duration(text)
                } else {
                    text
                };
                self.folder_words.push(format!("--{name}={text}"));
                Ok(None)
            }
            (Some((FlagEffect::Folder, FlagForm::Switch)), _, Some(is_on)) => {
                self.folder_words.extend(flags::switch_word(name, is_on));
                Ok(None)
            }
            (Some((_, FlagForm::Value)), Some(text), _) if name == "config" => {
                self.require_root(text).map(|()| None)
            }
            (Some((_, FlagForm::Value)), Some(text), _) => self.rewritten(name, text).map(Some),

            // pravo's own value may follow as the next word.
            (_, None, _) if name == "refresh" && self.compat_mode == CompatMode::Pravo => {
                Ok(Some(flag.into()))
            }
            (Some((_, FlagForm::Switch)), _, Some(is_on)) => Ok(self.switch(name, is_on)),
            _ => Ok(Some(own_flag(flag, value))),
        }
    }

    fn switch(&mut self, name: &str, is_on: bool) -> Option<String> {
        match (name, is_on) {
            ("refresh" | "minimal-refresh", _) if self.has_saved_plan => None,
            // Clients write out this default, which must not overrule the settings of the folder.
            ("refresh", true) if self.compat_mode == CompatMode::OpenTofu => None,
            ("refresh", true) => Some("--refresh=on".to_owned()),
            ("refresh", false) => Some("--refresh=false".to_owned()),
            ("list" | "write", false) => Some(format!("--no-{name}")),
            ("concise", true) => Some("--quiet".to_owned()),
            ("json", true) if self.command == "show" => Some("--format=terraform-json".to_owned()),
            ("destroy", true) if self.has_saved_plan => {
                self.flags.expects_destroy = true;
                None
            }
            ("list" | "write", _) | (_, false) => None,
            (_, true) => Some(format!("--{name}")),
        }
    }

    fn rewritten(&self, name: &str, text: &str) -> Result<String, String> {
        Ok(match name {
            "chdir" => format!("-C={text}"),
            "plan" => text.to_owned(),
            "lock-timeout" => format!("--lock-timeout={}", own_duration(text)),
            "target" => format!("--only={}", own_spellings(text)),
            "exclude" => format!("--except={}", own_spellings(text)),
            "replace" => format!("--replace={}", own_spellings(text)),
            "target-file" => format!("--only={}", self.addresses_in(text)?),
            "exclude-file" => format!("--except={}", self.addresses_in(text)?),
            _ => format!("--{name}={text}"),
        })
    }

    /// Reads a file with one address a line, and returns them with commas between them.
    fn addresses_in(&self, path: &str) -> Result<String, String> {
        let bytes = std::fs::read(self.root.join(path));
        let bytes = bytes.map_err(|error| format!("cannot read {path}: {error}"))?;
        let text = pravo_cue_load::decode(bytes).text;

        let lines = text.lines().map(str::trim);
        let lines = lines.filter(|line| !line.is_empty() && !line.starts_with('#'));
        match Vec::from_iter(lines.map(own_spelling)).join(",") {
            addresses if addresses.is_empty() => Err(format!("{path} has no address")),
            addresses => Ok(addresses),
        }
    }

    fn require_root(&self, directory: &str) -> Result<(), String> {
        if self.root.join(directory).canonicalize().ok() == self.root.canonicalize().ok() {
            return Ok(());
        }
        Err(format!(
            "-config names {directory}, and pravo imports only into the folder that it runs in; \
             use -chdir"
        ))
    }
}

/// Returns a flag that OpenTofu lacks, with Terraform's addresses in pravo's spelling.
fn own_flag(flag: &str, value: Option<&str>) -> String {
    match (flag.trim_start_matches('-'), value) {
        (name @ ("only" | "except" | "replace"), Some(text)) => {
            format!("--{name}={}", own_spellings(text))
        }
        ("refresh", Some("true")) => "--refresh=on".to_owned(),
        (_, Some(text)) => format!("{flag}={text}"),
        (_, None) => flag.to_owned(),
    }
}

/// Rewrites a duration that only Go can read.
fn own_duration(text: &str) -> String {
    match pravo_engine::seconds_in_go(text) {
        Some(seconds) if parse_duration(text).is_err() => format!("{seconds}s"),
        _ => text.to_owned(),
    }
}

fn own_spellings(list: &str) -> String {
    Vec::from_iter(between_commas(list).map(own_spelling)).join(",")
}

fn own_spelling(address: &str) -> String {
    parse_terraform_address(address).map_or_else(|| address.to_owned(), |it| it.to_string())
}
