//! Objects that go from one root to another, and roots that are made a second time.

use super::{APPLY, empty, folder};
use crate::support::folder::KEY;
use crate::support::world::has;
use pravo_test_bucket::{BUCKET, Server};
use serde_json::json;

fn thing(name: &str) -> String {
    format!("resource \"test_thing\" \"{name}\" {{\nname = \"{name}\"\nmode = \"plain\"\n}}\n")
}

#[test]
fn other_settings_of_a_provider_do_not_prove_another_account() {
    let estate = empty();
    let write = |in_new: &str, in_old: &str| {
        folder(&estate, "new", &(thing("a") + in_new));
        folder(&estate, "old", &(thing("b") + in_old));

        let text = estate.world.read("new/main.tf").replace("here", "there");
        estate.world.write("new/main.tf", text);
    };
    write("", &thing("shared"));
    estate.ends(0, "init -all");
    estate.ends(0, APPLY);

    write(&thing("shared"), "");
    has(
        &estate.ends(1, APPLY),
        "new creates test_thing.shared with the same name",
    );
}

#[test]
fn a_destroyed_estate_is_made_again_after_its_empty_files_were_deleted() {
    let server = Server::start(&[]);
    let place = |key: &str| {
        let endpoints = json!({"s3": server.endpoint()});
        json!({
            "bucket": BUCKET, "key": key, "region": "us-east-1",
            "use_path_style": true, "endpoints": endpoints,
        })
    };

    let estate = empty();
    let reader = format!(
        "data \"terraform_remote_state\" \"net\" {{\nbackend = \"s3\"\nconfig = {}\n}}\n\
         output \"id\" {{ value = data.terraform_remote_state.net.outputs.id }}\n",
        place(KEY)
    );
    let writer = thing("net") + "output \"id\" { value = test_thing.net.id }\n";
    for (dir, key, text) in [("net", KEY, writer), ("app", "app", reader)] {
        folder(&estate, dir, &text);
        let backend = json!({"terraform": {"backend": {"s3": place(key)}}});
        let path = format!("{dir}/backend.tf.json");
        estate.world.write(&path, backend.to_string());
    }

    for command in ["init -all", APPLY, "destroy -all -auto-approve"] {
        estate.ends(0, command);
    }
    server.store().objects.remove(KEY).unwrap();
    has(&estate.ends(0, APPLY), "In all: 1 added");
}
