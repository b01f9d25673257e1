//! Opens the state of a command, in a directory or a bucket.

use super::Storage;
use crate::cancel::CancelToken;
use crate::error::Error;
use crate::invocation::Invocation;
use crate::platform;
use pravo_bucket::{Bucket, Logins, Options, Traffic};
use pravo_model::meta::Cloud;
use pravo_model::text::one_line;
use pravo_model::time::brief_span;
use pravo_model::{BucketLocation, Event, LeaseStatus, Lock, LockKind, StateLocation};
use pravo_store::META;
use pravo_store::{
    DirStore, IndexOptions, Locker, ObjectStore, RECORDS, RetryBudget, State, Waiter,
};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// The time that `init` waits to hear whether a bucket exists.
const PROBE_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(2);

/// The clock skew above which a bucket's clock is used instead of this machine's.
const CLOCK_TOLERANCE: Duration = Duration::from_secs(60);

type Used = Vec<(BucketLocation, Arc<Bucket>)>;

/// The buckets that an operation has opened, and its credentials for them.
#[derive(Clone, Default)]
pub(super) struct Buckets {
    used: Arc<Mutex<Used>>,
    /// The buckets for single files, which need no local copy.
    of_files: Arc<Mutex<Used>>,
    logins: Logins,
    retry_budget: RetryBudget,
}

/// A command that waits for its bucket.
struct WaitingCommand {
    invocation: Invocation,
    cancel: CancelToken,
}

impl Waiter for WaitingCommand {
    fn is_interrupted(&self) -> bool {
        self.cancel.is_cancelled()
    }

    fn tell(&self, message: String) {
        self.invocation.emit(&Event::Waiting { message });
    }
}

impl Storage {
    /// Returns the backend of a location, without any seal.
    pub(crate) fn objects(&self, location: &StateLocation) -> Result<Arc<dyn ObjectStore>, Error> {
        Ok(match location {
            StateLocation::Local(path) => {
                let (path, shown) = (self.root.join(path), location.to_string());
                let directory = match self.index() {
                    Some(index) => DirStore::with_index(path, shown, index),
                    None => DirStore::new(path, shown),
                };

                // The usual `.gitignore` for Terraform does not know pravo's directory.
                Arc::new(directory.expecting_git(self.is_folder()))
            }
            StateLocation::Bucket(bucket) => self.bucket(bucket)?,
        })
    }

    fn index(&self) -> Option<IndexOptions> {
        Some(IndexOptions {
            directory: self.platform.cache_dir()?.join("indexes"),
            build: platform::stamp()?,
            now: platform::own_time(),
        })
    }

    /// Returns the bucket at a location, the same one for the whole command.
    pub(crate) fn bucket(&self, location: &BucketLocation) -> Result<Arc<Bucket>, Error> {
        let mut used = self.used_buckets();
        if let Some((_, bucket)) = used.iter().find(|(known, _)| known == location) {
            return Ok(Arc::clone(bucket));
        }
        let bucket = self.new_bucket(
            location,
            self.platform.cache_dir().map(|dir| dir.join("buckets")),
        )?;
        used.push((location.clone(), Arc::clone(&bucket)));
        Ok(bucket)
    }

    /// Returns a bucket for single files, such as Terraform's, the same one for the whole command.
    pub(crate) fn file_bucket(&self, location: &BucketLocation) -> Result<Arc<Bucket>, Error> {
        let mut used = self
            .buckets
            .of_files
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        if let Some((_, bucket)) = used.iter().find(|(known, _)| known == location) {
            return Ok(Arc::clone(bucket));
        }

        // A second connection to the state's own prefix would log in once more.
        let own = self
            .used_buckets()
            .iter()
            .find(|(known, _)| known == location)
            .map(|it| Arc::clone(&it.1));
        let bucket = own.map_or_else(|| self.new_bucket(location, None), Ok)?;
        used.push((location.clone(), Arc::clone(&bucket)));
        Ok(bucket)
    }

    pub(crate) fn new_bucket(
        &self,
        location: &BucketLocation,
        cache: Option<PathBuf>,
    ) -> Result<Arc<Bucket>, Error> {
        self.new_bucket_without(location, cache, &[])
    }

