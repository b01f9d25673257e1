//! The newest job that has taken up the whole root, which is stored as `newest.json`.

use serde::{Deserialize, Serialize};

/// The mark by which an older job sees that a newer one has come, even one that changed nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Newest {
    /// The commit of the last such job.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub commit: Option<String>,
    /// The highest `-sequence`. A job without that flag leaves it as it is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sequence: Option<Sequence>,
}

/// A job that has a number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sequence {
    /// The value of `-sequence`.
    pub number: u64,
    /// Its commit, if it ran in a repository.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub commit: Option<String>,
}
