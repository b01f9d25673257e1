//! The flags that only a Terraform folder has: their place in the grammar, and their values.
//!
//! `table.rs` says which commands take each flag. The command line that locks and the log record
//! leaves these flags out, because the value of a `-var` may be a secret.

use super::all::RootNames;
use super::table::{self, FlagEffect};
use clap::{Arg, ArgAction, ArgMatches, Command, value_parser};
use pravo_engine::{Assignment, BackendChange, parse_duration};
use std::path::PathBuf;
use std::time::Duration;

/// The flags that only a Terraform folder has.
#[derive(Clone, Debug, Default)]
pub(crate) struct FolderFlags {
    pub(crate) variables: Vec<Assignment>,
    pub(crate) workspace: Option<String>,
    /// True if `-target` or `-exclude` was typed, which the grammar knows by other names.
    pub(crate) has_targets: bool,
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
    pub(crate) roots: RootNames,

    pub(crate) backend: Option<Vec<Assignment>>,
    pub(crate) backend_change: BackendChange,
    pub(crate) plugin_dirs: Option<Vec<PathBuf>>,
    pub(crate) is_lock_file_readonly: bool,
    pub(crate) keeps_modules: bool,
}

/// The way in which the grammar and the help have a flag.
struct Declared {
    name: &'static str,
    takes: Takes,
    shown: Shown,
    help: &'static str,
}