    /// Opens a bucket as if some environment variables were not set.
    pub(crate) fn new_bucket_without(
        &self,
        location: &BucketLocation,
        cache: Option<PathBuf>,
        unset: &[&str],
    ) -> Result<Arc<Bucket>, Error> {
        let attempts = self
            .platform
            .variable("AWS_MAX_ATTEMPTS")
            .filter(|_| location.cloud == Cloud::Aws)
            .map(|text| text.parse::<std::num::NonZeroU32>())
            .transpose()
            .map_err(|_| Error::failed("AWS_MAX_ATTEMPTS: want a positive integer"))?;
        self.open_bucket(location, cache, unset, attempts.map(u32::from))
    }

    /// Returns true if the store answers at once that a bucket does not exist. Without credentials
    /// or a network, nothing is known.
    pub(crate) fn is_missing(&self, location: &BucketLocation) -> bool {
        let ask = || {
            let bucket = self.open_bucket(location, None, &[], Some(1))?;
            self.wait(async {
                let answer = tokio::time::timeout(PROBE_TIMEOUT, bucket.get(META)).await;
                Ok::<_, Error>(matches!(answer, Ok(Err(error)) if error.is_missing_bucket()))
            })
        };
        ask().unwrap_or(false)
    }

    fn open_bucket(
        &self,
        location: &BucketLocation,
        cache: Option<PathBuf>,
        unset: &[&str],
        attempts: Option<u32>,
    ) -> Result<Arc<Bucket>, Error> {
        let variables = self
            .platform
            .public_variables()
            .into_iter()
            .filter_map(|(name, value)| Some((name.into_string().ok()?, value.into_string().ok()?)))
            .filter(|(name, _)| !unset.contains(&name.as_str()));

        let options = Options {
            cache,
            attempts,
            retry_budget: self.retry_budget(),
            variables: variables.collect(),
            directory: self.root.clone(),
            logins: self.buckets.logins.clone(),
            has_proxy: ["HTTP_PROXY", "http_proxy", "ALL_PROXY", "all_proxy"]
                .into_iter()
                .any(|name| self.platform.variable(name).is_some()),
            clock: self.clock(),
        };
        let bucket = Bucket::new(location.clone(), options)
            .map_err(|error| format!("cannot open {location}: {error}"))?;
        Ok(Arc::new(bucket))
    }

    fn used_buckets(&self) -> MutexGuard<'_, Used> {
        self.buckets
            .used
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn retry_budget(&self) -> RetryBudget {
        self.buckets.retry_budget.clone()
    }

    /// Lets the requests to all buckets outlast an outage, for the rest of the operation.
    pub(crate) fn wait_out_outages(&self, cancel: &CancelToken) {
        self.buckets.retry_budget.begin(self.waiter(cancel));
    }

    /// Shows the user when a plan waits for a bucket, and lets an interrupt end that.
    pub(crate) fn watch_outages(&self, cancel: &CancelToken) {
        self.buckets.retry_budget.watch(self.waiter(cancel));
    }

    fn waiter(&self, cancel: &CancelToken) -> Arc<dyn Waiter> {
        Arc::new(WaitingCommand {
            invocation: self.invocation.clone(),
            cancel: cancel.clone(),
        })
    }

    /// Saves the local copies and the packs at the end of an operation, and emits the traffic.
    pub(crate) fn leave_buckets(&self) {
        self.buckets.retry_budget.end();
        for (location, bucket) in self.used_buckets().iter() {
            if let Err(error) = bucket.save_copy() {
                self.warn(&format!("could not cache {location} locally: {error}"));
            }
            if let Err(error) = bucket.finish() {
                self.warn(&format!(
                    "a copy of old records may be left in the bucket: {error}"
                ));
            }

            if let Some(rule) = bucket.take_expiring_rule() {
                self.warn(&format!(
                    "the lifecycle rule {:?} will delete the records in {location}, which are not \
                     written again while their resources stay the same; take that prefix out of \
                     the rule, or an apply will create those resources a second time",
                    one_line(&rule)
                ));
            }

            let Traffic {
                requests,
                sent,
                received,
            } = bucket.traffic();
            self.emit(&Event::BucketClosed {
                requests,
                sent,
                received,
            });
        }
    }

    /// Opens a state for reading, without creating it.
    pub(crate) fn open(&self, location: &StateLocation) -> Result<State, Error> {
        Ok(self.open_with_seal(location)?.0)
    }

