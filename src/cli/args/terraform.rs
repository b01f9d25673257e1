//! Lets a command line that was written for `tofu` run in a Terraform folder.
//!
//! [`translate`] rewrites it into pravo's own before the grammar sees it, and takes out the flags
//! that only such a folder has. So the value of a `-var` never reaches a lock, the log or a
//! message. A root in CUE is not affected, unless `-all` may bring folders in.
//!
//! Read next: `table.rs` lists OpenTofu's flags.

mod all;
mod table;
#[cfg(test)]
mod tests;
mod words;

use super::plans::between_commas;
use crate::system;
use crate::voice::Voice;
use clap::Command;
use pravo_engine::{Assignment, BackendChange, parse_duration, parse_terraform_address};
use std::path::{Path, PathBuf};
use std::time::Duration;
use table::{Effect, Form};
use words::{Word, command_of, root_of, split};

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
      OpenTofu's other flags are accepted too, or refused with a reason
";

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

/// The flags that only a Terraform folder has.
#[derive(Clone, Debug, Default)]
pub(crate) struct FolderFlags {
    pub(crate) variables: Vec<Assignment>,
    pub(crate) workspace: Option<String>,
    pub(crate) state_file: Option<String>,
    /// The state file into which `state mv` moves, and the file that gets a copy of it before.
    pub(crate) state_out: Option<String>,
    pub(crate) backup_out: Option<PathBuf>,
    /// The file that gets a copy of the state before the command.
    pub(crate) backup: Option<PathBuf>,
    /// The time for which an edit of records waits for their locks.
    pub(crate) lock_timeout: Duration,
    /// The `id` that `state list` looks for.
    pub(crate) id: Option<String>,
    pub(crate) shows_secrets: bool,
    pub(crate) is_dry_run: bool,
    pub(crate) allows_missing: bool,
    pub(crate) takes_no_lock: bool,
    /// True if a saved plan has to be that of a destroy.
    pub(crate) expects_destroy: bool,
    /// The roots that a command with `-all` names.
    pub(crate) roots: all::RootNames,

    pub(crate) backend: Option<Vec<Assignment>>,
    pub(crate) backend_change: BackendChange,
    pub(crate) plugin_dirs: Option<Vec<PathBuf>>,
    pub(crate) is_lock_file_readonly: bool,
    pub(crate) keeps_modules: bool,
}

