//! A state that several people and jobs share.
//!
//! Tests with `any_store` in their name use the store that `.ci/stores` names; see [`Site::any`].

mod agent;
mod approvals;
mod backend_settings;
mod bucket;
mod carried;
mod clouds;
mod copies;
mod cost;
mod crowd;
mod doors;
mod dynamodb;
mod earlier;
mod encrypted;
mod faults;
mod format;
mod hold;
mod intruder;
mod locks;
mod logins;
mod others;
mod pack;
mod policies;
mod publish;
mod races;
mod remote;
mod review;
mod rollback;
mod roots;
mod sealed;
mod servers;
mod shared;
mod site;
mod stored;
mod terraform;
mod text;
mod trunk;
mod turns;
mod unused;
mod viewer;

use crate::estate::Estate;
use crate::plans::fresh;
use crate::world::text;
use pravo_test_bucket::{BUCKET, Quirk, Server};
use site::Site;
use std::process::Child;
use std::time::Instant;

const APPLY: &str = "apply -auto-approve";

const READERS: &str = ".pravo/access/readers.txt";

const SEAL: &str = "protect init --encrypt --yes --allow-local";

const REKEY: &str = "protect rekey --yes";

const TEAM: &str = "ada:admin dan:writer eve:writer rae:reader";

/// A policy that wants an approval for a plan that destroys.
const CAREFUL: &str = "careful: pravo.#Policy & {
    rule: {summary: destroy: 0} | {summary: destroy: >0, approvals: min: 1}
};";

/// The quirks of MinIO.
const MINIO: [Quirk; 2] = [Quirk::DeletesAnyway, Quirk::CreatesMissing];

/// The value of a field `state` for the bucket of a server.
fn state_at(endpoint: &str, more: &str) -> String {
    format!("{{bucket: *{BUCKET:?} | string, endpoint: {endpoint:?}, path_style: true, {more}}}")
}

fn keep_at(estate: &Estate, endpoint: &str, more: &str) {
    estate.world.write(
        "state.cue",
        format!(
            "package main\n$settings: state: {}\n",
            state_at(endpoint, more)
        ),
    );
}

/// An estate whose state is the whole bucket of a new server.
fn served(quirks: &[Quirk], short: &str) -> (Estate, Server) {
    let (estate, server) = (fresh(short), Server::start(quirks));
    keep_at(&estate, &server.endpoint(), "");
    (estate, server)
}

/// Writes the readers file for `NAME:ROLE …`, with new identities where there are none.
fn readers(estate: &Estate, people: &'static str) {
    let line = |person: &'static str| {
        let (name, role) = person.split_once(':').unwrap();
        estate.by(name).run(&["id", "new", "--name", name]);
        format!(
            "{} role:{role}\n",
            estate.json("id show")["line"].as_str().unwrap()
        )
    };
    estate
        .world
        .write(READERS, people.split(' ').map(line).collect::<String>());
    estate.by("ada");
}

/// Seals the state of an estate for the team.
fn seal(estate: Estate) -> Estate {
    readers(&estate, TEAM);
    estate.ends(0, SEAL);
    estate
}

/// Stores a plan and returns its id.
#[track_caller]
fn store(estate: &Estate, flags: &str) -> String {
    estate.json(format!("plan --store {flags}").trim())["id"]
        .as_str()
        .unwrap()
        .to_owned()
}

/// The status of a stored plan, or `removed`.
fn status(estate: &Estate, id: &str) -> String {
    let listing = estate.json("plan list --all");
    let found = listing["plans"]
        .as_array()
        .unwrap()
        .iter()
        .find(|plan| plan["id"] == id);
    found
        .map_or("removed", |plan| plan["status"].as_str().unwrap())
        .to_owned()
}

/// The path of an object of a stored plan in a directory.
fn part(id: &str, part: &str) -> String {
    format!("pravo.state/plans/{id}.{part}.json")
}

#[track_caller]
fn shell(estate: &Estate, script: &str) {
    assert!(
        estate
            .world
            .command("sh")
            .args(["-ec", script])
            .status()
            .unwrap()
            .success()
    );
}

/// Runs a command that must succeed, and returns its requests, such as `GET meta.json`.
#[track_caller]
fn requests(estate: &Estate, server: &Server, line: &str) -> Vec<String> {
    let sent = traffic(estate, server, line);
    sent.into_iter().map(|(request, _)| request).collect()
}

/// Runs a command, and returns its requests with their bytes.
///
/// Between its first and its last write, a transaction may write its progress every two seconds.
/// Those writes depend on the speed of the machine, so they are checked here and left out.
#[track_caller]
fn traffic(estate: &Estate, server: &Server, line: &str) -> Vec<(String, usize)> {
    server.store().clear_counts();
    let started = Instant::now();
    estate.ends(0, line);
    let allowed = usize::try_from(started.elapsed().as_secs() / 2).unwrap();

    let log = server.store().log.clone();
    let mut sent = Vec::new();
    for (index, (request, bytes)) in log.iter().enumerate() {
        let is_same = |(other, _): &(String, usize)| other == request;
        let is_progress = request.starts_with("PUT txn/")
            && log[..index].iter().any(is_same)
            && log[index + 1..].iter().any(is_same);
        if !is_progress {
            sent.push((request.clone(), *bytes));
        }
    }

    assert!(
        log.len() - sent.len() <= allowed,
        "too many writes of progress: {log:#?}"
    );
    sent
}

/// Counts the requests that start with a text.
fn count(requests: &[String], start: &str) -> usize {
    requests.iter().filter(|it| it.starts_with(start)).count()
}

/// Waits for a command. Returns its exit code, -1 after a kill, and all that it printed.
fn ended(command: Child) -> (i32, String) {
    let output = command.wait_with_output().unwrap();
    (
        output.status.code().unwrap_or(-1),
        text(&output.stdout) + &text(&output.stderr),
    )
}

/// Runs command lines at the same time.
fn together(estate: &Estate, lines: &[impl AsRef<str>]) -> Vec<(i32, String)> {
    let running: Vec<Child> = lines
        .iter()
        .map(|line| estate.start(line.as_ref()))
        .collect();
    running.into_iter().map(ended).collect()
}

#[track_caller]
fn assert_unlocked(estate: &Estate) {
    assert_eq!(estate.json("state locks"), serde_json::json!([]));
}
