//! A folder without `publish_tfstate` keeps Terraform's file current too.

use super::publish::pulled;
use super::shared_folder::{Kind, Shared, apply};
use crate::support::commands::{APPLY, assert_unlocked, ended, shell};
use crate::support::estate::PROVIDER_BLOCKS;
use crate::support::folder::{KEY, thing, with_tfstate_in};
use crate::support::world::{has, provider, text, wait_until};
use pravo_test_bucket::{Fault, Server};
use serde_json::{Value, json};
use std::os::unix::fs::symlink;
use std::process::{Child, Stdio};

fn without_setting(kind: Kind) -> Shared {
    let shared = Shared::new(kind, &["pravo"]);
    std::fs::remove_file(shared.world.dir.join("_pravo.cue")).unwrap();
    shared
}

fn deny(server: &Server, is_denied: fn(&str) -> bool) {
    server.fail(move |request| {
        let is_denied = request.method != "GET" && is_denied(&request.key);
        is_denied.then_some(Fault::Refuse(403, "AccessDenied"))
    });
}

#[test]
fn a_new_state_in_any_bucket_holds_the_lock_and_writes_the_file() {
    for kind in [Kind::LockFile, Kind::Table, Kind::Azure, Kind::Google] {
        let shared = without_setting(kind);
        let job = shared.start_held("pravo", 2);
        assert!(shared.is_locked(), "{kind:?}");

        shared.finish(0, job, 2);
        assert!(!shared.is_locked(), "{kind:?}");
        assert_eq!(shared.ids_in_file().len(), 2);
    }
}

#[test]
fn a_job_that_is_denied_the_lock_changes_nothing_until_it_has_the_setting() {
    let shared = without_setting(Kind::LockFile);
    deny(shared.site.server(), |key| !key.contains(".pravo/"));
    for _ in 0..2 {
        has(
            &shared.ends(1, "pravo", &apply(1)),
            "publish_tfstate = false",
        );
        assert!(!shared.world.dir.join("began0").exists());
    }

    shared.world.write("pravo.hcl", "publish_tfstate = false");
    has(&shared.ends(0, "pravo", &apply(1)), "1 added");
}

#[test]
fn a_job_that_is_denied_the_file_fails_and_keeps_terraform_out() {
    let shared = without_setting(Kind::LockFile);
    let server = shared.site.server();
    deny(server, |key| key == KEY);
    has(
        &shared.ends(1, "pravo", &apply(1)),
        "publish_tfstate = false",
    );
    assert!(shared.is_locked());

    shared.world.write("pravo.hcl", "publish_tfstate = false");
    let printed = shared.ends(0, "pravo", &apply(1));
    has(&printed, "lacks the changes of an earlier apply");

    server.fail(|_| None);
    let (_, advice) = printed.split_once("\"pravo force-unlock ").unwrap();
    let id = advice.split('"').next().unwrap();
    shared.ends(0, "pravo", &format!("force-unlock -force {id}"));
    assert!(!shared.is_locked());
    assert_eq!(shared.ids_in_file().len(), 1);
}

#[test]
fn a_record_that_has_vanished_is_not_created_again() {
    for (side, added) in [("tfstate", "1 added"), ("pravo", "2 added")] {
        let shared = without_setting(Kind::LockFile);
        shared.ends(0, "pravo", &apply(3));
        shared.ends(0, "pravo", &apply(2));

        let server = shared.site.server();
        let keys = server.keys(&format!("{KEY}.pravo/resources/"));
        server.store().objects.remove(&keys[0]);
        for line in [&apply(3), "state rm terraform_data.part[1]"] {
            has(&shared.ends(1, "pravo", line), "has lost records");
        }
        assert_eq!(shared.ids_in_file().len(), 2);

        shared.ends(0, "pravo", &format!("state import-tfstate -prefer={side}"));
        has(&shared.ends(0, "pravo", &apply(3)), added);
    }
}

#[test]
fn a_record_that_an_unfinished_apply_has_deleted_is_not_lost() {
    let shared = without_setting(Kind::LockFile);
    shared.ends(0, "pravo", &apply(3));

    let server = shared.site.server();
    deny(server, |key| key == KEY);
    shared.ends(1, "pravo", &apply(2));
    shared.ends(0, "pravo", "plan -detailed-exitcode -var size=2");

    let keys = server.keys(&format!("{KEY}.pravo/resources/"));
    server.store().objects.remove(&keys[0]);
    let printed = shared.ends(1, "pravo", "plan -var size=2");
    has(&printed, "terraform_data.part[0]");
    assert!(!printed.contains("part[2]"), "{printed}");
}

