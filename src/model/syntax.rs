//! The words and spellings in which the languages differ.
//!
//! Whoever writes a message asks here, and never which language a root has.

use crate::address::push_label;
use crate::{Address, Mode, Step};
use crate::{CommandHints, Spelling, terraform};
use serde::{Deserialize, Serialize};

/// The language whose words a message uses. Plan files hold it as the flag `is_terraform`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "bool", into = "bool")]
pub enum Syntax {
    /// CUE.
    #[default]
    Cue,
    /// Terraform's language.
    Terraform,
}

/// A part of a resource's declaration that each language has its own word for.
#[derive(Clone, Copy, Debug)]
pub enum Term {
    /// The settings such as `prevent_destroy`.
    Lifecycle,
    /// A former address.
    Move,
    /// The ID of an existing object.
    Import,
    /// A dependency that only orders.
    DependsOn,
}

/// A refusal whose way out depends on the language.
#[derive(Clone, Copy, Debug)]
pub enum Problem {
    /// A protected resource that is still declared would be destroyed.
    ProtectedDestroy,
    /// A protected resource that is no longer declared would be destroyed.
    ProtectedRemoval,
    /// A protected resource would be replaced.
    ProtectedReplacement,
    /// A deposed object could not be destroyed. `state rm` would forget the new object too.
    StuckDeposed,
}

impl Syntax {
    /// Returns true for the default, which plan files leave out.
    pub fn is_default(&self) -> bool {
        *self == Self::default()
    }

    /// Spells the address of a resource or a data source.
    pub fn address(self, address: &Address, mode: Mode, type_name: &str) -> String {
        match self {
            Self::Cue => address.to_string(),
            Self::Terraform => terraform::spelling(address, mode, type_name),
        }
    }

    /// Names a resource in the heading of a change, with its type.
    pub fn subject(self, address: &Address, mode: Mode, type_name: &str) -> String {
        match self {
            Self::Cue => format!("{address} ({type_name})"),
            Self::Terraform => self.address(address, mode, type_name),
        }
    }

    /// Names an ephemeral resource in a heading, with its type.
    pub fn ephemeral_subject(self, address: &Address, type_name: &str) -> String {
        match self {
            Self::Cue => format!("{address} ({type_name})"),
            Self::Terraform => {
                Spelling::of_folder([type_name.to_owned()].into()).path(address.as_str())
            }
        }
    }

    /// Spells the name under which an output is recorded.
    pub fn output_name(self, name: &str) -> String {
        match (self, Address::parse(name)) {
            (Self::Terraform, Ok(address)) => address.name(),
            _ => name.to_owned(),
        }
    }

    /// Returns the name of a provider instance that is not declared, and of its declaration.
    pub fn provider_instance(self, source: &str, key: &str) -> (String, String) {
        match self {
            // A key leaves out the `$` of its address, and a nested instance need not have one.
            Self::Cue if key.contains(['.', '[']) => {
                (key.to_owned(), format!("the instance {key}"))
            }
            Self::Cue => (key.to_owned(), format!("${key}")),
            Self::Terraform => {
                let name = terraform::ProviderName::of_key(source, key).as_written();
                (name.clone(), format!("the provider block {name}"))
            }
        }
    }

