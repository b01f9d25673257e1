//! Applies pull requests that each edit another resource of one folder. pravo's run at once.
//! OpenTofu's take turns, each on top of the one before, since it would undo that otherwise.

use crate::Result;
use crate::batch::Batch;
use crate::common::root::{PRAVO, Root, peer};
use pravo_test_bucket::Server;
use std::ops::Range;

const RESOURCES: usize = 1000;

const COUNTS: [usize; 3] = [1, 8, 64];

pub fn run() -> Result<()> {
    for publishes in [false, true] {
        println!("\npull requests of pravo, publish_tfstate = {publishes}");
        for count in COUNTS {
            run_at_once(count, publishes)?;
        }
    }
    peer().map_or(Ok(()), run_in_turns)
}

fn text(edited: Range<usize>) -> String {
    let resource = |number| {
        let value = if edited.contains(&number) {
            "new"
        } else {
            "old"
        };
        format!("resource \"terraform_data\" \"r{number}\" {{ input = \"{value} {number}\" }}\n")
    };
    (0..RESOURCES).map(resource).collect()
}

fn run_at_once(count: usize, publishes: bool) -> Result<()> {
    let server = Server::start(&[]);
    let root = Root::folder(PRAVO, &text(0..0), &server.endpoint())?;
    std::fs::write(
        root.path("pravo.hcl"),
        format!("publish_tfstate = {publishes}\n"),
    )?;
    root.commit()?;
    root.run("apply -auto-approve")?;

    let mut clones = Vec::new();
    for number in 0..count {
        let clone = root.copy()?;
        clone.write(&text(number..number + 1))?;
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
        let file = String::from_utf8_lossy(&objects["terraform.tfstate"].bytes);
        assert!((0..count).all(|number| file.contains(&format!("\"new {number}\""))));
        assert!(!objects.contains_key("terraform.tfstate.tflock"));
    }
    Ok(())
}

fn run_in_turns(program: &str) -> Result<()> {
    println!("\npull requests of OpenTofu");
    let server = Server::start(&[]);
    let root = Root::folder(program, &text(0..0), &server.endpoint())?;
    root.run("apply -auto-approve")?;

    let mut batch = Batch::new(&server);
    for count in 1..=COUNTS[COUNTS.len() - 1] {
        root.write(&text(0..count))?;
        batch.start(&root, &[])?;
        batch.wait()?;
        if COUNTS.contains(&count) {
            batch.report();
        }
    }
    Ok(())
}