#[derive(Clone, Copy)]
enum Takes {
    Nothing,
    /// `=false`, because the flag is on by default.
    Bool,
    /// One value with this name.
    One(&'static str),
    /// A value with this name, any number of times.
    Many(&'static str),
}

#[derive(Clone, Copy)]
enum Shown {
    /// At the top of the help of these commands. The other commands only accept the flag.
    First(&'static [&'static str]),
    /// Under a heading at the end.
    Last,
    Never,
}

/// The commands that evaluate variables.
const EVALUATING: &[&str] = &[
    "init", "validate", "plan", "apply", "destroy", "refresh", "why", "drift", "import", "console",
    "test", "view",
];

const HEADING: &str = "In a Terraform folder";

const DECLARED: &[Declared] = &[
    Declared {
        name: "var",
        takes: Takes::Many("NAME=VALUE"),
        shown: Shown::First(EVALUATING),
        help: "Set a Terraform variable; may be repeated",
    },
    Declared {
        name: "var-file",
        takes: Takes::Many("FILE"),
        shown: Shown::First(EVALUATING),
        help: "Set the Terraform variables in a file; may be repeated",
    },
    Declared {
        name: "workspace",
        takes: Takes::One("NAME"),
        shown: Shown::First(EVALUATING),
        help: "Use this Terraform workspace instead of the selected one",
    },
    Declared {
        name: "backend-config",
        takes: Takes::Many("VALUE"),
        shown: Shown::Last,
        help: "Complete the backend by NAME=VALUE or a file; may be repeated",
    },
    Declared {
        name: "reconfigure",
        takes: Takes::Nothing,
        shown: Shown::Last,
        help: "Take a changed backend, and leave the old state where it is",
    },
    Declared {
        name: "migrate-state",
        takes: Takes::Nothing,
        shown: Shown::Last,
        help: "Take a changed backend, and copy the state to it",
    },
    Declared {
        name: "force-copy",
        takes: Takes::Nothing,
        shown: Shown::Never,
        help: "The same as -migrate-state",
    },
    Declared {
        name: "backend",
        takes: Takes::Bool,
        shown: Shown::Last,
        help: "With false: leave the backend alone",
    },
    Declared {
        name: "get",
        takes: Takes::Bool,
        shown: Shown::Last,
        help: "With false: install no modules",
    },
    Declared {
        name: "plugin-dir",
        takes: Takes::Many("DIR"),
        shown: Shown::Last,
        help: "Take providers only from this directory; may be repeated",
    },
    Declared {
        name: "lockfile",
        takes: Takes::One("MODE"),
        shown: Shown::Last,
        help: "With readonly: fail instead of changing the lock file",
    },
    Declared {
        name: "id",
        takes: Takes::One("ID"),
        shown: Shown::Last,
        help: "List only the resources whose id attribute has this value",
    },
    Declared {
        name: "dry-run",
        takes: Takes::Nothing,
        shown: Shown::Last,
        help: "Say what would change, and write nothing",
    },
    Declared {
        name: "allow-missing",
        takes: Takes::Nothing,
        shown: Shown::Last,
        help: "Succeed even if there is no such resource",
    },
    Declared {
        name: "lock",
        takes: Takes::Bool,
        shown: Shown::Last,
        help: "With false: write nothing to the state, unless the plan is kept",
    },
    Declared {
        name: "lock-timeout",
        takes: Takes::One("DURATION"),
        shown: Shown::Last,
        help: "Keep trying for locks that others hold, such as 30s or 5m",
    },
    Declared {
        name: "show-sensitive",
        takes: Takes::Nothing,
        shown: Shown::Last,
        help: "Show sensitive values",
    },
    Declared {
        name: "state",
        takes: Takes::One("FILE"),
        shown: Shown::Last,
        help: "Use this local state file instead of the backend",
    },
    Declared {
        name: "backup",
        takes: Takes::One("FILE"),
        shown: Shown::Last,
        help: "Copy the state into this file first",
    },
    Declared {
        name: "state-out",
        takes: Takes::One("FILE"),
        shown: Shown::Last,
        help: "Move the records into this other state file",
    },
    Declared {
        name: "backup-out",
        takes: Takes::One("FILE"),
        shown: Shown::Last,
        help: "Copy that other state into this file first",
    },
];

/// The other names that a folder has for flags of pravo.
const ALIASES: [(&str, &str); 2] = [("only", "target"), ("except", "exclude")];

/// Adds the flags to a command and to those below it. `path` is its name, such as `state list`.
pub(in crate::args) fn declare(mut command: Command, path: &str) -> Command {
    // These read no folder in the usual way, and `adopt` has flags of the same names.
    if matches!(path, "adopt" | "cue") {
        return command;
    }

    for flag in DECLARED {
        if table::find(path, flag.name).is_some_and(|it| matches!(it.effect, FlagEffect::Folder)) {
            command = command.arg(flag.argument(path));
        }
    }

    let with_alias = |argument: Arg| match ALIASES
        .iter()
        .find(|(own, _)| argument.get_long() == Some(own))
    {
        Some((_, alias)) => argument.visible_alias(*alias),
        None => argument,
    };
    command.mut_args(with_alias).mut_subcommands(|inner| {
        let path = format!("{path} {}", inner.get_name());
        declare(inner, path.trim_start())
    })
}

impl Declared {
    fn argument(&self, command: &str) -> Arg {
        let argument = Arg::new(self.name).long(self.name).help(self.help);
        let argument = match self.takes {
            Takes::Nothing => argument.action(ArgAction::SetTrue),
            Takes::Bool => argument
                .value_name("BOOL")
                .require_equals(true)
                .value_parser(value_parser!(bool))
                .hide_possible_values(true),
            Takes::One(name) => argument.value_name(name),
            Takes::Many(name) => argument.value_name(name).action(ArgAction::Append),
        };

        match self.shown {
            Shown::First(commands) => argument.display_order(0).hide(!commands.contains(&command)),
            Shown::Last => argument.help_heading(HEADING),
            Shown::Never => argument.hide(true),
        }
    }
}

impl FolderFlags {
    /// Takes the values of the flags from a parsed command line.
    ///
    /// # Errors
    /// Fails if a value is wrong. The message does not repeat that of a `-var`.
    pub(in crate::args) fn read(&mut self, mut matches: &ArgMatches) -> Result<(), String> {
        let mut names = Vec::new();
        while let Some((name, inner)) = matches.subcommand() {
            names.push(name);
            matches = inner;
        }
        let given = Given {
            matches,
            command: names.join(" "),
        };

        self.variables = given.variables()?;
        self.workspace = given.text("workspace").map(str::to_owned);
        self.state_file = given.file("state").map(str::to_owned);
        self.state_out = given.file("state-out").map(str::to_owned);
        self.backup = given.backup("backup");
        self.backup_out = given.backup("backup-out");
        self.id = given.text("id").map(str::to_owned);
        if let Some(text) = given.text("lock-timeout") {
            self.lock_timeout = parse_duration(text)?;
        }

        self.shows_secrets = given.switch("show-sensitive") == Some(true);
        self.is_dry_run = given.switch("dry-run") == Some(true);
        self.allows_missing = given.switch("allow-missing") == Some(true);
        self.takes_no_lock = given.switch("lock") == Some(false);

        self.backend = given.backend_settings();
        self.backend_change = given.backend_change()?;
        self.plugin_dirs = given
            .all("plugin-dir")
            .map(|all| all.map(PathBuf::from).collect());
        self.keeps_modules = given.switch("get") == Some(false);
        self.is_lock_file_readonly = match given.text("lockfile") {
            None | Some("") => false,
            Some("readonly") => true,
            Some(other) => return Err(format!("invalid -lockfile value {other:?}: want readonly")),
        };
        Ok(())
    }
}

/// The arguments that were given to one command.
struct Given<'a> {
    matches: &'a ArgMatches,
    command: String,
}

