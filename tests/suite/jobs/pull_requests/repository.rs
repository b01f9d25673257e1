//! A folder in git whose parts each lie in a file of their own, so that branches merge cleanly.

use crate::support::estate::{Estate, PROVIDER_BLOCKS};
use crate::support::folder::thing;
use crate::support::world::text;
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs;

/// The servers with these numbers read the size of the network.
pub(super) const READERS: [Part; 2] = [Part::Server(0), Part::Server(1)];

const FIXED: &str = r#"
resource "test_thing" "key" {
  for_each = fileset(path.module, "keys/*")
  name     = each.key
  size     = file(each.key)
}
output "keys" { value = { for name, it in test_thing.key : name => it.size } }
resource "test_thing" "tagged" {
  provider = test.tagged
  name     = "tagged"
}
"#;

/// Something that a pull request can give another number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Part {
    Network,
    Server(u32),
    /// An instance of a loop.
    Key(u32),
    Output(u32),
    /// The address of the database, which changes through `moved` blocks.
    Address,
    /// An argument of a provider, which reaches a resource whose own block stays the same.
    Provider,
}

/// The number of each part that exists.
pub(super) type Numbers = BTreeMap<Part, u32>;

pub(super) struct Repository {
    pub(super) estate: Estate,
}

/// The exit code of a command, and all that it has printed.
pub(super) struct Outcome {
    pub(super) code: i32,
    pub(super) printed: String,
}

impl Part {
    /// Returns the `name` of its object, if an edit updates that through its arguments.
    pub(super) fn object(self) -> Option<String> {
        match self {
            Self::Server(it) => Some(format!("s{it}")),
            Self::Key(it) => Some(format!("keys/{it}")),
            _ => None,
        }
    }

    fn file(self) -> String {
        match self {
            Self::Network => "network.tf".to_owned(),
            Self::Server(it) => format!("s{it}.tf"),
            Self::Key(it) => format!("keys/{it}"),
            Self::Output(it) => format!("o{it}.tf"),
            Self::Address => "database.tf".to_owned(),
            Self::Provider => "provider.tf".to_owned(),
        }
    }

