//! Times each command that both tools have, and the plans and applies of many shapes, beside
//! OpenTofu at two sizes. It prints the worst ratio first.
//!
//! `PRAVO_BENCH_PLUGINS=DIR cargo bench --bench folders [-- N FOLDER…]` compares N with 10 N
//! resources, by default 300 with 3,000. The folders are in `folders.txtar`. Without that directory
//! of released plugins or without `tofu`, pravo's figures stand alone.

#![allow(clippy::print_stdout, reason = "a bench prints its figures")]
#![allow(clippy::print_stderr, reason = "it shows each row as it comes")]
#![allow(unreachable_pub, reason = "what benches share is theirs alone")]

#[path = "../common"]
#[allow(dead_code, reason = "no bench uses all of it")]
mod common {
    pub mod process;
    pub mod root;
    pub mod together;
}
mod folder;
mod report;

use common::process::{Figure, names, once, ran_one, sizes};
use common::root::{PRAVO, Root, peer};
use folder::Folder;
use report::Row;
use std::error::Error;

/// The commands that run in the folder `commands`, in this order.
const COMMANDS: &[&str] = &[
    "version",
    "init",
    "get",
    "validate",
    "fmt -recursive",
    "providers",
    "providers schema -json",
    "metadata functions -json",
    "graph",
    "plan -out=saved",
    "show saved",
    "show -json saved",
    "apply saved",
    "plan",
    "plan -refresh=false",
    "plan -var=revision=2",
    "plan -target=terraform_data.single",
    "apply -auto-approve -var=revision=2",
    "refresh -var=revision=2",
    "console",
    "output",
    "output -json",
    "show",
    "show -json",
    "state list",
    "state show terraform_data.single",
    "state pull",
    "state push -force pulled",
    "taint terraform_data.single",
    "untaint terraform_data.single",
    "state mv terraform_data.single terraform_data.moved",
    "state rm terraform_data.moved",
    "import terraform_data.single one",
    "workspace new other",
    "workspace list",
    "workspace show",
    "workspace select default",
    "workspace delete other",
    "test",
    "plan -destroy",
    "destroy -auto-approve",
];

/// The commands that run in each other folder.
const STEPS: &[&str] = &["init", "plan -out=saved", "apply saved", "plan"];

/// The seconds after which a command is killed. Its figures are then lower bounds.
const TIME_LIMIT: u32 = 60;

type Result<T> = std::result::Result<T, Box<dyn Error>>;

fn main() -> Result<()> {
    if ran_one() {
        return Ok(());
    }

    let small = sizes(&[300])[0];
    let mut rows = Vec::new();
    for folder in Folder::named(&names())? {
        let commands = if folder.name == "commands" {
            COMMANDS
        } else {
            STEPS
        };

        let mut smaller = Vec::new();
        for size in [small, 10 * small] {
            let ours = measure(PRAVO, &folder, size, commands)?;
            let theirs = peer().map(|it| measure(it, &folder, size, commands));
            let theirs = theirs.transpose()?.unwrap_or_default();

            for (at, figure) in ours.iter().enumerate() {
                let row = Row {
                    name: format!("{} {size}: {}", folder.name, commands[at]),
                    ours: *figure,
                    theirs: theirs.get(at).copied(),
                    smaller: smaller.get(at).copied(),
                };
                eprintln!("{row}");
                rows.push(row);
            }
            smaller = ours;
        }
    }
    report::print(rows);
    Ok(())
}

/// Runs the commands in a new copy of a folder, up to the first that is killed.
fn measure(program: &str, folder: &Folder, size: usize, commands: &[&str]) -> Result<Vec<Figure>> {
    let root = Root::of_files(program, folder.files(size))?;

    let mut figures = Vec::new();
    for words in commands {
        if words.starts_with("state push") {
            std::fs::write(root.path("pulled"), root.run("state pull")?)?;
        }

        let figure = once(&mut root.command_within(TIME_LIMIT, words), &[0, 137])?;
        figures.push(figure);
        if figure.seconds >= TIME_LIMIT.into() {
            break;
        }
    }
    Ok(figures)
}
