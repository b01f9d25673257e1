//! A plain Terraform folder that a team shares.

use crate::support::commands::{APPLY, assert_unlocked, together};
use crate::support::estate::Judged;
use crate::support::folder::{KEY, folder, with_tfstate_in};
use crate::support::sealing::seal;
use crate::support::stored_plans::{CAREFUL, store};
use crate::support::viewer::Viewer;
use crate::support::world::has;
use pravo_test_bucket::{Fault, Server};
use serde_json::json;

#[test]
fn a_stored_plan_keeps_its_variables_and_waits_for_an_approval() {
    let estate = folder();
    let policy = format!("import \"pravo.dev/pravo\"\n{}", CAREFUL.replace(';', "\n"));
    estate.world.write("_pravo.cue", policy);
    estate.apply();
    let estate = seal(estate);
    estate.forget();

    let id = store(estate.by("dan"), "-var size=1");
    has(&estate.ends(5, &format!("apply {id}")), "and has 0");
    estate.by("eve").ends(0, &format!("plan approve {id}"));
    estate.by("dan").ends(0, &format!("apply {id}"));
    assert_eq!(estate.deeds(), ["delete part1"]);
}

#[test]
fn a_state_that_is_sealed_first_takes_over_the_file() {
    let server = Server::start(&[]);
    let estate = seal(with_tfstate_in(&server).0);

    estate.ends(0, "apply -auto-approve -var size=17");
    assert_eq!(estate.deeds(), ["create part16"]);
    estate.ends(0, "plan -var size=17 -detailed-exitcode");
}

#[test]
fn a_removed_record_is_restored_in_a_bucket_and_its_backup_is_sealed_like_the_state() {
    for is_sealed in [false, true] {
        let server = Server::start(&[]);
        let (estate, _) = with_tfstate_in(&server);
        let estate = if is_sealed { seal(estate) } else { estate };
        estate.apply();

        let printed = estate.ends(0, "state rm test_thing.base");
        let in_the_clear = estate.world.holding(".pravo/backups", "hush-7731");
        assert_eq!(in_the_clear.is_empty(), is_sealed);
        estate.ends(2, "plan -detailed-exitcode");

        let (_, command) = printed.split_once("undo this edit, run \"pravo ").unwrap();
        estate.ends(0, command.split_once('"').unwrap().0);
        estate.ends(0, "plan -detailed-exitcode");
    }
}

#[test]
fn a_comparison_only_reads_the_bucket() {
    let server = Server::start(&[]);
    let (estate, _) = with_tfstate_in(&server);
    let plan = estate.ok(&["plan", "-var=size=3", "-format=terraform-json"]);
    estate.world.write("theirs.json", plan);

    // The second round has a state of pravo's own.
    for _ in 0..2 {
        let sent = crate::support::bucket::requests(
            &estate,
            &server,
            "plan -var size=3 -compare theirs.json",
        );
        let is_read = |request: &String| {
            ["GET", "HEAD", "LIST"]
                .iter()
                .any(|it| request.starts_with(it))
        };
        assert!(!sent.is_empty() && sent.iter().all(is_read), "{sent:?}");
        estate.apply();
    }
}

#[test]
fn no_log_level_shows_a_secret_of_a_folder() {
    let server = Server::start(&[]);
    let (estate, _) = with_tfstate_in(&server);
    estate.world.write("pravo.hcl", "publish_tfstate = true");

    for line in [
        "plan",
        "apply -auto-approve -var token=hush-2",
        "state rm test_thing.base",
    ] {
        let mut command = estate.command(&Vec::from_iter(line.split(' ')));
        let logged = command.env("TF_LOG", "TRACE").judged(&estate).stderr;
        let logged = crate::support::world::text(&logged);
        has(&logged, "DEBUG");
        assert!(!logged.contains("hush-"), "{logged}");
    }
}

