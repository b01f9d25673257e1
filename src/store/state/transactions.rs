//! The log of a state: one object for each run.

use super::SealUnchanged;
use super::{Listing, State, Versioned, is_own};
use crate::{Durability, Error, Object, Seal, Version, WriteOutcome};
use pravo_model::transaction::{Authorship, Status, TouchedNode, Transaction};
use pravo_model::{Address, Time, TransactionId};
use std::collections::{BTreeMap, BTreeSet};

/// With more new entries in the log than this, reading them would cost more than it can save.
const MAX_ENTRIES_READ: usize = 4;

impl State {
    /// Returns the transaction with this id, or `None` if it is not in the log.
    ///
    /// # Errors
    /// Fails if the object is unreadable or damaged.
    pub async fn transaction(&self, id: &TransactionId) -> Result<Option<Transaction>, Error> {
        let key = transaction_key(id);
        let Some(object) = self.objects.get(&key).await? else {
            return Ok(None);
        };
        let transaction = Transaction::parse(&object.bytes);
        transaction
            .map(Some)
            .map_err(|problem| self.broken(&key, problem))
    }

    /// Returns at most `limit` transactions, newest first. An unreadable one is only reported,
    /// because nothing depends on it.
    ///
    /// # Errors
    /// Fails if the backend can't be read.
    pub async fn transactions(&self, limit: usize) -> Result<Listing<Transaction>, Error> {
        let mut ids = self.transaction_ids_after("").await?;
        ids.truncate(limit);
        Ok(self.some_transactions(&ids).await)
    }

    /// Returns the IDs of the transactions from `start` on, newest first.
    ///
    /// # Errors
    /// Fails if the log can't be listed.
    pub async fn transaction_ids_after(&self, start: &str) -> Result<Vec<String>, Error> {
        let mut keys = self
            .objects
            .list_after("txn/", &format!("txn/{start}"))
            .await?;
        keys.retain(|key| is_own(key, "txn/", ".json"));

        let id = |key: &String| Some(key.strip_prefix("txn/")?.strip_suffix(".json")?.to_owned());
        Ok(keys.iter().rev().filter_map(id).collect())
    }

    /// Returns false only if the log shows no other apply that has begun its work since `start`.
    ///
    /// The log may have been pruned, so that answer may only save a read or a warning.
    pub async fn may_have_apply_since(&self, start: &str, own: Option<&TransactionId>) -> bool {
        let Ok(mut ids) = self.transaction_ids_after(start).await else {
            return true;
        };
        ids.retain(|it| own.is_none_or(|own| it != own.as_str()));
        if ids.len() > MAX_ENTRIES_READ {
            return true;
        }

        let entries = self.some_transactions(&ids).await;
        entries.found.iter().any(Transaction::may_change_objects) || !entries.unreadable.is_empty()
    }

    /// Reads the transactions with these IDs, in that order.
    pub async fn some_transactions(&self, ids: &[String]) -> Listing<Transaction> {
        let keys = Vec::from_iter(ids.iter().map(transaction_key));
        let read = |key: &str, object: Object| {
            Transaction::parse(&object.bytes).map_err(|problem| self.broken(key, problem))
        };
        self.listing(&keys, read).await
    }

    /// Returns who ran each of these transactions, as far as the log can be read.
    pub async fn authors(
        &self,
        ids: BTreeSet<TransactionId>,
    ) -> BTreeMap<TransactionId, Authorship> {
        let keys: Vec<String> = ids.iter().map(transaction_key).collect();
        let read = |key: &str, object: Object| {
            let transaction = Transaction::parse(&object.bytes);
            Ok(Authorship::of(
                &transaction.map_err(|problem| self.broken(key, problem))?,
            ))
        };
        let found = self.listing(&keys, read).await.found;
        let all = ids.into_iter().map(Authorship::unknown).chain(found);
        all.map(|author| (author.txn.clone(), author)).collect()
    }

    /// Logs a run as running. It must hold all its locks.
    ///
    /// # Errors
    /// Fails if the backend can't be written, or the id exists.
    pub async fn begin(&self, transaction: Transaction) -> Result<OpenTransaction, Error> {
        self.begin_after(self.refuse_if_sealed_since().await?, transaction)
            .await
    }

