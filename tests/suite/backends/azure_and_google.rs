//! A state in Azure Blob Storage and in Google Cloud Storage.

use super::s3::whole_life;
use crate::support::bucket::{count, requests};
use crate::support::commands::{APPLY, assert_unlocked, shell, together};
use crate::support::estate::Judged;
use crate::support::folder::folder;
use crate::support::sealing::seal;
use crate::support::site::{Site, run_at, set_state};
use crate::support::things::{edit, fresh, things};
use crate::support::world::{has, text};
use pravo_model::meta::Cloud;
use pravo_test_bucket::{ACCOUNT, BUCKET, Fault, Quirk};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::time::Duration;

const CLOUDS: [Cloud; 2] = [Cloud::Azure, Cloud::Google];

#[test]
fn a_state_lives_through_lost_answers_and_short_pages() {
    for cloud in CLOUDS {
        let site = Site::new(cloud, &[Quirk::ShortPages]);
        let faults = [
            Fault::LoseAnswer,
            Fault::FailAfter,
            Fault::Reset,
            Fault::CutBody,
            Fault::Refuse(503, "Busy"),
        ];
        let mut seen = BTreeSet::new();
        site.server().fail(move |request| {
            let is_first = seen.insert((request.method.clone(), request.key.clone()));
            is_first.then(|| faults[seen.len() % faults.len()])
        });

        whole_life(&site.estate(""));
        assert_eq!(site.server().store().injected.len(), faults.len());
    }
}

#[test]
fn a_wrong_number_of_attempts_for_aws_stops_no_other_cloud() {
    for (cloud, code) in [(Cloud::Aws, 1), (Cloud::Azure, 0), (Cloud::Google, 0)] {
        let site = Site::new(cloud, &[]);
        let estate = site.estate("a: T");

        let mut plan = estate.command(&["plan"]);
        let output = plan.env("AWS_MAX_ATTEMPTS", "many").judged(&estate);
        assert_eq!(output.status.code(), Some(code), "{output:?}");
    }
}

#[test]
fn writes_wait_for_the_limit_of_google() {
    let site = Site::new(Cloud::Google, &[]);
    site.server().store().write_interval = Duration::from_secs(1);
    let estate = site.estate("a: T; b: T & {note: a.id}");

    has(&estate.ends(0, APPLY), "2 added");
    assert!(site.server().store().throttled > 0);
    assert_unlocked(&estate);
}

#[test]
#[ignore = "takes over a minute on Google; .ci/stores runs it"]
fn on_any_store_64_applies_at_once_all_record_their_outputs() {
    let outputs =
        String::from_iter((0..64).map(|n| format!("; o{n}: #Output & {{value: t{n}.id}}")));
    let site = Site::any(&[]);
    let estate = site.estate(&(things(64, 1) + &outputs));

    let lines = Vec::from_iter((0..64).map(|n| format!("{APPLY} -only t{n}")));
    for (code, printed) in together(&estate, &lines) {
        assert_eq!(code, 0, "{printed}");
    }
    assert_eq!(estate.json("output").as_object().unwrap().len(), 64);
    assert_unlocked(&estate);
}

#[test]
fn locks_are_freed_and_not_deleted_where_a_delete_ignores_its_generation() {
    let site = Site::new(Cloud::Google, &[Quirk::DeletesAnyway]);
    whole_life(&site.estate(""));

    let store = site.server().store();
    assert_eq!(
        text(&store.objects[&format!("{}locks/a.lock", site.location.prefix)].bytes),
        "{\"kind\":\"free\"}\n"
    );
    assert!(
        !store
            .log
            .iter()
            .any(|(line, _)| line.starts_with("DELETE") && line.ends_with(".lock"))
    );
}

#[test]
fn a_fresh_machine_reads_the_pack_and_no_record() {
    for cloud in CLOUDS {
        let site = Site::new(cloud, &[]);
        let estate = site.estate(&things(40, 1));
        estate.apply();
        estate.plan();
        shell(&estate, "rm -r .cache/pravo/buckets");

        let sent = requests(&estate, site.server(), "plan -detailed-exitcode");
        assert_eq!(
            count(&sent, &format!("GET {}resources/", site.location.prefix)),
            0
        );
    }
}

#[test]
fn a_sealed_state_moves_through_all_backends_byte_by_byte() {
    let estate = fresh("a: T; b: T & {note: a.id}; o: #Output & {value: b.id}");
    estate.apply();
    let estate = seal(estate);
    estate.ends(0, "state pull copy");
    shell(&estate, "mv pravo.state original");

    for cloud in [Cloud::Azure, Cloud::Google, Cloud::Aws] {
        let site = Site::new(cloud, &[Quirk::ShortPages]);
        site.keep(&estate);
        estate.ends(0, "state push copy");
        estate.ends(0, "state verify");
        estate.ends(0, "plan -detailed-exitcode");

        shell(&estate, "rm -r copy");
        estate.ends(0, "state pull copy");
        shell(
            &estate,
            "cd original; for f in *.json */*.json; do cmp $f ../copy/$f; done",
        );
    }
}

