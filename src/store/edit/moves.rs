//! Moves records to other addresses.
//!
//! A move takes several writes. It marks all old records, writes the new ones, updates their
//! dependents, and removes the old ones last. So a move that was killed can always be found, and
//! the next command finishes it.

mod back;
mod carried;
mod unfinished;

pub use back::{ExpectedRevisions, as_expected};
pub use carried::{affected_by, as_planned};
pub use unfinished::{as_finished, unfinished};

use super::Edit;
use crate::{Error, LockError, Locker, Records, Versioned};
use pravo_model::record::MoveBatch;
use pravo_model::{Action, Address, Mode, Record, TouchedNode, TransactionId, TransactionKind};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

/// A record and its new address.
type Move = (Versioned<Record>, Address);

impl Locker {
    /// Moves records to free addresses in one edit, and updates the recorded dependencies on them.
    ///
    /// # Errors
    /// Fails if a node is locked, a new address has a record, a record was written since it was
    /// read, or the state can't be written.
    pub async fn move_records(&self, moves: &[Move]) -> Result<(), LockError> {
        let records = self.state().records().await?;
        let all = records.values().map(|it| &it.value);
        let renames = MoveBatch::confirmed(addresses(moves)).with_groups(all);
        let moving = Moving::new(renames, &records);
        self.move_alone(moves, &moving).await
    }

    /// Takes the locks for the moves of a plan, which are a part of its transaction. Their records
    /// will remember the old addresses for other checkouts.
    ///
    /// # Errors
    /// Fails if a node stays locked, or the state can't be read.
    pub async fn prepare_moves(
        &self,
        txn: TransactionId,
        moves: Vec<Move>,
        timeout: Duration,
    ) -> Result<PreparedMoves, LockError> {
        let records = self.state().records().await?;
        let moving = Moving::new(MoveBatch::planned(addresses(&moves)), &records);
        Ok(PreparedMoves {
            edit: Edit::hold(self, &moving.addresses(), txn, timeout).await?,
            moves,
            moving,
        })
    }

    /// Moves records in a transaction of their own.
    async fn move_alone(&self, moves: &[Move], moving: &Moving) -> Result<(), LockError> {
        let (mut edit, open) =
            Edit::begin(self, &moving.addresses(), TransactionKind::Edit).await?;
        let done = edit.relocate(moves, moving).await;
        edit.end(open, done, "moved").await
    }
}

/// The moves of a plan, with their locks.
pub struct PreparedMoves {
    edit: Edit,
    moves: Vec<Move>,
    moving: Moving,
}

impl PreparedMoves {
    /// Moves the records and releases the locks. The moves are added to `touched`, even after an
    /// error.
    ///
    /// # Errors
    /// See [`Locker::move_records`].
    pub async fn make(mut self, touched: &mut Vec<TouchedNode>) -> Result<(), Error> {
        let done = self.edit.relocate(&self.moves, &self.moving).await;
        touched.append(&mut self.edit.touched);
        done.and(self.edit.release().await)
    }

    /// Only releases the locks.
    ///
    /// # Errors
    /// Fails if the state can't be written.
    pub async fn call_off(self) -> Result<(), Error> {
        self.edit.release().await
    }
}

/// The records that a move affects.
struct Moving {
    renames: MoveBatch,
    /// The records that stay and have an edge to one that moves.
    readers: Vec<Arc<Versioned<Record>>>,
    /// The new addresses that a killed command has written already.
    arrived: BTreeSet<Address>,
}

impl Moving {
    fn new(renames: MoveBatch, records: &Records) -> Self {
        let readers = records
            .values()
            .filter(|record| renames.is_followed_by(record));
        Self {
            readers: readers.cloned().collect(),
            renames,
            arrived: BTreeSet::new(),
        }
    }

    fn addresses(&self) -> BTreeSet<Address> {
        let readers = self.readers.iter().map(|reader| &reader.addr);
        let moved = self.renames.iter().flat_map(|(from, to)| [from, to]);
        readers.chain(moved).cloned().collect()
    }

    /// Returns each record that moves, with its new address.
    fn moves(&self, records: &Records) -> Vec<Move> {
        let with_record = |(from, to): (&Address, &Address)| {
            Some((Versioned::clone(records.get(from)?), to.clone()))
        };
        self.renames.iter().filter_map(with_record).collect()
    }

