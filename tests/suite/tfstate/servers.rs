//! A folder whose state is on a server: the backends `http`, `cloud` and `remote`.

use super::publish::{after_terraform, pulled};
use crate::support::commands::{APPLY, shell, together};
use crate::support::estate::Estate;
use crate::support::folder::{SETTING, folder};
use crate::support::world::{World, has, text};
use pravo_test_bucket::{StateServer, TOKEN};
use serde_json::{Value, json};
use std::os::unix::fs::PermissionsExt;

const KINDS: [&str; 3] = ["http", "cloud", "remote"];

pub(super) const NAMED_STATE: &str = "$settings: state: path: \"records\"\n";

/// Returns the settings of a backend on the server, as arguments in HCL.
fn settings(kind: &str, server: &StateServer) -> String {
    let url = server.url();
    match kind {
        "http" => format!(
            "address = \"{url}/state\"\nlock_address = \"{url}/lock\"\nunlock_address = \
             \"{url}/lock\"\nusername = \"ada\"\npassword = \"{TOKEN}\""
        ),
        _ => format!(
            "hostname = \"{}\"\norganization = \"acme\"",
            server.hostname()
        ),
    }
}

pub(super) fn backend(kind: &str, server: &StateServer) -> String {
    let (block, workspaces) = match kind {
        "http" => ("backend \"http\"", ""),
        "cloud" => ("cloud", "workspaces { name = \"prod\" }"),
        _ => ("backend \"remote\"", "workspaces { name = \"prod\" }"),
    };
    format!(
        "terraform {{\n{block} {{\n{}\n{workspaces}\n}}\n}}\n",
        settings(kind, server)
    )
}

/// Returns the CLI configuration that names the server's API and its token.
pub(super) fn configuration(server: &StateServer) -> String {
    let (host, api) = (server.hostname(), server.url() + "/api/v2/");
    format!(
        "host \"{host}\" {{\nservices = {{\n\"tfe.v2\" = \"{api}\"\n\"tfe.v2.1\" = \
         \"{api}\"\n}}\n}}\ncredentials \"{host}\" {{\ntoken = \"{TOKEN}\"\n}}\n"
    )
}

/// Returns a folder whose state file is on a server, and that pravo has not taken over.
fn on_server(kind: &str, server: &StateServer) -> Estate {
    let estate = folder();
    estate.apply();
    estate.ends(0, "state export-tfstate exported");
    server.state().file = Some(estate.world.read("exported").into_bytes());
    shell(&estate, "rm -r exported pravo.state terraform.tfstate");

    estate
        .world
        .write("rc", estate.world.read("rc") + &configuration(server));
    estate.world.write("backend.tf", backend(kind, server));
    estate.ends(0, "init -reconfigure");
    estate.forget();
    estate
}

fn file_on(server: &StateServer) -> Value {
    serde_json::from_slice(server.state().file.as_ref().unwrap()).unwrap()
}

#[test]
fn a_trial_plan_only_reads_and_the_first_write_asks_for_settings() {
    for kind in KINDS {
        let server = StateServer::start();
        let estate = on_server(kind, &server);
        estate.ends(0, "plan -detailed-exitcode");

        has(&estate.ends(1, APPLY), "can't hold pravo's state");
        estate.world.write("_pravo.cue", NAMED_STATE);
        has(&estate.ends(1, APPLY), "set publish_tfstate");

        estate.world.write(
            "_pravo.cue",
            format!("{NAMED_STATE}$settings: publish_tfstate: false"),
        );
        estate.ends(0, "apply -auto-approve -var note=new");
        let log = server.state().log.clone();
        assert!(
            log.iter().all(|(line, _)| line.starts_with("GET")),
            "{log:?}"
        );

        server.state().file = Some(after_terraform(file_on(&server)).to_string().into_bytes());
        has(
            &estate.ends(1, "plan"),
            "would replace what pravo has recorded",
        );
        assert_only_in_terraforms_record(&estate, TOKEN);
        assert_eq!(estate.world.holding("records", TOKEN), [""; 0]);
    }
}

