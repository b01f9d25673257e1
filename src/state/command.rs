//! The commands of `local-exec` provisioners, as a plan shows them.

use serde::{Deserialize, Serialize};

/// The moment at which a command runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum When {
    /// After an object is created.
    Create,
    /// Before an object is destroyed.
    Destroy,
}

/// A command that an apply will run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlannedCommand {
    /// The moment at which it runs.
    pub when: When,
    /// The command after any interpreter. A part that is not known yet has its source text, and a
    /// secret one is hidden.
    pub text: String,
    /// True if no part of the text waits for the apply.
    pub known: bool,
}
