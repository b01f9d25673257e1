//! Lists the commits that a trunk may have had before a job's own, and fetches them if need be.

use super::{Git, is_hash};
use pravo_model::Time;
use pravo_model::newest::FinishedJob;
use rustix::process::{Pid, Signal, kill_process};
use std::collections::HashSet;
use std::fs::File;
use std::path::PathBuf;
use std::process::Stdio;
use std::sync::PoisonError;
use std::time::{Duration, Instant};

/// The time before its commit from which the first job on a state reads the history.
const FIRST_LOOK_SECONDS: i64 = 24 * 3600;

/// The number of commits that a shallow clone gains by a fetch.
const FETCH_DEPTH: usize = 2000;

const FETCH_TIMEOUT: Duration = Duration::from_secs(120);

/// The character before each diff in the output of git.
const SEPARATOR: &str = "\u{1}";

/// The commits up to a job's own, each after its parents.
pub(crate) struct Range {
    /// The first of them, if the state has had it in full.
    pub(crate) finished: Option<String>,
    pub(crate) steps: Vec<Step>,
    /// False if the clone lacks some of them.
    pub(crate) is_whole: bool,
}

/// A commit, with those of its parents that are in the range.
pub(crate) struct Step {
    pub(crate) commit: String,
    pub(crate) parents: Vec<String>,
    /// For each parent, the files in which the commit differs from it.
    pub(crate) edits: Vec<Vec<Edit>>,
}

pub(crate) struct Edit {
    pub(crate) path: PathBuf,
    pub(crate) kind: EditKind,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum EditKind {
    Content,
    /// The file is added or removed.
    Presence,
    /// A link or a submodule is changed, and with it any path that leads through it.
    Link,
}

impl Range {
    /// Like [`Range::find`], and fetches the commits that are missing.
    pub(crate) fn find_or_fetch(
        git: &Git,
        finished: &FinishedJob,
        own: &str,
    ) -> Result<Self, String> {
        let last = finished.commit.as_deref();
        let found = Self::find(git, finished, own)?;
        if found.is_whole {
            return Ok(found);
        }

        // Two fetches into a shallow clone would fail each other. The lock ends with the function.
        let repository = File::open(git.directory.join(".git"));
        let _ = repository.as_ref().map(File::lock);
        if !Self::find(git, finished, own)?.is_whole {
            git.fetch(last.into_iter().chain([own]).map(str::to_owned).collect());
        }
        Self::find(git, finished, own)
    }

    /// Returns the commits since a finished job, or those that a first job looks at. `git` has to
    /// run at the top of the checkout.
    ///
    /// # Errors
    /// Returns git's complaint.
    pub(crate) fn find(git: &Git, finished: &FinishedJob, own: &str) -> Result<Self, String> {
        // The commit comes from the state, so git must not get any other text.
        if !finished.commit.as_deref().is_none_or(is_hash) {
            return Err("the mark of the newest job names no commit".to_owned());
        }
        let base = match &finished.commit {
            Some(last) => git.hash(&["merge-base", last, own]),
            None => git.start_of_first_look(finished.first_commit_at, own)?,
        };
        if finished.commit.is_some() && base.is_none() {
            return Ok(Self {
                finished: None,
                steps: Vec::new(),
                is_whole: false,
            });
        }

        // A trunk only moves forward, so it has had no commit that lacks the base.
        let revisions = base
            .as_ref()
            .map_or(own.to_owned(), |it| format!("{it}..{own}"));
        let mut list = vec![
            "rev-list",
            "--topo-order",
            "--reverse",
            "--parents",
            &revisions,
        ];
        list.extend(base.as_ref().map(|_| "--ancestry-path"));
        let lines = git.text(&list)?;

        let is_cut = git.is_shallow().unwrap_or(true)
            && git
                .hash(&["rev-list", "-1", "--max-parents=0", &revisions])
                .is_some();
        Ok(Self {
            steps: git.steps(base.as_deref().into_iter().chain(lines.lines()))?,
            finished: base.filter(|_| finished.commit.is_some()),
            is_whole: !is_cut,
        })
    }
}

impl Git {
    /// Returns the newest commit that is a day older than that of the first job, if there is one.
    fn start_of_first_look(
        &self,
        first: Option<Time>,
        own: &str,
    ) -> Result<Option<String>, String> {
        let line = self.text(&["rev-list", "-1", "--timestamp", own])?;
        let own_time = line.split(' ').next().and_then(super::parse_time);

        let time = own_time
            .into_iter()
            .chain(first)
            .min()
            .unwrap_or(Time::EPOCH);
        let seconds = (time.unix_ms() / 1000 - FIRST_LOOK_SECONDS).max(0);
        Ok(self.hash(&[
            "rev-list",
            "-1",
            "--first-parent",
            &format!("--min-age={seconds}"),
            own,
        ]))
    }

