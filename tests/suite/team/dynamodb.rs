//! A backend with `dynamodb_table`, where Terraform keeps its lock and the MD5 of its state file.

use super::APPLY;
use super::publish::SETTING;
use super::terraform::{KEY, with_tfstate_in};
use crate::estate::Estate;
use crate::plans::wait_until;
use crate::world::{World, has, text};
use pravo_test_bucket::{BUCKET, Fault, Server};
use serde_json::{Value, json};
use std::process::Stdio;

fn backend(server: &Server) -> String {
    let url = server.endpoint();
    let settings = json!({
        "bucket": BUCKET,
        "key": KEY,
        "region": "us-east-1",
        "dynamodb_table": "locks",
        "endpoints": {"s3": url, "dynamodb": url, "iam": url, "sts": url},
        "use_path_style": true,
        "skip_credentials_validation": true,
        "skip_requesting_account_id": true,
        "skip_s3_checksum": true,
    });
    json!({"terraform": {"backend": {"s3": settings}}}).to_string()
}

fn with_table(server: &Server) -> Estate {
    let (estate, _) = with_tfstate_in(server);
    estate.world.write("backend.tf.json", backend(server));
    estate.world.write("_pravo.cue", SETTING);
    estate.ends(0, "init -reconfigure");
    estate
}

/// Returns true if the table has the MD5 of the file, which is also the file's tag.
fn has_digest(server: &Server) -> bool {
    let store = server.store();
    let item = store.items.get(&format!("{BUCKET}/{KEY}-md5"));
    item.is_some_and(|it| it["Digest"]["S"] == store.objects[KEY].tag)
}

#[test]
fn a_lock_in_the_table_stops_an_apply() {
    let server = Server::start(&[]);
    let estate = with_table(&server);

    let id = format!("{BUCKET}/{KEY}");
    server
        .store()
        .items
        .insert(id.clone(), json!({"LockID": {"S": id}}));
    has(
        &estate.ends(4, APPLY),
        "delete the item pravo-test/shop/state of the table locks",
    );
    assert_eq!(server.keys(""), [KEY]);
}

#[test]
fn the_digest_follows_the_file_also_after_a_denied_write() {
    let server = Server::start(&[]);
    let estate = with_table(&server);
    estate.ends(0, "apply -auto-approve -var size=1");
    assert!(has_digest(&server));

    server.fail(|request| {
        let action = request.header("x-amz-target");
        action.map(|_| Fault::Refuse(403, "AccessDenied"))
    });
    let printed = estate.ends(1, "apply -auto-approve -var size=2");
    has(&printed, "can't tell if Terraform is working");
    has(&printed, "pravo needs dynamodb:PutItem");
    assert!(!has_digest(&server));

    server.fail(|_| None);
    has(
        &estate.ends(0, "apply -auto-approve -var size=2"),
        "No changes",
    );
    assert!(has_digest(&server));
}

/// A resource whose create waits while the file `hold` exists.
const SLOW: &str = r#"
variable "name" {}
resource "terraform_data" "net" {
  triggers_replace = var.name
  provisioner "local-exec" { command = "touch began; while [ -e hold ]; do sleep 0.1; done" }
}
output "names" { value = toset([terraform_data.net.triggers_replace]) }
"#;

/// Lets pravo and another tool take turns. pravo has to wait while the other applies.
fn take_turns_with(tool: &str) {
    let server = Server::start(&[]);
    let world = World::new("table");
    world.write("backend.tf.json", backend(&server));
    world.write("main.tf", SLOW);
    world.write("_pravo.cue", SETTING);

    let command = |program: &str, line: &str| {
        let mut command = world.command(program);
        command
            .args(line.split(' '))
            .envs([("CHECKPOINT_DISABLE", "1"), ("PRAVO_ALLOW_LOCAL_EXEC", "1")]);
        command
    };
    let ends = |code: i32, program: &str, line: &str| {
        let output = command(program, line).output().unwrap();
        let printed = text(&output.stdout) + &text(&output.stderr);
        assert_eq!(
            output.status.code(),
            Some(code),
            "{program} {line}: {printed}"
        );
        text(&output.stdout)
    };

    ends(0, tool, "init");
    ends(0, "pravo", "init");
    for (turn, program) in [tool, "pravo", tool, "pravo"].into_iter().enumerate() {
        ends(0, program, &format!("{APPLY} -var name=turn{turn}"));
        for program in [tool, "pravo"] {
            ends(
                0,
                program,
                &format!("plan -detailed-exitcode -var name=turn{turn}"),
            );
        }

        let names = ends(0, tool, "output -json names");
        assert_eq!(
            names.parse::<Value>().unwrap(),
            json!([format!("turn{turn}")])
        );
    }

    std::fs::remove_file(world.dir.join("began")).unwrap();
    world.write("hold", "");
    let mut slow = command(tool, &format!("{APPLY} -var name=slow"));
    let mut slow = slow.stdout(Stdio::null()).spawn().unwrap();
    wait_until(|| world.dir.join("began").exists());

    let refused = command("pravo", &format!("{APPLY} -var name=quick")).output();
    std::fs::remove_file(world.dir.join("hold")).unwrap();
    assert!(slow.wait().unwrap().success());
    assert_eq!(refused.unwrap().status.code(), Some(4));
    ends(0, "pravo", "plan -detailed-exitcode -var name=slow");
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
