//! State files that OpenTofu has encrypted. The real `tofu` writes them, and KMS is a mock.

use crate::support::world::{World, has, text};
use pravo_test_bucket::Server;
use serde_json::json;

const PASSPHRASE: &str = "hush-passphrase-of-the-state";

const RESOURCES: &str = r#"
variable "passphrase" { sensitive = true }
resource "terraform_data" "db" { input = "hush-value-5512" }
output "id" { value = terraform_data.db.id }
"#;

/// A folder, and what its commands get besides the passphrase.
struct Folder {
    world: World,
    variables: Vec<(&'static str, String)>,
}

impl Folder {
    fn new() -> Self {
        let world = World::new("encrypted");
        world.write("net/main.tf", RESOURCES);
        Self {
            world,
            variables: vec![("TF_VAR_passphrase", PASSPHRASE.to_owned())],
        }
    }

    fn encrypt(&self, directory: &str, blocks: &[&str]) {
        let text = format!("terraform {{\nencryption {{\n{}\n}}\n}}", blocks.join("\n"));
        self.world
            .write(&format!("{directory}/encryption.tf"), text);
    }

    /// Runs a program in `net`, unless the line names a directory. Returns all that it prints.
    #[track_caller]
    fn ends(&self, code: i32, line: &str) -> String {
        let mut words = Vec::from_iter(line.split(' '));
        if !line.contains("-chdir") {
            words.insert(1, "-chdir=net");
        }
        let mut command = self.world.command(words[0]);
        let output = command
            .args(&words[1..])
            .envs(self.variables.clone())
            .output()
            .unwrap();

        let printed = text(&output.stdout) + &text(&output.stderr);
        assert_eq!(output.status.code(), Some(code), "{line}: {printed}");
        assert!(!printed.contains(PASSPHRASE), "{printed}");
        printed
    }
}

/// Returns a key provider and a method of one name.
fn passphrase(name: &str, value: &str) -> String {
    format!(
        "key_provider \"pbkdf2\" \"{name}\" {{\npassphrase = {value}\niterations = \
         200000\n}}\nmethod \"aes_gcm\" \"{name}\" {{\nkeys = key_provider.pbkdf2.{name}\naad = \
         [1, 2]\n}}"
    )
}

fn state(method: &str, fallback: Option<&str>) -> String {
    let fallback = fallback.map(|it| format!("fallback {{ method = method.{it} }}"));
    format!(
        "state {{\nmethod = method.{method}\n{}\n}}",
        fallback.unwrap_or_default()
    )
}

#[test]
#[ignore = "needs tofu"]
fn a_file_that_is_encrypted_with_opentofu_is_planned_read_and_taken_over() {
    let mut folder = Folder::new();
    let key = passphrase("main", "var.passphrase");
    folder.encrypt("net", &[&key, &state("aes_gcm.main", None)]);
    folder.ends(0, "tofu apply -auto-approve");
    let file = folder.world.read("net/terraform.tfstate");

    folder.variables.push(("PRAVO_LOG", "debug".to_owned()));
    folder.ends(0, "pravo init");
    folder.ends(0, "pravo plan -detailed-exitcode");
    has(
        &folder.ends(1, "pravo plan -var passphrase=another-passphrase"),
        "no key opens it",
    );
    has(
        &folder.ends(1, "pravo apply -auto-approve"),
        "is not sealed",
    );

    folder.world.write(
        "app/main.tf",
        r#"variable "passphrase" { sensitive = true }
data "terraform_remote_state" "net" {
  backend = "local"
  config  = { path = "../net/terraform.tfstate" }
}
output "id" { value = length(data.terraform_remote_state.net.outputs.id) }"#,
    );
    folder.ends(0, "pravo -chdir=app init");
    has(
        &folder.ends(6, "pravo -chdir=app plan"),
        "has a method for it",
    );
    folder.encrypt(
        "app",
        &[
            &key,
            "remote_state_data_sources {\ndefault { method = method.aes_gcm.main }\n}",
        ],
    );
    has(&folder.ends(0, "pravo -chdir=app plan"), "id = 36");

    let identity = folder.world.ok(&["id", "new", "--name", "ada"]);
    folder.world.write(
        "net/.pravo/access/readers.txt",
        identity.lines().last().unwrap(),
    );
    folder.ends(0, "pravo protect init --encrypt --yes --allow-local");
    folder.ends(0, "pravo plan -replace=terraform_data.db -out=saved.plan");
    assert_eq!(folder.world.read("net/terraform.tfstate"), file);
    has(
        &folder.ends(0, "pravo apply saved.plan"),
        "1 added, 0 changed, 1 destroyed",
    );

    // The file is out of date now, so OpenTofu must not go on from it.
    has(
        &folder.world.read("net/terraform.tfstate"),
        "sealed_by_pravo",
    );
    assert_eq!(folder.world.read("net/terraform.tfstate.backup"), file);
    folder.ends(1, "tofu plan");

    assert_eq!(folder.world.holding(".", PASSPHRASE), [""; 0]);
    assert_eq!(
        folder.world.holding(".", "hush-value-5512").len(),
        1,
        "only main.tf has it"
    );
}

#[test]
#[ignore = "needs tofu"]
fn fallbacks_and_the_variable_count_as_with_opentofu() {
    let mut folder = Folder::new();
    let old = passphrase("old", "\"the-passphrase-of-last-year\"");
    let new = passphrase("new", "var.passphrase");
    let clear = "method \"unencrypted\" \"none\" {}";
    let both_end = |folder: &Folder, code| {
        folder.ends(code, "tofu plan -detailed-exitcode");
        folder.ends(code, "pravo plan -detailed-exitcode");
    };
    folder.ends(0, "tofu apply -auto-approve");
    folder.ends(0, "pravo init");

    folder.encrypt("net", &[&old, &state("aes_gcm.old", None)]);
    both_end(&folder, 1);
    folder.encrypt(
        "net",
        &[&old, clear, &state("aes_gcm.old", Some("unencrypted.none"))],
    );
    both_end(&folder, 0);
    folder.ends(0, "tofu apply -auto-approve");

    folder.encrypt("net", &[&new, &state("aes_gcm.new", None)]);
    both_end(&folder, 1);
    folder.encrypt(
        "net",
        &[&old, &new, &state("aes_gcm.new", Some("aes_gcm.old"))],
    );
    both_end(&folder, 0);
    folder.ends(0, "tofu apply -auto-approve");
    both_end(&folder, 0);

    folder.encrypt(
        "net",
        &[
            &passphrase("new", "\"this-is-only-a-placeholder\""),
            &state("aes_gcm.new", None),
        ],
    );
    both_end(&folder, 1);
    let given = json!({"key_provider": {"pbkdf2": {"new": {"passphrase": PASSPHRASE}}}});
    folder.variables.push(("TF_ENCRYPTION", given.to_string()));
    both_end(&folder, 0);
}

#[test]
#[ignore = "needs tofu"]
fn a_key_in_kms_works_as_with_opentofu() {
    let kms = Server::start(&[]);
    let mut folder = Folder::new();
    folder.variables.push(("AWS_ENDPOINT_URL", kms.endpoint()));
    let blocks = r#"key_provider "aws_kms" "main" {
  kms_key_id                  = "alias/state"
  key_spec                    = "AES_256"
  region                      = "eu-west-1"
  skip_credentials_validation = true
  skip_requesting_account_id  = true
}
method "aes_gcm" "main" { keys = key_provider.aws_kms.main }"#;
    folder.encrypt("net", &[blocks, &state("aes_gcm.main", None)]);
    folder.ends(0, "tofu apply -auto-approve");