#[test]
fn once_the_file_is_written_a_denial_and_a_missing_file_are_errors() {
    let server = Server::start(&[]);
    let (estate, _) = with_tfstate_in(&server);
    estate.ends(0, "apply -auto-approve -var note=one");

    deny(&server, |key| key == KEY);
    has(
        &estate.ends(1, "apply -auto-approve -var note=two"),
        "is not up to date",
    );

    server.fail(|_| None);
    estate.ends(0, "apply -auto-approve -var note=two");
    has(&text(&server.store().objects[KEY].bytes), r#""note":"two""#);
    assert_unlocked(&estate);

    server.store().objects.remove(KEY);
    has(&estate.ends(1, "plan"), "is missing or empty");
    estate.ends(0, "state import-tfstate -prefer=pravo");
    assert!(server.store().objects.contains_key(KEY));
}

/// Starts an apply that adds `part[1]`, and returns once it waits in a later create. That create
/// outlasts a signal, and ends when the file `go` exists.
fn start_stubborn_apply(shared: &Shared) -> Child {
    let world = &shared.world;
    let last = thing("last", "depends_on = [terraform_data.part]").replace(';', "\n");
    world.write("last.tf", [PROVIDER_BLOCKS, &last].concat());
    world.write(
        "rc",
        "provider_installation {\n  dev_overrides { \"acme/test\" = \".\" }\n}\n",
    );
    symlink(provider(), world.dir.join("terraform-provider-test")).unwrap();
    shared.ends(0, "pravo", "init");

    let rules = json!([{"call": "apply", "until": world.dir.join("go")}]);
    world.write("log", "");
    let job = shared
        .command("pravo", &apply(2))
        .env("TEST_RULES", rules.to_string())
        .env("TEST_LOG", "log")
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();

    wait_until(|| world.read("log").contains(r#""call":"apply""#));
    job
}

#[test]
fn the_first_signal_writes_what_an_apply_has_finished() {
    for kind in [Kind::Disk, Kind::LockFile] {
        let shared = without_setting(kind);
        shared.ends(0, "pravo", &apply(1));

        let mut job = start_stubborn_apply(&shared);

        let signal = format!("kill -INT {}", job.id());
        assert!(
            shared
                .world
                .command("sh")
                .args(["-c", &signal])
                .status()
                .unwrap()
                .success()
        );
        wait_until(|| {
            text(&shared.file())
                .replace(' ', "")
                .contains(r#""index_key":1"#)
        });
        assert!(job.try_wait().unwrap().is_none(), "{kind:?}");

        shared.world.write("go", "");
        ended(job);
        assert!(!shared.is_locked(), "{kind:?}");
    }
}

#[test]
fn a_migration_to_a_disk_writes_the_file_over_an_earlier_one() {
    let server = Server::start(&[]);
    let (estate, _) = with_tfstate_in(&server);
    estate.ends(0, "apply -auto-approve -var note=later");

    shell(&estate, "rm -r backend.tf.json pravo.state");
    estate.ends(0, "init -migrate-state");
    let on_disk = || {
        estate
            .world
            .read("terraform.tfstate")
            .parse::<Value>()
            .unwrap()
    };
    assert_eq!(on_disk(), pulled(&estate));

    estate.ends(0, APPLY);
    assert_eq!(on_disk(), pulled(&estate));
}

#[test]
fn a_deleted_workspace_leaves_no_file_and_no_digest() {
    for kind in [Kind::Table, Kind::Azure, Kind::Google] {
        let shared = without_setting(kind);
        shared.ends(0, "pravo", "workspace new preview");
        shared.ends(0, "pravo", &apply(1));
        shared.ends(0, "pravo", "workspace select default");
        has(
            &shared.ends(1, "pravo", "workspace delete preview"),
            "it has resources",
        );

        shared.ends(0, "pravo", &format!("{} -workspace=preview", apply(0)));
        shared.ends(0, "pravo", "workspace delete preview");
        assert_eq!(shared.ends(0, "pravo", "workspace list"), "* default\n");
        assert!(shared.site.server().store().items.is_empty(), "{kind:?}");
    }
}
