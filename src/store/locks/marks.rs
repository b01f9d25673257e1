//! The marks of creates. A create that nobody hears of again may have left an object, and its lock
//! is the only trace of that.
//!
//! Most applies write the mark into the lock right before the create. One with many creates puts it
//! there when it takes the lock, and adds the address to a journal before the create. A reader that
//! has no journal, such as an earlier release, then takes every create for begun.

use super::{HeldLock, LockLost, Locker, lock_key};
use crate::{Error, Journal, State, mutex};
use pravo_state::{Address, Lock, Record, TransactionId};
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::fmt;
use std::sync::Arc;

/// The field of a lock that says that its object is being created.
const CREATING: &str = "creating";

/// The field that says that this holds only if the journal of the transaction names the node.
const JOURNALED: &str = "journaled";

/// The prefix of a journal line that takes back an earlier line. Only older versions write it.
const WITHDRAWN: &str = "not ";

/// The number of creates from which an apply uses a journal.
const MANY: usize = 128;

/// The journal of an apply, and the nodes that the apply is going to create.
pub struct Marks {
    journal: Box<dyn Journal>,
    creates: HashSet<Address>,
}

/// What a command knows of the journals of stopped applies.
#[derive(Default)]
pub(super) struct StoppedJournals {
    /// The results of [`State::begun_creates`], which can't change any more.
    begun: BTreeMap<TransactionId, Arc<Option<HashSet<Address>>>>,
    /// The applies whose locks the command has taken over, so that their journals may be unused.
    pub(super) inherited: BTreeSet<TransactionId>,
}

impl fmt::Debug for Marks {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Marks({} creates)", self.creates.len())
    }
}

impl Marks {
    /// Whether a lock has the mark of a create.
    pub fn are_in(lock: &Lock) -> bool {
        lock.rest.get(CREATING) == Some(&true.into())
    }

    /// Whether only [`State::begun_creates`] tells if the mark of a lock holds.
    pub fn are_journaled(lock: &Lock) -> bool {
        lock.rest.contains_key(JOURNALED)
    }

    /// Whether a node is going to be created.
    pub(super) fn cover(&self, addr: &Address) -> bool {
        self.creates.contains(addr)
    }

    /// Marks the lock of a node that is going to be created.
    pub(super) fn announce(lock: &mut Lock) {
        let fields = [CREATING, JOURNALED].map(|name| (name.to_owned(), true.into()));
        Arc::make_mut(&mut lock.rest).extend(fields);
    }

    /// Marks a lock as that of a create that has begun, whatever a journal says.
    pub(super) fn set_begun(lock: &mut Lock) {
        let rest = Arc::make_mut(&mut lock.rest);
        rest.shift_remove(JOURNALED);
        rest.insert(CREATING.to_owned(), true.into());
    }

    /// Removes the journal, once no lock of its apply is left.
    ///
    /// # Errors
    /// A state that can't be written.
    pub async fn remove(&self) -> Result<(), Error> {
        self.journal.remove().await
    }
}

impl Locker {
    /// Makes the journal for the creates of an apply, before its locks are taken. Answers nothing
    /// where they are few, or the place has no journals.
    ///
    /// # Errors
    /// A state that can't be written.
    pub async fn open_marks(
        &self,
        txn: &TransactionId,
        creates: HashSet<Address>,
    ) -> Result<Option<Marks>, Error> {
        if creates.len() < MANY {
            return Ok(None);
        }
        let journal = self.state.objects().journal(&journal_key(txn)).await?;
        Ok(journal.map(|journal| Marks { journal, creates }))
    }

    /// Notes that the object of a node is being created, and makes sure that the lock is one's own.
    /// The note outlives a power cut. Answers whether the lock was renewed for it.
    ///
    /// # Errors
    /// Fails if the lock is lost, or if the state does not confirm the write.
    pub async fn mark_create(
        &self,
        held: &mut HeldLock,
        marks: Option<&Marks>,
    ) -> Result<bool, LockLost> {
        if let Some(marks) = marks.filter(|_| Marks::are_journaled(&held.lock)) {
            let addr = &held.lock.addr;
            let own = (lock_key(addr), held.version.clone());
            let added = marks.journal.append(addr.to_string(), own).await;
            if added.map_err(LockLost::Unconfirmed)? {
                return Ok(false);
            }
        }
        Marks::set_begun(&mut held.lock);
        self.renew(held).await.map(|()| true)
    }

    /// Returns true if the stopped apply that left `lock` began a create whose result is not in
    /// `record`. The lock then has to stay until an apply or a person deals with it.
    pub async fn is_create_in_doubt(&self, lock: &Lock, record: Option<&Record>) -> bool {
        let Some(txn) = lock.txn.as_ref().filter(|_| Marks::are_in(lock)) else {
            return false;
        };
        // The mark stays for a while after the object is recorded. A create over the record of a
        // gone object keeps the generation.
        let is_recorded = |record: &Record| {
            record.generation.as_ref() == Some(txn)
                || record.txn.as_ref() == Some(txn) && record.refreshed_at.is_some()
        };
        if record.is_some_and(is_recorded) {
            return false;
        }
        if !Marks::are_journaled(lock) {
            return true;
        }
        let known = mutex::lock(&self.journals).begun.get(txn).cloned();
        let begun = match known {
            Some(begun) => begun,
            None => Arc::new(self.state.begun_creates(txn).await),
        };
        let is_begun = (*begun).as_ref().is_none_or(|all| all.contains(&lock.addr));
        mutex::lock(&self.journals).begun.insert(txn.clone(), begun);
        is_begun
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
    pub async fn remove_journals(&self, stopped: impl IntoIterator<Item = &TransactionId>) {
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

    /// The creates that an apply began, by its journal. Ask after the apply has ended. Answers
    /// nothing where the journal is missing or can't be read: then any create may have begun.
    pub async fn begun_creates(&self, txn: &TransactionId) -> Option<HashSet<Address>> {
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
