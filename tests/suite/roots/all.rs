//! Many roots that read each other, with `-all`. The scripts in `tests/commands/roots` have more.

mod handover;
mod jobs;
mod output_types;
mod prompts;
mod random;

use crate::support::bucket::state_at;
use crate::support::commands::shell;
use crate::support::estate::{Estate, PROVIDER_BLOCKS};
use crate::support::judge::Invariant;
use crate::support::sealing::{READERS, SEAL, TEAM, readers};
use crate::support::stored_plans::CAREFUL;
use crate::support::things::{fresh, spelt_out};
use crate::support::world::{has, wait_until};
use pravo_test_bucket::{BUCKET, Fault, Server};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};

const APPLY: &str = "apply -all -auto-approve";

const LOCAL: &str = "{path: \"pravo.state\"}";

/// Returns a directory without any root, in which the provider of the tests is installed.
fn empty() -> Estate {
    let estate = fresh("");
    std::fs::remove_file(estate.world.dir.join("main.cue")).unwrap();

    // A relative path would start from each root.
    let plugins = estate.world.dir.join("plugins").display().to_string();
    estate
        .world
        .write("rc", estate.world.read("rc").replace("plugins", &plugins));
    estate
}

/// Writes a root in CUE, in the short forms of [`spelt_out`].
fn package(estate: &Estate, dir: &str, state: &str, short: &str) {
    estate.declare_in(
        dir,
        &spelt_out(&format!("$settings: state: {state};{short}")),
    );
}

/// Writes a Terraform folder with a local state.
fn folder(estate: &Estate, dir: &str, text: &str) {
    estate.world.write(
        &format!("{dir}/main.tf"),
        format!("{PROVIDER_BLOCKS}{text}"),
    );
    estate.world.write(
        &format!("{dir}/backend.tf.json"),
        json!({"terraform": {"backend": {"local": {}}}}).to_string(),
    );
}

fn remote_outputs(dir: &str) -> String {
    format!("{dir}: pravo.#RemoteOutputs & {{state: path: \"../{dir}/pravo.state\"}};")
}

fn remote_state(dir: &str) -> String {
    let arguments =
        format!("backend = \"local\"\nconfig = {{ path = \"../{dir}/terraform.tfstate\" }}");
    format!("data \"terraform_remote_state\" \"{dir}\" {{\n{arguments}\n}}\n")
}

/// Returns the text of a root whose output `id` is that of a thing with this name.
fn network(name: &str) -> String {
    format!("vpc: T & {{name: {name:?}}}; id: #Output & {{value: vpc.id}};")
}

/// Writes three roots, each of which is named after the output of the one before.
fn chain() -> Estate {
    let estate = empty();
    package(&estate, "net", LOCAL, &network("one"));
    for (dir, before) in [("db", "net"), ("app", "db")] {
        let thing = format!(
            "it: T & {{name: \"{dir}-\\({before}.outputs.id)\"}}; id: #Output & {{value: it.id}}"
        );
        package(&estate, dir, LOCAL, &(remote_outputs(before) + &thing));
    }
    estate
}

/// Returns the document of `plan -all`, whatever its exit code is.
fn preview(estate: &Estate) -> Value {
    serde_json::from_slice(&estate.run(&["plan", "-all", "--json"]).stdout).unwrap()
}

/// Returns each root of a preview with its status, such as `net changes`.
fn statuses(estate: &Estate) -> Vec<String> {
    let line = |root: &Value| format!("{} {}", root["dir"], root["status"]).replace('"', "");
    preview(estate)["roots"]
        .as_array()
        .unwrap()
        .iter()
        .map(line)
        .collect()
}

