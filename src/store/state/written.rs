//! Follows what one command writes to the records, through a [`State`] and its clones.

use super::{Records, State, Versioned};
use crate::Version;
use pravo_model::{Address, Record};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

#[derive(Default)]
pub(super) struct Written {
    count: AtomicU64,
    /// The records as this command knows them, while it keeps them.
    kept: Mutex<Option<Records>>,
}

impl Written {
    /// Notes that a record was written, or removed.
    pub(super) fn note(&self, address: &Address, record: Option<(&Record, &Version)>) {
        self.count.fetch_add(1, Ordering::Relaxed);

        let mut kept = self.kept();
        match (kept.as_mut(), record) {
            (Some(kept), Some((record, version))) => {
                let stored = Versioned {
                    value: record.clone(),
                    version: version.clone(),
                };
                kept.insert(address.clone(), Arc::new(stored));
            }
            (Some(kept), None) => drop(kept.remove(address)),
            (None, _) => {}
        }
    }

    fn kept(&self) -> MutexGuard<'_, Option<Records>> {
        self.kept.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    /// Returns the number of records that this command has written or removed.
    pub fn written_records(&self) -> u64 {
        self.written.count.load(Ordering::Relaxed)
    }

    /// Keeps records in memory, and lets them follow each write, in case an apply deletes the
    /// bucket of its own state. `None` ends that.
    pub fn keep_records(&self, records: Option<Records>) {
        *self.written.kept() = records;
    }

    /// Returns those records.
    pub fn kept_records(&self) -> Records {
        self.written.kept().clone().unwrap_or_default()
    }
}
