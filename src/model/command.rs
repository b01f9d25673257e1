//! What Terraform runs beside a change: the commands of `local-exec` provisioners, and actions.

use crate::Position;
use serde::{Deserialize, Serialize};

/// The moment at which a command runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ProvisionerPhase {
    /// After an object is created.
    Create,
    /// Before an object is destroyed.
    Destroy,
}

/// A command that an apply will run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlannedCommand {
    /// The moment at which it runs.
    pub when: ProvisionerPhase,
    /// The command after any interpreter. A part that is not known yet has its source text, and a
    /// secret one is hidden.
    pub text: String,
    /// True if no part of the text waits for the apply.
    pub known: bool,
}

/// An `action_trigger` block. pravo runs no actions, so it refuses a plan that would fire one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ActionTrigger {
    /// True if it fires when its resource is created or replaced.
    pub on_create: bool,
    /// True if it fires when its resource is updated.
    pub on_update: bool,
    /// The position of the block.
    pub position: Position,
}
