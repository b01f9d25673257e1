//! Secrets of a whole life of a root: they stand in no text, no log and no file that others can
//! read.

use crate::support::agent::Agent;
use crate::support::estate::{Estate, Judged};
use crate::support::viewer::Viewer;
use crate::support::world::{PRAVO, World, has, text};
use serde_json::json;
use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Passwords, and what people make of them: a file for each, an output, the trigger of another
/// resource, a name that a provider repeats in its error.
const ESTATE: &str = r#"package estate

import (
	"encoding/json"
	"list"
	"strings"
	"pravo.dev/pravo"
	loc "pravo.dev/providers/hashicorp/local"
	nul "pravo.dev/providers/hashicorp/null:null_"
	rnd "pravo.dev/providers/hashicorp/random"
	"pravo.dev/providers/hashicorp/tls"
)

$random: rnd.#Provider
$local:  loc.#Provider
$null:   nul.#Provider

pass: pravo.#SecretEnv & {name: "PASS"}
$tls: tls.#Provider & {proxy: [{url: "http://127.0.0.1:1", username: "u-\(pass.value)"}]}
key: $tls.#Resource.tls_private_key & {algorithm: "ED25519"}

rev:   *"1" | string @tag(rev)
break: *"no" | "yes" | "provider" | "text" @tag(break)

svc: {
	for n in list.Range(0, SERVICES, 1) {
		"s\(n)": {
			passwords: {for p in list.Range(0, 5, 1) {
				"p\(p)": $random.#Resource.random_password & {length: 24, special: false}
			}}
			let texts = [for p in passwords {p.result}]
			file: $local.#Resource.local_sensitive_file & {
				filename: "files/\(n)"
				content:  json.Marshal({"passwords": texts, "rev": rev})
			}
			used: $null.#Resource.null_resource & {triggers: {by: strings.Join(texts, rev)}}
			if break == "yes" {
				wrong: $local.#Resource.local_sensitive_file & {
					filename: "estate.cue/\(texts[0])"
					content:  texts[1]
				}
			}
		}
	}
}

if break == "provider" {
	$odd: tls.#Provider & {proxy: [{url: "no address \(pass.value)"}]}
	odd: $odd.#Resource.tls_private_key & {algorithm: "ED25519"}
}
if break == "text" {
	bare: $null.#Resource.null_resource & {triggers: by: pass.value}
}

all: pravo.#Output & {sensitive: true, value: [for s in svc {s.file.content}]}
one: pravo.#Output & {sensitive: true, value: svc.s0.passwords.p0.result}
"#;

/// The secret that only the environment holds.
const PASS: &str = "correct-horse-battery";

/// The commands of the life, and whether each fails.
const COMMANDS: &[(&str, bool)] = &[
    ("init", false),
    ("validate", false),
    ("apply -auto-approve", false),
    ("plan -t rev=2", false),
    ("apply -t rev=2 -t break=yes -auto-approve", true),
    ("apply -t rev=2 -t break=yes -auto-approve --json", true),
    ("plan -t rev=2 -t break=provider", true),
    ("plan -t rev=2 -t break=text", true),
    ("plan -out p --json --redact", false),
    ("show p", false),
    ("why", false),
    ("apply p --json", false),
    ("drift", false),
    ("eval", false),
    ("output", false),
    ("state show svc.s0.passwords.p0", false),
    ("state show svc.s0.used", false),
    ("state log", false),
    ("destroy -auto-approve", false),
];

/// Returns the number of services, each of which has five passwords.
fn services() -> usize {
    pravo_trials::rounds(2, 10) as usize
}

/// The files below a directory.
fn files(directory: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    let mut open = vec![directory.to_path_buf()];
    while let Some(next) = open.pop() {
        for entry in fs::read_dir(next).unwrap() {
            let path = entry.unwrap().path();
            match fs::symlink_metadata(&path).unwrap() {
                data if data.is_dir() => open.push(path),
                data if data.is_file() => found.push(path),
                _ => {}
            }
        }
    }
    found
}

/// The passwords that the state holds.
fn passwords(world: &World) -> Vec<String> {
    let records = files(&world.dir.join("pravo.state/resources"));
    let passwords = records
        .iter()
        .filter(|path| path.display().to_string().contains(".passwords."));
    let result = |path: &PathBuf| {
        let record: serde_json::Value = serde_json::from_slice(&fs::read(path).unwrap()).unwrap();
        record["attributes"]["result"].as_str().unwrap().to_owned()
    };
    passwords.map(result).collect()
}

