//! The backend that stores a state in a bucket of S3, Azure or Google. Start with [`Bucket`].
//!
//! From the bottom up: `s3` and `blobs` send one request, and `service` hides which of them does.
//! `requests` retries it, `writes` makes conditional writes with a known outcome, `probe` finds
//! which conditions a store supports, and `copy` and `pack` cache unchanged records.

mod blobs;
mod copy;
mod failure;
mod freed;
mod logins;
mod meter;
mod pack;
mod probe;
mod requests;
mod s3;
mod secrets;
mod service;
mod writes;

pub use logins::Logins;
pub use meter::Traffic;
pub use probe::Support;
pub use requests::{LockAnswer, LockPlace};
pub use service::Change;

use copy::{Entries, LocalCopy};
use freed::FreedLocks;
use futures_util::{StreamExt, TryStreamExt, stream};
use pack::Usage;
use pravo_model::{BucketLocation, ClockAndRng, Time};
use pravo_store::{
    Durability, Error, ListedObject, META, Object, ObjectStore, RetryBudget, StoreFuture, Version,
    WriteOutcome,
};
use requests::Requests;
use service::{Fetched, Tag};
use std::collections::HashMap;
use std::io;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::runtime::{Builder, Runtime};
use tokio::sync::OnceCell;
use tokio::task::JoinHandle;

/// The number of objects that are read concurrently.
const AT_ONCE: usize = 32;

/// The settings of the machine that uses a bucket.
pub struct Options {
    /// The directory for the local copy and the result of the probe.
    pub cache: Option<PathBuf>,
    /// The maximum number of attempts for a request outside of an apply.
    pub attempts: Option<u32>,
    /// Lets the requests of an apply outlast an outage.
    pub retry_budget: RetryBudget,
    /// True if the environment names a proxy for requests without TLS. That proxy may have TLS.
    pub has_proxy: bool,
    /// The environment, for Azure and Google. The SDK of AWS reads that of the process.
    pub variables: HashMap<String, String>,
    /// The directory from which the paths of credentials start.
    pub directory: PathBuf,
    /// The credentials that the buckets of one command share.
    pub logins: Logins,
    /// The clock and randomness.
    pub clock: Arc<dyn ClockAndRng>,
}

/// A prefix in a bucket.
pub struct Bucket {
    store: Arc<Store>,
    /// Connections end with the runtime that made them, and callers come with several runtimes.
    runtime: Option<Runtime>,
}

/// The part of a bucket that its tasks share.
struct Store {
    requests: Requests,
    options: Options,
    support: OnceCell<Support>,
    early_probe: Mutex<Option<JoinHandle<()>>>,
    checks_tags_in_bulk: OnceCell<bool>,
    copy: Mutex<LocalCopy>,
    /// The entries of the pack, once it is read.
    pack: OnceCell<Entries>,
    usage: Mutex<Usage>,
    freed: Mutex<FreedLocks>,
    /// True once a delete has counted as done only because the object was gone after a failure.
    has_assumed_delete: AtomicBool,
}

impl Bucket {
    /// Reads the configuration of the cloud. No request is sent yet.
    ///
    /// # Errors
    /// Fails if a setting is wrong, or no thread can be started.
    pub fn new(location: BucketLocation, options: Options) -> io::Result<Self> {
        let runtime = Builder::new_multi_thread()
            .worker_threads(2)
            .thread_name("bucket")
            .enable_all()
            .build()?;
        let requests = runtime
            .block_on(Requests::new(location, &options))
            .map_err(io::Error::other)?;
        let file = options
            .cache
            .as_ref()
            .map(|directory| directory.join(requests.cache_name(true)));
        let store = Store {
            requests,
            options,
            support: OnceCell::new(),
            copy: Mutex::new(LocalCopy::new(file)),
            early_probe: Mutex::default(),
            checks_tags_in_bulk: OnceCell::new(),
            pack: OnceCell::new(),
            usage: Mutex::default(),
            freed: Mutex::default(),
            has_assumed_delete: AtomicBool::new(false),
        };
        Ok(Self {
            store: Arc::new(store),
            runtime: Some(runtime),
        })
    }

    /// Returns the requests and bytes so far.
    pub fn traffic(&self) -> Traffic {
        self.store.requests.meter.traffic()
    }

    /// Returns the time on the store's clock at its last answer.
    pub fn clock(&self) -> Option<Time> {
        self.store.requests.meter.clock()
    }

    /// Returns the name of a lifecycle rule, once, if the store has said that it will delete a
    /// record that this command has written.
    pub fn take_expiring_rule(&self) -> Option<String> {
        self.store.requests.meter.take_expiring_rule()
    }

