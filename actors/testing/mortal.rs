//! A process that dies at a chosen step. After that, none of its requests reach the store or the
//! provider. At any step it may also lose its backend or its plugins.

use super::Clock;
use super::turnstile::Turnstile;
use pravo_model::{ClockAndRng, Time};
use pravo_store::{
    Durability, Error, MemoryStore, Object, ObjectStore, Retry, RetryBudget, StoreFuture, Version,
    WriteOutcome,
};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

/// The seconds that pass between two attempts at a request.
const PAUSE: u64 = 10;

/// Something that happens to a process.
type Happening = Box<dyn FnOnce(&Life) + Send>;

/// A time in which the backend takes no requests.
#[derive(Clone)]
pub(crate) struct Downtime {
    pub(crate) clock: Arc<Clock>,
    pub(crate) until: Time,
    /// Decides if a request is sent again, as in a bucket. One that has not begun refuses that.
    pub(crate) retry_budget: RetryBudget,
    /// True if writes are carried out, and only their answers are lost.
    pub(crate) takes_writes: bool,
}

/// Counts the steps of a process over store and providers.
pub(crate) struct Life {
    steps: AtomicU64,
    dies_at: Option<u64>,
    dead: AtomicBool,
    /// Counts down the requests that concern no lock. The one that finds 1 fails.
    until_failure: AtomicU64,
    turnstile: Option<Arc<Turnstile>>,
    /// What is still to happen, each with its step.
    future: Mutex<Vec<(u64, Happening)>>,
    downtime: Mutex<Option<Downtime>>,
    plugin_kills: AtomicU64,
}

impl Life {
    pub(crate) fn new(dies_at: Option<u64>) -> Self {
        Self {
            steps: AtomicU64::new(0),
            dies_at,
            dead: AtomicBool::new(false),
            until_failure: AtomicU64::new(0),
            turnstile: None,
            future: Mutex::default(),
            downtime: Mutex::default(),
            plugin_kills: AtomicU64::new(0),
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

    /// Lets something happen after so many more steps.
    pub(crate) fn after(&self, steps: u64, happening: impl FnOnce(&Self) + Send + 'static) {
        let step = self.steps() + steps;
        self.future
            .lock()
            .unwrap()
            .push((step, Box::new(happening)));
    }

    pub(crate) fn lose_backend(&self, downtime: Downtime) {
        *self.downtime.lock().unwrap() = Some(downtime);
    }

    /// Kills the plugins that are running. Later ones work.
    pub(crate) fn kill_plugins(&self) {
        self.plugin_kills.fetch_add(1, Ordering::SeqCst);
    }

    pub(crate) fn plugin_kills(&self) -> u64 {
        self.plugin_kills.load(Ordering::SeqCst)
    }

    /// Waits for the backend for as long as the process is willing to.
    async fn reach_backend(&self) -> Result<(), Downtime> {
        let Some(downtime) = self.downtime.lock().unwrap().clone() else {
            return Ok(());
        };
        let Downtime {
            clock,
            retry_budget,
            ..
        } = &downtime;

        let sent_at = clock.now();
        let mut has_failed = false;
        while clock.now() < downtime.until {
            has_failed = true;
            if !self.step()
                || retry_budget.after_failure(sent_at, clock.now(), "503") != Retry::Again
            {
                return Err(downtime);
            }
            clock.advance(PAUSE);
            tokio::task::yield_now().await;
        }
        retry_budget.note_answer(has_failed);
        Ok(())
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
        !key.starts_with("locks/") && count.try_update(order, order, |n| n.checked_sub(1)) == Ok(1)
    }

    /// Takes one step. Returns true if the process is still alive.
    pub(crate) fn step(&self) -> bool {
        if let Some(turnstile) = &self.turnstile {
            turnstile.pass();
        }

        let step = self.steps.fetch_add(1, Ordering::SeqCst);
        let due = Vec::from_iter(
            self.future
                .lock()
                .unwrap()
                .extract_if(.., |it| it.0 <= step),
        );
        for (_, happening) in due {
            happening(self);
        }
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

    async fn write<T>(&self, key: &str, write: StoreFuture<'_, T>) -> Result<T, Error> {
        let refused = self.refuses.as_deref();
        if refused.is_some_and(|start| key.starts_with(start)) {
            return Err(failure(&format!("write {key}"), "the disk is full"));
        }

        self.breathe(key)?;
        let Err(downtime) = self.life.reach_backend().await else {
            return write.await;
        };
        if downtime.takes_writes && !self.life.is_dead() {
            write.await?;
        }
        Err(failure("go on", "the backend is down"))
    }

    async fn request<T>(&self, key: &str, request: StoreFuture<'_, T>) -> Result<T, Error> {
        self.breathe(key)?;
        match self.life.reach_backend().await {
            Ok(()) => request.await,
            Err(_) => Err(failure("go on", "the backend is down")),
        }
    }

    fn breathe(&self, key: &str) -> Result<(), Error> {
        if !self.life.step() {
            Err(failure("go on", "the process is dead"))
        } else if self.life.fails(key) {
            Err(failure("go on", "the state did not answer"))
        } else {
            Ok(())
        }
    }
}

fn failure(what: &str, why: &str) -> Error {
    Error::Io {
        what: what.to_owned(),
        source: std::io::Error::other(why),
    }
}

impl ObjectStore for Mortal {
    fn location(&self) -> &str {
        self.objects.location()
    }

    fn prepare(&self) -> StoreFuture<'_, ()> {
        Box::pin(self.request("", self.objects.prepare()))
    }

    fn get<'a>(&'a self, key: &'a str) -> StoreFuture<'a, Option<Object>> {
        Box::pin(self.request(key, self.objects.get(key)))
    }

    fn create<'a>(
        &'a self,
        key: &'a str,
        bytes: Vec<u8>,
        durability: Durability,
    ) -> StoreFuture<'a, WriteOutcome> {
        Box::pin(self.write(key, self.objects.create(key, bytes, durability)))
    }

    fn replace<'a>(
        &'a self,
        key: &'a str,
        bytes: Vec<u8>,
        version: &'a Version,
        durability: Durability,
    ) -> StoreFuture<'a, WriteOutcome> {
        Box::pin(self.write(key, self.objects.replace(key, bytes, version, durability)))
    }

    fn delete<'a>(&'a self, key: &'a str, version: &'a Version) -> StoreFuture<'a, bool> {
        Box::pin(self.request(key, self.objects.delete(key, version)))
    }

    fn list<'a>(&'a self, prefix: &'a str) -> StoreFuture<'a, Vec<String>> {
        Box::pin(self.request(prefix, self.objects.list(prefix)))
    }
}
