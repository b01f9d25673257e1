//! Evaluates the cases of `expressions.json` with `console`.

use crate::case::Case;
use crate::program::{Outcome, Program};
use crate::world::PRAVO;
use crate::{answers, data_path, trial};
use base64::prelude::{BASE64_STANDARD, Engine};
use libtest_mimic::Trial;
use regex::Regex;
use serde_json::Value;
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::sync::LazyLock;

const FILE: &str = "expressions.json";

/// The value of `var.secret`.
const SECRET: &str = "hush-4711";

/// A line that the console echoes. It sets the answer apart from earlier warnings.
const MARKER: &str = "\"=== answer ===\"\n";

/// The calls that fail in the recorded release and work in OpenTofu 1.13, whose values were not
/// recorded. pravo evaluates them, except where `try` or `can` asks whether they fail.
const LATER_CALLS: [(&str, &str); 14] = [
    (r#"contains(["a", null], var.none)"#, "true"),
    ("contains(var.names, null)", "false"),
    ("assumeequal(1, 1)", "1"),
    ("assumenotnull(1)", "1"),
    (r#"assumestringprefix("ab", "a")"#, r#""ab""#),
    ("assumelistlength(tolist([7]), 1, 2)[0]", "7"),
    ("assumelistlengthmin(tolist([7]), 0)[0]", "7"),
    ("assumelistlengthmax(tolist([7]), 2)[0]", "7"),
    ("assumemaplength(tomap({a = 7}), 1, 2).a", "7"),
    ("assumemaplengthmin(tomap({a = 7}), 0).a", "7"),
    ("assumemaplengthmax(tomap({a = 7}), 2).a", "7"),
    ("one(assumesetlength(toset([7]), 1, 2))", "7"),
    ("one(assumesetlengthmin(toset([7]), 0))", "7"),
    ("one(assumesetlengthmax(toset([7]), 2))", "7"),
];

static DOCUMENT: LazyLock<Value> =
    LazyLock::new(|| serde_json::from_slice(&fs::read(data_path(FILE)).unwrap()).unwrap());

fn cases() -> &'static [Value] {
    DOCUMENT["cases"].as_array().unwrap()
}

pub(crate) fn checks() -> Vec<Trial> {
    let mut trials = vec![
        trial("every_function_has_a_case", every_function_has_a_case),
        trial("later_calls_work", later_calls_work),
    ];
    for case in cases() {
        let name = case["name"].as_str().unwrap().replace('/', "::");
        trials.push(trial(&format!("expressions::{name}"), || check(case)));
    }
    trials
}

fn check(case: &Value) {
    let program = prepare(PRAVO, case);
    let expression = case["expr"].as_str().unwrap();

    if case.get("error").is_some() {
        let expression = &if LATER_CALLS.iter().any(|(call, _)| *call == expression) {
            format!("try({expression})")
        } else {
            expression.to_owned()
        };
        let failure = evaluate(&program, expression).expect_err(expression);
        let is_leaked = case["hides_secret"] == true && failure.printed().contains(SECRET);
        assert!(!is_leaked, "{expression} prints the secret");
        return;
    }

    let expect = |line: &str, recorded: &Value| {
        let actual = evaluate(&program, line).map_err(|it| it.stderr);
        assert_eq!(actual.as_deref(), Ok(recorded.as_str().unwrap()), "{line}");
    };
    expect(expression, &case["value"]);
    if let Some(recorded) = case.get("type") {
        expect(&format!("type({expression})"), recorded);
    }
    if let Some(recorded) = case.get("revealed") {
        expect(&format!("nonsensitive({expression})"), recorded);
    }
}

fn later_calls_work() {
    let program = prepare(PRAVO, &Value::Null);
    for (call, value) in LATER_CALLS {
        let actual = evaluate(&program, call).map_err(|it| it.stderr);
        assert_eq!(actual.as_deref(), Ok(value), "{call}");
    }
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
        .chain(files)
        .chain(LATER_CALLS.map(|(call, _)| call));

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
    let program = prepare("tofu", case);
    let expression = case["expr"].as_str().unwrap();
    let mut case = case.clone();
    let fields = case.as_object_mut().unwrap();
    fields.retain(|name, _| ["name", "expr", "tf"].contains(&name.as_str()));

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
    program
}

fn evaluate(program: &Program, line: &str) -> Result<String, Outcome> {
    program.world.write("input", format!("{MARKER}{line}\n"));
    let input = File::open(program.world.dir.join("input")).unwrap();
    let mut console = program.command("console -no-color", &[]);
    let outcome = Outcome::of(&console.stdin(input).output().unwrap());

    if outcome.code != 0 {
        assert!(!outcome.stderr.is_empty(), "{line} fails without a message");
        return Err(outcome);
    }
    let (_, answer) = outcome.stdout.split_once(MARKER).unwrap();
    Ok(answer.strip_suffix('\n').unwrap().to_owned())
}
