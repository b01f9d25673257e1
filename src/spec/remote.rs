//! Describes the reads of other roots in one form for both languages.

use pravo_model::{OutputNames, StateLocation};
use pravo_terraform::{RemoteBlock, RemoteState};

/// A `#RemoteOutputs` or a `terraform_remote_state`.
pub struct RemoteRead {
    /// Its address, as the user writes it.
    pub block: String,
    /// The state that it names, if that is known.
    pub source: Option<RemoteSource>,
    /// The outputs that are read from it.
    pub names: OutputNames,
}

/// The way in which a reader names a state.
pub enum RemoteSource {
    /// By the location of pravo's state.
    State(StateLocation),
    /// By the settings of a backend.
    Backend(RemoteState),
}

impl From<RemoteBlock> for RemoteRead {
    fn from(block: RemoteBlock) -> Self {
        Self {
            block: block.name,
            source: block.state.map(RemoteSource::Backend),
            names: block.read,
        }
    }
}
