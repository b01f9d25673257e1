//! Every command, against every status that opening the state of a folder can find.

use crate::support::commands::{APPLY, all_commands, shell};
use crate::support::estate::{Estate, Judged};
use crate::support::sealing::{READERS, readers};
use crate::support::things::fresh;
use crate::support::world::text;
use std::collections::BTreeSet;

/// The columns of the table. Each script starts from a folder that has published several files. The
/// first of them is kept as `first`.
const STATUSES: [(&str, &str); 7] = [
    ("absent", "rm -r pravo.state terraform.tfstate"),
    ("only Terraform's", "rm -r pravo.state"),
    ("current", ""),
    (
        "file ahead",
        r#"edit 's/"serial": [0-9]*/"serial": 9000/; s/"two"/"theirs"/' terraform.tfstate"#,
    ),
    ("file behind", "cp first terraform.tfstate"),
    (
        "conflict",
        r#"edit 's/"lineage": "/&other/; s/"two"/"theirs"/' terraform.tfstate"#,
    ),
    (
        "unreadable",
        "rm terraform.tfstate; mkdir terraform.tfstate",
    ),
];

/// For each status, the exit code of a command. `w` follows if it writes the state or the file, and
/// `!` if it warns.
const TABLE: &str = "
apply -auto-approve -var note=new                         | 0w   0w!  0w!  0w!  1    1    1
apply saved                                               | 3    0w!  0w   3w!  1    1    1
console                                                   | 0    0    0    0    0!   0!   1
destroy -auto-approve                                     | 0w   0w!  0w!  0w!  1    1    1
drift                                                     | 1    0    0w   0    1    1    1
force-unlock -force none                                  | 1    1    1    1    1!   1!   1
graph                                                     | 0    0    0    0    0    0    0
import terraform_data.new x                               | 0w   0w!  0w   0w!  1    1    1
init                                                      | 0    0    0    0    0!   0!   0
init -migrate-state                                       | 0    0    0    0    1!   1!   1
output                                                    | 0    0    0    0    0!   0!   1
plan                                                      | 0    0    0!   0    1    1    1
plan -out next                                            | 0    0    0!   0    1    1    1
plan -store -var note=new                                 | 0w   0w!  0w!  0w!  1    1    1
plan drop PLAN                                            | 1    1    0w   0w   0w   0w   0w
plan gc                                                   | 0    0    0    0    0    0    0
plan list                                                 | 0    0    0    0    0    0    0!
plan show PLAN                                            | 1    1    0    0    0    0    0!
policy list                                               | 0    0    0    0    0!   0!   1
protect init -encrypt -yes -allow-local                   | 0w   0w!  0w!  1    1    1    1
protect show                                              | 0!   0!   0!   0!   0!   0!   1!
refresh                                                   | 0w   0w!  0    0w!  1    1    1
show                                                      | 0    0    0    0    0!   0!   1
state dependents terraform_data.db                        | 1    0    0    0    0!   0!   1
state export-tfstate exported                             | 1    1    0w   1    1    1    1
state graph                                               | 0    0    0    0    0!   0!   1
state import-tfstate                                      | 1    0w   0w!  0w!  1    1    1
state import-tfstate -prefer=pravo                        | 1    0w   0w   0w   0w   0w   1
state import-tfstate -prefer=tfstate                      | 1    0w   0w!  0w!  0w!  0w!  1
state list                                                | 1    0    0    0    0!   0!   1
state locks                                               | 0    0    0    0    0!   0!   1
state log                                                 | 0    0    0    0    0!   0!   1
state mv terraform_data.db terraform_data.new             | 1    0w!  0w!  0w!  1    1    1
state pull                                                | 0    0    0    0    0!   0!   1
state pull copy                                           | 1    1    0    0!   0    0!   0!
state push pulled                                         | 0w   0w   0w   1    1    1    1
state push -force first                                   | 0w   0w!  0w!  0w!  0w!  1    1
state query resources                                     | 0    0    0    0    0!   0!   1
state recover backup.json                                 | 1    1    0w!  0w!  1    1    1
state replace-provider terraform.io/builtin/terraform a/b | 1    0w!  0w!  0w!  1    1    1
state rm terraform_data.db                                | 1    0w!  0w!  0w!  1    1    1
state show terraform_data.db                              | 1    0    0    0    0!   0!   1
state unlock -stale                                       | 1    1    0    0    0    0    0
state verify                                              | 1    0    0    0    0!   0!   1
taint terraform_data.db                                   | 1    0w!  0w   0w!  1    1    1
untaint terraform_data.spoilt                             | 1    0w!  0w   0w!  1    1    1
why terraform_data.db                                     | 0    0    0    0    1    1    1
";

