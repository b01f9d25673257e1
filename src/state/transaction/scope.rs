//! The nodes that a running apply concerns. With this list, others need not read all its locks.

use crate::Address;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The field `nodes` of a running apply.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Scope {
    /// The nodes whose locks it holds.
    pub holds: Vec<Address>,
    /// The records that it does not lock, and that its objects come to depend on.
    pub uses: BTreeSet<Address>,
    /// The records whose objects it destroys.
    pub destroys: BTreeSet<Address>,
}
