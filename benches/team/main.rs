//! A shared state: requests to a bucket, many applies at once on it, and the cost of a seal.
//!
//! `cargo bench --bench team [-- SIZE…]` (100 and 10,000 records without sizes). Requests are
//! counted by the test store. The applies use the server at `PRAVO_TEST_S3` where that is set.
//!
//! The last part adds 30 ms to each request, with 2,000 resources. `-- latency [SIZE…]` runs it
//! alone. `PRAVO_BENCH_PLUGINS` names a directory with the released `terraform-provider-null`; with
//! that and `tofu` on the path, OpenTofu is measured in the same run.
#![allow(clippy::print_stdout, reason = "a bench prints its figures")]
#![allow(
    clippy::disallowed_methods,
    reason = "a bench reads its own environment"
)]
#![allow(unreachable_pub, reason = "what benches share is theirs alone")]

#[path = "../common/estate.rs"]
#[allow(dead_code, reason = "no bench uses all of it")]
mod estate;
mod latency;
#[path = "../common/process.rs"]
#[allow(dead_code, reason = "no bench uses all of it")]
mod process;
#[path = "../common/root.rs"]
#[allow(dead_code, reason = "no bench uses all of it")]
mod root;
#[path = "../common/together.rs"]
mod together;

use pravo_test_bucket::Server;
use process::{middle, sizes};
use std::error::Error;
use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Instant;

type Result<T> = std::result::Result<T, Box<dyn Error>>;

const ESTATE: &str = r#"package estate
import ("list", "pravo.dev/providers/hashicorp/null:null_")
$null: null_.#Provider
#Thing: $null.#Resource.null_resource
rev: *"1" | string @tag(rev)
a: #Thing & {triggers: by: rev}
b: #Thing & {triggers: by: a.id}
c: #Thing & {triggers: by: b.id}
for n in list.Range(3, size, 1) {"t\(n)": #Thing & {triggers: by: "\(n)"}}
"#;

fn main() -> Result<()> {
    if !std::env::args().any(|word| word == "latency") {
        without_latency()?;
    }
    for size in sizes(&[2000]) {
        latency::run(size)?;
    }
    Ok(())
}

fn without_latency() -> Result<()> {
    for size in sizes(&[100, 10_000]) {
        let dir = tempfile::tempdir()?;
        traffic(dir.path(), size)?;
        sealed(dir.path())?;
    }
    let (dir, server) = (tempfile::tempdir()?, Server::start(&[]));
    keep_at(
        dir.path(),
        &std::env::var("PRAVO_TEST_S3").unwrap_or(server.endpoint()),
    )?;
    together::applies(dir.path(), |words| command(dir.path(), words))
}

fn traffic(dir: &Path, size: usize) -> Result<()> {
    let server = Server::start(&[]);
    fs::write(dir.join("main.cue"), format!("{ESTATE}size: {size}\n"))?;
    keep_at(dir, &server.endpoint())?;
    run(dir, "init")?;
    println!("\n{size} records: requests and bytes of objects | of listings");
    for (name, words) in [
        ("create", "apply -auto-approve"),
        ("plan, no local copy", "plan"),
        ("plan, unchanged", "plan"),
        ("plan that reaches 3", "plan -t rev=2 -out p"),
        ("apply of it", "apply p"),
    ] {
        let seconds = run(dir, words)?;
        let log = std::mem::take(&mut server.store().log);
        let [objects, listings] = [false, true].map(|is_listing| {
            let part = log
                .iter()
                .filter(|(request, _)| request.starts_with("LIST") == is_listing);
            format!(
                "{:>6} {:>9}",
                part.clone().count(),
                part.map(|(_, bytes)| bytes).sum::<usize>()
            )
        });
        println!("{name:<22} {objects} | {listings} {seconds:>7.2} s");
        if name == "create" {
            fs::remove_dir_all(dir.join("cache"))?;
            run(dir, "state check-store")?;
            server.store().log.clear();
        }
    }
    for copy in ["clear", "sealed"] {
        fs::create_dir_all(dir.join(copy).join(".pravo/access"))?;
        fs::write(dir.join(copy).join("main.cue"), "package copy\n")?;
        run(dir, &format!("state pull {copy}/pravo.state"))?;
    }
    Ok(())
}

/// Opens the same records in the clear and sealed for 20 readers, in turns.
fn sealed(dir: &Path) -> Result<()> {
    let mut readers = String::new();
    for n in 10..30 {
        let made = command(dir, &format!("id new --name r{n}"))
            .env("PRAVO_CONFIG_DIR", format!("r{n}"))
            .output()?;
        readers.extend(
            String::from_utf8(made.stdout)?
                .split_inclusive('\n')
                .next_back(),
        );
    }
    fs::write(dir.join("sealed/.pravo/access/readers.txt"), readers)?;
    let sealing = run(dir, "-C sealed protect init --yes --allow-local")?;
    let pairs = (0..21).map(|_| {
        Ok((
            run(dir, "-C clear state list")?,
            run(dir, "-C sealed state list")?,
        ))
    });
    let (clear, sealed): (Vec<f64>, Vec<f64>) = pairs.collect::<Result<_>>()?;
    let (clear, sealed) = (middle(clear), middle(sealed));
    println!("sealing {sealing:.2} s; opening {clear:.3} s clear, {sealed:.3} s sealed");
    Ok(())
}

fn keep_at(dir: &Path, endpoint: &str) -> std::io::Result<()> {
    fs::write(
        dir.join("state.cue"),
        format!("package estate\n{}", root::settings(endpoint)),
    )
}

fn run(dir: &Path, words: &str) -> Result<f64> {
    let started = Instant::now();
    together::succeeded(&command(dir, words).output()?)?;
    Ok(started.elapsed().as_secs_f64())
}

fn command(dir: &Path, words: &str) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_pravo"));
    command
        .current_dir(dir)
        .args(words.split(' '))
        .env_clear()
        .envs([
            ("PRAVO_CACHE_DIR", "cache"),
            ("PRAVO_CONFIG_DIR", "r29"),
            ("AWS_ACCESS_KEY_ID", "pravo-test"),
            ("AWS_SECRET_ACCESS_KEY", "pravo-test-secret"),
            ("AWS_EC2_METADATA_DISABLED", "true"),
        ]);
    command
}
