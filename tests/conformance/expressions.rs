//! Evaluates the cases of `expressions.json` with `console`.

use crate::case::Case;
use crate::program::{NEWER_OPENTOFU, Outcome, Program, can_record_with};
use crate::world::PRAVO;
use crate::{answers, data_path, trial};
use base64::prelude::{BASE64_STANDARD, Engine};
use libtest_mimic::Trial;
use regex::Regex;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::sync::LazyLock;

const FILE: &str = "expressions.json";

/// The value of `var.secret`.
const SECRET: &str = "hush-4711";

/// A line that the console echoes. It sets the answer apart from earlier warnings.
const MARKER: &str = "\"=== answer ===\"\n";

/// A state of the newer OpenTofu, which makes pravo follow that release inside `try` and `can`.
const NEWER_STATE: &str = r#"{"version": 4, "terraform_version": "1.13.14", "serial": 1,
    "lineage": "a", "outputs": {}, "resources": []}"#;

static DOCUMENT: LazyLock<Value> =
    LazyLock::new(|| serde_json::from_slice(&fs::read(data_path(FILE)).unwrap()).unwrap());

/// The answers to the lines of all cases that have a value and no file of their own. One console
/// gives them, which is much quicker than a process for each. It stops at a line that fails.
static SHARED_ANSWERS: LazyLock<BTreeMap<String, String>> = LazyLock::new(|| {
    let shared = cases().iter().filter(|it| has_usual_folder(it));
    let lines = Vec::from_iter(shared.flat_map(lines_of).map(|(line, _)| line));

    let outcome = run_console(&prepare(PRAVO, &Value::Null), &lines);
    let answers = outcome.stdout.split(MARKER).skip(1);
    let answers = answers.map_while(|it| it.strip_suffix('\n').map(str::to_owned));
    lines.into_iter().zip(answers).collect()
});

fn cases() -> &'static [Value] {
    DOCUMENT["cases"].as_array().unwrap()
}

fn has_usual_folder(case: &Value) -> bool {
    case.get("tf").is_none() && case.get("only").is_none()
}

pub(crate) fn checks() -> Vec<Trial> {
    let mut trials = vec![trial(
        "every_function_has_a_case",
        every_function_has_a_case,
    )];
    for case in cases() {
        let name = case["name"].as_str().unwrap().replace('/', "::");
        trials.push(trial(&format!("expressions::{name}"), || check(case)));
    }
    trials
}

fn check(case: &Value) {
    if case.get("error").is_some() && case.get("in_pravo").is_none() {
        return check_error(case);
    }

    let lines = lines_of(case);
    assert!(!lines.is_empty(), "the case has no recorded answer");
    for (line, recorded) in lines {
        let shared = has_usual_folder(case).then(|| SHARED_ANSWERS.get(&line));
        let actual = match shared.flatten() {
            Some(answer) => Ok(answer.clone()),
            None => evaluate(&prepare(PRAVO, case), &line).map_err(|it| it.stderr),
        };
        assert_eq!(actual.as_deref(), Ok(recorded), "{line}");
    }
}

/// Returns each line that a case asks the console, with its recorded answer.
fn lines_of(case: &Value) -> Vec<(String, &str)> {
    let expression = case["expr"].as_str().unwrap();
    if let Some(own) = case["in_pravo"].as_str() {
        return vec![(expression.to_owned(), own)];
    }

    let lines = [
        (expression.to_owned(), "value"),
        (format!("type({expression})"), "type"),
        (format!("nonsensitive({expression})"), "revealed"),
    ];
    lines
        .into_iter()
        .filter_map(|(line, field)| Some((line, case.get(field)?.as_str().unwrap())))
        .collect()
}

fn check_error(case: &Value) {
    let expression = case["expr"].as_str().unwrap();

    // pravo evaluates what only the newer release can, except where `try` asks whether it fails.
    let works_later = |it: &Value| it["expr"] == expression && it.get("value").is_some();
    let mut newer = cases().iter().filter(|it| it.get("only").is_some());
    let expression = &if newer.any(works_later) {
        format!("try({expression})")
    } else {
        expression.to_owned()
    };

    let failure = evaluate(&prepare(PRAVO, case), expression).expect_err(expression);
    let is_leaked = case["hides_secret"] == true && failure.printed().contains(SECRET);
    assert!(!is_leaked, "{expression} prints the secret");
}

