//! The language in which a part of a root is written.

use serde::{Deserialize, Serialize};

/// The language whose words a message uses.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Syntax {
    /// CUE.
    #[default]
    Cue,
    /// Terraform's language.
    Terraform,
}
