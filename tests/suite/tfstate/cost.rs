//! What one edit of a folder that publishes costs a job with an empty cache.

use super::shared_folder::{Kind, Shared, apply};
use crate::support::bucket::{count, traffic};
use crate::support::commands::APPLY;
use crate::support::estate::Estate;
use crate::support::folder::{KEY, with_tfstate_in};
use pravo_test_bucket::Server;
use serde_json::{Value, json};
use std::time::Duration;

const EDIT: &str = "apply -auto-approve -minimal-refresh -lock-timeout=1m -var size=17";

fn applied() -> (Estate, Server) {
    let server = Server::start(&[]);
    let (estate, _) = with_tfstate_in(&server);
    estate.world.alter("backend.tf.json", |it| {
        it["terraform"]["backend"]["s3"]["use_lockfile"] = true.into();
    });
    estate.ends(0, &format!("init -reconfigure -backend-config=key={KEY}"));
    estate.ends(0, &format!("{APPLY} -var size=15"));
    estate.apply();
    (estate, server)
}

/// Returns the requests of the edit, and the bytes of the file that it has downloaded.
fn edit(estate: &Estate, server: &Server) -> (Vec<String>, usize) {
    let sent = traffic(estate, server, EDIT);
    let reads = sent.iter().filter(|(it, _)| *it == format!("GET {KEY}"));
    let downloaded = reads.map(|(_, bytes)| bytes).sum();
    (sent.into_iter().map(|(it, _)| it).collect(), downloaded)
}

#[test]
fn a_job_sends_few_requests_and_does_not_download_the_file() {
    let (estate, server) = applied();
    let (sent, downloaded) = edit(&estate, &server);

    assert_eq!(downloaded, 0);
    assert!(sent.len() <= 45, "{} requests: {sent:#?}", sent.len());
    assert_eq!(count(&sent, &format!("LIST {KEY}.pravo/locks/")), 3);

    let file = server.store().objects[KEY].bytes.clone();
    let compact = serde_json::from_slice::<Value>(&file).unwrap().to_string();
    assert_eq!(file.len(), compact.len() + 1);
}

/// Requests that are sent together overlap only if each takes long, even on a busy machine.
#[test]
fn a_job_waits_for_at_most_thirty_answers_one_after_another() {
    let (estate, server) = applied();
    server.store().latency = Duration::from_millis(400);
    let (sent, _) = edit(&estate, &server);

    let rounds = server.store().rounds;
    assert!(rounds <= 30, "{rounds} round trips: {sent:#?}");
}

#[test]
fn a_machine_without_a_cache_takes_the_last_probe_from_the_bucket() {
    let shared = Shared::new(Kind::LockFile, &["pravo"]);
    let server = shared.site.server();
    let probes = |size: usize| {
        server.store().clear_counts();
        let mut command = shared.command("pravo", &apply(size));
        command.env(
            "PRAVO_CACHE_DIR",
            shared.world.dir.join(format!("cache{size}")),
        );
        assert!(command.output().unwrap().status.success());
        server
            .store()
            .log
            .iter()
            .filter(|(it, _)| it.contains("/.probe-"))
            .count()
    };

    assert!(probes(1) > 0);
    assert_eq!(probes(2), 0);
}

/// On Azure, describing the lease gives the blob a new version.
#[test]
fn neither_a_table_nor_google_needs_a_download() {
    for kind in [Kind::Table, Kind::Google] {
        let shared = Shared::new(kind, &["pravo"]);
        shared.ends(0, "pravo", &apply(30));
        let (server, size) = (shared.site.server(), shared.file().len());

        server.store().clear_counts();
        shared.ends(0, "pravo", &apply(31));
        let read = format!("GET {}", shared.key());
        let log = server.store().log.clone();
        assert!(log.iter().all(|it| it.0 != read || it.1 < size), "{kind:?}");
        assert_eq!(shared.ids_in_file().len(), 31);
    }
}

#[test]
fn beside_many_jobs_each_of_their_locks_is_read_once() {
    const OTHERS: usize = 24;

    let (estate, server) = applied();
    let now = "2999-01-01T00:00:00.000Z";
    for number in 0..OTHERS {
        let lock = json!({
            "addr": format!("other{number}"),
            "kind": "lock",
            "nonce": format!("nonce{number}"),
            "txn": uuid::Uuid::new_v4().to_string(),
            "since": now,
            "holder": {"user": "bob", "host": "elsewhere", "pid": number, "command": "apply"},
        });
        let key = format!("{KEY}.pravo/locks/other{number}.lock");
        server.store().plant(&key, lock.to_string().into_bytes());
    }

    let (sent, _) = edit(&estate, &server);
    let reads = count(&sent, &format!("GET {KEY}.pravo/locks/other"));
    assert_eq!(reads, OTHERS);
    assert!(sent.len() <= 50 + OTHERS, "{sent:#?}");
}
