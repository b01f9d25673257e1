//! Describes one record on its way through the skipped commits.

use super::HistoryGap;
use pravo_model::command::PlannedCommand;
use pravo_model::{Address, AttributePath, Data, Name, Record, RecordedLifecycle};
use pravo_spec::terraform::Fate;
use pravo_spec::{NodeDecl, Undeclared};
use std::fmt;
use std::sync::Arc;

/// A record as a queue would have it after some commits.
#[derive(Clone, Debug)]
pub(crate) struct ReplayedRecord {
    pub(crate) address: Address,
    pub(crate) type_name: Name,
    pub(crate) lifecycle: RecordedLifecycle,
    pub(crate) outcome: ReplayOutcome,
    /// The last commit that has changed any of the above.
    pub(crate) commit: Name,

    pub(crate) start: StartEvidence,
    /// The arguments in the commit that the record is assumed to reflect.
    pub(crate) applied: Option<Arguments>,
    /// The reasons why the object can't be destroyed as it is, the oldest first.
    pub(crate) conflicts: Vec<ReplayConflict>,
}

/// The configuration that a commit gives a resource.
#[derive(Clone)]
pub(crate) struct Arguments {
    /// Equal for two commits that configure it alike, whatever its address.
    pub(crate) digest: Name,
    pub(crate) values: Data,
    /// The paths in its `ignore_changes`.
    pub(crate) ignored: Box<[AttributePath]>,
}

/// Returns those of the paths in `later` that the `earlier` ones do not cover.
pub(crate) fn newly_ignored(
    later: &[AttributePath],
    earlier: &[AttributePath],
) -> Vec<AttributePath> {
    let is_new = |path: &&AttributePath| !earlier.iter().any(|it| path.0.starts_with(&it.0));
    later.iter().filter(is_new).cloned().collect()
}

impl PartialEq for Arguments {
    fn eq(&self, other: &Self) -> bool {
        self.digest == other.digest
    }
}

/// Leaves out the values, which may hold secrets.
impl fmt::Debug for Arguments {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.digest.fmt(f)
    }
}

/// Says what a queue would have done with a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ReplayOutcome {
    /// The commits have kept the record.
    Recorded,
    /// A commit has destroyed the object. A later commit may still need that object.
    Destroyed,
    /// A commit has destroyed the object, and a later commit has imported another to its address.
    Supplanted,
    /// A commit has removed the record, and left the object in place.
    Forgotten,
    /// A commit may have moved the record. Its new address depends on a value from a provider.
    Undecided,
}

/// The evidence that a commit was already applied to a record, the weakest first. Only the replays
/// with the strongest evidence count.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum StartEvidence {
    /// The commit is the oldest that is read.
    Oldest,
    /// The commit declares the record's address, or can't be read.
    Declared,
    /// The commit configures the resource as it is recorded.
    Fitting,
    /// The commit's job was the last to finish, and Terraform has not applied since.
    Finished,
    /// The record names the commit.
    Named,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum ReplayConflict {
    /// A commit gives the resource another configuration.
    Edit {
        commit: Name,
        arguments: Arguments,
    },
    /// A commit declares the resource, but its configuration can't be worked out.
    Unknown {
        commit: Name,
    },
    /// A commit runs these provisioners if it destroys or replaces the object. They are `None` if
    /// they can't be worked out.
    DestroyCommands {
        commit: Name,
        commands: Option<Vec<PlannedCommand>>,
    },
    /// A commit edits something that the resource reads, while it ignores only these paths. Only
    /// its apply would have shown what that changes.
    EditedInput {
        commit: Name,
        ignored: Box<[AttributePath]>,
    },
    /// A commit takes a protection away.
    Unprotected {
        commit: Name,
    },
    Unread(Arc<HistoryGap>),
}

impl ReplayedRecord {
    pub(crate) fn of_record(record: &Record, start: StartEvidence) -> Self {
        Self {
            address: record.addr.clone(),
            type_name: record.origin.type_name.clone(),
            lifecycle: record.recorded_lifecycle(),
            outcome: ReplayOutcome::Recorded,
            commit: Name::default(),
            start,
            applied: None,
            conflicts: Vec::new(),
        }
    }

    /// Returns the record that the apply of a commit makes for one of its resources.
    pub(crate) fn of_resource(decl: &NodeDecl, commit: &Name, applied: Option<Arguments>) -> Self {
        Self {
            address: decl.address.clone(),
            type_name: decl.resource_type.type_name.clone(),
            lifecycle: decl.extras.lifecycle.recorded_lifecycle(None),
            outcome: ReplayOutcome::Recorded,
            commit: commit.clone(),
            start: StartEvidence::Named,
            applied,
            conflicts: Vec::new(),
        }
    }

    /// Returns true if the two differ in anything that may keep the object.
    pub(crate) fn differs_from(&self, other: &Self) -> bool {
        let keeps = |it: &Self| (it.lifecycle.prevent_destroy, it.lifecycle.forget);
        self.address != other.address
            || keeps(self) != keeps(other)
            || self.has_ended() != other.has_ended()
    }

    pub(crate) fn has_ended(&self) -> bool {
        matches!(
            self.outcome,
            ReplayOutcome::Forgotten | ReplayOutcome::Undecided
        )
    }

    pub(crate) fn is_protected(&self) -> bool {
        self.lifecycle.prevent_destroy || self.lifecycle.forget
    }

    /// Adds a conflict, unless the same edit has been noted for an older commit.
    pub(crate) fn add_conflict(&mut self, new: ReplayConflict) {
        let is_noted = self.conflicts.iter().any(|old| match (old, &new) {
            (
                ReplayConflict::Edit { arguments: old, .. },
                ReplayConflict::Edit { arguments: new, .. },
            ) => old == new,
            (
                ReplayConflict::EditedInput { ignored: old, .. },
                ReplayConflict::EditedInput { ignored: new, .. },
            ) => old == new,
            (old, new) => old == new,
        });
        if !is_noted {
            self.conflicts.push(new);
        }
    }

    /// Joins the other replays of the same record.
    pub(crate) fn join(self, all: &mut Vec<Self>) {
        if all.iter().any(|it| it.start > self.start) {
            return;
        }
        all.retain(|it| it.start == self.start);

        let is_alike = |it: &&mut Self| {
            !it.differs_from(&self) && it.outcome == self.outcome && it.applied == self.applied
        };
        match all.iter_mut().find(is_alike) {
            Some(alike) => self
                .conflicts
                .into_iter()
                .for_each(|it| alike.add_conflict(it)),
            None => all.push(self),
        }
    }

    /// Applies the blocks of this job's text to a record as the skipped commits have left it.
    pub(crate) fn fate(&self, own: &Undeclared) -> Fate {
        let (address, lifecycle) = match own.fate(&self.address, &self.type_name) {
            Some(fate) => (fate.address, fate.lifecycle),
            None => (self.address.clone(), None),
        };
        Fate {
            address,
            lifecycle: lifecycle.or(Some(self.lifecycle)),
        }
    }
}
