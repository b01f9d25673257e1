//! Finds what a branch edits, by comparing its configuration and that of its base with the same
//! records.
//!
//! The engine calls [`Branch::between`] before a plan with `-base`. A record that matches neither
//! was changed by somebody else: the plan leaves it alone, or is refused if it can't.
//!
//! Read next: `planner/plan_run/branch.rs` selects the nodes of that plan.

mod commit_config;
mod files;
mod writes;

pub use commit_config::CommitConfig;
pub use files::ChangedFiles;
pub use writes::BranchWrites;

use crate::codes;
use crate::evaluator::state::ConfigMatch;
use crate::run::RunError;
use crate::trunk::job_order_error;
use commit_config::NodeSummary;
use pravo_model::policy::{PolicyChange, Rules};
use pravo_model::transaction::short_hash;
use pravo_model::{Address, Diagnostic, Record, Spelling};
use pravo_store::Records;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The maximum number of nodes that a message names.
const MAX_NAMED: usize = 10;

/// The commits and files in which a branch differs from its base, as git reports them.
#[derive(Clone, Debug)]
pub struct BranchOrigin {
    /// The value of `-base`.
    pub reference: String,
    /// True if the branch has every commit of that reference.
    pub is_current: bool,
    /// The commits that were made on the branch since it left its base.
    pub commits: BTreeSet<String>,
    /// The files that differ.
    pub files: ChangedFiles,
}

/// The edits of a branch.
#[derive(Debug, Default)]
pub struct Branch {
    pub(crate) reference: String,
    is_current: bool,
    /// The spelling of the root, for messages.
    spelling: Arc<Spelling>,
    /// The nodes and records that it edits, and those that depend on them.
    pub(crate) reached: BTreeSet<Address>,
    /// The nodes and records that others have changed, each with the digest of its configuration in
    /// the branch, if it has one.
    pub(crate) foreign: BTreeMap<Address, Option<String>>,
    /// The nodes whose records are known to match the branch or its base.
    pub(crate) proven: BTreeSet<Address>,
    /// The data sources that it does not edit, and that may read files of the checkout.
    pub(crate) file_readers: BTreeSet<Address>,
    /// The outputs that it edits, or was the last to write.
    pub(crate) outputs: BTreeSet<String>,
    /// The policies of the base.
    base_rules: Rules,
    /// The policies that it was the last to write.
    written_policies: BTreeSet<Address>,
}

/// Says who changed a node: this branch, other commits, both, or nobody.
enum Owner {
    /// The branch has not edited the node, and no other commit is known to have changed it.
    Nobody,
    Branch,
    Others,
    Both,
}

impl Branch {
    /// Compares two configurations that were evaluated with the same records. `find_merged` returns
    /// those of some nodes that no commit outside of the branch's history was the last to write.
    ///
    /// # Errors
    /// Fails if the branch edits what somebody else has changed.
    pub fn between(
        base: CommitConfig,
        own: &CommitConfig,
        records: &Records,
        origin: &BranchOrigin,
        written: BranchWrites,
        find_merged: impl FnOnce(Vec<&Address>) -> Result<BTreeSet<Address>, RunError>,
    ) -> Result<Self, RunError> {
        let mut branch = Self {
            reference: origin.reference.clone(),
            is_current: origin.is_current,
            spelling: own.spelling(),
            ..Self::default()
        };
        let mut edited = Vec::new();
        let mut conflicts = Vec::new();

        let declared = base.nodes.keys().chain(own.nodes.keys());
        for address in BTreeSet::from_iter(declared.chain(records.keys())) {
            let (was, is) = (base.nodes.get(address), own.nodes.get(address));
            let record = records.get(address).map(|stored| &stored.value);
            let owner = match record {
                // An earlier commit of the branch has removed the record, or moved it away.
                None if is.is_some() && written.nodes.contains(address) => Owner::Branch,
                _ => owner(was, is, record, origin),
            };
            match owner {
                Owner::Branch => edited.push(address),
                Owner::Both => conflicts.push(address),
                Owner::Others => {
                    let digest = is.map(|node| node.digest.clone());
                    branch.foreign.insert(address.clone(), digest);
                }
                Owner::Nobody if is.is_some_and(|node| node.may_read_files) => {
                    branch.file_readers.insert(address.clone());
                }
                Owner::Nobody => {}
            }
            if was
                .iter()
                .chain(&is)
                .any(|it| it.against_record == ConfigMatch::Same)
            {
                branch.proven.insert(address.clone());
            }
        }
        edited.extend(&conflicts);
        branch.reached = own.with_dependents(edited);

        // A job of the base may have failed, or never started. A branch that has all its commits
        // undoes nothing by finishing that work, and may be the very repair.
        if origin.is_current {
            let mut in_the_way = conflicts.clone();
            in_the_way.extend(branch.needed_foreign(own, records));
            in_the_way.retain(|it| {
                own.nodes
                    .get(*it)
                    .is_none_or(|node| !node.has_other_version)
            });

            let merged = find_merged(in_the_way)?;
            conflicts.retain(|it| !merged.contains(*it));
            branch.foreign.retain(|it, _| !merged.contains(it));
        }
        if !conflicts.is_empty() {
            let records = conflicts
                .iter()
                .filter_map(|it| Some(&records.get(*it)?.value));
            return Err(branch.conflict(&conflicts, records));
        }

        let names = base.outputs.keys().chain(own.outputs.keys());
        let outputs = names.filter(|it| base.outputs.get(*it) != own.outputs.get(*it));
        branch.outputs = outputs.cloned().chain(written.outputs).collect();
        branch.written_policies = written.policies;
        branch.base_rules = base.rules;
        Ok(branch)
    }

