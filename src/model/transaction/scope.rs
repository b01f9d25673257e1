//! The nodes that a running apply concerns. With this list, others need not read all its locks.

use crate::Address;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The field `nodes` of a running apply.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApplyScope {
    /// The nodes whose locks it holds.
    pub holds: Vec<Address>,
    /// The data sources among those nodes. They have no objects.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub lookups: BTreeSet<Address>,
    /// The records that it does not lock, and that its objects come to depend on.
    pub uses: BTreeSet<Address>,
    /// The records whose objects it destroys.
    pub destroys: BTreeSet<Address>,
    /// The changes that it makes only because of `-replace`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub renewal: Option<ForcedChanges>,
}

/// The changes of an apply that no edit asks for, so that no other job has to see them done.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ForcedChanges {
    /// The resources that are replaced as they are configured, each with the hash of that.
    pub replaced: BTreeMap<Address, String>,
    /// The changes that follow from those. Their configurations are not known yet, and so may hide
    /// an edit.
    pub following: BTreeSet<Address>,
    /// The fingerprint of its files. Whoever has the same files has no other edit of the latter.
    pub fingerprint: String,
}

impl ForcedChanges {
    /// Returns true if a node is a part of it for a job with these files.
    pub fn covers(&self, address: &Address, fingerprint: &str) -> bool {
        self.replaced.contains_key(address)
            || self.fingerprint == fingerprint && self.following.contains(address)
    }
}
