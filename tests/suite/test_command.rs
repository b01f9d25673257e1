//! `pravo test` against the provider of the tests: what reaches it, and what a kill leaves.

use crate::support::estate::{Estate, Judged, PROVIDER_BLOCKS};
use crate::support::world::{has, text, wait_until};
use pravo_test_bucket::{BUCKET, Server};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::json;
use std::collections::BTreeSet;

const ROOT: &str = r#"
variable "note" { default = "first" }
resource "test_thing" "a" {
  name = "a"
  note = var.note
}
resource "test_thing" "b" {
  name       = "b"
  depends_on = [test_thing.a]
}
"#;

const TWO_RUNS: &str = r#"run "one" {}; run "two" {; variables { note = "second" }; }"#;

const OVERRIDE_B: &str = "override_resource { target = test_thing.b }";

/// Returns a folder with one test file, in which a semicolon stands for the end of a line.
fn folder(tests: &str) -> Estate {
    let estate = Estate::installed("");
    estate.remove_specification();
    estate
        .world
        .write("main.tf", [PROVIDER_BLOCKS, ROOT].concat());
    estate
        .world
        .write("main.tftest.hcl", tests.replace(';', "\n"));

    estate.ends(0, "init");
    estate.forget();
    estate
}

/// Returns the things that the provider was asked to create, and not to delete afterwards.
fn things_left(estate: &Estate) -> BTreeSet<String> {
    let mut left = BTreeSet::new();
    for deed in estate.deeds() {
        match deed.split_once(' ').unwrap() {
            ("delete", name) => left.remove(name),
            (_, name) => left.insert(name.to_owned()),
        };
    }
    left
}

#[test]
fn the_backend_of_the_root_gets_no_request() {
    let server = Server::start(&[]);
    let estate = folder(TWO_RUNS);
    let backend = json!({"bucket": BUCKET, "key": "state", "region": "us-east-1", "use_path_style": true, "endpoints": {"s3": server.endpoint()}});
    estate.world.write(
        "backend.tf.json",
        json!({"terraform": {"backend": {"s3": backend}}}).to_string(),
    );
    estate.ends(0, "init -reconfigure");
    estate.apply();
    estate.forget();

    let (sender, requests) = std::sync::mpsc::channel();
    server.fail(move |_| sender.send(()).ok().and(None));
    estate.ends(0, "test");
    assert_eq!(
        estate.deeds(),
        ["create a", "create b", "update a", "delete b", "delete a"]
    );
    assert_eq!(requests.try_iter().count(), 0);

    has(&estate.plan(), "No changes");
    assert_ne!(requests.try_iter().count(), 0);
}

#[test]
fn the_real_plugin_only_validates_what_is_mocked_and_only_once() {
    let mut estate = folder(&format!(r#"mock_provider "test" {{}}; {TWO_RUNS}"#));
    estate.ends(0, "test");
    assert_eq!(estate.count_asked("validate"), 3);
    for call in ["configure", "upgrade", "read", "plan", "apply"] {
        assert_eq!(estate.count_asked(call), 0, "{call}");
    }

    estate.forget();
    estate.ends(0, "test");
    assert!(estate.log().is_empty());

    estate.rules = json!([{"call": "validate", "error": "no such note"}]);
    has(&estate.ends(1, "test -var note=third"), "no such note");
    estate.ends(0, "test -var note=third -validate=false");
}

#[test]
fn a_mocked_object_never_reaches_the_real_provider() {
    let estate = folder(&format!(
        r#"run "mocked" {{; {OVERRIDE_B}; }}; run "real" {{ command = plan }}"#
    ));
    estate.ends(0, "test");
    assert!(!estate.world.read("log").contains("m0ck"));
    assert_eq!(estate.deeds(), ["create a", "delete a"]);

    let estate = folder(&format!(
        r#"run "mocked" {{; {OVERRIDE_B}; }}; run "real" {{}}"#
    ));
    estate.ends(0, "test");
    assert!(!estate.world.read("log").contains("m0ck"));
    assert_eq!(
        estate.deeds(),
        ["create a", "create b", "delete b", "delete a"]
    );
}

#[test]
fn a_real_object_is_not_lost_to_a_mock() {
    let estate = folder(&format!(
        r#"run "real" {{}}; run "mocked" {{; {OVERRIDE_B}; }}"#
    ));
    has(&estate.ends(1, "test"), "a mock would leave behind");
    assert_eq!(
        estate.deeds(),
        ["create a", "create b", "delete b", "delete a"]
    );
}

#[test]
fn a_kill_at_any_call_leaves_nothing_after_the_cleanup() {
    let mut estate = folder(TWO_RUNS);
    let calls = ["configure", "validate", "upgrade", "read", "plan", "apply"];
    let count = |estate: &Estate| calls.iter().map(|it| estate.count_asked(it)).sum::<usize>();
    estate.ends(0, "test");
    let total = count(&estate);
    assert!(total > 20, "{total}");

    estate.rules = json!(calls.map(|call| json!({"call": call, "delay": 20})));
    for call in (1..=total).step_by(pravo_trials::stride()) {
        estate.forget();
        let mut test = estate.start("test");
        wait_until(|| count(&estate) >= call);
        test.kill().unwrap();
        test.wait().unwrap();
        estate.world.wait_for_silence();

        estate.ends(0, "test -cleanup");
        assert_eq!(
            things_left(&estate),
            BTreeSet::new(),
            "killed at call {call}"
        );
    }
}

#[test]
fn a_failed_cleanup_fails_and_can_be_repeated() {
    let mut estate = folder(r#"run "one" {}"#);
    estate.rules = json!([{"call": "read", "error": "no access"}]);
    has(&estate.ends(1, "test"), "- test_thing.b");
    has(&estate.ends(1, "test -cleanup"), "no access");

    estate.rules = json!([]);
    has(&estate.ends(0, "test"), "Destroyed 2 objects");
    assert!(things_left(&estate).is_empty());
}

#[test]
fn an_interrupt_fails_after_the_cleanup() {
    let mut estate = folder(TWO_RUNS);
    estate.rules = json!([{"call": "apply", "delay": 500}]);
    let test = estate.start("test");
    estate.wait_for("apply");
    kill_process(Pid::from_child(&test), Signal::INT).unwrap();

    let output = test.wait_with_output().unwrap();
    assert_eq!(output.status.code(), Some(1));
    has(&text(&output.stdout), "Interrupted!");
    assert!(things_left(&estate).is_empty());
}

#[test]
fn another_checkout_cleans_up_from_a_bucket() {
    let server = Server::start(&[]);
    let deeds_of = |flag: &str| {
        let estate = folder(r#"run "one" {}"#);
        let mut command = estate.command(&["test", flag, &format!("-state=s3://{BUCKET}/job")]);
        command
            .env("AWS_ENDPOINT_URL_S3", server.endpoint())
            .env("AWS_REGION", "us-east-1");

        let output = command.judged(&estate);
        assert!(output.status.success(), "{}", text(&output.stderr));
        estate.deeds()
    };

    assert_eq!(deeds_of("-keep"), ["create a", "create b"]);
    assert_eq!(deeds_of("-cleanup"), ["delete b", "delete a"]);
    assert_eq!(server.keys("job/"), [""; 0]);
}