#[test]
fn secrets_stand_in_no_text_no_log_and_no_readable_file() {
    let world = World::new("leaks");
    world.write(
        "estate.cue",
        ESTATE.replace("SERVICES", &services().to_string()),
    );
    let mut printed = Vec::new();
    let mut secrets = Vec::new();
    // Each version of a file that others can read, with the command that wrote it.
    let mut readable = BTreeMap::new();
    for (words, may_fail) in COMMANDS {
        let mut command = world.command(PRAVO);
        command
            .args(words.split(' '))
            .env("PRAVO_LOG", "trace,h2=trace")
            .env("PASS", PASS);
        let output = command.output().unwrap();
        let (out, err) = (text(&output.stdout), text(&output.stderr));
        assert_eq!(output.status.success(), !may_fail, "{words}\n{out}{err}");
        assert!(!err.contains('\x1b'), "{words}: colours in a pipe");
        printed.push((words, format!("{out}{err}")));
        if *words == "apply -auto-approve" {
            secrets = passwords(&world);
        }
        for file in files(&world.dir) {
            let content = text(&fs::read(&file).unwrap());
            // The state holds the passwords, but not this secret.
            assert!(!content.contains(PASS), "{}", file.display());
            if fs::metadata(&file).unwrap().permissions().mode() & 0o077 != 0 {
                readable.entry((file, content)).or_insert(words);
            }
        }
    }
    assert_eq!(secrets.len(), 5 * services());
    secrets.push(PASS.to_owned());
    for (words, text) in &printed {
        assert_eq!(leak(text, &secrets), None, "printed by pravo {words}");
    }
    for ((file, text), words) in &readable {
        assert_eq!(
            leak(text, &secrets),
            None,
            "{} after {words}",
            file.display()
        );
    }
}

/// Returns a line of a text that contains one of the secrets.
fn leak<'a>(text: &'a str, secrets: &[String]) -> Option<&'a str> {
    // The logs are large, and `memchr` is optimised even in a development build.
    let find = |secret: &String| memchr::memmem::find(text.as_bytes(), secret.as_bytes());
    let at = secrets.iter().find_map(find)?;
    let start = text[..at].rfind('\n').map_or(0, |end| end + 1);
    text[start..].lines().next()
}

#[test]
fn derived_and_decoded_secrets_are_masked_in_plugin_logs_and_messages() {
    let mut estate = Estate::new(
        "6",
        "pass: pravo.#SecretEnv & {name: \"PASS\"}\n\
         a: $test.#Resource.test_thing & {name: \"a\", token: \"hush-token\", \
         secret: strings.ToUpper(pass.value)}",
    );
    let main = estate.world.read("main.cue");
    let main = main.replacen("import", "import \"strings\"\nimport", 1);
    estate.world.write("main.cue", main);
    let said = "saw hush-pass, HUSH-PASS, aHVzaC1wYXNz and hush-token in a";
    estate.rules = json!([{"call": "plan", "log": said, "error": said}]);
    let mut plan = estate.command(&["plan"]);
    plan.env("PASS", "hush-pass").env("PRAVO_LOG", "debug");
    let reported = text(&plan.judged(&estate).stderr);
    let masked = "saw (sensitive), (sensitive), (sensitive) and (sensitive) in a";
    assert!(reported.matches(masked).count() >= 2, "{reported}");
    assert!(!reported.to_lowercase().contains("hush"), "{reported}");
}

#[test]
fn an_answer_is_searched_only_for_the_secrets_of_its_resource_and_provider() {
    let mut estate = Estate::new(
        "6",
        "$own: test.#Provider & {endpoint: \"there\", token: \"provider-token\"}\n\
         a: $own.#Resource.test_thing & {name: \"a\"}\n\
         b: $test.#Resource.test_thing & {name: \"b\", token: \"resource-token\"}\n\
         c: $test.#Resource.test_thing & {name: \"c\", note: a.mode}\n\
         d: $test.#Resource.test_thing & {name: \"d\"}",
    );
    let mode = "provider-token, resource-token";
    estate.rules = json!([{"call": "apply", "set": {"mode": mode}}]);
    estate.apply();
    let marked = |name: &str| estate.record(name).unwrap()["sensitive"].clone();
    assert_eq!(marked("a"), json!(["mode"]));
    assert_eq!(marked("b"), json!(["mode", "token"]));
    assert_eq!(marked("c"), json!(["mode", "note"]));
    assert_eq!(marked("d"), json!(null));
}

/// Returns a root with passwords, a failed apply in its log, a stored plan and a plan file `p`.
fn with_plans(name: &str) -> (World, Vec<String>) {
    let world = World::new(name);
    world.write(
        "estate.cue",
        ESTATE.replace("SERVICES", &services().to_string()),
    );
    for (words, code) in [
        ("init", 0),
        ("apply -auto-approve -t break=yes", 1),
        (
            "plan -t rev=2 -replace svc.s1.passwords.p1 -store -out p",
            0,
        ),
    ] {
        let output = with_pass(&world, words).output().unwrap();
        assert_eq!(output.status.code(), Some(code), "{}", text(&output.stderr));
    }
    let mut secrets = passwords(&world);
    assert_eq!(secrets.len(), 5 * services());
    secrets.extend([PASS, "PRIVATE KEY"].map(str::to_owned));
    (world, secrets)
}

