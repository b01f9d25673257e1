//! Manual edits of a state: importing, removing, moving and recovering records. Each edit locks its
//! nodes and is logged.

pub mod moves;
mod rewrite;
pub(crate) mod take_over;

use crate::recovery::{PutBack, Recovery};
use crate::{
    Error, HeldLock, LockError, LockOptions, Locker, OpenTransaction, ReleaseMode, Versioned,
};
use pravo_model::{
    Action, Address, OutputEdits, Record, Status, TouchedNode, Transaction, TransactionId,
    TransactionKind,
};
use std::collections::BTreeSet;
use std::time::Duration;

/// A record of a copy, and the record that it replaces.
type Pushed<'a> = (&'a Record, Option<&'a Versioned<Record>>);

/// An edit that holds its locks.
struct Edit {
    locker: Locker,
    txn: TransactionId,
    /// Its changes, for the log.
    touched: Vec<TouchedNode>,
    held: Vec<HeldLock>,
    /// The nodes on which an apply that stopped had left its lock.
    left: BTreeSet<Address>,
    /// Those of them where that apply began a create that no record shows. Their locks stay.
    in_doubt: BTreeSet<Address>,
    /// The nodes whose records it wrote or removed.
    done: BTreeSet<Address>,
    /// True if it moves records for an apply, whose plan must not become stale by that.
    is_for_apply: bool,
}

impl Locker {
    /// Writes the records of objects that another tool made, and its outputs.
    ///
    /// # Errors
    /// Fails if a node is locked or has a record already, or if the state can't be written.
    pub async fn import_records(
        &self,
        records: &[&Record],
        outputs: &OutputEdits,
    ) -> Result<(), LockError> {
        let addrs = records.iter().map(|record| record.addr.clone()).collect();
        let (mut edit, open) = Edit::begin(self, &addrs, TransactionKind::Import).await?;
        let done = edit.import(records, outputs).await;
        edit.end(open, done, "imported").await
    }

    /// Writes records of a copy, each in place of the one beside it, and removes others. Then it
    /// changes the outputs.
    ///
    /// # Errors
    /// Fails if a node is locked, a record was written since it was read, or the state can't be
    /// written.
    pub async fn push_records(
        &self,
        written: &[Pushed<'_>],
        removed: &[Versioned<Record>],
        outputs: Option<&OutputEdits>,
    ) -> Result<(), LockError> {
        let addrs = written.iter().map(|(new, _)| &new.addr);
        let addrs = addrs
            .chain(removed.iter().map(|stored| &stored.addr))
            .cloned()
            .collect();

        let (mut edit, open) = Edit::begin(self, &addrs, TransactionKind::Edit).await?;
        let done = async {
            let count = edit.push(written).await? + edit.remove(removed).await?;
            if let Some(outputs) = outputs {
                self.state().merge_outputs(outputs).await?;
            }
            Ok(count)
        };
        let done = done.await;
        edit.end(open, done, "pushed").await
    }

    /// Removes records, and leaves their objects alone.
    ///
    /// # Errors
    /// Fails if a node is locked, a record was written since it was read, or the state can't be
    /// written.
    pub async fn remove_records(&self, records: &[Versioned<Record>]) -> Result<(), LockError> {
        let addrs = records.iter().map(|stored| stored.addr.clone()).collect();
        let (mut edit, open) = Edit::begin(self, &addrs, TransactionKind::Edit).await?;
        let done = edit.remove(records).await;
        edit.end(open, done, "removed").await
    }

    /// Retries the writes in a recovery file, for records that have not changed since. Returns the
    /// result of each.
    ///
    /// # Errors
    /// Fails if a node is locked, or the state can't be written.
    pub async fn recover(&self, recovery: &Recovery) -> Result<Vec<(Address, PutBack)>, LockError> {
        let addrs = recovery.writes.iter().map(|w| w.addr.clone()).collect();
        let (mut edit, open) = Edit::begin(self, &addrs, TransactionKind::Edit).await?;
        let mut results = Vec::with_capacity(recovery.writes.len());
        let done = edit.put_back(recovery, &mut results).await;
        edit.end(open, done, "put back").await?;
        Ok(results)
    }
}

impl Edit {
    /// Takes the locks and begins a transaction of its own.
    async fn begin(
        locker: &Locker,
        addrs: &BTreeSet<Address>,
        kind: TransactionKind,
    ) -> Result<(Self, OpenTransaction), LockError> {
        let txn = TransactionId::make(locker.clock.as_ref());
        let edit = Self::hold(locker, addrs, txn.clone(), Duration::ZERO).await?;
        let (holder, now) = (locker.holder().clone(), locker.clock.now());
        let transaction = Transaction::new(txn, kind, holder, now);
        match locker.state().begin(transaction).await {
            Ok(open) => Ok((edit, open)),
            Err(error) => {
                edit.release().await?;
                Err(error.into())
            }
        }
    }

    async fn hold(
        locker: &Locker,
        addrs: &BTreeSet<Address>,
        txn: TransactionId,
        timeout: Duration,
    ) -> Result<Self, LockError> {
        let options = LockOptions {
            txn: Some(txn.clone()),
            timeout,
            ..LockOptions::default()
        };
        let held = locker.acquire_all(addrs, &options).await?;
        Ok(Self::with_locks(locker, txn, held))
    }

