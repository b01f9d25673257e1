//! Finds the git commit of a root.

use super::Platform;
use pravo_state::transaction::Commit;
use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};

const TERRAFORM_FILES: &[&str] = &[
    "*.tf",
    "*.tf.json",
    "*.tofu",
    "*.tofu.json",
    "*.tfvars",
    "*.tfvars.json",
    ":(exclude).terraform",
];

/// Returns the commit that is checked out, or `None` outside of a repository and before its first
/// commit.
pub(crate) fn commit(root: &Path, platform: &Platform) -> Option<Commit> {
    let mut directories = root.ancestors().map(|directory| directory.join(".git"));
    let repository = directories.find(|directory| directory.exists())?;
    let commit = ask_git(root, &repository, platform).or_else(|| read_head(&repository))?;
    let is_hash = commit.hash.len() >= 40 && commit.hash.chars().all(|c| c.is_ascii_hexdigit());
    is_hash.then_some(commit)
}

/// Only source files count as changes: a state or a saved plan beside them is none.
fn ask_git(root: &Path, repository: &Path, platform: &Platform) -> Option<Commit> {
    let output = Command::new("git")
        .args(["--no-optional-locks", "status", "--porcelain=v2"])
        .args(["--branch", "--no-ahead-behind", "--untracked-files=all"])
        .args(["--", "*.cue", ":(exclude)cue.mod"])
        .args(if pravo_spec::terraform::is_folder(root) {
            TERRAFORM_FILES
        } else {
            &[]
        })
        .current_dir(root)
        .env_clear()
        .envs(platform.public_variables())
        .stdin(Stdio::null())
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
