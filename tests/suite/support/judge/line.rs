//! Takes a command line of pravo apart, as far as the judge needs that.

use std::path::{Path, PathBuf};
use std::process::Command;

/// The flags that select a part of a root.
pub(super) const ONLY: [&str; 2] = ["only", "target"];
pub(super) const EXCEPT: [&str; 2] = ["except", "exclude"];

/// The flags with a value that a plan needs in order to repeat the plan of an apply.
const PLAN_OPTIONS: [&str; 10] = [
    "C",
    "base",
    "except",
    "exclude",
    "only",
    "parallelism",
    "t",
    "target",
    "var",
    "var-file",
];

/// The other flags whose value may be the next word.
const OTHER_OPTIONS: [&str; 8] = [
    "actor",
    "lock-timeout",
    "out",
    "reason",
    "replace",
    "sequence",
    "state",
    "workspace",
];

/// The switches that a plan needs for the same purpose.
const PLAN_SWITCHES: [&str; 4] = ["destroy", "full", "minimal-refresh", "refresh"];

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Line {
    /// The command and its arguments, such as `apply` and `next.plan`.
    words: Vec<String>,
    /// Each flag without its dashes, and its value.
    flags: Vec<(String, Option<String>)>,
}

impl Line {
    pub(super) fn of(command: &Command) -> Self {
        let mut line = Self::default();
        let mut rest = command.get_args().map(|it| it.to_string_lossy());

        while let Some(word) = rest.next() {
            if !word.starts_with('-') {
                line.words.push(word.into_owned());
                continue;
            }
            let flag = word.trim_start_matches('-');
            let (name, value) = match flag.split_once('=') {
                Some((name, value)) => (name, Some(value.to_owned())),
                None if PLAN_OPTIONS.contains(&flag) || OTHER_OPTIONS.contains(&flag) => {
                    (flag, rest.next().map(String::from))
                }
                None => (flag, None),
            };
            line.flags.push((name.to_owned(), value));
        }
        line
    }

    /// Returns true if this is a command without arguments, such as `plan` or `plan list`.
    pub(crate) fn is(&self, command: &str) -> bool {
        self.words.join(" ") == command
    }

    pub(crate) fn is_apply(&self) -> bool {
        let first = self.words.first();
        first.is_some_and(|it| it == "apply" || it == "destroy")
    }

    pub(crate) fn is_import(&self) -> bool {
        self.words.first().is_some_and(|it| it == "import")
    }

    pub(super) fn is_test(&self) -> bool {
        self.words.first().is_some_and(|it| it == "test")
    }

    pub(super) fn is_destroy(&self) -> bool {
        self.is("destroy") || self.has("destroy")
    }

    pub(super) fn has(&self, flag: &str) -> bool {
        self.flags.iter().any(|(name, _)| name == flag)
    }

    pub(super) fn has_flags(&self) -> bool {
        !self.flags.is_empty()
    }

    /// Returns the values of some flags.
    pub(super) fn values(&self, flags: &[&str]) -> Vec<&str> {
        let given = self.flags.iter().filter(|it| flags.contains(&&*it.0));
        given.filter_map(|(_, value)| value.as_deref()).collect()
    }

    /// Returns the file or the ID that an apply is given.
    pub(super) fn saved_plan(&self) -> Option<&str> {
        self.words
            .get(1)
            .filter(|_| self.is_apply())
            .map(|it| &**it)
    }

    /// Returns true if a command that makes a plan prints it as the usual text.
    pub(super) fn shows_plan(&self) -> bool {
        let other_forms = ["concise", "format", "json", "quiet", "stored", "summary"];
        !other_forms.iter().any(|it| self.has(it))
    }

    pub(super) fn root_below(&self, dir: &Path) -> PathBuf {
        dir.join(self.values(&["C", "chdir"]).first().unwrap_or(&""))
    }

    /// Returns the words of a command that plans again what this one has applied, and writes
    /// nothing. Returns `None` if no such command is known.
    pub(crate) fn recheck(&self) -> Option<Vec<String>> {
        if !self.is("apply") && !self.is("destroy") {
            return None;
        }
        let mut words = Vec::from(["plan", "-read-only", "-detailed-exitcode"].map(String::from));
        words.extend(self.is("destroy").then(|| "-destroy".to_owned()));

        for (name, value) in self.flags.iter().filter(|it| it.0 != "auto-approve") {
            if !PLAN_OPTIONS.contains(&&**name) && !PLAN_SWITCHES.contains(&&**name) {
                return None;
            }
            words.push(match value {
                Some(value) => format!("-{name}={value}"),
                None => format!("-{name}"),
            });
        }
        Some(words)
    }
}
