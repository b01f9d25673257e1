//! Tells the messages of an operation how to write addresses, and the commands that they suggest.

use super::Invocation;
use crate::platform::git::home_of;
use crate::project::Project;
use pravo_model::diagnostic::shell_word;
use pravo_model::{CommandHints, Spelling};
use pravo_spec::generate::generated_sources;
use pravo_terraform::Assignment;

impl Invocation {
    /// Returns the flags with which another command reaches the same root and state.
    pub(crate) fn command_hints(&self) -> CommandHints {
        let options = &self.options;
        let mut command_hints = CommandHints::default();
        if !options.suggests_flags {
            return command_hints;
        }

        let flag = |name: &str, value: &String| format!("{name} {}", shell_word(value));
        command_hints.root = self.typed_root.as_ref().map(|it| flag("-C", it));

        command_hints.state_file = options.state_file.as_ref().map(|it| flag("-state", it));
        command_hints.has_targets = options.has_targets;
        command_hints.is_in_terragrunt =
            self.typed_root.is_none() && home_of(&self.root) != self.root;

        let state = &mut command_hints.state;
        state.extend(self.tags.iter().map(|it| flag("-t", it)));
        state.extend(options.workspace.iter().map(|it| flag("-workspace", it)));
        if self.inject_vars {
            state.push("-T".to_owned());
        }

        for given in &options.variables {
            command_hints.planning.push(match given {
                Assignment::File(path) => flag("-var-file", path),
                // The value may be a secret.
                Assignment::Value(name, _) => format!("-var {name}=VALUE"),
            });
        }
        if options.allow_local_exec {
            command_hints.planning.push("-allow-local-exec".to_owned());
        }
        command_hints
    }

    /// Quotes a command that a message suggests, with those flags.
    pub(crate) fn command(&self, arguments: &str) -> String {
        self.command_hints().quote(arguments)
    }

    /// Returns the spelling of the root for a command that does not load it. The providers that
    /// `init` has found stand in for the root's types.
    pub(crate) fn spelling(&self) -> Spelling {
        let sources = generated_sources(&self.schema_directory());
        let names = sources.iter().filter_map(|it| it.rsplit('/').next());

        // The types of `google-beta` begin with `google`.
        let starts = names.filter_map(|name| name.split('-').next());
        Spelling {
            syntax: self.syntax,
            types: starts.map(str::to_owned).collect(),
            command_hints: self.command_hints(),
            ..Spelling::default()
        }
    }
}

impl Project {
    /// Quotes a command that a message suggests, with the flags that reach this project.
    #[doc(hidden)]
    pub fn quote_command(&self, arguments: &str) -> String {
        Invocation::new(self, None).command(arguments)
    }

    /// Returns the spelling of addresses in the language of the root, without loading the root.
    #[doc(hidden)]
    pub fn spelling(&self) -> Spelling {
        Invocation::new(self, None).spelling()
    }
}