/// A function has a case if an expression with a value calls it, or a root does.
fn every_function_has_a_case() {
    let roots = Case::all("roots");
    let files = roots
        .iter()
        .flat_map(Case::files)
        .map(|(_, text)| text.as_str());
    let with_value = cases().iter().filter(|it| it.get("value").is_some());
    let sources = with_value
        .map(|it| it["expr"].as_str().unwrap())
        .chain(files);

    let call = Regex::new(r"(\w+)\(").unwrap();
    let calls = sources.flat_map(|text| call.captures_iter(text));
    let called = BTreeSet::from_iter(calls.map(|it| it[1].to_owned()));

    let metadata = prepare(PRAVO, &Value::Null).json("metadata functions -json");
    let functions = metadata["function_signatures"].as_object().unwrap();
    let names = functions.keys().map(|it| it.rsplit("::").next().unwrap());
    let missing = BTreeSet::from_iter(names.filter(|it| !called.contains(*it)));
    assert!(functions.contains_key("rsadecrypt"));
    assert!(missing.is_empty(), "no case calls {missing:?}");
}

pub(crate) fn record() {
    let version = Program::new("tofu", false).succeed("version", &[]);
    let mut document = DOCUMENT.clone();
    document["recorded_with"] = version.lines().next().into();
    document["cases"] = cases().iter().map(answered).collect();

    // The file is ASCII, so that no editor normalises its Unicode.
    let escaped = |unit: u16| match u8::try_from(unit) {
        Ok(byte @ ..0x7f) => char::from(byte).to_string(),
        _ => format!("\\u{unit:04x}"),
    };
    let text = String::from_iter(answers::layout(&document, 2).encode_utf16().map(escaped));
    fs::write(data_path(FILE), text + "\n").unwrap();
}

/// Returns a case with the answers of OpenTofu.
fn answered(case: &Value) -> Value {
    let peer = case["only"].as_str().unwrap_or("tofu");
    if !can_record_with(peer) {
        return case.clone();
    }

    let program = prepare(peer, case);
    let expression = case["expr"].as_str().unwrap();
    let mut case = case.clone();
    let fields = case.as_object_mut().unwrap();
    fields.retain(|name, _| ["name", "only", "expr", "tf", "in_pravo"].contains(&name.as_str()));

    let value = match evaluate(&program, expression) {
        Ok(value) => value,
        Err(failure) => {
            case["error"] = failure.headline().into();
            if expression.contains("var.secret") && !failure.printed().contains(SECRET) {
                case["hides_secret"] = true.into();
            }
            return case;
        }
    };
    case["value"] = value.as_str().into();

    // The type of an object shows its keys, even a secret one, which pravo hides.
    let hides_type = ["(known after apply)", " value)", "([])", "({})", "/* "];
    if hides_type.iter().any(|it| value.contains(it))
        && let Ok(kind) = evaluate(&program, &format!("type({expression})"))
        && !kind.contains(SECRET)
    {
        case["type"] = kind.into();
    }
    if value == "(sensitive value)"
        && let Ok(revealed) = evaluate(&program, &format!("nonsensitive({expression})"))
    {
        case["revealed"] = revealed.into();
    }
    case
}

fn prepare(executable: &str, case: &Value) -> Program {
    let program = Program::new(executable, false);

    for (path, content) in DOCUMENT["files"].as_object().unwrap() {
        match content["base64"].as_str() {
            Some(encoded) => program.write(path, BASE64_STANDARD.decode(encoded).unwrap()),
            None => program.write(path, content.as_str().unwrap()),
        }
    }
    if let Some(text) = case["tf"].as_str() {
        program.write("case.tf", text);
    }
    if case["only"] == NEWER_OPENTOFU {
        program.write("terraform.tfstate", NEWER_STATE);
    }
    program
}

fn run_console(program: &Program, lines: &[String]) -> Outcome {
    let text = String::from_iter(lines.iter().map(|line| format!("{MARKER}{line}\n")));
    program.world.write("input", text);

    let input = File::open(program.world.dir.join("input")).unwrap();
    let mut console = program.command("console -no-color", &[]);
    Outcome::of(&console.stdin(input).output().unwrap())
}

fn evaluate(program: &Program, line: &str) -> Result<String, Outcome> {
    let outcome = run_console(program, &[line.to_owned()]);
    if outcome.code != 0 {
        assert!(!outcome.stderr.is_empty(), "{line} fails without a message");
        return Err(outcome);
    }
    let (_, answer) = outcome.stdout.split_once(MARKER).unwrap();
    Ok(answer.strip_suffix('\n').unwrap().to_owned())
}
