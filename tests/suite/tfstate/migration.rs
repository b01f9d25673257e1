//! What a folder leaves in Terraform's places when its state moves, or a workspace goes.

use super::dynamodb;
use super::shared_folder::{Kind, Shared, apply};
use crate::support::bucket::MINIO;
use crate::support::world::{has, text};
use pravo_test_bucket::{Fault, Server};
use serde_json::Value;

fn on_disk() -> Shared {
    let shared = Shared::new(Kind::Disk, &["pravo"]);
    shared.world.shell("rm _pravo.cue");
    shared.ends(0, "pravo", &apply(1));
    shared
}

fn move_to_bucket(shared: &Shared, server: &Server, code: i32) -> String {
    let backend = dynamodb::backend(server, None);
    shared.world.write("backend.tf.json", backend);
    shared.ends(code, "pravo", "init -migrate-state")
}

/// Changes the local file as Terraform would, or as somebody who has an older one.
fn change_id(shared: &Shared, step: i64) {
    shared.world.alter("terraform.tfstate", |it| {
        it["serial"] = (it["serial"].as_i64().unwrap() + step).into();
        it["resources"][0]["instances"][0]["attributes"]["id"] = "theirs".into();
    });
}

fn file_in(server: &Server) -> String {
    text(&server.store().objects[crate::support::folder::KEY].bytes)
}

#[test]
fn a_migration_takes_terraforms_last_change_along_and_empties_the_old_file() {
    let shared = on_disk();
    change_id(&shared, 1);
    let old = shared.world.read("terraform.tfstate");

    move_to_bucket(&shared, shared.site.server(), 0);
    has(&file_in(shared.site.server()), "theirs");
    assert_eq!(shared.world.read("terraform.tfstate"), "");
    assert_eq!(shared.world.read("terraform.tfstate.backup"), old);
}

#[test]
fn a_migration_fails_until_the_new_place_has_the_file() {
    let shared = on_disk();
    let server = shared.site.server();
    server.fail(|request| {
        let is_refused = request.method == "PUT" && request.key == crate::support::folder::KEY;
        is_refused.then_some(Fault::Refuse(400, "ExpiredToken"))
    });
    has(
        &move_to_bucket(&shared, server, 1),
        "the new place has no current state file",
    );

    server.fail(|_| None);
    move_to_bucket(&shared, server, 0);
    has(&file_in(server), "terraform_data");
}

#[test]
fn a_migration_stops_at_a_conflict_in_the_old_place() {
    let shared = on_disk();
    change_id(&shared, -1);

    let printed = move_to_bucket(&shared, shared.site.server(), 1);
    has(
        &printed,
        "terraform_data.part[0] has other values in the two",
    );
    assert_eq!(shared.site.server().keys(""), [""; 0]);
}

#[test]
fn a_file_with_exactly_the_records_is_imported_whatever_its_lineage() {
    let shared = on_disk();
    shared.world.alter("terraform.tfstate", |it| {
        it["lineage"] = "another".into();
        it["serial"] = 1.into();
    });

    shared.ends(0, "pravo", "plan -detailed-exitcode -var size=1");
    shared.ends(0, "pravo", &apply(2));
    let file: Value = serde_json::from_slice(&shared.file()).unwrap();
    assert_eq!(file["lineage"], "another");
}

#[test]
fn the_backup_has_the_file_from_before_the_last_command() {
    let shared = on_disk();
    shared.ends(0, "pravo", &apply(2));
    let before = shared.world.read("terraform.tfstate");

    shared.ends(0, "pravo", &apply(3));
    assert_eq!(shared.world.read("terraform.tfstate.backup"), before);
}

#[test]
fn a_workspace_leaves_its_shelter_once_it_publishes() {
    let shared = Shared::new(Kind::Disk, &["pravo"]);
    let shelter = shared.world.dir.join("terraform.tfstate.d/.pravo");
    shared
        .world
        .write("_pravo.cue", "$settings: publish_tfstate: false");
    shared.ends(0, "pravo", "workspace new staging");
    shared.ends(0, "pravo", &apply(1));
    assert!(shelter.exists());

    shared
        .world
        .write("_pravo.cue", "$settings: publish_tfstate: true");
    has(&shared.ends(0, "pravo", &apply(2)), "1 added");
    assert!(!shelter.exists());
    shared.ends(0, "pravo", "plan -detailed-exitcode -var size=2");
}

#[test]
fn a_deleted_workspace_leaves_no_mark_in_a_store_that_ignores_conditions_on_deletes() {
    let (shared, server) = (on_disk(), Server::start(&MINIO));
    move_to_bucket(&shared, &server, 0);
    shared.ends(0, "pravo", "workspace new preview");
    shared.ends(0, "pravo", &apply(0));
    shared.ends(0, "pravo", "workspace select default");

    let files = || {
        server
            .keys("env:")
            .iter()
            .filter(|it| !it.contains(".pravo/"))
            .count()
    };
    assert_eq!(files(), 1);
    shared.ends(0, "pravo", "workspace delete preview");
    assert_eq!(files(), 0);
}

#[test]
fn a_copy_without_its_file_takes_no_records_to_a_bucket() {
    let shared = on_disk();
    shared.world.shell("rm terraform.tfstate");

    has(
        &move_to_bucket(&shared, shared.site.server(), 1),
        "init -reconfigure",
    );
    shared.ends(0, "pravo", "init -reconfigure");
    has(
        &shared.ends(0, "pravo", &apply(1)),
        "1 added, 0 changed, 0 destroyed",
    );
}

#[test]
fn a_state_can_move_back_to_where_it_has_been() {
    let shared = on_disk();
    let server = shared.site.server();
    for size in [2, 4] {
        move_to_bucket(&shared, server, 0);
        has(&shared.ends(0, "pravo", &apply(size)), "1 added");

        shared.world.shell("rm backend.tf.json");
        shared.ends(0, "pravo", "init -migrate-state");
        assert_eq!(shared.ids_in_file().len(), size);
        has(&shared.ends(0, "pravo", &apply(size + 1)), "1 added");
    }
}

#[test]
fn a_push_restores_a_deleted_file() {
    let shared = on_disk();
    shared.world.shell("mv terraform.tfstate saved");
    shared.ends(0, "pravo", "state push saved");
    assert_eq!(shared.ids_in_file().len(), 1);
}

#[test]
fn an_apply_without_changes_notes_the_path_in_a_new_repository() {
    let shared = on_disk();
    shared.world.shell("mkdir .git");
    shared.ends(0, "pravo", &apply(1));

    shared
        .world
        .shell("mkdir copy; cp -R main.tf pravo.state copy");
    has(
        &shared.ends(1, "pravo", "-chdir=copy plan -var size=0"),
        "is missing or empty",
    );
}
