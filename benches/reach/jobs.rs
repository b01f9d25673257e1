//! Starts the jobs of many commits of a trunk at once, on one state in a bucket. Each commit
//! replaces another resource of a Terraform folder, which takes a second. Each job has a clone of
//! its own, and an empty cache. OpenTofu's jobs also run through two kinds of queue.

use crate::Result;
use crate::batch::{Batch, LATENCY};
use crate::chart::{Panel, Series};
use crate::common::root::{PEER, PRAVO, Root, peer};
use pravo_test_bucket::Server;

const RESOURCES: usize = 64;

/// OpenTofu's jobs pause for longer and longer, so more of them take over a quarter of an hour.
const MAX_JOBS_OF_PEER: usize = 16;

/// The time at which a job starts.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Start {
    AtOnce,
    /// When the job of the commit before has ended.
    InFullQueue,
    /// The same, but a newer job cancels a waiting job, as GitHub's `concurrency` does. So only the
    /// first job and the last run.
    InQueueOfNewest,
}

pub fn run(counts: &[usize]) -> Result<Vec<Panel>> {
    let mut series = vec![measure("pravo", PRAVO, Start::AtOnce, counts)?];
    if let Some(peer) = peer() {
        let mut counts = counts.to_vec();
        counts.retain(|count| *count <= MAX_JOBS_OF_PEER);
        for (name, start) in [
            ("OpenTofu", Start::AtOnce),
            ("… in a full queue", Start::InFullQueue),
            ("… newest job only", Start::InQueueOfNewest),
        ] {
            series.push(measure(name, peer, start, &counts)?);
        }
    }
    Ok(vec![Panel {
        title: "Many jobs on one state",
        x: "commits whose jobs start at once",
        y: "commits a minute",
        series,
    }])
}

fn measure(name: &str, program: &str, start: Start, counts: &[usize]) -> Result<Series> {
    println!("\n{name}, {LATENCY:?} a request");
    let mut points = Vec::new();
    for count in counts.iter().copied() {
        let (seconds, is_at_newest) = run_trunk(program, start, count)?;
        let rate = count as f64 * 60.0 / seconds;
        let end = if is_at_newest {
            "the newest"
        } else {
            "an older"
        };
        println!("    {count} commits, {rate:.0} a minute, ends at {end} commit");
        points.push((count, rate));
    }
    Ok(Series {
        name: name.to_owned(),
        colour: start as usize,
        is_peer: program == PEER,
        points,
    })
}

/// Returns the text of the commit with this number.
fn text(commit: usize) -> String {
    let resource = |number: usize| {
        format!(
            "resource \"time_sleep\" \"s{number}\" {{\n  create_duration = \"1s\"\n  triggers = {{ \
             edited = {} }}\n}}\n",
            number < commit
        )
    };
    (0..RESOURCES).map(resource).collect()
}

/// Returns the seconds until the last job has succeeded, and true if a plan of the newest commit is
/// empty then.
fn run_trunk(program: &str, start: Start, count: usize) -> Result<(f64, bool)> {
    let server = Server::start(&[]);
    let root = Root::folder(program, &text(0), &server.endpoint())?;
    root.commit()?;
    root.run(&format!("apply -auto-approve -parallelism={RESOURCES}"))?;

    let mut clones = Vec::new();
    for commit in 1..=count {
        root.write(&text(commit))?;
        root.commit()?;
        clones.push(root.copy()?);
    }
    let mut batch = Batch::new(&server);
    for (clone, number) in clones.iter().zip(1..) {
        if start == Start::InQueueOfNewest && number != 1 && number != count {
            continue;
        }

        let sequence = (program != PEER).then(|| format!("-sequence={number}"));
        batch.start(clone, sequence.as_deref().as_slice())?;
        if start != Start::AtOnce {
            batch.wait()?;
        }
    }
    batch.wait()?;
    let seconds = batch.report();

    Ok((seconds, root.run("plan")?.contains("No changes.")))
}
