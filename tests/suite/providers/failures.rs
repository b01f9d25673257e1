//! Plugins that fail or die in the middle of a change, and people who do not wait for them.

use crate::support::estate::Estate;
use crate::support::judge::Invariant;
use crate::support::world::{terminal, text};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};
use std::fs;
use std::io::Write;
use std::os::unix::process::CommandExt;
use std::process::{Child, Stdio};

const ONE: &str = "a: $test.#Resource.test_thing & {name: \"a\"}";

/// What goes wrong in an answer, and what is recorded then after each kind of change: the new note
/// is 2, the old one 1.
const MISHAPS: [(&str, &str, [&str; 5]); 6] = [
    (
        "half",
        r#"{"error": "half done"}"#,
        ["2 tainted", "2", "1", "1", "2 tainted"],
    ),
    (
        "none",
        r#"{"error": "no room", "state": "null"}"#,
        ["nothing", "1", "1", "1", "nothing"],
    ),
    (
        "part",
        r#"{"error": "half done", "set": {"id": {"$unknown": true}}}"#,
        ["2 tainted", "2", "1", "1", "2 tainted"],
    ),
    (
        // Only an object can be another one, so an end is as it should be.
        "other",
        r#"{"set": {"note": "3"}}"#,
        ["3 tainted", "3", "nothing", "3 tainted", "3 tainted"],
    ),
    (
        "lost",
        r#"{"status": "gone"}"#,
        ["nothing", "1", "1", "1", "nothing"],
    ),
    (
        "junk",
        r#"{"state": "garbage"}"#,
        ["nothing", "1", "1", "1", "nothing"],
    ),
];

/// The kinds of changes: the last two are the halves of a replacement.
const CHANGES: [&str; 5] = ["create", "update", "delete", "end", "make"];

/// One resource for each mishap and each of these changes.
fn things(changes: &[&str], note: u8) -> String {
    let mut all = String::new();
    for (mishap, ..) in MISHAPS {
        for change in changes {
            let name = format!("{change}_{mishap}");
            let body = format!("{{name: \"{name}\", note: \"{note}\"}}");
            all += &format!("{name}: $test.#Resource.test_thing & {body}\n");
        }
    }
    all
}

/// What is recorded of a resource, in short.
fn recorded(estate: &Estate, name: &str) -> String {
    let Some(record) = estate.record(name) else {
        return "nothing".to_owned();
    };
    let mut all = record["attributes"]["note"].as_str().unwrap().to_owned();
    if record["tainted"] == true {
        all += " tainted";
    } else {
        assert_eq!(record["private"], "Bw==", "{name} keeps its private bytes");
    }
    assert!(record["refreshed_at"].is_null(), "{name} is read again");
    all
}

#[test]
fn no_failure_makes_an_object_forgotten() {
    let mut estate = Estate::new("6", &things(&CHANGES[1..], 1));
    // A record stays if the answer to its delete makes no sense.
    estate.waive(Invariant::Recorded);
    estate.rules = json!([{"call": "apply", "private": [7]}]);
    estate.apply();
    estate.declare(&things(&["create", "update", "end", "make"], 2));
    let mut rules = Vec::new();
    for (mishap, rule, _) in MISHAPS {
        for change in CHANGES {
            let name = format!("{change}_{mishap}");
            if ["end", "make"].contains(&change) {
                rules.push(json!({"call": "plan", "name": name, "replace": ["note"]}));
            }
            if change == "make" {
                // The old object ends as it should.
                rules.push(json!({"call": "apply", "name": name, "times": 1}));
            }
            let mut rule: Value = serde_json::from_str(rule).unwrap();
            rule["call"] = "apply".into();
            rule["name"] = name.into();
            rules.push(rule);
        }
    }
    estate.rules = rules.into();
    let reported = estate.fail();
    for (mishap, _, expected) in MISHAPS {
        for (change, expected) in CHANGES.iter().zip(expected) {
            let name = format!("{change}_{mishap}");
            assert_eq!(recorded(&estate, &name), expected, "{name}");
            let may_exist = format!("{name}: whether the object was created is not known");
            let unknown = expected == "nothing" && ["lost", "junk"].contains(&mishap);
            assert_eq!(reported.contains(&may_exist), unknown, "{name}: {reported}");
        }
    }
    estate.rules = json!([]);
    estate.apply();
    assert!(estate.plan().contains("No changes."));
}

#[test]
fn a_plugin_that_dies_says_why_and_leaves_an_object_that_may_exist() {
    let mut estate = Estate::new("6", ONE);
    estate.rules = json!([{"call": "apply", "die": "panic: no memory"}]);
    assert!(estate.fail().contains("panic: no memory"));
    estate.rules = json!([]);
    let reported = text(&estate.run(&["plan"]).stderr);
    assert!(reported.contains("a: an apply"), "{reported}");
    assert!(
        reported.contains("look for an object nobody manages"),
        "{reported}"
    );
}

#[test]
fn a_plugin_that_dies_in_a_plan_is_not_blamed_once_for_each_node() {
    let mut estate = crate::support::things::fresh(&crate::support::things::things(200, 1));
    estate.rules = json!([{"call": "plan", "die": "panic: no memory"}]);
    let reported = estate.ends(1, "plan");
    assert!(
        reported.contains("t0: ") && reported.contains("panic: no memory"),
        "{reported}"
    );
    assert!(
        reported.contains("further resources were not planned: "),
        "{reported}"
    );
    assert!(reported.matches("Error: ").count() < 40, "{reported}");
}

