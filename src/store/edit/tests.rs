//! Tests for removing, moving and recovering records.

use super::*;
use crate::recovery::FailedWrite;
use crate::testing::{Machine, TestClock, address, record};
use crate::{Fault, MemoryStore, ObjectStore, State};
use pravo_model::{ClockAndRng, Holder, HostId, Revision};
use std::sync::Arc;

/// A state in memory and a command on it.
struct Fixture {
    memory: Arc<MemoryStore>,
    machine: Arc<Machine>,
    locker: Locker,
}

impl Fixture {
    async fn new(records: &[Record]) -> Self {
        let memory = Arc::new(MemoryStore::new());
        let machine = Arc::new(Machine::default());
        let locker = open(&memory, &machine).await;
        for record in records {
            locker.state().put_record(record, None).await.unwrap();
        }
        Self {
            memory,
            machine,
            locker,
        }
    }

    fn state(&self) -> &State {
        self.locker.state()
    }

    async fn kept(&self, addr: &str) -> Versioned<Record> {
        self.state().record(&address(addr)).await.unwrap().unwrap()
    }

    /// Each record, as `ADDR rREVISION [DEPENDENCIES]`.
    async fn records(&self) -> Vec<String> {
        let records = self.state().records().await.unwrap();
        let line = |r: &Versioned<Record>| {
            let names: Vec<&str> = r.dependencies.iter().map(Address::as_str).collect();
            format!("{} r{} [{}]", r.addr, r.revision, names.join(" "))
        };
        records.values().map(AsRef::as_ref).map(line).collect()
    }

    /// The newest edit: its status and summary, and each change.
    async fn edit(&self) -> Vec<String> {
        let log = self.state().transactions(1).await.unwrap();
        let edit = &log.found[0];
        assert_eq!(edit.kind, TransactionKind::Edit);
        let head = format!("{}: {}", edit.status.as_str(), edit.summary);
        let changes = edit.changes.iter();
        let changes = changes.map(|c| {
            let (before, after) = (c.before_revision, c.after_revision);
            format!("{} {} r{before} -> r{after}", c.action, c.addr)
        });
        std::iter::once(head).chain(changes).collect()
    }

    fn locks(&self) -> Vec<String> {
        let keys = self.memory.contents().into_keys();
        keys.filter(|key| key.starts_with("locks/")).collect()
    }
}

async fn open(memory: &Arc<MemoryStore>, machine: &Arc<Machine>) -> Locker {
    let clock = Arc::new(TestClock::new());
    let objects = Arc::clone(memory) as Arc<dyn ObjectStore>;
    let state = State::open_write(objects, clock.as_ref()).await.unwrap();
    let holder = Holder {
        user: "u".into(),
        host: HostId::default(),
        pid: 0,
        pid_start: None,
        command: "pravo state".into(),
        actor: None,
        reason: None,
        commit: None,
        sequence: None,
        plan: None,
    };
    Locker::new(
        state,
        Arc::clone(machine) as Arc<_>,
        clock as Arc<dyn ClockAndRng>,
        holder,
    )
}

fn reads(addr: &str, of: &[&str]) -> Record {
    let mut record = record(addr);
    record.dependencies = of.iter().map(|addr| address(addr)).collect();
    record
}

#[tokio::test]
async fn removed_records_are_gone_and_logged() {
    let fixture = Fixture::new(&[record("a"), reads("b", &["a"]), record("c")]).await;
    let wanted = [fixture.kept("a").await, fixture.kept("c").await];
    fixture.locker.remove_records(&wanted).await.unwrap();
    assert_eq!(fixture.records().await, ["b r1 [a]"]);
    let want = [
        "applied: 2 records removed",
        "rm a r1 -> r0",
        "rm c r1 -> r0",
    ];
    assert_eq!(fixture.edit().await, want);
    assert!(fixture.locks().is_empty());
}

#[tokio::test]
async fn a_record_that_moved_since_it_was_shown_is_not_removed() {
    let fixture = Fixture::new(&[record("a"), record("b")]).await;
    let shown = [fixture.kept("a").await, fixture.kept("b").await];
    let mut next = shown[1].value.clone();
    next.revision = 2;
    let version = Some(&shown[1].version);
    fixture.state().put_record(&next, version).await.unwrap();
    let error = fixture.locker.remove_records(&shown).await.unwrap_err();
    let want = "memory/resources/b.json was written by another command in the meantime";
    assert_eq!(error.text(&Default::default()), want);
    assert_eq!(fixture.records().await, ["b r2 []"]);
    assert_eq!(
        fixture.edit().await,
        ["failed: 1 record removed", "rm a r1 -> r0"]
    );
    assert!(fixture.locks().is_empty());
}

#[tokio::test]
async fn edges_follow_a_record_that_moves() {
    let reader = reads("app", &["db", "net"]);
    let fixture = Fixture::new(&[record("net"), reader, record("db")]).await;
    let net = fixture.kept("net").await;
    let to = address("x.net");
    fixture.locker.move_records(&[(net, to)]).await.unwrap();
    let want = ["app r2 [db x.net]", "db r1 []", "x.net r2 []"];
    assert_eq!(fixture.records().await, want);
    let moved = fixture.kept("x.net").await.value;
    assert_eq!((moved.name.as_str(), moved.forget), ("net", false));
    let want = [
        "applied: 1 record moved",
        "edges app r1 -> r2",
        "move-from net r1 -> r0",
        "move-to x.net r0 -> r2",
    ];
    assert_eq!(fixture.edit().await, want);
    assert!(fixture.locks().is_empty());
}

