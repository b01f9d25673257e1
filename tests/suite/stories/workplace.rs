//! Keeps the directory of a story, runs programs in it, and writes down what happens.

use super::root::Root;
use super::script::{Language, Story, Trouble};
use super::{cue, hcl};
use crate::support::estate::Estate;
use crate::support::judge::{Run, Witness};
use crate::support::world::World;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::path::PathBuf;
use std::process::{Command, ExitStatus};
use std::time::{Duration, Instant, SystemTime};

/// A command that takes longer than this hangs.
const TIME_LIMIT: Duration = Duration::from_secs(120);

/// Only the text of the root is in git.
const IGNORED: &str = "*\n!*/\n!main.tf\n!*.cue\n!pravo.hcl\n.terraform/\n.pravo/\ncue.mod/\n";

pub(super) struct Workplace {
    estate: Estate,
    witness: Witness,
    has_git: bool,
    /// True if the story goes back to the clones of earlier jobs.
    keeps_clones: bool,
    /// The time of the last commit, in seconds. Each is a minute later than the one before.
    commit_time: u64,
    /// The minor version of the provider, and the version of its schema.
    release: usize,
    /// The text that was last written.
    text: String,
    /// The texts, the commands and what those have printed.
    pub(super) transcript: String,
}

impl Workplace {
    pub(super) fn new(story: &Story) -> Self {
        let estate = Estate::with_mirror();
        for dir in ["cloud/objects", "cloud/numbers"] {
            fs::create_dir_all(estate.world.dir.join(dir)).unwrap();
        }

        let has_git = story.needs_git();
        let now = SystemTime::UNIX_EPOCH.elapsed().unwrap();
        let mut workplace = Self {
            estate,
            witness: Witness::default(),
            has_git,
            keeps_clones: story.has_old_jobs(),
            commit_time: now.as_secs() - 3600,
            release: 0,
            text: String::new(),
            transcript: String::new(),
        };
        if has_git {
            workplace.git("init -q --template= -b main");
            workplace.estate.world.write(".git/info/exclude", IGNORED);
        }
        workplace
    }

    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.estate.world.dir.join(name)
    }

    /// Changes a file of JSON.
    pub(super) fn alter(&self, path: &str, change: impl FnOnce(&mut Value)) {
        self.estate.world.alter(path, change);
    }

    pub(super) fn log(&mut self, text: &str) {
        self.transcript += text;
        self.transcript.push('\n');
    }

    /// Writes the text of a root, and commits it.
    pub(super) fn write(&mut self, root: &Root) {
        let folder = |dir: &str| {
            let files = hcl::files(root).into_iter();
            Vec::from_iter(files.map(|(path, text)| (format!("{dir}{path}"), text)))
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
            self.commit_time += 60;
            self.git("add -A");
            self.git("commit -q --allow-empty -m edit");
        }
    }

    /// Keeps the repository as the job of a commit sees it.
    pub(super) fn keep_clone(&self, commit: usize) {
        if self.keeps_clones {
            self.estate
                .world
                .shell(&format!("cp -R .git .clone{commit}"));
        }
    }

    /// Checks out the commit of an earlier job. A late job lacks all that `main` has got since.
    pub(super) fn visit_clone(&mut self, commit: usize, is_late: bool) {
        self.log(&format!("(in the clone of commit {commit})"));

        // With the old index, git would take a file of the same size and time for unchanged.
        let swap = format!("mv .git .origin; cp -R .clone{commit} .git; rm .git/index");
        self.estate.world.shell(&swap);

        self.git("reset -q --hard");
        if !is_late {
            self.git("fetch -q .origin +refs/heads/*:refs/remotes/origin/*");
        }
    }

    pub(super) fn leave_clone(&mut self) {
        self.estate
            .world
            .shell("rm -rf .git; mv .origin .git; rm .git/index");
        self.git("reset -q --hard");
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
        let date = format!("{} +0000", self.commit_time);
        git.env("GIT_AUTHOR_DATE", &date);
        git.env("GIT_COMMITTER_DATE", &date);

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
    pub(super) fn pravo(
        &mut self,
        line: &str,
        trouble: Option<Fault>,
        variables: &BTreeSet<(String, String)>,
    ) -> Run {
        if let Some(Fault { number, effect }) = trouble {
            let fault = json!({"name": format!("b{number}/"), "effect": effect});
            self.estate.world.write("cloud/fault", fault.to_string());
            self.log(&format!("(the cloud has the fault {fault})"));
        }

        let words = Vec::from_iter(line.split_whitespace());
        let mut command = self.estate.command(&words);
        command.env_remove("TEST_LOG");
        command.env("TEST_CLOUD", self.path("cloud"));
        command.envs(variables.iter().cloned());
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
