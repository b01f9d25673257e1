//! Opens a state, and reads and writes its objects.
//!
//! The engine opens a [`State`] over an [`ObjectStore`], which is a directory or a bucket. The
//! modules below add records, outputs, policies and the log on top of the writes in this file.
//!
//! Every write is conditional: it creates an object that does not exist, or replaces or deletes the
//! version that was read. A write whose response was lost is read back before it counts as failed.
//! An object that can't be read is an error, and is never taken for a missing one.
//!
//! Read next: `state/records.rs`, and `objects.rs` for what a backend has to promise.

mod applied_plans;
mod damage;
mod history;
mod log_cursor;
mod meta;
mod newest;
mod outputs;
mod policies;
mod records;
#[cfg(test)]
mod tests;
mod transactions;
pub(crate) mod update;
mod verify;
mod written;

pub use damage::address_of;
pub use history::History;
pub use log_cursor::LogCursor;
pub use meta::read_meta;
pub use policies::POLICIES;
pub(crate) use policies::policy_key;
pub use records::Records;
pub(crate) use records::record_key;
pub use transactions::OpenTransaction;
pub use verify::{Problem, VerifyFinding, VerifyReport};

use crate::{Durability, Error, Object, ObjectStore, Version, WriteOutcome};
use meta::{find_meta, make_meta, read_stored_meta};
use pravo_model::{ClockAndRng, Meta};
use std::collections::HashMap;
use std::ops::Deref;
use std::sync::{Arc, Mutex};

/// The key of the state's metadata.
pub const META: &str = "meta.json";

/// The key of the outputs.
pub const OUTPUTS: &str = "outputs.json";

/// The key of the mark of the newest job.
pub const NEWEST: &str = "newest.json";

/// The directory of the records.
pub const RECORDS: &str = "resources/";

/// The directory of the stored plans.
pub const PLANS: &str = "plans/";

/// The directory of the saved plans that were applied.
pub const APPLIED: &str = "applied/";

/// The number of objects that are read before any of them is parsed.
const READ_BATCH: usize = 512;

/// The proof that a state has just been found with the seal that it was opened with.
pub struct SealUnchanged(());

/// An opened state. Cloning it is cheap.
#[derive(Clone)]
pub struct State {
    objects: Arc<dyn ObjectStore>,
    meta: Option<Arc<Meta>>,
    writable: bool,
    /// Set once this command has raised the format for records with groups.
    allows_groups: Arc<tokio::sync::OnceCell<()>>,
    written: Arc<written::Written>,
    /// The metadata as this command has last read or written it.
    last_meta: Arc<Mutex<Option<Object>>>,
    /// The locks that this command has read, by their keys.
    pub(crate) read_locks: Arc<Mutex<HashMap<String, Object>>>,
}

impl State {
    /// Opens a state for reading. A state that does not exist is empty, and is not created.
    ///
    /// # Errors
    /// Fails if the format is newer, the metadata is damaged or missing beside records, or the
    /// backend can't be read.
    pub async fn open_read(objects: Arc<dyn ObjectStore>) -> Result<Self, Error> {
        let stored = find_meta(objects.as_ref()).await?;
        Ok(Self::with_meta(objects, stored))
    }

    /// Opens a state that has metadata, with one request. Unlike [`State::open_read`], this does
    /// not notice the loss of the metadata.
    ///
    /// # Errors
    /// Fails if that can't be read, is damaged or has a newer format.
    pub async fn open_existing(objects: Arc<dyn ObjectStore>) -> Result<Option<Self>, Error> {
        let stored = read_stored_meta(objects.as_ref()).await?;
        Ok(stored.map(|it| Self::with_meta(objects, Some(it))))
    }

    fn with_meta(objects: Arc<dyn ObjectStore>, stored: Option<(Meta, Object)>) -> Self {
        let (meta, object) = stored.unzip();
        Self {
            objects,
            meta: meta.map(Arc::new),
            writable: false,
            allows_groups: Arc::default(),
            written: Arc::default(),
            last_meta: Arc::new(object.into()),
            read_locks: Arc::default(),
        }
    }

    /// Opens a state for writing, and creates it if needed.
    ///
    /// # Errors
    /// Fails like [`State::open_read`], or if the backend can't be written. A newer format is
    /// refused before anything is written.
    pub async fn open_write(
        objects: Arc<dyn ObjectStore>,
        clock: &dyn ClockAndRng,
    ) -> Result<Self, Error> {
        Self::open_read(objects).await?.for_writing(clock).await
    }

