//! Holds the facts about the state and the checkout that are known before a session starts.

use crate::branch::Branch;
use crate::graph::SkippedEffects;
use crate::writes::WritePolicy;
use pravo_model::Address;
use pravo_plan::{DecidingValue, PendingTakeOver};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The facts that a session gets beside its [`Options`](crate::Options).
#[derive(Debug, Default)]
pub struct Findings {
    /// The rule for the writes that a plan may make to this state.
    pub write_policy: WritePolicy,
    /// True if the records are Terraform's, read into memory. No state has their lineage.
    pub is_state_temporary: bool,
    /// The take-over that the apply of a saved plan has to make.
    pub take_over: Option<PendingTakeOver>,
    /// The part that `-base` or `-skip-unmerged` selects, if the plan has one of them.
    pub branch: Option<Branch>,
    /// For a plan without those flags, the part that `-skip-unmerged` would select, if branches
    /// have written the state. The plan is not limited to it, but must not undo the rest unasked.
    pub open_branches: Option<Branch>,
    /// The effects of the commits since the last finished job, if there may be any.
    pub skipped: Option<Arc<SkippedEffects>>,
    /// For the apply of a saved plan: the values that decide which nodes exist. The records stand
    /// in for all others, as they do in a destroy.
    pub deciding_values: Option<BTreeMap<Address, DecidingValue>>,
}