    /// Makes the moves in memory, without raising a revision.
    fn apply_to(&self, records: &mut Records) {
        let leaving = self
            .renames
            .iter()
            .filter_map(|(from, to)| records.remove(from).filter(|_| !self.arrived.contains(to)));
        for old in Vec::from_iter(leaving).iter().chain(&self.readers) {
            let value = self.renames.apply(old);
            let version = old.version.clone();
            records.insert(value.addr.clone(), Arc::new(Versioned { value, version }));
        }
    }
}

impl Edit {
    /// Moves records, and updates those that depend on them.
    async fn relocate(&mut self, moves: &[Move], moving: &Moving) -> Result<usize, Error> {
        let state = self.locker.state().clone();
        let renames = &moving.renames;

        let mut marked = Vec::with_capacity(moves.len());
        for (from, _) in moves {
            let mut leaving = from.value.clone();
            leaving.extras.pending_move = renames.pending_move(&from.addr).map(Box::new);
            marked.push(state.put_record(&leaving, Some(&from.version)).await?);
        }

        for ((from, to), version) in moves.iter().zip(&marked) {
            let moved = self.next_after(renames, from);
            if !moving.arrived.contains(to)
                && let Err(error) = state.put_record(&moved, None).await
            {
                // After any other error the new record may exist, so the mark has to stay.
                if matches!(error, Error::Conflict { .. }) {
                    state.put_record(from, Some(version)).await?;
                }
                return Err(error);
            }
            self.done.insert(to.clone());
            self.touched.push(TouchedNode {
                moved_from: Some(from.addr.clone()),
                ..TouchedNode::new(to.clone(), Action::MoveTo, 0, moved.revision)
            });
            if self.left.contains(to) && from.extras.pending_move.is_none() {
                // An object may have been created there of which the lock is the only trace.
                self.done.remove(to);
            }
        }

        for reader in &moving.readers {
            let next = self.next_after(renames, reader);
            state.put_record(&next, Some(&reader.version)).await?;
            self.note(&reader.addr, Action::Edges, reader.revision, next.revision);
        }

        for ((from, _), version) in moves.iter().zip(&marked) {
            state.delete_record(&from.addr, version).await?;
            self.note(&from.addr, Action::MoveFrom, from.revision, 0);
        }
        // The log lists the moved records before their dependents.
        self.touched
            .sort_by_key(|touched| touched.action == Action::Edges);
        Ok(moves.len())
    }

    /// Returns the next revision of a record that moves, or that depends on one that does.
    fn next_after(&self, renames: &MoveBatch, record: &Record) -> Record {
        let mut next = renames.apply(&self.next(record));
        let is_moved = next.addr != record.addr && record.mode == Mode::Managed;

        // Other checkouts must see whose address this is, or they would destroy the object. A move
        // by hand writes no note, so it keeps the one that says so already.
        let is_by_hand = renames.is_confirmed() && !self.is_for_apply;
        if is_moved && (self.is_for_apply || is_by_hand && record.branch_note().is_none()) {
            next.set_commit(self.locker.holder().commit.as_ref());
        }

        if self.is_for_apply {
            // A record with the transaction of an apply would pass for a finished change.
            next.txn.clone_from(&record.txn);
            next.refreshed_at = record.refreshed_at;
            next.extras.move_history = Some(Box::new(renames.move_history_of_apply(record)));
            return next;
        }

        // Records that one apply has created may have equal revisions. A saved plan must not take
        // this one for another that was at its new address.
        if is_moved && is_by_hand {
            next.generation = Some(self.txn.clone());
        }

        // The lock of a stopped apply makes saved plans stale, and this edit removes that lock.
        let is_known = !self.left.contains(&record.addr);
        next.extras.move_history = renames
            .move_history(record)
            .filter(|_| is_known)
            .map(Box::new);
        next
    }
}

/// Returns the old and the new address of each move.
fn addresses(moves: &[Move]) -> impl Iterator<Item = (Address, Address)> {
    moves
        .iter()
        .map(|(from, to)| (from.addr.clone(), to.clone()))
}
