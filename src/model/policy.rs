//! Policies, which are stored as `policies/ADDRESS.json`.

mod approvals;

pub use approvals::{
    Approval, ApproverInvolvement, Demand, GrantedApprovals, Role, unknown_author_problem,
};

use crate::transaction::Authorship;
use crate::{Address, Time, TransactionId, hash};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// A rule that plans must satisfy.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rule {
    /// Its purpose, for people. May be empty.
    pub description: String,
    /// CUE that imports standard packages only.
    pub source: String,
}

/// The rules of a specification, by address.
pub type Rules = BTreeMap<Address, Rule>;

/// The record of a policy.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Policy {
    /// Its path in the specification.
    pub addr: Address,
    /// The number of times it was written.
    pub version: u64,
    /// Its purpose.
    pub description: String,
    /// The source of its rule.
    pub rule: String,
    /// The SHA-256 of that source.
    pub digest: String,
    /// The transaction that wrote it.
    pub txn: TransactionId,
    /// The time at which it was written.
    pub updated_at: Time,
    /// True if the policy was removed. The record is kept so that no version is used twice.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub removed: bool,
}

/// The records of a state's policies, by address.
pub type Policies = BTreeMap<Address, Policy>;

impl Policy {
    /// Returns its name in messages: `ADDRESS@VERSION`.
    pub fn name(&self) -> String {
        format!("{}@{}", self.addr, self.version)
    }

    /// Returns true if it is in force and its rule may ask for approvals.
    pub fn asks_for_approvals(&self) -> bool {
        !self.removed && self.rule.contains("approvals")
    }

    /// Returns its rule, unless it was removed.
    pub fn in_force(&self) -> Option<Rule> {
        (!self.removed).then(|| Rule {
            description: self.description.clone(),
            source: self.rule.clone(),
        })
    }
}

/// A policy that a plan adds, changes or removes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PolicyChange {
    /// Its path in the specification.
    pub addr: Address,
    /// The version that the plan found; 0 for none.
    pub version: u64,
    /// The rule in force.
    pub before: Option<Rule>,
    /// The declared rule.
    pub after: Option<Rule>,
    /// For a removal: who wrote the rule in force.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub written: Option<Authorship>,
}

impl PolicyChange {
    /// Returns the changes that turn the recorded policies into the declared ones.
    pub fn between(recorded: &Policies, declared: &Rules) -> Vec<Self> {
        let addrs: BTreeSet<&Address> = recorded.keys().chain(declared.keys()).collect();
        let changes = addrs.into_iter().map(|addr| Self {
            addr: addr.clone(),
            version: recorded.get(addr).map_or(0, |policy| policy.version),
            before: recorded.get(addr).and_then(Policy::in_force),
            after: declared.get(addr).cloned(),
            written: None,
        });
        changes
            .filter(|change| change.before != change.after)
            .collect()
    }

    /// Returns `added`, `changed` or `removed`.
    pub fn action(&self) -> &'static str {
        match (&self.before, &self.after) {
            (None, _) => "added",
            (_, None) => "removed",
            _ => "changed",
        }
    }

    /// Returns true if the record already has this change.
    pub fn is_done(&self, found: Option<&Policy>) -> bool {
        found.and_then(Policy::in_force) == self.after
    }

    /// Returns the reason why the change no longer applies to the record, if there is one.
    pub fn conflict(&self, found: Option<&Policy>) -> Option<String> {
        let (now, Self { addr, version, .. }) = (found.map_or(0, |policy| policy.version), self);
        (now != *version && !self.is_done(found)).then(|| {
            format!("policy {addr} changed in state (version {now}, plan expected {version})")
        })
    }

    /// Returns the record after the change.
    pub fn record(&self, txn: &TransactionId, now: Time) -> Policy {
        let Rule {
            description,
            source,
        } = self
            .after
            .clone()
            .or(self.before.clone())
            .unwrap_or_default();
        Policy {
            addr: self.addr.clone(),
            version: self.version + 1,
            description,
            digest: hash::sha256_hex(source.as_bytes()),
            rule: source,
            txn: txn.clone(),
            updated_at: now,
            removed: self.after.is_none(),
        }
    }
}
