//! Plans, applies and destroys the cases of `roots`, step by step.

use crate::answers::{assert_same, without_empty};
use crate::case::{Case, Step};
use crate::program::{Outcome, Program};
use crate::world::PRAVO;
use regex::Regex;
use serde_json::{Map, Value, json};
use std::fs;

const OPTIONS: [&str; 7] = [
    "refused", "breaks", "drift", "skips", "says", "hides", "forgets",
];
const INIT: &str = "init -input=false -no-color";
const PLAN: &str = "plan -input=false -no-color -out ../plan";
const APPLY: &str = "apply -input=false -no-color -auto-approve";

pub(crate) fn check(case: &Case) {
    check_steps(case, &mut Program::new(PRAVO, case.needs_mirror()), 0);
}

/// Lets OpenTofu take the first step, and pravo the others in the same folder.
pub(crate) fn take_over(case: &Case) {
    let first = &case.steps("step", &OPTIONS)[0];
    let mut program = Program::new("tofu", true);
    program.environment.clone_from(&first.environment);
    write_files(case, first, &program);
    program.succeed(INIT, &[]);
    program.succeed(APPLY, &first.flags);
    let state = program.world.read("root/terraform.tfstate");

    program.executable = PRAVO.to_owned();
    program.succeed(INIT, &[]);
    program.succeed(PLAN, &variable_flags(first));
    if case.answers()[&first.name]["settled"] == true {
        let plan = saved_plan(&program);
        assert_eq!(actions(&plan), Map::new());
        for (name, change) in plan["output_changes"].as_object().into_iter().flatten() {
            assert_eq!(change["actions"], json!(["no-op"]), "the output {name}");
        }
    }

    assert_eq!(program.world.read("root/terraform.tfstate"), state);

    // Applies keep a local file up to date, so OpenTofu finds just what the destroy has left.
    check_steps(case, &mut program, 1);
    let left = program.succeed("state list", &[]);
    program.executable = "tofu".to_owned();
    assert_eq!(program.succeed("state list", &[]), left);
}

pub(crate) fn record(case: &Case) {
    let mut program = Program::new(case.peer(), true);
    let steps = case.steps("step", &OPTIONS);

    let mut answers = json!({});
    for step in &steps {
        answers[&step.name] = take_step(case, step, &mut program);
    }
    answers["destroy"] = destroy(&steps, &mut program);
    case.save_answers(&answers);
}

fn check_steps(case: &Case, program: &mut Program, skipped: usize) {
    let steps = case.steps("step", &OPTIONS);
    let answers = case.answers();

    for step in &steps[skipped..] {
        let mut actual = take_step(case, step, program);
        let recorded = &answers[&step.name];

        // pravo may know more outputs in a plan than OpenTofu, and have less left to do.
        let was_unknown = |name| items(&recorded["unknown"]).contains(name);
        if items(&actual["unknown"]).iter().all(was_unknown) {
            actual["unknown"] = recorded["unknown"].clone();
        }
        if recorded["settled"] == false {
            actual["settled"] = false.into();
        }
        assert_same(&step.name, &without_empty(actual), recorded);
    }
    assert_same("destroy", &destroy(&steps, program), &answers["destroy"]);
}

/// Takes a step, checks its options, and returns its answer.
fn take_step(case: &Case, step: &Step, program: &mut Program) -> Value {
    program.environment.clone_from(&step.environment);
    let earlier_files = write_files(case, step, program);
    let mut flags = step.flags.clone();
    if step.has("drift") && program.is_pravo() {
        flags.push("-refresh=all".to_owned());
    }

    let mut printed = String::new();
    let mut run = |words, flags: &[String]| {
        let outcome = program.run(words, flags);
        printed += &outcome.printed();
        if outcome.code == 0 {
            Ok(())
        } else {
            Err(outcome)
        }
    };

    let mut answer = json!({});
    let planned = run(INIT, &[]).and_then(|()| run(PLAN, &flags));
    if let Some(error) = expected_error(step, "refused", planned) {
        answer["error"] = error.into();
        for (path, content) in earlier_files {
            set_file(program, path, content);
        }
    } else {
        let plan = saved_plan(program);
        let mut actions = actions(&plan);
        actions.retain(|address, _| !step.values("skips").any(|it| it == address));
        answer["plan"] = actions.into();

        let applied = if step.number % 2 == 1 {
            run("apply -input=false -no-color ../plan", &[])
        } else {
            run(APPLY, &flags)
        };
        if let Some(error) = expected_error(step, "breaks", applied) {
            answer["error"] = error.into();
        } else {
            add_outputs(program, &plan, &mut answer);
            answer["settled"] = program.has_no_changes(&variable_flags(step)).into();
        }
    }

    step.check_printed(&printed);
    for text in step.values("forgets") {
        let files = program.world.holding(".", text);
        assert!(files.is_empty(), "{text:?} is in {files:?}");
    }
    answer["files"] = program.written_files();
    without_empty(answer)
}