    /// Reads an object, unless it still has this version.
    ///
    /// # Errors
    /// Fails if the object can't be read.
    pub async fn get_if_changed(
        &self,
        key: &str,
        known: &Version,
    ) -> Result<Change<Object>, Error> {
        let (key, tag) = (key.to_owned(), Tag::new(known.as_str()));
        self.run(async move |store| {
            let Some(tag) = tag else {
                return store.get(key).await.map(Change::Changed);
            };
            Ok(match store.requests.get_if_changed(&key, &tag).await? {
                Change::Unchanged => Change::Unchanged,
                Change::Changed(found) => Change::Changed(found.and_then(Fetched::into_object)),
            })
        })
        .await
    }

    /// Saves the local copy of the records, if it changed.
    ///
    /// # Errors
    /// Fails if the cache directory can't be written.
    pub fn save_copy(&self) -> io::Result<()> {
        lock(&self.store.copy).save()
    }

    /// Ends a command: lets a probe remove its object, and brings the pack up to date.
    ///
    /// # Errors
    /// Fails if a pack with old values can't be deleted.
    pub fn finish(&self) -> Result<(), Error> {
        // This runs while an operation is dropped, which may be inside of another runtime.
        let (done, result) = std::sync::mpsc::channel();
        let store = Arc::clone(&self.store);
        if let Some(runtime) = &self.runtime {
            let probe = lock(&store.early_probe).take();
            runtime.spawn(async move {
                if let Some(probe) = probe {
                    probe.await.ok();
                }
                done.send(store.update_pack().await)
            });
        }
        result.recv().unwrap_or(Ok(()))
    }

    /// Starts the probe that the first write needs, so that it runs while the plan is made.
    pub fn expect_writes(&self) {
        let store = Arc::clone(&self.store);
        let mut running = lock(&self.store.early_probe);
        if let (None, Some(runtime)) = (&*running, &self.runtime) {
            // After a failure the first write probes again, and reports the error.
            *running = Some(runtime.spawn(async move { drop(store.support().await) }));
        }
    }

    /// Probes which conditions the store supports, ignoring any cached result.
    ///
    /// # Errors
    /// Fails if it ignores a condition on writes.
    pub async fn probe(&self) -> Result<Support, Error> {
        self.run(async |store| {
            store
                .support
                .get_or_try_init(|| store.probe())
                .await
                .copied()
        })
        .await
    }

    /// Returns true if a delete has lost its answer, and has counted as done because the object was
    /// gone. Another writer may have deleted it.
    pub fn has_assumed_delete(&self) -> bool {
        self.store.has_assumed_delete.load(Ordering::Relaxed)
    }

    /// Deletes all objects of a directory that nobody else uses.
    ///
    /// # Errors
    /// Fails if the store does not answer or refuses.
    pub async fn clear(&self, directory: &str) -> Result<(), Error> {
        let prefix = format!("{directory}/");
        self.run(async move |store| {
            for listed in store.requests.list(&prefix, None).await? {
                store.requests.delete(&listed.key, None).await?;
            }
            Ok(())
        })
        .await
    }

    /// Returns the names of the directories right below a prefix.
    ///
    /// # Errors
    /// Fails if the bucket can't be listed.
    pub async fn directories(&self, prefix: &str) -> Result<Vec<String>, Error> {
        let prefix = prefix.to_owned();
        self.run(async move |store| {
            Ok(store.requests.list_with_directories(&prefix, None).await?.1)
        })
        .await
    }

    /// Returns the keys of all objects, at any depth.
    ///
    /// # Errors
    /// Fails if the bucket can't be listed.
    pub async fn all_keys(&self) -> Result<Vec<String>, Error> {
        self.run(async move |store| {
            let mut keys = Vec::new();
            let mut open = vec![String::new()];
            while let Some(prefix) = open.pop() {
                let (objects, below) = store.requests.list_with_directories(&prefix, None).await?;
                keys.extend(objects.into_iter().map(|it| it.key));
                open.extend(below.iter().map(|name| format!("{prefix}{name}/")));
            }

            // Consoles mark a directory with an empty object.
            keys.retain(|key| !key.is_empty() && !key.ends_with('/'));
            Ok(keys)
        })
        .await
    }

    /// Lets KMS decrypt a data key, with the credentials of this location. Both keys are in base64.
    ///
    /// # Errors
    /// Fails if KMS does not answer or refuses.
    pub async fn decrypt(
        &self,
        key_id: &str,
        ciphertext: &str,
        context: serde_json::Value,
    ) -> Result<String, Error> {
        let call = s3::JsonCall::decrypt(key_id, ciphertext, context);
        self.run(async move |store| store.requests.decrypt(&call).await)
            .await
    }

    /// Learns from another prefix of the same bucket which conditions the store supports. A probe
    /// writes an object, which must not lie among the files of others.
    ///
    /// # Errors
    /// Fails if the store ignores a condition on writes.
    pub async fn probe_through(&self, other: &Self) -> Result<(), Error> {
        let support = other.run(async |store| store.support().await).await?;
        self.store.support.set(support).ok();
        Ok(())
    }

