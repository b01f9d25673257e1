//! The summary of a stored plan, `plans/ID.meta.json`: all that a listing needs.

use super::Authors;
use pravo_model::policy::PolicyChange;
use pravo_model::record::{CarriedWrites, Expectations, ExpectedDetails};
use pravo_model::transaction::Commit;
use pravo_model::{Address, Revision, Time, json};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The summary of a stored plan.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Summary {
    /// The format version.
    pub format: u64,
    /// `plan-` and the first eight digits of the digest.
    pub id: String,
    /// The SHA-256 of the plan object.
    pub digest: String,
    /// The actor, else the user. Nobody verifies it.
    pub author: String,
    /// The user of the operating system.
    pub user: String,
    /// The name of the machine.
    pub host: String,
    /// The value of `--actor`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub actor: Option<String>,
    /// The authors other than the actor.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub coauthors: Vec<String>,
    /// The authors of each change. Without them, the actor and the coauthors wrote all of it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub authors: Option<Authors>,
    /// The value of `--reason`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// The name of the branch that it was stored under.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub branch: Option<String>,
    /// The git commit that it was made from.
    #[serde(flatten)]
    pub commit: Option<Commit>,
    /// True if it was stored with reservations.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub reserves: bool,
    /// The command line.
    pub command: String,
    /// The time it was stored.
    pub created: Time,
    /// The end of its time to live.
    pub expires: Time,
    /// The lineage of the state.
    pub lineage: String,
    /// The tags that it was made with.
    pub tags: Tags,
    /// `apply` or `destroy`.
    pub mode: String,
    /// The counts of its closing line.
    pub summary: Counts,
    /// The nodes that it writes.
    pub changes: Vec<Entry>,
    /// The records that it only reads.
    pub reads: BTreeMap<Address, Revision>,
    /// The moves that its apply makes first. The other fields have the addresses after them.
    #[serde(default, skip_serializing_if = "CarriedWrites::is_empty")]
    pub carried: CarriedWrites,
    /// What it expects of those records beside their revisions. Without it, the next field and the
    /// marks of imports count.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub details: Option<ExpectedDetails>,
    /// See [`ExpectedDetails::refreshed`].
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub refreshed: BTreeMap<Address, String>,
    /// The names of the outputs that it changes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub outputs: Vec<String>,
    /// The policies that it changes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub policies: Vec<PolicyChange>,
    /// In a sealed state: the key that stored it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// The signature of that key.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub signature: Option<String>,
}

/// The values of `-t` and `-T`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Tags {
    /// Each `-t`.
    #[serde(rename = "t")]
    pub values: Vec<String>,
    /// True if `-T` was given.
    #[serde(rename = "T")]
    pub system: bool,
}

/// The numbers of objects. A replacement adds one and destroys one.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Counts {
    /// Objects to add.
    pub add: usize,
    /// Objects to change.
    pub change: usize,
    /// Objects to destroy.
    pub destroy: usize,
}

/// A node that the plan writes.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Entry {
    /// The node.
    pub addr: Address,
    /// The action, as in the plan document.
    pub action: String,
    /// The record that the plan was made from.
    pub expects: Revision,
    /// The other entries that have to be applied with it.
    pub needs: Vec<Address>,
    /// True for a read whose answer is not recorded.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unused: bool,
    /// True if the apply imports its object.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub imports: bool,
}

impl Summary {
    /// The format version that this release writes.
    pub const FORMAT: u64 = 1;

    pub(super) fn parse(bytes: &[u8]) -> Result<Self, String> {
        match json::Fields::parse(bytes)?.take("format")? {
            Self::FORMAT => json::parse(bytes),
            other => Err(format!("was written by a newer pravo (format {other})")),
        }
    }

    /// Returns true if everything in the plan is marked as applied.
    pub fn ends_with(&self, progress: &super::PlanProgress) -> bool {
        let mut changes = self.changes.iter();
        self.outputs.is_empty()
            && self.policies.is_empty()
            && changes.all(|entry| progress.applied.contains_key(&entry.addr))
    }

    /// Returns what the plan expects of the records, after the parts that are applied.
    pub fn expectations(&self, progress: &super::PlanProgress) -> Expectations {
        let of_earlier_release = || {
            let imports = self.changes.iter().filter(|it| it.imports);
            ExpectedDetails {
                imports: imports.map(|it| (it.addr.clone(), None)).collect(),
                refreshed: self.refreshed.clone(),
                ..ExpectedDetails::default()
            }
        };
        let changes = self.changes.iter();
        let mut expected = Expectations {
            changes: changes
                .map(|it| (it.addr.clone(), it.expects.clone()))
                .collect(),
            reads: self.reads.clone(),
            details: self.details.clone().unwrap_or_else(of_earlier_release),
        };

        for entry in &self.changes {
            if let Some(done) = progress.applied.get(&entry.addr) {
                expected.note_applied(&entry.addr, &done.left);
            }
        }
        expected
    }

    /// Returns true if both plans change a resource from the same revision, an output or a policy.
    pub fn overlaps(&self, other: &Self) -> bool {
        let own: BTreeMap<&Address, &Revision> = (self.changes.iter())
            .map(|entry| (&entry.addr, &entry.expects))
            .collect();
        let mut changes = other.changes.iter();
        changes.any(|entry| own.get(&entry.addr) == Some(&&entry.expects))
            || other.outputs.iter().any(|name| self.outputs.contains(name))
                && self.changes.is_empty()
            || other.policies.iter().any(|it| self.policies.contains(it))
    }

    /// Returns the entries that people count as changes. The others only write a record.
    pub fn counted(&self) -> impl Iterator<Item = &Address> {
        self.changes
            .iter()
            .filter(|entry| entry.action != "no-op")
            .map(|entry| &entry.addr)
    }
}
