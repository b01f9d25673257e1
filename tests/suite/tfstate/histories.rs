//! Random histories of a folder that publishes by default. They mix the commands that write a state
//! with kills, and with a person who deletes the file, puts an older one back or copies the folder.

use super::shared_folder::{Kind, Shared, apply};
use crate::support::bucket::stop_after;
use crate::support::commands::ended;
use crate::support::folder::KEY;
use crate::support::world::{Dice, text};
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs;

/// Every message about a file that lacks the records says how to choose a side.
const CHOICE: &str = "-prefer=";

/// The ID of each object by its address, with true if it is tainted.
type Objects = BTreeMap<String, (String, bool)>;

struct History {
    shared: Shared,
    kind: Kind,
    dice: Dice,
    /// The versions that the file has had.
    versions: Vec<Vec<u8>>,
    /// True from the moment at which a person touches the file until pravo has caught up.
    is_tampered: bool,
    /// The same for a kill.
    is_cut_off: bool,
    steps: Vec<String>,
}

impl History {
    fn new(kind: Kind, seed: u64) -> Self {
        let shared = Shared::new(kind, &["pravo"]);
        shared.world.shell("rm _pravo.cue");
        Self {
            shared,
            kind,
            dice: Dice(seed),
            versions: Vec::new(),
            is_tampered: false,
            is_cut_off: false,
            steps: vec![format!("{kind:?}, seed {seed}")],
        }
    }

    fn step(&mut self) {
        let (size, index) = (self.dice.index(4), self.dice.index(2));
        let part = format!("terraform_data.part[{index}]");
        match self.dice.below(20) {
            0..=2 => self.write(&apply(size)),
            3 => self.write("destroy -auto-approve -var size=0"),
            4 => self.write("apply -auto-approve -refresh-only -var size=1"),
            5 => self.write(&format!("state rm {part}")),
            6 => self.write(&format!("state mv {part} terraform_data.part[3]")),
            7 => self.write(&format!("{}taint {part}", ["", "un"][size % 2])),
            8 => self.write(&format!("import -var size=2 {part} {}", self.steps.len())),
            9 => {
                self.run(&format!("plan -out saved -var size={size}"));
                self.write("apply saved");
            }
            10 => {
                if let Some(older) = self.older_version() {
                    self.shared.world.write("pushed", older);
                    self.write("state push -force pushed");
                }
            }
            11 => {
                self.run("state pull -force copied");
                self.write("state push -force copied");
            }
            12 | 13 => self.put_file(None),
            14 | 15 => {
                if let Some(older) = self.older_version() {
                    self.put_file(Some(older));
                }
            }
            16 if self.kind == Kind::Disk => self.copy_folder(),
            _ => self.kill(),
        }
    }

    /// Runs a command that writes the state, and checks what it leaves.
    fn write(&mut self, line: &str) {
        let (records, file) = (self.records(), self.file());
        let is_behind = self.is_tampered && objects_in(file.as_deref()) != records;
        let (code, printed) = self.run(line);

        let story = format!("{:#?}\n{printed}", self.steps);

        // A push of a file chooses a side by itself, after the warning.
        let has_told = printed.contains(CHOICE) && !(code == 0 && line.ends_with("pushed"));
        if has_told {
            assert!(is_behind && !records.is_empty(), "needless: {story}");
            assert_eq!((self.records(), self.file()), (records, file), "{story}");
            return self.choose_side();
        }
        if self.is_tampered && file.is_none() && !line.ends_with("pushed") {
            assert!(code != 0 || records.is_empty(), "no guard: {story}");
        }

        // A command that fails before its first write leaves the file as it has found it.
        if code == 0 || !self.is_tampered && !self.is_cut_off {
            self.expect_current_file(&story);
        }
    }

    fn choose_side(&mut self) {
        let side = ["pravo", "tfstate"][self.dice.index(2)];
        let winner = match side {
            "pravo" => self.records(),
            _ => objects_in(self.file().as_deref()),
        };

        self.run("state unlock -stale");
        let (code, printed) = self.run(&format!("state import-tfstate -prefer={side}"));
        let story = format!("{:#?}\n{printed}", self.steps);
        assert_eq!((code, self.records()), (0, winner), "{story}");
        self.expect_current_file(&story);
    }

    fn expect_current_file(&mut self, story: &str) {
        let file = self.file();
        assert_eq!(objects_in(file.as_deref()), self.records(), "{story}");
        self.versions.extend(file);
        self.is_tampered = false;
        self.is_cut_off = false;
    }

