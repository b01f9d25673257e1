//! Lets a command line that was written for `tofu` run in a Terraform folder.
//!
//! [`translate`] rewrites it into pravo's own before the grammar sees it, and takes out the flags
//! that only such a folder has. So the value of a `-var` never reaches a lock, the log or a
//! message. A root in CUE is not affected.

use super::plans::between_commas;
use clap::{Command, Subcommand};
use pravo_engine::{Assignment, BackendChange, parse_terraform_address};
use std::path::PathBuf;

/// The end of each help text in a folder.
pub(super) const HELP: &str = "
Flags in a Terraform folder:
      --var <NAME=VALUE>        Set a variable; may be repeated
      --var-file <FILE>         Set the variables in a file; may be repeated
      --workspace <NAME>        Use this workspace
      --backend-config <VALUE>  With init: complete the backend by NAME=VALUE or a file
      --reconfigure             With init: take a changed backend, and leave the old state
      --migrate-state           With init: take a changed backend, and copy the state to it
      --chdir, --target and --exclude are other names of -C, --only and --except
";

/// The commands whose arguments are addresses. `import` has only one.
const WITH_ADDRESSES: [&str; 9] = [
    "why",
    "untaint",
    "state list",
    "state show",
    "state graph",
    "state dependents",
    "state log",
    "state rm",
    "state mv",
];

/// The flags that only a Terraform folder has.
#[derive(Clone, Debug, Default)]
pub(crate) struct FolderFlags {
    pub(crate) variables: Vec<Assignment>,
    pub(crate) workspace: Option<String>,
    pub(crate) backend: Option<Vec<Assignment>>,
    pub(crate) backend_change: BackendChange,
}

/// Commands below `workspace`.
#[derive(Debug, Subcommand)]
pub(crate) enum Workspace {
    /// List the workspaces, and mark the current one
    #[command(after_help = "Example:\n  pravo workspace list")]
    List,
    /// Print the name of the current workspace
    #[command(after_help = "Example:\n  pravo workspace show")]
    Show,
    /// Create a workspace and select it
    #[command(after_help = "Example:\n  pravo workspace new staging")]
    New {
        /// Its name
        name: String,
    },
    /// Make a workspace the current one
    #[command(after_help = "Example:\n  pravo workspace select -or-create staging")]
    Select {
        /// Its name
        name: String,
        /// Create it if it does not exist
        #[arg(long)]
        or_create: bool,
    },
    /// Delete a workspace that has no resources, with its log
    #[command(after_help = "Example:\n  pravo workspace delete staging")]
    Delete {
        /// Its name
        name: String,
    },
}

/// One flag with its value, or another word.
enum Word {
    Flag(String, Option<String>),
    Command(String),
    Argument(String),
}

