//! Runs the cases of `suites` with the command `test`.

use crate::answers::{assert_same, without_empty};
use crate::case::{Case, Step};
use crate::program::{Outcome, Program};
use crate::world::PRAVO;
use quick_xml::events::Event;
use regex::Regex;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::process::{Child, Stdio};
use std::thread::sleep;
use std::time::Duration;

const OPTIONS: [&str; 5] = ["plain", "applied", "interrupt", "says", "hides"];

pub(crate) fn check(case: &Case) {
    let answers = case.answers();
    for step in case.steps("test", &OPTIONS) {
        let actual = run_suite(case, &step, Program::new(PRAVO, case.needs_mirror()));
        assert_same(&step.name, &actual, &answers[&step.name]);
    }
}

pub(crate) fn record(case: &Case) {
    let mut answers = json!({});
    for step in case.steps("test", &OPTIONS) {
        answers[&step.name] = run_suite(case, &step, Program::new(case.peer(), true));
    }
    case.save_answers(&answers);
}

/// Runs one command line on a fresh copy of the files, checks its options, and returns its answer.
fn run_suite(case: &Case, step: &Step, mut program: Program) -> Value {
    program.environment.clone_from(&step.environment);
    for (path, text) in case.files() {
        program.write(path, text);
    }

    let mut init_flags = step.flags.clone();
    init_flags.retain(|it| it.starts_with("-test-directory="));
    let mut outcome = program.run("init -input=false -no-color", &init_flags);

    let mut answer = json!({});
    if outcome.code == 0 {
        outcome = run_test(step, &program);
        answer = if step.has("plain") {
            read_counts(&outcome.stdout)
        } else {
            read_events(&outcome.stdout)
        };
    }
    step.check_printed(&outcome.printed());

    if !step.has("interrupt") {
        answer["exit"] = outcome.code.min(1).into();
    } else if program.is_pravo() {
        assert_ne!(outcome.code, 0, "an interrupted test succeeds");
    }
    answer["files"] = program.written_files();
    if let Ok(report) = fs::read_to_string(program.folder().join("report.xml")) {
        answer["junit"] = read_junit(&report);
    }
    without_empty(answer)
}

fn run_test(step: &Step, program: &Program) -> Outcome {
    if step.has("applied") {
        program.succeed("apply -input=false -auto-approve", &[]);
    }

    let words = if step.has("plain") {
        "test -no-color"
    } else {
        "test -json"
    };
    let mut command = program.command(words, &step.flags);
    let mut child = command
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    if step.has("interrupt") {
        interrupt(&mut child, &program.folder().join("waiting"));
    }
    let outcome = Outcome::of(&child.wait_with_output().unwrap());

    if step.has("applied") {
        assert!(
            program.has_no_changes(&[]),
            "the test has changed the real state"
        );
    }
    outcome
}

/// Sends Ctrl-C while a provisioner waits for the removal of a file, and then removes it.
fn interrupt(child: &mut Child, file: &Path) {
    while !file.exists() {
        assert_eq!(child.try_wait().unwrap(), None, "the test ended too early");
        sleep(Duration::from_millis(50));
    }

    kill_process(Pid::from_child(child), Signal::INT).unwrap();
    sleep(Duration::from_secs(2));
    fs::remove_file(file).unwrap();
}

fn read_counts(printed: &str) -> Value {
    let summary = Regex::new(r"(\d+) passed, (\d+) failed(?:, (\d+) skipped)?").unwrap();
    let counts = summary.captures(printed).map(|found| {
        [1, 2, 3].map(|group| {
            found
                .get(group)
                .map_or(0, |it| it.as_str().parse().unwrap())
        })
    });
    json!({"counts": counts})
}

/// Reads the output of `test -json`. Terraform also reports progress, so the last status counts.
fn read_events(printed: &str) -> Value {
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let mut answer = json!({"runs": {}, "test files": {}});
    let (mut left, mut errors) = (Vec::new(), BTreeSet::new());

    for line in printed.lines() {
        let event: Value = serde_json::from_str(line).expect(line);
        let kind = event["type"].as_str().unwrap_or_default();
        let body = &event[kind];

        match (kind, body.get("status").cloned()) {
            ("test_run", Some(status)) => {
                answer["runs"][format!("{} {}", text(&body["path"]), text(&body["run"]))] = status;
            }
            ("test_file", Some(status)) => answer["test files"][text(&body["path"])] = status,
            ("test_summary", _) => {
                let counts = ["passed", "failed", "errored", "skipped"].map(|it| &body[it]);
                answer["summary"] = json!(counts);
            }
            ("test_cleanup", _) => {
                let resources = body["failed_resources"].as_array().unwrap();
                left.extend(resources.iter().map(|it| text(&it["instance"])));
            }
            ("diagnostic", _) if body["severity"] == "error" => {
                errors.insert(text(&body["summary"]));
            }
            _ => {}
        }
    }

    left.sort();
    answer["left"] = json!(left);
    answer["errors"] = json!(errors);
    answer
}

/// Returns the result of each test case in a JUnit report.
fn read_junit(report: &str) -> Value {
    let mut reader = quick_xml::Reader::from_str(report);
    let mut results = json!({});
    let mut current = String::new();

    loop {
        let element = match reader.read_event().unwrap() {
            Event::Start(element) | Event::Empty(element) => element,
            Event::Eof => return results,
            _ => continue,
        };
        let attribute = |name| element.try_get_attribute(name).unwrap().unwrap().value;

        match element.name().as_ref() {
            "testcase" => {
                current = format!("{} {}", attribute("classname"), attribute("name"));
                results[&current] = "pass".into();
            }
            result @ ("failure" | "error" | "skipped") => results[&current] = result.into(),
            _ => {}
        }
    }
}