#[test]
fn nothing_but_a_missing_object_counts_as_absent() {
    for (cloud, field, message) in [
        (
            Cloud::Azure,
            "container_name",
            "404 ContainerNotFound (Azure says no.); create the container",
        ),
        (
            Cloud::Google,
            "bucket",
            "(The specified bucket does not exist.); check the name",
        ),
    ] {
        let site = Site::new(cloud, &[]);
        let estate = site.estate("a: T");
        estate.apply();

        let answer = |end, status| {
            site.server().store().pages =
                [(end, (status, "<html>A proxy</html>".to_owned()))].into()
        };
        answer("meta.json", 404);
        has(&estate.ends(1, "plan"), "the store returned 404; check");
        answer(if cloud == Cloud::Azure { BUCKET } else { "/o" }, 200);
        has(&estate.ends(1, "plan"), "is no listing");
        site.server().store().pages.clear();

        let mut state = site.state();
        state[field] = json!("missing");
        set_state(&estate, &state);
        has(&estate.ends(1, "plan"), message);
    }
}

#[test]
fn another_root_reads_the_outputs() {
    for cloud in CLOUDS {
        let site = Site::new(cloud, &[]);
        site.estate("o: #Output & {value: 7}").apply();

        let reader = fresh("");
        let import = "package main\nimport \"pravo.dev/pravo\"";
        reader.world.write(
            "net.cue",
            format!(
                "{import}\nnet: pravo.#RemoteOutputs & {{state: {}}}",
                site.state()
            ),
        );
        edit(&reader, "seen: #Output & {value: net.outputs.o}");
        reader.apply();
        assert_eq!(reader.json("output"), json!({"seen": 7}));
    }
}

/// Takes over a folder. `keys` are those of the workspaces `default` and `blue`, and of the lock.
fn take_over(backend: &str, config: &Value, keys: [&str; 3]) {
    let [key, blue, lock] = keys;
    let site = Site::new(Cloud::of_backend(backend).unwrap(), &[]);
    let estate = folder();
    let run = |code, line| run_at(&site, &estate, code, line);
    estate
        .world
        .write("size.tf", "output \"size\" { value = tonumber(var.size) }");
    estate.apply();
    estate.ends(0, "state export-tfstate exported");
    estate.forget();

    let tfstate = estate.world.read("exported").into_bytes();
    let plant =
        |key, metadata| site.server().store().plant(key, tfstate.clone()).metadata = metadata;
    plant(key, Vec::new());
    plant(blue, Vec::new());
    estate.world.write(
        "backend.tf.json",
        json!({"terraform": {"backend": {backend: config}}}).to_string(),
    );
    has(&run(6, "plan"), "the backend has changed");
    run(0, "init -reconfigure");
    run(0, "plan -detailed-exitcode");
    run(0, "plan -detailed-exitcode -workspace=blue");
    assert_eq!(site.server().keys("").len(), 2);

    let reader = folder();
    let blocks = json!({
        "data": {"terraform_remote_state": {"shop": {"backend": backend, "config": config}}},
        "output": {"seen": {"value": "${data.terraform_remote_state.shop.outputs.size}"}},
    });
    reader.world.write("remote.tf.json", blocks.to_string());
    has(&run_at(&site, &reader, 0, APPLY), "seen = 2");

    plant(lock, vec![("x-ms-lease-status".into(), "locked".into())]);
    has(&run(4, APPLY), "Terraform is working");
    site.server().store().objects.remove(lock);

    // A broken lease leaves the description of the lock behind.
    plant(
        key,
        vec![("x-ms-meta-Terraformlockid".into(), "e30=".into())],
    );

    has(&run(0, "apply -auto-approve -var size=3"), "has migrated");
    assert_eq!(estate.deeds(), ["create part2"]);
    let published = site.server().store().objects[key].bytes.clone();
    has(&text(&published), "part2");
    has(&run_at(&site, &reader, 0, APPLY), "seen = 3");

    // A file that has moved away leaves pravo's state behind, whose outputs are then out of date.
    let file = site.server().store().objects.remove(key).unwrap();
    has(&run_at(&site, &reader, 6, "plan"), "does not exist");
    site.server().store().objects.insert(key.to_owned(), file);

    run(0, "workspace new green");
    run(0, "workspace select blue");
    let listed = run(0, "workspace list");
    if backend == "azurerm" && key.starts_with('/') {
        has(&listed, "can't list the workspaces");
    } else {
        assert_eq!(listed, "  default\n* blue\n  green\n");
    }
}

#[test]
fn a_folder_with_the_backend_azurerm_is_taken_over_and_read() {
    let config = json!({"storage_account_name": ACCOUNT, "container_name": BUCKET, "key": "a/b"});
    take_over("azurerm", &config, ["a/b", "a/benv:blue", "a/b"]);
}

#[test]
fn a_folder_with_the_backend_gcs_is_taken_over_and_read() {
    take_over(
        "gcs",
        &json!({"bucket": BUCKET, "prefix": "/a/"}),
        ["a/default.tfstate", "a/blue.tfstate", "a/default.tflock"],
    );
}

#[test]
fn a_folder_with_the_backend_s3_is_taken_over_and_read() {
    take_over(
        "s3",
        &json!({"bucket": BUCKET, "key": "a", "use_path_style": true}),
        ["a", "env:/blue/a", "a.tflock"],
    );
}

#[test]
fn a_state_file_with_an_odd_name_is_read_as_it_is_named() {
    let config = json!({"storage_account_name": ACCOUNT, "container_name": BUCKET, "key": "/a//b"});
    take_over("azurerm", &config, ["/a//b", "/a//benv:blue", "/a//b"]);

    let config = json!({
        "bucket": BUCKET, "key": "./a", "workspace_key_prefix": "envs/", "use_path_style": true,
    });
    take_over("s3", &config, ["./a", "envs/blue/a", "./a.tflock"]);
}
