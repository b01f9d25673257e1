//! States and plans that an earlier version wrote, from `tests/earlier`, open whole and work.

use crate::support::judge::{Witness, assert_invariants};
use crate::support::sealing::REKEY;
use crate::support::world::{PRAVO, World, has, provider, text};
use pravo_archive::Archive;
use pravo_test_bucket::Server;
use serde_json::{Value, json};
use std::path::Path;
use std::process::{Command, Output};

/// The archives in `tests/earlier`. Those without a commit in their name are from `b997fe3`.
const ARCHIVES: [&str; 5] = [
    "clear",
    "sealed",
    "bucket",
    "07a6207-clear",
    "07a6207-sealed",
];

/// The archives of Terraform folders. Their plans each replace a resource by giving a variable.
const FOLDERS: [&str; 7] = [
    "0777512-pointer",
    "3bb815e-bucket",
    "3bb815e-local",
    "3e36180-folder",
    "3e36180-named",
    "6c8348e-folder",
    "c853448-published",
];

/// The files of one archive, with those below `bucket/` on a server.
struct Earlier {
    world: World,
    server: Server,
}

impl Earlier {
    fn unpack(name: &str) -> Self {
        let (world, server) = (
            World::new("earlier"),
            Server::start(&crate::support::bucket::MINIO),
        );
        let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/earlier");
        for (path, text) in Archive::read(directory.join(format!("{name}.txtar"))).sections {
            match path.strip_prefix("bucket/") {
                Some(key) => drop(server.store().plant(key, with_old_heartbeat(&text).into())),
                None => world.write(&path, text),
            }
        }
        // An endpoint in a variable would be a part of the place that a state is tied to.
        world.write(
            ".aws/config",
            format!("[default]\nendpoint_url = {}\n", server.endpoint()),
        );

        world.write(
            "plugins/rc",
            "provider_installation {\n  dev_overrides { \"acme/test\" = \"plugins\" }\n  direct {}\n}\n",
        );
        let plugin = world.dir.join("plugins/terraform-provider-test");
        std::os::unix::fs::symlink(provider(), plugin).unwrap();

        let earlier = Self { world, server };

        // The build `3e36180` kept `-backend-config` in a file that is no longer read.
        earlier.ok(match name {
            "3e36180-folder" => "init -backend-config=path=prod.tfstate",
            "2daa72a-modules" => "version",
            _ => "init",
        });
        earlier
    }

    #[track_caller]
    fn run(&self, line: &str) -> Output {
        let (output, run) = Witness::default().output(&mut self.command(line));
        assert_invariants(&run, &[]);
        output
    }

    fn command(&self, line: &str) -> Command {
        let mut command = self.world.command(PRAVO);
        command
            .args(line.split(' '))
            .env("PRAVO_CONFIG_DIR", "people/ada")
            .env("TF_CLI_CONFIG_FILE", "plugins/rc")
            .env("TEST_PROTOCOL", "6")
            .env("HTTPS_PROXY", self.server.endpoint());
        command
    }

    /// Runs a command line that must succeed, and returns its standard output.
    #[track_caller]
    fn ok(&self, line: &str) -> String {
        let output = self.run(line);
        let (out, err) = (text(&output.stdout), text(&output.stderr));
        assert!(output.status.success(), "{line}: {out}{err}");
        out
    }

    #[track_caller]
    fn json(&self, line: &str) -> Value {
        serde_json::from_str(&self.ok(&format!("{line} --json"))).unwrap()
    }

    fn printed(&self, name: &str) -> Value {
        serde_json::from_str(&self.world.read(&format!("printed/{name}.json"))).unwrap()
    }

    fn assert_opens_whole(&self) {
        self.assert_opens_whole_after(|_| ());
    }

