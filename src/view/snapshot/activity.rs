//! The log and the locks of a snapshot, and how far each transaction has come.

use super::Resources;
use pravo_engine::state::{self, Lock, Transaction, TransactionStatus};
use pravo_engine::{Address, Error, State};
use serde::Serialize;
use std::collections::{BTreeMap, HashMap};

/// The progress of a transaction on one resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Step {
    Failed,
    /// The transaction was cut off, or the provider did not answer.
    Unknown,
    Running,
    Waiting,
    Destroyed,
    Replaced,
    /// Any other change is made.
    Done,
}

#[derive(Default)]
pub(crate) struct Activity {
    /// The transactions. The locks and the errors are taken out of it.
    pub(crate) log: state::Activity,
    pub(crate) locks: BTreeMap<Address, Lock>,
}

pub(crate) fn is_running(transaction: &Transaction) -> bool {
    transaction.status() == TransactionStatus::Running
}

impl Activity {
    /// Reads the locks, and the transactions that `last` does not have in their final form.
    pub(super) fn read(state: &State, last: &Self, errors: &mut Vec<Error>) -> Result<Self, Error> {
        let mut log = state.activity(&last.log)?;
        errors.append(&mut log.unreadable);

        let locks = std::mem::take(&mut log.locks)
            .into_iter()
            .map(|lock| (lock.address().clone(), lock))
            .collect();
        Ok(Self { log, locks })
    }

    /// Returns true if a command is working on the state, so that records may change at any time.
    pub(crate) fn is_busy(&self) -> bool {
        let is_live = |lock: &Lock| !lock.is_reservation() && !lock.is_stale();
        self.running().next().is_some() || self.locks.values().any(is_live)
    }

    pub(crate) fn running(&self) -> impl Iterator<Item = &Transaction> {
        self.log.transactions.iter().filter(|it| is_running(it))
    }

    pub(crate) fn get(&self, id: &str) -> Option<&Transaction> {
        self.log
            .transactions
            .iter()
            .find(|it| it.id().as_str() == id)
    }

    /// Returns how far a transaction has come with each of its resources.
    pub(crate) fn steps<'a>(
        &'a self,
        transaction: &'a Transaction,
        resources: &Resources,
    ) -> HashMap<&'a Address, Step> {
        let own = Some(transaction.id());
        let if_running = |step| {
            if is_running(transaction) {
                step
            } else {
                Step::Unknown
            }
        };

        // Later entries replace earlier ones. The log lags behind the records by a few seconds.
        let mut steps = HashMap::new();
        for (address, lock) in &self.locks {
            if lock.transaction() == own && !transaction.has_ended() {
                let is_written = resources
                    .record(address)
                    .is_some_and(|it| it.transaction() == own);
                let step = if is_written {
                    Step::Done
                } else {
                    if_running(Step::Waiting)
                };
                steps.insert(address, step);
            }
        }

        for address in transaction.running() {
            steps.insert(address, if_running(Step::Running));
        }
        for change in transaction.changes() {
            let step = match change.action {
                _ if change.is_unknown => Step::Unknown,
                "delete" => Step::Destroyed,
                "replace" => Step::Replaced,
                _ => Step::Done,
            };
            steps.insert(change.address, step);
        }
        for address in transaction.failed() {
            steps.insert(address, Step::Failed);
        }
        steps
    }
}
