//! Finishes the moves of a command that was killed.

use super::{Edit, Moving};
use crate::{Error, LockError, Locker, Records};
use pravo_model::record::{MoveBatch, PendingMove};
use pravo_model::{Address, Record, TransactionKind};
use std::collections::BTreeSet;

/// Returns the records whose move has begun and not ended, each with its mark.
pub fn unfinished(records: &Records) -> impl Iterator<Item = (&Record, &PendingMove)> {
    records
        .values()
        .filter_map(|stored| Some((&stored.value, stored.extras.pending_move.as_deref()?)))
}

/// Changes records in memory as [`Locker::finish_moves`] changes them in the state.
pub fn as_finished(records: &mut Records) {
    for confirmed in [true, false] {
        to_finish(records, confirmed).apply_to(records);
    }
}

/// Returns the unfinished moves of people, or those of plans, that have to go on. Until one new
/// record is written, some marks may be missing, so none goes on.
fn to_finish(records: &Records, confirmed: bool) -> Moving {
    let mut moves = Vec::new();
    let mut arrived = BTreeSet::new();
    for (old, mark) in unfinished(records).filter(|(_, mark)| mark.confirmed == confirmed) {
        if let Some(new) = records.get(&mark.to) {
            // A move by hand begins a new generation.
            let follows =
                new.generation == old.generation || confirmed && new.revision == old.revision + 1;
            if !follows || new.attributes != old.attributes {
                continue;
            }
            arrived.insert(mark.to.clone());
        }
        moves.push((old.addr.clone(), mark.to.clone()));
    }
    if arrived.is_empty() {
        moves.clear();
    }

    let renames = if confirmed {
        MoveBatch::confirmed(moves)
    } else {
        MoveBatch::planned(moves)
    };
    Moving {
        arrived,
        ..Moving::new(renames, records)
    }
}

impl Locker {
    /// Finishes the unfinished moves among these records, or calls off those that have written no
    /// new record. If their command still runs, it waits for that.
    ///
    /// # Errors
    /// Fails if a node stays locked, or if the state can't be written.
    pub async fn finish_moves(&self, records: &Records) -> Result<(), LockError> {
        let locked = affected(records);
        let (mut edit, open) = Edit::begin(self, &locked, TransactionKind::Edit).await?;
        let done = edit.finish_moves(&locked).await;
        edit.end(open, done, "moved after an interruption").await
    }

    /// Like [`Locker::finish_moves`], before the apply of a plan that has finished them in memory.
    /// That plan stays current. The locks of the killed command stay too, and its apply deals with
    /// them.
    ///
    /// # Errors
    /// See [`Locker::finish_moves`].
    pub async fn finish_moves_for_apply(&self) -> Result<(), LockError> {
        let locked = affected(&self.state().records().await?);
        if locked.is_empty() {
            return Ok(());
        }

        let (mut edit, open) = Edit::begin(self, &locked, TransactionKind::Edit).await?;
        edit.is_for_apply = true;
        let done = edit.finish_moves(&locked).await;
        edit.done.clear();
        edit.end(open, done, "moved after an interruption").await
    }
}

/// Returns the addresses that are written when the unfinished moves go on.
fn affected(records: &Records) -> BTreeSet<Address> {
    let marked = unfinished(records).map(|(old, mark)| (old.addr.clone(), mark.to.clone()));
    Moving::new(MoveBatch::planned(marked), records).addresses()
}

impl Edit {
    async fn finish_moves(&mut self, locked: &BTreeSet<Address>) -> Result<usize, Error> {
        let state = self.locker.state().clone();
        let locked = Vec::from_iter(locked.iter().cloned());

        let mut count = 0;
        for confirmed in [true, false] {
            let records = state.some_records(&locked).await?;
            let moving = to_finish(&records, confirmed);
            count += self.relocate(&moving.moves(&records), &moving).await?;
        }

        for stored in state.some_records(&locked).await?.values() {
            let mut staying = stored.value.clone();
            if staying.extras.pending_move.take().is_some() {
                state.put_record(&staying, Some(&stored.version)).await?;
            }
        }
        Ok(count)
    }
}
