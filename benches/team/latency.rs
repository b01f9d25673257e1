//! Creates, changes and destroys an estate in a bucket that answers after 30 ms, beside the S3
//! backend of OpenTofu.

use crate::process::earlier;
use crate::root::{PEER, PRAVO, Root, peer, released_plugins};
use crate::{Result, estate};
use pravo_test_bucket::{Quirk, Server};
use std::time::{Duration, Instant};

const LATENCY: Duration = Duration::from_millis(30);

/// The step that starts with an empty cache, as a new machine does.
const FRESH: &str = "the same, fresh";

/// The two kinds of store. MinIO ignores two conditions, which costs extra requests.
const STORES: [(&str, &[Quirk]); 2] = [
    ("like AWS", &[]),
    ("like MinIO", &[Quirk::DeletesAnyway, Quirk::CreatesMissing]),
];

/// The name of each step, and its command for both programs.
const STEPS: [(&str, &str); 4] = [
    ("create all", "apply -auto-approve"),
    ("replace one", "apply -auto-approve -replace=ADDRESS"),
    (FRESH, "apply -auto-approve -replace=ADDRESS"),
    ("destroy all", "destroy -auto-approve"),
];

/// What one command cost.
struct Cost {
    seconds: f64,
    requests: usize,
    rounds: usize,
}

/// Runs all steps.
pub fn run(size: usize) -> Result<()> {
    let theirs = peer().map(|peer| measure(peer, size, &[])).transpose()?;
    let plugin = released_plugins().map_or("the bundled plugin", |_| "the released plugin");

    for (store, quirks) in STORES {
        println!("\n{size} resources with {plugin}, a store {store}, {LATENCY:?} a request");
        print_rows(size, &measure(PRAVO, size, quirks)?, theirs.as_deref());
        if let Some(earlier) = earlier() {
            println!("the earlier build");
            print_rows(size, &measure(&earlier, size, quirks)?, theirs.as_deref());
        }
    }
    Ok(())
}

fn print_rows(size: usize, ours: &[Cost], theirs: Option<&[Cost]>) {
    println!("{:<16} seconds requests per record in a row | {PEER}", "");
    for (step, cost) in ours.iter().enumerate() {
        let beside = theirs.map_or_else(String::new, |theirs| {
            let seconds = theirs[step].seconds;
            format!(" | {seconds:.1} s, {:.1} times", seconds / cost.seconds)
        });
        println!(
            "{:<16} {:>7.2} {:>8} {:>10.2} {:>8}{beside}",
            STEPS[step].0,
            cost.seconds,
            cost.requests,
            cost.requests as f64 / size as f64,
            cost.rounds
        );
    }
}

fn measure(program: &str, size: usize, quirks: &[Quirk]) -> Result<Vec<Cost>> {
    let is_peer = program == PEER;
    let address = if is_peer {
        "null_resource.vm_0_0"
    } else {
        "vm_0_0"
    };
    let server = Server::start(quirks);
    let root = Root::new(
        program,
        &estate::with_defaults(size, is_peer),
        Some(&server.endpoint()),
    )?;
    server.store().latency = LATENCY;

    let step = |(name, words): &(&str, &str)| {
        if *name == FRESH && !is_peer {
            std::fs::remove_dir_all(root.path(".cache"))?;
            root.run("init")?;
        }
        server.store().clear_counts();
        let started = Instant::now();
        root.run(&words.replace("ADDRESS", address))?;

        let store = server.store();
        Ok(Cost {
            seconds: started.elapsed().as_secs_f64(),
            requests: store.log.len(),
            rounds: store.rounds,
        })
    };
    STEPS.iter().map(step).collect()
}
