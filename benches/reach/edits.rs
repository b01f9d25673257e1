//! Times the first plan after an edit, for edits that replace ever more resources.

use crate::Result;
use crate::chart::{Panel, Series, grouped};
use crate::common::estate;
use crate::common::process::{earlier, middle, once};
use crate::common::root::{PEER, PRAVO, Root, peer};
use std::time::Instant;

const REACHES: [usize; 5] = [1, 10, 100, 1000, 10_000];

/// The largest estate that other programs are run on.
const MAX_FOR_OTHERS: usize = 10_000;

/// A plan is repeated up to five times, until its runs have taken this many seconds.
const SECONDS_FOR_RUNS: f64 = 6.0;

pub fn run(sizes: &[usize]) -> Result<Panel> {
    let mut series = Vec::new();
    for (colour, size) in sizes.iter().copied().enumerate() {
        let mut programs = vec![("pravo", PRAVO)];
        if size <= MAX_FOR_OTHERS {
            programs.extend(peer().map(|peer| ("OpenTofu", peer)));
            if let Some(earlier) = earlier() {
                measure("the earlier build", &earlier, size)?;
            }
        }

        for (name, program) in programs {
            series.push(Series {
                name: format!("{name}, {}", grouped(size)),
                colour,
                is_peer: program == PEER,
                points: measure(name, program, size)?,
            });
        }
    }

    Ok(Panel {
        title: "A plan after an edit, by size of the estate",
        x: "resources that the edit replaces",
        y: "seconds",
        series,
    })
}

fn measure(name: &str, program: &str, size: usize) -> Result<Vec<(usize, f64)>> {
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

    let mut points = Vec::new();
    for reach in REACHES.into_iter().filter(|reach| *reach <= size) {
        let seconds = time_plan(&root, &edited(&text, reach), reach)?;
        println!("reach {reach:>6} {seconds:>9.3} s");
        points.push((reach, seconds));
    }
    Ok(points)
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
