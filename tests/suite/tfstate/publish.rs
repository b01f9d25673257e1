//! A folder with `publish_tfstate`, whose state file pravo keeps up to date.

use crate::support::bucket::{count, requests, stop_after};
use crate::support::commands::{APPLY, assert_unlocked, ended, shell, together};
use crate::support::estate::Estate;
use crate::support::folder::{KEY, SETTING, folder, with_tfstate_in};
use crate::support::sealing::{SEAL, readers};
use crate::support::site::{Site, run_at};
use crate::support::world::has;
use pravo_test_bucket::Server;
use serde_json::{Value, json};
use std::process::Stdio;
use std::sync::atomic::Ordering;

pub(super) fn pulled(estate: &Estate) -> Value {
    serde_json::from_str(&estate.ok(&["state", "pull"])).unwrap()
}

fn in_bucket(server: &Server) -> Value {
    serde_json::from_slice(&server.store().objects[KEY].bytes).unwrap()
}

fn on_disk(estate: &Estate) -> Value {
    serde_json::from_str(&estate.world.read("terraform.tfstate")).unwrap()
}

/// Returns a folder that has taken over a file in a bucket, and has published once.
fn published_in(server: &Server) -> Estate {
    let (estate, _) = with_tfstate_in(server);
    estate.world.write(
        "_pravo.cue",
        format!("{SETTING}$settings: refresh: \"always\""),
    );
    estate.ends(0, "apply -auto-approve -var note=published");
    estate.forget();
    estate
}

/// Returns the file that Terraform would leave after removing the last part.
pub(super) fn after_terraform(mut file: Value) -> Value {
    file["serial"] = json!(file["serial"].as_u64().unwrap() + 1);
    file["resources"][1]["instances"]
        .as_array_mut()
        .unwrap()
        .pop();
    file
}

#[test]
fn a_file_that_pravo_has_not_read_is_never_overwritten() {
    let estate = folder();
    estate.world.write("_pravo.cue", SETTING);
    estate.apply();

    // Terraform applies from the same file while pravo is running.
    let theirs = after_terraform(on_disk(&estate));
    estate.world.write("theirs.json", theirs.to_string());
    estate.world.write(
        "meanwhile.tf",
        r#"resource "terraform_data" "meanwhile" {
  provisioner "local-exec" { command = "cp theirs.json terraform.tfstate" }
}"#,
    );
    let printed = estate.ends(1, "apply -auto-approve -allow-local-exec");
    has(&printed, "the changes are recorded");
    has(&printed, "has changes that pravo has not read");
    assert_eq!(on_disk(&estate), theirs);

    has(
        &estate.ends(1, APPLY),
        "test_thing.part[1] is only in pravo's state",
    );
    assert_eq!(on_disk(&estate), theirs);

    estate.ends(0, "state import-tfstate -prefer=pravo");
    assert_eq!(on_disk(&estate), pulled(&estate));
    assert_eq!(on_disk(&estate)["resources"].as_array().unwrap().len(), 3);
}

#[test]
fn the_import_of_an_older_copy_does_not_count_as_reading_the_file() {
    let estate = folder();
    estate.apply();
    estate.ends(0, "state export-tfstate copy.json");
    shell(&estate, "rm -r pravo.state");

    let copy = serde_json::from_str(&estate.world.read("copy.json")).unwrap();
    let newer = after_terraform(copy);
    estate.world.write("terraform.tfstate", newer.to_string());
    estate.ends(0, "state import-tfstate copy.json");

    estate.world.write("_pravo.cue", SETTING);
    has(
        &estate.ends(1, "apply -auto-approve -var note=new"),
        "has not read",
    );
    assert_eq!(on_disk(&estate), newer);
}

