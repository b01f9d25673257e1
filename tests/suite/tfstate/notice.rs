//! A seal replaces Terraform's file by a notice.

use super::shared_folder::{Kind, Shared, apply};
use crate::support::sealing::{READERS, SEAL};
use crate::support::world::{has, text};

/// Returns a folder that publishes unasked, or has done so until its setting was taken out.
fn folder(kind: Kind, programs: &[&str]) -> Shared {
    let shared = Shared::new(kind, programs);
    shared.ends(0, "pravo", &apply(1));

    let settings = shared.world.read("_pravo.cue");
    let setting = crate::support::folder::SETTING;
    shared
        .world
        .write("_pravo.cue", settings.replace(setting, ""));
    shared
}

fn seal(shared: &Shared) {
    shared.ends(0, "pravo", "id new -name ada");
    let identity = shared.ends(0, "pravo", "id show -json");
    let identity: serde_json::Value = serde_json::from_str(&identity).unwrap();
    let line = identity["line"].as_str().unwrap();
    shared.world.write(READERS, format!("{line} role:admin\n"));
    shared.ends(0, "pravo", SEAL);
}

#[track_caller]
fn assert_has_notice(shared: &Shared) {
    let file = text(&shared.file());
    has(&file, "sealed_by_pravo");
    assert!(!file.contains("resources") && !shared.is_locked(), "{file}");
}

#[test]
fn the_notice_stays_until_the_seal_is_taken_off() {
    let buckets = [Kind::LockFile, Kind::Table, Kind::Azure, Kind::Google];
    for kind in buckets
        .into_iter()
        .chain([Kind::Disk, Kind::Server("http")])
    {
        let shared = folder(kind, &["pravo"]);
        shared.ends(0, "pravo", &apply(2));
        seal(&shared);
        assert_has_notice(&shared);
        assert!(!shared.world.dir.join("terraform.tfstate.backup").exists());

        let notice = shared.file();
        shared.ends(0, "pravo", &apply(3));
        assert_eq!(shared.file(), notice, "{kind:?}");

        shared.ends(0, "pravo", "protect off -yes");
        shared.world.shell(&format!("rm {READERS}"));
        shared.ends(0, "pravo", &apply(3));
        assert_eq!(shared.ids_in_file().len(), 3, "{kind:?}");
    }
}

#[test]
fn a_state_that_is_sealed_from_its_start_gets_the_notice_before_its_first_change() {
    let shared = Shared::new(Kind::Disk, &["pravo"]);
    shared.world.shell("rm _pravo.cue");
    seal(&shared);

    let job = shared.start_held("pravo", 1);
    assert_has_notice(&shared);
    shared.finish(0, job, 1);
}

#[test]
fn a_notice_without_its_state_is_no_empty_state() {
    let shared = folder(Kind::Disk, &["pravo"]);
    seal(&shared);

    shared.world.shell("mv pravo.state aside");
    let refused = shared
        .command("pravo", &apply(1))
        .env("PRAVO_CONFIG_DIR", "other")
        .output();
    has(&text(&refused.unwrap().stderr), "only the notice");

    shared.world.shell("mv aside pravo.state");
    has(&shared.ends(0, "pravo", &apply(1)), "No changes");
}

fn refuses_the_notice(tool: &str) {
    for kind in [Kind::Disk, Kind::LockFile, Kind::Table] {
        let shared = folder(kind, &[tool, "pravo"]);
        seal(&shared);

        has(
            &shared.ends(1, tool, &apply(2)),
            "Unsupported state file format",
        );
        assert!(!shared.world.dir.join("began1").exists(), "{kind:?}");
    }
}

#[test]
#[ignore = "needs tofu"]
fn the_notice_is_refused_in_turns_with_opentofu() {
    refuses_the_notice("tofu");
}

#[test]
#[ignore = "needs terraform"]
fn the_notice_is_refused_in_turns_with_terraform() {
    refuses_the_notice("terraform");
}
