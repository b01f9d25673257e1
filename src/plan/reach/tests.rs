//! Tests for the reasons to plan and to refresh.

use super::{
    Age, DeclaredNode, ReadCause, ReadDecision, ReadFacts, RefreshInputs, causes, decide_read,
    not_read, read_cause,
};
use crate::{Reason, Refresh};
use pravo_model::{
    Address, HostId, Lock, LockKind, Mode, Record, RecordedLifecycle, Time, TransactionId,
};
use std::time::Duration;

fn address(text: &str) -> Address {
    Address::parse(text).unwrap()
}

fn at(seconds: i64) -> Time {
    Time::from_unix_ms(1_000_000_000_000 + seconds * 1000).unwrap()
}

fn record() -> Record {
    let mut record = Record::new(address("a"), Mode::Managed, "thing");
    record.origin_mut().provider = "example.com/acme/demo".into();
    record.origin_mut().provider_key = "demo".into();
    record.origin_mut().provider_version = "1.0.0".into();
    record.config_hash = "h1".into();
    record.refreshed_at = Some(at(0));
    record.dependencies = [address("b")].into();
    record
}

const SOURCE: &str = "example.com/acme/demo";

fn present(dependencies: &[Address]) -> DeclaredNode<'_> {
    DeclaredNode {
        mode: Mode::Managed,
        type_name: "thing",
        source: SOURCE,
        provider_key: "demo",
        provider_version: "1.0.0",
        schema_version: 0,
        config_hash: Some("h1"),
        waits_for: &[],
        dependencies,
        recorded_lifecycle: RecordedLifecycle::default(),
        ignored: &[],
        destroy_commands: None,
        triggers: None,
    }
}

#[test]
fn a_record_that_holds_everything_is_skipped() {
    let deps = [address("b")];
    assert_eq!(causes(Some(&record()), &present(&deps), false), []);
}

#[test]
fn each_difference_is_a_cause() {
    let deps = [address("b")];
    let now = present(&deps);
    assert_eq!(causes(None, &now, false), [Reason::New]);
    let changed = DeclaredNode {
        config_hash: Some("h2"),
        ..now
    };
    let text = causes(Some(&record()), &changed, false)[0].to_string();
    assert_eq!(
        text,
        "the specification changed since the last apply (hash h1 -> h2)"
    );
    let waits = [address("b")];
    let unknown = DeclaredNode {
        config_hash: None,
        waits_for: &waits,
        ..now
    };
    assert_eq!(
        causes(Some(&record()), &unknown, false),
        [Reason::InputsUnknown(waits.to_vec())]
    );
    for (other, expected) in [
        (
            DeclaredNode {
                provider_version: "1.1.0",
                ..now
            },
            "the provider is 1.1.0, the record was written by 1.0.0",
        ),
        (
            DeclaredNode {
                provider_key: "west",
                ..now
            },
            "the provider instance changed (demo -> west)",
        ),
        (
            DeclaredNode {
                schema_version: 1,
                ..now
            },
            "the schema version changed (0 -> 1)",
        ),
        (
            DeclaredNode {
                type_name: "other",
                ..now
            },
            "the type changed (thing -> other)",
        ),
        (
            DeclaredNode {
                dependencies: &[],
                ..now
            },
            "its dependencies changed",
        ),
    ] {
        let found = causes(Some(&record()), &other, false);
        assert_eq!(found.len(), 1);
        assert_eq!(found[0].to_string(), expected);
    }
}

#[test]
fn marks_and_unfinished_applies_are_causes() {
    let deps = [address("b")];
    let mut marked = record();
    marked.extras.drifted_at = Some(at(0));
    let found = causes(Some(&marked), &present(&deps), false);
    assert_eq!(found, [Reason::DriftEarlier("2001-09-09T01:46:40Z".into())]);
    assert_eq!(
        causes(Some(&marked), &present(&deps), true),
        [Reason::Drift]
    );
    let mut halfway = record();
    halfway.config_hash.clear();
    assert_eq!(
        causes(Some(&halfway), &present(&deps), false),
        [Reason::LastApplyUnfinished]
    );
    let mut tainted = record();
    tainted.tainted = true;
    assert_eq!(
        causes(Some(&tainted), &present(&deps), false),
        [Reason::LastApplyUnfinished]
    );
}

