//! Controls what a plan may write to the state, and tracks what it changes only in memory.
//!
//! A plan in CUE writes its refreshes, moves and imports, as far as the [`WritePolicy`] allows. A
//! plan of a Terraform folder *carries* them to its apply instead. Both carry a refresh that holds
//! only for their own checkout.

use pravo_model::record::{CarriedRefresh, CarriedWrites, MoveBatch};
use pravo_model::{Address, Record};
use pravo_store::{LockError, LockOptions, Locker, Records, ReleaseMode, Versioned};
use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::sync::Arc;

/// Selects which changes a plan may write to the state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum WritePolicy {
    /// Refreshes, moves and imports.
    #[default]
    All,
    /// The same, or nothing if the state refuses to be written.
    AllIfAllowed,
    /// Only refreshes.
    Reads,
    /// Nothing.
    Nothing,
}

/// The differences between the records of a plan and those of the state.
#[derive(Default)]
pub(crate) struct UnwrittenChanges {
    mode: Cell<WritePolicy>,
    /// The reason why the state can't be written.
    refusal: RefCell<Option<String>>,
    /// By its address in the plan: each record that is stored otherwise, or not at all.
    stored: RefCell<HashMap<Address, Option<Record>>>,
    /// True if the plan leaves all its writes to the apply.
    carries_writes: bool,
    /// The writes for the apply.
    carried: RefCell<CarriedWrites>,
}

impl UnwrittenChanges {
    pub(crate) fn new(mode: WritePolicy, carries_writes: bool) -> Self {
        Self {
            mode: Cell::new(mode),
            carries_writes,
            ..Self::default()
        }
    }

    /// Returns true if the plan leaves its writes to the apply.
    pub(crate) fn carries(&self) -> bool {
        self.carries_writes
    }

    fn carry(&self, add: impl FnOnce(&mut CarriedWrites)) {
        if self.carries_writes {
            add(&mut self.carried.borrow_mut());
        }
    }

    /// Returns the writes for the apply, and starts afresh for the next plan.
    pub(crate) fn take_carried(&self) -> CarriedWrites {
        if self.carries_writes {
            self.stored.take();
        }
        self.carried.take()
    }

    /// Notes that a refresh has turned the record `old` into `new`.
    pub(crate) fn add_refresh(&self, old: &Record, new: Record) {
        let mut carried = self.carried.borrow_mut();
        if let Some(imported) = carried.imports.get_mut(&new.addr) {
            *imported = new;
            return;
        }

        let earlier = carried.refreshes.get(&new.addr);
        let refresh = CarriedRefresh {
            replaces: earlier.map_or(old.refreshed_at, |it| it.replaces),
            record: new,
        };
        carried.refreshes.insert(old.addr.clone(), refresh);
    }

    /// Notes the record of an object that the plan has imported.
    pub(crate) fn add_import(&self, record: &Record) {
        self.add(&record.addr);
        self.carry(|carried| {
            carried.imports.insert(record.addr.clone(), record.clone());
        });
    }

    /// Notes that the plan has dropped the record of an unconfirmed import.
    pub(crate) fn undo_import(&self, address: &Address) {
        let stored = self.stored_address(address);
        self.add(address);
        self.carry(|carried| {
            if carried.imports.remove(address).is_none() {
                carried.undone_imports.insert(stored);
            }
        });
    }

    /// Returns true if the plan itself may remove the lock that a stopped apply has left.
    pub(crate) fn may_clear_lock(&self, address: &Address) -> bool {
        self.carry(|carried| {
            carried.left_locks.insert(address.clone());
        });
        !self.carries() && !self.writes_nothing()
    }

    /// Returns the address that a record of the plan has in the state.
    fn stored_address(&self, address: &Address) -> Address {
        let stored = self.stored.borrow();
        let record = stored.get(address).and_then(Option::as_ref);
        record.map_or(address, |it| &it.addr).clone()
    }

    /// Returns the address in the plan of each record that has another one in the state. The locks
    /// of stopped applies are still at the latter.
    pub(crate) fn new_addresses(&self) -> HashMap<Address, Address> {
        let stored = self.stored.borrow();
        let pairs = stored
            .iter()
            .filter_map(|(new, old)| Some((old.as_ref()?.addr.clone(), new.clone())));
        pairs.filter(|(old, new)| old != new).collect()
    }

    /// Keeps the moves and imports of the next plan in memory. Returns the mode for
    /// [`Self::end_trial`].
    pub(crate) fn begin_trial(&self) -> WritePolicy {
        match self.mode.get() {
            WritePolicy::All | WritePolicy::AllIfAllowed => self.mode.replace(WritePolicy::Reads),
            other => other,
        }
    }

