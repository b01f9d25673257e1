//! Reads the words of a command line that mean something else with `-all`, or nothing.

use super::words::{Word, command_of, is_on};
use std::path::PathBuf;

/// The commands that have the flag.
const COMMANDS: [&str; 6] = ["init", "plan", "why", "apply", "destroy", "drift"];

/// The flags that are for a single root.
const REFUSED: [&str; 13] = [
    "backup",
    "exclude",
    "exclude-file",
    "out",
    "replace",
    "reserve",
    "show-sensitive",
    "state",
    "store",
    "stored",
    "target",
    "target-file",
    "ttl",
];

/// The flags that go with many roots only in a plan.
const FOR_PREVIEWS: [&str; 2] = ["base", "skip-unmerged"];

/// The words that name roots.
#[derive(Clone, Debug, Default)]
pub(crate) struct RootNames {
    pub(crate) only: Vec<PathBuf>,
    pub(crate) except: Vec<PathBuf>,
    /// The arguments of `why`.
    pub(crate) asked: Vec<String>,
}

/// Returns true if a command line is for many roots.
pub(super) fn is_given(words: &[Word]) -> bool {
    let is_flag = |word: &Word| match word {
        Word::Flag(flag, value) => {
            flag.trim_start_matches('-') == "all" && is_on(value.as_deref()) == Some(true)
        }
        _ => false,
    };
    COMMANDS.contains(&command_of(words).as_str()) && words.iter().any(is_flag)
}

impl RootNames {
    /// Takes these words out of a command line, and returns the others.
    ///
    /// # Errors
    /// Fails if a word is for a single root.
    pub(super) fn take(&mut self, words: Vec<Word>, command: &str) -> Result<Vec<Word>, String> {
        let mut rest = Vec::new();
        for word in words {
            let follows_refresh =
                matches!(rest.last(), Some(Word::Flag(flag, None)) if flag.ends_with("-refresh"));
            match &word {
                Word::Flag(flag, _)
                    if command == "apply"
                        && FOR_PREVIEWS.contains(&flag.trim_start_matches('-')) =>
                {
                    return Err(refusal(&format!("apply -{}", flag.trim_start_matches('-'))));
                }
                Word::Flag(flag, value) if self.take_flag(flag, value.as_deref())? => {}
                Word::Argument(text) if follows_refresh || text == "--" => rest.push(word),
                Word::Argument(text) if command == "why" => self.asked.push(text.clone()),
                Word::Argument(_) if command == "apply" => return Err(refusal("a saved plan")),
                _ => rest.push(word),
            }
        }
        Ok(rest)
    }

    fn take_flag(&mut self, flag: &str, value: Option<&str>) -> Result<bool, String> {
        let name = flag.trim_start_matches('-');
        let list = match (name, value) {
            ("only", _) => &mut self.only,
            ("except", _) => &mut self.except,
            ("format", Some(other @ ("html" | "json" | "terraform-json"))) => {
                return Err(refusal(&format!("-format {other}")));
            }
            _ if REFUSED.contains(&name) => return Err(refusal(&format!("-{name}"))),
            _ => return Ok(false),
        };

        for directory in value.unwrap_or_default().split(',').map(str::trim) {
            // An unset variable in a script must not select every root.
            if directory.is_empty() {
                return Err(format!("-{name} needs a directory"));
            }
            list.push(directory.into());
        }
        Ok(true)
    }
}

fn refusal(what: &str) -> String {
    format!("{what} does not go with -all; it is for one root, which -C selects")
}