/// Returns the voice of a command line. `-all` and a root in CUE have only pravo's own.
pub(super) fn voice(grammar: &Command, arguments: &[String], wanted: Voice) -> Voice {
    let words = split(grammar, arguments);
    match system::plain_project(root_of(&words)) {
        _ if all::is_given(&words) => Voice::Pravo,
        Some(project) if project.is_cue() => Voice::Pravo,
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
    voice: Voice,
) -> Result<Option<(Vec<String>, FolderFlags)>, String> {
    let words = split(grammar, arguments);
    let command = command_of(&words);
    let root = root_of(&words);
    let has_opentofu_flags = match command.as_str() {
        "adopt" | "cue" => false,
        "fmt" => true,
        _ if voice == Voice::OpenTofu || all::is_given(&words) => true,
        _ => system::plain_project(&root).is_some_and(|it| it.is_terraform()),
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
        voice,
        has_saved_plan: command == "apply"
            && words.iter().any(|it| matches!(it, Word::Argument(_))),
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
    Ok(Some((line, translator.flags)))
}

/// Translates the flags of one command. Each method returns the word for pravo's grammar, unless it
/// has taken the flag.
struct Translator<'a> {
    command: &'a str,
    root: &'a Path,
    voice: Voice,
    has_saved_plan: bool,
    flags: FolderFlags,
}

impl Translator<'_> {
    fn flag(&mut self, flag: &str, value: Option<&str>) -> Result<Option<String>, String> {
        let name = flag.trim_start_matches('-');
        if value.is_none() && words::takes_value(self.command, name) {
            return Err(format!("-{name} needs a value"));
        }

        let known = table::find(self.command, name).map(|it| (it.effect, it.form));
        match (known, value, words::is_on(value)) {
            (Some((Effect::Ignored, _)), ..) => Ok(None),
            (Some((Effect::Refused(reason), _)), ..) => Err(format!(
                "pravo does not support -{name} of {}: {reason}",
                self.command
            )),
            (Some((_, Form::Value)), Some(text), _) => self.with_value(name, text),

            // pravo's own value may follow as the next word.
            (_, None, _) if name == "refresh" && self.voice == Voice::Pravo => {
                Ok(Some(flag.into()))
            }
            (Some((_, Form::Switch)), _, Some(is_on)) => self.switch(name, is_on),
            _ => Ok(self.own(flag, value)),
        }
    }

    fn own(&mut self, flag: &str, value: Option<&str>) -> Option<String> {
        match (flag.trim_start_matches('-'), value) {
            ("workspace", Some(name)) => {
                self.flags.workspace = Some(name.to_owned());
                None
            }
            (name @ ("only" | "except" | "replace"), Some(text)) => {
                Some(format!("--{name}={}", own_spellings(text)))
            }
            ("refresh", Some("true")) => Some("--refresh=all".to_owned()),
            (_, Some(text)) => Some(format!("{flag}={text}")),
            (_, None) => Some(flag.to_owned()),
        }
    }

    fn switch(&mut self, name: &str, is_on: bool) -> Result<Option<String>, String> {
        let flags = &mut self.flags;
        match (name, is_on) {
            ("refresh", _) if self.has_saved_plan => {}
            // Clients write out this default, which must not overrule the settings of the folder.
            ("refresh", true) if self.voice == Voice::OpenTofu => {}
            ("refresh", true) => return Ok(Some("--refresh=all".to_owned())),
            ("refresh", false) => return Ok(Some("--refresh=false".to_owned())),
            ("list" | "write", false) => return Ok(Some(format!("--no-{name}"))),
            ("concise", true) => return Ok(Some("--quiet".to_owned())),
            ("json", true) if self.command == "show" => {
                return Ok(Some("--format=terraform-json".to_owned()));
            }

            ("destroy", true) if self.has_saved_plan => flags.expects_destroy = true,
            ("lock", _) => flags.takes_no_lock = !is_on,
            ("get", _) => flags.keeps_modules = !is_on,
            ("show-sensitive", _) => flags.shows_secrets = is_on,
            ("dry-run", _) => flags.is_dry_run = is_on,
            ("allow-missing", _) => flags.allows_missing = is_on,
            ("reconfigure", true) => flags.change_backend(BackendChange::Reconfigure)?,
            ("migrate-state" | "force-copy", true) => {
                flags.change_backend(BackendChange::MigrateState)?;
            }
            ("backend", false) if flags.backend_change == BackendChange::Refuse => {
                flags.backend_change = BackendChange::Ignore;
            }

            ("backend" | "list" | "write", _) | (_, false) => {}
            (_, true) => return Ok(Some(format!("--{name}"))),
        }
        Ok(None)
    }

    fn with_value(&mut self, name: &str, text: &str) -> Result<Option<String>, String> {
        let flags = &mut self.flags;
        match name {
            "var" => {
                let given = assignment(text).ok_or("-var: want NAME=VALUE")?;
                flags.variables.push(given);
            }
            "var-file" => flags.variables.push(Assignment::File(text.to_owned())),
            "backend-config" if text.is_empty() => drop(flags.backend.get_or_insert_default()),
            "backend-config" => {
                let given = assignment(text).unwrap_or_else(|| Assignment::File(text.to_owned()));
                flags.backend.get_or_insert_default().push(given);
            }
            "plugin-dir" => flags.plugin_dirs.get_or_insert_default().push(text.into()),
            "lockfile" if matches!(text, "readonly" | "") => {
                flags.is_lock_file_readonly = !text.is_empty();
            }
            "lockfile" => return Err(format!("invalid -lockfile value {text:?}: want readonly")),
            "state" => flags.state_file = (!text.is_empty()).then(|| text.to_owned()),
            "backup" => flags.backup = (!matches!(text, "-" | "")).then(|| text.into()),
            "state-out" => flags.state_out = (!text.is_empty()).then(|| text.to_owned()),
            "backup-out" => flags.backup_out = (!matches!(text, "-" | "")).then(|| text.into()),
            "id" => flags.id = Some(text.to_owned()),
            "config" => self.require_root(text)?,
            "lock-timeout" if table::is_edit(self.command) => {
                flags.lock_timeout = parse_duration(&own_duration(text))?;
            }
            _ => return self.rewritten(name, text).map(Some),
        }
        Ok(None)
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
        let text = pravo_load::decode(bytes).text;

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

impl FolderFlags {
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

fn assignment(text: &str) -> Option<Assignment> {
    let (name, value) = text.split_once('=')?;
    Some(Assignment::Value(name.to_owned(), value.to_owned()))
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