    /// Goes back to a mode. Returns true if the plan has to be made again to write what it moved or
    /// imported.
    pub(crate) fn end_trial(&self, mode: WritePolicy) -> bool {
        self.mode.replace(mode) != mode && !self.stored.take().is_empty()
    }

    /// Spares the rest of the plan the writes that the state is going to refuse.
    pub(crate) fn stop_writing(&self) {
        self.mode.set(WritePolicy::Nothing);
    }

    fn writes_nothing(&self) -> bool {
        self.mode.get() == WritePolicy::Nothing
    }

    /// Notes a record that the plan has and the state has not.
    pub(crate) fn add(&self, address: &Address) {
        self.stored.borrow_mut().insert(address.clone(), None);
    }

    /// Returns the records as they would be after these moves.
    pub(crate) fn move_records(&self, moves: &MoveBatch, mut records: Records) -> Records {
        for (from, to) in moves.iter() {
            self.carry(|carried| carry_move(carried, &records[from], to));
        }

        let readers = records
            .values()
            .filter(|versioned| moves.is_followed_by(versioned));
        let addresses = moves.iter().map(|(from, _)| from);
        let addresses = Vec::from_iter(
            addresses
                .chain(readers.map(|versioned| &versioned.addr))
                .cloned(),
        );
        let mut stored = self.stored.borrow_mut();
        for address in addresses {
            let Some(versioned) = records.remove(&address) else {
                continue;
            };
            let (value, version) = (moves.apply(&versioned), versioned.version.clone());
            let as_stored = stored.remove(&address);
            let as_stored = as_stored.unwrap_or_else(|| Some(versioned.value.clone()));
            stored.insert(value.addr.clone(), as_stored);
            records.insert(value.addr.clone(), Arc::new(Versioned { value, version }));
        }
        records
    }

    /// Returns a record of the plan as the state has to hold it: without the moves that were not
    /// written. Returns `None` if it is not to be written.
    pub(crate) fn for_state(&self, record: &Record) -> Option<Record> {
        if self.writes_nothing() {
            return None;
        }
        let mut next = record.clone();
        if let Some(stored) = self.stored.borrow().get(&record.addr) {
            let stored = stored.as_ref()?;
            (next.addr, next.name) = (stored.addr.clone(), stored.name.clone());
            next.dependencies = stored.dependencies.clone();
            next.extras.also_uses = stored.extras.also_uses.clone();
            next.extras.deposed = stored.extras.deposed.clone();
            next.extras.triggers = stored.extras.triggers.clone();
            next.extras.moved_from = stored.extras.moved_from.clone();
        }
        Some(next)
    }

    /// Returns the warnings for a plan whose changes to the state were not written.
    pub(crate) fn warnings(&self, is_saved: bool) -> Vec<String> {
        let refused = self.refusal.take().map(|refusal| {
            format!("the state cannot be written, so this plan is read-only: {refusal}")
        });
        let differs = self.writes_nothing() && !self.stored.borrow().is_empty();
        let stale = (is_saved && differs).then(|| {
            "this plan is read-only and did not record what it moved, imported or found changed, \
             so an apply will find it stale"
                .to_owned()
        });
        refused.into_iter().chain(stale).collect()
    }

    /// Returns true if a move or an import is to be written. To find out whether the state allows
    /// that, it takes the lock of a node for an instant.
    pub(crate) async fn may_write(&self, locker: &Locker, address: &Address) -> bool {
        if self.carries() {
            return false;
        }

        let mode = &self.mode;
        if mode.get() == WritePolicy::AllIfAllowed {
            let tried = match locker.acquire(address, &LockOptions::default()).await {
                Ok(held) => locker.release(held, ReleaseMode::Nothing).await,
                Err(LockError::State(error)) => Err(error),
                Err(LockError::Held { .. } | LockError::Left { .. }) => Ok(()),
            };
            mode.set(
                tried
                    .as_ref()
                    .map_or(WritePolicy::Nothing, |()| WritePolicy::All),
            );
            self.refusal
                .replace(tried.err().map(|error| error.to_string()));
        }
        mode.get() == WritePolicy::All
    }
}

fn carry_move(carried: &mut CarriedWrites, record: &Record, to: &Address) {
    let from = &record.addr;
    if let Some(refresh) = carried.refreshes.remove(from) {
        carried.refreshes.insert(to.clone(), refresh);
    }

    // A later round of the plan may move a record again, or back to where it is stored.
    let source = carried.moves.remove(from).unwrap_or_else(|| from.clone());
    if source == *to {
        return;
    }
    if record.extras.moved_from.first() == Some(to) {
        carried.undone_moves.insert(source);
    } else {
        carried.moves.insert(to.clone(), source);
    }
}