    /// Kills an apply: on a disk during a provisioner, and in a bucket after any write.
    fn kill(&mut self) {
        if self.is_tampered || self.records().contains_key("2") {
            return;
        }

        self.is_cut_off = true;
        if self.kind == Kind::Disk {
            self.steps.push("kill".to_owned());
            self.shared.world.shell("rm -f began*");
            let mut job = self.shared.start_held("pravo", 3);
            job.kill().unwrap();
            self.shared.let_go(3);
            ended(job);
        } else {
            let writes = self.dice.index(24);
            self.steps.push(format!("stop after {writes} writes"));
            stop_after(self.shared.site.server(), writes);
            self.run(&apply(3));
            self.shared.site.server().fail(|_| None);
            self.shared.world.shell("rm -f pravo.recovery-*");
        }
    }

    /// Copies the folder without its file, with or without its hidden files, and destroys there.
    fn copy_folder(&mut self) {
        let has_objects = !self.records().is_empty();
        if self.is_tampered || self.file().is_none() || self.is_cut_off {
            return;
        }

        let hidden = [".terraform", ""][self.dice.index(2)];
        let copy = format!("rm -rf copy; mkdir copy; cp -R main.tf pravo.state {hidden} copy");
        self.steps.push(copy.clone());
        self.shared.world.shell(&copy);

        let (code, printed) = self.run("-chdir=copy destroy -auto-approve -var size=0");
        let is_refused = code != 0 && printed.contains(CHOICE);
        assert_eq!(is_refused, has_objects, "{:#?}\n{printed}", self.steps);
    }

    fn run(&mut self, line: &str) -> (i32, String) {
        self.steps.push(line.to_owned());
        let output = self.shared.command("pravo", line).output().unwrap();
        let printed = text(&output.stdout) + &text(&output.stderr);
        (output.status.code().unwrap(), printed)
    }

    fn older_version(&mut self) -> Option<Vec<u8>> {
        let index = self.dice.index(self.versions.len());
        self.versions.get(index).cloned()
    }

    fn file(&self) -> Option<Vec<u8>> {
        if self.kind == Kind::Disk {
            return fs::read(self.shared.world.dir.join("terraform.tfstate")).ok();
        }
        let store = self.shared.site.server().store();
        store.objects.get(KEY).map(|it| it.bytes.clone())
    }

    fn put_file(&mut self, file: Option<Vec<u8>>) {
        if file == self.file() {
            return;
        }
        self.is_tampered = true;
        let what = file.as_deref().map(|it| objects_in(Some(it)));
        self.steps.push(format!("the file becomes {what:?}"));

        let (world, server) = (&self.shared.world, self.shared.site.server());
        match (self.kind, file) {
            (Kind::Disk, Some(file)) => world.write("terraform.tfstate", file),
            (Kind::Disk, None) => world.shell("rm terraform.tfstate"),
            (_, Some(file)) => drop(server.store().plant(KEY, file)),
            (_, None) => drop(server.store().objects.remove(KEY)),
        }
    }

    /// Reads the records from their store, since a command would first look at the file.
    fn records(&self) -> Objects {
        let stored = if self.kind == Kind::Disk {
            let entries = fs::read_dir(self.shared.world.dir.join("pravo.state/resources"));
            let paths = entries.into_iter().flatten().map(|it| it.unwrap().path());
            Vec::from_iter(paths.filter_map(|it| fs::read(it).ok()))
        } else {
            let store = self.shared.site.server().store();
            let records = store
                .objects
                .iter()
                .filter(|it| it.0.contains("/resources/"));
            Vec::from_iter(records.map(|(_, object)| object.bytes.clone()))
        };

        let records = stored
            .iter()
            .filter_map(|it| serde_json::from_slice(it).ok());
        let objects = records.filter_map(|record: Value| {
            let (_, index) = record["addr"].as_str()?.split_once('[')?;
            let id = record["attributes"]["id"].to_string();
            let index = index.trim_end_matches(']').to_owned();
            Some((index, (id, record["tainted"] == true)))
        });
        objects.collect()
    }
}

fn objects_in(file: Option<&[u8]>) -> Objects {
    let file: Value = file.map_or(Value::Null, |it| serde_json::from_slice(it).unwrap());
    let instances = file["resources"][0]["instances"].as_array();
    let objects = instances.into_iter().flatten().map(|it| {
        let id = it["attributes"]["id"].to_string();
        (it["index_key"].to_string(), (id, it["status"] == "tainted"))
    });
    objects.collect()
}

#[test]
fn the_file_has_the_records_after_each_command_or_the_command_says_so() {
    for seed in 0..u64::from(pravo_trials::rounds(2, 6)) {
        for kind in [Kind::Disk, Kind::LockFile] {
            let mut history = History::new(kind, seed);
            history.write(&apply(2));
            assert_eq!(history.records().len(), 2);
            for _ in 0..30 {
                history.step();
            }
        }
    }
}
