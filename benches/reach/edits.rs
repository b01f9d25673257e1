//! Times the first plan after an edit and counts its calls to the provider, for edits that replace
//! ever more resources.

use crate::Result;
use crate::chart::{Panel, Series, grouped};
use crate::common::estate;
use crate::common::process::{earlier, middle, once};
use crate::common::root::{CALLS_LOG, PEER, PRAVO, Root, peer, released_plugins};
use crate::common::together::succeeded;
use std::time::Instant;

const REACHES: [usize; 5] = [1, 10, 100, 1000, 10_000];

/// The largest estate that other programs are run on.
const MAX_FOR_OTHERS: usize = 10_000;

/// A plan is repeated up to five times, until its runs have taken this many seconds.
const SECONDS_FOR_RUNS: f64 = 6.0;

/// The figures of one plan.
struct Plan {
    reach: usize,
    calls: usize,
    seconds: f64,
}

pub fn run(sizes: &[usize]) -> Result<Vec<Panel>> {
    released_plugins().ok_or("only a released plugin logs its calls; set PRAVO_BENCH_PLUGINS")?;

    let (mut calls, mut times) = (Vec::new(), Vec::new());
    for (colour, size) in sizes.iter().copied().enumerate() {
        let mut programs = vec![("pravo", PRAVO)];
        if size <= MAX_FOR_OTHERS {
            programs.extend(peer().map(|peer| ("OpenTofu", peer)));
            if let Some(earlier) = earlier() {
                measure("the earlier build", &earlier, size)?;
            }
        }

        for (name, program) in programs {
            let plans = measure(name, program, size)?;
            let series = |figure: fn(&Plan) -> f64| Series {
                name: format!("{name}, of {}", grouped(size)),
                colour,
                is_peer: program == PEER,
                points: plans.iter().map(|it| (it.reach, figure(it))).collect(),
            };
            calls.push(series(|plan| plan.calls as f64));
            times.push(series(|plan| plan.seconds));
        }
    }

    let panel = |title, y, series| Panel {
        title,
        x: "resources that the edit replaces",
        y,
        series,
    };
    Ok(vec![
        panel("The calls of a plan", "calls to the provider", calls),
        panel("Its time", "seconds", times),
    ])
}

fn measure(name: &str, program: &str, size: usize) -> Result<Vec<Plan>> {
    let text = estate::with_defaults(size, program == PEER);
    let root = Root::new(program, &text, None)?;
    let created = once(&mut root.command("apply -auto-approve"), &[0])?;
    println!(
        "\n{name}, {size} resources: created in {:.1} s",
        created.seconds
    );

    if program != PEER {
        // The first plan also builds the index of the state.
        root.run("plan")?;
        root.write(&edited(&text, 10))?;
        let peak = once(&mut root.command("plan"), &[0])?.mebibytes;
        println!("a plan that reaches 10 needs {peak:.0} MiB");
    }

    let mut plans = Vec::new();
    for reach in REACHES.into_iter().filter(|reach| *reach <= size) {
        let text = edited(&text, reach);
        let seconds = time_plan(&root, &text, reach)?;
        let calls = count_calls(&root, &text)?;
        println!("reach {reach:>6} {seconds:>9.3} s {calls:>7} calls");
        plans.push(Plan {
            reach,
            calls,
            seconds,
        });
    }
    Ok(plans)
}

/// Edits one machine, or networks that each have nine dependents.
fn edited(text: &str, reach: usize) -> String {
    match reach {
        1 => text.replacen("vm-0-0", "renamed", 1),
        _ => text.replacen(".0/24", ".0/25", reach / 10),
    }
}

fn time_plan(root: &Root, text: &str, reach: usize) -> Result<f64> {
    let mut runs = Vec::new();
    while runs.len() < 5 && runs.iter().sum::<f64>() < SECONDS_FOR_RUNS {
        // Each run gets another text, so that no evaluation is reused.
        root.write(&format!("{text}// run {}\n", runs.len()))?;
        let started = Instant::now();
        let printed = root.run("plan -no-color")?;
        runs.push(started.elapsed().as_secs_f64());

        if !printed.contains(&format!("Plan: {reach} to add")) {
            return Err(format!("the plan does not replace {reach} resources").into());
        }
    }
    Ok(middle(runs))
}

/// Counts the calls in the plugin's own log. That takes a further plan, since logging is slow.
fn count_calls(root: &Root, text: &str) -> Result<usize> {
    root.write(text)?;
    let log = tempfile::NamedTempFile::new()?;
    succeeded(&root.command("plan").env(CALLS_LOG, log.path()).output()?)?;

    let logged = std::fs::read_to_string(log.path())?;
    Ok(logged.matches(r#""@message":"Received request""#).count())
}
