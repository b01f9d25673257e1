//! The part `checks` of a plan in Terraform's JSON: the results of all conditions.

use serde::Serialize;
use serde_json::Value;

/// The result of some conditions. That of several is the greatest of theirs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Status {
    /// All hold.
    #[default]
    Pass,
    /// One is known only after the apply.
    Unknown,
    /// One is false.
    Fail,
    /// One can't be evaluated.
    Error,
}

/// A block that has conditions.
#[derive(Clone, Debug, Serialize)]
pub struct Check {
    /// Its `kind`, its names, and its whole address as `to_display`.
    pub address: Value,
    /// The result of all its instances.
    pub status: Status,
    /// Its instances.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub instances: Vec<Instance>,
}

/// One instance of such a block.
#[derive(Clone, Debug, Serialize)]
pub struct Instance {
    /// Its module, its key, and its whole address as `to_display`.
    pub address: Value,
    /// The result of its conditions.
    pub status: Status,
    /// The conditions that are false.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub problems: Vec<Problem>,
}

/// A condition that is false.
#[derive(Clone, Debug, Serialize)]
pub struct Problem {
    /// Its `error_message`.
    pub message: String,
}
