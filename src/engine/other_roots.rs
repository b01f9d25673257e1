//! The roots that are planned together with a root, and the outputs that they plan.

use pravo_model::Data;
use pravo_plan::ChangedOutput;
use std::collections::BTreeMap;
use std::path::Path;

/// The other roots of a command that plans several, as one of them sees them.
pub(crate) trait OtherRoots: Send + Sync {
    /// Returns the changes to the outputs of a state, if another of the roots writes it.
    ///
    /// # Errors
    /// Fails if that root is not done yet.
    fn next_outputs(&self, state: &StateId) -> Result<Option<&NextOutputs>, String>;

    /// Returns true if this root has been given any planned output.
    fn has_given_changes(&self) -> bool;
}

/// The changes that a root plans to its outputs. With the default, readers get the recorded ones.
#[derive(Default)]
pub(crate) struct NextOutputs {
    /// True if the root has no recorded outputs, so that a reader misses nothing without its file.
    pub(crate) are_first: bool,
    /// The changes, by the addresses of the outputs.
    pub(crate) changed: BTreeMap<String, NextOutput>,
}

pub(crate) struct NextOutput {
    pub(crate) value: PendingOutputs,
    /// True if the recorded or the planned value is sensitive.
    pub(crate) is_sensitive: bool,
    /// The planned type, which only a folder reads.
    pub(crate) kind: Option<pravo_model::Type>,
    pub(crate) origin: ChangedOutput,
}

#[derive(PartialEq)]
pub(crate) enum PendingOutputs {
    /// The output gets this value, which may be unknown.
    Planned(Data),
    /// The output keeps its value, which seems to repeat a secret.
    Hidden,
    /// The output keeps its value, and gets its type.
    Typed,
    Removed,
}

/// The identity of a state, which need not exist. Regions and credentials are no part of it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct StateId {
    /// The real path of its directory, or the URL of its prefix.
    pub(crate) path: String,
    /// The host of its store, unless that is a cloud's own.
    pub(crate) endpoint: Option<String>,
}

impl StateId {
    /// Returns the name by which the state of the root at `reader` records this state. It is the
    /// same in every clone.
    pub(crate) fn key_for(&self, reader: &Path) -> String {
        let place = if Path::new(&self.path).is_absolute() {
            pravo_model::file_path::relative(&reader.to_string_lossy(), &self.path)
        } else {
            self.path.clone()
        };
        pravo_model::hash::sha256_hex(place.as_bytes())
    }
}
