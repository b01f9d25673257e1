//! The state that a command uses after some `init` commands and deletions, from `inits.txt`.

use crate::data_path;
use crate::world::{PRAVO, World, text};
use serde_json::json;
use std::fs;
use std::process::Output;

const TABLE: &str = "inits.txt";
const STOPS: &str = "stops";
const PLACES: [&str; 3] = ["dev", "prod", "staging"];

/// A line of the table.
struct Row {
    /// The settings of the backend block.
    block: String,
    steps: Vec<String>,
    /// The states that OpenTofu has used for `output`, `plan` and `apply`.
    answers: Vec<String>,
}

impl Row {
    fn all() -> Vec<Self> {
        let parse = |line: &str| {
            let mut columns = line.split('|').map(str::trim);
            let block = columns.next().unwrap().to_owned();
            let steps = columns.next().unwrap().split("; ").map(str::to_owned);
            let answers = columns.next().unwrap_or_default().split_whitespace();
            Self {
                block,
                steps: steps.collect(),
                answers: answers.map(str::to_owned).collect(),
            }
        };
        let table = fs::read_to_string(data_path(TABLE)).unwrap();
        table.lines().map(parse).collect()
    }

    fn inits(&self) -> usize {
        self.steps.iter().filter(|it| it.contains("init")).count()
    }

    /// Runs the steps in a new folder, each `init` with the next of the programs.
    fn prepare(&self, programs: &[&str]) -> World {
        let world = World::new("inits");
        let backend = format!("terraform {{\n backend \"local\" {{ {} }}\n}}", self.block);
        world.write("backend.tf", backend);
        world.write("main.tf", r#"output "place" { value = "applied" }"#);
        for place in PLACES {
            let state = json!({
                "version": 4, "terraform_version": "1.11.5", "serial": 1, "lineage": place,
                "outputs": {"place": {"value": place, "type": "string"}}, "resources": [],
            });
            world.write(&format!("{place}.tfstate"), state.to_string());
        }

        // A refused `init` is a step like any other.
        let mut programs = programs.iter();
        for step in &self.steps {
            let line = match step.split_once("init") {
                Some((variables, flags)) => {
                    let program = programs.next().unwrap();
                    format!("{variables}'{program}' init -input=false{flags}")
                }
                None => step.clone(),
            };
            world.command("sh").args(["-c", &line]).output().unwrap();
        }
        world
    }

    fn line(&self) -> String {
        let steps = self.steps.join("; ");
        format!("{} | {steps} | {}", self.block, self.answers.join(" "))
    }
}

/// Returns the states that a program uses for `output`, `plan` and `apply`.
fn states_used(world: &World, program: &str) -> Vec<String> {
    let run = |line: &str| {
        world
            .command(program)
            .args(line.split(' '))
            .output()
            .unwrap()
    };
    let named_in = |output: Output| {
        let is_named = |place: &&str| text(&output.stdout).contains(&format!("\"{place}\""));
        let place = PLACES.into_iter().find(is_named).unwrap_or("default");
        if output.status.success() {
            place
        } else {
            STOPS
        }
    };
    let read = ["output -json", "plan -no-color -input=false"].map(|line| named_in(run(line)));

    run("apply -auto-approve -input=false");
    let is_applied = |file: &str| {
        let path = world.dir.join(format!("{file}.tfstate"));
        fs::read_to_string(path).is_ok_and(|it| it.contains("applied"))
    };
    let written = PLACES.into_iter().find(|it| is_applied(it));
    let written = written.or(is_applied("terraform").then_some("default"));

    let all = read.into_iter().chain([written.unwrap_or(STOPS)]);
    all.map(str::to_owned).collect()
}

/// Where pravo runs all commands, it does exactly what OpenTofu does.
pub(crate) fn check() {
    for row in Row::all() {
        let world = row.prepare(&[PRAVO; 2]);
        assert_eq!(states_used(&world, PRAVO), row.answers, "{}", row.line());
    }
}

/// Where the tools take turns, each uses the state that OpenTofu alone uses, or stops. After a
/// single `init`, neither stops without need.
pub(crate) fn check_with_opentofu() {
    for row in Row::all() {
        let orders = [["tofu", PRAVO], [PRAVO, "tofu"], ["tofu"; 2], [PRAVO; 2]];
        for programs in &orders[..2 * row.inits()] {
            let last = programs[row.inits() - 1];
            let other = if last == PRAVO { "tofu" } else { PRAVO };
            let world = row.prepare(programs);

            // Without any trace of an `init`, pravo takes the block.
            let is_traceless = [".terraform", ".pravo"]
                .iter()
                .all(|it| !world.dir.join(it).exists());
            if other == PRAVO && is_traceless {
                continue;
            }

            let used = states_used(&world, other);
            let may_stop = programs[0] != last && used == [STOPS; 3];
            assert!(
                used == row.answers || may_stop,
                "{}: {other} after {programs:?} uses {used:?}",
                row.line()
            );
        }
    }
}

pub(crate) fn record() {
    let mut table = String::new();
    for mut row in Row::all() {
        row.answers = states_used(&row.prepare(&["tofu"; 2]), "tofu");
        table += &format!("{}\n", row.line().trim_start());
    }
    fs::write(data_path(TABLE), table).unwrap();
}
