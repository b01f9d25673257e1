//! Tests for detecting records that are older than the log.

use super::History;
use pravo_model::{
    Action, Address, Holder, HostId, Mode, Record, Status, Time, TouchedNode, Transaction,
    TransactionId, TransactionKind,
};

fn at(second: i64) -> Time {
    Time::from_unix_ms(1000 * second).unwrap()
}

/// A log of lines `ACTION BEFORE AFTER` about one record. Line n runs from 10n to 10n + 5 seconds.
fn log(lines: &str) -> Vec<Transaction> {
    let holder = Holder {
        user: "ada".to_owned(),
        host: HostId::default(),
        pid: 1,
        pid_start: None,
        command: String::new(),
        actor: None,
        reason: None,
        commit: None,
        sequence: None,
        plan: None,
    };
    let entry = |(n, line): (i64, &str)| {
        let words = Vec::from_iter(line.split(' '));
        let [before, after] = [1, 2].map(|index| words[index].parse().unwrap());
        let (id, action) = (TransactionId::parse(&n.to_string()), Action::of(words[0]));
        let kind = match action {
            Action::Drift => TransactionKind::Plan,
            _ => TransactionKind::Apply,
        };
        let mut txn = Transaction::new(id.unwrap(), kind, holder.clone(), at(10 * n));
        let addr = Address::parse("a").unwrap();
        txn.changes
            .push(TouchedNode::new(addr, action, before, after));
        txn.finish(Status::Applied, "", at(10 * n + 5));
        txn
    };
    (0..).zip(lines.split(", ")).map(entry).collect()
}

#[test]
fn a_log_objects_only_to_records_that_it_has_outdated() {
    let again = "create 0 1, update 1 2, delete 2 0, create 0 1";
    for (lines, revision, written, wanted) in [
        ("create 0 1, update 1 2", 2, 11, None),
        ("create 0 1, update 1 2", 1, 1, Some("it has revision 1")),
        ("update 1 2", 1, 0, Some("it has revision 1")),
        ("create 0 1, delete 1 0", 1, 1, Some("put back")),
        (again, 2, 11, Some("older than")),
        (again, 1, 31, None),
        // A killed run wrote these.
        ("create 0 1", 2, 11, None),
        ("create 0 1, update 1 2", 1, 21, None),
        ("create 0 1, delete 1 0", 1, 21, None),
        // A plan ended after the apply that followed it.
        ("update 2 3, drift 1 2", 2, 0, Some("wrote revision 3")),
        ("delete 2 0, drift 1 2", 2, 0, Some("put back")),
        ("read 1 1, recover 0 1", 1, 1, None),
    ] {
        let record = Record {
            revision,
            updated_at: Some(at(written)),
            ..Record::new(Address::parse("a").unwrap(), Mode::Managed, "thing")
        };
        let found = History::of(&log(lines)).objection(&record);
        let is_right = match (&found, wanted) {
            (Some(found), Some(wanted)) => found.contains(wanted),
            (found, wanted) => found.is_none() && wanted.is_none(),
        };
        assert!(is_right, "{lines}: r{revision} at {written}: {found:?}");
    }
}
