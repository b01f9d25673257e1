//! The fact that a saved plan was applied, which is stored as `applied/DIGEST.json`.
//!
//! A plan file remembers its own progress, but a job that is run again downloads a fresh copy.

use crate::{Address, Output, TransactionId, hash};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// All that the copies of one saved plan have done.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AppliedPlan {
    /// The applies, in the order in which they have ended.
    pub parts: Vec<AppliedPart>,
}

/// One apply of a saved plan.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AppliedPart {
    /// Its transaction.
    pub txn: TransactionId,
    /// True if it has ended without an error.
    pub succeeded: bool,
    /// The resources whose changes it has made, or has made in part.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub changes: BTreeSet<Address>,
    /// The digests of the outputs that it has written beside other branches, by their names.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub outputs: BTreeMap<String, String>,
}

impl AppliedPlan {
    /// Returns true if an output still has a value that one of the parts has written.
    pub fn has_written(&self, name: &str, output: &Output) -> bool {
        let digest = AppliedPart::digest_of(output);
        let mut parts = self.parts.iter();
        parts.any(|it| it.outputs.get(name) == Some(&digest))
    }
}

impl AppliedPart {
    /// Returns the digest of the value of an output.
    pub fn digest_of(output: &Output) -> String {
        hash::sha256_hex(output.value.to_string().as_bytes())
    }
}