#[test]
fn terraform_takes_its_turn_from_the_newest_file_only() {
    let server = Server::start(&[]);
    let estate = published_in(&server);
    let plant = |file: Value| {
        server.store().plant(KEY, file.to_string().into_bytes());
    };

    let earlier = in_bucket(&server);
    estate.ends(0, "apply -auto-approve -var note=newest");
    let newest = in_bucket(&server);

    plant(after_terraform(earlier));
    has(&estate.ends(1, "plan"), "was replaced by an older version");

    plant(after_terraform(newest));
    estate.ends(0, "apply -auto-approve -var note=newest");
    assert_eq!(estate.deeds().last().unwrap(), "create part15");
    assert_eq!(in_bucket(&server), pulled(&estate));
}

#[test]
fn sixteen_jobs_at_once_leave_the_newest_file() {
    let server = Server::start(&[]);
    let estate = published_in(&server);

    let apply = format!("{APPLY} -var note=second");
    let lines = (0..16).map(|n| format!("{apply} -target=test_thing.part[{n}]"));
    for (code, printed) in together(&estate, &Vec::from_iter(lines)) {
        assert_eq!(code, 0, "{printed}");
    }

    assert_unlocked(&estate);
    assert_eq!(in_bucket(&server), pulled(&estate));
    has(&estate.ends(0, "plan -var note=second"), "planned 0 of 17");

    // Terraform may go on from that file.
    let theirs = after_terraform(in_bucket(&server));
    server.store().plant(KEY, theirs.to_string().into_bytes());
    has(&estate.ends(0, "plan -var note=second"), "1 to add");
}

#[test]
fn on_any_store_jobs_at_once_leave_the_newest_file() {
    let site = Site::any(&[]);
    let estate = folder();
    estate
        .world
        .write("backend.tf.json", site.backend().to_string());
    estate.world.write("_pravo.cue", SETTING);
    estate.world.write("terraform.tfvars", "size = 4");
    run_at(&site, &estate, 0, "init -reconfigure");
    run_at(&site, &estate, 0, APPLY);

    let start = |n| {
        let line = format!("{APPLY} -var note=second -target=test_thing.part[{n}]");
        let mut job = estate.command(&Vec::from_iter(line.split(' ')));
        job.envs(site.variables())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        job.spawn().unwrap()
    };
    for job in [0, 1, 2, 3].map(start) {
        let (code, printed) = ended(job);
        assert_eq!(code, 0, "{printed}");
    }

    // The import replaces all records by those of the file.
    let pull = || run_at(&site, &estate, 0, "state pull");
    let before = pull();
    run_at(&site, &estate, 0, "state import-tfstate -prefer=tfstate");
    assert_eq!(before.matches(r#""note": "second""#).count(), 4);
    assert_eq!(pull(), before);
}

#[test]
fn publishing_does_not_make_other_machines_read_every_record() {
    let server = Server::start(&[]);
    let estate = published_in(&server);
    estate.ends(0, "apply -auto-approve -var note=published -var size=60");
    estate.ends(0, "apply -auto-approve -var note=published -var size=61");

    let plan = "plan -var note=published -var size=61";
    let reads = || {
        count(
            &requests(&estate, &server, plan),
            &format!("GET {KEY}.pravo/resources/"),
        )
    };
    assert_eq!(reads(), 0);

    // A fresh machine finds all but the new record in the pack.
    shell(&estate, "rm -r .cache/pravo/buckets");
    assert_eq!(reads(), 1);
}

#[test]
fn one_more_apply_mends_a_stop_at_any_write() {
    let server = Server::start(&[]);
    let estate = published_in(&server);

    for allowed in (0..).step_by(pravo_trials::stride()) {
        let line = format!("{APPLY} -var note=n{allowed} -target=test_thing.part[0]");
        let writes = stop_after(&server, allowed);
        let first = estate.run(&Vec::from_iter(line.split(' ')));

        server.fail(|_| None);
        if first.status.success() {
            assert_eq!(in_bucket(&server), pulled(&estate), "{allowed}");
        }

        // The runner is gone, and so is its recovery file.
        shell(&estate, "rm -f pravo.recovery-*");
        estate.ends(0, &line);
        assert_eq!(in_bucket(&server), pulled(&estate), "{allowed}");

        if writes.load(Ordering::Relaxed) <= allowed {
            assert!(allowed > 5, "only {allowed} writes");
            break;
        }
    }
}

#[test]
fn the_advice_leads_out_of_a_conflict_after_a_kill() {
    let estate = folder();
    estate.world.write("_pravo.cue", SETTING);
    estate.apply();

    let kill = r#"resource "terraform_data" "kill" {
  provisioner "local-exec" { command = "kill -9 $PPID" }
}"#;
    estate.world.write("kill.tf", kill);
    estate.run(&["apply", "-auto-approve", "-allow-local-exec"]);
    shell(&estate, "rm kill.tf");
    let theirs = after_terraform(on_disk(&estate));
    estate.world.write("terraform.tfstate", theirs.to_string());

    let import = "state import-tfstate -prefer=tfstate";
    has(&estate.ends(1, APPLY), import);
    has(&estate.ends(4, import), "pravo state unlock -stale");
    estate.ends(0, "state unlock -stale");
    estate.ends(0, import);
    has(&estate.ends(0, APPLY), "1 added");
}

#[test]
fn nothing_is_written_once_terraform_has_broken_the_lock() {
    let estate = folder();
    estate.world.write("_pravo.cue", SETTING);
    estate.apply();
    let before = on_disk(&estate);

    estate.world.write(
        "meanwhile.tf",
        r#"resource "terraform_data" "meanwhile" {
  provisioner "local-exec" { command = "echo theirs > .terraform.tfstate.lock.info" }
}"#,
    );
    has(
        &estate.ends(1, "apply -auto-approve -allow-local-exec"),
        "Terraform is working",
    );
    assert_eq!(on_disk(&estate), before);

    shell(&estate, "rm .terraform.tfstate.lock.info");
    has(&estate.ends(0, APPLY), "No changes");
    assert_eq!(on_disk(&estate), pulled(&estate));
    assert_ne!(on_disk(&estate), before);
}

