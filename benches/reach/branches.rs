//! Applies pull requests that each replace another resource of one folder, which takes a second.
//! All resources use a shared one. pravo's jobs run at once. OpenTofu's take turns, each on top of
//! the one before, since it would undo that otherwise.

use crate::Result;
use crate::batch::Batch;
use crate::common::root::{PRAVO, Root, peer};
use pravo_test_bucket::Server;
use std::ops::Range;

/// The number of resources, each with the numbers of the pull requests that run.
const ROWS: [(usize, &[usize]); 2] = [(1000, &[1, 8, 64]), (10_000, &[1])];

/// The number of the resources that pull requests edit.
const EDITABLE: usize = 64;

const FILE: &str = "terraform.tfstate";

pub fn run() -> Result<()> {
    for (resources, counts) in ROWS {
        for publishes in [false, true] {
            println!("\npull requests of pravo, {resources} resources, publishing: {publishes}");
            for count in counts {
                run_at_once(resources, *count, publishes)?;
            }
        }
        if let Some(peer) = peer() {
            println!("\npull requests of OpenTofu, {resources} resources");
            run_in_turns(peer, resources, counts)?;
        }
    }
    Ok(())
}

fn text(resources: usize, edited: Range<usize>) -> String {
    let resource = |number| {
        let seconds = usize::from(edited.contains(&number));
        let values =
            format!("{{ shared = terraform_data.shared.id, note = \"{number} {seconds}\" }}");
        if number < EDITABLE {
            format!(
                "resource \"time_sleep\" \"r{number}\" {{\n  create_duration = \"{seconds}s\"\n  \
                 triggers = {values}\n}}\n"
            )
        } else {
            format!("resource \"terraform_data\" \"r{number}\" {{ input = {values} }}\n")
        }
    };
    let shared = "resource \"terraform_data\" \"shared\" {}\n".to_owned();
    shared + &String::from_iter((0..resources - 1).map(resource))
}

/// Returns a folder that pravo has applied, with its bucket.
fn applied(resources: usize, publishes: bool) -> Result<(Root, Server)> {
    let server = Server::start(&[]);
    let root = Root::folder(PRAVO, &text(resources, 0..0), &server.endpoint())?;
    std::fs::write(
        root.path("pravo.hcl"),
        format!("publish_tfstate = {publishes}\n"),
    )?;
    root.commit()?;
    root.run("apply -auto-approve")?;
    Ok((root, server))
}

fn run_at_once(resources: usize, count: usize, publishes: bool) -> Result<()> {
    let (root, server) = applied(resources, publishes)?;
    let mut clones = Vec::new();
    for number in 0..count {
        let clone = root.copy()?;
        clone.write(&text(resources, number..number + 1))?;
        clone.commit()?;
        clones.push(clone);
    }

    let mut batch = Batch::new(&server);
    for clone in &clones {
        batch.start(clone, &["-base=HEAD~", "-minimal-refresh"])?;
    }
    batch.wait()?;
    batch.report();

    if publishes {
        let objects = &server.store().objects;
        let file = String::from_utf8_lossy(&objects[FILE].bytes);
        assert!((0..count).all(|number| file.contains(&format!("\"{number} 1\""))));
        assert!(!objects.contains_key(&format!("{FILE}.tflock")));
    }
    Ok(())
}

/// OpenTofu starts from pravo's file, since it would take many minutes to create a large estate.
fn run_in_turns(program: &str, resources: usize, counts: &[usize]) -> Result<()> {
    let (_, of_pravo) = applied(resources, true)?;
    let file = of_pravo.store().objects[FILE].bytes.clone();
    let server = Server::start(&[]);
    server.store().plant(FILE, file);
    let root = Root::folder(program, &text(resources, 0..0), &server.endpoint())?;

    let mut batch = Batch::new(&server);
    for count in 1..=counts[counts.len() - 1] {
        root.write(&text(resources, 0..count))?;
        batch.start(&root, &[])?;
        batch.wait()?;
        if counts.contains(&count) {
            batch.report();
        }
    }
    Ok(())
}
