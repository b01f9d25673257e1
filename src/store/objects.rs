//! The interface that the directory and bucket backends implement.

use crate::{Error, Records, Seal};
use pravo_model::Name;
use std::fmt;
use std::pin::Pin;

/// The future that a backend operation returns.
pub type StoreFuture<'a, T> = Pin<Box<dyn Future<Output = Result<T, Error>> + Send + 'a>>;

/// Identifies the content of an object: an ETag, or a digest of the bytes.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Version(Name);

impl Version {
    /// Wraps the version string of a backend.
    pub fn new(text: &str) -> Self {
        Self(text.into())
    }

    /// Returns the text.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// The content and version of an object.
#[derive(Clone, PartialEq, Eq)]
pub struct Object {
    /// The bytes.
    pub bytes: Vec<u8>,
    /// Their version.
    pub version: Version,
}

impl fmt::Debug for Object {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Object({} bytes, {})", self.bytes.len(), self.version)
    }
}

/// An entry of a listing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListedObject {
    /// The key.
    pub key: String,
    /// The version, if the backend lists versions.
    pub version: Option<Version>,
}

impl ListedObject {
    /// Returns the keys of a listing.
    pub fn keys(listing: &[Self]) -> Vec<String> {
        listing.iter().map(|listed| listed.key.clone()).collect()
    }
}

/// The records that a backend's index could provide.
pub struct IndexedRecords {
    /// The valid records.
    pub records: Records,
    /// The keys of all others, sorted. They have to be read one by one.
    pub others: Vec<String>,
}

/// Says if a write has to be synced to disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Durability {
    /// The write survives a power cut, because the backend waits for the disk.
    Synced,
    /// The backend need not wait for the disk. After a power cut the object may be empty.
    Unsynced,
}

/// The result of a conditional write.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WriteOutcome {
    /// The object was written.
    Done(Version),
    /// The condition did not hold; nothing was changed.
    Refused,
}

/// A backend that stores objects by key. A key is a name, or a directory, `/` and a name.
///
/// Writes are atomic, even in a crash. Of several writers that race for one condition, exactly one
/// gets [`WriteOutcome::Done`]. After an error it is unknown if the object was written, so read it
/// back.
pub trait ObjectStore: Send + Sync + 'static {
    /// Returns the location for messages, such as `./pravo.state`.
    fn location(&self) -> &str;

    /// Creates the backend's directory if needed. Nothing else does, so read-only commands leave
    /// nothing behind.
    fn prepare(&self) -> StoreFuture<'_, ()>;

    /// Returns the object of that key; `None` if there is none.
    fn get<'a>(&'a self, key: &'a str) -> StoreFuture<'a, Option<Object>>;

    /// Creates an object, unless it exists.
    fn create<'a>(
        &'a self,
        key: &'a str,
        bytes: Vec<u8>,
        durability: Durability,
    ) -> StoreFuture<'a, WriteOutcome>;

    /// Replaces an object if it has this version.
    fn replace<'a>(
        &'a self,
        key: &'a str,
        bytes: Vec<u8>,
        version: &'a Version,
        durability: Durability,
    ) -> StoreFuture<'a, WriteOutcome>;

    /// Writes and syncs an object. With a version it replaces the object, and without one it
    /// creates it.
    fn put<'a>(
        &'a self,
        key: &'a str,
        bytes: Vec<u8>,
        over: Option<&'a Version>,
    ) -> StoreFuture<'a, WriteOutcome> {
        match over {
            None => self.create(key, bytes, Durability::Synced),
            Some(version) => self.replace(key, bytes, version, Durability::Synced),
        }
    }

    /// Deletes an object if it has this version. Returns true if it was deleted.
    fn delete<'a>(&'a self, key: &'a str, version: &'a Version) -> StoreFuture<'a, bool>;

    /// Tries to delete many objects in few requests, each only if it has its version. Returns true
    /// for each that is known to be deleted. The caller has to delete the others one by one.
    fn delete_in_bulk<'a>(
        &'a self,
        objects: &'a [(String, Version)],
    ) -> StoreFuture<'a, Vec<bool>> {
        Box::pin(async { Ok(vec![false; objects.len()]) })
    }

    /// Returns the keys with a prefix, sorted. It includes everything written before the call;
    /// concurrent changes may or may not show.
    fn list<'a>(&'a self, prefix: &'a str) -> StoreFuture<'a, Vec<String>>;

    /// Like [`ObjectStore::list`], but only for the keys that sort after `start`.
    fn list_after<'a>(&'a self, prefix: &'a str, start: &'a str) -> StoreFuture<'a, Vec<String>> {
        Box::pin(async move {
            let mut keys = self.list(prefix).await?;
            keys.retain(|key| key.as_str() > start);
            Ok(keys)
        })
    }

    /// Lists a directory with the version of each object, if the backend tells it.
    fn list_versions<'a>(&'a self, directory: &'a str) -> StoreFuture<'a, Vec<ListedObject>> {
        Box::pin(async move {
            let keys = self.list(directory).await?.into_iter();
            Ok(keys
                .map(|key| ListedObject { key, version: None })
                .collect())
        })
    }

    /// Returns the objects of many keys, in their order.
    fn get_many<'a>(&'a self, keys: &'a [String]) -> StoreFuture<'a, Vec<Option<Object>>> {
        Box::pin(async move {
            let mut objects = Vec::with_capacity(keys.len());
            for key in keys {
                objects.push(self.get(key).await?);
            }
            Ok(objects)
        })
    }

    /// Like [`ObjectStore::get_many`], but the backend may answer from a copy of the listed
    /// version. A listing can lag behind, so this is not for checks under a lock.
    fn get_listed<'a>(
        &'a self,
        listed: &'a [ListedObject],
    ) -> StoreFuture<'a, Vec<Option<Object>>> {
        Box::pin(async move { self.get_many(&ListedObject::keys(listed)).await })
    }

    /// Encrypts a file that holds values from this backend, if the backend encrypts its objects.
    ///
    /// # Errors
    /// Fails if they can't be encrypted.
    fn protect(&self, bytes: Vec<u8>) -> std::io::Result<Vec<u8>> {
        Ok(bytes)
    }

    /// Returns the seal, if this is a layer that signs its objects.
    fn seal(&self) -> Option<&dyn Seal> {
        None
    }

    /// Returns all records, if the backend has an index of them.
    fn indexed(&self) -> StoreFuture<'_, Option<IndexedRecords>> {
        Box::pin(async { Ok(None) })
    }
}
