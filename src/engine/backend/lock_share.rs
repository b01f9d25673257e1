//! Holds Terraform's lock for a root that publishes, from before its first change until the file is
//! written. Decision 18 says how jobs share the lock, and what a kill leaves.
//!
//! `kind/folder/link.rs` takes a share, keeps it and ends it.

use super::local_file;
use super::lock::BackendLock;
use crate::cancel::CancelToken;
use crate::error::Error;
use crate::parallel;
use crate::retry;
use crate::storage::Storage;
use pravo_actors::codes;
use pravo_model::holder::random_id;
use pravo_model::terraform::LockInfo;
use pravo_model::text::one_line;
use pravo_model::{Diagnostic, Event};
use pravo_spec::terraform::Tfstate;
use pravo_store::{Admission, JoinOutcome, ListEntry, Locker, State, StoppedJobs};
use std::time::{Duration, Instant};

/// The time to wait for another job of the same state, whatever `-lock-timeout` says.
const TURN_TIMEOUT: Duration = Duration::from_secs(60);

const PAUSE: Duration = Duration::from_millis(200);

/// The share of one job in Terraform's lock.
pub(crate) struct TfstateLockShare {
    place: Tfstate,
    locks: Vec<BackendLock>,
    /// True if jobs can't share the lock, or could not write the file while they do.
    takes_turns: bool,
    /// True if the last renewal found another holder.
    is_lost: bool,
    locker: Locker,
    entry: ListEntry,
    /// The jobs that had stopped at the last renewal.
    pub(crate) stopped: StoppedJobs,
    /// True if the last renewal has shown that Terraform was kept out since the one before.
    pub(crate) is_unbroken: bool,
    /// True if no other job was in the list when this one last entered it.
    pub(crate) is_first: bool,
    /// The description of the lock. Its ID is empty until the job is in the list.
    pub(crate) own: LockInfo,
    cancel: CancelToken,
}

/// Returns true if jobs can't share the lock of a file.
pub(crate) fn takes_turns(place: &Tfstate) -> bool {
    place.server.is_some()
}

impl TfstateLockShare {
    /// Takes the lock, or joins the jobs that have it.
    pub(crate) fn begin(
        storage: &Storage,
        place: &Tfstate,
        state: State,
        cancel: &CancelToken,
    ) -> Result<Self, Error> {
        let takes_turns = takes_turns(place)
            || place.is_local() && local_file::has_mandatory_locks(storage, place);

        // A job that runs keeps the records ahead of the file.
        let sync = state.meta().and_then(|it| it.terraform.as_ref());
        let expects_no_list = !takes_turns && sync.is_some_and(|it| !it.is_ahead());

        let mut share = Self {
            place: place.clone(),
            takes_turns,
            is_lost: false,
            locks: BackendLock::all_of(place),
            locker: storage.writer(state)?,
            entry: ListEntry::new(random_id(&*storage.clock()), expects_no_list),
            is_first: false,
            stopped: StoppedJobs::default(),
            is_unbroken: false,
            own: LockInfo::default(),
            cancel: cancel.clone(),
        };
        if !share.locks.iter().any(BackendLock::is_used) {
            storage.warn_once(format!(
                "{place} has no lock, so nothing keeps Terraform from applying beside pravo; set \
                 use_lockfile in the backend"
            ));
        }

        storage.emit(&Event::TfstateLockWanted);
        match share.renew(storage) {
            Ok(()) => Ok(share),
            Err(error) => Err(share.back_out(storage, error)),
        }
    }

    /// Makes sure that the job has the lock. Others may have assumed that a slow job had stopped.
    pub(crate) fn renew(&mut self, storage: &Storage) -> Result<(), Error> {
        // Shared locks are usually as they were, which a read beside that of the list shows.
        let may_have_locks = !self.own.id.is_empty() && !self.takes_turns;
        let (locks, own) = (std::mem::take(&mut self.locks), self.own.clone());
        let are_held = || may_have_locks && locks.iter().all(|it| it.is_held_by(storage, &own));
        let (are_held, admission) = parallel::join(are_held, || self.enter(storage));
        self.locks = locks;

        let admission = admission?;
        self.stopped = admission.stopped;
        self.is_first = admission.is_first;
        if admission.id != self.own.id {
            self.own = LockInfo::new(&admission.id, self.locker.holder(), storage.now());
        } else if admission.is_renewal && are_held {
            self.is_unbroken = self.locks.iter().any(BackendLock::is_used);
            self.is_lost = false;
            return Ok(());
        }

        let taken = self
            .locks
            .iter_mut()
            .try_for_each(|it| it.take(storage, &self.own, admission.is_first));
        self.is_unbroken = admission.is_renewal && self.locks.iter().any(BackendLock::was_held);
        self.is_lost = matches!(taken, Err(Error::Locked(_)));
        taken
    }

