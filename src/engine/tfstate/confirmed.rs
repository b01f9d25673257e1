//! Takes the moves and imports that plans have noted out of the records.
//!
//! pravo undoes them when it plans another branch. Terraform would take them for facts, and destroy
//! their objects. A move to another type counts only once the object has that type.

use pravo_model::record::MoveBatch;
use pravo_model::terraform::InstanceName;
use pravo_model::{Address, Record};
use pravo_plan::decide::same::is_copy;
use pravo_store::{Records, moves};
use std::collections::BTreeMap;

/// The records as applies have left them.
pub(crate) struct ConfirmedRecords {
    pub(crate) records: Vec<Record>,
    /// The stored address of each record whose address or edges a plan has changed, by its
    /// confirmed address.
    pub(crate) rewritten: BTreeMap<Address, Address>,
}

impl ConfirmedRecords {
    pub(crate) fn of(stored: &Records) -> Self {
        let mut finished = stored.clone();
        moves::as_finished(&mut finished);

        let is_second_half = |record: &Record| {
            let mut former = record.extras.moved_from.iter();
            former.any(|it| finished.get(it).is_some_and(|old| is_copy(record, old)))
        };
        let kept = finished
            .values()
            .map(|it| &it.value)
            .filter(|it| !it.extras.is_planned_import && !is_second_half(it));
        let back = MoveBatch::confirmed(ways_back(kept.clone())).with_groups(kept.clone());

        let mut records = Vec::new();
        let mut rewritten = BTreeMap::new();
        for record in kept {
            let confirmed = back.apply(record);
            if confirmed.addr != record.addr || back.is_followed_by(record) {
                rewritten.insert(confirmed.addr.clone(), record.addr.clone());
            }
            records.push(confirmed);
        }
        Self { records, rewritten }
    }
}

/// Returns the moves that undo those of plans. A record stays if its old address is in use again.
fn ways_back<'a>(records: impl Iterator<Item = &'a Record>) -> Vec<(Address, Address)> {
    let mut by_home = BTreeMap::new();
    let mut staying = Vec::new();
    for record in records {
        match record
            .extras
            .moved_from
            .first()
            .or_else(|| unconverted(record))
        {
            Some(home) => staying.extend(by_home.insert(home, &record.addr)),
            None => staying.push(&record.addr),
        }
    }

    while let Some(taken) = staying.pop() {
        staying.extend(by_home.remove(taken));
    }
    by_home
        .into_iter()
        .map(|(home, stored)| (stored.clone(), home.clone()))
        .collect()
}

/// Returns the old address of a record that an apply has moved to another type, if it has stopped
/// before the provider converted the object.
fn unconverted(record: &Record) -> Option<&Address> {
    let fits =
        |it: &Address| InstanceName::parse(it, record.mode, &record.origin.type_name).is_some();
    let old = record.extras.move_history.as_ref()?.applied_from()?;
    (fits(old) && !fits(&record.addr)).then_some(old)
}