#[test]
fn no_status_but_the_documented_ones_gives_an_empty_state() {
    let cases = [
        ("http", "/state", &[202, 301, 401, 403, 410, 418][..]),
        ("cloud", "/workspaces/prod", &[204, 401, 403, 404]),
        ("cloud", "/current-state-version", &[204, 403, 404]),
        ("cloud", "/download", &[200, 204, 403, 404]),
        ("cloud", "/varsets", &[403, 404]),
    ];
    for (kind, end, statuses) in cases {
        let server = StateServer::start();
        let estate = on_server(kind, &server);
        for status in statuses {
            server.state().refusals = vec![(end, *status)];
            let printed = estate.ends(1, "plan");
            assert!(
                !printed.contains("to add") && !printed.contains(TOKEN),
                "{printed}"
            );
        }

        server.state().refusals.clear();
        server.state().file = None;
        has(&estate.ends(0, "plan"), "3 to add");
    }
}

#[test]
fn a_login_does_not_follow_a_redirect_to_another_host() {
    for kind in ["http", "cloud"] {
        let (server, other) = (StateServer::start(), StateServer::start());
        let estate = on_server(kind, &server);
        other.state().file = server.state().file.clone();
        server.state().downloads_from = Some(format!("http://{}", other.hostname()));

        estate.ends(0, "plan -detailed-exitcode");
        let log = other.state().log.clone();
        assert!(
            !log.is_empty() && log.iter().all(|(_, has_login)| !has_login),
            "{log:?}"
        );

        other.state().file = None;
        estate.ends(1, "plan");
    }
}

#[test]
fn the_variables_and_the_runs_of_a_workspace_are_not_lost_in_silence() {
    let server = StateServer::start();
    let estate = on_server("cloud", &server);
    estate
        .world
        .write("_pravo.cue", [NAMED_STATE, SETTING].concat());

    server.state().variables = vec!["note", "undeclared"];
    has(
        &estate.ends(1, "plan"),
        "sets variables that have no value here: note\n",
    );

    estate.world.write("terraform.tfvars", "note = \"local\"");
    has(&estate.ends(0, "plan"), "takes note from a .tfvars file");

    server.state().runs_remotely = true;
    has(&estate.ends(1, "plan"), "have no value here: note");
    estate.ends(0, "plan -var note=new");
    has(
        &estate.ends(1, "apply -auto-approve -var note=new"),
        "execution mode \"remote\"",
    );

    server.state().runs_remotely = false;
    server.state().lock = Some(json!({"reason": "Locked by OpenTofu"}));
    has(
        &estate.ends(4, "apply -auto-approve -var note=new"),
        "force-unlock acme/prod",
    );
    assert_eq!(estate.deeds(), [""; 0]);
}

#[test]
fn jobs_at_once_publish_under_the_lock() {
    for kind in ["http", "cloud"] {
        let server = StateServer::start();
        let estate = on_server(kind, &server);
        estate
            .world
            .write("_pravo.cue", [NAMED_STATE, SETTING].concat());
        estate.ends(0, "apply -auto-approve -var size=4");

        let apply = format!("{APPLY} -var size=4 -var note=second");
        let lines = (0..4).map(|n| format!("{apply} -target=test_thing.part[{n}]"));
        for (code, printed) in together(&estate, &Vec::from_iter(lines)) {
            assert_eq!(code, 0, "{printed}");
        }
        assert_eq!(file_on(&server), pulled(&estate));
        assert_eq!(server.state().lock, None);
    }
}

#[test]
fn a_held_lock_is_waited_for_and_never_broken() {
    let server = StateServer::start();
    let estate = on_server("http", &server);
    estate
        .world
        .write("_pravo.cue", [NAMED_STATE, SETTING].concat());
    let before = file_on(&server);

    let theirs = Some(json!({"ID": "theirs"}));
    server.state().lock = theirs.clone();
    let mut apply = estate.start("apply -auto-approve -var note=new -lock-timeout=2m");
    let refused = || {
        server
            .state()
            .log
            .iter()
            .filter(|it| it.0 == "LOCK /lock")
            .count()
    };
    crate::support::world::wait_until(|| refused() >= 2);
    assert_eq!(server.state().lock, theirs);
    assert_eq!(file_on(&server), before);
    assert_eq!(estate.deeds(), [""; 0]);

    server.state().lock = None;
    assert!(apply.wait().unwrap().success());
    assert_eq!(file_on(&server), pulled(&estate));
}

