//! Creates, changes and destroys an estate in a bucket that answers after 30 ms, beside the S3
//! backend of OpenTofu.

use crate::estate;
use crate::process::exists;
use crate::together::succeeded;
use crate::{Result, command, keep_at};
use pravo_test_bucket::{BUCKET, Quirk, Server};
use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

const LATENCY: Duration = Duration::from_millis(30);

const PEER: &str = "tofu";

/// The two kinds of store. MinIO ignores two conditions, which costs extra requests.
const STORES: [(&str, &[Quirk]); 2] = [
    ("like AWS", &[]),
    ("like MinIO", &[Quirk::DeletesAnyway, Quirk::CreatesMissing]),
];

/// The name of each step, and its command for both programs.
const STEPS: [(&str, &str); 3] = [
    ("create all", "apply -auto-approve"),
    ("replace one", "apply -auto-approve -replace=ADDRESS"),
    ("destroy all", "destroy -auto-approve"),
];

/// What one command cost.
struct Cost {
    seconds: f64,
    requests: usize,
    rounds: usize,
}

/// Runs all steps. `plugins` is a directory with the released `terraform-provider-null`.
pub fn run(size: usize, plugins: Option<&Path>) -> Result<()> {
    let theirs = match plugins {
        Some(plugins) if exists(PEER) => Some(peer(size, plugins)?),
        _ => None,
    };
    let plugin = plugins.map_or("the bundled plugin", |_| "the released plugin");
    for (store, quirks) in STORES {
        println!("\n{size} resources with {plugin}, a store {store}, {LATENCY:?} a request");
        println!("{:<12} seconds requests per record in a row | {PEER}", "");
        for (step, cost) in ours(size, plugins, quirks)?.iter().enumerate() {
            let beside = theirs.as_ref().map_or_else(String::new, |theirs| {
                let seconds = theirs[step].seconds;
                format!(" | {seconds:.1} s, {:.1} times", seconds / cost.seconds)
            });
            println!(
                "{:<12} {:>7.1} {:>8} {:>10.2} {:>8}{beside}",
                STEPS[step].0,
                cost.seconds,
                cost.requests,
                cost.requests as f64 / size as f64,
                cost.rounds
            );
        }
    }
    Ok(())
}

fn ours(size: usize, plugins: Option<&Path>, quirks: &[Quirk]) -> Result<Vec<Cost>> {
    let (dir, server) = (tempfile::tempdir()?, Server::start(quirks));
    estate::write(dir.path(), size)?;
    let root = dir.path().join("pravo");
    // The default, with which a plan reads what it changes, as the peer does.
    let main = fs::read_to_string(root.join("main.cue"))?.replace("\"24h\"", "\"always\"");
    fs::write(root.join("main.cue"), main)?;
    keep_at(&root, &server.endpoint())?;
    write_cli_config(&root, plugins)?;
    let pravo = |words: &str| {
        let mut command = command(&root, &words.replace("ADDRESS", "vm_0_0"));
        command.env("TF_CLI_CONFIG_FILE", root.join("cli.tfrc"));
        command
    };
    succeeded(&pravo("init").output()?)?;
    measure(&server, pravo)
}

fn peer(size: usize, plugins: &Path) -> Result<Vec<Cost>> {
    let (dir, server) = (tempfile::tempdir()?, Server::start(&[]));
    let root = dir.path().join("tf");
    fs::create_dir(&root)?;
    fs::write(root.join("backend.tf"), backend(&server.endpoint()))?;
    write_cli_config(&root, Some(plugins))?;
    let tofu = |words: &str| {
        let words = words.replace("ADDRESS", "null_resource.vm_0_0");
        let mut command = Command::new(PEER);
        command.current_dir(&root).args(words.split(' '));
        command.env("TF_CLI_CONFIG_FILE", root.join("cli.tfrc"));
        command.envs([
            ("CHECKPOINT_DISABLE", "1"),
            ("AWS_EC2_METADATA_DISABLED", "true"),
        ]);
        command
    };
    // Before there is a resource, so that it asks no registry for the provider.
    succeeded(&tofu("init").output()?)?;
    estate::write(dir.path(), size)?;
    measure(&server, tofu)
}

fn measure(server: &Server, command: impl Fn(&str) -> Command) -> Result<Vec<Cost>> {
    server.store().latency = LATENCY;
    let step = |(_, words): &(&str, &str)| {
        server.store().clear_counts();
        let started = Instant::now();
        succeeded(&command(words).output()?)?;
        let store = server.store();
        Ok(Cost {
            seconds: started.elapsed().as_secs_f64(),
            requests: store.log.len(),
            rounds: store.rounds,
        })
    };
    STEPS.iter().map(step).collect()
}

fn write_cli_config(root: &Path, plugins: Option<&Path>) -> std::io::Result<()> {
    let text = plugins.map_or_else(String::new, |plugins| {
        let overrides = format!("dev_overrides {{ \"hashicorp/null\" = {plugins:?} }}");
        format!("provider_installation {{\n{overrides}\n}}\n")
    });
    fs::write(root.join("cli.tfrc"), text)
}

fn backend(endpoint: &str) -> String {
    format!(
        r#"terraform {{
  backend "s3" {{
    bucket                      = "{BUCKET}"
    key                         = "terraform.tfstate"
    region                      = "us-east-1"
    endpoints                   = {{ s3 = "{endpoint}" }}
    access_key                  = "pravo-test"
    secret_key                  = "pravo-test-secret"
    use_path_style              = true
    use_lockfile                = true
    skip_credentials_validation = true
    skip_metadata_api_check     = true
    skip_requesting_account_id  = true
    skip_s3_checksum            = true
  }}
}}
"#
    )
}