    fn with_locks(locker: &Locker, txn: TransactionId, held: Vec<HeldLock>) -> Self {
        let left = held.iter().filter(|held| held.inherited().is_some());
        // Taking over a lock keeps its mark only where the create is in doubt.
        let in_doubt = held.iter().filter(|held| held.has_create_mark());
        Self {
            in_doubt: in_doubt.map(|held| held.lock.addr.clone()).collect(),
            locker: locker.clone(),
            txn,
            touched: Vec::new(),
            left: left.map(|held| held.lock.addr.clone()).collect(),
            held,
            done: BTreeSet::new(),
            is_for_apply: false,
        }
    }

    fn note(&mut self, addr: &Address, action: Action, before: u64, after: u64) {
        self.done.insert(addr.clone());
        let touched = TouchedNode::new(addr.clone(), action, before, after);
        self.touched.push(touched);
    }

    /// Returns the record as this edit writes it. If a stopped apply left its lock, the record is
    /// marked so that the next plan refreshes it.
    fn next(&self, record: &Record) -> Record {
        let known = !self.left.contains(&record.addr);
        Record {
            refreshed_at: record.refreshed_at.filter(|_| known),
            revision: record.revision + 1,
            txn: Some(self.txn.clone()),
            updated_at: Some(self.locker.clock.now()),
            ..record.clone()
        }
    }

    async fn import(&mut self, records: &[&Record], outputs: &OutputEdits) -> Result<usize, Error> {
        for record in records {
            let first = Record {
                revision: 1,
                generation: Some(self.txn.clone()),
                ..self.next(record)
            };
            self.locker.state().put_record(&first, None).await?;
            self.note(&record.addr, Action::Import, 0, 1);
        }
        // A stopped apply may have created another object, of which its lock is the only trace.
        self.done.retain(|addr| !self.left.contains(addr));
        self.locker.state().merge_outputs(outputs).await?;
        Ok(records.len())
    }

    async fn push(&mut self, records: &[Pushed<'_>]) -> Result<usize, Error> {
        for (new, old) in records {
            let before = old.map_or(0, |old| old.revision);
            // The revision always rises, so that plans made from the old record are stale.
            let next = Record {
                revision: new.revision.max(before + 1),
                ..self.next(new)
            };
            self.locker
                .state()
                .put_record(&next, old.map(|old| &old.version))
                .await?;
            self.note(&new.addr, Action::Push, before, next.revision);
        }
        self.done.retain(|addr| !self.left.contains(addr));
        Ok(records.len())
    }

    async fn remove(&mut self, records: &[Versioned<Record>]) -> Result<usize, Error> {
        for stored in records {
            let state = self.locker.state();
            state.delete_record(&stored.addr, &stored.version).await?;
            self.note(&stored.addr, Action::Remove, stored.revision, 0);
        }
        Ok(records.len())
    }

    async fn put_back(
        &mut self,
        recovery: &Recovery,
        results: &mut Vec<(Address, PutBack)>,
    ) -> Result<usize, Error> {
        for refused in &recovery.writes {
            let result = self.locker.state().put_back(refused).await?;
            let after = refused.record.as_ref().map_or(0, |record| record.revision);
            match &result {
                PutBack::Done => {
                    self.note(&refused.addr, Action::Recover, refused.expects.count, after);
                }
                PutBack::Already => {
                    self.done.insert(refused.addr.clone());
                }
                PutBack::Moved { found } => tracing::debug!(addr = %refused.addr, ?found, "moved"),
            }
            if self.done.contains(&refused.addr) {
                self.in_doubt.remove(&refused.addr);
            }
            results.push((refused.addr.clone(), result));
        }
        let done = |(_, result): &&(Address, PutBack)| *result == PutBack::Done;
        Ok(results.iter().filter(done).count())
    }

    /// Ends the edit. Nodes that it did not change keep their records and any inherited locks.
    async fn end(
        mut self,
        mut open: OpenTransaction,
        done: Result<usize, Error>,
        verb: &str,
    ) -> Result<(), LockError> {
        for touched in self.touched.drain(..) {
            open.append(touched);
        }
        let (status, count) = match &done {
            Ok(count) => (Status::Applied, *count),
            Err(error) => {
                open.add_error(&error.to_string());
                (Status::Failed, self.done.len())
            }
        };
        let word = if count == 1 { "record" } else { "records" };
        let summary = format!("{count} {word} {verb}");
        let now = self.locker.clock.now();
        let finished = open.finish(status, &summary, now).await;
        Ok(done.and(finished).and(self.release().await)?)
    }

    async fn release(mut self) -> Result<(), Error> {
        let done_with = &self.done - &self.in_doubt;
        let (written, left) = std::mem::take(&mut self.held)
            .into_iter()
            .partition(|held| done_with.contains(&held.lock.addr));
        let released = self.locker.release_all(written, ReleaseMode::Written).await;
        let restored = self.locker.release_all(left, ReleaseMode::Nothing).await;
        released.and(restored)
    }
}

#[cfg(test)]
mod tests;
