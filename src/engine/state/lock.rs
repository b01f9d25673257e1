//! Lists the locks, and releases them by hand.

use super::{Caller, Listing, State, StateEditor};
use crate::context::{Context, StateEdit};
use crate::error::Error;
use pravo_model::{
    Action, Address, LeaseStatus, LockKind, ProcessStatus, Status, Time, TouchedNode, Transaction,
    TransactionId, TransactionKind,
};
use pravo_store::{Locker, UnlockOutcome, UnlockedNode, Versioned};

/// A lock or a reservation on one resource.
#[derive(Clone)]
pub struct Lock {
    lock: pravo_model::Lock,
    lease_status: LeaseStatus,
}

/// A lock that [`StateEditor::unlock`] has released.
#[non_exhaustive]
pub struct ReleasedLock {
    /// The resource.
    pub address: Address,
    /// The lock, or `None` if it was unreadable.
    pub lock: Option<Lock>,
}

/// The lock that jobs of this state hold on Terraform's state file.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct TfstateLock {
    /// The ID that Terraform shows.
    pub id: String,
    /// A description of each job.
    pub holders: Vec<String>,
}

impl Lock {
    pub(super) fn new(lock: pravo_model::Lock, lease_status: LeaseStatus) -> Self {
        Self { lock, lease_status }
    }

    /// Returns the address of the resource.
    pub fn address(&self) -> &Address {
        &self.lock.addr
    }

    /// Returns the command that took it.
    pub fn holder(&self) -> Caller<'_> {
        Caller::of(&self.lock.holder)
    }

    /// Returns the transaction that writes the resource under it.
    pub fn transaction(&self) -> Option<&TransactionId> {
        self.lock.txn.as_ref()
    }

    /// Returns the ID that `pravo force-unlock` takes: its transaction, or else its address.
    pub fn id(&self) -> String {
        self.lock.id()
    }

    /// Returns the time at which it was taken.
    pub fn since(&self) -> Time {
        self.lock.since
    }

    /// Returns the time at which a reservation ends.
    pub fn expires(&self) -> Option<Time> {
        self.lock.expires
    }

    /// Returns true if it outlives its command, until it expires.
    pub fn is_reservation(&self) -> bool {
        self.lock.kind == LockKind::Reservation
    }

    /// Returns true if its command is gone or it has expired, so that anybody may take it over.
    pub fn is_stale(&self) -> bool {
        self.lease_status == LeaseStatus::Stale
    }

    /// Returns true if it was renewed at a time in the future, so that it won't become stale.
    pub fn is_clock_ahead(&self) -> bool {
        self.lease_status == LeaseStatus::ClockAhead
    }

    /// Returns true if its content was lost in a power cut, so that its holder is not known.
    pub fn is_lost(&self) -> bool {
        self.lock.is_lost()
    }

    /// Returns its entry in `pravo state locks --json`.
    pub fn to_json(&self) -> serde_json::Value {
        serde_json::from_str(&self.lock.to_text()).expect("a lock is written as JSON")
    }
}

impl State {
    /// Reads the locks and reservations.
    ///
    /// # Errors
    /// Fails if they can't be listed.
    pub fn locks(&self) -> Result<Listing<Lock>, Error> {
        Ok(self.with_standing(self.context.wait(self.stored.list_locks())?))
    }

    /// Returns the lock on Terraform's state file, if jobs of this state hold it.
    ///
    /// # Errors
    /// Fails if their list can't be read.
    pub fn tfstate_lock(&self) -> Result<Option<TfstateLock>, Error> {
        let list = self.context.wait(self.stored.shared_lock())?;
        Ok(list.map(|it| TfstateLock {
            holders: it.holders(),
            id: it.id,
        }))
    }

    pub(super) fn with_standing(
        &self,
        locks: pravo_store::Listing<Versioned<pravo_model::Lock>>,
    ) -> Listing<Lock> {
        Listing::of(locks, |stored| {
            let lease_status = self.locker().lease_status(&stored);
            Lock::new(stored.value, lease_status)
        })
    }
}

