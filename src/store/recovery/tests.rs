//! Tests for recovery files.

use super::*;
use crate::testing::{TestClock, address, record};
use crate::{MemoryStore, ObjectStore};
use pravo_model::{Attributes, ClockAndRng as _};
use std::os::unix::fs::PermissionsExt as _;
use std::sync::Arc;

fn recovery() -> Recovery {
    let mut changed = record("a");
    changed.revision = 2;
    changed.attributes = Attributes::parse(r#"{"id":"s3cret","n":1.50}"#).unwrap();
    let at = |count| Revision {
        count,
        generation: None,
    };
    let write = |addr: &str, count, record| FailedWrite {
        addr: address(addr),
        expects: at(count),
        record,
    };
    Recovery {
        records: Vec::new(),
        txn: TransactionId::parse("T1").unwrap(),
        lineage: "l".into(),
        created: TestClock::new().now(),
        writes: vec![
            write("a", 1, Some(changed)),
            write("b", 1, None),
            write("c", 0, Some(record("c"))),
        ],
    }
}

#[test]
fn the_file_is_private_and_reads_back() {
    let directory = tempfile::tempdir().unwrap();
    let path = recovery()
        .save_anywhere(directory.path(), &crate::MemoryStore::new(), Origin::Apply)
        .unwrap();
    assert_eq!(path.file_name().unwrap(), "pravo.recovery-T1.json");
    assert_eq!(path.metadata().unwrap().permissions().mode() & 0o777, 0o600);
    assert_eq!(
        Recovery::parse(&std::fs::read(&path).unwrap()).unwrap(),
        recovery()
    );
    recovery()
        .save_anywhere(directory.path(), &crate::MemoryStore::new(), Origin::Apply)
        .unwrap();
    assert_eq!(std::fs::read_dir(directory.path()).unwrap().count(), 1);
    assert!(
        recovery()
            .save(&directory.path().join("none"), b"{}")
            .is_err()
    );
}

#[test]
fn broken_and_newer_files_are_refused() {
    let text = recovery().to_text();
    assert!(Recovery::parse(&text.as_bytes()[..50]).is_err());
    let newer = text.replacen("\"format\": 1", "\"format\": 2", 1);
    let error = Recovery::parse(newer.as_bytes()).unwrap_err();
    assert_eq!(error, "was written by a newer pravo (format 2)");
}

#[tokio::test]
async fn a_write_is_put_back_only_over_what_the_run_found() {
    let memory: Arc<dyn ObjectStore> = Arc::new(MemoryStore::new());
    let state = State::open_write(memory, &TestClock::new()).await.unwrap();
    for addr in ["a", "b"] {
        state.put_record(&record(addr), None).await.unwrap();
    }
    for want in [PutBack::Done, PutBack::Already] {
        for write in &recovery().writes {
            assert_eq!(state.put_back(write).await.unwrap(), want, "{}", write.addr);
        }
    }
    let records = state.records().await.unwrap();
    assert_eq!(records.len(), 2);
    assert_eq!(records[&address("a")].revision, 2);
    let mut other = records[&address("a")].value.clone();
    other.revision = 3;
    state
        .put_record(&other, Some(&records[&address("a")].version))
        .await
        .unwrap();
    let moved = state.put_back(&recovery().writes[0]).await.unwrap();
    assert_eq!(moved, PutBack::Moved { found: other.at() });
}