    /// Opens a state for reading its objects as stored, without opening its seal.
    pub(crate) fn open_as_stored(&self, location: &StateLocation) -> Result<State, Error> {
        let state = self.wait(State::open_read(self.objects(location)?))?;
        self.follow_clock_of(location)?;
        Ok(state)
    }

    /// Like [`Storage::open_as_stored`], for a state that the command will open later. Opening one
    /// that does not exist yet takes a second request, and once is enough for that.
    pub(crate) fn peek(&self, location: &StateLocation) -> Result<Option<State>, Error> {
        let state = self.wait(State::open_existing(self.objects(location)?))?;
        self.follow_clock_of(location)?;
        Ok(state)
    }

    fn follow_clock_of(&self, location: &StateLocation) -> Result<(), Error> {
        if let StateLocation::Bucket(bucket) = location {
            self.follow_clock(self.bucket(bucket)?.as_ref());
        }
        Ok(())
    }

    fn follow_clock(&self, bucket: &Bucket) {
        let (own, Some(theirs)) = (self.now(), bucket.clock()) else {
            return;
        };
        let apart = own.since(theirs).max(theirs.since(own));
        if apart > CLOCK_TOLERANCE {
            let (apart, way) = (
                brief_span(apart),
                if own > theirs { "ahead of" } else { "behind" },
            );
            self.warn(&format!(
                "the clock of this machine is {apart} {way} that of {}; pravo uses the latter",
                bucket.location()
            ));
            self.machine.set_clock(theirs);
        }
    }

    /// Returns a locker for writing a state, and creates the state if needed.
    pub(crate) fn writer(&self, state: State) -> Result<Locker, Error> {
        if !state.is_sealed() {
            self.refuse_clear(state.location())?;
        }
        self.writer_for_protect(state)
    }

    /// Like [`Storage::writer`], also for a clear state in a checkout with a readers file.
    pub(crate) fn writer_for_protect(&self, state: State) -> Result<Locker, Error> {
        Ok(self.locker(self.wait(state.for_writing(&*self.machine))?))
    }

    /// Returns at least one lock of each apply that holds any, or has when it was killed.
    fn locks_of_applies(&self, state: &State) -> Result<impl Iterator<Item = Lock>, Error> {
        let listing = self.wait(self.locker(state.clone()).lock_listing())?;
        let locks = listing.read.found.into_iter().map(|it| it.value);
        Ok(locks.filter(|lock| lock.kind == LockKind::Lock && lock.txn.is_some()))
    }

    /// Returns a lock of an apply that is not known to be dead.
    pub(crate) fn running_apply(&self, locker: &Locker) -> Result<Option<Lock>, Error> {
        Ok(self
            .locks_of_applies(locker.state())?
            .find(|lock| locker.lease_status(lock) != LeaseStatus::Stale))
    }

    /// Fails if an apply holds a lock. `after_kill` is the command that helps if it is known to
    /// have been cut off.
    pub(crate) fn refuse_during_apply(&self, state: &State, after_kill: &str) -> Result<(), Error> {
        let locker = self.locker(state.clone());
        let is_stale = |lock: &Lock| locker.lease_status(lock) == LeaseStatus::Stale;
        if let Some(lock) = self.locks_of_applies(state)?.min_by_key(is_stale) {
            let command = if is_stale(&lock) {
                after_kill.to_owned()
            } else {
                format!("force-unlock {}", lock.id())
            };
            let advice = format!(
                "wait for that apply, or run {} if it was cut off",
                self.command(&command)
            );
            return Err(Error::locked_with_help(
                lock.refusal(&self.spelling()),
                advice,
            ));
        }
        Ok(())
    }

    pub(crate) fn has_records(&self, state: &State) -> Result<bool, Error> {
        Ok(!self.wait(state.keys(RECORDS, ".json"))?.is_empty())
    }

    /// Refuses a state that no command has written yet.
    pub(crate) fn existing(state: State) -> Result<State, Error> {
        match state.meta() {
            Some(_) => Ok(state),
            None => Err(Error::failed(format!(
                "there is no state at {}",
                state.location()
            ))),
        }
    }

    /// Returns the objects of a directory, without an index.
    pub(crate) fn directory(&self, path: &Path) -> Arc<DirStore> {
        let shown = StateLocation::Local(path.to_owned()).to_string();
        Arc::new(DirStore::new(self.root.join(path), shown))
    }
}
