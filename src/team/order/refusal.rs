//! The reasons for which a job gives way to another, in words.

use crate::CommitRelation;
use pravo_model::newest::NumberedJob;
use pravo_model::transaction::short_hash;
use pravo_model::{Address, Spelling};
use std::collections::BTreeSet;
use std::fmt;

/// The maximum number of resources that one sentence names.
const MAX_NAMED: usize = 5;

/// The reason why a job has to stop for another. Planning again would not help.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// A job with a higher number takes over its work. This is no failure.
    Superseded {
        /// The number of this job.
        own: u64,
        /// The other job.
        other: NumberedJob,
    },
    /// The same, but this job has `-replace`.
    LostReplacement {
        /// The number of this job.
        own: u64,
        /// The other job.
        other: NumberedJob,
    },
    /// A job has a higher number, although its commit can't contain this one.
    WrongNumber {
        /// The number of this job.
        own: u64,
        /// The other job.
        other: NumberedJob,
        /// The words for the commit of this job, such as "a newer commit".
        why: &'static str,
    },
    /// The plan may undo another commit.
    Older {
        /// The hash of that commit.
        commit: String,
        /// True if git, the parents or the numbers show that it is newer.
        is_shown: bool,
    },
    /// The plan changes what a newer commit has written. A sentence says what that is.
    Undoes(String),
}

impl Refusal {
    /// Says what to do, unless there is nothing to do.
    pub fn help(&self) -> Option<&'static str> {
        match self {
            Self::Superseded { .. } => None,
            Self::LostReplacement { .. } => Some("run the newest commit with -replace"),
            Self::WrongNumber { .. } => {
                Some("if that number was too high, run the newest job once with -allow-older")
            }
            Self::Older { is_shown: true, .. } | Self::Undoes(_) => {
                Some("apply the newest commit; to go back on purpose, pass -allow-older")
            }
            Self::Older {
                is_shown: false, ..
            } => Some(
                "plan again from the newest commit, with its history; to go on from this one, pass \
                 -allow-older",
            ),
        }
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Superseded { own, other } => write!(
                f,
                "job {own} is superseded by {}, which takes over its work",
                name_of(other)
            ),
            Self::LostReplacement { own, other } => write!(
                f,
                "job {own} is superseded by {}, which does not take over its -replace",
                name_of(other)
            ),
            Self::WrongNumber { own, other, why } => write!(
                f,
                "job {own} has a lower number than {}, but {why}",
                name_of(other)
            ),
            Self::Older {
                commit,
                is_shown: true,
            } => write!(
                f,
                "this plan may undo the newer commit {}, which has been applied since",
                short_hash(commit)
            ),
            Self::Older {
                commit,
                is_shown: false,
            } => write!(
                f,
                "this plan may undo the commit {}, which has been applied since; git does not show \
                 that this checkout contains it",
                short_hash(commit)
            ),
            Self::Undoes(sentence) => f.write_str(sentence),
        }
    }
}

impl std::error::Error for Refusal {}

fn name_of(job: &NumberedJob) -> String {
    match &job.commit {
        Some(commit) => format!("job {} of commit {}", job.number, short_hash(commit)),
        None => format!("job {}", job.number),
    }
}

/// Some resources that a plan changes, and whose last commits its checkout may lack.
#[derive(Debug)]
pub struct UndoneWork<'a> {
    relation: CommitRelation,
    nodes: Vec<&'a Address>,
    commits: BTreeSet<&'a str>,
}

impl<'a> UndoneWork<'a> {
    pub(super) fn new(relation: CommitRelation) -> Self {
        Self {
            relation,
            nodes: Vec::new(),
            commits: BTreeSet::new(),
        }
    }

    pub(super) fn add(&mut self, node: &'a Address, commit: &'a str) {
        self.nodes.push(node);
        self.commits.insert(commit);
    }

    /// Returns true if git shows that the commits are newer. All others only get a warning.
    pub fn is_newer(&self) -> bool {
        self.relation == CommitRelation::Newer
    }

    /// Names the resources, and the first of the commits.
    pub fn sentence(&self, spelling: &Spelling) -> String {
        let nodes = spelling.few(self.nodes.iter().copied(), MAX_NAMED);
        let first = short_hash(self.commits.first().unwrap_or(&""));
        let others = if self.commits.len() > 1 {
            "among others "
        } else {
            ""
        };
        let ending = match self.relation {
            CommitRelation::Newer => "which is newer than this one",
            CommitRelation::Unrelated => "which this checkout does not contain",
            _ => "and git can't tell if this checkout contains that",
        };
        format!("this plan changes {nodes}, last applied {others}from commit {first}, {ending}")
    }
}
