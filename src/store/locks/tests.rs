//! Tests for taking, waiting for and losing locks.

mod holding;
mod races;
mod reserving;

use super::*;
use crate::Error;
use crate::testing::{Machine, TestClock, address};
use crate::{MemoryStore, ObjectStore};
use pravo_model::transaction::{Transaction, TransactionKind};
use pravo_model::{Address, HostId, Time};

/// A state, a clock and a machine, on which commands come and go.
struct Scene {
    memory: Arc<MemoryStore>,
    clock: Arc<TestClock>,
    machine: Arc<Machine>,
    state: State,
}

impl Scene {
    async fn new() -> Self {
        let memory = Arc::new(MemoryStore::new());
        let clock = Arc::new(TestClock::new());
        let objects = Arc::clone(&memory) as Arc<dyn ObjectStore>;
        let state = State::open_write(objects, clock.as_ref()).await.unwrap();
        Self {
            memory,
            clock,
            machine: Arc::new(Machine::default()),
            state,
        }
    }

    /// A command with that process number on this machine.
    fn command(&self, pid: u32, user: &str) -> Locker {
        self.on_host(HostId::known("here", "boot", "1"), pid, user)
    }

    fn on_host(&self, host: HostId, pid: u32, user: &str) -> Locker {
        let holder = Holder {
            user: user.to_owned(),
            host,
            pid,
            pid_start: Some(format!("start of {pid}")),
            command: format!("pravo apply {pid}"),
            actor: None,
            reason: None,
            commit: None,
            sequence: None,
            plan: None,
        };
        let processes = Arc::clone(&self.machine) as Arc<dyn Processes>;
        let clock = Arc::clone(&self.clock) as Arc<dyn ClockAndRng>;
        let locker = Locker::new(self.state.clone(), processes, clock, holder.clone());
        Locker {
            holder: Arc::new(holder),
            ..locker
        }
    }

    /// Records the transaction of an apply as running.
    async fn begin(&self, locker: &Locker, txn: &str) -> crate::OpenTransaction {
        let holder = locker.holder().clone();
        let kind = TransactionKind::Apply;
        let transaction = Transaction::new(id(txn), kind, holder, self.clock.now());
        self.state.begin(transaction).await.unwrap()
    }

    async fn lock_of(&self, addr: &str) -> Option<Lock> {
        let stored = self.state.lock(&address(addr)).await.unwrap();
        stored.map(|stored| stored.value)
    }

    fn lock_keys(&self) -> Vec<String> {
        let keys = self.memory.contents().into_keys();
        keys.filter(|key| key.starts_with("locks/")).collect()
    }

    fn now(&self) -> Time {
        self.clock.now()
    }
}

fn id(text: &str) -> TransactionId {
    TransactionId::parse(text).unwrap()
}

fn set(addrs: &[&str]) -> BTreeSet<Address> {
    addrs.iter().map(|addr| address(addr)).collect()
}

fn apply(txn: &str) -> LockOptions {
    LockOptions {
        txn: Some(id(txn)),
        ..LockOptions::default()
    }
}

fn minutes(minutes: u64) -> Duration {
    Duration::from_secs(minutes * 60)
}
