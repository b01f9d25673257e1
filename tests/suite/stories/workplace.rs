//! Keeps the directory of a story, runs programs in it, and writes down what happens.

use super::root::Root;
use super::script::{Language, Trouble};
use super::{cue, hcl};
use crate::support::estate::Estate;
use crate::support::judge::{Run, Witness};
use crate::support::world::World;
use serde_json::json;
use std::fs::{self, File};
use std::path::PathBuf;
use std::process::{Command, ExitStatus};
use std::time::{Duration, Instant};

/// A command that takes longer than this hangs.
const TIME_LIMIT: Duration = Duration::from_secs(120);

/// Only the text of the root is in git.
const IGNORED: &str = "*\n!*/\n!main.tf\n!*.cue\n!pravo.hcl\n.terraform/\n.pravo/\ncue.mod/\n";

pub(super) struct Workplace {
    estate: Estate,
    witness: Witness,
    has_git: bool,
    /// The minor version of the provider, and the version of its schema.
    release: usize,
    /// The text that was last written.
    text: String,
    /// The texts, the commands and what those have printed.
    pub(super) transcript: String,
}

impl Workplace {
    pub(super) fn new(has_git: bool) -> Self {
        let estate = Estate::with_mirror();
        for dir in ["cloud/objects", "cloud/numbers"] {
            fs::create_dir_all(estate.world.dir.join(dir)).unwrap();
        }

        let mut workplace = Self {
            estate,
            witness: Witness::default(),
            has_git,
            release: 0,
            text: String::new(),
            transcript: String::new(),
        };
        if has_git {
            workplace.git("init -q -b main");
            workplace.estate.world.write(".git/info/exclude", IGNORED);
        }
        workplace
    }

    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.estate.world.dir.join(name)
    }

    pub(super) fn log(&mut self, text: &str) {
        self.transcript += text;
        self.transcript.push('\n');
    }

    /// Writes the text of a root, and commits it.
    pub(super) fn write(&mut self, root: &Root) {
        let folder = |dir: &str| {
            vec![
                (format!("{dir}main.tf"), hcl::root_module(root)),
                (format!("{dir}site/main.tf"), hcl::site_module(root)),
            ]
        };
        let files = match root.language {
            Language::Folder => folder(""),
            Language::Cue => vec![("main.cue".to_owned(), cue::whole(root))],
            Language::CalledModule => [
                folder("app/"),
                vec![("main.cue".to_owned(), cue::caller(root))],
            ]
            .concat(),
        };

        let mut text = String::new();
        for (path, content) in files {
            text += &format!("-- {path} --\n{content}\n");
            self.estate.world.write(&path, content);
        }
        if text != self.text {
            self.log(&text);
        }
        self.text = text;

        if self.has_git {
            self.git("add -A");
            self.git("commit -q --allow-empty -m edit");
        }
    }

    pub(super) fn git(&mut self, line: &str) {
        self.log(&format!("$ git {line}"));
        let mut git = self.estate.world.command("git");
        git.args([
            "-c",
            "user.name=tester",
            "-c",
            "user.email=tester@example.com",
        ]);
        let output = git.args(line.split(' ')).output().unwrap();
        assert!(output.status.success(), "git {line}: {output:?}");
    }

    /// Releases a newer provider, which `init -upgrade` installs.
    pub(super) fn release_provider(&mut self) {
        self.release += 1;
        self.estate.release(&format!("1.{}.0", self.release));
        self.estate.rules = json!([{"call": "schema", "version": self.release}]);
    }

    /// Runs pravo, and returns what the judge may see of that.
    pub(super) fn pravo(&mut self, line: &str, trouble: Option<Fault>) -> Run {
        if let Some(Fault { number, effect }) = trouble {
            let fault = json!({"name": format!("b{number}/"), "effect": effect});
            self.estate.world.write("cloud/fault", fault.to_string());
            self.log(&format!("(the cloud has the fault {fault})"));
        }

        let words = Vec::from_iter(line.split_whitespace());
        let mut command = self.estate.command(&words);
        command.env_remove("TEST_LOG");
        command.env("TEST_CLOUD", self.path("cloud"));
        let world = &self.estate.world;
        let run = self.witness.watch(&mut command, |it| execute(world, it));

        self.log(&format!("$ pravo {line}\n{}({:?})", run.printed, run.code));
        for call in run.started() {
            self.log(&format!("  {call} {}", call.object.id));
        }
        run
    }
}

/// Runs a command, and kills it once the cloud hangs. Returns its status and what it printed.
fn execute(world: &World, command: &mut Command) -> (ExitStatus, String) {
    let printed = File::create(world.dir.join("printed")).unwrap();
    command.stdout(printed.try_clone().unwrap()).stderr(printed);
    let mut child = command.spawn().unwrap();

    let hanging = world.dir.join("cloud/hanging");
    let started = Instant::now();
    let status = loop {
        if let Some(status) = child.try_wait().unwrap() {
            break status;
        }
        let is_late = started.elapsed() > TIME_LIMIT;
        if is_late || hanging.exists() {
            child.kill().unwrap();
        }
        assert!(!is_late, "{command:?} hangs");
        std::thread::sleep(Duration::from_millis(5));
    };

    fs::remove_file(world.dir.join("cloud/fault")).ok();
    if status.code().is_none() {
        world.wait_for_silence();
    }
    fs::remove_file(hanging).ok();
    (status, world.read("printed"))
}

/// What the cloud does wrong for the objects of one block.
#[derive(Clone, Copy)]
pub(super) struct Fault {
    number: usize,
    effect: &'static str,
}

impl Fault {
    pub(super) fn of(trouble: Trouble, root: &Root) -> Option<Self> {
        let (number, effect) = match trouble {
            Trouble::FailedCall(it) => (it, "fail"),
            Trouble::FailedDelete(it) => (it, "fail_delete"),
            Trouble::Kill(it) => (it, "hang"),
            Trouble::None | Trouble::Colleague(_) | Trouble::Retry => return None,
        };
        let number = root.at(number).number;
        Some(Self { number, effect })
    }
}