    /// Makes a state that was opened for reading writable, and creates it if needed.
    ///
    /// # Errors
    /// Fails if the backend can't be written.
    pub async fn for_writing(self, clock: &dyn ClockAndRng) -> Result<Self, Error> {
        self.objects.prepare().await?;
        let meta = match self.meta {
            Some(meta) => meta,
            None => Arc::new(make_meta(self.objects.as_ref(), clock).await?),
        };

        Ok(Self {
            meta: Some(meta),
            writable: true,
            ..self
        })
    }

    /// Makes an existing state writable, and leaves the backend as it is. Until
    /// [`State::for_writing`] is called too, the backend does not even update its caches.
    #[must_use]
    pub fn for_writing_later(self) -> Self {
        Self {
            writable: self.meta.is_some(),
            ..self
        }
    }

    /// Returns the same state, accessed through a layer over its backend.
    pub fn through(&self, objects: Arc<dyn ObjectStore>) -> Self {
        Self {
            objects,
            ..self.clone()
        }
    }

    /// Returns the metadata, or `None` if the state does not exist yet.
    pub fn meta(&self) -> Option<&Meta> {
        self.meta.as_deref()
    }

    /// Returns true if the state exists and is sealed.
    pub fn is_sealed(&self) -> bool {
        self.meta().is_some_and(|meta| meta.sealed)
    }

    /// Returns the lineage, which identifies the state for its whole life.
    pub fn lineage(&self) -> Option<&str> {
        self.meta().map(|meta| meta.lineage.as_str())
    }

    /// Returns the location of the state, for messages.
    pub fn location(&self) -> &str {
        self.objects.location()
    }

    /// Returns the backend.
    pub fn objects(&self) -> &Arc<dyn ObjectStore> {
        &self.objects
    }

    /// Returns the path of an object, for messages.
    pub(crate) fn shown(&self, key: &str) -> String {
        format!("{}/{key}", self.location())
    }

    /// Returns the keys in a directory that pravo may have written. It skips files of other
    /// programs, such as `.DS_Store`, `._web.json`, `web.json~` and `.web.json.swp`.
    ///
    /// # Errors
    /// Fails if the backend can't be read.
    pub async fn keys(&self, directory: &str, ending: &str) -> Result<Vec<String>, Error> {
        keys(self.objects.as_ref(), directory, ending).await
    }

    /// Reads the listed objects in order, skipping those that have been removed since.
    pub(crate) async fn listing<T>(
        &self,
        keys: &[String],
        read: impl Fn(&str, Object) -> Result<T, Error>,
    ) -> Listing<T> {
        let mut listing = Listing::default();
        for batch in keys.chunks(READ_BATCH) {
            let objects = match self.objects.get_many(batch).await {
                Ok(objects) => objects.into_iter().map(Ok).collect(),
                Err(_) => self.one_by_one(batch).await,
            };

            for (key, object) in batch.iter().zip(objects) {
                let parsed = match object {
                    Ok(Some(object)) => read(key, object),
                    // A lock can be released between the listing and the read.
                    Ok(None) => continue,
                    Err(error) => Err(error),
                };
                match parsed {
                    Ok(value) => listing.found.push(value),
                    Err(error) => listing.unreadable.push((key.clone(), error)),
                }
            }
        }
        listing
    }

    /// Reads each object by itself, to find out which ones made a batch fail.
    pub(crate) async fn one_by_one(&self, keys: &[String]) -> Vec<Result<Option<Object>, Error>> {
        let mut objects = Vec::with_capacity(keys.len());
        for key in keys {
            objects.push(self.objects.get(key).await);
        }
        objects
    }

    /// Refuses to write in the clear to a state that was sealed after this command opened it.
    /// A plan can wait at its prompt while a colleague runs `protect init`. Its apply has no key,
    /// and would put readable secrets beside the encrypted ones.
    ///
    /// # Errors
    /// Also fails if the metadata can't be read.
    pub async fn refuse_if_sealed_since(&self) -> Result<SealUnchanged, Error> {
        if self.is_sealed() {
            return Ok(SealUnchanged(()));
        }

        let current = read_meta(self.objects.as_ref()).await?;
        if current.is_some_and(|meta| meta.sealed) {
            return Err(self.unfit("was sealed in the meantime; run the command again"));
        }
        Ok(SealUnchanged(()))
    }

    /// Fails if the state was opened only for reading.
    pub(crate) fn check_writable(&self) -> Result<(), Error> {
        if self.writable {
            return Ok(());
        }
        Err(Error::ReadOnly {
            backend: self.location().to_owned(),
        })
    }

