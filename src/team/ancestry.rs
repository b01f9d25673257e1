//! The questions that are put to git about the order of commits.

use pravo_model::Time;
use std::fmt;

/// The relation of another commit to the commit of this job.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum CommitRelation {
    /// It is the same commit.
    Same,
    /// It is an ancestor.
    Older,
    /// It is a descendant.
    Newer,
    /// It is on another branch.
    Unrelated,
    /// The history that this job has does not tell.
    Unknown,
}

/// The history of a repository.
pub trait Ancestry: fmt::Debug + Send + Sync {
    /// Returns the relation of each of the `others` to the commit `own`, in their order.
    fn relations(&self, own: &str, others: &[&str]) -> Vec<CommitRelation>;

    /// Returns the parents and the time of the commit `own`, which even a shallow clone knows.
    fn header(&self, own: &str) -> CommitHeader;
}

/// The parents and the time of a commit.
#[derive(Clone, Debug, Default)]
pub struct CommitHeader {
    /// The hashes of its parents. The first is the commit before it on its branch.
    pub parents: Vec<String>,
    /// The time at which it was committed.
    pub time: Option<Time>,
}

/// Returns true if `other` is a later commit than `own` of the same pull request. After an amend
/// or a rebase only their times tell.
pub fn is_later_push(ancestry: &dyn Ancestry, own: &str, other: &str) -> bool {
    match ancestry.relations(own, &[other])[..] {
        [CommitRelation::Newer] => true,
        [CommitRelation::Unrelated] => ancestry.header(other).time > ancestry.header(own).time,
        _ => false,
    }
}