#[test]
fn sixteen_applies_at_once_take_over_one_state_file() {
    let server = Server::start(&[]);
    let (estate, _) = with_tfstate_in(&server);
    estate.ends(0, "plan -detailed-exitcode");
    assert_eq!(server.keys(""), [KEY]);

    // The first applies also complete the record that they share, so they have to wait for it.
    for (note, wait) in [("second", "300s"), ("third", "0s")] {
        let apply = format!("{APPLY} -lock-timeout={wait} -var note={note}");
        let lines = (0..16).map(|n| format!("{apply} -target=test_thing.part[{n}]"));
        for (code, printed) in together(&estate, &Vec::from_iter(lines)) {
            assert_eq!(code, 0, "{printed}");
        }
        assert_eq!(estate.deeds().len(), 16);
        estate.ends(0, &format!("plan -var note={note} -detailed-exitcode"));
    }

    assert_unlocked(&estate);
    let published = crate::support::world::text(&server.store().objects[KEY].bytes);
    assert_eq!(published.matches(r#""note":"third""#).count(), 16);
}

#[test]
fn a_take_over_that_fails_creates_nothing_and_is_done_again() {
    let server = Server::start(&[]);
    let (estate, _) = with_tfstate_in(&server);

    for end in [KEY, "base.json", "outputs.json"] {
        server.fail(move |it| {
            it.key
                .ends_with(end)
                .then_some(Fault::Refuse(403, "AccessDenied"))
        });
        estate.ends(1, APPLY);
    }

    server.fail(|_| None);
    has(&estate.ends(0, APPLY), "has migrated");
    assert_eq!(estate.deeds(), [""; 0]);
}

#[test]
fn a_bucket_has_the_workspaces_and_the_lock_of_terraform() {
    let server = Server::start(&[]);
    let (estate, tfstate) = with_tfstate_in(&server);
    server.store().plant(&format!("env:/blue/{KEY}"), tfstate);
    server.store().plant(&format!("{KEY}.tflock"), Vec::new());

    has(&estate.ends(4, APPLY), "Terraform is working");
    estate.ends(0, "plan -workspace=blue -detailed-exitcode");
    estate.ends(0, "workspace new green");
    has(&estate.plan(), "17 to add");
    assert_eq!(
        estate.ends(0, "workspace list"),
        "  default\n  blue\n* green\n"
    );
}

#[test]
fn the_viewer_shows_a_folder_without_its_secrets() {
    let server = Server::start(&[]);
    let (estate, _) = with_tfstate_in(&server);
    let everything =
        || Viewer::start(&mut estate.command(&["view"])).everything(&["test_thing.base"]);

    let before = everything();
    has(&before, "test_thing.part[15]");
    assert_eq!(server.keys(""), [KEY]);

    store(&estate, "-var token=hush-7732");
    let after = everything();
    has(&after, "will be updated in place");
    assert!(!(before + &after).contains("hush-"));
}

#[test]
fn a_data_source_is_recorded_only_if_its_answer_makes_a_difference() {
    const WHO: &str = r#"
data "test_lookup" "who" { name = "who" }
resource "test_thing" "reader" {
  count = length(data.test_lookup.who.answer)
  name  = "reader${count.index}"
  note  = substr(data.test_lookup.who.answer, 0, 1)
}
"#;
    let mut estate = folder();
    estate.world.write("who.tf", WHO);
    estate.apply();

    for (answer, recorded) in [("a1", "a1"), ("a2", "a1"), ("b2", "b2"), ("b", "b")] {
        estate.rules = json!([{"call": "data", "set": {"answer": answer}}]);
        estate.ends(0, "apply -auto-approve -replace test_thing.reader[0]");
        has(
            &estate.ends(0, "state show data.test_lookup.who"),
            &format!("{recorded:?}"),
        );
        estate.ends(0, "plan -refresh=false -detailed-exitcode");
    }
}

#[test]
fn a_state_is_taken_along_from_a_bucket_to_another_key() {
    let server = Server::start(&[]);
    let (estate, _) = with_tfstate_in(&server);
    estate.ends(0, "apply -auto-approve -var size=17");

    let refusal = estate.ends(6, "init -backend-config=key=moved");
    has(&refusal, &format!("{KEY}.pravo has records"));
    estate.ends(0, "init -migrate-state -backend-config=key=moved");
    estate.ends(0, "plan -var size=17 -detailed-exitcode");
    estate.ends(0, "state verify");
}

#[test]
fn a_misspelt_bucket_is_nothing_to_migrate_from() {
    let server = Server::start(&[]);
    let (estate, _) = with_tfstate_in(&server);
    let init = format!("init -backend-config=key={KEY}");

    let misspelt = format!("{init} -reconfigure -backend-config=bucket=misspelt");
    has(&estate.ends(0, &misspelt), "does not exist");

    estate.ends(0, &init);
    estate.ends(0, "plan -detailed-exitcode");
}

#[test]
fn a_lock_on_the_folder_holds_up_no_command() {
    let estate = folder();
    let directory = std::fs::File::open(&estate.world.dir).unwrap();
    directory.lock().unwrap();

    estate.apply();
    estate.ends(0, "plan -detailed-exitcode");
}