/// Writes the folder `net` and the package `app` that reads it, with their states in one bucket.
/// The reader spells the place differently, and signs its requests for another region.
fn in_bucket(server: &Server) -> Estate {
    let estate = empty();
    folder(
        &estate,
        "net",
        r#"
variable "name" { default = "one" }
resource "test_thing" "vpc" { name = var.name }
output "id" { value = test_thing.vpc.id }
output "name" { value = var.name }
"#,
    );
    let backend = json!({
        "bucket": BUCKET,
        "key": "net",
        "region": "us-east-1",
        "use_path_style": true,
        "endpoints": {"s3": server.endpoint()},
    });
    estate.world.write(
        "net/backend.tf.json",
        json!({"terraform": {"backend": {"s3": backend}}}).to_string(),
    );

    let net = state_at(
        &format!("{}/", server.endpoint()),
        r#"prefix: "net.pravo", region: "eu-west-1""#,
    );
    let web = r#"web: T & {name: "web-\(net.outputs.id)", note: net.outputs.name}"#;
    package(
        &estate,
        "app",
        &state_at(&server.endpoint(), "prefix: \"app\""),
        &format!("net: pravo.#RemoteOutputs & {{state: {net}}};{web}"),
    );
    estate.ends(0, "init -all");
    estate
}

#[test]
fn roots_in_a_bucket_are_previewed_without_a_write_and_applied_in_order() {
    let server = Server::start(&[]);
    let estate = in_bucket(&server);
    let assert_only_reads = || {
        server.store().log.clear();
        assert_eq!(statuses(&estate), ["net changes", "app changes"]);
        for (request, _) in &server.store().log {
            assert!(
                !request.starts_with("PUT") && !request.starts_with("DELETE"),
                "{request}"
            );
        }
    };

    assert_only_reads();
    estate.ends(0, APPLY);
    assert_eq!(estate.deeds(), ["create one", "create web-made-one"]);

    estate.world.write("net/terraform.tfvars", "name = \"two\"");
    assert_only_reads();
    estate.ends(0, APPLY);
    assert_eq!(
        estate.deeds(),
        [
            "delete one",
            "create two",
            "delete web-made-one",
            "create web-made-two"
        ]
    );

    estate.ends(0, "destroy -all -auto-approve");
    assert_eq!(estate.deeds(), ["delete web-made-two", "delete two"]);
}

#[test]
fn a_reader_that_is_denied_gets_no_planned_output() {
    let server = Server::start(&[]);
    let estate = in_bucket(&server);
    server.fail(|request| {
        let is_of_reader = request.header("authorization")?.contains("eu-west-1");
        is_of_reader.then_some(Fault::Refuse(403, "AccessDenied"))
    });

    // A denial does not pass for the missing state of a new root, either.
    for name in ["first", "second"] {
        estate
            .world
            .write("net/terraform.tfvars", format!("name = {name:?}"));
        assert_eq!(statuses(&estate), ["net changes", "app failed"]);
        has(&estate.ends(1, APPLY), "AccessDenied");
        assert!(
            !estate
                .log()
                .iter()
                .any(|call| call.to_string().contains("web-"))
        );
        assert_eq!(estate.deeds(), [""; 0]);

        estate.ends(0, "-C net apply -auto-approve");
        estate.forget();
    }
}

/// Seals the states of some roots for the team.
fn seal_roots(estate: &Estate, dirs: &[&str]) {
    readers(estate, TEAM);
    for dir in dirs {
        estate
            .world
            .write(&format!("{dir}/{READERS}"), estate.world.read(READERS));
        estate.ends(0, &format!("-C {dir} {SEAL}"));
    }
    shell(estate, "rm -r .pravo/access");
}

#[test]
fn a_sealed_root_hands_its_outputs_only_to_those_with_a_key() {
    let estate = chain();
    // The name is not sensitive, so those with a key see it.
    estate.waive(Invariant::Hidden);
    seal_roots(&estate, &["net"]);
    estate.ends(0, APPLY);
    estate.forget();

    package(&estate, "net", LOCAL, &network("hush-5521"));
    estate.by("nobody").ends(0, "id new --name nobody");
    assert_eq!(
        statuses(&estate),
        ["net failed", "db blocked", "app blocked"]
    );

    assert_eq!(
        statuses(estate.by("rae")),
        ["net changes", "db changes", "app changes"]
    );
    estate.ends(1, APPLY);
    assert_eq!(estate.deeds(), [""; 0]);

    estate.by("dan").ends(0, APPLY);
    assert_eq!(
        estate.deeds().last().unwrap(),
        "create app-made-db-made-hush-5521"
    );
    assert_eq!(
        estate.world.holding("net/pravo.state", "hush-5521"),
        [""; 0]
    );
}