    /// Returns the word for a resource or a data source.
    pub fn node(self) -> &'static str {
        match self {
            Self::Cue => "node",
            Self::Terraform => "resource",
        }
    }

    /// Returns the word for a term.
    pub fn word(self, term: Term) -> &'static str {
        match (self, term) {
            (Self::Cue, Term::Lifecycle) => "$lifecycle",
            (Self::Cue, Term::Move) => "$from",
            (Self::Cue, Term::Import) => "$import",
            (Self::Cue, Term::DependsOn) => "$depends_on",

            (Self::Terraform, Term::Lifecycle) => "lifecycle",
            (Self::Terraform, Term::Move) => "moved",
            (Self::Terraform, Term::Import) => "import",
            (Self::Terraform, Term::DependsOn) => "depends_on",
        }
    }

    /// Returns the word for all the text of a root: specification, or configuration.
    pub fn noun(self) -> &'static str {
        match self {
            Self::Cue => "specification",
            Self::Terraform => "configuration",
        }
    }

    /// Returns the verb for naming a provider in the text of a root: import, or require.
    pub fn verb_for_providers(self) -> &'static str {
        match self {
            Self::Cue => "import",
            Self::Terraform => "require",
        }
    }

    /// Returns an example of how a resource is declared at an address.
    pub fn declaration(self, address: &Address) -> String {
        match self {
            Self::Cue => {
                format!("with its type first, such as {address}: $aws.#Resource.aws_instance")
            }
            Self::Terraform => "in a resource block first".to_owned(),
        }
    }

    /// Returns the lifecycle setting that keeps an object from being destroyed.
    pub fn keeping(self) -> &'static str {
        match self {
            Self::Cue => "destroy: false",
            Self::Terraform => "destroy = false",
        }
    }

    /// Returns true if pravo reads a file of this name as a part of a root, in the root's own
    /// directory or in another. The edits of such a file show in the configuration.
    pub fn is_source(self, name: &str, is_in_root: bool) -> bool {
        const OF_FOLDERS: [&str; 8] = [
            ".tf",
            ".tf.json",
            ".tofu",
            ".tofu.json",
            ".tfvars",
            ".tfvars.json",
            ".lock.hcl",
            "pravo.hcl",
        ];

        let ends_in = |endings: &[&str]| endings.iter().any(|it| name.ends_with(it));
        match self {
            Self::Terraform => ends_in(&OF_FOLDERS),
            Self::Cue => is_in_root && ends_in(&[".cue", ".lock.hcl"]),
        }
    }

    /// Returns true if a root may use the default configuration of a provider without declaring it.
    pub fn implies_default_providers(self) -> bool {
        self == Self::Terraform
    }

    /// Returns the flag that selects resources.
    pub fn selecting_flag(self) -> &'static str {
        match self {
            Self::Cue => "-only",
            Self::Terraform => "-target",
        }
    }

    /// Returns the setting that lets one apply make all its rounds.
    pub fn rounds_setting(self) -> &'static str {
        match self {
            Self::Cue => "$settings: rounds: true",
            Self::Terraform => "rounds = true in pravo.hcl",
        }
    }

    /// Returns the way out of a problem.
    pub fn advice(self, problem: Problem, command_hints: &CommandHints) -> String {
        let text = match (self, problem) {
            (Self::Cue, Problem::ProtectedDestroy) => {
                "set $lifecycle: prevent_destroy: false first to allow destroying it"
            }
            (Self::Cue, Problem::ProtectedRemoval) => {
                return format!(
                    "if it has a new name, give that to its record with {}\n  to destroy it, put \
                     the resource back with $lifecycle: prevent_destroy: false, apply, then remove \
                     it",
                    command_hints.quote("state mv")
                );
            }
            (Self::Cue, Problem::ProtectedReplacement) => {
                "undo the change, or set $lifecycle: prevent_destroy: false"
            }
            (Self::Cue, Problem::StuckDeposed) => {
                "to forget the deposed object instead, apply once with $lifecycle: destroy: false"
            }
            (Self::Terraform, Problem::ProtectedDestroy) => {
                "take prevent_destroy out of its block to allow that"
            }
            (Self::Terraform, Problem::ProtectedRemoval) => {
                "if it has a new name, add a moved block; to destroy it, add a removed block with \
                 lifecycle { destroy = true }"
            }
            (Self::Terraform, Problem::ProtectedReplacement) => {
                "undo the change, or take prevent_destroy out of its block"
            }
            (Self::Terraform, Problem::StuckDeposed) => {
                "to forget the deposed object instead, apply once with lifecycle { destroy = false }"
            }
        };
        text.to_owned()
    }

    /// Returns true if objects are written as blocks, with `name = value`.
    pub fn has_blocks(self) -> bool {
        self == Self::Terraform
    }

    /// Returns true if a plan tells a read that waits for changes from one with unknown arguments.
    pub fn names_pending_changes(self) -> bool {
        self == Self::Terraform
    }

    /// Returns true if `${…}` in a string is a reference. Otherwise it is likely a mistake.
    pub fn interpolates_with_dollar(self) -> bool {
        self == Self::Terraform
    }
}

impl From<bool> for Syntax {
    fn from(is_terraform: bool) -> Self {
        if is_terraform {
            Self::Terraform
        } else {
            Self::Cue
        }
    }
}

impl From<Syntax> for bool {
    fn from(syntax: Syntax) -> Self {
        syntax == Syntax::Terraform
    }
}

/// Writes an address as nested labels of CUE, such as `ports: a:` or `servers[0]:`.
pub fn cue_labels(address: &Address) -> String {
    let mut out = String::new();
    for step in address.steps() {
        match step {
            Step::Field(name) => {
                if !out.is_empty() {
                    out.push_str(": ");
                }
                push_label(&mut out, &name);
            }
            Step::Index(index) => out.push_str(&format!("[{index}]")),
        }
    }
    out + ":"
}
