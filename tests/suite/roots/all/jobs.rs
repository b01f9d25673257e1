//! Jobs with numbers on many roots. What needs git is in `tests/commands/git`.

use super::{APPLY, LOCAL, empty, in_bucket, package, remote_outputs};
use crate::support::bucket::requests;
use crate::support::commands::ended;
use crate::support::estate::{Estate, Judged};
use crate::support::world::{has, wait_until};
use pravo_test_bucket::Server;
use serde_json::json;
use std::process::Child;

fn job(number: u32) -> String {
    format!("{APPLY} -lock-timeout=5m -sequence={number}")
}

/// Writes `net` with a version of its output, and `app`, which reads it and has more.
fn commit(estate: &Estate, version: u32, more: &str) {
    let net = format!(r#"vpc: T & {{note: "{version}"}}; note: #Output & {{value: vpc.note}}"#);
    package(estate, "net", LOCAL, &net);
    let app = format!(
        "{}web: T & {{note: net.outputs.note}};{more}",
        remote_outputs("net")
    );
    package(estate, "app", LOCAL, &app);
}

fn applied(more: &str) -> Estate {
    let estate = empty();
    commit(&estate, 1, more);
    estate.ends(0, "init -all");
    estate.ends(0, &job(1));
    estate.forget();
    estate
}

/// Starts a job that stops in its change of a resource until the file `go` exists.
fn held(estate: &mut Estate, line: &str, name: &str) -> Child {
    estate.rules = json!([{"call": "apply", "name": name, "until": estate.world.dir.join("go")}]);
    let running = estate.start(line);
    wait_until(|| {
        estate
            .asked("apply")
            .iter()
            .any(|it| it["planned"]["name"] == name)
    });
    estate.rules = json!([]);
    estate.forget();
    running
}

fn number_in_mark(estate: &Estate, dir: &str) -> serde_json::Value {
    let mark = estate.world.read(&format!("{dir}/pravo.state/newest.json"));
    serde_json::from_str::<serde_json::Value>(&mark).unwrap()["sequence"]["number"].take()
}

#[test]
fn an_older_job_gives_way_even_where_the_newer_one_had_no_work() {
    let estate = applied("");
    estate.ends(0, &job(3));
    commit(&estate, 2, "");
    has(&estate.ends(0, &job(2)), "2 roots: 2 superseded.");

    estate.ends(0, &format!("{} -only=net", job(5)));
    commit(&estate, 4, "");
    has(
        &estate.ends(3, &job(4)),
        "a newer job has taken over net from job 4",
    );
    assert_eq!(estate.deeds(), ["update vpc"]);
}

#[test]
fn a_newer_job_applies_the_roots_that_an_older_one_has_left() {
    let mut estate = applied("");
    commit(&estate, 2, "extra: T");
    let older = held(&mut estate, &job(2), "extra");

    commit(&estate, 3, "");
    let newer = estate.start(&job(3));
    wait_until(|| {
        estate
            .asked("apply")
            .iter()
            .any(|it| it["planned"]["name"] == "vpc")
    });

    // The first preview could not show the object that the older job was making.
    estate.world.write("go", "");
    assert_eq!((ended(older).0, ended(newer).0), (0, 0));
    assert!(estate.deeds().contains(&"delete extra".to_owned()));
    estate.ends(0, "plan -all -detailed-exitcode");
}

#[test]
fn a_job_previews_again_if_an_older_one_has_made_what_it_would_create() {
    let mut estate = applied("");
    commit(&estate, 1, r#"extra: T & {name: "new"}"#);
    estate.rules = json!([{"call": "plan", "name": "new", "until": estate.world.dir.join("go")}]);
    let newer = estate.start(&format!("{} -allow-skipped", job(3)));
    wait_until(|| !estate.asked("plan").is_empty());

    commit(&estate, 1, r#"extra: T & {name: "old"}"#);
    estate.ends(0, &job(2));
    commit(&estate, 1, r#"extra: T & {name: "new"}"#);
    estate.world.write("go", "");

    assert_eq!(ended(newer).0, 0);
    assert_eq!(estate.deeds(), ["create old", "delete old", "create new"]);
}

#[test]
fn the_policies_of_a_root_judge_all_rounds_together() {
    let policy = "few: pravo.#Policy & {rule: summary: {add: 0} | {destroy: 0}};";
    let mut estate = applied(policy);
    commit(&estate, 1, &format!("{policy} extra: T"));
    let older = held(&mut estate, &job(2), "extra");

    commit(&estate, 1, &format!("{policy} other: T"));
    let newer = estate.start(&format!("{} -allow-skipped", job(3)));
    wait_until(|| number_in_mark(&estate, "net") == 3);
    estate.world.write("go", "");
    assert_eq!((ended(older).0, ended(newer).0), (0, 5));
    assert!(!estate.deeds().contains(&"delete extra".to_owned()));
}

#[test]
fn a_job_that_is_killed_is_finished_by_running_it_again() {
    for name in ["vpc", "web"] {
        let mut estate = applied("");
        commit(&estate, 2, "");
        let mut running = held(&mut estate, &job(2), name);
        running.kill().unwrap();
        running.wait().unwrap();
        estate.world.write("go", "");

        estate.ends(0, &job(2));
        estate.ends(0, "plan -all -detailed-exitcode");
    }

    // A kill between two marks leaves only the reader marked.
    let estate = applied("");
    let before = estate.world.read("net/pravo.state/newest.json");
    estate.ends(0, &job(3));
    estate.world.write("net/pravo.state/newest.json", before);
    commit(&estate, 2, "");
    has(&estate.ends(0, &job(2)), "1 applied, 1 superseded");

    commit(&estate, 1, "");
    estate.ends(0, &job(3));
    estate.ends(0, "plan -all -detailed-exitcode");
}

#[test]
fn a_root_that_nothing_reaches_costs_only_its_mark() {
    let server = Server::start(&[]);
    let estate = in_bucket(&server);
    estate.ends(0, &job(1));

    let only = "-only=app -refresh=false";
    let of_preview = requests(&estate, &server, &format!("plan -all {only}"));
    let mut of_job = requests(&estate, &server, &format!("{} {only}", job(2)));
    assert!(of_job.len() <= of_preview.len() + 16, "{of_job:#?}");

    of_job.retain(|it| !it.starts_with("GET") && !it.starts_with("LIST") && !it.contains("probe"));
    assert_eq!(of_job, ["PUT app/newest.json"; 2]);
}

#[test]
fn the_environment_numbers_every_apply_of_a_whole_root() {
    let estate = applied("extra: T");
    let run = |number: &str, line: &str| {
        let mut command = estate.command(&Vec::from_iter(line.split(' ')));
        let output = command.env("PRAVO_SEQUENCE", number).judged(&estate);
        output.status.code().unwrap()
    };
    assert_eq!(run("5", APPLY), 0);
    assert_eq!(run("6", "-C net plan -out=saved"), 0);
    assert_eq!(number_in_mark(&estate, "net"), 5);

    assert_eq!(run("7", "-C net apply saved"), 0);
    assert_eq!(run("8", "-C app apply -auto-approve -only=web"), 0);
    assert_eq!(number_in_mark(&estate, "app"), 5);

    // A superseded job changes nothing. It fails only if no other job will do its work.
    estate.forget();
    assert_eq!(
        run("6", "-C net apply -auto-approve -only=vpc -replace=vpc"),
        3
    );
    assert_eq!(run("6", "-C net destroy -auto-approve -only=vpc"), 0);
    assert_eq!(estate.deeds(), [""; 0]);
    assert_eq!(run("many", "-C net apply -auto-approve"), 1);
    assert_eq!(run("1", "-C app destroy -auto-approve"), 0);
    assert_eq!(number_in_mark(&estate, "net"), 7);
}
