//! Many plugins that start, serve a call and end, some of them killed: no process, no file and no
//! handle of them is left.
//!
//! `PRAVO_PLUGIN_STARTS` says how many (40 without it). This file has one test only, since it looks
//! at everything that its process has.

#![allow(
    clippy::disallowed_methods,
    clippy::print_stdout,
    clippy::unwrap_used,
    reason = "a test"
)]

use pravo_model::Data;
use pravo_provider::find::Source;
use pravo_provider::{CallError, Client, LaunchOptions, Located, Origin, PlanRequest, object};
use rustix::io::Errno;
use rustix::process::{Pid, Signal, WaitOptions, kill_process, wait};
use serde_json::{Value, json};
use std::ffi::OsString;
use std::fs;
use std::path::Path;
use std::time::Instant;

/// The way in which one plugin ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum End {
    /// The plugin is asked to exit.
    Asked,
    /// This program kills it.
    Killed,
    /// Somebody else kills it while it serves a call.
    Lost,
}

fn plugin() -> Located {
    let path = pravo_trials::example("test-provider");
    let source = Source::parse("example.com/test/fake").unwrap();
    Located::new(&source, Origin::DevOverrides, String::new(), path)
}

/// Starts a plugin whose socket lies in `directory`, has it plan, and ends it.
async fn live(directory: &Path, log: &Path, end: End) {
    let rules = json!([{"call": "plan", "name": "long", "delay": 600_000}]);
    let mut env: Vec<(OsString, OsString)> = std::env::vars_os().collect();
    env.push(("TMPDIR".into(), directory.into()));
    env.push(("TEST_LOG".into(), log.into()));
    env.push(("TEST_RULES".into(), rules.to_string().into()));
    let options = LaunchOptions::new(directory, env);
    let client = Client::launch(&plugin(), &options).await.unwrap();
    let offer = client.schema().await.unwrap();
    let block = &offer.schema.resources["fake_thing"].block;
    let plan = async |word: &str| {
        let entries = [("do".to_owned(), word.into())];
        let config = object::complete(block, Data::Map(entries.into()));
        let request = PlanRequest {
            type_name: "fake_thing".into(),
            proposed: config.clone(),
            config,
            ..PlanRequest::default()
        };
        client.plan(&request).await
    };
    plan("short").await.unwrap();
    match end {
        End::Asked => assert_eq!(client.close().await.status, "exited with status 0"),
        End::Killed => {
            client.kill();
            assert_eq!(client.wait_end().await.status, "was ended by signal 9");
        }
        End::Lost => {
            let said = fs::read_to_string(log).unwrap();
            let first: Value = serde_json::from_str(said.lines().next().unwrap()).unwrap();
            let pid = Pid::from_raw(first["pid"].as_i64().unwrap().try_into().unwrap()).unwrap();
            let kill = async {
                while fs::read_to_string(log).unwrap().matches("\"plan\"").count() < 2 {
                    tokio::time::sleep(std::time::Duration::from_millis(5)).await;
                }
                kill_process(pid, Signal::KILL).unwrap();
            };
            let (lost, ()) = tokio::join!(plan("long"), kill);
            let error = lost.unwrap_err();
            assert!(matches!(error, CallError::Lost { .. }), "{error}");
        }
    }
}

/// Returns the number of this process's open files and connections.
fn handles() -> usize {
    fs::read_dir("/dev/fd").unwrap().count()
}

#[tokio::test]
async fn plugins_leave_nothing_behind() {
    let count = std::env::var("PRAVO_PLUGIN_STARTS").map_or(40, |text| text.parse().unwrap());
    // Of 1,000 some 50 are killed, and of a few at least some.
    let every = if count < 200 { 8 } else { 20 };
    let (sockets, logs) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let begun = Instant::now();
    let mut killed = 0;
    let mut before = 0;
    for number in 0..count {
        let end = match (number % every, number / every % 2) {
            (1, 0) => End::Killed,
            (1, _) => End::Lost,
            _ => End::Asked,
        };
        killed += usize::from(end != End::Asked);
        let log = logs.path().join(number.to_string());
        live(sockets.path(), &log, end).await;
        let left = fs::read_dir(sockets.path()).unwrap().count();
        assert_eq!(left, 0, "{end:?} leaves a file");
        // Neither one that runs nor one that nobody asked how it ended.
        assert_eq!(wait(WaitOptions::NOHANG).unwrap_err(), Errno::CHILD);
        if number == 2 {
            before = handles();
        }
    }
    tokio::task::yield_now().await;
    assert!(
        handles() <= before + 2,
        "{before} handles, then {}",
        handles()
    );
    let seconds = begun.elapsed().as_secs_f32();
    println!("{count} plugins, {killed} of them killed, in {seconds:.1} s");
}
