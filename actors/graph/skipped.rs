//! Holds what the commits between the last finished job and this one would have done to the
//! records.
//!
//! A newer commit contains the edits that came before it, but not a move, a forget or an import
//! whose block it has dropped, nor an edit that was to precede a delete. So the engine reads the
//! skipped commits, and `Replay` follows each record through them, without a provider. The graph
//! treats the result like a `moved` or `removed` block, and `skipped/check.rs` refuses each change
//! that is not proven to be what a queue would do.
//!
//! Read next: `../replay.rs`, `skipped/check.rs` and `undeclared.rs`.

mod check;
mod record;

pub(crate) use record::{
    Arguments, ReplayConflict, ReplayOutcome, ReplayedRecord, StartEvidence, newly_ignored,
};

use super::undecided::Deciders;
use pravo_model::policy::Rule;
use pravo_model::{Address, Diagnostic};
use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;

/// The effects of the skipped commits.
#[derive(Debug, Default)]
pub struct SkippedEffects {
    /// The policies that the commits declare, each with its name for messages.
    pub rules: Vec<(String, Rule)>,
    /// The newest commit that may have changed the root.
    pub last_edit: Option<String>,
    /// The commits that could not be evaluated.
    pub(crate) gaps: Vec<Arc<HistoryGap>>,
    /// The commits whose jobs would have failed in a queue too.
    pub(crate) broken: Vec<String>,

    /// The possible paths of each record through the commits, by its last applied address. A
    /// record that no commit affects has none.
    pub(crate) paths: BTreeMap<Address, Vec<ReplayPath>>,
    /// The paths that the plan follows.
    pub(crate) followed: BTreeMap<Address, ReplayedRecord>,
    /// The records whose paths are not followed only because the plan was saved.
    unfollowed: Vec<Address>,
    /// The objects that the commits import.
    pub(crate) imports: Vec<ReplayedRecord>,
    /// The loops that the records do not decide, in each commit that may import into them.
    pub(crate) open_imports: Vec<(String, Deciders)>,

    /// The nodes that a running apply holds, and that this job configures as that apply does.
    pub(crate) held_alike: HashSet<(String, Address)>,
    /// True if the result of a running apply may need a proof that this job lacks.
    pub(crate) doubts_held_nodes: bool,
}

/// A commit that can't be evaluated, or a stretch of history that is missing.
#[derive(Clone, Debug, PartialEq)]
pub struct HistoryGap {
    /// The sentence that names the commit.
    pub summary: String,
    /// The errors of the commit, if it has any.
    pub causes: Vec<Diagnostic>,
    /// The sentence that says what to run.
    pub help: String,
    /// False if its files show that it has no import which this job's commit lacks.
    pub may_import: bool,
}

/// One possible path of a record from the state to this job's commit.
#[derive(Debug)]
pub(crate) struct ReplayPath {
    /// The record after the skipped commits.
    pub(crate) replayed_record: ReplayedRecord,
    /// The record after this job's commit too.
    pub(crate) end: ReplayedRecord,
    /// False if the record may already reflect those commits, as after an apply by Terraform.
    pub(crate) is_certain: bool,
}

impl SkippedEffects {
    /// Returns true if every commit was read.
    pub fn is_complete(&self) -> bool {
        self.gaps.is_empty()
    }

    /// Asks for no proof of what the plan destroys, because its preview has given that proof.
    pub fn trust_destroys(&mut self) {
        for path in self.paths.values_mut().flatten() {
            path.replayed_record.conflicts.clear();
        }
    }

    /// Keeps only the moves, forgets and imports, for the commits of a merged branch. Those are
    /// drafts of the merge, and no queue would have applied them.
    pub fn take_as_drafts(&mut self) {
        self.trust_destroys();
        self.rules.clear();
        self.gaps.clear();
        self.broken.clear();
        self.last_edit = None;
    }

    /// Stops the plan from following the skipped commits, since a saved plan can't change.
    pub fn follow_nothing(&mut self) {
        self.unfollowed
            .extend(std::mem::take(&mut self.followed).into_keys());
    }

    /// Returns true if this job configures a node as the running apply of `commit` does.
    pub(crate) fn configures_alike(&self, commit: &str, node: &Address) -> bool {
        self.held_alike.contains(&(commit.to_owned(), node.clone()))
    }

    /// Returns true if the commits do something to a record that this job's configuration may not
    /// show.
    pub(crate) fn has_traces(&self) -> bool {
        !self.followed.is_empty()
    }

    /// Returns the path that the plan follows for the record which an apply has left at `home`.
    pub(crate) fn replayed_record(&self, home: &Address) -> Option<&ReplayedRecord> {
        self.followed.get(home)
    }

    pub(crate) fn replayed_records(&self) -> impl Iterator<Item = (&Address, &ReplayedRecord)> {
        self.followed.iter()
    }
}
