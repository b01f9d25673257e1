//! Applies on a bucket that fails.

use crate::support::bucket::{MINIO, served};
use crate::support::commands::{APPLY, assert_unlocked, ended, recover};
use crate::support::things::{edit, things};
use crate::support::world::{Dice, has, wait_until};
use pravo_test_bucket::{Fault, Quirk, Request};
use serde_json::json;
use std::collections::BTreeMap;

fn some_fault(dice: &mut Dice, request: &Request) -> Option<Fault> {
    let mut faults = vec![
        Fault::LoseAnswer,
        Fault::FailAfter,
        Fault::Reset,
        Fault::SlowBody,
        Fault::CutBody,
        Fault::Refuse(500, "InternalError"),
        Fault::Refuse(503, "SlowDown"),
        Fault::Refuse(400, "ExpiredToken"),
    ];
    if request.is_conditional() {
        faults.extend([
            Fault::Refuse(409, "ConditionalRequestConflict"),
            Fault::Refuse(412, "PreconditionFailed"),
        ]);
    } else if request.method == "LIST" {
        faults.extend([Fault::StaleListing; 8]);
    }
    (dice.below(4) == 0).then(|| faults[dice.index(faults.len())])
}

/// Each round creates four things, updates four and deletes four, while a quarter of the requests
/// fail. Whatever an apply reports, one more without faults must leave each deed done once.
fn survives_faults(quirks: &[Quirk]) {
    let short = |round: usize| {
        let new: String = (0..4)
            .map(|n| format!("r{round}x{n}: T & {{note: t{n}.id}};"))
            .collect();
        format!("{}{new}o: #Output & {{value: {round}}}", things(4, round))
    };
    let (estate, server) = served(quirks, &short(0));
    estate.apply();
    estate.forget();
    let (mut round, mut codes) = (0, BTreeMap::<i32, usize>::new());
    while server.store().injected.values().sum::<usize>() < pravo_trials::rounds(120, 500) as usize
    {
        round += 1;
        edit(&estate, &short(round));
        let mut dice = Dice(round as u64);
        server.store().clock_ahead = [0, 240, -240][round % 3];
        server.fail(move |request| some_fault(&mut dice, request));
        let stale_listings = || server.store().injected.get(&Fault::StaleListing).copied();
        let before = stale_listings();
        let (code, reported) = ended(estate.start(APPLY));
        server.store().faults = None;
        *codes.entry(code).or_default() += 1;
        let count = |verb| {
            estate
                .asked("apply")
                .iter()
                .filter(|call| call[verb].is_null())
                .count()
        };
        let done = format!(
            "{} added, 4 changed, {} destroyed",
            count("prior"),
            count("planned")
        );
        has(&reported, if code == 0 { &done } else { "Error: " });
        // A record that a stale listing hides is deleted by the next apply.
        if code != 0 || stale_listings() != before {
            recover(&estate);
            estate.apply();
        }
        let deeds = (0..4).flat_map(|n| {
            [
                format!("create r{round}x{n}"),
                format!("update t{n}"),
                format!("delete r{}x{n}", round - 1),
            ]
        });
        let (mut wanted, mut done) = (deeds.collect::<Vec<_>>(), estate.deeds());
        wanted.sort();
        done.sort();
        assert_eq!(done, wanted, "{reported}");
        assert_unlocked(&estate);
        // After a listing of today's state, no later one could be stale.
        if round % 2 == 0 {
            estate.ends(0, "plan -detailed-exitcode");
        }
    }
    estate.ends(0, "plan -detailed-exitcode");
    println!("exit codes {codes:?} after {:?}", server.store().injected);
    assert!(codes[&0] * 4 > round * 3, "{codes:?}");
}

#[test]
fn no_fault_loses_or_doubles_a_change() {
    survives_faults(&[]);
}

#[test]
fn no_fault_loses_or_doubles_a_change_without_conditional_deletes() {
    survives_faults(&MINIO);
}

#[test]
fn an_apply_whose_every_write_loses_its_first_answer_succeeds() {
    let (estate, server) = served(&[], "a: T");
    let mut seen = std::collections::HashSet::new();
    server.fail(move |request| {
        let write = format!(
            "{} {} {:?}",
            request.method,
            request.key,
            request.header("if-match")
        );
        (request.is_conditional() && seen.insert(write)).then_some(Fault::LoseAnswer)
    });
    estate.apply();
    estate.ends(0, "destroy -auto-approve");
    assert_eq!(estate.deeds(), ["create a", "delete a"]);
    assert_eq!(server.keys("locks/"), [""; 0]);
}

