//! The records as a run knows them: as they were loaded, and what the run wrote since.

use pravo_state::{Address, Record};
use pravo_store::{Kept, Records};
use std::sync::Arc;

/// Records by address. Cloning is cheap; a clone does not see later changes.
#[derive(Clone, Default)]
pub(crate) struct Known {
    loaded: Arc<Records>,
    newer: Arc<Records>,
}

impl Known {
    pub(crate) fn new(records: Records) -> Self {
        Self {
            loaded: Arc::new(records),
            newer: Arc::default(),
        }
    }

    pub(crate) fn get(&self, address: &Address) -> Option<&Kept<Record>> {
        let kept = self.newer.get(address).or_else(|| self.loaded.get(address));
        kept.map(Arc::as_ref)
    }

    /// Takes a record as it is now.
    pub(crate) fn put(&mut self, kept: Kept<Record>) {
        let records = match self.loaded.contains_key(&kept.addr) {
            true => &mut self.newer,
            false => &mut self.loaded,
        };
        Arc::make_mut(records).insert(kept.addr.clone(), Arc::new(kept));
    }

    /// All records, by address.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &Kept<Record>> {
        self.all_shared().map(Arc::as_ref)
    }

    /// As [`Known::iter`], for those who keep them.
    pub(crate) fn all_shared(&self) -> impl Iterator<Item = &Arc<Kept<Record>>> {
        self.loaded
            .iter()
            .map(|(address, kept)| self.newer.get(address).unwrap_or(kept))
    }

    pub(crate) fn len(&self) -> usize {
        self.loaded.len()
    }
}
