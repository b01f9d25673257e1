//! The records as a run knows them: as they were loaded, and what the run wrote since.

use crate::estate::Estate;
use pravo_state::{Address, Record};
use pravo_store::{Kept, Records};
use std::collections::BTreeSet;
use std::sync::Arc;

/// Records by address, and by the place of their node. Cloning is cheap; a clone does not see
/// later changes.
#[derive(Clone)]
pub(crate) struct Known {
    estate: Arc<Estate>,
    declared: Arc<Vec<Option<Arc<Kept<Record>>>>>,
    undeclared: Arc<Records>,
    with_secrets: Arc<BTreeSet<usize>>,
}

impl Known {
    pub(crate) fn new(estate: &Arc<Estate>, records: Records) -> Self {
        // In a loop of their own, the searches wait for memory together and not one by one.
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

    /// The record of an address whose place is known, or known to be none.
    pub(crate) fn of(&self, place: Option<usize>, address: &Address) -> Option<&Kept<Record>> {
        match place {
            Some(place) => self.at(place),
            None => self.undeclared.get(address).map(Arc::as_ref),
        }
    }

    /// The record of a declared node.
    pub(crate) fn at(&self, place: usize) -> Option<&Kept<Record>> {
        self.declared[place].as_deref()
    }

    /// Returns a shared pointer to the record of the node at a place.
    pub(crate) fn shared(&self, place: usize) -> Option<Arc<Kept<Record>>> {
        self.declared[place].clone()
    }

    /// The places of the declared nodes whose records name sensitive attributes, or did.
    pub(crate) fn with_secrets(&self) -> impl Iterator<Item = usize> {
        self.with_secrets.iter().copied()
    }

    /// Takes a record as it is now.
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

    /// The records without a node, by address.
    pub(crate) fn undeclared(&self) -> impl Iterator<Item = &Kept<Record>> {
        self.undeclared.values().map(Arc::as_ref)
    }

    /// All records with the places of their nodes: in the order of the specification, then the
    /// undeclared ones.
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

    /// All records, by address.
    pub(crate) fn sorted(&self) -> impl Iterator<Item = &Kept<Record>> {
        let mut all: Vec<_> = self.placed().map(|(_, kept)| kept).collect();
        all.sort_by_key(|kept| &kept.value.addr);
        all.into_iter()
    }
}
