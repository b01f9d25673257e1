//! Plans 50 roots after one edit, with `pravo plan -all` and with `terragrunt run --all plan`.
//!
//! Each of ten teams has a network, and four roots that read it with `terraform_remote_state`.
//! Terragrunt is only told their order, so it spends no time on `tofu output`. Both tools run four
//! roots at once, and have been initialised.

use crate::folder::{FIREWALL, Module, NETWORK, ROLE, write_settings};
use crate::tool::{Cloud, Cost, Tool};
use crate::{PRAVO, Result};
use serde_json::{Value, json};
use std::fs;

const TEAMS: usize = 10;

const TERRAGRUNT: &str =
    "run --all --non-interactive --log-level=stdout --parallelism=4 --no-color --";

/// The roots of a team, each with the module that it calls.
const PARTS: [(&str, Module); 5] = [
    ("net", NETWORK),
    ("front", FIREWALL),
    ("back", FIREWALL),
    ("app", ROLE),
    ("deploy", ROLE),
];

struct Root {
    team: usize,
    part: &'static str,
    module: Module,
}

pub(crate) fn run() -> Result<()> {
    let of_team = |team| PARTS.map(|(part, module)| Root { team, part, module });
    let roots = Vec::from_iter((0..TEAMS).flat_map(of_team));
    let cloud = Cloud::start()?;
    let pravo = Tool::empty(PRAVO, &cloud)?;
    let peer = Tool::empty("terragrunt", &cloud)?;
    create(&roots, &pravo, &peer)?;

    for tool in [&pravo, &peer] {
        roots[1].write(tool, 5433)?;
    }
    println!(
        "{:<30} elapsed s  ratio  cloud bucket | engine: CPU s, MiB | plugins: CPU s",
        ""
    );
    let theirs = peer.timed(&format!("{TERRAGRUNT} plan -no-color"))?;
    println!("{}", row("Terragrunt and OpenTofu", &theirs, None));
    measure("pravo", &pravo, "", Some(&theirs))?;

    for root in &roots {
        write_settings(&pravo.directory.path().join(root.dir()), true)?;
    }
    measure("pravo, minimal", &pravo, "", Some(&theirs))?;
    measure(
        "the same, one root at once",
        &pravo,
        " -parallel-roots=1",
        None,
    )?;
    measure("the same, ten roots", &pravo, " -only=team0,team1", None)
}

/// Creates the objects with pravo, and gives the peer a copy of each state.
fn create(roots: &[Root], pravo: &Tool<'_>, peer: &Tool<'_>) -> Result<()> {
    for root in roots {
        root.write(pravo, 5432)?;
    }
    pravo.run("init -all")?;
    pravo.run("apply -all -auto-approve")?;

    // This settles the harmless drift of new objects, as it is in an estate of any age.
    pravo.run("apply -all -auto-approve")?;

    for root in roots {
        let dir = root.dir();
        let state = pravo.run(&format!("-C {dir} state pull"))?;
        peer.bucket.store().plant(&dir, state.into_bytes());

        root.write(peer, 5432)?;
        let order = if root.part == "net" {
            ""
        } else {
            "dependencies { paths = [\"../net\"] }\n"
        };
        fs::write(
            peer.directory.path().join(dir).join("terragrunt.hcl"),
            order,
        )?;
    }
    peer.run(&format!("{TERRAGRUNT} init")).map(drop)
}

fn measure(name: &str, pravo: &Tool<'_>, flags: &str, theirs: Option<&Cost>) -> Result<()> {
    let cost = pravo.timed(&format!("plan -all{flags}"))?;
    let usage = &cost.usage;
    println!(
        "{} | {:>13.1} {:>4} | {:>14.1}",
        row(name, &cost, theirs),
        usage.engine.cpu_seconds,
        usage.engine.mebibytes,
        usage.plugins.cpu_seconds
    );
    Ok(())
}

fn row(name: &str, cost: &Cost, theirs: Option<&Cost>) -> String {
    let ratio = theirs.map_or_else(String::new, |theirs| {
        assert_eq!(cost.summary, theirs.summary, "the plans differ");
        format!("{:.1}", theirs.usage.seconds / cost.usage.seconds)
    });
    format!(
        "{name:<30} {:>9.1} {ratio:>6} {:>6} {:>6}",
        cost.usage.seconds, cost.cloud_requests, cost.bucket_requests
    )
}

impl Root {
    fn dir(&self) -> String {
        format!("team{}/{}", self.team, self.part)
    }

    /// Writes the root for a tool. A firewall opens `port`.
    fn write(&self, tool: &Tool<'_>, port: u16) -> Result<()> {
        let directory = tool.directory.path().join(self.dir());
        self.module.write(&directory)?;

        let mut text = json!({
            "terraform": {"backend": {"s3": tool.backend(&self.dir())}},
            "provider": {"aws": {"region": "us-east-1", "skip_metadata_api_check": true}},
            "module": {"it": self.call(port)},
        });
        if self.part == "net" {
            text["output"]["vpc_id"]["value"] = "${module.it.id}".into();
        } else {
            let config = tool.backend(&format!("team{}/net", self.team));
            text["data"]["terraform_remote_state"]["net"] =
                json!({"backend": "s3", "config": config});
        }
        Ok(fs::write(directory.join("main.tf.json"), text.to_string())?)
    }

    fn call(&self, port: u16) -> Value {
        let team = self.team;
        let ranges = |first: usize| {
            Vec::from_iter((first..first + 3).map(|it| format!("10.{team}.{it}.0/24")))
        };
        let vpc_id = "${data.terraform_remote_state.net.outputs.vpc_id}";

        let mut call = match self.module.name {
            "network" => {
                json!({
                    "range": format!("10.{team}.0.0/16"),
                    "ranges_0": ranges(0),
                    "ranges_1": ranges(3),
                    "public_0": true,
                })
            }
            "firewall" => json!({"vpc_id": vpc_id, "ports_0": [80, 443, 8080], "ports_1": [port]}),
            _ => json!({"vpc_id": vpc_id, "purpose": "as it was"}),
        };
        call["source"] = format!("./{}", self.module.name).into();
        call["name"] = format!("team{team}-{}", self.part).into();
        call
    }
}
