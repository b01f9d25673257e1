//! The author, time and commit of a transaction.

use super::{Transaction, TransactionKind};
use crate::text::one_line;
use crate::{Time, TransactionId};
use serde::{Deserialize, Serialize};
use std::fmt;

/// The number of digits of a commit hash that are shown.
const DIGITS: usize = 12;

/// The git commit that a command ran from.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Commit {
    /// Its whole hash.
    #[serde(rename = "commit")]
    pub hash: String,
    /// True if files below the root differed from it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub dirty: bool,
}

/// Returns the first digits of a commit's hash, for messages.
pub fn short_hash(hash: &str) -> String {
    one_line(hash.get(..DIGITS).unwrap_or(hash))
}

impl fmt::Display for Commit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&short_hash(&self.hash))?;
        if self.dirty {
            f.write_str(" with uncommitted changes")?;
        }
        Ok(())
    }
}

/// The author of the transaction that wrote a record or a policy.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Authorship {
    /// The transaction.
    pub txn: TransactionId,
    /// The author. This and the next two fields are `None` if the transaction is no longer in the
    /// log.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub by: Option<String>,
    /// The start time.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at: Option<Time>,
    /// The commit that it ran from.
    #[serde(flatten)]
    pub commit: Option<Commit>,
    /// True if it was not an apply, which means that it moved or imported an existing object.
    #[serde(
        rename = "adopted",
        default,
        skip_serializing_if = "std::ops::Not::not"
    )]
    pub is_imported: bool,
    /// True if it only took over Terraform's state, which makes nobody the author of a record.
    #[serde(skip)]
    pub is_take_over: bool,
}

impl Authorship {
    /// Returns the authorship of a transaction in the log.
    pub fn of(transaction: &Transaction) -> Self {
        let key_name = transaction.signer.as_ref().map(|signer| &*signer.name);
        Self {
            txn: transaction.id.clone(),
            by: Some(transaction.holder.author(key_name).to_owned()),
            at: Some(transaction.started),
            commit: transaction.holder.commit.clone(),
            is_imported: transaction.kind != TransactionKind::Apply,
            is_take_over: transaction.is_take_over(),
        }
    }

    /// Returns the authorship of a transaction that is no longer in the log.
    pub fn unknown(txn: TransactionId) -> Self {
        Self {
            txn,
            by: None,
            at: None,
            commit: None,
            is_imported: false,
            is_take_over: false,
        }
    }

    /// Returns the verb for how the transaction produced the record, for messages.
    pub fn verb(&self) -> &'static str {
        if self.is_imported {
            "moved or imported"
        } else {
            "created"
        }
    }
}

/// Formats it as `by ann at TIME from commit HASH`.
impl fmt::Display for Authorship {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Some(by), Some(at)) = (&self.by, self.at) else {
            return write!(f, "in txn {}, which cannot be read from the log", self.txn);
        };
        write!(f, "by {} at {at}", one_line(by))?;
        match &self.commit {
            Some(commit) => write!(f, " from commit {commit}"),
            None => Ok(()),
        }
    }
}
