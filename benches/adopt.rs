//! The time and memory that `pravo adopt` needs for a large folder, without its final plan.
//!
//! `cargo bench --bench adopt [-- SIZE…]` (10,000 resources without sizes). Each resource is a
//! block of its own, with a comment, two function calls and a reference, and has an entry in the
//! state.

#![allow(clippy::print_stdout, reason = "a bench prints its figures")]
#![allow(unreachable_pub, reason = "what benches share is theirs alone")]

mod common;

use common::process::{once, ran_one, row, sizes};
use serde_json::{Value, json};
use std::error::Error;
use std::fs;
use std::process::Command;

fn block(n: usize) -> String {
    let parent = match n {
        0 => "\"none\"".to_owned(),
        _ => format!("null_resource.r{}.id", n / 10),
    };
    format!(
        "# Resource {n}.\nresource \"null_resource\" \"r{n}\" {{\n  triggers = merge(var.tags, {{\n    \
         name = format(\"%s-%05d\", var.env, {n})\n    parent = {parent}\n  }})\n}}\n"
    )
}

fn recorded(n: usize) -> Value {
    let parent = if n == 0 {
        "none".to_owned()
    } else {
        (n / 10).to_string()
    };
    let triggers = json!({"name": format!("dev-{n:05}"), "parent": parent, "team": "a"});
    let attributes = json!({"id": n.to_string(), "triggers": triggers});
    json!({
        "mode": "managed",
        "type": "null_resource",
        "name": format!("r{n}"),
        "provider": "provider[\"registry.opentofu.org/hashicorp/null\"]",
        "instances": [{"schema_version": 0, "attributes": attributes}],
    })
}

fn main() -> Result<(), Box<dyn Error>> {
    if ran_one() {
        return Ok(());
    }
    for size in sizes(&[10_000]) {
        let dir = tempfile::tempdir()?;
        let blocks = String::from_iter((0..size).map(block));
        let variable = "variable \"env\" { default = \"dev\" }\n\
                        variable \"tags\" { default = { team = \"a\" } }\n";
        fs::write(dir.path().join("main.tf"), format!("{variable}{blocks}"))?;
        let resources = Vec::from_iter((0..size).map(recorded));
        let state = json!({"version": 4, "serial": 1, "lineage": "bench", "resources": resources});
        fs::write(dir.path().join("terraform.tfstate"), state.to_string())?;
        for (what, arguments) in [("without the plan", &["-dry-run"][..]), ("with it", &[])] {
            let mut pravo = Command::new(env!("CARGO_BIN_EXE_pravo"));
            pravo.arg("adopt").args(arguments).current_dir(dir.path());
            pravo
                .env("PRAVO_OFFLINE", "1")
                .env("PRAVO_CACHE_DIR", dir.path().join(".cache"));
            row(
                &format!("{size} resources, {what}"),
                once(&mut pravo, &[0])?,
                None,
            );
        }
    }
    Ok(())
}
