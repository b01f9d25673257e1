//! Takes back the moves that other plans have made since a plan was saved.
//!
//! A plan writes its moves, but may never be applied. So they must not make another plan stale.

use super::Moving;
use crate::{LockError, Locker, Records};
use pravo_model::record::MoveBatch;
use pravo_model::{Address, Record, Revision};
use std::collections::BTreeMap;

/// The revision that a saved plan expects at each address.
pub type ExpectedRevisions<'a> = BTreeMap<&'a Address, &'a Revision>;

/// The limit of rounds, in each of which a move may free the address for another.
const MAX_ROUNDS: usize = 16;

/// Changes records in memory as [`Locker::move_back`] changes them in the state. Returns true if
/// any moved.
pub fn as_expected(records: &mut Records, expected: &ExpectedRevisions<'_>) -> bool {
    for round in 0..MAX_ROUNDS {
        match next_round(records, expected) {
            Some(moving) => moving.apply_to(records),
            None => return round > 0,
        }
    }
    true
}

impl Locker {
    /// Moves records to where a saved plan expects them, if only other plans have moved them since.
    ///
    /// # Errors
    /// See [`Locker::move_records`].
    pub async fn move_back(&self, expected: &ExpectedRevisions<'_>) -> Result<(), LockError> {
        for _ in 0..MAX_ROUNDS {
            let records = self.state().records().await?;
            let Some(moving) = next_round(&records, expected) else {
                break;
            };
            self.move_alone(&moving.moves(&records), &moving).await?;
        }
        Ok(())
    }
}

/// Returns the moves to free addresses that only one record may have had.
fn next_round(records: &Records, expected: &ExpectedRevisions<'_>) -> Option<Moving> {
    let mut claims = BTreeMap::<&Address, Vec<&Address>>::new();
    for record in records.values() {
        if let Some(to) = destination(record, expected).filter(|to| !records.contains_key(*to)) {
            claims.entry(to).or_default().push(&record.addr);
        }
    }
    claims.retain(|_, claimants| claimants.len() == 1);
    if claims.is_empty() {
        return None;
    }

    let moves = claims
        .into_iter()
        .map(|(to, from)| (from[0].clone(), to.clone()));
    Some(Moving::new(MoveBatch::planned(moves), records))
}

/// Returns the address at which the plan expects a record, or its home if it is only in the way.
fn destination<'r>(record: &'r Record, expected: &ExpectedRevisions<'_>) -> Option<&'r Address> {
    let move_history = record.move_history()?;
    let here = expected.get(&record.addr);
    if here.is_some_and(|revision| record.fits(revision)) {
        return None;
    }

    let is_expected = |address: &&Address| {
        let revision = expected.get(*address);
        revision.is_some_and(|revision| record.was_at(address, revision))
    };
    let home = here.and(record.extras.moved_from.first());
    move_history.addresses().find(is_expected).or(home)
}
