//! Runs git in a root, and finds its commit.

mod base;
mod history;

pub(crate) use base::Base;
pub(crate) use history::History;

use super::Platform;
use pravo_state::transaction::Commit;
use std::ffi::OsString;
use std::fmt;
use std::fs;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

/// The program git, in a directory.
#[derive(Clone)]
pub(crate) struct Git {
    directory: PathBuf,
    variables: Vec<(OsString, OsString)>,
}

impl Git {
    pub(crate) fn new(directory: &Path, platform: &Platform) -> Self {
        Self {
            directory: directory.to_owned(),
            variables: platform.public_variables(),
        }
    }

    /// Returns a command that changes nothing in the repository, and fetches nothing.
    fn command(&self) -> Command {
        let mut command = Command::new("git");
        command
            .arg("--no-optional-locks")
            .current_dir(&self.directory)
            .env_clear()
            .envs(self.variables.iter().cloned())
            .env("GIT_NO_LAZY_FETCH", "1")
            .stdin(Stdio::null());
        command
    }

    /// Runs git with a text as its input.
    fn run(&self, arguments: &[&str], input: &str) -> io::Result<Output> {
        let mut child = self
            .command()
            .args(arguments)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()?;

        // git may answer before it has read all. If it ends early, its status says so.
        let mut pipe = child.stdin.take().expect("the input is piped");
        std::thread::scope(|scope| {
            scope.spawn(move || pipe.write_all(input.as_bytes()));
            child.wait_with_output()
        })
    }
}

/// Leaves out the environment, which may hold secrets.
impl fmt::Debug for Git {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Git").field(&self.directory).finish()
    }
}

/// Returns the top directory of the checkout that a root lies in.
pub(crate) fn checkout_of(root: &Path) -> Option<&Path> {
    root.ancestors()
        .find(|directory| directory.join(".git").exists())
}

fn is_hash(text: &str) -> bool {
    text.len() >= 40 && text.chars().all(|c| c.is_ascii_hexdigit())
}

/// Returns the commit that is checked out, or `None` outside of a repository and before its first
/// commit. Only an edit of the `tracked` files makes it dirty, so a state or a saved plan does not.
pub(crate) fn commit(root: &Path, tracked: &[&str], platform: &Platform) -> Option<Commit> {
    let repository = checkout_of(root)?.join(".git");
    let commit =
        ask_git(root, &repository, tracked, platform).or_else(|| read_head(&repository))?;
    is_hash(&commit.hash).then_some(commit)
}

fn ask_git(
    root: &Path,
    repository: &Path,
    tracked: &[&str],
    platform: &Platform,
) -> Option<Commit> {
    let output = Git::new(root, platform)
        .command()
        .args(["status", "--porcelain=v2"])
        .args(["--branch", "--no-ahead-behind", "--untracked-files=all"])
        .arg("--")
        .args(tracked)
        .output()
        .ok()?;
    if !output.status.success() {
        // git distrusts the owner of the checkout, so nobody can say that it is clean.
        let commit = read_head(repository)?;
        let dirty = true;
        return Some(Commit { dirty, ..commit });
    }
    let text = String::from_utf8_lossy(&output.stdout);
    let mut lines = text.lines();
    let hash = lines.find_map(|line| line.strip_prefix("# branch.oid "))?;
    Some(Commit {
        hash: hash.to_owned(),
        dirty: lines.any(|line| !line.starts_with('#')),
    })
}

/// Reads `HEAD` directly, for CI containers that have no git.
fn read_head(repository: &Path) -> Option<Commit> {
    let read = |name: &str| fs::read_to_string(repository.join(name)).ok();
    let head = read("HEAD")?;
    let hash = match head.trim().strip_prefix("ref: ") {
        None => head,
        Some(branch) => read(branch).or_else(|| {
            let packed = read("packed-refs")?;
            let mut refs = packed.lines().filter_map(|line| line.split_once(' '));
            Some(refs.find(|(_, name)| *name == branch)?.0.to_owned())
        })?,
    };
    Some(Commit {
        hash: hash.trim().to_owned(),
        dirty: false,
    })
}