#[test]
fn an_age_that_equals_the_limit_is_within() {
    let age = Age::Every(Duration::from_secs(60), "1m".into());
    assert!(!age.is_older(Some(at(0)), at(60)));
    assert!(age.is_older(Some(at(0)), at(61)));
    assert!(age.is_older(None, at(0)));
    assert!(!age.is_older(Some(at(60)), at(0)), "clocks differ a little");
    assert!(age.is_older(Some(at(61)), at(0)), "a clock was ahead");
    assert!(Age::Always.is_older(Some(at(0)), at(0)));
    assert!(!Age::Never.is_older(Some(at(0)), at(1_000_000)));
}

#[test]
fn a_record_is_read_when_it_is_looked_at_and_old_or_when_something_speaks_against_it() {
    let always = Age::Always;
    let refresh_inputs = RefreshInputs {
        refresh: Refresh::Age,
        age: &always,
        own_age: false,
        looked_at: false,
        lock: None,
        provider_config: None,
    };
    assert_eq!(read_cause(&record(), &refresh_inputs, at(0)), None);
    let looked = RefreshInputs {
        looked_at: true,
        ..refresh_inputs
    };
    assert_eq!(
        read_cause(&record(), &looked, at(0)),
        Some(ReadCause::Older)
    );
    let own = RefreshInputs {
        own_age: true,
        ..refresh_inputs
    };
    assert_eq!(read_cause(&record(), &own, at(0)), Some(ReadCause::Older));

    let never = Age::Never;
    let refresh_inputs = RefreshInputs {
        age: &never,
        ..refresh_inputs
    };
    let mut uncertain = record();
    uncertain.refreshed_at = None;
    let forced = ReadCause::Forced(Reason::OutcomeUnknown);
    assert_eq!(read_cause(&uncertain, &refresh_inputs, at(0)), Some(forced));
    let mut pointed = record();
    pointed.extras.provider_config.digest = Some("d1".into());
    let forced = Some(ReadCause::Forced(Reason::ProviderConfigChanged));
    for (now, expected) in [
        (None, None),
        (Some(Some("d1")), None),
        (Some(Some("d2")), forced.clone()),
        (Some(None), forced),
    ] {
        let config = now.map(|digest| pravo_model::ProviderConfig {
            digest: digest.map(str::to_owned),
            secrets: None,
            plain_parts: None,
        });
        let refresh_inputs = RefreshInputs {
            provider_config: config.as_ref(),
            ..refresh_inputs
        };
        assert_eq!(read_cause(&pointed, &refresh_inputs, at(0)), expected);
        let first = read_cause(&record(), &refresh_inputs, at(0));
        assert_eq!(first.is_some(), now.flatten().is_some(), "a first digest");
    }
}

#[test]
fn what_was_asked_for_decides_before_the_age() {
    let day = Age::Every(Duration::from_secs(86_400), "1d".into());
    let mut uncertain = record();
    uncertain.refreshed_at = None;
    let doubt = Some(ReadCause::Forced(Reason::OutcomeUnknown));
    let all = Some(ReadCause::Forced(Reason::RefreshAll));
    let older = Some(ReadCause::Older);
    for (refresh, looked_at, within, past, in_doubt) in [
        (Refresh::Age, false, None, None, &doubt),
        (Refresh::Age, true, None, older.clone(), &doubt),
        (Refresh::Expired, false, None, older, &doubt),
        (Refresh::All, false, all.clone(), all, &doubt),
        (Refresh::Nothing, true, None, None, &None),
    ] {
        let refresh_inputs = RefreshInputs {
            refresh,
            age: &day,
            own_age: false,
            looked_at,
            lock: None,
            provider_config: None,
        };
        let read = |record: &Record, seconds| read_cause(record, &refresh_inputs, at(seconds));
        assert_eq!(read(&record(), 10), within, "{refresh:?}");
        assert_eq!(read(&record(), 100_000), past, "{refresh:?}");
        assert_eq!(read(&uncertain, 10), *in_doubt, "{refresh:?}");
    }
}

