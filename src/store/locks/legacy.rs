//! Reads the locks and journals that a large apply of an earlier release leaves when it is killed.
//! This release never writes them.
//!
//! Such an apply made its locks as hard links to one file, which names no address. It marked the
//! locks of all its creates at once, and listed those that it really began in a journal.

use super::Locker;
use crate::{Error, State, mutex};
use pravo_model::{Address, Lock, TransactionId};
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::Arc;

/// The field of a lock whose address is that of its key.
const SHARED: &str = "shared";

/// The field of a lock whose create mark holds only if the journal lists the node.
const JOURNALED: &str = "journaled";

/// The prefix of a journal line that takes back an earlier line.
const WITHDRAWN: &str = "not ";

/// The journals of stopped applies that a command has come across.
#[derive(Default)]
pub(super) struct Journals {
    /// The results of [`State::begun_creates`], which can't change any more.
    begun: BTreeMap<TransactionId, Arc<Option<HashSet<Address>>>>,
    /// The applies whose locks the command has taken over, so that their journals may be unused.
    inherited: BTreeSet<TransactionId>,
}

/// Gives a lock that was read the address of its key, if it shares its file with others.
pub(super) fn addressed(mut lock: Lock, addr: Option<&Address>) -> Result<Lock, String> {
    if Arc::make_mut(&mut lock.rest).shift_remove(SHARED).is_some() {
        lock.addr = addr
            .ok_or("is shared, and its name is not an address")?
            .clone();
    }
    Ok(lock)
}

impl Locker {
    /// Returns true if the journal of `txn` shows that the create of a marked lock never began.
    pub(super) async fn is_cleared_by_journal(&self, lock: &Lock, txn: &TransactionId) -> bool {
        if !lock.rest.contains_key(JOURNALED) {
            return false;
        }
        let known = mutex::lock(&self.journals).begun.get(txn).cloned();
        let begun = match known {
            Some(begun) => begun,
            None => Arc::new(self.state.begun_creates(txn).await),
        };
        let is_cleared = (*begun)
            .as_ref()
            .is_some_and(|all| !all.contains(&lock.addr));
        mutex::lock(&self.journals).begun.insert(txn.clone(), begun);
        is_cleared
    }

    /// Remembers the journal of a lock that this command takes over, if it has one.
    pub(super) fn inherit_journal(&self, lock: &Lock) {
        if lock.rest.contains_key(JOURNALED) {
            mutex::lock(&self.journals)
                .inherited
                .extend(lock.txn.clone());
        }
    }

    /// Removes the journals of the stopped applies whose last locks this command has ended.
    pub async fn remove_inherited_journals(&self) {
        let inherited = std::mem::take(&mut mutex::lock(&self.journals).inherited);
        self.state.remove_journals(&inherited).await;
    }
}

impl State {
    /// Removes the journals that these stopped applies left, unless a lock still refers to one. A
    /// journal that stays harms nobody, so a failure is only logged.
    pub(super) async fn remove_journals(&self, stopped: impl IntoIterator<Item = &TransactionId>) {
        for txn in BTreeSet::from_iter(stopped) {
            if let Err(error) = self.remove_journal(txn).await {
                tracing::warn!(%error, %txn, "the journal of a stopped apply could not be removed");
            }
        }
    }

    async fn remove_journal(&self, txn: &TransactionId) -> Result<(), Error> {
        let key = journal_key(txn);
        let Some(journal) = self.objects().get(&key).await? else {
            return Ok(());
        };
        let locks = self.locks().await?;
        if !locks.iter().any(|lock| lock.txn.as_ref() == Some(txn)) {
            self.delete(&key, &journal.version).await?;
        }
        Ok(())
    }

    /// Returns the creates that a stopped apply began, or `None` if its journal is missing or
    /// damaged.
    async fn begun_creates(&self, txn: &TransactionId) -> Option<HashSet<Address>> {
        let journal = self.objects().get(&journal_key(txn)).await.ok()??;
        let text = String::from_utf8(journal.bytes).ok()?;
        // A line without its end was never on the disk as a whole, so its create did not begin.
        let lines = text.split_inclusive('\n');
        let mut begun = HashSet::new();
        for line in lines.filter_map(|line| line.strip_suffix('\n')) {
            match line.strip_prefix(WITHDRAWN) {
                Some(addr) => begun.remove(&Address::parse(addr).ok()?),
                None => begun.insert(Address::parse(line).ok()?),
            };
        }
        Some(begun)
    }
}

fn journal_key(txn: &TransactionId) -> String {
    format!("txn/{txn}.creates")
}