#[test]
fn a_failure_leaves_the_calls_beside_it_alone() {
    let other = ONE.replace("a: ", "b: ").replace("\"a\"", "\"b\"");
    let mut estate = Estate::new("6", &format!("{ONE}\n{other}"));
    estate.rules = json!([
        {"call": "apply", "name": "a", "delay": 100, "error": "no room", "state": "null"},
        {"call": "apply", "name": "b", "delay": 600},
    ]);
    assert!(estate.fail().contains("no room"));
    assert_eq!(estate.asked("cancelled"), Vec::<Value>::new());
    assert!(estate.record("a").is_none() && estate.record("b").is_some());
}

/// Starts an apply whose one call waits, at a terminal of its own.
fn apply_at_a_terminal(estate: &Estate) -> (Child, fs::File) {
    let (near, far) = terminal();
    let mut command = estate.command(&["apply", "-auto-approve"]);
    command
        .stdin(far.try_clone().unwrap())
        .stdout(Stdio::null())
        .stderr(Stdio::piped());
    let own_it = move || {
        rustix::process::setsid()?;
        rustix::process::ioctl_tiocsctty(&far)?;
        Ok(())
    };
    #[expect(unsafe_code, reason = "only the new process can take the terminal")]
    // SAFETY: `own_it` makes two system calls and allocates nothing.
    unsafe {
        command.pre_exec(own_it);
    }
    let child = command.spawn().unwrap();
    estate.wait_for("apply");
    (child, near)
}

#[test]
fn an_interrupt_asks_once_and_lets_the_call_end() {
    for typed in [true, false] {
        let mut estate = Estate::new("6", ONE);
        estate.rules = json!([{"call": "apply", "until_stop": true}]);
        let (mut child, mut person) = apply_at_a_terminal(&estate);
        if typed {
            // The terminal sends the signal to every process in its foreground.

            person.write_all(b"\x03").unwrap()
        } else {
            kill_process(Pid::from_child(&child), Signal::INT).unwrap()
        }
        child.wait().unwrap();
        assert_eq!(estate.asked("stop").len(), 1);
        assert_eq!(estate.asked("cancelled"), Vec::<Value>::new());
        assert!(estate.record("a").is_some(), "it was made");
    }
}

#[test]
fn whoever_insists_or_kills_leaves_no_plugin_behind() {
    for kills in [false, true] {
        let mut estate = Estate::new("6", ONE);
        estate.rules = json!([{"call": "apply", "delay": 600_000}]);
        let (mut child, _person) = apply_at_a_terminal(&estate);
        let pid = Pid::from_child(&child);
        if kills {
            child.kill().unwrap();
        } else {
            kill_process(pid, Signal::INT).unwrap();
            estate.wait_for("stop");
            std::thread::sleep(std::time::Duration::from_secs(1));
            kill_process(pid, Signal::INT).unwrap();
        }
        let reported = text(&child.wait_with_output().unwrap().stderr);
        assert_eq!(
            reported.contains("the result of a is not known"),
            !kills,
            "{reported}"
        );
        estate.world.wait_for_silence();
        let left = fs::read_dir(estate.world.dir.join("tmp")).unwrap();
        assert_eq!(left.count(), 0, "no socket is left");
        estate.rules = json!([]);
        let reported = text(&estate.run(&["plan"]).stderr);
        assert!(
            reported.contains("look for an object nobody manages"),
            "{reported}"
        );
    }
}

#[test]
fn an_agent_hears_of_progress_and_its_timeout_stops_no_running_call() {
    let gate = tempfile::tempdir().unwrap();
    let released = gate.path().join("released");
    let mut estate = Estate::new("6", ONE);
    estate.rules = json!([{"call": "apply", "until": released}]);

    let mut agent =
        crate::support::agent::Agent::start(&mut estate.command(&["mcp", "-allow-apply"]));
    let id = agent.ask("plan", json!({"reason": "test"}))["id"].clone();
    let arguments = json!({"id": id, "reason": "test"});
    let call = json!({"name": "apply", "arguments": arguments, "_meta": {"progressToken": 7}});

    // An empty line gets no answer, so each exchange returns the next notification.
    let mut heard = agent.request("tools/call", call);
    while !heard["params"]["message"]
        .as_str()
        .unwrap()
        .ends_with("working on a")
    {
        heard = agent.exchange(b"");
    }
    assert_eq!(heard["params"]["progressToken"], 7);

    agent
        .write(br#"{"jsonrpc":"2.0","method":"notifications/cancelled","params":{"requestId":1}}"#);
    // A slow call in between gives a wrong stop the time to reach the provider.
    let log = br#"{"jsonrpc":"2.0","id":2,"method":"tools/call","params":{"name":"log"}}"#;
    agent.exchange(log);
    std::fs::write(released, "").unwrap();
    drop(agent);

    assert_eq!(estate.asked("stop"), Vec::<Value>::new());
    assert!(estate.record("a").is_some());
}