fn with_pass(world: &World, words: &str) -> Command {
    let mut command = world.command(PRAVO);
    command.args(words.split(' ')).env("PASS", PASS);
    command
}

#[track_caller]
fn assert_hidden(text: &str, secrets: &[String]) {
    has(text, "sensitive");
    let text = text.to_lowercase();
    let shown = secrets.iter().find(|it| text.contains(&it.to_lowercase()));
    assert_eq!(shown, None);
}

#[test]
fn the_viewer_neither_shows_nor_finds_a_secret() {
    let (world, secrets) = with_plans("viewer");
    let viewer = Viewer::start(&mut with_pass(&world, "view p -t rev=2"));
    let addresses = world.ok(&["state", "list"]);
    assert_hidden(
        &viewer.everything(&Vec::from_iter(addresses.lines())),
        &secrets,
    );
    assert_eq!(viewer.ask("list?q=files/1")["matches"], 1);
    for secret in &secrets[..5 * services()] {
        assert_eq!(viewer.ask(&format!("list?q={secret}"))["matches"], 0);
    }
}

#[test]
fn no_export_and_no_answer_to_an_agent_has_a_secret() {
    let (world, secrets) = with_plans("exports");
    let printed = |words: &str| text(&with_pass(&world, words).output().unwrap().stdout);
    let id = printed("plan list").split(' ').next().unwrap().to_owned();
    for format in ["markdown", "html", "terraform-json -redact"] {
        for command in [
            "plan -destroy",
            "show p",
            &format!("plan show {id} -t rev=2"),
        ] {
            assert_hidden(&printed(&format!("{command} -format {format}")), &secrets);
        }
    }

    // Terraform's JSON has them, each where its marks say so.
    let document = printed("show p -format terraform-json");
    assert!(
        secrets[..5 * services()]
            .iter()
            .all(|secret| document.contains(secret))
    );
    let document: serde_json::Value = serde_json::from_str(&document).unwrap();
    let mut changes = document["resource_changes"].as_array().unwrap().iter();
    let used = changes
        .find(|it| it["pravo_address"] == "svc.s0.used")
        .unwrap();
    assert_eq!(
        used["change"]["after_sensitive"],
        json!({"triggers": {"by": true}})
    );

    let mut agent = Agent::start(&mut with_pass(
        &world,
        "mcp -allow-apply -t rev=2 -t break=yes",
    ));
    let mut call = |tool: &str, mut arguments: serde_json::Value| {
        arguments["max_bytes"] = json!(10_000_000);
        agent.call(tool, arguments)
    };
    let mut said = call("plan", json!({"reason": "r"}));
    let id = serde_json::from_str::<serde_json::Value>(&said).unwrap()["id"].clone();
    for address in world.ok(&["state", "list"]).lines() {
        said += &call("get_record", json!({ "address": address }));
        said += &call("get_plan", json!({"id": id, "address": address}));
    }
    let password = r#"resources["svc.s0.passwords.p0"].attributes.result"#;
    for expression in [
        "resources",
        "outputs",
        "outputs.one",
        password,
        &format!("{password} & 1"),
    ] {
        said += &call("query", json!({ "expression": expression }));
    }
    said += &call("apply", json!({"id": id, "reason": "r"}));
    for tool in [
        "estate_summary",
        "list_records",
        "log",
        "validate",
        "list_plans",
    ] {
        said += &call(tool, json!({}));
    }
    has(&said, r#""exit_code":1"#);
    assert_hidden(&said, &secrets);
    has(
        &call("list_records", json!({"contains": secrets[0]})),
        r#""total":0"#,
    );
}

#[test]
fn the_bodies_in_a_plugins_log_need_their_own_variable() {
    let thing = "a: $test.#Resource.test_thing & {name: \"a\", token: \"hush-token\"}";
    let mut estate = Estate::new("6", thing);
    let line = json!({
        "@message": "HTTP Request Sent",
        "rpc.method": "CreateUser",
        "http.url": "https://ada:unseen@cloud.test/users/hush-token?signature=unseen",
        "http.request.body": "unseen and hush-token",
    });
    estate.rules = json!([{"call": "plan", "log": line.to_string()}]);
    let log = |shows_secrets| {
        let mut plan = estate.command(&["plan"]);
        plan.env("TF_LOG", "debug")
            .env("PRAVO_LOG_SECRETS", shows_secrets);
        text(&plan.judged(&estate).stderr)
    };

    let usual = log("");
    has(
        &usual,
        "rpc.method=CreateUser http.url=https://cloud.test/users/(sensitive)",
    );
    has(&usual, "PRAVO_LOG_SECRETS=1 shows them");
    assert!(!usual.contains("unseen"), "{usual}");
    has(&log("1"), "http.request.body=unseen and (sensitive)");
}
