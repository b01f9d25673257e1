//! A state in a bucket: settings, credentials, and the ways in which stores differ.

mod aws;

use crate::support::bucket::{MINIO, keep_at, served};
use crate::support::commands::{APPLY, assert_unlocked};
use crate::support::estate::{Estate, Judged};
use crate::support::site::Site;
use crate::support::things::{edit, fresh};
use crate::support::world::{KEYS, has, text};
use pravo_test_bucket::{Fault, Quirk};
use serde_json::json;

pub(super) fn whole_life(estate: &Estate) {
    edit(
        estate,
        r#"a: T; b: T & {note: a.id}; list: "é /+": T & {name: "odd"}; o: #Output & {value: 1}"#,
    );
    has(&estate.ends(0, APPLY), "3 added");
    has(&estate.ends(0, "plan -refresh=all"), "No changes");
    assert_eq!(estate.json("output"), json!({"o": 1}));
    edit(estate, r#"c: T & {$from: "a", name: "a", size: 2}"#);
    estate.ends(0, "plan --reserve 1h --actor ann");
    has(&estate.ends(4, APPLY), "is reserved by ann");
    has(
        &estate.ends(0, "apply -auto-approve --actor ann"),
        "0 added, 1 changed, 2 destroyed",
    );
    assert_eq!(estate.ends(0, "state list"), "c\n");
    has(&estate.ends(0, "apply -auto-approve -replace c"), "1 added");
    has(&estate.ends(0, "destroy -auto-approve"), "1 destroyed");
    assert_unlocked(estate);
    assert!(!estate.world.dir.join("pravo.state").exists());
}

#[test]
fn any_store_passes_the_check_and_keeps_a_state() {
    let site = Site::any(&[]);
    let estate = site.estate("");
    has(&estate.ends(0, "state check-store"), "is safe to lock");
    whole_life(&estate);
}

#[test]
fn a_store_without_conditional_deletes_marks_locks_as_free() {
    for quirks in [&MINIO[..], &[Quirk::DeletesAnyway, Quirk::Encrypts]] {
        let (estate, server) = served(quirks, "");
        assert_eq!(
            estate.json("state check-store")["conditional_deletes"],
            false
        );
        assert_eq!(server.keys(""), [""; 0]);
        whole_life(&estate);
        assert_eq!(
            (server.keys("locks/").len(), server.keys("resources/").len()),
            (4, 0)
        );
    }
}

#[test]
fn bare_tags_and_short_pages_change_nothing() {
    let (estate, server) = served(&[Quirk::WantsBareTags, Quirk::ShortPages], "");
    whole_life(&estate);
    let mut left = server.keys("");
    left.retain(|key| !key.starts_with("txn/"));
    assert_eq!(left, ["cache/probe.1", "meta.json", "outputs.json"]);
}

#[test]
fn a_store_that_ignores_a_condition_is_refused_by_its_name() {
    for (quirk, name) in [
        (Quirk::IgnoresIfNoneMatch, "If-None-Match"),
        (Quirk::IgnoresIfMatch, "If-Match"),
    ] {
        let (estate, server) = served(&[quirk], "a: T");
        for line in [APPLY, "state check-store", APPLY] {
            has(
                &estate.ends(1, line),
                &format!("its store ignores {name} on PUT"),
            );
        }
        assert_eq!((server.keys(""), estate.deeds()), (vec![], vec![]));
    }
    let (estate, server) = served(&[Quirk::Racy], "");
    has(
        &estate.ends(1, "state check-store"),
        "cannot be locked safely",
    );
    assert_eq!(server.keys(""), [""; 0]);
}

#[test]
fn a_directory_passes_the_check_and_nothing_is_left() {
    let estate = fresh("");
    assert_eq!(
        estate.json("state check-store")["conditional_deletes"],
        true
    );
    let left = estate.world.dir.join("pravo.state").read_dir().unwrap();
    assert_eq!(left.count(), 0);
}

#[test]
fn no_refusal_is_taken_for_an_empty_state() {
    let (estate, server) = served(&[], "a: T");
    estate.apply();
    for (status, code, advice) in [
        (404, "NoSuchBucket", "create the bucket"),
        (404, "", "check endpoint"),
        (403, "AccessDenied", "s3:ListBucket"),
        (301, "PermanentRedirect", "set region"),
        (400, "ExpiredToken", "renew them"),
    ] {
        for key in ["meta.json", "resources/", "locks/", "outputs.json"] {
            server.fail(move |request| (request.key == key).then_some(Fault::Refuse(status, code)));
            let reported = estate.ends(1, "plan");
            has(&reported, advice);
            has(&reported, &format!("s3://pravo-test/{key}"));
        }
    }
}

#[test]
fn settings_win_over_the_environment_and_no_key_is_kept_or_logged() {
    let (estate, server) = served(&[], "a: T & {token: \"hush-token\"}");
    estate.world.write(
        ".aws/credentials",
        "[team]\naws_access_key_id = of-profile\naws_secret_access_key = hush-1\n",
    );
    for (settings, key) in [
        ("", KEYS.0),
        ("profile: \"team\"", "of-profile"),
        ("access_key: \"written\", secret_key: \"hush-2\"", "written"),
    ] {
        keep_at(&estate, &server.endpoint(), settings);
        for words in [
            &["apply", "-auto-approve"][..],
            &["plan"],
            &["plan", "-out", ".cache/p"],
        ] {
            let output = estate
                .command(words)
                .env("PRAVO_LOG", "trace,h2=trace")
                .output()
                .unwrap();
            assert!(output.status.success() && !text(&output.stderr).contains("hush-"));
            assert_eq!(server.store().access_key, key);
        }
        assert_eq!(estate.world.holding(".cache", "hush-"), [""; 0]);
    }
}

#[test]
fn wrong_settings_are_named_and_init_asks_no_server() {
    let (estate, server) = served(&[], "a: T");
    estate.ends(0, "init");
    estate.ends(0, "validate");
    for (more, problem) in [
        ("bucket: \"s3://b\"", "without s3://"),
        ("prefix: \"a//b\"", "single slashes"),
        ("prefix: \"a/../b\"", "single slashes"),
        ("prefix: string", "not concrete"),
        ("key: \"x\"", "has no field \"key\""),
        ("path: \"x\"", "has no field \"path\""),
        ("access_key: \"x\"", "want both"),
        ("region: 1", "want a non-empty string"),
        ("encrypt: \"yes\"", "want true or false"),
        ("encrypt: false, kms_key_id: \"k\"", "contradicts"),
        ("assume_role: \"arn\"", "want {role_arn"),
        ("assume_role: {}", "needs a role_arn"),
        ("assume_role: arn: \"a\"", "has no field \"arn\""),
        ("assume_role: role_arn: string", "not concrete"),
        (
            "assume_role: {role_arn: \"a\", duration: \"1s\"}",
            "want a duration",
        ),
    ] {
        keep_at(&estate, &server.endpoint(), more);
        has(&estate.ends(6, "plan"), problem);
    }
    assert_eq!(server.store().log, []);
}

#[test]
fn the_clock_of_the_bucket_ages_locks() {
    let (estate, server) = served(&[], "a: T");
    estate.ends(0, "plan --reserve 5m --actor ann");
    server.store().clock_ahead = -390;
    has(
        &estate.ends(4, APPLY),
        "Warning: the clock of this machine is 6m ahead of",
    );
    server.store().clock_ahead = 390;
    has(
        &estate.ends(0, APPLY),
        "Warning: the clock of this machine is 6m behind",
    );
}

#[test]
fn requests_go_through_the_proxy_of_the_environment() {
    use std::io::{BufRead, BufReader};
    let listen = || std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    for (scheme, variable, request) in [
        ("http", "HTTP_PROXY", "GET http://"),
        ("https", "HTTPS_PROXY", "CONNECT "),
    ] {
        let (estate, store, proxy) = (fresh(""), listen(), listen());
        let [at, through] = [&store, &proxy].map(|server| server.local_addr().unwrap());
        keep_at(&estate, &format!("{scheme}://{at}"), "");
        let (heard, first_line) = crossbeam_channel::bounded(1);
        std::thread::spawn(move || {
            let (stream, _) = proxy.accept().unwrap();
            heard.send(BufReader::new(&stream).lines().next().unwrap().unwrap())
        });
        let mut list = estate.command(&["state", "list"]);
        list.env(variable, format!("http://{through}"))
            .env("AWS_MAX_ATTEMPTS", "1");
        assert_eq!(list.judged(&estate).status.code(), Some(1));
        has(&first_line.try_recv().unwrap(), &format!("{request}{at}"));
    }
}

#[test]
fn a_freed_lock_is_taken_and_given_back_with_two_requests() {
    let (estate, server) = served(&MINIO, "a: T");
    estate.ends(0, APPLY);
    edit(&estate, "a: T & {size: 2}");
    server.store().log.clear();
    estate.ends(0, "apply -auto-approve -refresh=false");
    let log = std::mem::take(&mut server.store().log);
    let verbs = log
        .iter()
        .filter_map(|(request, _)| request.strip_suffix(" locks/a.lock"));
    assert_eq!(Vec::from_iter(verbs), ["PUT", "PUT"]);
}