impl StateEditor {
    /// Takes the jobs that hold Terraform's lock for dead, publishes their work, and releases it.
    ///
    /// # Errors
    /// Returns [`Error::Locked`] while an apply holds a resource.
    pub fn unlock_tfstate(&self) -> Result<(), Error> {
        let context = &Context::begin(&self.project);
        context.admit(StateEdit::Unlock)?;
        let locker = context.writing_locker()?;
        let Some(backend) = context.settings()?.backend.filter(|_| context.is_folder()) else {
            return Err(Error::failed("only a Terraform folder has such a lock"));
        };
        if let Some(lock) = context.storage.running_apply(&locker)? {
            let id = lock.txn.clone().unwrap_or_else(TransactionId::unknown);
            return Err(Error::locked(format!(
                "{}; wait for that apply, or first run {} if it was killed",
                lock.refusal(&context.spelling()),
                context.command(&format!("force-unlock {id}"))
            )));
        }

        context.wait(locker.give_up_all_entries())?;
        context.take_over_lock(&backend, locker.state())
    }

    /// Releases one lock, or without an address every stale one, and logs that.
    ///
    /// # Errors
    /// Returns [`Error::Locked`] if the lock is live, unless `force` is set.
    pub fn unlock(
        &self,
        address: Option<&Address>,
        force: bool,
    ) -> Result<Vec<ReleasedLock>, Error> {
        let context = &Context::begin(&self.project);
        context.admit(StateEdit::Unlock)?;
        let locker = context.writing_locker()?;
        let released = match address {
            Some(address) => vec![one(context, &locker, address, force)?],
            None => context.wait(locker.unlock_stale())?,
        };
        if released.is_empty() {
            return Ok(Vec::new());
        }
        let cut_off = released.iter().filter(|one| one.is_create_in_doubt);
        for lock in cut_off.filter_map(|one| one.lock.as_ref()) {
            let warning = lock.cut_off_create(&context.spelling());
            context.warn(&format!(
                "{warning}, and import or delete it: plans will not warn of it again"
            ));
        }
        record(context, &locker, &released)?;
        let of_applies = released
            .iter()
            .filter_map(|it| it.lock.as_ref())
            .filter(|it| it.txn.is_some());
        let mut holders = Vec::from_iter(of_applies.map(|it| &it.holder));
        holders.dedup();
        for holder in holders.into_iter().filter(|_| context.is_folder()) {
            context.wait(locker.give_up_entries_of(holder))?;
        }

        let described = released.into_iter().map(|it| ReleasedLock {
            address: it.addr,
            lock: it.lock.map(|lock| Lock::new(*lock, LeaseStatus::Live)),
        });
        Ok(described.collect())
    }
}

fn one(
    context: &Context,
    locker: &Locker,
    address: &Address,
    force: bool,
) -> Result<UnlockedNode, Error> {
    match context.wait(locker.unlock(address, force))? {
        UnlockOutcome::Released(released) => Ok(released),
        UnlockOutcome::Free => {
            let name = context.spelling().of(address);
            Err(Error::failed(format!("{name} is not locked")))
        }
        UnlockOutcome::Live(lock) => {
            let advice = match locker.process_status(&lock.holder) {
                ProcessStatus::Alive => {
                    "that command still runs: stop it, or release its lock with -force"
                }
                _ => {
                    "it is not known whether that command still runs: if it does not, release its \
                     lock with -force"
                }
            };
            Err(Error::locked(format!(
                "{}; {advice}",
                lock.refusal(&context.spelling())
            )))
        }
    }
}

fn record(context: &Context, locker: &Locker, released: &[UnlockedNode]) -> Result<(), Error> {
    let clock = context.clock();
    let id = TransactionId::make(clock.as_ref());
    let now = clock.now();
    let mut edit = Transaction::new(id, TransactionKind::Edit, locker.holder().clone(), now);
    edit.changes = released
        .iter()
        .map(|released| TouchedNode {
            unknown: released.is_create_in_doubt,
            ..TouchedNode::new(released.addr.clone(), Action::Unlock, 0, 0)
        })
        .collect();
    let summary = match released.len() {
        1 => "1 lock released".to_owned(),
        n => format!("{n} locks released"),
    };
    edit.finish(Status::Applied, summary, now);
    context.wait(locker.state().log(&edit))
}
