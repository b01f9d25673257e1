//! Who ran a transaction, when, and from which commit.

use super::{Transaction, TransactionKind};
use crate::text::one_line;
use crate::{Time, TransactionId};
use serde::{Deserialize, Serialize};
use std::fmt;

/// How many digits of a commit are shown.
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

impl fmt::Display for Commit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&one_line(self.hash.get(..DIGITS).unwrap_or(&self.hash)))?;
        if self.dirty {
            f.write_str(" with uncommitted changes")?;
        }
        Ok(())
    }
}

/// What the log says of the transaction that wrote a record or a policy.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Authorship {
    /// The transaction.
    pub txn: TransactionId,
    /// Who ran it. This and the next two fields are `None` if the log no longer has it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub by: Option<String>,
    /// When it started.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at: Option<Time>,
    /// The commit that it ran from.
    #[serde(flatten)]
    pub commit: Option<Commit>,
    /// True if it was no apply, so it moved or imported an object that existed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub adopted: bool,
}

impl Authorship {
    /// That of a transaction in the log.
    pub fn of(transaction: &Transaction) -> Self {
        let key_name = transaction.signer.as_ref().map(|signer| &*signer.name);
        Self {
            txn: transaction.id.clone(),
            by: Some(transaction.holder.author(key_name).to_owned()),
            at: Some(transaction.started),
            commit: transaction.holder.commit.clone(),
            adopted: transaction.kind != TransactionKind::Apply,
        }
    }

    /// That of a transaction which the log no longer has.
    pub fn unknown(txn: TransactionId) -> Self {
        Self {
            txn,
            by: None,
            at: None,
            commit: None,
            adopted: false,
        }
    }

    /// What the transaction did to the object of a record that it made.
    pub fn verb(&self) -> &'static str {
        if self.adopted {
            "moved or imported"
        } else {
            "created"
        }
    }
}

/// `by ann at TIME from commit HASH`.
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
