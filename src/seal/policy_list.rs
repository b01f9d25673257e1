//! The signed list of a state's policies, by which a removed or older one is noticed.

use pravo_model::json;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

pub(crate) const POLICY_LIST: &str = "access/policies.json";

/// The lowest version that each policy may have. A policy is written before its entry, so a higher
/// version or an unlisted policy is no sign of tampering.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct PolicyList {
    /// Rises with each list. Every sealed object names the newest serial that its writer knew.
    pub(crate) serial: u32,
    /// The versions by key.
    pub(crate) versions: BTreeMap<String, u64>,
}

impl PolicyList {
    pub(crate) fn version(&self, key: &str) -> u64 {
        self.versions.get(key).copied().unwrap_or(0)
    }

    pub(crate) fn raise(&mut self, key: &str, version: u64) {
        if version > self.version(key) {
            self.versions.insert(key.to_owned(), version);
        }
    }

    pub(crate) fn raise_serial(&mut self, serial: u32) {
        self.serial = self.serial.max(serial);
    }

    /// Keeps the higher of each number.
    pub(crate) fn merge(&mut self, other: &Self) {
        self.raise_serial(other.serial);
        for (key, version) in &other.versions {
            self.raise(key, *version);
        }
    }
}

/// Reads the version from the clear text of a policy.
pub(crate) fn version_of(policy: &[u8]) -> Option<u64> {
    #[derive(Deserialize)]
    struct Policy {
        version: u64,
    }
    Some(json::parse::<Policy>(policy).ok()?.version)
}
