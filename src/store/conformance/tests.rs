//! Tests that the suite accepts good backends, and rejects one that ignores conditions.

use super::*;
use crate::{DirStore, Durability, MemoryStore, StoreFuture};
use std::sync::atomic::{AtomicUsize, Ordering};

async fn suite(objects: impl ObjectStore) -> Result<(), Failure> {
    let objects: Arc<dyn ObjectStore> = Arc::new(objects);
    objects.prepare().await?;
    check(&objects, "check", 12, 5).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_directory_passes() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("a/state");
    suite(DirStore::new(&path, "state")).await.unwrap();
    let left: Vec<_> = std::fs::read_dir(path.join("check")).unwrap().collect();
    assert!(left.is_empty(), "{left:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn memory_passes() {
    suite(MemoryStore::new()).await.unwrap();
    suite(MemoryStore::folding_case()).await.unwrap();
}

/// A backend that ignores conditions.
struct Careless {
    inner: MemoryStore,
    ignores: &'static str,
    ignored: AtomicUsize,
}

impl Careless {
    async fn force(&self, key: &str, bytes: Vec<u8>) -> Result<WriteOutcome, Error> {
        self.ignored.fetch_add(1, Ordering::Relaxed);
        self.inner.plant(key, bytes);
        let kept = self.inner.get(key).await?;
        Ok(kept.map_or(WriteOutcome::Refused, |object| {
            WriteOutcome::Done(object.version)
        }))
    }
}

impl ObjectStore for Careless {
    fn location(&self) -> &str {
        self.ignores
    }

    fn prepare(&self) -> StoreFuture<'_, ()> {
        self.inner.prepare()
    }

    fn get<'a>(&'a self, key: &'a str) -> StoreFuture<'a, Option<Object>> {
        self.inner.get(key)
    }

    fn create<'a>(
        &'a self,
        key: &'a str,
        bytes: Vec<u8>,
        durability: Durability,
    ) -> StoreFuture<'a, WriteOutcome> {
        if self.ignores == "create" {
            return Box::pin(self.force(key, bytes));
        }
        self.inner.create(key, bytes, durability)
    }

    fn replace<'a>(
        &'a self,
        key: &'a str,
        bytes: Vec<u8>,
        version: &'a Version,
        durability: Durability,
    ) -> StoreFuture<'a, WriteOutcome> {
        if self.ignores == "replace" {
            return Box::pin(self.force(key, bytes));
        }
        self.inner.replace(key, bytes, version, durability)
    }

    fn delete<'a>(&'a self, key: &'a str, version: &'a Version) -> StoreFuture<'a, bool> {
        if self.ignores != "delete" {
            return self.inner.delete(key, version);
        }
        Box::pin(async move {
            let kept = self.inner.get(key).await?;
            match kept {
                Some(object) => self.inner.delete(key, &object.version).await,
                None => Ok(true),
            }
        })
    }

    fn list<'a>(&'a self, prefix: &'a str) -> StoreFuture<'a, Vec<String>> {
        self.inner.list(prefix)
    }
}

#[tokio::test]
async fn a_place_that_ignores_a_condition_fails_and_the_condition_is_named() {
    for (ignores, named) in [
        ("create", "creating an existing object fails"),
        ("replace", "an absent object can't be replaced"),
        ("delete", "an absent object can't be deleted"),
    ] {
        let careless = Careless {
            inner: MemoryStore::new(),
            ignores,
            ignored: AtomicUsize::new(0),
        };
        let failure = suite(careless).await.unwrap_err().to_string();
        assert!(failure.contains(named), "{failure}");
    }
}