#[tokio::test]
async fn records_that_move_together_keep_their_edges() {
    let records = [
        record("a.net"),
        reads("a.app", &["a.net"]),
        reads("z", &["a.app", "a.net"]),
    ];
    let fixture = Fixture::new(&records).await;
    let moves = [
        (fixture.kept("a.app").await, address("b.app")),
        (fixture.kept("a.net").await, address("b.net")),
    ];
    fixture.locker.move_records(&moves).await.unwrap();
    let want = ["b.app r2 [b.net]", "b.net r2 []", "z r2 [b.app b.net]"];
    assert_eq!(fixture.records().await, want);
    let want = [
        "applied: 2 records moved",
        "move-from a.app r1 -> r0",
        "move-from a.net r1 -> r0",
        "move-to b.app r0 -> r2",
        "move-to b.net r0 -> r2",
        "edges z r1 -> r2",
    ];
    assert_eq!(fixture.edit().await, want);
    assert!(fixture.locks().is_empty());
}

#[tokio::test]
async fn an_address_with_a_record_takes_no_other() {
    let fixture = Fixture::new(&[record("a"), record("b")]).await;
    let before = fixture.kept("a").await;
    let error = fixture
        .locker
        .move_records(&[(before.clone(), address("b"))])
        .await;
    assert!(matches!(
        error,
        Err(LockError::State(Error::Conflict { .. }))
    ));
    assert_eq!(fixture.kept("a").await.value, before.value);
    assert_eq!(fixture.records().await, ["a r1 []", "b r1 []"]);
    assert!(fixture.locks().is_empty());
}

#[tokio::test]
async fn a_move_that_dies_anywhere_is_finished_or_called_off_as_a_whole() {
    let edges = |records: &crate::Records| {
        Vec::from_iter(
            records
                .values()
                .map(|it| (it.addr.clone(), it.dependencies.clone())),
        )
    };
    let mut outcomes = BTreeSet::new();
    for step in 0.. {
        let all = [record("a"), reads("b", &["a"]), reads("r", &["b"])];
        let fixture = Fixture::new(&all).await;
        let moves = [
            (fixture.kept("a").await, address("x")),
            (fixture.kept("b").await, address("y")),
        ];
        fixture
            .memory
            .inject(fixture.memory.operations() + step, Fault::Dead);
        if fixture.locker.move_records(&moves).await.is_ok() {
            break;
        }
        fixture.memory.revive();
        fixture.machine.kill(std::process::id());

        let mut found = fixture.state().records().await.unwrap();
        fixture.locker.finish_moves(&found).await.unwrap();
        let finished = fixture.state().records().await.unwrap();
        assert_eq!(moves::unfinished(&finished).count(), 0, "step {step}");
        moves::as_finished(&mut found);
        assert_eq!(edges(&found), edges(&finished), "step {step}");
        outcomes.insert(fixture.records().await.join(", ").replace('"', ""));
    }
    assert_eq!(
        Vec::from_iter(outcomes),
        ["a r1 [], b r1 [a], r r1 [b]", "r r2 [y], x r2 [], y r2 [x]"]
    );
}

#[tokio::test]
async fn a_node_that_a_stopped_apply_left_is_read_again_where_it_went() {
    let mut a = record("a");
    a.refreshed_at = Some(TestClock::new().now());
    let fixture = Fixture::new(&[a]).await;
    let options = LockOptions {
        txn: Some(TransactionId::parse("T1").unwrap()),
        ..LockOptions::default()
    };
    fixture
        .locker
        .acquire(&address("a"), &options)
        .await
        .unwrap();
    fixture.machine.kill(std::process::id());
    let a = fixture.kept("a").await;
    fixture
        .locker
        .move_records(&[(a, address("b"))])
        .await
        .unwrap();
    assert_eq!(fixture.kept("b").await.refreshed_at, None);
}

#[tokio::test]
async fn what_a_failing_state_did_not_take_is_put_back_where_it_fits() {
    let mut moved = record("b");
    moved.revision = 5;
    let fixture = Fixture::new(&[record("a"), moved]).await;
    let write = |addr: &str, revision| FailedWrite {
        addr: address(addr),
        expects: Revision {
            count: revision - 1,
            generation: None,
        },
        record: Some(Record {
            revision,
            ..record(addr)
        }),
    };
    let recovery = Recovery {
        records: Vec::new(),
        txn: TransactionId::parse("T1").unwrap(),
        lineage: fixture.state().lineage().unwrap().to_owned(),
        created: TestClock::new().now(),
        writes: vec![write("a", 2), write("b", 2), write("c", 1)],
    };
    let results = fixture.locker.recover(&recovery).await.unwrap();
    let fits: Vec<bool> = results.iter().map(|(_, r)| *r == PutBack::Done).collect();
    assert_eq!(fits, [true, false, true]);
    assert_eq!(fixture.records().await, ["a r2 []", "b r5 []", "c r1 []"]);
    let want = [
        "applied: 2 records put back",
        "recover a r1 -> r2",
        "recover c r0 -> r1",
    ];
    assert_eq!(fixture.edit().await, want);
}

#[tokio::test]
async fn a_take_over_writes_nothing_if_two_addresses_would_share_a_file() {
    for (memory, collides) in [
        (MemoryStore::new(), false),
        (MemoryStore::folding_case(), true),
    ] {
        let memory = Arc::new(memory);
        let locker = open(&memory, &Arc::default()).await;
        let before = memory.contents();

        let file = crate::TakenOver {
            version: &Default::default(),
            records: &["Web", "web"].map(|it| (address(it), record(it))).into(),
            outputs: &Default::default(),
            dialect: None,
            is_from_elsewhere: false,
        };
        let result = locker.import_tfstate(file, |_| true).await;
        assert_eq!(result.is_err(), collides);
        assert_eq!(memory.contents() == before, collides);
    }
}
