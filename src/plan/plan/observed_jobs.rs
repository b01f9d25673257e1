//! Records how far the other jobs on a state had got when a plan was made.

use pravo_model::{NewestJobMark, TransactionId};
use pravo_team::{Refusal, Scope};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The facts by which an apply tells if another job has got ahead of its plan.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct ObservedJobs {
    /// The part of the root that the plan answers for.
    #[serde(flatten)]
    pub scope: Scope,
    /// The work of unmerged branches that the plan undoes, by the description of the branch.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub undone_branches: BTreeMap<String, BTreeSet<String>>,
    /// The mark of the newest job.
    pub newest: NewestJobMark,
    /// A digest of the outputs, and of the resources that the plan does not change.
    pub digest: Option<String>,
    /// The digest of the file that the state of a folder had imported last, which is empty if there
    /// was none. `None` means that it was not noted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub imported_tfstate: Option<String>,
    /// A text that sorts before the ID of each apply that had not ended when the plan began.
    /// `None` means that it was not noted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub log_start: Option<String>,
    /// True if the mark was that of this job before anything else was read. No older job can have
    /// begun since.
    #[serde(skip)]
    pub is_settled: bool,
    /// True if an older job was running, so that another plan has to follow this one.
    #[serde(skip)]
    pub has_older_applies: bool,
    /// The running applies of older jobs that have no edit left to apply.
    #[serde(skip)]
    pub harmless: BTreeSet<TransactionId>,
    /// The reason why an unattended apply must not make the changes of the plan.
    #[serde(skip)]
    pub undone: Option<Refusal>,
}