#[test]
fn a_root_that_needs_approvals_stops_all_and_takes_a_stored_plan() {
    let estate = chain();
    let text = estate.world.read("db/main.cue") + &spelt_out(CAREFUL);
    estate.world.write("db/main.cue", text);
    estate.ends(0, APPLY);
    seal_roots(&estate, &["db"]);
    estate.forget();

    package(&estate, "net", LOCAL, &network("two"));
    has(&estate.by("dan").ends(0, "plan -all"), "needs 1 approval");
    estate.ends(5, APPLY);
    assert_eq!(estate.deeds(), [""; 0]);

    estate.ends(0, &format!("{APPLY} -only net"));
    let stored = estate.json("-C db plan --store");
    let id = stored["id"].as_str().unwrap();
    estate
        .by("eve")
        .ends(0, &format!("-C db plan approve {id}"));
    estate.by("dan").ends(0, &format!("-C db apply {id}"));
    estate.ends(0, APPLY);
    estate.ends(0, "plan -all -detailed-exitcode");
}

#[test]
fn a_planned_secret_is_hidden_two_roots_away_and_kept_from_cue() {
    let estate = empty();
    let vault = |secret: &str| format!("key: #Output & {{value: {secret:?}, sensitive: true}}");
    package(&estate, "vault", LOCAL, &vault("hush-old-4417"));
    for (dir, before) in [("db", "vault"), ("app", "db")] {
        let value = format!("\"{dir}:${{data.terraform_remote_state.{before}.outputs.key}}\"");
        let blocks = format!(
            "resource \"test_thing\" \"it\" {{\nname = \"{dir}\"\nnote = {value}\n}}\n\
             output \"key\" {{ value = {value} }}\n"
        );
        folder(&estate, dir, &(remote_state(before) + &blocks));
    }
    estate.ends(0, "init -all");
    assert!(!estate.ends(0, APPLY).contains("hush"));

    package(&estate, "vault", LOCAL, &vault("hush-new-4417"));
    package(
        &estate,
        "page",
        LOCAL,
        &(remote_outputs("app") + "it: T & {note: app.outputs.key}"),
    );
    assert_eq!(
        statuses(&estate),
        ["vault changes", "db changes", "app changes", "page failed"]
    );
    for line in [
        "plan -all -v",
        "plan -all --json",
        "plan -all -format markdown",
        "why -all",
        "apply -all -auto-approve --json",
    ] {
        let printed = estate.ends(1, line);
        has(&printed, "is sensitive, so it is not given out");
        assert!(!printed.contains("hush"), "{printed}");
    }

    estate.forget();
    assert_eq!(estate.world.holding(".", "hush-new"), ["./vault/main.cue"]);
}

