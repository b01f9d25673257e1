//! Reads the log of transactions.

mod history;
mod transaction;

pub use transaction::{Caller, LoggedChange, Transaction, TransactionStatus};

use super::{Listing, Lock, State};
use crate::error::Error;
use pravo_model::{LeaseStatus, Status};
use pravo_store::{LogCursor, Versioned};
use std::collections::HashMap;

/// The maximum number of transactions in an [`Activity`].
const MAX_TRANSACTIONS: usize = 1000;

/// The newest transactions and the locks, as they were at one moment.
#[derive(Default)]
#[non_exhaustive]
pub struct Activity {
    /// Up to 1,000 transactions, newest first.
    pub transactions: Vec<Transaction>,
    /// The number of older transactions that were seen. There may be more, unless it is 0.
    pub older: usize,
    /// The locks and reservations. Most locks of a running apply are taken from its list, unread.
    pub locks: Vec<Lock>,
    /// The errors of the locks and transactions that can't be read.
    pub unreadable: Vec<Error>,
}

impl State {
    /// Reads the log from its newest end, until `limit` transactions are wanted or it is exhausted.
    /// Returns all that were read, wanted or not, newest first.
    ///
    /// # Errors
    /// Fails if the log can't be listed.
    pub fn log(
        &self,
        limit: usize,
        is_wanted: impl Fn(&Transaction) -> bool,
    ) -> Result<Listing<Transaction>, Error> {
        let mut log = Listing {
            found: Vec::new(),
            unreadable: Vec::new(),
        };
        let mut cursor = LogCursor::new(self.now());

        let mut wanted = 0;
        while wanted < limit {
            // The batches double, so a rare kind of transaction takes few rounds.
            let count = log.found.len().max(limit - wanted);
            let ids = self.context.wait(cursor.next_ids(&self.stored, count))?;
            let batch = self.read_transactions(&ids, None)?;

            wanted += batch.found.iter().filter(|it| is_wanted(it)).count();
            log.found.extend(batch.found);
            log.unreadable.extend(batch.unreadable);
            if cursor.older() == 0 {
                break;
            }
        }
        Ok(log)
    }

    /// Reads the newest transactions and the locks. To follow a state, pass the last result: the
    /// transactions that had ended in it are not read again.
    ///
    /// # Errors
    /// Fails if the log or the locks can't be listed.
    pub fn activity(&self, last: &Activity) -> Result<Activity, Error> {
        let survey = self.context.wait(self.locker().lock_listing())?;
        let (ids, older) = self.newest_ids(last)?;

        let ended: HashMap<&str, &Transaction> = last
            .transactions
            .iter()
            .filter(|it| it.has_ended())
            .map(|it| (it.id().as_str(), it))
            .collect();
        let (known, new): (Vec<_>, Vec<_>) = ids
            .into_iter()
            .partition(|id| ended.contains_key(id.as_str()));

        let mut log = self.read_transactions(&new, Some(&survey.read.found))?;
        log.found
            .extend(known.iter().map(|id| ended[id.as_str()].clone()));
        log.found.sort_by(|a, b| b.id().cmp(a.id()));

        let mut locks = self.with_standing(survey.read);
        locks.found.extend(
            survey
                .skipped
                .into_iter()
                .map(|it| Lock::new(it, LeaseStatus::Live)),
        );

        Ok(Activity {
            transactions: log.found,
            older,
            locks: locks.found,
            unreadable: [locks.unreadable, log.unreadable].concat(),
        })
    }

    /// Lists the newest transactions, and counts the older ones that were seen.
    fn newest_ids(&self, last: &Activity) -> Result<(Vec<String>, usize), Error> {
        let Some(oldest) = last.transactions.last() else {
            let mut cursor = LogCursor::new(self.now());
            let ids = self
                .context
                .wait(cursor.next_ids(&self.stored, MAX_TRANSACTIONS))?;
            return Ok((ids, cursor.older()));
        };

        let start = if last.older > 0 {
            oldest.id().as_str()
        } else {
            ""
        };
        let mut ids = self
            .context
            .wait(self.stored.transaction_ids_after(start))?;
        let older = last.older + ids.len().saturating_sub(MAX_TRANSACTIONS);
        ids.truncate(MAX_TRANSACTIONS);
        Ok((ids, older))
    }

    /// Reads transactions. Only the locks tell if one still runs, so they are read too if needed.
    fn read_transactions(
        &self,
        ids: &[String],
        locks: Option<&[Versioned<pravo_model::Lock>]>,
    ) -> Result<Listing<Transaction>, Error> {
        let log = self
            .context
            .wait(async { Ok::<_, Error>(self.stored.some_transactions(ids).await) })?;

        let mut surveyed = Vec::new();
        if locks.is_none() && log.found.iter().any(|it| it.status == Status::Running) {
            surveyed = self.context.wait(self.locker().lock_listing())?.read.found;
        }
        let locks = locks.unwrap_or(&surveyed);

        Ok(Listing::of(log, |mut logged| {
            if !self.stored.is_sealed() {
                // Anybody can write a name into a clear log.
                logged.signer = None;
            }
            let is_interrupted = self.locker().is_interrupted(&logged, locks);
            Transaction::new(logged, is_interrupted)
        }))
    }
}
