//! Tells if two jobs, plans or writes belong to one pull request.

use serde::{Deserialize, Serialize};

/// Identifies a branch through amends and rebases.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct BranchName {
    /// The value of `PRAVO_BRANCH`, or else git's current branch.
    pub name: String,
    /// The actor, or else the user.
    pub actor: String,
    /// The reason of the job, if the name comes from `PRAVO_BRANCH`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
}

/// The labels by which the jobs of one pull request know each other.
#[derive(Clone, Copy, Debug)]
pub struct RequestLabels<'a> {
    /// The name of the branch.
    pub branch: Option<&'a str>,
    /// The one for whom the job runs.
    pub actor: Option<&'a str>,
    /// The reason of the job.
    pub reason: Option<&'a str>,
}

impl BranchName {
    /// Returns true if both name one pull request.
    pub fn is_same_request(&self, other: &Self) -> bool {
        self.labels().is_same_request(other.labels())
    }

    fn labels(&self) -> RequestLabels<'_> {
        RequestLabels {
            branch: Some(&self.name),
            actor: Some(&self.actor),
            reason: self.reason.as_deref(),
        }
    }
}

impl RequestLabels<'_> {
    /// Returns true if both come from one pull request. Two people may give their branches the same
    /// name, so the actor or the reason has to agree too. Without a name, both have to.
    pub fn is_same_request(self, other: Self) -> bool {
        let has_same_reason = self.reason.is_some() && self.reason == other.reason;
        match self.branch {
            _ if self.branch != other.branch => false,
            Some(_) => self.actor == other.actor || has_same_reason,
            None => self.actor == other.actor && has_same_reason,
        }
    }

    /// Returns true if both have the same actor and the same reason.
    pub fn has_author_of(self, other: Self) -> bool {
        (self.actor, self.reason) == (other.actor, other.reason)
    }
}
