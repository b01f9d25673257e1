//! Adds the flags that select the root and its state to the commands that messages suggest. Without
//! them, a suggested command would reach another state.

use crate::args::Global;
use pravo_engine::roots::Root;
use pravo_engine::{Assignment, Diagnostic};
use pravo_render::text::{SUGGESTION, shell_word};
use std::sync::{Mutex, PoisonError};

/// The flags of this command line. A process has one command line, so there is one of these.
static FLAGS: Mutex<Flags> = Mutex::new(Flags {
    root: String::new(),
    tags: String::new(),
    workspace: String::new(),
    variables: String::new(),
});

/// The flags that choose a state, each with a space behind it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Flags {
    /// The flag that selects the root.
    root: String,
    /// The flags that set tags, and the workspace.
    tags: String,
    /// The flag for the workspace alone.
    workspace: String,
    /// The flags for variables and provisioners, which only the commands that plan need.
    variables: String,
}

impl Flags {
    fn add_to(&self, diagnostic: &Diagnostic) -> Diagnostic {
        let mut diagnostic = diagnostic.clone();
        diagnostic.map_texts(&|text| with_flags(text, self));
        diagnostic.map_commands(&|command| {
            if command.starts_with("-C ") {
                return command.to_owned();
            }
            format!("{}{}{command}", self.root, self.tags)
        });
        diagnostic
    }

    fn of(global: &Global) -> Self {
        let mut flags = Self::default();
        let root = global.root.display().to_string();
        if root != "." {
            flags.root = format!("-C {} ", shell_word(&root));
        }
        if let Some(name) = &global.folder.workspace {
            flags.workspace = format!("-workspace {} ", shell_word(name));
        }
        for given in &global.folder.variables {
            flags.variables.push_str(&match given {
                Assignment::File(path) => format!("-var-file {} ", shell_word(path)),
                Assignment::Value(name, _) => format!("-var {name}=VALUE "),
            });
        }
        if global.allow_local_exec {
            flags.variables.push_str("-allow-local-exec ");
        }
        flags.set_tags(&global.tags, global.inject_vars);
        flags
    }

    fn set_tags(&mut self, tags: &[String], inject_vars: bool) {
        self.tags = tags
            .iter()
            .map(|tag| format!("-t {} ", shell_word(tag)))
            .collect();
        self.tags += &self.workspace;
        if inject_vars {
            self.tags += "-T ";
        }
    }
}

/// Remembers the flags of the command line for all messages.
pub(crate) fn remember(global: &Global) {
    *FLAGS.lock().unwrap_or_else(PoisonError::into_inner) = Flags::of(global);
}

/// Replaces the tags by those of the saved plan that is applied.
pub(crate) fn remember_tags(tags: &[String], inject_vars: bool) {
    FLAGS
        .lock()
        .unwrap_or_else(PoisonError::into_inner)
        .set_tags(tags, inject_vars);
}

/// Adds the flags to the commands that a message suggests.
pub(crate) fn runnable(message: &str) -> String {
    with_flags(
        message,
        &FLAGS.lock().unwrap_or_else(PoisonError::into_inner),
    )
}

/// Adds the flags to the commands in all parts of a diagnostic.
pub(crate) fn with_runnable_commands(diagnostic: &Diagnostic) -> Diagnostic {
    FLAGS
        .lock()
        .unwrap_or_else(PoisonError::into_inner)
        .add_to(diagnostic)
}

/// Like [`with_runnable_commands`], with the flags that reach one of many roots.
pub(crate) fn runnable_in(global: &Global, root: &Root, diagnostic: &Diagnostic) -> Diagnostic {
    let mut own = global.clone();
    own.tags.clone_from(&root.tags);
    own.folder.variables.clone_from(&root.variables);
    own.folder.workspace.take_if(|_| root.workspace.is_none());

    let directory = pravo_load::path::clean(&global.root.join(&root.dir).to_string_lossy());
    let flags = Flags {
        root: format!("-C {} ", shell_word(&directory)),
        ..Flags::of(&own)
    };
    flags.add_to(diagnostic)
}

fn with_flags(message: &str, flags: &Flags) -> String {
    let mut parts = message.split(SUGGESTION);
    let mut out = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let is_in_string = out.ends_with('\\');
        out.push_str(SUGGESTION);
        match part.split([' ', '"']).next() {
            _ if is_in_string => {}
            // It stands for an earlier command line of the user, which had more flags than these.
            Some("plan") if part.starts_with("plan\" again:") => {}
            Some("cue") => out.push_str(&flags.root),
            // A command that begins with a dash has its flags already, or asks for help.
            Some(word) if word.starts_with(|c: char| c.is_ascii_lowercase()) => {
                out.push_str(&flags.root);
                out.push_str(&flags.tags);
                if matches!(
                    word,
                    "plan" | "apply" | "destroy" | "drift" | "why" | "import"
                ) {
                    out.push_str(&flags.variables);
                }
            }
            _ => {}
        }
        out.push_str(part);
    }
    out
}

#[cfg(test)]
mod tests {
    use super::{Flags, with_flags};

    #[test]
    fn named_commands_reach_the_state_of_the_command_that_names_them() {
        let flags = Flags {
            root: "-C dev ".to_owned(),
            tags: "-t env=prod ".to_owned(),
            workspace: String::new(),
            variables: String::new(),
        };
        for (message, want) in [
            (
                "Run \"pravo state mv a b\" before",
                "Run \"pravo -C dev -t env=prod state mv a b\" before",
            ),
            (
                "\"pravo plan\" or \"pravo cue vet\"",
                "\"pravo -C dev -t env=prod plan\" or \"pravo -C dev cue vet\"",
            ),
            ("run \"pravo --help\"", "run \"pravo --help\""),
            ("\"pravo -C dev plan\"", "\"pravo -C dev plan\""),
            (r#""a \"pravo plan\"""#, r#""a \"pravo plan\"""#),
            ("pravo is fine", "pravo is fine"),
        ] {
            assert_eq!(with_flags(message, &flags), want);
            assert_eq!(with_flags(message, &Flags::default()), message);
        }
    }
}