#[test]
fn a_migration_writes_the_file_at_the_new_place() {
    for is_taken_over in [false, true] {
        let estate = folder();
        estate.apply();
        if !is_taken_over {
            estate.ends(0, "state export-tfstate terraform.tfstate");
            shell(&estate, "rm -r pravo.state");
        }

        estate.world.write("_pravo.cue", SETTING);
        estate.world.write(
            "backend.tf",
            "terraform {\nbackend \"local\" { path = \"new.tfstate\" }\n}",
        );
        estate.ends(0, "init -migrate-state");

        let file: Value = estate.world.read("new.tfstate").parse().unwrap();
        assert_eq!(file, pulled(&estate));
    }
}

#[test]
fn a_missing_file_is_written_although_pravo_has_changed_nothing() {
    let estate = folder();
    estate.apply();
    estate.ends(0, "state export-tfstate copy.json");
    shell(&estate, "rm -r pravo.state terraform.tfstate");

    estate.world.write("_pravo.cue", SETTING);
    estate.ends(0, "state import-tfstate copy.json");
    assert_eq!(on_disk(&estate), pulled(&estate));
}

#[test]
fn a_seal_does_not_go_with_the_setting() {
    let estate = folder();
    estate.world.write("_pravo.cue", SETTING);
    estate.apply();

    readers(&estate, "ada:admin");
    let printed = estate.ends(0, SEAL);
    has(&printed, "a seal replaces terraform.tfstate by a notice");
    has(&printed, "take publish_tfstate out");

    has(&estate.ends(0, "plan"), "take the setting out");
    has(
        &estate.ends(1, "apply -auto-approve -var note=new"),
        "take the setting out",
    );
}