    /// Runs work on the runtime of the bucket.
    fn run<T, F>(&self, work: impl FnOnce(Arc<Store>) -> F) -> StoreFuture<'_, T>
    where
        T: Send + 'static,
        F: Future<Output = Result<T, Error>> + Send + 'static,
    {
        let work = Box::pin(work(Arc::clone(&self.store)));
        Box::pin(async move {
            let runtime = self
                .runtime
                .as_ref()
                .expect("only a drop takes the runtime");
            let done = runtime.spawn(work).await;
            done.map_err(|stopped| self.store.requests.failed("use", "", stopped.to_string()))?
        })
    }

    fn write(&self, key: &str, bytes: Vec<u8>, over: Option<Tag>) -> StoreFuture<'_, WriteOutcome> {
        let key = key.to_owned();
        self.run(async move |store| {
            let written = store.write(&key, &bytes, over).await?;
            if let WriteOutcome::Done(version) = written.clone() {
                store.note_object(&key, &Object { bytes, version });
            }
            Ok(written)
        })
    }

    fn keys(&self, prefix: String, after: Option<String>) -> StoreFuture<'_, Vec<String>> {
        self.run(async move |store| {
            let listing = store.list(&prefix, after.as_deref()).await?;
            Ok(listing.into_iter().map(|listed| listed.key).collect())
        })
    }
}

impl Drop for Bucket {
    fn drop(&mut self) {
        // A plain drop waits for the threads, which is not allowed inside of another runtime.
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}

impl ObjectStore for Bucket {
    fn location(&self) -> &str {
        &self.store.requests.backend
    }

    fn prepare(&self) -> StoreFuture<'_, ()> {
        self.run(async |store| {
            lock(&store.usage).may_write = true;
            if let Err(error) = store.give_head_a_nonce().await {
                tracing::warn!(%error, "no local copy of the records is kept");
            }
            Ok(())
        })
    }

    fn get<'a>(&'a self, key: &'a str) -> StoreFuture<'a, Option<Object>> {
        let key = key.to_owned();
        self.run(async move |store| store.get(key).await)
    }

    fn create<'a>(
        &'a self,
        key: &'a str,
        bytes: Vec<u8>,
        _: Durability,
    ) -> StoreFuture<'a, WriteOutcome> {
        self.write(key, bytes, None)
    }

    fn replace<'a>(
        &'a self,
        key: &'a str,
        bytes: Vec<u8>,
        version: &'a Version,
        _: Durability,
    ) -> StoreFuture<'a, WriteOutcome> {
        match Tag::new(version.as_str()) {
            Some(tag) => self.write(key, bytes, Some(tag)),
            None => Box::pin(async { Ok(WriteOutcome::Refused) }),
        }
    }

    fn delete<'a>(&'a self, key: &'a str, version: &'a Version) -> StoreFuture<'a, bool> {
        let (key, tag) = (key.to_owned(), Tag::new(version.as_str()));
        self.run(async move |store| {
            let Some(tag) = tag else { return Ok(false) };
            let is_deleted = store.delete(&key, tag).await?;
            if is_deleted {
                store.note_deleted(&key);
            }
            Ok(is_deleted)
        })
    }

    fn delete_in_bulk<'a>(
        &'a self,
        objects: &'a [(String, Version)],
    ) -> StoreFuture<'a, Vec<bool>> {
        let objects = objects.to_owned();
        self.run(async move |store| store.delete_in_bulk(objects).await)
    }

    fn list<'a>(&'a self, prefix: &'a str) -> StoreFuture<'a, Vec<String>> {
        self.keys(prefix.to_owned(), None)
    }

    fn list_after<'a>(&'a self, prefix: &'a str, start: &'a str) -> StoreFuture<'a, Vec<String>> {
        self.keys(
            prefix.to_owned(),
            (start != prefix).then(|| start.to_owned()),
        )
    }

    fn list_versions<'a>(&'a self, directory: &'a str) -> StoreFuture<'a, Vec<ListedObject>> {
        let directory = directory.to_owned();
        self.run(async move |store| store.list_versions(directory).await)
    }

    fn get_many<'a>(&'a self, keys: &'a [String]) -> StoreFuture<'a, Vec<Option<Object>>> {
        let keys = keys.to_owned();
        self.run(async move |store| store.get_many(keys).await)
    }

    fn get_listed<'a>(
        &'a self,
        listed: &'a [ListedObject],
    ) -> StoreFuture<'a, Vec<Option<Object>>> {
        let listed = listed.to_owned();
        self.run(async move |store| store.get_listed(listed).await)
    }
}

impl Store {
    async fn get(&self, key: String) -> Result<Option<Object>, Error> {
        let Some(found) = self.requests.get(&key).await? else {
            return Ok(None);
        };
        if key == META && !found.is_free() {
            let nonce = self.requests.nonce(META, &found).await?;
            lock(&self.copy).set_head(&found, nonce.as_deref());
        }
        Ok(found.into_object())
    }

    async fn get_many(&self, keys: Vec<String>) -> Result<Vec<Option<Object>>, Error> {
        stream::iter(keys)
            .map(|key| self.get(key))
            .buffered(AT_ONCE)
            .try_collect()
            .await
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