/// Returns the command line in pravo's words, or `None` if it does not run in a Terraform folder.
pub(super) fn translate(
    grammar: &Command,
    arguments: &[String],
) -> Result<Option<(Vec<String>, FolderFlags)>, String> {
    let words = split(grammar, arguments);
    let command = command_of(&words);
    if matches!(command.as_str(), "adopt" | "cue")
        || !crate::system::plain_project(root_of(&words)).is_some_and(|it| it.is_terraform())
    {
        return Ok(None);
    }

    let mut line = Vec::new();
    let mut flags = FolderFlags::default();
    let mut is_first_argument = true;
    for word in split(grammar, &with_environment(arguments, &command)?) {
        match word {
            Word::Command(name) => line.push(name),
            Word::Flag(flag, value) => line.extend(flags.take(&command, &flag, value)?),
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
    Ok(Some((line, flags)))
}

impl FolderFlags {
    /// Takes a flag, or returns it as pravo's grammar has it.
    fn take(
        &mut self,
        command: &str,
        flag: &str,
        value: Option<String>,
    ) -> Result<Option<String>, String> {
        let rewritten = match (flag.trim_start_matches('-'), value.as_deref()) {
            (name, None) if takes_value(name) => return Err(format!("-{name} needs a value")),
            ("var", Some(text)) => {
                self.variables
                    .push(assignment(text).ok_or("-var: want NAME=VALUE")?);
                None
            }
            ("var-file", Some(path)) => {
                self.variables.push(Assignment::File(path.to_owned()));
                None
            }
            ("workspace", Some(_)) => {
                self.workspace = value;
                None
            }
            ("backend-config", Some(text)) if command == "init" => {
                let given = assignment(text).unwrap_or_else(|| Assignment::File(text.to_owned()));
                self.backend.get_or_insert_default().push(given);
                None
            }
            ("reconfigure", None | Some("true")) if command == "init" => {
                self.change_backend(BackendChange::Reconfigure)?;
                None
            }
            ("migrate-state" | "force-copy", None | Some("true")) if command == "init" => {
                self.change_backend(BackendChange::MigrateState)?;
                None
            }
            ("backend", Some("false")) if command == "init" => {
                if self.backend_change == BackendChange::Refuse {
                    self.backend_change = BackendChange::Ignore;
                }
                None
            }

            // pravo does anyway what these ask for.
            ("input" | "compact-warnings", _) | ("lock", None | Some("true")) => None,
            ("backend", _) | ("get", None | Some("true")) if command == "init" => None,

            ("refresh", Some("true")) => Some("--refresh=all".to_owned()),
            ("chdir", Some(directory)) => Some(format!("-C={directory}")),
            ("json", None) if command == "show" => Some("--format=terraform-json".to_owned()),
            ("target" | "only", Some(text)) => Some(format!("--only={}", own_spellings(text))),
            ("exclude" | "except", Some(text)) => Some(format!("--except={}", own_spellings(text))),
            ("replace", Some(text)) => Some(format!("--replace={}", own_spellings(text))),
            (_, Some(text)) => Some(format!("{flag}={text}")),
            (_, None) => Some(flag.to_owned()),
        };
        Ok(rewritten)
    }

    fn change_backend(&mut self, change: BackendChange) -> Result<(), String> {
        let before = std::mem::replace(&mut self.backend_change, change);
        if before != change && !matches!(before, BackendChange::Refuse | BackendChange::Ignore) {
            return Err(
                "-reconfigure leaves the state and -migrate-state copies it; give one".into(),
            );
        }
        Ok(())
    }
}

fn takes_value(name: &str) -> bool {
    matches!(
        name,
        "var" | "var-file" | "workspace" | "backend-config" | "chdir" | "target" | "exclude"
    )
}

/// Joins each flag with its value, and tells commands from their arguments.
fn split(grammar: &Command, arguments: &[String]) -> Vec<Word> {
    let mut words = Vec::new();
    let mut command = grammar;
    let mut rest = arguments.iter().cloned();

    while let Some(word) = rest.next() {
        if word == "--" {
            words.extend([word].into_iter().chain(rest).map(Word::Argument));
            break;
        }

        words.push(if let Some(inner) = command.find_subcommand(&word) {
            command = inner;
            Word::Command(word)
        } else if !word.starts_with('-') {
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
            let value = if needs_value || takes_value(name) {
                rest.next()
            } else {
                None
            };
            Word::Flag(word, value)
        });
    }
    words
}

/// Returns the names of the command, such as `state list`.
fn command_of(words: &[Word]) -> String {
    let names = words.iter().filter_map(|word| match word {
        Word::Command(name) => Some(name.as_str()),
        _ => None,
    });
    Vec::from_iter(names).join(" ")
}

fn root_of(words: &[Word]) -> PathBuf {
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
fn with_environment(arguments: &[String], command: &str) -> Result<Vec<String>, String> {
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

fn assignment(text: &str) -> Option<Assignment> {
    let (name, value) = text.split_once('=')?;
    Some(Assignment::Value(name.to_owned(), value.to_owned()))
}

fn own_spellings(list: &str) -> String {
    Vec::from_iter(between_commas(list).map(own_spelling)).join(",")
}

fn own_spelling(address: &str) -> String {
    parse_terraform_address(address).map_or_else(|| address.to_owned(), |it| it.to_string())
}
