//! The versions that a machine remembers of a sealed state, so that it can refuse anything older.

use crate::policy_list::PolicyList;
use pravo_model::{Time, json};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The newest keyring, policies and records that a machine has seen. It holds no values.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Seen {
    /// The version of the keyring.
    pub(crate) version: u64,
    /// A digest of the first store key, which every later keyring holds too.
    pub(crate) origin: String,
    #[serde(default)]
    pub(crate) policies: PolicyList,
    /// The records by key, including those that are gone.
    #[serde(default)]
    pub(crate) records: BTreeMap<String, Sighting>,
}

impl Seen {
    /// Adds what another command has seen, and keeps the newer of each entry. What was seen under
    /// other keys is replaced.
    pub fn merge(&mut self, other: Self) {
        if self.origin != other.origin {
            *self = other;
            return;
        }
        self.version = self.version.max(other.version);
        self.policies.merge(&other.policies);
        for (key, sighting) in other.records {
            self.note(key, sighting);
        }
    }

    /// Notes a record, unless a newer one is known.
    pub(crate) fn note(&mut self, key: String, sighting: Sighting) {
        let is_outdated = self.records.get(&key).is_some_and(|known| {
            sighting.is_older_than(known)
                || known.presence == Presence::Deleted && sighting.is_covered_by(known)
        });
        if !is_outdated {
            self.records.insert(key, sighting);
        }
    }
}

/// Says if a record still existed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Presence {
    #[default]
    Present,
    /// A listing did not show it.
    Missing,
    /// This machine deleted it.
    Deleted,
}

/// The signed fields of a record that tell its age.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Sighting {
    pub(crate) revision: u64,
    generation: Option<String>,
    pub(crate) updated_at: Option<Time>,
    #[serde(default)]
    pub(crate) presence: Presence,
}

impl Sighting {
    /// Reads the fields from the clear text of a record.
    pub(crate) fn of(record: &[u8]) -> Option<Self> {
        let sighting = json::parse::<Self>(record).ok()?;
        Some(sighting.with(Presence::Present))
    }

    pub(crate) fn with(self, presence: Presence) -> Self {
        Self { presence, ..self }
    }

    /// Returns true if this was written before the other. Revisions start again when a record is
    /// created anew or restored, so a lower one is older only if its time is earlier too. Time
    /// alone decides between generations, and never within one.
    pub(crate) fn is_older_than(&self, other: &Self) -> bool {
        self.updated_at < other.updated_at
            && (self.generation != other.generation || self.revision < other.revision)
    }

    /// Returns true if this has nothing that was written after the other.
    pub(crate) fn is_covered_by(&self, other: &Self) -> bool {
        self.generation == other.generation
            && self.revision <= other.revision
            && self.updated_at <= other.updated_at
    }
}