#[test]
fn a_team_leaves_the_server_with_one_init() {
    let server = StateServer::start();
    let estate = on_server("remote", &server);

    shell(&estate, "rm backend.tf");
    estate.ends(0, "init -migrate-state");
    estate.ends(0, "plan -detailed-exitcode");
}

#[test]
fn a_fresh_clone_does_not_claim_to_move_a_state_that_it_has_never_seen() {
    let server = StateServer::start();
    let estate = on_server("http", &server);
    let settings = |path: &str| format!("publish_tfstate = false\nstate {{ path = \"{path}\" }}");
    estate.world.write("pravo.hcl", settings("records"));
    estate.ends(0, "init");
    estate.ends(0, "apply -auto-approve -var note=new");

    shell(&estate, "rm -r .terraform .pravo");
    estate.world.write("pravo.hcl", settings("moved"));
    has(
        &estate.ends(1, "init -migrate-state"),
        "this checkout knows of none to take there",
    );

    estate.world.write("pravo.hcl", settings("records"));
    estate.ends(0, "init");
    estate.ends(0, "state pull copy");
    estate.world.write("pravo.hcl", settings("moved"));
    estate.ends(0, "state push copy");
    estate.ends(0, "plan -detailed-exitcode -var note=new");
}

#[test]
fn leaving_a_server_takes_the_saved_login_and_trusts_no_404() {
    let server = StateServer::start();
    let estate = on_server("http", &server);
    estate.ends(
        0,
        &format!("init -backend-config=username=ada -backend-config=password={TOKEN}"),
    );
    shell(&estate, "rm backend.tf");

    server.state().refusals = vec![("/state", 404)];
    has(
        &estate.ends(1, "init -migrate-state"),
        "the login of the old block may be missing",
    );

    server.state().refusals.clear();
    estate.ends(0, "init -migrate-state");
    estate.ends(0, "plan -detailed-exitcode");
}

