//! A root that publishes holds Terraform's lock for as long as the file lacks a change.

use super::shared_folder::{Kind, Shared, apply};
use crate::support::world::{has, wait_until};
use pravo_test_bucket::Fault;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::io::{BufRead, BufReader};
use std::process::Stdio;

const BUCKETS: [Kind; 4] = [Kind::LockFile, Kind::Table, Kind::Azure, Kind::Google];
const SERVERS: [Kind; 2] = [Kind::Server("http"), Kind::Server("cloud")];
const DENIED: Fault = Fault::Refuse(403, "AccessDenied");

/// Applies the second object alone.
const SECOND: &str = "apply -auto-approve -var size=2 -target=terraform_data.part[1]";

fn folder(kind: Kind) -> Shared {
    Shared::new(kind, &["pravo"])
}

#[track_caller]
fn assert_free_with(shared: &Shared, objects: usize) {
    assert!(!shared.is_locked());
    assert_eq!(shared.ids_in_file().len(), objects);
}

#[test]
fn jobs_share_the_lock_and_the_last_releases_it() {
    for kind in BUCKETS.into_iter().chain([Kind::Disk]) {
        let shared = folder(kind);
        let slow = shared.start_held("pravo", 1);
        shared.ends(0, "pravo", SECOND);
        assert!(shared.is_locked(), "{kind:?}");

        shared.finish(0, slow, 1);
        assert_free_with(&shared, 2);
    }
}

#[test]
fn jobs_take_turns_on_a_server() {
    for kind in SERVERS {
        let shared = folder(kind);
        let slow = shared.start_held("pravo", 1);
        let (output, writer) = std::io::pipe().unwrap();
        let mut next = shared
            .command("pravo", SECOND)
            .stdout(writer.try_clone().unwrap())
            .stderr(writer)
            .spawn()
            .unwrap();

        let mut lines = BufReader::new(output).lines().map(Result::unwrap);
        assert!(
            lines.any(|it| it.contains("who holds the lock")),
            "{kind:?}"
        );
        assert!(shared.is_locked() && !shared.world.dir.join("began1").exists());

        shared.finish(0, slow, 1);
        assert!(
            next.wait().unwrap().success(),
            "{:?}",
            Vec::from_iter(lines)
        );
        assert_free_with(&shared, 2);
    }
}

#[test]
fn the_next_apply_releases_the_lock_of_a_killed_job() {
    for kind in BUCKETS.into_iter().chain(SERVERS).chain([Kind::Disk]) {
        let shared = folder(kind);
        let mut job = shared.start_held("pravo", 1);
        job.kill().unwrap();
        job.wait().unwrap();
        shared.let_go(1);
        assert!(shared.is_locked(), "{kind:?}");

        shared.ends(0, "pravo", &apply(1));
        assert_free_with(&shared, 1);
    }
}

#[test]
fn a_job_publishes_the_state_that_it_has_locked() {
    let shared = folder(Kind::LockFile);
    let job = shared.start_held("pravo", 1);
    shared.ends(0, "pravo", "workspace new other");
    shared.world.write("unfinished.tf", "resource {");

    shared.finish(0, job, 1);
    assert_free_with(&shared, 1);
}

#[test]
fn a_job_on_another_machine_counts_until_its_entry_is_old() {
    let shared = folder(Kind::LockFile);
    let key = format!("{}.pravo/tfstate-lock.json", shared.key());
    let plant = |time: &str| {
        let job = json!({"who": "bob", "host": "elsewhere", "pid": 7, "entered_at": time});
        let list = json!({"id": "shared", "is_closed": false, "jobs": {"other": job}});
        shared
            .site
            .server()
            .store()
            .plant(&key, list.to_string().into_bytes());
    };

    plant("2999-01-01T00:00:00.000Z");
    shared.ends(0, "pravo", &apply(1));
    assert!(shared.is_locked());

    has(
        &shared.ends(0, "pravo", "state locks"),
        "by bob (pid 7 on elsewhere), with the ID shared",
    );
    shared.ends(0, "pravo", "force-unlock -force shared");
    assert_free_with(&shared, 1);

    plant("2999-01-01T00:00:00.000Z");
    shared.ends(0, "pravo", &apply(1));
    assert!(shared.is_locked());
    plant("2020-01-01T00:00:00.000Z");
    has(&shared.ends(0, "pravo", &apply(1)), "No changes");
    assert_free_with(&shared, 1);
}

#[test]
fn a_missing_right_to_lock_stops_a_job_before_any_change() {
    let cases = [
        (Kind::LockFile, ".tflock", "s3:PutObject"),
        (Kind::Table, "PutItem", "dynamodb:PutItem"),
        (Kind::Azure, "comp=lease", "Storage Blob Data Contributor"),
        (Kind::Google, ".tflock", "roles/storage.objectUser"),
    ];
    for (kind, part, right) in cases {
        let shared = folder(kind);
        shared
            .site
            .server()
            .fail(move |it| (it.method != "GET" && it.text().contains(part)).then_some(DENIED));

        let printed = shared.ends(1, "pravo", &apply(1));
        has(&printed, "cannot take Terraform's lock");
        has(&printed, right);
        assert!(!shared.world.dir.join("began0").exists());
    }
}

#[test]
fn lost_answers_of_a_bucket_leave_no_lock() {
    for kind in BUCKETS {
        let shared = folder(kind);
        let mut seen = BTreeSet::new();
        shared.site.server().fail(move |request| {
            let action = request
                .header("x-amz-target")
                .or(request.header("x-ms-lease-action"));
            let is_first = seen.insert(format!(
                "{} {} {action:?} {}",
                request.method,
                request.key,
                request.header("if-match").is_some()
            ));
            is_first.then_some(Fault::LoseAnswer)
        });

        shared.ends(0, "pravo", &apply(1));
        assert_free_with(&shared, 1);
    }
}