#[test]
fn a_delete_that_has_to_be_sent_again_does_not_condemn_the_store() {
    for (status, code, exit_code, verdict) in [
        (409, "ConditionalRequestConflict", 0, ""),
        (500, "InternalError", 1, "run the check again"),
    ] {
        let (estate, server) = served(&[], "");
        let mut has_failed = false;
        server.fail(move |request| {
            let is_due = request.method == "DELETE" && request.key.ends_with("/absent");
            (is_due && !std::mem::replace(&mut has_failed, true))
                .then_some(Fault::Refuse(status, code))
        });
        has(&estate.ends(exit_code, "state check-store"), verdict);
        assert_eq!(server.store().injected.len(), 1);
    }
}

#[test]
fn a_store_that_lists_only_whole_directories_keeps_a_state() {
    let (estate, server) = served(&[], "a: T");
    server.fail(|request| {
        let prefix = request.parameter("prefix")?;
        if request.parameter("start-after").is_some() {
            return Some(Fault::Refuse(501, "NotImplemented"));
        }
        (!prefix.ends_with('/')).then_some(Fault::Refuse(400, "InvalidRequest"))
    });

    estate.apply();
    for line in ["state check-store", "destroy -auto-approve"] {
        estate.ends(0, line);
    }
    assert_eq!(estate.deeds(), ["create a", "delete a"]);
    assert!(!server.store().injected.is_empty());
}

/// Answers that say "no such key" are among them, which differ from other 404s by their body.
#[test]
fn an_apply_whose_every_first_answer_breaks_off_succeeds() {
    for quirks in [&[][..], &MINIO] {
        let (estate, server) = served(quirks, "a: T");
        let mut seen = std::collections::HashSet::new();
        server.fail(move |request| {
            let is_first = seen.insert(format!("{} {}", request.method, request.key));
            is_first.then_some(Fault::CutBody)
        });
        estate.apply();
        estate.ends(0, "destroy -auto-approve");
        assert_eq!(estate.deeds(), ["create a", "delete a"]);
    }
}

#[test]
fn credentials_are_read_again_three_times_whatever_else_failed() {
    let (estate, server) = served(&[], "a: T");
    estate.apply();
    for (others, expired, code) in [(0, 3, 0), (3, 3, 0), (0, 4, 1), (2, 4, 1)] {
        let mut faults = std::iter::repeat_n(Fault::Refuse(503, "SlowDown"), others).chain(
            std::iter::repeat_n(Fault::Refuse(400, "ExpiredToken"), expired),
        );
        server.fail(move |request| (request.key == "outputs.json").then(|| faults.next())?);
        estate.ends(code, "plan");
    }
}

#[test]
fn a_stale_listing_makes_a_plan_stale_and_creates_nothing_twice() {
    let (estate, server) = served(&[], "a: T");
    estate.apply();
    server.fail(|request| (request.method == "LIST").then_some(Fault::StaleListing));
    has(&estate.ends(3, APPLY), "a changed in state");
    assert_eq!(estate.deeds(), ["create a"]);
}

#[test]
fn after_a_kill_the_bucket_has_all_but_what_was_in_flight() {
    let (mut estate, server) = served(&[], &things(50, 1));
    estate.rules =
        json!([{"call": "apply", "name": "t0", "delay": 60_000}, {"call": "apply", "delay": 200}]);
    let mut apply = estate.start(APPLY);
    wait_until(|| server.keys("resources/").len() >= 25);
    apply.kill().unwrap();
    apply.wait().unwrap();
    estate.world.wait_for_silence();
    let (begun, reported) = (estate.deeds(), estate.ends(0, "plan"));
    let recorded = server.keys("resources/");
    has(&reported, &format!("Plan: {} to add", 50 - recorded.len()));
    for name in begun.iter().map(|deed| &deed["create ".len()..]) {
        let is_named = reported.contains(&format!("Warning: {name}: an apply"));
        assert_ne!(
            recorded.contains(&format!("resources/{name}.json")),
            is_named,
            "{name}: {reported}"
        );
    }
}