    /// Returns the nodes of others that the edits reach, or that they read and that have no record.
    fn needed_foreign(
        &self,
        own: &CommitConfig,
        records: &Records,
    ) -> impl Iterator<Item = &Address> {
        let is_read = |node| !own.with_dependents(vec![node]).is_disjoint(&self.reached);
        self.foreign.keys().filter(move |it| {
            self.reached.contains(*it) || !records.contains_key(*it) && is_read(*it)
        })
    }

    /// Keeps only the changes of those policies that the branch edits, or was the last to write.
    ///
    /// # Errors
    /// Fails if somebody else has changed one of them.
    pub fn select_policies(&self, changes: &mut Vec<PolicyChange>) -> Result<(), RunError> {
        let of_base = |change: &PolicyChange| self.base_rules.get(&change.addr);
        let is_own = |change: &PolicyChange| self.written_policies.contains(&change.addr);
        changes.retain(|change| is_own(change) || change.after.as_ref() != of_base(change));

        let conflicts = changes
            .iter()
            .filter(|it| !is_own(it) && it.before.as_ref() != of_base(it));
        let conflicts = Vec::from_iter(conflicts.map(|it| &it.addr));
        if conflicts.is_empty() {
            return Ok(());
        }
        Err(self.conflict(&conflicts, std::iter::empty()))
    }

    /// Returns the error for nodes that the branch needs and others have changed.
    pub(crate) fn conflict<'a>(
        &self,
        nodes: &[&Address],
        mut records: impl Iterator<Item = &'a Record>,
    ) -> RunError {
        let names = self.spelling.few(nodes.iter().copied(), MAX_NAMED);
        let commit = records.find_map(|it| it.extras.commit.as_deref());
        let by = commit.map(|it| format!(" (last by commit {})", short_hash(it)));
        let (by, base) = (by.unwrap_or_default(), &self.reference);

        let error = if self.is_current {
            let summary = format!(
                "this branch needs {names}, which the state does not record as {base} has it{by}"
            );
            Diagnostic::error(summary)
                .with_help(
                    "another branch is applied and not merged, or an apply has run outside of git",
                )
                .with_help(
                    "rebase when that change is merged, or plan without -base, which undoes it",
                )
        } else {
            Diagnostic::error(format!(
                "this branch needs {names}, which others have changed{by}; rebase it on {base}"
            ))
        };
        job_order_error(error, codes::NEEDS_REBASE)
    }

    /// Returns a warning that names the work of others.
    pub(crate) fn warning(&self) -> Option<String> {
        let names = self.spelling.few(self.foreign.keys(), MAX_NAMED);
        (!self.foreign.is_empty()).then(|| {
            format!("left as they are, because others have changed them and this branch has not: {names}")
        })
    }
}

/// Decides whose work it is if a node `was` in the base, `is` in the branch, and has this record.
fn owner(
    was: Option<&NodeSummary>,
    is: Option<&NodeSummary>,
    record: Option<&Record>,
    origin: &BranchOrigin,
) -> Owner {
    let differs = |node: Option<&NodeSummary>| match node {
        Some(node) => node.against_record == ConfigMatch::Differs,
        None => record.is_some(),
    };
    let has_other_version = is.is_some_and(|it| it.has_other_version);
    let is_upgraded = has_other_version && origin.files.has_edited_lock();
    let is_edited = was.map(|it| &it.digest) != is.map(|it| &it.digest)
        || is.is_some_and(|it| it.names_edited_file)
        || is_upgraded;

    // An earlier commit of the branch may have been applied.
    let commit = record.and_then(|it| it.extras.commit.as_deref());
    if commit.is_some_and(|it| origin.commits.contains(it)) && differs(is) {
        return Owner::Branch;
    }

    let is_of_others = differs(was) && differs(is)
        || has_other_version && !is_upgraded
        || is.is_some_and(|it| it.names_outdated_file);
    match (is_edited, is_of_others) {
        (true, true) => Owner::Both,
        (true, false) => Owner::Branch,
        (false, true) => Owner::Others,
        (false, false) => Owner::Nobody,
    }
}
