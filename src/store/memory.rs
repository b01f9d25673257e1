//! An in-memory backend. It holds a state that is only looked at, and tests inject faults into it.

use crate::{Durability, Error, Object, ObjectStore, StoreFuture, Version, WriteOutcome, mutex};
use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard};

/// A fault to inject. Operations are numbered from 0 across the whole backend.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// The operation is not done and fails.
    NotDone,
    /// The operation succeeds, but its response is lost.
    AnswerLost,
    /// The operation is not done; it and all later ones fail, as if the process had died.
    Dead,
}

/// Objects in memory.
pub struct MemoryStore {
    inner: Mutex<Inner>,
    folds_case: bool,
}

#[derive(Default)]
struct Inner {
    objects: BTreeMap<String, (String, Vec<u8>, u64)>,
    faults: BTreeMap<u64, Fault>,
    operations: u64,
    written: u64,
    dead: bool,
}

impl MemoryStore {
    /// Creates an empty backend.
    pub fn new() -> Self {
        Self {
            inner: Mutex::new(Inner::default()),
            folds_case: false,
        }
    }

    /// Creates an empty backend that is case-insensitive, like some file systems.
    pub fn folding_case() -> Self {
        Self {
            folds_case: true,
            ..Self::new()
        }
    }

    /// Injects a fault into the operation with this number. The next one has the number
    /// [`MemoryStore::operations`].
    pub fn inject(&self, operation: u64, fault: Fault) {
        self.lock().faults.insert(operation, fault);
    }

    /// Returns the number of operations so far.
    pub fn operations(&self) -> u64 {
        self.lock().operations
    }

    /// Returns the number of bytes written so far.
    pub fn bytes_written(&self) -> u64 {
        self.lock().written
    }

    /// Makes the backend work again after [`Fault::Dead`], and clears all pending faults.
    pub fn revive(&self) {
        let mut inner = self.lock();
        inner.dead = false;
        inner.faults.clear();
    }

    /// Overwrites an object unconditionally, as an outside tool would.
    pub fn plant(&self, key: &str, bytes: impl Into<Vec<u8>>) {
        let mut inner = self.lock();
        inner.put(self.fold(key), key, bytes.into());
    }

    /// Returns all keys and their bytes.
    pub fn contents(&self) -> BTreeMap<String, Vec<u8>> {
        let inner = self.lock();
        let objects = inner.objects.values();
        objects
            .map(|(key, bytes, _)| (key.clone(), bytes.clone()))
            .collect()
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        mutex::lock(&self.inner)
    }

    fn fold(&self, key: &str) -> String {
        if self.folds_case {
            key.to_ascii_lowercase()
        } else {
            key.to_owned()
        }
    }

    /// Runs one operation with any fault that is due, yielding before and after it.
    async fn operate<T>(&self, work: impl FnOnce(&mut Inner) -> T) -> Result<T, Error> {
        tokio::task::yield_now().await;
        let mut inner = self.lock();
        let number = inner.operations;
        inner.operations += 1;
        let fault = inner.faults.get(&number).copied();
        inner.dead |= fault == Some(Fault::Dead);
        if inner.dead || fault == Some(Fault::NotDone) {
            return Err(broken("was injected"));
        }
        let done = work(&mut inner);
        match fault {
            Some(_) => Err(broken("was injected after the work")),
            None => Ok(done),
        }
    }
}

impl Inner {
    fn put(&mut self, folded: String, key: &str, bytes: Vec<u8>) -> Version {
        self.written += bytes.len() as u64;
        let serial = self.operations * 1000 + self.written % 1000;
        let kept = self.objects.entry(folded);
        let entry = kept.or_insert_with(|| (key.to_owned(), Vec::new(), 0));
        let serial = serial.max(entry.2 + 1);
        entry.1 = bytes;
        entry.2 = serial;
        version_of(serial)
    }

    fn is_at(&self, folded: &str, version: &Version) -> bool {
        let kept = self.objects.get(folded);
        kept.is_some_and(|(_, _, serial)| version_of(*serial) == *version)
    }
}

fn version_of(serial: u64) -> Version {
    Version::new(&serial.to_string())
}

fn broken(problem: &str) -> Error {
    Error::Io {
        what: "reach the in-memory store".to_owned(),
        source: std::io::Error::other(format!("a fault {problem}")),
    }
}

impl Default for MemoryStore {
    fn default() -> Self {
        Self::new()
    }
}

impl ObjectStore for MemoryStore {
    fn location(&self) -> &'static str {
        "memory"
    }

    fn prepare(&self) -> StoreFuture<'_, ()> {
        Box::pin(self.operate(|_| ()))
    }

    fn get<'a>(&'a self, key: &'a str) -> StoreFuture<'a, Option<Object>> {
        let folded = self.fold(key);
        Box::pin(self.operate(move |inner| {
            let (_, bytes, serial) = inner.objects.get(&folded)?;
            Some(Object {
                bytes: bytes.clone(),
                version: version_of(*serial),
            })
        }))
    }

    fn create<'a>(
        &'a self,
        key: &'a str,
        bytes: Vec<u8>,
        _: Durability,
    ) -> StoreFuture<'a, WriteOutcome> {
        let folded = self.fold(key);
        Box::pin(self.operate(move |inner| {
            if inner.objects.contains_key(&folded) {
                return WriteOutcome::Refused;
            }
            WriteOutcome::Done(inner.put(folded, key, bytes))
        }))
    }

    fn replace<'a>(
        &'a self,
        key: &'a str,
        bytes: Vec<u8>,
        version: &'a Version,
        _: Durability,
    ) -> StoreFuture<'a, WriteOutcome> {
        let folded = self.fold(key);
        Box::pin(self.operate(move |inner| {
            if !inner.is_at(&folded, version) {
                return WriteOutcome::Refused;
            }
            WriteOutcome::Done(inner.put(folded, key, bytes))
        }))
    }

    fn delete<'a>(&'a self, key: &'a str, version: &'a Version) -> StoreFuture<'a, bool> {
        let folded = self.fold(key);
        Box::pin(self.operate(move |inner| {
            inner.is_at(&folded, version) && inner.objects.remove(&folded).is_some()
        }))
    }

    fn list<'a>(&'a self, prefix: &'a str) -> StoreFuture<'a, Vec<String>> {
        let folded = self.fold(prefix);
        Box::pin(self.operate(move |inner| {
            let kept = inner.objects.iter();
            let kept = kept
                .filter(|(key, _)| key.starts_with(&folded) && !key[folded.len()..].contains('/'));
            let mut keys: Vec<String> = kept.map(|(_, (key, _, _))| key.clone()).collect();
            keys.sort();
            keys
        }))
    }
}

#[cfg(test)]
mod tests;
