//! Controls what a plan may write to the state, and tracks the moves and imports that it makes only
//! in memory.

use pravo_model::record::MoveBatch;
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
}

impl UnwrittenChanges {
    pub(crate) fn new(mode: WritePolicy) -> Self {
        Self {
            mode: Cell::new(mode),
            ..Self::default()
        }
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

    pub(crate) fn writes_nothing(&self) -> bool {
        self.mode.get() == WritePolicy::Nothing
    }

    /// Notes a record that the plan has and the state has not.
    pub(crate) fn add(&self, address: &Address) {
        self.stored.borrow_mut().insert(address.clone(), None);
    }

    /// Returns the records as they would be after these moves.
    pub(crate) fn move_records(&self, moves: &MoveBatch, mut records: Records) -> Records {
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
