//! Starts many jobs at once on one state in a bucket. Each plans and replaces a resource of its
//! own, which takes a second, and starts with an empty cache.

use crate::Result;
use crate::chart::{Panel, Series};
use crate::common::root::{PEER, PRAVO, Root, peer};
use crate::common::together::{SLEEPS, succeeded};
use pravo_test_bucket::Server;
use std::process::Stdio;
use std::time::{Duration, Instant};

const LATENCY: Duration = Duration::from_millis(30);

/// The resources of [`SLEEPS`] for OpenTofu.
const SLEEPS_OF_PEER: &str = r#"resource "time_sleep" "s" {
  count           = 65
  create_duration = "1s"
}
"#;

pub fn run(counts: &[usize]) -> Result<Panel> {
    let mut series = vec![measure("pravo", PRAVO, counts)?];
    if let Some(peer) = peer() {
        series.push(measure("OpenTofu", peer, counts)?);
    }
    Ok(Panel {
        title: "Many jobs on one state",
        x: "jobs that start at once",
        y: "applies a minute",
        series,
    })
}

fn measure(name: &str, program: &str, counts: &[usize]) -> Result<Series> {
    let is_peer = program == PEER;
    let server = Server::start(&[]);
    let text = if is_peer { SLEEPS_OF_PEER } else { SLEEPS };
    let root = Root::new(program, text, Some(&server.endpoint()))?;
    root.run("apply -auto-approve -parallelism=65")?;
    server.store().latency = LATENCY;

    println!("\n{name}, {LATENCY:?} a request");
    let mut points = Vec::new();
    for count in counts.iter().copied() {
        let seconds = run_jobs(&root, is_peer, count)?;
        let rate = count as f64 * 60.0 / seconds;
        println!("{count:>3} jobs {seconds:>7.1} s {rate:>6.0} applies a minute");
        points.push((count, rate));
    }
    Ok(Series {
        name: name.to_owned(),
        colour: 0,
        is_peer,
        points,
    })
}

/// Returns the seconds until the last job has succeeded.
fn run_jobs(root: &Root, is_peer: bool, count: usize) -> Result<f64> {
    let started = Instant::now();
    let jobs = Vec::from_iter((0..count).map(|n| {
        let address = if is_peer {
            format!("time_sleep.s[{n}]")
        } else {
            format!("s{n}")
        };
        root.command(&format!(
            "apply -auto-approve -lock-timeout=30m -replace={address}"
        ))
        .env("PRAVO_CACHE_DIR", format!(".cache-{count}-{n}"))
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
    }));

    for job in jobs {
        succeeded(&job?.wait_with_output()?)?;
    }
    Ok(started.elapsed().as_secs_f64())
}