#[test]
fn each_command_that_changes_records_publishes() {
    let estate = folder();
    estate.world.write("_pravo.cue", SETTING);
    estate.apply();
    estate.ends(0, "state pull backup");
    estate.ends(0, "plan -var note=saved -out saved.plan");
    estate
        .world
        .write("copy.json", after_terraform(on_disk(&estate)).to_string());

    let commands = [
        "apply saved.plan",
        "taint test_thing.base",
        "untaint test_thing.base",
        "state mv test_thing.part[1] test_thing.part[5]",
        "state rm test_thing.part[5]",
        "state push -force copy.json",
        "state push -force backup",
        "destroy -auto-approve -target=test_thing.part[0]",
        "apply -all -auto-approve",
    ];
    for line in commands {
        let before = on_disk(&estate);
        estate.ends(0, line);
        assert_ne!(on_disk(&estate)["resources"], before["resources"], "{line}");
        assert_eq!(on_disk(&estate), pulled(&estate), "{line}");
    }

    let before = on_disk(&estate);
    estate.world.write(
        "more.tf",
        r#"resource "terraform_data" "imported" {}
resource "terraform_data" "failing" {
  provisioner "local-exec" { command = "false" }
}"#,
    );
    estate.ends(0, "import terraform_data.imported x");
    assert_ne!(on_disk(&estate), before);
    estate.ends(1, "apply -auto-approve -allow-local-exec");
    has(&on_disk(&estate).to_string(), "tainted");
    assert_eq!(on_disk(&estate), pulled(&estate));
}

#[test]
fn a_restored_file_is_a_conflict() {
    let server = Server::start(&[]);
    let (estate, imported) = with_tfstate_in(&server);
    estate.world.write("_pravo.cue", SETTING);
    estate.ends(0, "state rm test_thing.part[0]");
    let published = server.store().objects[KEY].bytes.clone();
    estate.ends(0, "state rm test_thing.part[1]");

    for earlier in [imported, published] {
        server.store().plant(KEY, earlier);
        has(
            &estate.ends(1, APPLY),
            "test_thing.part[1] is only in the file",
        );
    }
    assert_eq!(estate.deeds(), [""; 0]);
}

#[test]
fn a_deleted_file_is_written_again_only_on_request() {
    let estate = folder();
    estate.world.write("_pravo.cue", SETTING);
    estate.apply();

    for (loss, side, plan) in [
        ("rm", "pravo", "No changes"),
        (": >", "tfstate", "3 to add"),
    ] {
        shell(&estate, &format!("{loss} terraform.tfstate"));
        has(&estate.ends(1, APPLY), "is missing or empty");

        estate.ends(0, &format!("state import-tfstate -prefer={side}"));
        assert_eq!(on_disk(&estate), pulled(&estate));
        has(&estate.ends(0, "plan"), plan);
    }
}

#[test]
fn an_import_keeps_protections_and_makes_saved_plans_stale() {
    let estate = folder();
    let write = |body: &str| {
        estate
            .world
            .write("more.tf", format!("resource \"terraform_data\" {body}"))
    };
    estate.world.write("_pravo.cue", SETTING);
    write("\"kept\" {\nlifecycle { prevent_destroy = true }\n}");
    estate.apply();
    estate.ends(0, "plan -var size=3 -out=saved");

    let mut theirs = on_disk(&estate);
    theirs["serial"] = json!(theirs["serial"].as_u64().unwrap() + 1);
    estate.world.write(
        "terraform.tfstate",
        theirs.to_string().replace("kept", "renamed"),
    );
    has(
        &estate.ends(3, "apply saved"),
        "Terraform's state file changed",
    );

    write("\"other\" {}");
    has(&estate.ends(1, APPLY), "prevent_destroy");
}

#[test]
fn the_serial_grows_and_stays_within_32_bits() {
    let estate = folder();
    estate.world.write("_pravo.cue", SETTING);
    estate.apply();
    let mut last = i32::MAX - 500;
    estate
        .world
        .alter("terraform.tfstate", |it| it["serial"] = json!(last));

    for round in 0..3 {
        estate.ends(0, &format!("{APPLY} -var note=n{round}"));
        estate.ends(0, &format!("state export-tfstate backup{round}"));

        let serial = i32::try_from(on_disk(&estate)["serial"].as_u64().unwrap()).unwrap();
        assert!(serial > last);
        last = serial;
    }
}