    /// Creates an object, unless it exists. If the response is lost, it reads the object back, and
    /// succeeds if that has the same bytes.
    pub(crate) async fn create(
        &self,
        key: &str,
        text: String,
        durability: Durability,
    ) -> Result<WriteOutcome, Error> {
        self.check_writable()?;

        let bytes = text.into_bytes();
        let answer = self.objects.create(key, bytes.clone(), durability).await;
        self.read_back(key, &bytes, answer).await
    }

    /// Replaces an object if it has this version. It handles a lost response like
    /// [`State::create`].
    pub(crate) async fn replace(
        &self,
        key: &str,
        text: String,
        version: &Version,
        durability: Durability,
    ) -> Result<WriteOutcome, Error> {
        self.check_writable()?;

        let bytes = text.into_bytes();
        let answer = self
            .objects
            .replace(key, bytes.clone(), version, durability)
            .await;
        self.read_back(key, &bytes, answer).await
    }

    /// Writes and syncs an object. With a version it replaces the object, and without one it
    /// creates it.
    pub(crate) async fn put(
        &self,
        key: &str,
        text: String,
        over: Option<&Version>,
    ) -> Result<WriteOutcome, Error> {
        match over {
            None => self.create(key, text, Durability::Synced).await,
            Some(version) => self.replace(key, text, version, Durability::Synced).await,
        }
    }

    /// Turns the error of a write into a success if the object has the bytes after all.
    ///
    /// A bucket can store a record and lose its response. Without the new version, this command
    /// would take its own write for that of another, and stop with a conflict.
    async fn read_back(
        &self,
        key: &str,
        bytes: &[u8],
        answer: Result<WriteOutcome, Error>,
    ) -> Result<WriteOutcome, Error> {
        if answer.is_ok() {
            return answer;
        }

        match self.objects.get(key).await {
            Ok(Some(stored)) if stored.bytes == bytes => Ok(WriteOutcome::Done(stored.version)),
            _ => answer,
        }
    }

    /// Deletes an object if it has this version. Returns true if it was deleted. A lost response
    /// counts as success if the object no longer exists.
    pub(crate) async fn delete(&self, key: &str, version: &Version) -> Result<bool, Error> {
        self.check_writable()?;

        match self.objects.delete(key, version).await {
            Ok(is_deleted) => Ok(is_deleted),
            Err(error) => match self.objects.get(key).await {
                Ok(None) => Ok(true),
                _ => Err(error),
            },
        }
    }

    /// Builds an error about the whole state. `problem` continues the sentence "state at LOCATION".
    pub fn unfit(&self, problem: impl Into<String>) -> Error {
        Error::Unfit {
            backend: self.location().to_owned(),
            problem: problem.into(),
        }
    }

    /// Builds an error about one object. `problem` continues a sentence that begins with its name.
    pub fn broken(&self, key: &str, problem: impl Into<String>) -> Error {
        Error::Broken {
            file: self.shown(key),
            problem: problem.into(),
        }
    }
}

/// A stored value, together with the version of the object that it was read from.
#[derive(Clone, Debug, PartialEq)]
pub struct Versioned<T> {
    /// The value.
    pub value: T,
    /// The version, which the next write uses as its condition.
    pub version: Version,
}

impl<T> Deref for Versioned<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.value
    }
}

/// The content of one directory of a state. An unreadable object does not prevent reading the
/// others.
#[derive(Debug)]
pub struct Listing<T> {
    /// The objects that could be read.
    pub found: Vec<T>,
    /// The keys and errors of the others.
    pub unreadable: Vec<(String, Error)>,
}

impl<T> Default for Listing<T> {
    fn default() -> Self {
        Self {
            found: Vec::new(),
            unreadable: Vec::new(),
        }
    }
}

impl<T> Listing<T> {
    /// Returns the objects if all of them could be read.
    ///
    /// # Errors
    /// Returns the error of the first one that could not.
    pub fn into_whole(self) -> Result<Vec<T>, Error> {
        match self.unreadable.into_iter().next() {
            Some((_, error)) => Err(error),
            None => Ok(self.found),
        }
    }

    pub(crate) fn append(&mut self, other: Self) {
        self.found.extend(other.found);
        self.unreadable.extend(other.unreadable);
    }
}

/// Does the work of [`State::keys`], for a state that is not open yet.
pub(crate) async fn keys(
    objects: &dyn ObjectStore,
    directory: &str,
    ending: &str,
) -> Result<Vec<String>, Error> {
    let mut keys = objects.list(directory).await?;
    keys.retain(|key| is_own(key, directory, ending));
    Ok(keys)
}

/// Returns true if pravo may have written a key in a directory.
pub(crate) fn is_own(key: &str, directory: &str, ending: &str) -> bool {
    key.ends_with(ending) && !key[directory.len()..].starts_with('.')
}