    /// Turns lines of a commit and its parents into steps.
    fn steps<'a>(&self, lines: impl Iterator<Item = &'a str>) -> Result<Vec<Step>, String> {
        let mut known = HashSet::new();
        let mut steps = Vec::new();
        let mut pairs = String::new();
        for line in lines {
            let (commit, parents) = line.split_once(' ').unwrap_or((line, ""));
            let parents = parents.split(' ').filter(|it| known.contains(it));
            let parents = Vec::from_iter(parents.map(str::to_owned));

            pairs.extend(parents.iter().map(|parent| format!("{commit} {parent}\n")));
            known.insert(commit);
            steps.push(Step {
                commit: commit.to_owned(),
                parents,
                edits: Vec::new(),
            });
        }

        let mut diffs = self.diffs(&pairs)?.into_iter();
        if diffs.len() != pairs.lines().count() {
            return Err("git can't compare the commits".to_owned());
        }
        for step in &mut steps {
            step.edits.extend(diffs.by_ref().take(step.parents.len()));
        }
        Ok(steps)
    }

    /// Compares the two commits on each line.
    fn diffs(&self, pairs: &str) -> Result<Vec<Vec<Edit>>, String> {
        let format = format!("--format=tformat:{SEPARATOR}");
        let diff = [
            "diff-tree",
            "--stdin",
            "-r",
            "-z",
            "--always",
            "--ignore-submodules=none",
            &format,
        ];
        let text = self.text_for(&diff, pairs)?;

        let mut diffs = Vec::<Vec<Edit>>::new();
        let mut fields = text.split_terminator('\0');
        while let Some(field) = fields.next().map(str::trim) {
            if field == SEPARATOR {
                diffs.push(Vec::new());
            } else if let Some((edits, name)) = diffs.last_mut().zip(fields.next()) {
                let modes = Vec::from_iter(field.trim_start_matches(':').split(' ').take(2));
                let kind = match modes[..] {
                    ["120000" | "160000", _] | [_, "120000" | "160000"] => EditKind::Link,
                    ["000000", _] | [_, "000000"] => EditKind::Presence,
                    _ => EditKind::Content,
                };
                let path = self.directory.join(name);
                edits.push(Edit { path, kind });
            }
        }
        Ok(diffs)
    }

    /// Tries once to fetch some commits with their history. It moves no branch, and asks nobody.
    fn fetch(&self, commits: Vec<String>) {
        let mut tried = self
            .cache
            .fetches
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        let remotes = self.text(&["remote"]).unwrap_or_default();
        let remote = remotes.lines().min_by_key(|name| *name != "origin");
        let Some(remote) =
            remote.filter(|_| tried.insert((self.directory.clone(), commits.clone())))
        else {
            return;
        };

        let mut command = self.command();
        command
            .args([
                "fetch",
                "--quiet",
                "--no-tags",
                "--no-auto-gc",
                "--no-recurse-submodules",
            ])
            .args(
                self.is_shallow()
                    .unwrap_or(false)
                    .then(|| format!("--deepen={FETCH_DEPTH}")),
            )
            .args(["--end-of-options", remote])
            .args(commits)
            .env("GIT_TERMINAL_PROMPT", "0")
            .env("GCM_INTERACTIVE", "never")
            .env("SSH_ASKPASS", "false")
            .env("SSH_ASKPASS_REQUIRE", "force")
            .stdout(Stdio::null())
            .stderr(Stdio::null());
        let Ok(mut child) = command.spawn() else {
            return;
        };

        // The caller sees a failure by the commits that are still missing.
        let end = Instant::now() + FETCH_TIMEOUT;
        while matches!(child.try_wait(), Ok(None)) {
            if Instant::now() > end {
                // After this signal git removes its own lock files.
                let _ = kill_process(Pid::from_child(&child), Signal::TERM);
            }
            std::thread::sleep(Duration::from_millis(20));
        }
    }
}
