//! Writes the commands that messages suggest.
//!
//! A suggested command needs the flags of the running command, such as `-C` and `-t`. Without them
//! it would reach another state. So whoever suggests a command hands its arguments to
//! [`CommandHints::quote`], and nothing changes a finished message.

/// The commands that evaluate the root, and therefore need its variables.
const PLANNING: [&str; 6] = ["plan", "apply", "destroy", "drift", "why", "import"];

/// The commands that take `-state`.
const ON_FILES: [&str; 11] = [
    "plan",
    "apply",
    "destroy",
    "import",
    "output",
    "taint",
    "untaint",
    "state list",
    "state show",
    "state mv",
    "state rm",
];

/// The flags that a suggested command has to repeat, each quoted for a shell. The default has none.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CommandHints {
    /// The flag that selects the root.
    pub root: Option<String>,
    /// The flags that select its state: the tags and the workspace.
    pub state: Vec<String>,
    /// The flags for variables and provisioners, which only the commands that plan need.
    pub planning: Vec<String>,
    /// The flag `-state`.
    pub state_file: Option<String>,
    /// True if the user selects resources with `-target` and `-exclude`.
    pub has_targets: bool,
    /// True if Terragrunt has put the root together, so that a command has to go through it.
    pub is_in_terragrunt: bool,
}

impl CommandHints {
    /// Puts the flags before the arguments of a command: `-C dev state list` for `state list`.
    pub fn arguments(&self, command: &str) -> String {
        let name = command.split(' ').next().unwrap_or_default();
        let mut words = Vec::from_iter(self.root.as_deref());

        // `pravo cue` takes its tags after the subcommand.
        if name != "cue" {
            words.extend(self.state.iter().map(String::as_str));
        }
        if PLANNING.contains(&name) {
            words.extend(self.planning.iter().map(String::as_str));
        }

        if ON_FILES.iter().any(|it| command.starts_with(it)) {
            words.extend(self.state_file.as_deref());
        }
        words.push(command);
        words.join(" ")
    }

    /// Returns the flag that selects resources.
    pub fn only(&self) -> &'static str {
        if self.has_targets { "-target" } else { "-only" }
    }

    /// Returns the flag that leaves resources out.
    pub fn except(&self) -> &'static str {
        if self.has_targets {
            "-exclude"
        } else {
            "-except"
        }
    }

    /// Returns the whole command line in double quotes, as a message has it.
    pub fn quote(&self, command: &str) -> String {
        format!("\"{} {}\"", self.program(), self.arguments(command))
    }

    /// Returns the words before the arguments.
    pub fn program(&self) -> &'static str {
        if self.is_in_terragrunt {
            "terragrunt run --"
        } else {
            "pravo"
        }
    }
}

#[cfg(test)]
mod tests {
    use super::CommandHints;

    #[test]
    fn each_command_gets_the_flags_that_it_needs() {
        let command_hints = CommandHints {
            root: Some("-C dev".to_owned()),
            state: vec!["-t env=prod".to_owned()],
            planning: vec!["-var-file a.tfvars".to_owned()],
            ..CommandHints::default()
        };
        for (command, want) in [
            ("state mv a b", "-C dev -t env=prod state mv a b"),
            ("plan", "-C dev -t env=prod -var-file a.tfvars plan"),
            ("cue vet", "-C dev cue vet"),
        ] {
            assert_eq!(command_hints.arguments(command), want);
            assert_eq!(CommandHints::default().arguments(command), command);
        }
        assert_eq!(CommandHints::default().quote("init"), "\"pravo init\"");
    }
}
