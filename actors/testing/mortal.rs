//! A process that dies at a chosen step. After that, none of its requests reach the store or the
//! provider.

use super::turnstile::Turnstile;
use pravo_store::{
    Durability, Error, MemoryStore, Object, ObjectStore, StoreFuture, Version, WriteOutcome,
};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

/// Counts the steps of a process over store and providers.
pub(crate) struct Life {
    steps: AtomicU64,
    dies_at: Option<u64>,
    dead: AtomicBool,
    /// Counts down the requests that concern no lock. The one that finds 1 fails.
    until_failure: AtomicU64,
    turnstile: Option<Arc<Turnstile>>,
}

impl Life {
    pub(crate) fn new(dies_at: Option<u64>) -> Self {
        Self {
            steps: AtomicU64::new(0),
            dies_at,
            dead: AtomicBool::new(false),
            until_failure: AtomicU64::new(0),
            turnstile: None,
        }
    }

    /// A process that takes each step through a turnstile.
    pub(crate) fn behind(turnstile: Arc<Turnstile>) -> Self {
        Self {
            turnstile: Some(turnstile),
            ..Self::new(None)
        }
    }

    pub(crate) fn kill(&self) {
        self.dead.store(true, Ordering::SeqCst);
    }

    /// Lets so many requests that concern no lock pass, and the next one fail.
    pub(crate) fn fail_after(&self, requests: u64) {
        self.until_failure.store(requests + 1, Ordering::SeqCst);
    }

    /// Returns true if no request is still to fail.
    pub(crate) fn has_failed(&self) -> bool {
        self.until_failure.load(Ordering::SeqCst) == 0
    }

    /// Counts a request. Returns true if it is the one to fail.
    fn fails(&self, key: &str) -> bool {
        let (count, order) = (&self.until_failure, Ordering::SeqCst);
        !key.starts_with("locks/")
            && count.fetch_update(order, order, |n| n.checked_sub(1)) == Ok(1)
    }

    /// Takes one step. Returns true if the process is still alive.
    pub(crate) fn step(&self) -> bool {
        if let Some(turnstile) = &self.turnstile {
            turnstile.pass();
        }

        let step = self.steps.fetch_add(1, Ordering::SeqCst);
        if self.dies_at == Some(step) {
            self.dead.store(true, Ordering::SeqCst);
        }
        !self.is_dead()
    }

    pub(crate) fn is_dead(&self) -> bool {
        self.dead.load(Ordering::SeqCst)
    }

    pub(crate) fn steps(&self) -> u64 {
        self.steps.load(Ordering::SeqCst)
    }
}

/// The state as a mortal process reaches it.
pub(crate) struct Mortal {
    objects: Arc<MemoryStore>,
    life: Arc<Life>,
    /// The prefix of the keys that can't be written.
    refuses: Option<String>,
}

impl Mortal {
    pub(crate) fn new(objects: Arc<MemoryStore>, life: Arc<Life>, refuses: Option<String>) -> Self {
        Self {
            objects,
            life,
            refuses,
        }
    }

    fn write(&self, key: &str) -> Result<(), Error> {
        if self
            .refuses
            .as_deref()
            .is_some_and(|start| key.starts_with(start))
        {
            return Err(Error::Io {
                what: format!("write {key}"),
                source: std::io::Error::other("the disk is full"),
            });
        }
        self.breathe(key)
    }

    fn breathe(&self, key: &str) -> Result<(), Error> {
        let why = if !self.life.step() {
            "the process is dead"
        } else if self.life.fails(key) {
            "the state did not answer"
        } else {
            return Ok(());
        };
        Err(Error::Io {
            what: "go on".to_owned(),
            source: std::io::Error::other(why),
        })
    }
}

impl ObjectStore for Mortal {
    fn location(&self) -> &str {
        self.objects.location()
    }

    fn prepare(&self) -> StoreFuture<'_, ()> {
        Box::pin(async move {
            self.breathe("")?;
            self.objects.prepare().await
        })
    }

    fn get<'a>(&'a self, key: &'a str) -> StoreFuture<'a, Option<Object>> {
        Box::pin(async move {
            self.breathe(key)?;
            self.objects.get(key).await
        })
    }

    fn create<'a>(
        &'a self,
        key: &'a str,
        bytes: Vec<u8>,
        durability: Durability,
    ) -> StoreFuture<'a, WriteOutcome> {
        Box::pin(async move {
            self.write(key)?;
            self.objects.create(key, bytes, durability).await
        })
    }

    fn replace<'a>(
        &'a self,
        key: &'a str,
        bytes: Vec<u8>,
        version: &'a Version,
        durability: Durability,
    ) -> StoreFuture<'a, WriteOutcome> {
        Box::pin(async move {
            self.write(key)?;
            self.objects.replace(key, bytes, version, durability).await
        })
    }

    fn delete<'a>(&'a self, key: &'a str, version: &'a Version) -> StoreFuture<'a, bool> {
        Box::pin(async move {
            self.breathe(key)?;
            self.objects.delete(key, version).await
        })
    }

    fn list<'a>(&'a self, prefix: &'a str) -> StoreFuture<'a, Vec<String>> {
        Box::pin(async move {
            self.breathe(prefix)?;
            self.objects.list(prefix).await
        })
    }
}
