//! Applies that lose their bucket or their keys for longer than a few attempts.

use crate::support::bucket::served;
use crate::support::commands::{APPLY, ended};
use crate::support::estate::Estate;
use crate::support::things::edit;
use crate::support::world::{has, wait_until};
use pravo_test_bucket::{Fault, Server};
use rustix::process::{Pid, Signal, kill_process};
use std::fs;
use std::process::{Child, Stdio};
use std::time::{Duration, Instant};

const DOWN: Fault = Fault::Refuse(503, "ServiceUnavailable");

/// Lets every request fail from the write of the record of `a` on, for so long.
fn fail_from_record(server: &Server, fault: Fault, span: Duration) {
    let mut since = None;
    server.fail(move |request| {
        if request.method == "PUT" && request.key == "resources/a.json" {
            since.get_or_insert_with(Instant::now);
        }
        since.is_some_and(|it| it.elapsed() < span).then_some(fault)
    });
}

fn recovery_files(estate: &Estate) -> Vec<String> {
    let entries = fs::read_dir(&estate.world.dir).unwrap();
    let names = entries.map(|it| it.unwrap().file_name().into_string().unwrap());
    names
        .filter(|it| it.starts_with("pravo.recovery-") && it.ends_with(".json"))
        .collect()
}

/// Starts an apply that waits for the bucket with the record of `a`.
fn waiting_apply() -> (Estate, Server, Child) {
    let (estate, server) = served(&[], "a: T");
    fail_from_record(&server, DOWN, Duration::MAX);
    let apply = estate.start(APPLY);
    wait_until(|| !recovery_files(&estate).is_empty());
    (estate, server, apply)
}

/// Checks that no apply creates `a` again, and that the advised command records it.
fn assert_recovers(estate: &Estate, server: &Server) {
    server.store().faults = None;
    has(&estate.ends(0, "plan"), "Warning: the state lacks");
    estate.ends(1, "plan -out p");

    let refusal = estate.ends(1, APPLY);
    let (_, advised) = refusal.split_once("record it first: pravo ").unwrap();
    estate.ends(0, advised.lines().next().unwrap());
    estate.apply();
    assert_eq!(estate.deeds(), ["create a"]);
    assert_eq!(recovery_files(estate), [""; 0]);
}

#[test]
fn an_apply_outlasts_an_outage_whatever_the_number_of_attempts() {
    let (estate, server) = served(&[], "a: T; b: T & {note: a.id}");
    fail_from_record(&server, DOWN, Duration::from_secs(9));

    let mut apply = estate.command(&["apply", "-auto-approve"]);
    apply.env("AWS_MAX_ATTEMPTS", "1");
    apply.stdout(Stdio::piped()).stderr(Stdio::piped());
    let (code, reported) = ended(apply.spawn().unwrap());

    assert_eq!(code, 0, "{reported}");
    has(&reported, "Waiting for the state, for at most 9m");
    has(&reported, "The state answers again.");
    assert_eq!(estate.deeds(), ["create a", "create b"]);
    assert_eq!(recovery_files(&estate), [""; 0]);
}

#[test]
fn an_interrupt_ends_the_wait_with_a_recovery_file() {
    let (estate, server, apply) = waiting_apply();
    kill_process(Pid::from_child(&apply), Signal::INT).unwrap();

    let (code, reported) = ended(apply);
    assert_eq!(code, 1, "{reported}");
    has(&reported, "run: pravo state recover pravo.recovery-");
    assert_recovers(&estate, &server);
}

#[test]
fn a_kill_during_the_wait_loses_no_result() {
    let (estate, server, mut apply) = waiting_apply();
    apply.kill().unwrap();
    apply.wait().unwrap();
    estate.world.wait_for_silence();
    assert_recovers(&estate, &server);
}

#[test]
fn after_expired_keys_the_file_is_needed_once() {
    let (estate, server) = served(&[], "a: T");
    fail_from_record(&server, Fault::Refuse(400, "ExpiredToken"), Duration::MAX);
    has(&estate.ends(1, APPLY), "renew them");
    estate.world.shell("mkdir kept; cp pravo.recovery-* kept");
    assert_recovers(&estate, &server);

    // A job that gets the file from an artifact has it again, and it fits the state once more.
    estate.ends(0, "destroy -auto-approve");
    estate.world.shell("mv kept/* .");
    estate.apply();
    assert_eq!(recovery_files(&estate).len(), 1);
}

#[test]
fn a_recovery_file_that_cannot_be_read_stops_an_apply() {
    let (estate, _server) = served(&[], "a: T");
    estate.world.write("pravo.recovery-1.json", "{");
    has(&estate.ends(1, APPLY), "if it is not needed, remove it");
    assert_eq!(estate.deeds(), [""; 0]);
}

#[test]
fn a_second_job_waits_for_a_slow_write_and_git_ignores_its_file() {
    let (estate, server) = served(&[], "a: T");
    estate.world.shell("mkdir .git");
    server.fail(|request| {
        (request.method == "PUT" && request.key == "resources/a.json").then_some(DOWN)
    });
    let first = estate.start(APPLY);
    wait_until(|| !recovery_files(&estate).is_empty());
    has(
        &estate.world.read(".git/info/exclude"),
        "\npravo.recovery-*.json*\n",
    );

    has(&estate.ends(4, APPLY), "a running apply has yet to record");
    let second = estate.start(&format!("{APPLY} -lock-timeout=2m"));
    server.store().faults = None;
    for (code, printed) in [ended(first), ended(second)] {
        assert_eq!(code, 0, "{printed}");
    }
    assert_eq!(estate.deeds(), ["create a"]);
}

#[test]
fn an_apply_that_deletes_its_own_bucket_leaves_all_other_records() {
    let (estate, server) = served(&[], "bucket: T; kept: T");
    estate.apply();
    edit(&estate, "kept: T");
    let mut is_gone = false;
    server.fail(move |request| {
        is_gone |= request.method != "GET" && request.key == "resources/bucket.json";
        is_gone.then_some(Fault::Refuse(404, "NoSuchBucket"))
    });

    let printed = estate.ends(1, APPLY);
    let (_, advised) = printed
        .split_once("new backend or state, and run: pravo ")
        .unwrap();
    estate.world.shell("rm state.cue");
    estate.ends(0, advised.lines().next().unwrap());
    assert_eq!(estate.ends(0, "state list"), "kept\n");
    estate.ends(0, "plan -detailed-exitcode");
}

#[test]
fn a_conflict_or_a_rate_limit_passes() {
    for fault in [
        Fault::Refuse(409, "ConditionalRequestConflict"),
        Fault::Refuse(400, "Throttling"),
    ] {
        let (estate, server) = served(&[], "a: T");
        fail_from_record(&server, fault, Duration::from_secs(2));
        estate.apply();
        assert_eq!(estate.deeds(), ["create a"]);
    }
}

#[test]
fn a_full_store_is_waited_for_only_once_there_are_results() {
    const FULL: Fault = Fault::Refuse(507, "XMinioStorageFull");

    let (estate, server) = served(&[], "a: T");
    estate.ends(0, "plan");
    server.fail(|it| (it.method == "PUT" && it.key.ends_with(".lock")).then_some(FULL));
    has(&estate.ends(1, APPLY), "make room in the store");
    assert_eq!(estate.deeds(), [""; 0]);

    fail_from_record(&server, FULL, Duration::from_secs(2));
    estate.apply();
}