/// Checks that a command has failed exactly if the step has an option, and returns its error.
fn expected_error(step: &Step, option: &str, result: Result<(), Outcome>) -> Option<String> {
    match (result, step.has(option)) {
        (Ok(()), false) => None,
        (Err(failure), true) => Some(failure.headline().to_owned()),
        (Ok(()), true) => panic!("{} succeeds, but has the option {option}", step.name),
        (Err(failure), false) => panic!("{} fails:\n{}", step.name, failure.printed()),
    }
}

/// Adds the outputs to an answer. Each that the plan knew must have its planned value.
fn add_outputs(program: &Program, plan: &Value, answer: &mut Value) {
    let outputs = program.json("output -json");
    let (mut sensitive, mut unknown) = (Vec::new(), Vec::new());

    for (name, output) in outputs.as_object().unwrap() {
        answer["outputs"][name] = output["value"].clone();
        if output["sensitive"] == true {
            sensitive.push(name);
        }
        match plan["planned_values"]["outputs"][name].get("value") {
            Some(planned) => assert_eq!(planned, &output["value"], "the output {name}"),
            None => unknown.push(name),
        }
    }

    answer["sensitive"] = json!(sensitive);
    answer["unknown"] = json!(unknown);
}

fn destroy(steps: &[Step], program: &mut Program) -> Value {
    let last = steps.iter().rfind(|it| !it.has("refused")).unwrap();
    program.environment.clone_from(&last.environment);
    program.succeed(INIT, &[]);
    program.succeed("destroy -input=false -auto-approve", &variable_flags(last));

    json!({
        "left": Vec::from_iter(program.succeed("state list", &[]).lines()),
        "outputs": program.json("output -json"),
        "files": program.written_files(),
    })
}

fn saved_plan(program: &Program) -> Value {
    if program.is_pravo() {
        program.json("show -format terraform-json ../plan")
    } else {
        program.json("show -json ../plan")
    }
}

/// Describes what a plan does to each address that it changes, moves or imports.
fn actions(plan: &Value) -> Map<String, Value> {
    let mut found = Map::new();
    for entry in items(&plan["resource_changes"]) {
        let mut address = entry["address"].as_str().unwrap().to_owned();
        let names = items(&entry["change"]["actions"])
            .iter()
            .filter_map(Value::as_str);
        let mut action = Vec::from_iter(names).join("+");

        if let Some(previous) = entry["previous_address"].as_str()
            && previous != address
        {
            action += &format!(" from {previous}");
        }
        if entry["change"]["importing"].is_object() {
            action += " imported";
        }
        if entry["deposed"].is_string() {
            address += " deposed";
        }

        if action != "no-op" && entry["mode"] != "ephemeral" {
            found.insert(address, action.into());
        }
    }
    found
}

/// Returns the items of a list that may be absent.
fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

fn variable_flags(step: &Step) -> Vec<String> {
    let pairs = step.flags.chunks(2).filter(|it| it[0].starts_with("-var"));
    pairs.flatten().cloned().collect()
}

/// Changes the files that belong to a step, and returns their earlier contents.
pub(crate) fn write_files<'a>(
    case: &'a Case,
    step: &Step,
    program: &Program,
) -> Vec<(&'a str, Option<String>)> {
    let mut earlier = Vec::new();
    for (title, text) in case.files() {
        let numbered = title.split_once('/');
        let numbered = numbered.and_then(|(number, rest)| Some((number.parse().ok()?, rest)));
        let (number, title): (usize, &str) = numbered.unwrap_or((1, title));
        if number != step.number {
            continue;
        }

        let (path, modifiers) = title.split_once(' ').unwrap_or((title, ""));
        let before = fs::read_to_string(program.folder().join(path)).ok();
        let modify = |text: String, modifier| match modifier {
            "edit" => Some(edited(before.as_deref().unwrap(), &text)),
            "crlf" => Some(text.replace('\n', "\r\n")),
            "bom" => Some(format!("\u{feff}{text}")),
            "remove" => None,
            other => panic!("a file can't have the modifier {other}"),
        };

        set_file(
            program,
            path,
            modifiers.split_whitespace().try_fold(text.clone(), modify),
        );
        earlier.push((path, before));
    }
    earlier
}

fn set_file(program: &Program, path: &str, content: Option<String>) {
    match content {
        Some(content) => program.write(path, content),
        None => fs::remove_file(program.folder().join(path)).unwrap(),
    }
}

/// Replaces the text after each run of `< ` by that after the following `> `.
fn edited(before: &str, edits: &str) -> String {
    let edit = Regex::new(r"(?m)((?:^<.*\n)+)((?:^>.*\n)*)").unwrap();
    let mut text = before.trim_start_matches('\u{feff}').replace("\r\n", "\n");

    for sides in edit.captures_iter(edits) {
        let [old, new] = sides.extract().1.map(|side| {
            Vec::from_iter(side.lines().map(|it| it.get(2..).unwrap_or(""))).join("\n")
        });
        assert_eq!(text.matches(&old).count(), 1, "the matches of {old:?}");
        text = text.replace(&old, &new);
    }
    text
}