    folder.ends(0, "pravo init");
    folder.ends(0, "pravo plan -detailed-exitcode");

    let with_context = blocks.replacen(
        "  region",
        "  encryption_context = { team = \"another\" }\n  region",
        1,
    );
    folder.encrypt("net", &[&with_context, &state("aes_gcm.main", None)]);
    has(&folder.ends(1, "pravo plan"), "InvalidCiphertext");

    let denied = json!({"__type": "AccessDeniedException"});
    kms.store().pages.insert("/", (400, denied.to_string()));
    has(&folder.ends(1, "pravo plan"), "pravo needs kms:Decrypt");
}

#[test]
#[ignore = "needs tofu"]
fn a_file_that_is_encrypted_with_opentofu_moves_once_it_is_sealed_as_advised() {
    let folder = Folder::new();
    let key = passphrase("main", "var.passphrase");
    folder.encrypt("net", &[&key, &state("aes_gcm.main", None)]);
    folder.ends(0, "tofu apply -auto-approve");
    folder.ends(0, "pravo init");

    let backend = "terraform {\nbackend \"local\" { path = \"../moved.tfstate\" }\n}";
    folder.world.write("net/backend.tf", backend);
    has(
        &folder.ends(1, "pravo init -migrate-state"),
        "has no sealed state yet",
    );

    folder.world.write("net/backend.tf", "");
    let identity = folder.world.ok(&["id", "new", "--name", "ada"]);
    folder.world.write(
        "net/.pravo/access/readers.txt",
        identity.lines().last().unwrap(),
    );
    folder.ends(0, "pravo protect init --encrypt --yes --allow-local");
    folder.ends(0, "pravo apply -auto-approve");

    folder.world.write("net/backend.tf", backend);
    folder.ends(0, "pravo init -migrate-state");
    folder.ends(0, "pravo plan -detailed-exitcode");
}