/// The commands that open no state, only that of another workspace or a sealed one, or that serve
/// the calls above.
const OTHERS: &str = "adopt, completions, cue, eval, fmt, get, id, id new, id show, mcp, metadata, \
    metadata functions, plan approve, plugin, plugin serve, policy, protect, protect off, \
    protect rekey, providers, providers lock, providers schema, schema, state, state check-store, \
    test, validate, version, view, workspace, workspace delete, workspace list, workspace new, \
    workspace select, workspace show";

const FOLDER: &str = r#"
variable "note" { default = "two" }
resource "terraform_data" "db" { input = var.note }
resource "terraform_data" "spoilt" {}
resource "terraform_data" "extra" {}
output "note" { value = var.note }
"#;

fn rows() -> impl Iterator<Item = (&'static str, &'static str)> {
    let rows = TABLE.lines().filter_map(|it| it.split_once('|'));
    rows.map(|(line, cells)| (line.trim(), cells))
}

/// Returns an estate with a folder in each of the directories `0`, `1` and so on.
fn folders() -> Estate {
    let estate = fresh("");
    readers(&estate, "ada:admin");
    shell(
        &estate,
        &format!("mv {READERS} .; : > rc; mkdir base; cp rc base"),
    );
    estate.world.write("base/main.tf", FOLDER);
    let run = |line: &str| estate.ends(0, &format!("-C base {line}"));

    run("init");
    run(&format!("{APPLY} -var note=one"));
    shell(&estate, "cp base/terraform.tfstate base/first");
    run(APPLY);
    run("taint terraform_data.spoilt");
    run("state rm terraform_data.extra");
    shell(&estate, "cp base/.pravo/backups/* base/backup.json");
    run("plan -store -var note=stored");
    run("plan -out saved");
    run("state pull pulled");
    estate
        .world
        .write("base/new.tf.later", r#"resource "terraform_data" "new" {}"#);

    for (column, (_, script)) in STATUSES.iter().enumerate() {
        shell(
            &estate,
            &format!("cp -R base {column}; cd {column}; {script}"),
        );
    }
    estate
}

/// Runs a command in a copy of one of those folders.
fn cell(estate: &Estate, column: usize, line: &str) -> String {
    let preparation = match line.split(' ').next() {
        Some("import") => "mv new.tf.later new.tf",
        Some("protect") => "mkdir -p .pravo/access; cp ../readers.txt .pravo/access",
        _ => "",
    };
    let copy = format!("copy{column}");
    shell(
        estate,
        &format!("rm -rf {copy} people/ada/seen; cp -R {column} {copy}; cd {copy}; {preparation}"),
    );

    let words = Vec::from_iter(["-C", &copy].into_iter().chain(line.split(' ')));
    let mut command = estate.command(&words);
    let identity = estate.world.dir.join("people/ada");
    let output = command.env("PRAVO_CONFIG_DIR", identity).judged(estate);

    let contents = |folder: &str| {
        let files = "find pravo.state terraform.tfstate -type f -exec cksum {} + | sort";
        let script = format!("cd {folder}; {files}");
        estate
            .world
            .command("sh")
            .args(["-c", &script])
            .output()
            .unwrap()
            .stdout
    };
    let written = if contents(&copy) == contents(&column.to_string()) {
        ""
    } else {
        "w"
    };
    let warned = if text(&output.stderr).contains("Warning") {
        "!"
    } else {
        ""
    };
    format!("{}{written}{warned}", output.status.code().unwrap())
}

#[test]
fn each_command_answers_each_status_as_the_table_says() {
    let estate = folders();
    let plans = estate.json("-C base plan list");
    let plan = plans["plans"][0]["id"].as_str().unwrap();

    let mut found = vec![Vec::new(); rows().count()];
    for column in 0..STATUSES.len() {
        for (cells, (line, _)) in found.iter_mut().zip(rows()) {
            cells.push(cell(&estate, column, &line.replace("PLAN", plan)));
        }
    }

    let wrong = rows()
        .zip(found)
        .filter(|((_, expected), found)| !expected.split_whitespace().eq(found))
        .map(|((line, _), found)| format!("{line} | {}", found.join(" ")));
    let wrong = Vec::from_iter(wrong);
    let columns = STATUSES.map(|(name, _)| name).join(", ");
    assert!(wrong.is_empty(), "{columns}\n{}", wrong.join("\n"));
}

#[test]
fn the_table_has_each_command_that_opens_a_state() {
    let mut missing: BTreeSet<_> = all_commands(&fresh(""));
    missing.retain(|name| {
        let is_row = |(line, _): (&str, _)| line == name || line.starts_with(&format!("{name} "));
        !rows().any(is_row) && !OTHERS.split(", ").any(|it| it == name)
    });
    assert!(missing.is_empty(), "{missing:?}");
}