    /// Like [`State::begin`], for a run that has looked at the seal beside its other checks.
    ///
    /// # Errors
    /// See [`State::begin`].
    pub async fn begin_after(
        &self,
        _: SealUnchanged,
        mut transaction: Transaction,
    ) -> Result<OpenTransaction, Error> {
        transaction.signer = self.objects.seal().and_then(Seal::signer);
        let key = transaction_key(&transaction.id);
        let begun = self.create(&key, transaction.to_text(), Durability::Synced);
        match begun.await? {
            WriteOutcome::Done(version) => Ok(OpenTransaction {
                state: self.clone(),
                stored: Versioned {
                    value: transaction,
                    version,
                },
            }),
            WriteOutcome::Refused => Err(self.conflict(&key)),
        }
    }

    /// Records a run that has ended already: a plan, an edit, or an apply that was rejected.
    ///
    /// # Errors
    /// See [`State::begin`].
    pub async fn log(&self, transaction: &Transaction) -> Result<(), Error> {
        self.begin(transaction.clone()).await.map(drop)
    }
}

/// A transaction that is recorded as running. Only its run writes it.
pub struct OpenTransaction {
    state: State,
    stored: Versioned<Transaction>,
}

impl OpenTransaction {
    /// Returns the transaction so far.
    pub fn transaction(&self) -> &Transaction {
        &self.stored.value
    }

    /// Adds a change. It is written at the next renewal or at the end, so that the bytes written
    /// grow linearly with the changes.
    pub fn append(&mut self, touched: TouchedNode) {
        self.stored.value.changes.push(touched);
    }

    /// Notes the nodes that are being worked on and those that failed, for the next write.
    pub fn set_progress(&mut self, running: &BTreeSet<Address>, failed: &BTreeSet<Address>) {
        self.stored.value.running.clone_from(running);
        self.stored.value.failed.clone_from(failed);
    }

    /// Takes back the claim to have written some parts of outputs, which are given by their IDs.
    pub fn disown_outputs(&mut self, unwritten: &BTreeSet<String>) {
        let transaction = &mut self.stored.value;
        transaction.outputs.retain(|it| !unwritten.contains(it));

        // The note of a branch may be for a larger part than the one that it writes.
        let written = &transaction.outputs;
        if let Some(edits) = &mut transaction.branch {
            edits.outputs.retain(|noted, _| {
                let inside = format!("{noted}/");
                let mut later = written.range(inside.clone()..);
                written.contains(noted) || later.next().is_some_and(|it| it.starts_with(&inside))
            });
        }
    }

    /// Adds an error message, which must already be masked.
    pub fn add_error(&mut self, text: &str) {
        let error = self.stored.value.error.get_or_insert_default();
        if !error.is_empty() {
            error.push('\n');
        }
        error.push_str(text);
    }

    /// Writes a heartbeat and the changes so far.
    ///
    /// # Errors
    /// Fails if the backend can't be written. A pruned log is not an error, because nothing depends
    /// on it.
    pub async fn renew(&mut self, now: Time) -> Result<(), Error> {
        self.stored.value.renewed_at = Some(now);
        self.write().await
    }

    /// Ends the run.
    ///
    /// # Errors
    /// See [`OpenTransaction::renew`]. It may be called again.
    pub async fn finish(&mut self, status: Status, summary: &str, now: Time) -> Result<(), Error> {
        self.stored.value.finish(status, summary, now);
        self.write().await
    }

    async fn write(&mut self) -> Result<(), Error> {
        let key = transaction_key(&self.stored.id);
        let text = self.stored.to_text();
        let version: Version = self.stored.version.clone();
        let (state, durability) = (&self.state, Durability::Synced);
        let mut written = state
            .replace(&key, text.clone(), &version, durability)
            .await?;
        if written == WriteOutcome::Refused {
            // The log was pruned, or an earlier response was lost. No other command writes this
            // object.
            written = match state.objects.get(&key).await? {
                None => state.create(&key, text, durability).await?,
                Some(object) => {
                    state
                        .replace(&key, text, &object.version, durability)
                        .await?
                }
            };
        }
        match written {
            WriteOutcome::Done(version) => {
                self.stored.version = version;
                Ok(())
            }
            WriteOutcome::Refused => Err(self.state.conflict(&key)),
        }
    }
}

fn transaction_key(id: &impl std::fmt::Display) -> String {
    format!("txn/{id}.json")
}
