//! Applies the cases of `requests`, and compares what the provider of the tests receives.

use crate::answers::assert_same;
use crate::case::Case;
use crate::program::Program;
use crate::roots::write_files;
use crate::world::{PRAVO, provider};
use serde_json::{Value, json};
use std::collections::BTreeSet;

const PROVIDER: &str = r#"terraform {
  required_providers {
    test = { source = "acme/test" }
  }
}
"#;

/// The calls that are compared.
const CALLS: [&str; 4] = ["read", "data", "plan", "apply"];

/// The parts of a request that are compared.
const PARTS: [&str; 6] = ["state", "prior", "config", "proposed", "planned", "meta"];

pub(crate) fn check(case: &Case) {
    assert_same(case.name(), &take_steps(case, PRAVO), &case.answers());
}

pub(crate) fn record(case: &Case) {
    case.save_answers(&take_steps(case, case.peer()));
}

/// Returns the requests of each step.
fn take_steps(case: &Case, executable: &str) -> Value {
    let mut program = Program::new(executable, false);
    install_provider(&program);

    let mut answers = json!({});
    for step in case.steps("step", &["rule"]) {
        let mut rules = vec![json!({"call": "schema", "can": ["sets", "meta"]})];
        rules.extend(step.values("rule").map(|it| it.parse::<Value>().unwrap()));
        let variables = [
            ("TF_CLI_CONFIG_FILE", "../plugins/rc"),
            // Unlike pravo, OpenTofu names no place for the plugin's socket.
            (
                "PLUGIN_UNIX_SOCKET_DIR",
                program.world.dir.to_str().unwrap(),
            ),
            ("TEST_PROTOCOL", "6"),
            ("TEST_LOG", "../log"),
            ("TEST_RULES", &json!(rules).to_string()),
        ];
        program.environment = variables
            .map(|(name, value)| (name.into(), value.into()))
            .into();

        write_files(case, &step, &program);
        if step.number == 1 {
            program.succeed("get", &[]);
        }

        program.world.write("log", "");
        if step.number % 2 == 1 {
            program.succeed("plan -out ../plan", &step.flags);
            program.succeed("apply ../plan", &[]);
        } else {
            program.succeed("apply -auto-approve", &step.flags);
        }
        answers[&step.name] = requests(&program.world.read("log"));
    }
    answers
}

fn install_provider(program: &Program) {
    program.write("provider.tf", PROVIDER);

    let plugins = program.world.dir.join("plugins");
    let overrides = format!("dev_overrides {{ \"acme/test\" = {plugins:?} }}");
    let settings = format!("provider_installation {{\n  {overrides}\n}}\n");
    program.world.write("plugins/rc", settings);
    std::os::unix::fs::symlink(provider(), plugins.join("terraform-provider-test")).unwrap();
}

/// Returns the distinct requests of each call, sorted. A tool may repeat one, and makes several at
/// once.
fn requests(log: &str) -> Value {
    let lines = Vec::from_iter(log.lines().map(|it| it.parse::<Value>().unwrap()));

    let mut found = json!({});
    for call in CALLS {
        let texts = lines.iter().filter(|it| it["call"] == call).map(|line| {
            let parts = PARTS.map(|name| (name, line[name].clone()));
            without_nulls(Value::from_iter(parts)).to_string()
        });
        for (text, number) in BTreeSet::from_iter(texts).iter().zip(1..) {
            found[format!("{call} {number}")] = text.parse().unwrap();
        }
    }
    found
}

/// Leaves out the attributes that are null, at any depth.
fn without_nulls(value: Value) -> Value {
    match value {
        Value::Array(items) => items.into_iter().map(without_nulls).collect(),
        Value::Object(fields) => {
            let set = fields.into_iter().filter(|(_, it)| !it.is_null());
            set.map(|(name, it)| (name, without_nulls(it))).collect()
        }
        other => other,
    }
}
