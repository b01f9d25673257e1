//! Reads the locks and journals that a large apply of an earlier build has left when it was
//! killed. pravo no longer writes them.
//!
//! Such an apply made its locks as hard links to one file, which names no address. It marked the
//! locks of all its creates at once, and listed those that it really began in a journal.

use super::Locker;
use crate::{State, mutex};
use pravo_model::{Address, Lock, TransactionId};
use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;

/// The field of a lock whose address is that of its key.
const SHARED: &str = "shared";

/// The field of a lock whose create mark holds only if the journal lists the node.
const JOURNALED: &str = "journaled";

/// The prefix of a journal line that takes back an earlier line.
const WITHDRAWN: &str = "not ";

/// The results of [`State::begun_creates`] for stopped applies, which can't change any more.
pub(super) type Journals = BTreeMap<TransactionId, Arc<Option<HashSet<Address>>>>;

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
        let known = mutex::lock(&self.journals).get(txn).cloned();
        let begun = match known {
            Some(begun) => begun,
            None => Arc::new(self.state.begun_creates(txn).await),
        };
        let is_cleared = (*begun)
            .as_ref()
            .is_some_and(|all| !all.contains(&lock.addr));
        mutex::lock(&self.journals).insert(txn.clone(), begun);
        is_cleared
    }
}

impl State {
    /// Returns the creates that a stopped apply began, or `None` if its journal is missing or
    /// damaged.
    async fn begun_creates(&self, txn: &TransactionId) -> Option<HashSet<Address>> {
        let key = format!("txn/{txn}.creates");
        let journal = self.objects().get(&key).await.ok()??;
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
