//! Tests that OpenTofu's command lines are understood.

use super::table;
use crate::args::{EarlyExit, parse};
use crate::compat_mode::CompatMode;
use pravo_engine::Assignment;
use std::process::Command;

/// OpenTofu's commands that pravo has, each with the arguments that it needs.
const COMMANDS: [(&str, &str); 33] = [
    ("apply", ""),
    ("console", ""),
    ("destroy", ""),
    ("fmt", ""),
    ("force-unlock", "1"),
    ("get", ""),
    ("graph", ""),
    ("import", "a.b 1"),
    ("init", ""),
    ("metadata functions", ""),
    ("output", "a"),
    ("plan", ""),
    ("providers", ""),
    ("providers lock", ""),
    ("providers schema", ""),
    ("refresh", ""),
    ("show", ""),
    ("state list", ""),
    ("state mv", "a.b a.c"),
    ("state pull", ""),
    ("state push", "file"),
    ("state replace-provider", "a/b a/c"),
    ("state rm", "a.b"),
    ("state show", "a.b"),
    ("taint", "a.b"),
    ("untaint", "a.b"),
    ("validate", ""),
    ("version", ""),
    ("workspace delete", "a"),
    ("workspace list", ""),
    ("workspace new", "a"),
    ("workspace select", "a"),
    ("workspace show", ""),
];

/// Returns the command line as it is recorded, or the usage error.
fn recorded(line: &str) -> String {
    let words = Vec::from_iter(line.split_whitespace().map(str::to_owned));
    match parse(&words, CompatMode::OpenTofu) {
        Ok(parsed) => parsed.recorded,
        Err(EarlyExit::Usage(text) | EarlyExit::Help(text)) => text,
    }
}

#[test]
fn flags_follow_the_rules_of_go() {
    for (line, want) in [
        ("apply -auto-approve -auto-approve=false", "pravo apply"),
        (
            "apply -auto-approve=0 --auto-approve=T",
            "pravo apply --auto-approve",
        ),
        ("plan -refresh -out p", "pravo plan --out p"),
        ("apply -refresh=false -lock=false p", "pravo apply p"),
        ("plan -lock-timeout 1.5m", "pravo plan --lock-timeout 90s"),
        ("plan -lock-timeout=0", "pravo plan --lock-timeout 0s"),
        ("show -state -plan p", "pravo show p"),
        ("fmt -write=false -", "pravo fmt --no-write -"),
    ] {
        assert_eq!(recorded(line), want);
    }
}

#[test]
fn variables_keep_their_order_and_stay_out_of_the_recorded_line() {
    let line = "-var a=-1 plan -var-file x.tfvars -out p --var=b=hunter2";
    let words = Vec::from_iter(line.split(' ').map(str::to_owned));
    let parsed = parse(&words, CompatMode::OpenTofu).unwrap();

    let value = |name: &str, text: &str| Assignment::Value(name.to_owned(), text.to_owned());
    let file = Assignment::File("x.tfvars".to_owned());
    assert_eq!(
        parsed.cli.global.folder.variables,
        [value("a", "-1"), file, value("b", "hunter2")]
    );
    assert_eq!(parsed.recorded, "pravo plan --out p");
    assert_eq!(recorded("plan -var hunter2"), "-var: want NAME=VALUE");
}

#[test]
#[ignore = "needs tofu"]
fn tofu_has_no_flag_that_the_table_lacks() {
    let mut count = 0;
    for (command, arguments) in COMMANDS {
        let mut tofu = Command::new("tofu");
        let help = tofu.args(command.split(' ')).arg("-help").output().unwrap();
        let help = String::from_utf8([help.stdout, help.stderr].concat()).unwrap();

        for line in help.lines().filter_map(|line| line.strip_prefix("  -")) {
            let name = line.split([' ', '=', ',']).next().unwrap();
            let flag = table::find(command, name).unwrap_or_else(|| panic!("{command} -{name}"));
            let value = match (name, flag.form) {
                (_, table::FlagForm::Switch) => "true",
                ("var", _) => "a=b",
                ("lock-timeout", _) => "1s",
                ("parallelism", _) => "1",
                ("lockfile", _) => "readonly",
                ("config", _) => ".",
                _ => "a.b",
            };

            let answer = recorded(&format!("{command} -{name}={value} {arguments}"));
            let is_understood = answer.starts_with("pravo ")
                || answer.starts_with("cannot read a.b")
                || answer.contains("cannot ask for a confirmation");
            assert!(is_understood, "{command} -{name}: {answer}");
            count += 1;
        }
    }
    assert!(count > 150, "{count}");
}
