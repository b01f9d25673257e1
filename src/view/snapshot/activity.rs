//! The log and the locks of a snapshot, and how far each transaction has come.

use super::Resources;
use pravo_engine::Error;
use pravo_engine::state::{Reader, Survey};
use pravo_state::{Address, Lock, LockKind, Standing, Status, Touched, Transaction};
use serde::Serialize;
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

/// The most transactions that are read.
const MOST_TRANSACTIONS: usize = 1000;

/// The progress of a transaction on one resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Step {
    Failed,
    /// The transaction was cut off, or the provider did not answer.
    Unknown,
    Running,
    Waiting,
    Done,
}

/// A transaction of the log. Its changes are sorted by address.
pub(crate) struct Logged {
    pub(crate) transaction: Transaction,
    /// True if it is recorded as running and its process is gone.
    pub(crate) is_interrupted: bool,
}

impl Logged {
    pub(crate) fn is_running(&self) -> bool {
        self.transaction.status == Status::Running && !self.is_interrupted
    }

    /// Returns its changes to one address.
    pub(crate) fn changes_of(&self, address: &Address) -> &[Touched] {
        let changes = &self.transaction.changes;
        let rest = &changes[changes.partition_point(|it| it.addr < *address)..];
        &rest[..rest.partition_point(|it| it.addr == *address)]
    }
}

/// A lock or a reservation.
pub(crate) struct Held {
    pub(crate) lock: Lock,
    pub(crate) is_stale: bool,
}

#[derive(Default)]
pub(crate) struct Activity {
    /// Newest first.
    pub(crate) log: Vec<Arc<Logged>>,
    /// The number of older transactions that were listed but not read. There may be more.
    pub(crate) older: usize,
    pub(crate) locks: BTreeMap<Address, Held>,
}

impl Activity {
    /// Reads the locks, and the transactions that `last` does not have in their final form.
    pub(super) fn read(
        reader: &Reader,
        last: &Self,
        errors: &mut Vec<Error>,
    ) -> Result<Self, Error> {
        let Survey {
            read: locks,
            skipped,
            ..
        } = reader.survey_locks()?;
        let (ids, older) = last.newest_ids(reader)?;

        let ended = last
            .log
            .iter()
            .filter(|it| it.transaction.status != Status::Running);
        let ended: HashMap<_, _> = ended.map(|it| (it.transaction.id.as_str(), it)).collect();
        let (known, new): (Vec<_>, Vec<_>) =
            ids.into_iter().partition(|id| ended.contains_key(&**id));
        let new = reader.some_transactions(&new)?;
        let unreadable = locks.unreadable.into_iter().chain(new.unreadable);
        errors.extend(unreadable.map(|(_, error)| Error::from(error)));

        let mut log = Vec::from_iter(known.iter().map(|id| Arc::clone(ended[&**id])));
        for mut transaction in new.found {
            transaction.changes.sort_by(|a, b| a.addr.cmp(&b.addr));
            log.push(Arc::new(Logged {
                is_interrupted: reader.is_interrupted(&transaction, &locks.found),
                transaction,
            }));
        }
        log.sort_by(|a, b| b.transaction.id.cmp(&a.transaction.id));

        let read = locks.found.into_iter().map(|stored| Held {
            is_stale: reader.standing(&stored) == Standing::Stale,
            lock: stored.value,
        });
        let skipped = skipped.into_iter().map(|lock| Held {
            lock,
            is_stale: false,
        });
        let locks = read
            .chain(skipped)
            .map(|held| (held.lock.addr.clone(), held))
            .collect();
        Ok(Self { log, older, locks })
    }

    /// Lists the transactions for the next snapshot, and counts the older ones that were seen.
    fn newest_ids(&self, reader: &Reader) -> Result<(Vec<String>, usize), Error> {
        let Some(oldest) = self.log.last() else {
            let mut cursor = reader.log_cursor();
            let ids = reader.next_transaction_ids(&mut cursor, MOST_TRANSACTIONS)?;
            return Ok((ids, cursor.older()));
        };

        let start = if self.older > 0 {
            oldest.transaction.id.as_str()
        } else {
            ""
        };
        let mut ids = reader.transaction_ids_after(start)?;
        let older = self.older + ids.len().saturating_sub(MOST_TRANSACTIONS);
        ids.truncate(MOST_TRANSACTIONS);
        Ok((ids, older))
    }

    /// Returns true if a command is working on the state, so that records may change at any time.
    pub(crate) fn is_busy(&self) -> bool {
        let is_live = |held: &Held| held.lock.kind == LockKind::Lock && !held.is_stale;
        self.log.iter().any(|logged| logged.is_running()) || self.locks.values().any(is_live)
    }

    pub(crate) fn get(&self, id: &str) -> Option<&Logged> {
        self.log
            .iter()
            .map(|it| &**it)
            .find(|it| it.transaction.id.as_str() == id)
    }

    /// Returns how far a transaction has come with each of its resources.
    pub(crate) fn steps<'a>(
        &'a self,
        logged: &'a Logged,
        resources: &Resources,
    ) -> HashMap<&'a Address, Step> {
        let transaction = &logged.transaction;
        let is_own = |id: &Option<_>| id.as_ref() == Some(&transaction.id);
        let (waiting, running) = if logged.is_running() {
            (Step::Waiting, Step::Running)
        } else {
            (Step::Unknown, Step::Unknown)
        };
        // Later entries replace earlier ones. The log lags behind the records by a few seconds.
        let mut steps = HashMap::new();
        let locked = self.locks.iter().filter(|(_, held)| is_own(&held.lock.txn));
        for (address, _) in locked.filter(|_| transaction.status == Status::Running) {
            let is_written = resources.record(address).is_some_and(|it| is_own(&it.txn));
            steps.insert(address, if is_written { Step::Done } else { waiting });
        }
        steps.extend(transaction.running.iter().map(|address| (address, running)));
        for touched in &transaction.changes {
            let step = if touched.unknown {
                Step::Unknown
            } else {
                Step::Done
            };
            steps.insert(&touched.addr, step);
        }
        steps.extend(
            transaction
                .failed
                .iter()
                .map(|address| (address, Step::Failed)),
        );
        steps
    }
}
