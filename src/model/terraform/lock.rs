//! The description that the holder of Terraform's lock leaves with it.

use crate::{Holder, Time};
use serde::{Deserialize, Serialize};

/// The note on a lock of pravo, which Terraform shows to whoever finds the state locked.
const NOTE: &str = "pravo is ahead of this state; if it has stopped, let pravo apply again";

/// The description of a lock. A field that the backend does not show is empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub struct LockInfo {
    /// The ID, which `tofu force-unlock` takes.
    #[serde(rename = "ID")]
    pub id: String,
    /// The user and the host.
    pub who: String,
    operation: String,
    info: String,
    version: String,
    created: String,
    path: String,
}

impl LockInfo {
    /// Describes a lock that pravo takes.
    pub fn new(id: &str, holder: &Holder, now: Time) -> Self {
        Self {
            id: id.to_owned(),
            who: format!("{}@{}", holder.user, holder.host.name()),
            operation: "OperationTypeApply".to_owned(),
            info: format!("{NOTE}: {id}"),
            created: now.to_string(),
            ..Self::default()
        }
    }

    /// Reads a description. Any other text stands for a holder who is not known.
    pub fn parse(bytes: &[u8]) -> Self {
        serde_json::from_slice(bytes).unwrap_or_default()
    }

    /// Returns the JSON.
    pub fn to_text(&self) -> String {
        serde_json::json!(self).to_string()
    }

    /// Returns the description as one sentence, for a server that keeps only a reason.
    pub fn to_reason(&self) -> String {
        format!("{NOTE}: {}", self.id)
    }

    /// Reads such a sentence. The reason of another tool serves as its ID.
    pub fn of_reason(reason: &str) -> Self {
        let id = reason
            .strip_prefix(NOTE)
            .and_then(|it| it.strip_prefix(": "));
        Self {
            id: id.unwrap_or(reason).to_owned(),
            info: id.map_or("", |_| NOTE).to_owned(),
            ..Self::default()
        }
    }

    /// Returns true if pravo has taken the lock. GitLab answers with the note of the request, which
    /// then has another ID. A note may also have no ID.
    pub fn is_of_pravo(&self) -> bool {
        self.info == NOTE || self.info == self.to_reason()
    }
}