#[test]
fn a_root_whose_provider_reads_an_unknown_output_is_not_unchanged() {
    let estate = empty();
    package(&estate, "net", LOCAL, &network("one"));
    let cluster = r#"$inner: test.#Provider & {endpoint: net.outputs.id, token: "t"}
        pod: $inner.#Resource.test_thing & {name: "pod"}"#;
    package(
        &estate,
        "package",
        LOCAL,
        &(remote_outputs("net") + cluster),
    );
    folder(
        &estate,
        "folder",
        &(remote_state("net") + r#"resource "test_thing" "pod" { name = "pod" }"#),
    );
    let text = estate
        .world
        .read("folder/main.tf")
        .replace("\"here\"", "data.terraform_remote_state.net.outputs.id");
    estate.world.write("folder/main.tf", text);
    estate.ends(0, "init -all");
    estate.ends(0, APPLY);

    package(
        &estate,
        "net",
        LOCAL,
        &(network("one") + "other: #Output & {value: 1}"),
    );
    assert_eq!(
        statuses(&estate),
        ["net changes", "folder unchanged", "package unchanged"]
    );
    package(&estate, "net", LOCAL, &network("two"));
    assert_eq!(
        statuses(&estate),
        ["net changes", "folder changes", "package changes"]
    );
    estate.ends(0, APPLY);
    estate.ends(0, "plan -all -detailed-exitcode");
}

#[test]
fn after_a_kill_in_any_root_the_same_command_goes_on() {
    let names = ["one", "db-made-one", "app-made-db-made-one"];
    for (done, name) in names.into_iter().enumerate() {
        let mut estate = chain();
        estate.rules = json!([{"call": "apply", "name": name, "until_stop": true}]);
        let mut apply = estate.start(APPLY);
        wait_until(|| estate.count_asked("apply") > done);
        apply.kill().unwrap();
        apply.wait().unwrap();

        estate.rules = json!([]);
        estate.forget();
        estate.ends(0, APPLY);
        let rest = names[done..].iter().map(|name| format!("create {name}"));
        assert_eq!(estate.deeds(), Vec::from_iter(rest));
        estate.ends(0, "plan -all -detailed-exitcode");
    }
}

#[test]
fn an_interrupt_waits_for_the_running_roots_and_starts_no_other() {
    let mut estate = chain();
    package(&estate, "logs", LOCAL, "logs: T");
    estate.rules = json!([{"call": "apply", "name": "one", "until_stop": true}]);

    // The end of one root's run must not pass for the end of all.
    let apply = estate.start(APPLY);
    wait_until(|| {
        estate.count_asked("apply") == 2
            && estate
                .world
                .dir
                .join("logs/pravo.state/outputs.json")
                .exists()
    });
    kill_process(Pid::from_child(&apply), Signal::INT).unwrap();
    assert_eq!(apply.wait_with_output().unwrap().status.code(), Some(1));

    assert_eq!(estate.count_asked("apply"), 2);
    has(&estate.ends(0, "-C net state list"), "vpc");
    has(&estate.ends(0, "-C net state locks"), "No locks");
}

#[test]
fn no_more_roots_run_at_once_than_are_allowed() {
    let mut estate = empty();
    for dir in ["a", "b", "c", "d"] {
        package(&estate, dir, LOCAL, &format!("{dir}: T"));
    }
    estate.rules = json!([{"call": "plan", "until": estate.world.dir.join("go")}]);

    let plan = estate.start("plan -all -parallel-roots 2");
    wait_until(|| estate.count_asked("plan") >= 2);
    estate.world.write("go", "");

    let (mut running, mut most) = (0, 0);
    for line in crate::support::commands::ended(plan).1.lines() {
        running += i32::from(line.ends_with("Planning...")) - i32::from(line.contains(" of 4: "));
        most = most.max(running);
    }
    assert_eq!((running, most), (0, 2));
}

#[test]
fn a_small_comment_names_every_destroy_or_says_that_it_does_not() {
    let estate = empty();
    for dir in ["a", "b", "c`<b>"] {
        package(&estate, dir, LOCAL, &crate::support::things::things(30, 0));
    }
    estate.ends(0, APPLY);

    for limit in [1000, 2500, 9000, 65000] {
        let text = estate.ok(&[
            "plan",
            "-all",
            "-destroy",
            "-format=markdown",
            &format!("-max-bytes={limit}"),
        ]);
        assert!(text.len() <= limit, "{limit}: {text}");
        assert_eq!(text.contains("c`<b>:t9"), limit > 1000, "{limit}: {text}");
        assert_eq!(
            text.contains("This list is incomplete"),
            limit == 1000,
            "{limit}: {text}"
        );
    }
}
