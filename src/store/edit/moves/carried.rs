//! Makes the moves that a plan carries: in memory for a comparison, and in the state for its apply.

use super::{Edit, Moving};
use crate::{Error, LockError, Locker, Records, Version, Versioned};
use pravo_model::record::{CarriedWrites, MoveBatch};
use pravo_model::{Address, Record, TouchedNode, TransactionId};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The old address of each record that moves, by its new one.
type Sources = BTreeMap<Address, Address>;

/// Changes stored records in memory into those that a plan has worked with. A write that is done
/// already or no longer possible is left out, and the revisions then show if the plan is stale.
pub fn as_planned(records: &mut Records, carried: &CarriedWrites) {
    for record in imports_to_undo(records, carried) {
        records.remove(&record.addr);
    }
    for mut moves in [moves_to_undo(records, carried), carried.moves.clone()] {
        while let Some(round) = take_possible(&mut moves, records) {
            Moving::new(MoveBatch::planned(round), records).apply_to(records);
        }
    }

    for (address, record) in &carried.imports {
        records.entry(address.clone()).or_insert_with(|| {
            Arc::new(Versioned {
                value: record.clone(),
                version: Version::new(""),
            })
        });
    }
    for (address, refresh) in &carried.refreshes {
        if let Some(stored) = records
            .get_mut(address)
            .filter(|it| refresh.is_newer_than(it))
        {
            Arc::make_mut(stored).value = refresh.merged_into(stored);
        }
    }
}

/// Returns both addresses of each move, and the records whose edges follow it.
pub fn affected_by(moves: &Sources, records: &Records) -> BTreeSet<Address> {
    let pairs = moves.iter().map(|(to, from)| (from.clone(), to.clone()));
    Moving::new(MoveBatch::confirmed(pairs), records).addresses()
}

impl Locker {
    /// Moves records for an apply, which must hold the locks of all that [`affected_by`] names. It
    /// keeps `records` up to date, and adds the writes to `touched` even after an error.
    ///
    /// # Errors
    /// Fails if the state can't be written.
    pub async fn move_under_locks(
        &self,
        txn: &TransactionId,
        mut moves: Sources,
        records: &mut Records,
        touched: &mut Vec<TouchedNode>,
    ) -> Result<(), Error> {
        let mut edit = Edit::with_locks(self, txn.clone(), Vec::new());
        edit.is_for_apply = true;

        while let Some(round) = take_possible(&mut moves, records) {
            let moving = Moving::new(MoveBatch::confirmed(round), records);
            let done = edit.relocate(&moving.moves(records), &moving).await;
            touched.append(&mut edit.touched);
            done?;

            let written = moving.addresses();
            records.retain(|address, _| !written.contains(address));
            records.extend(self.state().some_records(&Vec::from_iter(written)).await?);
        }
        Ok(())
    }

    /// Undoes the moves and imports that are marked as unconfirmed, as far as a plan has undone
    /// them and no apply has confirmed them since.
    ///
    /// # Errors
    /// Fails if a node is locked, or the state can't be written.
    pub async fn undo_unconfirmed(&self, carried: &CarriedWrites) -> Result<(), LockError> {
        if carried.undone_imports.is_empty() && carried.undone_moves.is_empty() {
            return Ok(());
        }

        let mut records = self.state().records().await?;
        let imports = imports_to_undo(&records, carried);
        if !imports.is_empty() {
            self.remove_records(&imports).await?;
            records = self.state().records().await?;
        }

        let mut moves = moves_to_undo(&records, carried);
        while let Some(round) = take_possible(&mut moves, &records) {
            let moving = Moving::new(MoveBatch::planned(round), &records);
            self.move_alone(&moving.moves(&records), &moving).await?;
            records = self.state().records().await?;
        }
        Ok(())
    }
}

/// Takes out the moves of existing records to free addresses. These may free those of others.
fn take_possible(moves: &mut Sources, records: &Records) -> Option<Vec<(Address, Address)>> {
    let possible = moves.extract_if(.., |to, from| {
        records.contains_key(from) && !records.contains_key(to)
    });
    let round = Vec::from_iter(possible.map(|(to, from)| (from, to)));
    (!round.is_empty()).then_some(round)
}

fn imports_to_undo(records: &Records, carried: &CarriedWrites) -> Vec<Versioned<Record>> {
    let named = carried
        .undone_imports
        .iter()
        .filter_map(|it| records.get(it));
    let unconfirmed = named.filter(|it| it.extras.is_planned_import);
    unconfirmed.map(|it| Versioned::clone(it)).collect()
}

fn moves_to_undo(records: &Records, carried: &CarriedWrites) -> Sources {
    let way_home = |address: &Address| {
        let home = records.get(address)?.extras.moved_from.first()?;
        Some((home.clone(), address.clone()))
    };
    carried.undone_moves.iter().filter_map(way_home).collect()
}