    /// Compares what is printed today and what was printed then, after `normalize` has seen both.
    fn assert_opens_whole_after(&self, normalize: fn(&mut Value)) {
        for (name, line) in [
            ("resources", "state query resources"),
            ("outputs", "output"),
            ("log", "state log"),
            ("plans", "plan list"),
            ("plan", "show secret.plan"),
        ] {
            let (mut now, mut before) = (self.json(line), self.printed(name));
            normalize(&mut now);
            normalize(&mut before);
            assert_contains(&now, &before, name);
        }
    }

    /// Applies the stored plan and the plan file, after which nothing is left to do.
    fn assert_plans_apply(&self) {
        let plans = self.printed("plans");
        let id = plans["plans"][0]["id"].as_str().unwrap();
        has(&self.ok(&format!("plan show {id}")), "pets[1]");
        for plan in [id, "secret.plan"] {
            has(
                &self.ok(&format!("apply {plan}")),
                "1 added, 0 changed, 1 destroyed",
            );
        }
        assert_ne!(self.json("output")["hush"], self.printed("outputs")["hush"]);
        self.ok("plan -detailed-exitcode");
        self.ok("state verify");
    }
}

/// The locks of another machine count until their heartbeat is old, whatever today's date is.
fn with_old_heartbeat(text: &str) -> String {
    let heartbeat = regex::Regex::new(r#"((?:renewed|entered)_at": ")\d{4}"#).unwrap();
    heartbeat.replace_all(text, "${1}2020").into_owned()
}

/// Fails unless a document has all that an earlier one had. It may have more fields.
#[track_caller]
fn assert_contains(now: &Value, before: &Value, path: &str) {
    match (now, before) {
        (Value::Object(now), Value::Object(before)) => {
            for (name, value) in before {
                let path = format!("{path}.{name}");
                assert_contains(now.get(name).expect(&path), value, &path);
            }
        }
        (Value::Array(now), Value::Array(before)) if now.len() == before.len() => {
            for (index, (now, before)) in now.iter().zip(before).enumerate() {
                assert_contains(now, before, &format!("{path}[{index}]"));
            }
        }
        _ => assert_eq!(now, before, "{path}"),
    }
}

#[test]
fn earlier_states_open_whole_and_their_plans_apply() {
    for name in ARCHIVES {
        let earlier = Earlier::unpack(name);
        earlier.assert_opens_whole();
        earlier.assert_plans_apply();
    }
}

#[test]
fn earlier_states_match_their_specification() {
    for name in ARCHIVES.into_iter().chain(FOLDERS) {
        Earlier::unpack(name).ok("plan -detailed-exitcode -full -refresh=all");
    }
}

#[test]
fn earlier_folders_open_whole_and_their_plans_apply() {
    for name in FOLDERS {
        let earlier = Earlier::unpack(name);
        earlier.assert_opens_whole();

        let plans = earlier.printed("plans");
        let id = plans["plans"][0]["id"].as_str().unwrap();
        for plan in [id, "secret.plan"] {
            has(&earlier.ok(&format!("apply {plan}")), "Apply complete!");
        }
        earlier.ok("plan -detailed-exitcode -var release=2 -var rotation=2");
        earlier.ok("state verify");
    }
}

#[test]
fn an_earlier_folder_keeps_its_other_workspace() {
    let earlier = Earlier::unpack("3e36180-folder");
    has(&earlier.ok("workspace list"), "blue");

    earlier.ok("workspace select blue");
    earlier.ok("plan -detailed-exitcode");
    has(
        &earlier.ok("apply -auto-approve -var rotation=2"),
        "1 added, 0 changed, 1 destroyed",
    );
    has(&earlier.ok("output place"), "blue");
}

#[test]
fn an_earlier_sealed_state_takes_a_new_key_and_a_list_of_its_policies() {
    let earlier = Earlier::unpack("sealed");
    let warnings = || earlier.json("state verify")["warnings"].to_string();
    has(&warnings(), "protect rekey");
    earlier.ok(REKEY);
    assert_eq!(warnings(), "[]");
    for directory in ["people/ada/seen", "pravo.state/policies"] {
        std::fs::remove_dir_all(earlier.world.dir.join(directory)).unwrap();
    }
    has(
        &text(&earlier.run("apply secret.plan").stderr),
        "was removed",
    );
}

#[test]
fn plans_that_read_another_root_apply_only_while_its_outputs_hold() {
    let earlier = Earlier::unpack("a821c96-readers");
    earlier.ok("init -all");
    earlier.ok("apply -auto-approve -var id=two");
    for reader in ["folder", "package"] {
        let stale = earlier.run(&format!("-C {reader} apply next.plan"));
        has(&text(&stale.stderr), "the output id of");
        assert_eq!(stale.status.code(), Some(3));
    }

    // These plans hold all outputs, and only the one that they read counts.
    earlier.ok("apply -auto-approve -var unread=two");
    for reader in ["folder", "package"] {
        earlier.ok(&format!("-C {reader} apply next.plan"));
        assert_eq!(
            earlier.ok(&format!("-C {reader} output -raw id")).trim(),
            "one"
        );
    }
}

#[test]
fn an_earlier_mark_orders_jobs() {
    let job = |number: u32| format!("apply -auto-approve -var release=2 -sequence {number}");
    for name in ["6c8348e-folder", "c853448-published", "0777512-pointer"] {
        let earlier = Earlier::unpack(name);
        has(&earlier.ok(&job(6)), "superseded by job 7 of commit");
        has(&earlier.ok(&job(8)), "1 added, 0 changed, 1 destroyed");
        has(&earlier.ok(&job(7)), "superseded by job 8");
    }
}

#[test]
fn an_earlier_published_file_is_kept_current_with_its_types() {
    let earlier = Earlier::unpack("c853448-published");
    let file = || serde_json::from_str::<Value>(&earlier.world.read("terraform.tfstate")).unwrap();

    let before = file();
    earlier.ok("apply -auto-approve -var release=2");
    let after = file();

    assert_eq!(after["lineage"], before["lineage"]);
    assert_eq!(after["outputs"], before["outputs"]);
    assert_ne!(after["resources"], before["resources"]);
    assert!(after["serial"].as_u64() > before["serial"].as_u64());
}

#[test]
fn an_earlier_local_state_goes_on_publishing_and_one_in_a_bucket_does_not_begin() {
    let local = Earlier::unpack("3bb815e-local");
    let before = local.world.read("terraform.tfstate");
    local.ok("apply secret.plan");
    let secret = local.json("output")["hush"]["value"][0].to_string();
    assert!(!before.contains(&secret));
    has(&local.world.read("terraform.tfstate"), &secret);

    let bucket = Earlier::unpack("3bb815e-bucket");
    bucket.ok("apply secret.plan");
    let keys = bucket.server.keys("web.tfstate");
    assert!(keys.iter().all(|it| it.contains(".pravo/")), "{keys:?}");
}

#[test]
fn earlier_plans_record_the_refreshed_values_that_they_carry() {
    for is_stored in [false, true] {
        let earlier = Earlier::unpack("3bb815e-refreshed");
        earlier.assert_opens_whole();

        let plans = earlier.printed("plans");
        let id = plans["plans"][0]["id"].as_str().unwrap();
        let plan = if is_stored { id } else { "secret.plan" };
        has(&earlier.ok(&format!("apply {plan}")), "1 changed");

        has(&earlier.ok("state show test_thing.db"), "moved");
        earlier.ok("plan -detailed-exitcode -var release=2");
        earlier.ok("state verify");
    }
}

#[test]
fn an_earlier_plan_is_stale_only_if_a_later_refresh_changes_a_value_that_it_uses() {
    for (attribute, code) in [("mode", 3), ("id", 0)] {
        let earlier = Earlier::unpack("3bb815e-refreshed");
        let rules = json!([{"call": "read", "name": "cache", "set": {attribute: "later"}}]);
        let mut refresh = earlier.command("apply -auto-approve -target=test_thing.cache");
        let refreshed = refresh.env("TEST_RULES", rules.to_string()).output();
        assert!(refreshed.unwrap().status.success());

        let applied = earlier.run("apply secret.plan");
        let printed = text(&applied.stderr);
        assert_eq!(applied.status.code(), Some(code), "{attribute}: {printed}");
    }
}

#[test]
fn the_objects_of_an_earlier_test_are_cleaned_up() {
    let earlier = Earlier::unpack("6c8348e-test");

    // An archive ends each file with a newline, which this object did not have.
    earlier.world.write("made.txt", "made by a test");

    // The locks of another machine count until their heartbeat is old, whatever today's date is.
    for lock in earlier.world.holding(".pravo/tests", r#""nonce": "#) {
        let age = |it: &mut Value| it["renewed_at"] = "2020-01-01T00:00:00.000Z".into();
        earlier.world.alter(&lock, age);
    }
    earlier.ok("test -cleanup");
    assert!(!earlier.world.dir.join("made.txt").exists());
    assert_eq!(earlier.world.holding(".pravo/tests", "made"), [""; 0]);
}

#[test]
fn an_earlier_pointer_prevents_a_second_state() {
    let earlier = Earlier::unpack("0777512-pointer");
    earlier.world.write("pravo.hcl", "");
    std::fs::remove_dir_all(earlier.world.dir.join(".terraform")).unwrap();

    earlier.run("init");
    let refused = earlier.run("plan");
    assert!(!refused.status.success());
    has(&text(&refused.stderr), "/elsewhere");
}

#[test]
fn an_apply_releases_the_lock_of_terraform_that_an_earlier_job_has_left() {
    let earlier = Earlier::unpack("0777512-locked");
    let locks = || earlier.server.keys("web.tfstate.tflock").len();
    assert_eq!(locks(), 1);

    has(
        &earlier.ok("apply -auto-approve -var release=2 -sequence 9"),
        "No changes",
    );
    assert_eq!(locks(), 0);
}

#[test]
fn earlier_plans_that_move_and_import_apply() {
    for is_stored in [false, true] {
        let earlier = Earlier::unpack("3ca7d96-moves");
        earlier.assert_opens_whole();

        let plans = earlier.printed("plans");
        let id = plans["plans"][0]["id"].as_str().unwrap();
        let plan = if is_stored { id } else { "secret.plan" };
        has(
            &earlier.ok(&format!("apply {plan}")),
            "0 added, 0 changed, 0 destroyed",
        );

        earlier.ok("plan -detailed-exitcode");
        earlier.ok("state verify");
    }
}

#[test]
fn the_move_and_the_import_of_an_earlier_plan_are_undone_if_it_is_never_applied() {
    let earlier = Earlier::unpack("3ca7d96-moves");
    earlier
        .world
        .write("main.tf", earlier.world.read("main.before"));

    has(
        &earlier.ok("apply -auto-approve"),
        "0 added, 0 changed, 0 destroyed",
    );
    assert_eq!(
        earlier.ok("state list"),
        "random_id.db\nterraform_data.cache\nterraform_data.chart\nterraform_data.web\n"
    );
}

#[test]
fn an_earlier_digest_of_files_holds_until_they_change() {
    let earlier = Earlier::unpack("3ca7d96-moves");
    earlier.ok("apply secret.plan");
    has(&earlier.ok("plan -minimal-refresh"), "5 not read");

    earlier.world.write("chart/values.yaml", "replicas: 3\n");
    has(&earlier.ok("plan -minimal-refresh"), "1 refreshed");
}

/// Sorts the sets of the archives below. That release printed them in another order than OpenTofu.
fn sort_sets(value: &mut Value) {
    let is_element = |it: &Value| it.get("value").or(it.get("size")).is_some();
    match value {
        Value::Array(set) if set.iter().all(is_element) => set.sort_by_key(Value::to_string),
        Value::Array(list) => list.iter_mut().for_each(sort_sets),
        Value::Object(fields) => fields.values_mut().for_each(sort_sets),
        _ => {}
    }
}

#[test]
fn earlier_sets_of_objects_plan_no_change_and_their_plans_apply() {
    for (name, flag) in [("3ca7d96-sets-folder", "-var"), ("3ca7d96-sets-cue", "-t")] {
        let earlier = Earlier::unpack(name);
        earlier.assert_opens_whole_after(sort_sets);
        has(&earlier.ok("plan -detailed-exitcode"), "planned 0 of");
        earlier.ok("plan -detailed-exitcode -full");

        has(
            &earlier.ok("apply secret.plan"),
            "0 added, 1 changed, 0 destroyed",
        );
        assert_eq!(earlier.json("output"), earlier.printed("outputs"));
        earlier.ok(&format!("plan -detailed-exitcode -full {flag} release=2"));
    }
}

#[test]
fn the_plans_of_an_earlier_branch_apply_and_are_published() {
    for is_stored in [false, true] {
        let earlier = Earlier::unpack("314e7a2-branch");
        earlier.assert_opens_whole();

        let plans = earlier.printed("plans");
        let id = plans["plans"][0]["id"].as_str().unwrap();
        let plan = if is_stored { id } else { "secret.plan" };
        has(
            &earlier.ok(&format!("apply {plan}")),
            "1 added, 0 changed, 1 destroyed",
        );

        let file = earlier.server.store().objects["web.tfstate"].bytes.clone();
        has(&text(&file), r#""two""#);
        earlier.ok("plan -detailed-exitcode");
        earlier.ok("state verify");
    }
}

#[test]
#[ignore = "needs git; .ci/run runs it"]
fn an_earlier_branch_is_followed_with_git_from_its_own_apply() {
    let earlier = Earlier::unpack("314e7a2-branch");
    earlier.world.shell("sh -e history.sh 3");

    has(
        &earlier.ok("apply -auto-approve -base main"),
        "1 added, 0 changed, 1 destroyed",
    );
    earlier.ok("plan -detailed-exitcode -base main");
}

#[test]
fn objects_from_behind_an_empty_provider_block_are_neither_lost_nor_made_again() {
    let earlier = Earlier::unpack("314e7a2-empty-provider");

    // This part describes the text, in which the block is a configuration of its own now.
    earlier.assert_opens_whole_after(|printed| {
        if let Some(fields) = printed.as_object_mut() {
            fields.remove("configuration");
        }
    });
    let objects = || earlier.ok("state list");
    let before = objects();

    let refused = earlier.run("apply -auto-approve");
    assert_eq!(refused.status.code(), Some(6));
    for part in [
        "app/main.tf:6",
        "module.app.test_thing.db",
        "remove the block",
    ] {
        has(&text(&refused.stderr), part);
    }

    // The plan changes nothing in the module.
    has(&earlier.ok("apply secret.plan"), "0 added, 1 changed");

    let passed = "source = \"./app\"\nproviders = { test = test }\n";
    let root = earlier.world.read("main.tf");
    let root = root.replace(r#" source = "./app" "#, &format!("\n{passed}"));
    earlier.world.write("main.tf", root);
    earlier.ok("plan -detailed-exitcode -var release=2");
    assert_eq!(objects(), before);
}

#[test]
fn an_earlier_plan_with_many_edges_applies() {
    let earlier = Earlier::unpack("2daa72a-edges");
    earlier.assert_opens_whole();

    has(
        &earlier.ok("apply secret.plan"),
        "22 added, 0 changed, 2 destroyed",
    );
    earlier.ok("plan -detailed-exitcode -var servers=12");
}

#[test]
fn an_earlier_certificate_and_input_file_plan_no_change() {
    let earlier = Earlier::unpack("2daa72a-certificate");
    earlier.assert_opens_whole();
    earlier.ok("plan -detailed-exitcode");
    earlier.ok("plan -detailed-exitcode -full -refresh=all");

    has(
        &earlier.ok("apply secret.plan"),
        "1 added, 0 changed, 1 destroyed",
    );
}

#[test]
#[ignore = "needs git; .ci/run runs it"]
fn the_notes_of_earlier_branches_are_followed_with_git() {
    let earlier = Earlier::unpack("2daa72a-branches");
    earlier.world.shell("sh -e history.sh");
    earlier.assert_opens_whole();

    // The squashed branch is a part of main, and the work of the open one stays.
    has(
        &earlier.ok("apply secret.plan"),
        "1 added, 0 changed, 1 destroyed",
    );
    earlier.ok("apply -auto-approve -skip-unmerged");
    has(&earlier.ok("state list"), "terraform_data.db");

    earlier.world.shell("git checkout -q database");
    earlier.ok("plan -detailed-exitcode -base main");
}

#[test]
#[ignore = "needs git; .ci/run runs it"]
fn two_open_branches_of_an_earlier_state_are_followed_with_git() {
    for name in ["5e599a5-clear-branches", "5e599a5-sealed-branches"] {
        let earlier = Earlier::unpack(name);
        earlier
            .world
            .shell("sh -e history.sh; git checkout -q mail");
        earlier.assert_opens_whole();
        has(&earlier.ok("apply -stored"), "0 added, 1 changed");

        earlier.world.shell("git checkout -q database");
        has(&earlier.ok("apply applied.plan"), "Nothing is left to do");

        // Main leaves the work of all three alone, until they are closed.
        earlier.world.shell("git checkout -q main");
        let objects = earlier.ok("state list");
        earlier.ok("apply -auto-approve -skip-unmerged");
        assert_eq!(earlier.ok("state list"), objects);

        let closed = "-closed database -closed cleanup -closed mail";
        has(
            &earlier.ok(&format!("apply -auto-approve -skip-unmerged {closed}")),
            "1 added, 3 changed, 1 destroyed",
        );
        earlier.ok("plan -detailed-exitcode");
        earlier.ok("state verify");
    }
}

#[test]
fn an_earlier_local_state_needs_its_last_file() {
    for script in [
        "rm terraform.tfstate",
        "cp terraform.tfstate.backup terraform.tfstate",
    ] {
        let earlier = Earlier::unpack("2daa72a-branches");
        earlier.ok("plan");

        earlier.world.shell(script);
        has(&text(&earlier.run("plan").stderr), "-prefer=pravo");
    }
}

#[test]
fn an_earlier_sealed_folder_gets_its_notice_with_the_next_apply() {
    for script in ["", "rm terraform.tfstate"] {
        let earlier = Earlier::unpack("2daa72a-sealed-folder");
        earlier.world.shell(script);
        earlier.assert_opens_whole();

        has(
            &earlier.ok("apply secret.plan"),
            "1 added, 0 changed, 1 destroyed",
        );
        let file = earlier.world.read("terraform.tfstate");
        assert!(file.contains("sealed_by_pravo") && !file.contains("before the seal"));
        earlier.ok("plan -detailed-exitcode -var release=2");
    }
}

#[test]
#[ignore = "needs git; .ci/run runs it"]
fn earlier_pins_of_modules_are_followed_with_git() {
    let earlier = Earlier::unpack("2daa72a-modules");
    earlier.world.shell("sh -e history.sh 2");
    let release_of = |root: &str, call: &str| {
        earlier.ok(&format!("-C {root} init"));
        let path = format!("{root}/.terraform/modules/{call}/main.tf");
        earlier.world.read(&path)
    };

    has(&release_of("package", "net"), "one");
    has(&release_of("folder", "tagged"), "one");
    has(&release_of("folder", "following"), "two");
    for root in ["package", "folder"] {
        let lock = earlier.world.read(&format!("{root}/pravo.modules.lock"));
        assert!(
            !lock.contains("sources") && !lock.contains("following"),
            "{lock}"
        );
    }

    let moved = Earlier::unpack("2daa72a-modules");
    moved
        .world
        .shell("sh -e history.sh 2; git -C net tag -f v1");
    has(
        &text(&moved.run("-C folder init").stderr),
        "its files differ",
    );
}
