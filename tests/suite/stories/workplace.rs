//! Keeps the directory of a story, runs programs in it, and writes down what happens.

use super::root::Root;
use super::script::{Language, Trouble};
use super::{cue, hcl};
use crate::support::estate::Estate;
use serde_json::json;
use std::fs::{self, File};
use std::path::PathBuf;
use std::time::{Duration, Instant};

/// A command that takes longer than this hangs.
const TIME_LIMIT: Duration = Duration::from_secs(120);

/// Only the text of the root is in git.
const IGNORED: &str = "*\n!*/\n!main.tf\n!*.cue\n!pravo.hcl\n.terraform/\n.pravo/\ncue.mod/\n";

pub(super) struct Workplace {
    estate: Estate,
    has_git: bool,
    /// The text that was last written.
    text: String,
    /// The texts, the commands and what those have printed.
    pub(super) transcript: String,
}

impl Workplace {
    pub(super) fn new(has_git: bool) -> Self {
        let estate = Estate::empty("6");
        estate.world.write("cloud/journal", "");
        for dir in ["cloud/objects", "cloud/numbers"] {
            fs::create_dir(estate.world.dir.join(dir)).unwrap();
        }

        let mut workplace = Self {
            estate,
            has_git,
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

    /// Runs pravo. Returns its exit code, or `None` after a kill, and all that it has printed.
    pub(super) fn pravo(&mut self, line: &str, trouble: Option<Fault>) -> (Option<i32>, String) {
        if let Some(Fault { number, effect }) = trouble {
            let fault = json!({"name": format!("b{number}/"), "effect": effect});
            self.estate.world.write("cloud/fault", fault.to_string());
            self.log(&format!("(the cloud has the fault {fault})"));
        }

        let printed = File::create(self.path("printed")).unwrap();
        let mut command = self
            .estate
            .command(&Vec::from_iter(line.split_whitespace()));
        command.env_remove("TEST_LOG");
        command.env("TEST_CLOUD", self.path("cloud"));
        command.stdout(printed.try_clone().unwrap()).stderr(printed);
        let mut child = command.spawn().unwrap();

        let started = Instant::now();
        let status = loop {
            if let Some(status) = child.try_wait().unwrap() {
                break status;
            }
            let is_late = started.elapsed() > TIME_LIMIT;
            if is_late || self.path("cloud/hanging").exists() {
                child.kill().unwrap();
            }
            assert!(!is_late, "{}pravo {line} hangs", self.transcript);
            std::thread::sleep(Duration::from_millis(3));
        };

        fs::remove_file(self.path("cloud/fault")).ok();
        if status.code().is_none() {
            self.estate.world.wait_for_silence();
        }
        fs::remove_file(self.path("cloud/hanging")).ok();

        let printed = self.estate.world.read("printed");
        self.log(&format!("$ pravo {line}\n{printed}({status})"));
        (status.code(), printed)
    }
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
