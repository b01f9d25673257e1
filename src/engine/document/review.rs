//! The findings about one stored plan, and their JSON.

use super::Verdict;
use super::commands::{apply_command, command, only_command};
use pravo_model::policy::{Demand, GrantedApprovals, Role};
use pravo_model::transaction::Commit;
use pravo_model::{Address, Spelling, Time};
use pravo_store::plans::{Counts, PlanProgress, PlanStatus, RecordFindings, Summary};
use serde::Serialize;
use serde_json::{Value, json};

/// The findings about one stored plan.
#[derive(Clone)]
pub struct Review {
    /// The ID of the plan.
    pub id: String,
    /// Its author. In a sealed state this is the key that signed it.
    pub author: String,
    /// The reason that the author gave.
    pub reason: Option<String>,
    /// The git commit that it was made from.
    pub commit: Option<Commit>,
    /// The time at which it was stored.
    pub created: Time,
    /// The time after which it can't be applied.
    pub expires: Time,
    /// The numbers of objects that it adds, changes and destroys.
    pub counts: Counts,
    /// Its status, according to the state.
    pub status: PlanStatus,
    /// The changes that can't be applied any more.
    pub conflicts: Vec<Address>,
    /// The changes that still can.
    pub live: Vec<Address>,
    /// The members whose approvals are valid.
    pub approvals: Vec<Approver>,
    /// The verdict of today's policies on the changes that are left. Each refusal has one line.
    pub verdict: Verdict,
    /// The number of missing approvals.
    pub missing: usize,
    /// The differences between the plan and this checkout and state, or `None` if they are not
    /// known.
    pub differences: Option<Vec<String>>,
    /// The variables or tags in which this command differs from the plan. An apply by ID uses those
    /// of the plan, so a list does not compare such a plan with the checkout.
    pub other_inputs: Vec<String>,
    pub(crate) approved: GrantedApprovals,
    pub(crate) summary: Summary,
    pub(crate) progress: PlanProgress,
    pub(crate) records: RecordFindings,
}

/// A member who has approved a plan.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Approver {
    /// The name of the member's key.
    pub name: String,
    /// The role that the member has now.
    pub role: Role,
}

/// An entry of `plan list --json`.
#[derive(Serialize)]
struct Entry<'a> {
    id: &'a str,
    status: String,
    author: &'a str,
    created: Time,
    expires: Time,
    mode: &'a str,
    summary: Counts,
    applied: Vec<&'a Address>,
    conflicts: &'a [Address],
    live: &'a [Address],
    #[serde(flatten)]
    findings: Findings<'a>,
}

/// The field `review` of `plan show --json`.
#[derive(Serialize)]
struct Findings<'a> {
    reason: Option<&'a str>,
    commit: Option<&'a str>,
    dirty: bool,
    approved_by: Vec<&'a str>,
    approvals_needed: Option<&'a Demand>,
    approvals_missing: usize,
    refusals: &'a [String],
    differences: Option<&'a [String]>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    other_inputs: &'a [String],
    can_apply_here: Option<bool>,
}

impl Review {
    /// Returns true if the plan fits this checkout and the state, or `None` if that is not known.
    pub fn fits(&self) -> Option<bool> {
        if !matches!(self.status, PlanStatus::Pending | PlanStatus::Partial) {
            return Some(false);
        }
        Some(self.differences.as_ref()?.is_empty() && self.verdict.refusals.is_empty())
    }

    /// Returns a line for each record that makes the plan stale.
    #[doc(hidden)]
    pub fn causes(&self, spelling: &Spelling) -> Vec<String> {
        self.records.causes(spelling)
    }

    /// Returns the resources that it reads, and that another apply has updated. Only its own apply
    /// can tell if that makes it stale.
    #[doc(hidden)]
    pub fn updated_reads(&self) -> &[Address] {
        &self.records.updated
    }

    /// Returns the resources that the plan changes.
    pub fn changes(&self) -> impl Iterator<Item = &Address> {
        self.summary.counted()
    }

    /// Returns those of them that have not been applied.
    pub fn unapplied_changes(&self) -> impl Iterator<Item = &Address> {
        self.changes()
            .filter(|it| !self.progress.applied.contains_key(*it))
    }

    /// Returns the command that approves the plan, with the tags that it needs.
    pub fn approve_command(&self) -> String {
        command(&self.summary, "plan approve")
    }

    /// Returns the command that applies the plan.
    pub fn apply_command(&self) -> String {
        apply_command(&self.summary)
    }

    /// Returns the command that applies only the changes without a conflict.
    pub fn apply_live_command(&self) -> String {
        only_command(&self.summary, &self.live)
    }

    /// Returns the plan's entry in `pravo plan list --json`.
    pub fn to_json(&self) -> Value {
        let entry = Entry {
            id: &self.id,
            status: self.status.to_string(),
            author: &self.author,
            created: self.created,
            expires: self.expires,
            mode: &self.summary.mode,
            summary: self.counts,
            applied: self.progress.applied.keys().collect(),
            conflicts: &self.conflicts,
            live: &self.live,
            findings: self.findings(),
        };
        json!(entry)
    }

    pub(super) fn findings_json(&self) -> Value {
        json!(self.findings())
    }

    fn findings(&self) -> Findings<'_> {
        Findings {
            reason: self.reason.as_deref(),
            commit: self.commit.as_ref().map(|it| it.hash.as_str()),
            dirty: self.commit.as_ref().is_some_and(|it| it.dirty),
            approved_by: self.approvals.iter().map(|it| it.name.as_str()).collect(),
            approvals_needed: self.verdict.approvals_needed.as_ref(),
            approvals_missing: self.missing,
            refusals: &self.verdict.refusals,
            differences: self.differences.as_deref(),
            other_inputs: &self.other_inputs,
            can_apply_here: self.fits(),
        }
    }
}