#[test]
fn a_lock_left_by_an_apply_names_it() {
    let lock = Lock {
        addr: address("a"),
        holder: pravo_model::Holder {
            user: "alice".into(),
            host: HostId::new("ci-1"),
            pid: 1,
            pid_start: None,
            command: "pravo apply".into(),
            actor: None,
            reason: None,
            commit: None,
            sequence: None,
            plan: None,
        }
        .into(),
        nonce: "n".into(),
        since: at(0),
        kind: LockKind::Lock,
        expires: None,
        renewed_at: Some(at(0)),
        txn: Some(TransactionId::parse("T1").unwrap()),
        rest: Default::default(),
    };
    let never = Age::Never;
    let refresh_inputs = RefreshInputs {
        refresh: Refresh::Age,
        age: &never,
        own_age: false,
        looked_at: false,
        lock: Some(&lock),
        provider_config: None,
    };
    let Some(ReadCause::Forced(reason)) = read_cause(&record(), &refresh_inputs, at(0)) else {
        panic!("forced");
    };
    assert_eq!(
        reason.to_string(),
        "an apply (txn T1, alice on host ci-1) stopped while this node was locked; \
         its real state is read again whatever the refresh age"
    );
    let of_plan = Lock {
        txn: None,
        ..lock.clone()
    };
    let refresh_inputs = RefreshInputs {
        lock: Some(&of_plan),
        ..refresh_inputs
    };
    assert_eq!(read_cause(&record(), &refresh_inputs, at(0)), None);
}

#[test]
fn an_unread_record_says_how_old_it_is() {
    let age = Age::Every(Duration::from_secs(900), "15m".into());
    assert_eq!(
        not_read(&record(), &age, at(125)).to_string(),
        "not read: the plan did not reach it; the record is 2m old, its refresh age is 15m"
    );
}

/// Each row has the facts that differ from those of an unchanged node, and then the decisions for
/// `-refresh=false` in CUE, for that in a folder, for a quick plan, and for a full one.
/// `tests/conformance/roots/data-without-refresh.txtar` has OpenTofu's answers for the second.
#[test]
fn a_node_is_read_reused_or_left_to_the_apply() {
    let rows = [
        ("resource", ["reuse", "reuse", "reuse", "read"]),
        ("resource, reached", ["reuse", "reuse", "read", "read"]),
        ("resource, new question", ["reuse", "reuse", "read", "read"]),
        ("resource, other files", ["reuse", "reuse", "read", "read"]),
        ("resource, reached, can't ask", ["reuse"; 4]),
        ("resource, no record", ["reuse"; 4]),
        ("data", ["reuse", "read or reuse", "read", "read"]),
        ("data, new question", ["apply", "read", "read", "read"]),
        (
            "data, new question, no record",
            ["apply", "read", "read", "read"],
        ),
        ("data, can't ask", ["apply"; 4]),
        ("data, lasting", ["reuse", "reuse", "reuse", "read"]),
        (
            "data, lasting, new question",
            ["apply", "read", "read", "read"],
        ),
        ("data, young", ["reuse"; 4]),
        (
            "data, young, newer input",
            ["reuse", "read or reuse", "read", "read"],
        ),
        (
            "data, young, other files",
            ["reuse", "read or reuse", "read", "read"],
        ),
    ];
    let plans = [
        (Refresh::Nothing, false),
        (Refresh::Nothing, true),
        (Refresh::Age, true),
        (Refresh::Expired, true),
    ];

    let (record, day) = (
        record(),
        Age::Every(Duration::from_secs(86_400), "1d".into()),
    );
    for (row, expected) in rows {
        let has = |fact| row.split(", ").any(|it| it == fact);
        let decided = plans.map(|(refresh, always_reads_data)| {
            let facts = ReadFacts {
                mode: if has("data") {
                    Mode::Data
                } else {
                    Mode::Managed
                },
                record: (!has("no record")).then_some(&record),
                inputs: RefreshInputs {
                    refresh,
                    age: if has("young") { &day } else { &Age::Always },
                    own_age: false,
                    looked_at: has("reached"),
                    lock: None,
                    provider_config: None,
                },
                can_ask: !has("can't ask"),
                is_new_question: has("new question"),
                has_other_files: has("other files"),
                has_newer_input: has("newer input"),
                has_lasting_answer: has("lasting"),
                always_reads_data,
            };
            match decide_read(&facts, at(10)) {
                ReadDecision::Read(_) => "read",
                ReadDecision::ReadOrReuse(_) => "read or reuse",
                ReadDecision::Reuse => "reuse",
                ReadDecision::LeaveToApply => "apply",
            }
        });
        assert_eq!(decided, expected, "{row}");
    }
}
