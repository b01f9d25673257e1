//! A run's view of the records: those that it loaded, plus its own writes.

use crate::estate::Estate;
use pravo_state::{Address, Record};
use pravo_store::{Kept, Records};
use std::collections::BTreeSet;
use std::sync::Arc;

/// Records by address and by node index. Cloning is cheap, and a clone does not see later changes.
#[derive(Clone)]
pub(crate) struct Known {
    estate: Arc<Estate>,
    declared: Arc<Vec<Option<Arc<Kept<Record>>>>>,
    undeclared: Arc<Records>,
    with_secrets: Arc<BTreeSet<usize>>,
}

impl Known {
    pub(crate) fn new(estate: &Arc<Estate>, records: Records) -> Self {
        // A separate loop lets the processor overlap the cache misses of the lookups.
        let places: Vec<_> = records.keys().map(|at| estate.place(at)).collect();
        let mut declared = vec![None; estate.nodes.len()];
        let (mut undeclared, mut with_secrets) = (Records::new(), BTreeSet::new());
        for (place, (address, kept)) in places.into_iter().zip(records) {
            let Some(place) = place else {
                undeclared.insert(address, kept);
                continue;
            };
            if !kept.extras.sensitive.is_empty() {
                with_secrets.insert(place);
            }
            declared[place] = Some(kept);
        }
        Self {
            estate: Arc::clone(estate),
            declared: Arc::new(declared),
            undeclared: Arc::new(undeclared),
            with_secrets: Arc::new(with_secrets),
        }
    }

    pub(crate) fn get(&self, address: &Address) -> Option<&Kept<Record>> {
        self.of(self.estate.place(address), address)
    }

    /// Returns the record at an address, given its node index if it is declared.
    pub(crate) fn of(&self, place: Option<usize>, address: &Address) -> Option<&Kept<Record>> {
        match place {
            Some(place) => self.at(place),
            None => self.undeclared.get(address).map(Arc::as_ref),
        }
    }

    /// Returns the record of a declared node.
    pub(crate) fn at(&self, place: usize) -> Option<&Kept<Record>> {
        self.declared[place].as_deref()
    }

    /// Returns a shared pointer to the record of the node with this index.
    pub(crate) fn shared(&self, place: usize) -> Option<Arc<Kept<Record>>> {
        self.declared[place].clone()
    }

    /// Returns the indexes of the declared nodes whose records have, or had, sensitive attributes.
    pub(crate) fn with_secrets(&self) -> impl Iterator<Item = usize> {
        self.with_secrets.iter().copied()
    }

    /// Inserts or replaces a record.
    pub(crate) fn put(&mut self, kept: Arc<Kept<Record>>) {
        match self.estate.place(&kept.addr) {
            Some(place) => {
                if !kept.extras.sensitive.is_empty() {
                    Arc::make_mut(&mut self.with_secrets).insert(place);
                }
                Arc::make_mut(&mut self.declared)[place] = Some(kept);
            }
            None => drop(Arc::make_mut(&mut self.undeclared).insert(kept.addr.clone(), kept)),
        }
    }

    /// Returns the records without a node, by address.
    pub(crate) fn undeclared(&self) -> impl Iterator<Item = &Kept<Record>> {
        self.undeclared.values().map(Arc::as_ref)
    }

    /// Returns all records with their node indexes: the declared ones in the order of the
    /// specification, then the others.
    pub(crate) fn placed(&self) -> impl Iterator<Item = (Option<usize>, &Kept<Record>)> {
        let declared =
            (0..self.declared.len()).filter_map(|place| Some((Some(place), self.at(place)?)));
        declared.chain(self.undeclared().map(|kept| (None, kept)))
    }

    /// Returns all records in a map of their own.
    pub(crate) fn all(&self) -> Records {
        let mut all = Records::clone(&self.undeclared);
        let declared = self.declared.iter().flatten();
        all.extend(declared.map(|kept| (kept.addr.clone(), Arc::clone(kept))));
        all
    }

    /// Returns all records, by address.
    pub(crate) fn sorted(&self) -> impl Iterator<Item = &Kept<Record>> {
        let mut all: Vec<_> = self.placed().map(|(_, kept)| kept).collect();
        all.sort_by_key(|kept| &kept.value.addr);
        all.into_iter()
    }
}