impl Given<'_> {
    /// Returns the matches if the command has this flag of a folder, and not one of pravo's own
    /// with the same name.
    fn with(&self, name: &str) -> Option<&ArgMatches> {
        let flag = table::find(&self.command, name)?;
        matches!(flag.effect, FlagEffect::Folder).then_some(self.matches)
    }

    fn switch(&self, name: &str) -> Option<bool> {
        self.with(name)?.get_one(name).copied()
    }

    fn all(&self, name: &str) -> Option<impl Iterator<Item = &String> + use<'_>> {
        self.with(name)?.get_many(name)
    }

    fn text(&self, name: &str) -> Option<&str> {
        self.with(name)?.get_one(name).map(String::as_str)
    }

    fn file(&self, name: &str) -> Option<&str> {
        self.text(name).filter(|it| !it.is_empty())
    }

    /// Returns the file for a backup. `-` asks for none.
    fn backup(&self, name: &str) -> Option<PathBuf> {
        self.file(name).filter(|it| *it != "-").map(PathBuf::from)
    }

    /// Returns the values of `-var` and `-var-file` in their order, because the later one wins.
    fn variables(&self) -> Result<Vec<Assignment>, String> {
        let in_order = |name: &str| {
            let indexes = self.with(name).and_then(|it| it.indices_of(name));
            indexes
                .into_iter()
                .flatten()
                .zip(self.all(name).into_iter().flatten())
        };

        let mut all = Vec::new();
        for (index, text) in in_order("var") {
            all.push((index, assignment(text).ok_or("-var: want NAME=VALUE")?));
        }
        for (index, path) in in_order("var-file") {
            all.push((index, Assignment::File(path.clone())));
        }

        all.sort_by_key(|(index, _)| *index);
        Ok(all.into_iter().map(|(_, given)| given).collect())
    }

    /// Returns the values of `-backend-config`. An empty one only drops those of an earlier `init`.
    fn backend_settings(&self) -> Option<Vec<Assignment>> {
        let texts = self.all("backend-config")?.filter(|it| !it.is_empty());
        let setting =
            |text: &String| assignment(text).unwrap_or_else(|| Assignment::File(text.clone()));
        Some(texts.map(setting).collect())
    }

    fn backend_change(&self) -> Result<BackendChange, String> {
        let is_on = |name| self.switch(name) == Some(true);
        let migrates = is_on("migrate-state") || is_on("force-copy");

        match (is_on("reconfigure"), migrates) {
            (true, true) => {
                Err("-reconfigure leaves the state and -migrate-state copies it; give one".into())
            }
            (true, false) => Ok(BackendChange::Reconfigure),
            (false, true) => Ok(BackendChange::MigrateState),
            (false, false) if self.switch("backend") == Some(false) => Ok(BackendChange::Ignore),
            (false, false) => Ok(BackendChange::Refuse),
        }
    }
}

/// Returns the word by which the grammar takes a switch, unless it has its default.
pub(super) fn switch_word(name: &str, is_on: bool) -> Option<String> {
    let is_on_by_default = DECLARED
        .iter()
        .any(|it| it.name == name && matches!(it.takes, Takes::Bool));
    match (is_on_by_default, is_on) {
        (true, false) => Some(format!("--{name}=false")),
        (false, true) => Some(format!("--{name}")),
        _ => None,
    }
}

fn assignment(text: &str) -> Option<Assignment> {
    let (name, value) = text.split_once('=')?;
    Some(Assignment::Value(name.to_owned(), value.to_owned()))
}
