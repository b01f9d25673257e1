//! Normalises the spelling of flags. A long flag takes one dash or two, and its value follows it or
//! an `=`. A short flag may have its value attached, as in `-tenv=prod`.

use super::hints;
use super::terraform::nearest_flag;
use clap::{Arg, ArgAction, Command};
use pravo_render::text::shell_word;

/// A command line as the grammar takes it.
#[derive(Debug, Default)]
pub(super) struct CommandLine {
    /// The words, long flags with two dashes.
    pub(super) words: Vec<String>,
    /// The names of the command that they call, such as `state show`.
    pub(super) command: String,
    /// True if it runs in a Terraform folder.
    pub(super) is_terraform: bool,
    /// True if `--only` and `--except` were typed as `-target` and `-exclude`.
    pub(super) has_targets: bool,
}

/// Normalises the arguments, using the flags of the command that each belongs to.
pub(super) fn read(grammar: &Command, arguments: &[String], is_terraform: bool) -> CommandLine {
    let mut line = CommandLine {
        is_terraform,
        ..CommandLine::default()
    };
    let mut command = grammar;
    let mut rest = arguments.iter();
    while let Some(argument) = rest.next() {
        if command.get_name() == "cue" {
            let all = std::iter::once(argument).chain(rest);
            line.words.extend(words_of_cue(all.cloned().collect()));
            break;
        }
        if argument == "--" {
            line.words.push(argument.clone());
            line.words.extend(rest.cloned());
            break;
        }
        match argument.strip_prefix('-').filter(|flag| !flag.is_empty()) {
            Some(flag) => {
                if line.push_flag(command, flag) {
                    line.words.extend(rest.next().cloned());
                }
            }
            None => {
                if let Some(inner) = command.find_subcommand(argument) {
                    command = inner;
                    line.command = format!("{} {argument}", line.command);
                }
                line.words.push(argument.clone());
            }
        }
    }
    line.command = line.command.trim_start().to_owned();
    line
}

/// Passes on the arguments after `cue` unchanged, except for the help flag.
fn words_of_cue(words: Vec<String>) -> Vec<String> {
    if asks_for_help(&words) {
        return vec!["--help".to_owned()];
    }
    std::iter::once("--".to_owned()).chain(words).collect()
}

/// Returns true if one of the words is the flag for help.
pub(crate) fn asks_for_help(words: &[String]) -> bool {
    let mut flags = words.iter().take_while(|word| *word != "--");
    flags.any(|word| matches!(word.as_str(), "-h" | "-help" | "--help"))
}

impl CommandLine {
    /// Appends a flag, given without its first dash. Returns true if its value is the next
    /// argument.
    fn push_flag(&mut self, command: &Command, flag: &str) -> bool {
        let (long, two_dashes) = match flag.strip_prefix('-') {
            Some(long) => (long, true),
            None => (flag, false),
        };
        let (name, value) = match long.split_once('=') {
            Some((name, value)) => (name, Some(value)),
            None => (long, None),
        };
        let find = |fits: &dyn Fn(&Arg) -> bool| command.get_arguments().find(|arg| fits(arg));
        if let Some(arg) = find(&|arg| arg.get_long() == Some(name)) {
            return self.push_long(arg, name, value);
        }
        let short = |letter: char| find(&|arg| arg.get_short() == Some(letter));
        let first = flag.chars().next().and_then(short);
        let takes_value = first.is_some_and(|arg| arg.get_action().takes_values());
        let is_short = if takes_value {
            // `-tagret` is a slip, and `-ttarget` sets a tag.
            let meant = nearest_flag(self.command.trim_start(), name).filter(|_| self.is_terraform);
            !hints::knows_flag(name) && meant.is_none_or(|it| name.ends_with(it))
        } else {
            flag.chars().all(|letter| short(letter).is_some())
        };
        if two_dashes || !is_short && flag.chars().count() > 1 {
            // The grammar refuses it, by its whole name.
            self.words.push(format!("--{long}"));
            return false;
        }
        let (letter, attached) = if takes_value {
            flag.split_at(flag.chars().next().map_or(0, char::len_utf8))
        } else {
            (flag, "")
        };
        self.words.push(format!("-{letter}"));
        let attached = attached.strip_prefix('=').unwrap_or(attached);
        if !attached.is_empty() {
            self.words.push(attached.to_owned());
        }
        takes_value && attached.is_empty()
    }

    fn push_long(&mut self, arg: &Arg, name: &str, value: Option<&str>) -> bool {
        let optional = arg
            .get_num_args()
            .is_some_and(|count| count.min_values() == 0);
        let on_or_off = matches!(arg.get_action(), ArgAction::SetTrue);
        match value {
            Some("true") if on_or_off => self.words.push(format!("--{name}")),
            Some("false") if on_or_off => {}
            Some(value) if arg.get_action().takes_values() => {
                self.words.extend([format!("--{name}"), value.to_owned()]);
            }
            Some(value) => self.words.push(format!("--{name}={value}")),
            None => self.words.push(format!("--{name}")),
        }
        value.is_none() && arg.get_action().takes_values() && !optional
    }

    /// Returns the recorded form: `pravo` and the words, each quoted as a shell needs.
    pub(super) fn recorded(&self) -> String {
        let mut line = "pravo".to_owned();
        for word in &self.words {
            line.push(' ');
            line.push_str(&shell_word(word));
        }
        line
    }
}
