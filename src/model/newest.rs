//! The newest job that has started to apply the whole root, which is stored as `newest.json`.

use crate::Time;
use crate::branch::SettledLog;
use serde::{Deserialize, Serialize};

/// The mark by which an older job sees that a newer one has come, even one that changed nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewestJobMark {
    /// The commit of the last such job.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub commit: Option<String>,
    /// The time of that commit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time: Option<Time>,
    /// Its parents.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub parents: Vec<String>,
    /// The last commit whose apply had anything to write, also in a selected part.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub written: Option<MarkedCommit>,
    /// The highest `-sequence`. A job without that flag leaves it as it is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sequence: Option<NumberedJob>,
    /// The last job that has left no work, if that was noted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub finished: Option<FinishedJob>,
    /// The jobs with `-sequence` that have run since then, the lowest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub attempts: Vec<UnfinishedJob>,
    /// The notes of branches in the log that have ended. It is `None` if the log has no notes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub settled: Option<SettledLog>,
}

/// A commit that has been applied, with all that a clone needs to place it without having it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MarkedCommit {
    /// Its hash.
    #[serde(rename = "commit")]
    pub hash: String,
    /// The time at which it was committed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time: Option<Time>,
    /// Its parents.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub parents: Vec<String>,
    /// The `-sequence` of its job.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub number: Option<u64>,
}

impl MarkedCommit {
    /// Returns true if another commit is one of its parents.
    pub fn has_parent(&self, hash: &str) -> bool {
        self.parents.iter().any(|it| it == hash)
    }
}

/// A job that has started and not finished. It is running, has failed or was killed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnfinishedJob {
    /// The value of `-sequence`.
    pub number: u64,
    /// Its commit, if it ran in a repository.
    pub commit: Option<String>,
    /// True if every job before it has run.
    pub is_next: bool,
    /// True if its plan has failed, so that its commit has no effect in a queue either.
    pub is_broken: bool,
}

/// A job that has a number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NumberedJob {
    /// The value of `-sequence`.
    pub number: u64,
    /// Its commit, if it ran in a repository.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub commit: Option<String>,
    /// The time at which it first wrote the mark. No commit that is younger can be a part of it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub marked_at: Option<Time>,
}

/// A job that has applied all of its commit. The commits after it may have been skipped. Until
/// there is such a job, it has neither a commit nor a number.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FinishedJob {
    /// Its commit, if it ran in a repository.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub commit: Option<String>,
    /// The highest `-sequence` up to it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub number: Option<u64>,
    /// The commit of the job with that number, if this job had none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub commit_of_number: Option<String>,
    /// The time of the first job's commit, while no job has finished.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub first_commit_at: Option<Time>,
}

impl NewestJobMark {
    /// Returns the last commit whose job has begun on the whole root.
    pub fn last_begun(&self) -> Option<MarkedCommit> {
        let job = self.sequence.as_ref().filter(|it| it.commit == self.commit);
        Some(MarkedCommit {
            hash: self.commit.clone()?,
            time: self.time,
            parents: self.parents.clone(),
            number: job.map(|it| it.number),
        })
    }

    /// Returns the last commit that has written. In a mark that notes none, it may be the last that
    /// has begun.
    pub fn last_written(&self) -> Option<MarkedCommit> {
        self.written.clone().or_else(|| self.last_begun())
    }

    /// Returns the last finished job. A mark that notes none counts as finished itself.
    pub fn last_finished(&self) -> Option<FinishedJob> {
        let marked = (self.commit.is_some() || self.sequence.is_some()).then(|| FinishedJob {
            commit: self.commit.clone(),
            number: self.sequence.as_ref().map(|it| it.number),
            ..FinishedJob::default()
        });
        self.finished.clone().or(marked)
    }
}
