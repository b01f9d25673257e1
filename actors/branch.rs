//! Finds the part of a root that one branch of git may plan, while others are applied and open.
//!
//! The engine makes a [`Branch`] before the plan, from configurations that were evaluated with the
//! records and without a provider. With `-base` the part is what the branch edits
//! ([`BranchComparison`]). With `-skip-unmerged` it is all but the work of other branches
//! ([`Branch::of_merged_work`]). Both ask the one function in `branch/owner.rs`.
//!
//! A plan of main also ends the notes of merged branches (`branch/settle.rs`). Without the flag, it
//! is only kept from undoing the others (`branch/undone.rs`).
//!
//! Read next: `branch/comparison.rs` collects the evidence, and `planner/plan_run/branch.rs`
//! selects the nodes of the plan.

mod advice;
mod commit_config;
mod comparison;
mod edits;
mod files;
mod foreign;
mod log;
mod merged;
mod outputs;
mod owner;
mod records;
mod settle;
mod undone;
mod warnings;
mod writers;

pub use advice::closed_flag;
pub use commit_config::{CommitConfig, ConfigRole, OutsideValues};
pub use comparison::Recorded;
pub use edits::{BranchComparison, BranchOrigin};
pub use files::ChangedFiles;
pub use merged::MainCheckout;
pub use records::ComparedRecords;
pub use undone::refuse_undoing_branches;

pub(crate) use commit_config::BaseConfig;
pub(crate) use edits::EditScope;
pub(crate) use foreign::{Cause, Foreign, Item};
pub(crate) use log::LOG_LIMIT_OF_BRANCH;
pub(crate) use merged::MergedScope;

use crate::graph::TakenBack;
use crate::run::RunError;
use pravo_model::policy::PolicyChange;
use pravo_model::{Address, Spelling, Time};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

/// The share of a checkout in a state that other branches write too.
pub struct Branch {
    pub(crate) scope: Scope,
    /// The configuration of the checkout.
    own: CommitConfig,
    spelling: Arc<Spelling>,
    /// The nodes and records that others have changed, as far as that shows before the plan.
    pub(crate) foreign: BTreeMap<Address, Foreign>,
    /// The outputs and policies that others have changed.
    foreign_values: BTreeMap<Item, Foreign>,
    /// The nodes whose last writes can't be taken back by an apply.
    undo_steps: BTreeMap<Address, foreign::Undo>,
    /// The time of the oldest write that each other branch has in the state, by its name.
    first_writes: BTreeMap<String, Time>,
    /// The outputs that the plan sets or removes, whatever else it changes.
    pub(crate) outputs: BTreeSet<String>,
}

/// The rule by which a plan selects its part.
pub(crate) enum Scope {
    /// The plan has `-base`.
    Edits(EditScope),
    /// The plan has `-skip-unmerged`.
    Merged(MergedScope),
}

impl Branch {
    /// Keeps only those changes of policies that belong to this part.
    ///
    /// # Errors
    /// Fails if the branch edits one that somebody else has changed.
    pub fn select_policies(&self, changes: &mut Vec<PolicyChange>) -> Result<(), RunError> {
        match &self.scope {
            Scope::Edits(scope) => self.select_edited_policies(scope, changes),
            Scope::Merged(scope) => {
                changes.retain(|change| scope.policies.contains(&change.addr));
                Ok(())
            }
        }
    }

    /// Returns true if changing a node is known to undo no other commit, whichever its record
    /// names.
    pub(crate) fn is_proven(&self, node: &Address) -> bool {
        match &self.scope {
            Scope::Edits(scope) => scope.proven.contains(node),
            Scope::Merged(_) => true,
        }
    }

    /// Returns true if a node has this digest with the recorded values of its dependencies.
    pub(crate) fn has_digest(&self, node: &Address, digest: &str) -> bool {
        self.own
            .nodes
            .get(node)
            .is_some_and(|it| it.digest == digest)
    }

    /// Returns true for a data source that may read files of the checkout.
    pub(crate) fn may_read_files(&self, node: &Address) -> bool {
        self.own.nodes.get(node).is_some_and(|it| it.may_read_files)
    }

    /// Returns the moves and imports of closed branches, which the plan takes back.
    pub(crate) fn taken_back(&self) -> Arc<TakenBack> {
        match &self.scope {
            Scope::Edits(_) => Arc::default(),
            Scope::Merged(scope) => Arc::clone(&scope.taken_back),
        }
    }

    /// Returns the flag that has asked for this part.
    pub(crate) fn flag(&self) -> &'static str {
        match self.scope {
            Scope::Edits(_) => "-base",
            Scope::Merged(_) => "-skip-unmerged",
        }
    }
}

/// Leaves out the configurations, which may hold secrets.
impl fmt::Debug for Branch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Branch").field(&self.flag()).finish()
    }
}