#[test]
fn a_workspace_needs_the_tags_of_its_block() {
    let server = StateServer::start();
    let estate = on_server("cloud", &server);
    let cases = [
        (r#"["web", "team"]"#, true),
        (r#"{ team = "shop" }"#, true),
        (r#"["web", "db"]"#, false),
        (r#"{ team = "bank" }"#, false),
    ];

    for (tags, fits) in cases {
        let block = backend("cloud", &server).replace("name = \"prod\"", &format!("tags = {tags}"));
        estate.world.write("backend.tf", block);
        estate.ends(0, "init -reconfigure");

        let printed = estate.ends(i32::from(!fits), "plan -workspace=prod");
        has(&printed, if fits { "No changes" } else { "lacks the tag" });
    }
}

#[test]
fn a_server_without_runs_needs_no_execution_mode() {
    let server = StateServer::start();
    let estate = on_server("remote", &server);
    estate
        .world
        .write("_pravo.cue", [NAMED_STATE, SETTING].concat());
    server.state().only_stores = true;
    server.state().runs_remotely = true;

    estate.ends(0, "apply -auto-approve -var note=new");
    assert_eq!(file_on(&server), pulled(&estate));
}

#[test]
fn the_query_of_an_address_is_not_shown_and_saved_only_for_terraform() {
    let server = StateServer::start();
    let estate = on_server("http", &server);
    let set_query = |query: &str| {
        estate.world.write(
            "backend.tf",
            backend("http", &server).replace("/state", &format!("/state?{query}")),
        )
    };
    estate
        .world
        .write("_pravo.cue", [NAMED_STATE, SETTING].concat());
    set_query("code=hush-query");

    for line in [
        "init -reconfigure",
        "plan -var note=new -out=saved",
        "apply saved",
    ] {
        assert!(!estate.ends(0, line).contains("hush-query"), "{line}");
    }
    assert_only_in_terraforms_record(&estate, "hush-query");
    assert_eq!(
        estate.world.holding(".", "hush-query").len(),
        2,
        "only the block and its record have it"
    );

    set_query("code=other");
    has(&estate.ends(6, "plan"), "the backend has changed");
}

#[test]
fn remote_states_with_other_logins_share_no_answer() {
    let server = StateServer::start();
    let estate = on_server("http", &server);
    let config = settings("http", &server).replace("\"ada\"", "each.key");
    let block = format!(
        "for_each = toset([\"ada\", \"bob\"])\nbackend = \"http\"\nconfig = {{\n{config}\n}}"
    );
    estate.world.write(
        "remote.tf",
        format!("data \"terraform_remote_state\" \"of\" {{\n{block}\n}}"),
    );

    estate.world.write(
        "seen.tf",
        "output \"seen\" { value = values(data.terraform_remote_state.of)[*].outputs }",
    );

    has(&estate.ends(6, "plan"), "answered 401");
}

#[test]
fn a_folder_that_has_left_its_server_needs_neither_its_lock_nor_its_answer() {
    let server = StateServer::start();
    let estate = on_server("cloud", &server);
    estate.world.write("_pravo.cue", NAMED_STATE);
    estate
        .world
        .write("copy.json", file_on(&server).to_string());
    server.state().lock = Some(json!({"reason": "We have moved"}));

    estate.ends(0, "state import-tfstate copy.json");
    estate.ends(0, "apply -auto-approve -var note=locked");

    server.state().refusals = vec![("", 503)];
    has(
        &estate.ends(0, "apply -auto-approve -var note=down"),
        "can't tell if Terraform has applied",
    );
}

/// Lets pravo and another tool take turns on each kind of server, beside a root that reads it.
fn take_turns_with(tool: &str) {
    for kind in KINDS {
        let server = StateServer::start();
        let world = World::new("turns");
        let run = |program: &str, line: &str| {
            let mut command = world.command(program);
            command
                .args(line.split(' '))
                .env("TF_CLI_CONFIG_FILE", world.dir.join("rc"))
                .env("CHECKPOINT_DISABLE", "1");
            let output = command.output().unwrap();
            assert!(
                output.status.success(),
                "{kind}: {program} {line}: {}{}",
                text(&output.stdout),
                text(&output.stderr)
            );
            text(&output.stdout)
        };

        world.write("rc", configuration(&server));
        world.write("net/backend.tf", backend(kind, &server));
        world.write("net/_pravo.cue", [NAMED_STATE, SETTING].concat());
        world.write(
            "net/main.tf",
            r#"variable "name" {}
resource "terraform_data" "net" { input = var.name }
output "name" { value = terraform_data.net.output }"#,
        );

        let (reads, workspaces) = match kind {
            "http" => ("http", ""),
            _ => ("remote", "workspaces = { name = \"prod\" }"),
        };
        world.write(
            "app/main.tf",
            format!(
                "data \"terraform_remote_state\" \"net\" {{\nbackend = \"{reads}\"\nconfig = \
                 {{\n{}\n{workspaces}\n}}\n}}\noutput \"seen\" {{ value = \
                 data.terraform_remote_state.net.outputs.name }}",
                settings(kind, &server)
            ),
        );

        for program in [tool, "pravo"] {
            run(program, "-chdir=net init");
            run(program, "-chdir=app init");
        }
        for (turn, program) in [tool, "pravo", tool, "pravo"].into_iter().enumerate() {
            run(
                program,
                &format!("-chdir=net apply -auto-approve -var name=turn{turn}"),
            );

            for program in [tool, "pravo"] {
                run(
                    program,
                    &format!("-chdir=net plan -detailed-exitcode -var name=turn{turn}"),
                );
                has(&run(program, "-chdir=net output"), &format!("turn{turn}"));
                has(&run(program, "-chdir=app plan"), &format!("turn{turn}"));
            }
        }
    }
}

#[test]
#[ignore = "needs tofu"]
fn takes_turns_with_opentofu() {
    take_turns_with("tofu");
}

#[test]
#[ignore = "needs terraform"]
fn takes_turns_with_terraform() {
    take_turns_with("terraform");
}

/// Terraform takes its login from its record of the backend, which then has to be private.
fn assert_only_in_terraforms_record(estate: &Estate, secret: &str) {
    for path in estate.world.holding(".terraform", secret) {
        assert_eq!(path, ".terraform/terraform.tfstate");
        let metadata = std::fs::metadata(estate.world.dir.join(path)).unwrap();
        assert_eq!(metadata.permissions().mode() & 0o077, 0);
    }
}
