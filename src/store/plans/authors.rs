//! The authors of a stored plan, whose approvals do not count for their own changes.

use super::Summary;
use pravo_model::policy::{Approval, ApproverInvolvement, GrantedApprovals, Role};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The authors of each change in a plan of a sealed state.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Authors {
    /// The changes of resources, outputs and policies, by what they change.
    pub changes: BTreeMap<String, AuthoredChange>,
    /// The signature of the key that stored the plan. It is apart from that of the summary.
    pub signature: String,
}

/// One change with its authors.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct AuthoredChange {
    /// The digest of its action, the revision that it starts from, and the new values.
    pub digest: String,
    /// A digest for each attribute that it gives another value.
    pub edits: BTreeSet<String>,
    /// The actors who wrote it.
    pub by: BTreeSet<String>,
}

impl Authors {
    /// Returns the actors who wrote any of the changes.
    pub fn names(&self) -> impl Iterator<Item = &String> {
        self.changes.values().flat_map(|change| &change.by)
    }
}

impl Summary {
    /// Returns the part that an approver had in this plan.
    pub fn involvement(&self, approval: &Approval) -> ApproverInvolvement {
        let is_named = |actor: &String| actor.trim().to_lowercase() == approval.name.to_lowercase();
        match &self.authors {
            _ if self.key.as_ref() == Some(&approval.key) => ApproverInvolvement::Whole,
            Some(authors) if authors.names().any(is_named) => ApproverInvolvement::Changes,
            None if self.actors().any(is_named) => ApproverInvolvement::Whole,
            _ => ApproverInvolvement::None,
        }
    }

    /// Returns the actors who count as the authors of a plan without [`Authors`].
    pub fn actors(&self) -> impl Iterator<Item = &String> {
        self.actor.iter().chain(&self.coauthors)
    }

    /// Returns an actor who counts as an author, and whose name no key has.
    pub fn unknown_author(&self, has_key: impl Fn(&str) -> bool) -> Option<&String> {
        match &self.authors {
            Some(authors) => authors.names().find(|it| !has_key(it)),
            None => self.actors().find(|it| !has_key(it)),
        }
    }

    /// Summarises verified approvals, each with the role of its key, for this plan. Any of those
    /// keys may belong to an `unknown` author.
    pub fn approved(
        &self,
        approvals: &[(Approval, Role)],
        unknown: Option<&String>,
    ) -> GrantedApprovals {
        let involvement = |approval| match unknown {
            Some(_) => ApproverInvolvement::Whole,
            None => self.involvement(approval),
        };
        let keys = approvals
            .iter()
            .map(|(approval, role)| (*role, involvement(approval)));
        let actor = approvals.iter().find(|(approval, _)| {
            self.involvement(approval) != ApproverInvolvement::None
                && self.key.as_ref() != Some(&approval.key)
        });
        GrantedApprovals::Stored {
            id: self.id.clone(),
            keys: keys.collect(),
            actor: actor.map(|(approval, _)| approval.name.clone()),
            unknown_author: unknown.cloned(),
        }
    }
}