#[test]
fn failures_of_a_server_leave_no_lock() {
    let cases = [
        ("http", ["LOCK /lock", "POST /state", "UNLOCK /lock"]),
        ("cloud", ["/lock", "/state-versions", "/unlock"]),
    ];
    // Each retry pauses for seconds.
    std::thread::scope(|scope| {
        for (name, requests) in cases {
            for fault in [Fault::Refuse(503, ""), Fault::FailAfter, Fault::LoseAnswer] {
                scope.spawn(move || {
                    let shared = folder(Kind::Server(name));
                    shared.server.state().faults = requests.map(|it| (it, fault)).into();

                    shared.ends(0, "pravo", &apply(1));
                    assert_eq!(shared.server.state().faults, []);
                    assert_free_with(&shared, 1);
                });
            }
        }
    });
}

#[test]
fn a_lock_that_stays_is_named() {
    for (request, message) in [
        ("POST /state", "is not up to date"),
        ("UNLOCK /lock", "may not be released"),
    ] {
        let shared = folder(Kind::Server("http"));
        shared.server.state().faults = vec![(request, DENIED); 9];

        let printed = shared.ends(1, "pravo", &apply(1));
        let lock = shared.server.state().lock.clone().unwrap();
        has(&printed, message);
        has(
            &printed,
            &format!("force-unlock {}", lock["ID"].as_str().unwrap()),
        );

        shared.server.state().faults.clear();
        has(&shared.ends(0, "pravo", &apply(1)), "No changes");
        assert_free_with(&shared, 1);
    }
}

#[test]
fn a_version_that_was_never_written_has_no_successor() {
    let shared = folder(Kind::Server("http"));
    shared.ends(0, "pravo", &apply(1));
    shared.server.state().faults = vec![("POST /state", DENIED)];
    shared.ends(1, "pravo", &apply(2));

    let mut theirs: Value = serde_json::from_slice(&shared.file()).unwrap();
    theirs["serial"] = json!(9_000_000);
    shared.server.state().lock = None;
    shared.server.state().file = Some(theirs.to_string().into_bytes());
    has(
        &shared.ends(1, "pravo", &apply(2)),
        "part[1] is only in pravo's state",
    );
}

#[test]
fn a_first_signal_lets_an_edit_publish_and_release() {
    let shared = folder(Kind::Server("http"));
    shared.ends(0, "pravo", &apply(2));
    shared.server.state().faults = vec![("POST /state", Fault::Refuse(503, ""))];

    let mut edit = shared
        .command("pravo", "state rm terraform_data.part[1]")
        .stdout(Stdio::null())
        .spawn()
        .unwrap();
    wait_until(|| shared.server.state().faults.is_empty());
    kill_process(Pid::from_child(&edit), Signal::TERM).unwrap();
    edit.wait().unwrap();
    assert_free_with(&shared, 1);
}

#[test]
fn a_pull_during_an_apply_is_not_pushed_over_it() {
    let shared = folder(Kind::Disk);
    shared.world.write("_pravo.cue", "");
    let job = shared.start_held("pravo", 1);
    let pulled = shared.command("pravo", "state pull").output().unwrap();
    shared.finish(0, job, 1);

    let mut file: Value = serde_json::from_slice(&pulled.stdout).unwrap();
    file["serial"] = json!(file["serial"].as_u64().unwrap() + 1);
    shared.world.write("edited.json", file.to_string());
    has(
        &shared.ends(1, "pravo", "state push edited.json"),
        "pull the state again",
    );
}

#[test]
fn azure_keeps_a_snapshot_if_the_backend_asks_for_it() {
    let shared = folder(Kind::Azure);
    shared.ends(0, "pravo", &apply(1));
    let before = shared.file();

    shared.set("azurerm", "snapshot", &json!(true));
    shared.ends(0, "pravo", &apply(2));
    assert_eq!(shared.site.server().store().snapshots, [before]);
}

#[test]
fn a_state_publishes_until_a_checkout_turns_that_off() {
    let shared = folder(Kind::LockFile);
    shared.ends(0, "pravo", &apply(1));
    std::fs::remove_file(shared.world.dir.join("_pravo.cue")).unwrap();

    for (size, settings) in [(2, ""), (3, "publish_tfstate = false"), (4, "")] {
        shared.world.write("pravo.hcl", settings);
        shared.ends(0, "pravo", &apply(size));
        assert_free_with(&shared, 2);
    }
}

#[test]
fn an_apply_names_the_lock_that_it_leaves_to_another_job_and_its_advice_releases_that() {
    let shared = folder(Kind::LockFile);
    shared.ends(0, "pravo", &apply(1));

    // A job on another machine has lost its keys, and so could not say that it has ended.
    let server = shared.site.server();
    let job = json!({
        "who": "runner",
        "host": "another",
        "pid": 1,
        "entered_at": pravo_model::Time::from_unix_ms(4_000_000_000_000),
    });
    let list = json!({"id": "left", "is_closed": false, "jobs": {"one": job}});
    let key = format!("{}.pravo/tfstate-lock.json", shared.key());
    server.store().plant(&key, list.to_string().into_bytes());

    for size in [1, 2] {
        let printed = shared.ends(0, "pravo", &apply(size));
        has(&printed, "release it with \"pravo force-unlock left\"");
        assert!(shared.is_locked());
    }
    shared.ends(0, "pravo", "force-unlock -force left");
    assert_free_with(&shared, 2);
}