    /// Enters the list of jobs.
    fn enter(&mut self, storage: &Storage) -> Result<Admission, Error> {
        let place = &self.place;
        let started = Instant::now();
        let mut has_reported = false;
        loop {
            let other =
                match storage.wait(self.locker.enter_list(&mut self.entry, self.takes_turns))? {
                    JoinOutcome::Admitted(admission) => return Ok(admission),
                    JoinOutcome::Closed => None,
                    JoinOutcome::Occupied(other) => Some(one_line(&other)),
                };

            if started.elapsed() > TURN_TIMEOUT {
                let holder = other.as_deref().unwrap_or("another job");
                return Err(Error::locked_with_help(
                    format!("{holder} holds the lock of {place}"),
                    "wait for it with -lock-timeout",
                ));
            }
            if !has_reported && let Some(other) = other {
                let message = format!("Waiting for {other}, who holds the lock of {place}.");
                storage.emit(&Event::Waiting { message });
                has_reported = true;
            }
            retry::sleep(PAUSE, &self.cancel)?;
        }
    }

    /// Undoes a failed attempt to take the lock, and returns its error.
    fn back_out(mut self, storage: &Storage, error: Error) -> Error {
        // The lock of a stopped job has to stay, so those jobs are left in the list.
        let left = self.leave(storage, &StoppedJobs::default());
        if left.is_err() {
            storage.wait(self.locker.give_up_entry(&self.entry)).ok();
        }
        storage.emit(&Event::TfstateLockLeft);
        if self.own.id.is_empty() || matches!(error, Error::Locked(_)) && left.is_ok() {
            return error;
        }

        let summary = format!(
            "cannot take Terraform's lock on {}, which a root that publishes has to hold",
            self.place
        );
        let mut failure = Diagnostic::error(summary).with_causes(error.diagnostics());
        if left.is_err() || self.place.server.is_some() {
            failure = failure.with_help(format!(
                "if the lock was taken all the same, {}",
                self.way_out()
            ));
        }
        Error::of_access(failure, error.has_code(codes::ACCESS_DENIED))
    }

    /// Ends the share, once the file has the work of this job and of the `published` ones. The last
    /// job releases the lock.
    pub(crate) fn end(mut self, storage: &Storage, published: &StoppedJobs) -> Result<(), Error> {
        let cause = match self.leave(storage, published) {
            Ok(is_last) => {
                if !is_last {
                    self.tell_that_lock_stays(storage);
                }
                storage.emit(&Event::TfstateLockLeft);
                return Ok(());
            }
            Err(cause) => cause,
        };

        let error = Diagnostic::error(format!(
            "{} is up to date, but its lock may not be released",
            self.place
        ));
        let help = self.give_up(storage);
        Err(Error::Failed(vec![
            error.with_causes(cause.diagnostics()).with_help(help),
        ]))
    }

    /// A job on another machine may have ended without a trace, as when its keys expire. On a disk
    /// its lock has ended with it.
    fn tell_that_lock_stays(&self, storage: &Storage) {
        if self.place.is_local() || !self.locks.iter().any(BackendLock::is_used) {
            return;
        }

        let id = &self.own.id;
        let message = format!(
            "Terraform's lock {id} stays, because another job has not ended. If none is running, \
             release it with {}.",
            storage.command(&format!("force-unlock {id}"))
        );
        storage.emit(&Event::Waiting { message });
    }

    /// Leaves the lock to the next apply. Returns a sentence that says so.
    pub(crate) fn give_up(self, storage: &Storage) -> String {
        // Without this mark, others find out later that the process has ended.
        storage.wait(self.locker.give_up_entry(&self.entry)).ok();
        storage.emit(&Event::TfstateLockLeft);

        let next = format!(
            "the next {} brings {} up to date",
            storage.command("apply"),
            self.place
        );
        if self.is_lost {
            return format!("somebody has broken pravo's lock; {next}, or reports a conflict");
        }
        if self.place.is_local() || !self.locks.iter().any(BackendLock::is_used) {
            return format!("{next}; do not run Terraform before that");
        }
        format!(
            "the lock {} stays until {next}; to break it, {}",
            self.own.id,
            self.way_out()
        )
    }

    /// Returns true if this was the last job, which has released the lock.
    fn leave(&mut self, storage: &Storage, published: &StoppedJobs) -> Result<bool, Error> {
        if !storage.wait(self.locker.leave_list(&mut self.entry, published))? {
            return Ok(false);
        }

        for lock in self.locks.iter_mut().rev() {
            lock.release(storage, &self.own)?;
        }
        storage.wait(self.locker.delete_list(&mut self.entry))?;
        Ok(true)
    }

    fn way_out(&self) -> String {
        let used = self.locks.iter().filter(|it| it.is_used());
        Vec::from_iter(used.map(|it| it.way_out(&self.own.id))).join(" and ")
    }
}