    /// Returns the text of its file, in which a `;` stands for the end of a line.
    fn text(self, number: u32) -> String {
        match self {
            Self::Network => thing("net", &format!("size = {number}")),
            Self::Server(it) if READERS.contains(&self) => thing(
                &format!("s{it}"),
                &format!("size = {number}; note = test_thing.net.size"),
            ),
            Self::Server(it) => thing(&format!("s{it}"), &format!("size = {number}")),
            Self::Key(_) => number.to_string(),
            Self::Output(it) => format!(r#"output "o{it}" {{ value = {number} }};"#),
            Self::Address => {
                let moved = |to| {
                    format!(
                        "moved {{; from = test_thing.db{}; to = test_thing.db{to}; }};",
                        to - 1
                    )
                };
                let moves = String::from_iter((2..=number).map(moved));
                format!(r#"resource "test_thing" "db{number}" {{ name = "db" }};{moves}"#)
            }
            Self::Provider => {
                format!(r#"provider "test" {{; alias = "tagged"; endpoint = "mode:{number}"; }};"#)
            }
        }
    }
}

impl Repository {
    /// Makes the branch `main` with these parts, and applies it.
    pub(super) fn new(first: &Numbers) -> Self {
        let estate = Estate::with_mirror();
        let world = &estate.world;
        world.write("main.tf", [PROVIDER_BLOCKS, FIXED].concat());
        world.write(
            ".gitignore",
            "/*\n!/*.tf\n!/keys\n!/.terraform.lock.hcl\n!/.gitignore\n",
        );
        world.shell("git config --global user.name t; git config --global user.email t@example.com; git init -qb main");

        estate.ends(0, "init");

        let repository = Self { estate };
        repository.commit(first, "first");
        repository.estate.apply();
        repository.estate.forget();
        repository
    }

    pub(super) fn git(&self, line: &str) {
        self.estate.world.shell(&format!("git {line}"));
    }

    /// Commits exactly these parts on the branch that is checked out.
    pub(super) fn commit(&self, numbers: &Numbers, message: &str) {
        let world = &self.estate.world;
        world.shell("rm -rf keys [so][0-9]*.tf");
        for (part, number) in numbers {
            world.write(&part.file(), part.text(*number).replace(';', "\n"));
        }
        self.git(&format!("add -A; git commit -q --allow-empty -m {message}"));
    }

    /// Commits the lock file with a newer release, on the branch that is checked out.
    pub(super) fn upgrade_provider(&self, number: u32) {
        self.estate.release(&format!("1.0.{number}"));
        self.estate.ends(0, "init -upgrade");
        self.git("commit -qam upgrade");
    }

    /// Runs a shell command on the last commit of a branch. Any but `main` gives the job its name.
    pub(super) fn job(&self, branch: &str, line: &str) -> Outcome {
        self.git(&format!("checkout -q --detach {branch}"));
        let script = format!("pravo init > /dev/null\n{line}");
        let mut command = self.estate.command_of("sh", &["-ec", &script]);
        command.env("PLUGIN_UNIX_SOCKET_DIR", &self.estate.world.dir);
        if branch != "main" {
            command.env("PRAVO_BRANCH", branch);
        }

        let output = command.output().unwrap();
        Outcome {
            code: output.status.code().unwrap(),
            printed: text(&output.stdout) + &text(&output.stderr),
        }
    }

    /// Returns the notes of branches that the records and the mark of the newest job have.
    pub(super) fn notes(&self) -> Vec<Value> {
        let records = fs::read_dir(self.estate.world.dir.join("pravo.state/resources")).unwrap();
        let read = |path| serde_json::from_slice::<Value>(&fs::read(path).unwrap()).unwrap();
        let of_records = records.map(|it| read(it.unwrap().path())["branch"].take());

        let mut mark = read(self.estate.world.dir.join("pravo.state/newest.json"));
        let notes = of_records.chain([mark["settled"]["open"].take()]);
        notes.filter(|it| !it.is_null()).collect()
    }

    /// Returns the instances that the output over all of them lists, with their sizes.
    pub(super) fn listed_keys(&self) -> Numbers {
        let file = self.tfstate();
        let listed = file["outputs"]["keys"]["value"].as_object().unwrap().iter();
        let part = |name: &str| Part::Key(name["keys/".len()..].parse().unwrap());
        listed
            .map(|(name, size)| (part(name), number(size)))
            .collect()
    }

    fn tfstate(&self) -> Value {
        serde_json::from_str(&self.estate.world.read("terraform.tfstate")).unwrap()
    }

    /// Returns the parts as Terraform's file has them.
    pub(super) fn live(&self) -> Numbers {
        let file = self.tfstate();
        let after = |start, name: &str| Some(name.strip_prefix(start)?.parse::<u32>().unwrap());

        let mut live = Numbers::new();
        for (name, output) in file["outputs"].as_object().unwrap() {
            let part = after("o", name).map(Part::Output);
            live.extend(part.map(|it| (it, number(&output["value"]))));
        }
        for block in file["resources"].as_array().unwrap() {
            for instance in block["instances"].as_array().unwrap() {
                let object = &instance["attributes"];
                let (part, number) = match object["name"].as_str().unwrap() {
                    "net" => (Part::Network, number(&object["size"])),
                    "db" => (
                        Part::Address,
                        after("db", block["name"].as_str().unwrap()).unwrap(),
                    ),
                    "tagged" => (Part::Provider, number(&object["mode"])),
                    name => {
                        let part = after("keys/", name)
                            .map(Part::Key)
                            .or_else(|| after("s", name).map(Part::Server));
                        (part.unwrap(), number(&object["size"]))
                    }
                };
                assert_eq!(live.insert(part, number), None, "{part:?} exists twice");
            }
        }
        live
    }
}

fn number(value: &Value) -> u32 {
    value.to_string().trim_matches('"').parse().unwrap()
}
