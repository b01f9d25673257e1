//! Lists the files of the checkout, and compares them with other commits.
//!
//! A job may read many commits, so two running git commands serve them all. Where those can't
//! answer, git is called for the one commit or file.

use crate::platform::git::Git;
use crate::platform::git::batch::BatchCommand;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

pub(super) struct Checkout {
    pub(super) git: Git,
    pub(super) tracked: BTreeSet<PathBuf>,
    /// The files that tools have installed or generated. Any other new file is an edit.
    pub(super) generated: BTreeSet<String>,
    /// The commit of the checkout, if no tracked file is edited.
    clean_commit: Option<String>,
    diffs: BatchCommand,
    contents: BatchCommand,
}

/// A file as another commit has it.
pub(super) struct TreeEntry {
    pub(super) mode: String,
    object: String,
}

impl Checkout {
    pub(super) fn list(git: &Git) -> Result<Self, String> {
        let git = &git.fetching_files();
        let mut tracked = BTreeSet::new();
        let mut generated = BTreeSet::new();
        for line in git.names(&["ls-files", "-zt", "--cached", "--others", "--directory"])? {
            match line.split_once(' ').unwrap_or_default() {
                ("?", name) if name.split('/').any(is_generated) => {
                    generated.insert(name.to_owned())
                }
                ("?", _) => continue,
                (_, name) => tracked.insert(git.directory.join(name)),
            };
        }
        let ignored = ["ls-files", "-zoi", "--directory", "--exclude-standard"];
        generated.extend(git.names(&ignored)?);

        let diff = &[
            "diff-tree",
            "--stdin",
            "-r",
            "-z",
            "--no-commit-id",
            "--ignore-submodules=none",
        ];
        Ok(Self {
            git: git.clone(),
            tracked,
            generated,
            clean_commit: clean_commit(git),
            diffs: BatchCommand::new(git, diff),
            contents: BatchCommand::new(git, &["cat-file", "--batch=", "--filters"]),
        })
    }

    /// Returns the entries in which a commit differs from the checkout.
    pub(super) fn diff(&self, commit: &str) -> Result<BTreeMap<PathBuf, TreeEntry>, String> {
        let batched = self
            .clean_commit
            .as_ref()
            .map(|own| self.diffs.request(&format!("{own} {commit}")));
        let output = match batched {
            Some(Ok(output)) if output.starts_with(b":") => output,
            _ => {
                let diff = ["diff", "--raw", "--no-abbrev", "--no-renames", "-z"];
                let rest = ["--ignore-submodules=untracked", commit, "--"];
                self.git.bytes_for(&[&diff[..], &rest].concat(), "")?
            }
        };

        let output = String::from_utf8_lossy(&output);
        let mut entries = BTreeMap::new();
        for [header, name] in Vec::from_iter(output.split('\0')).as_chunks().0 {
            // The header has the old and the new mode, and then the old and the new object.
            let mut words = header.trim_start_matches(':').split(' ').map(str::to_owned);
            let mode = words.next().unwrap_or_default();
            let object = words.nth(1).unwrap_or_default();
            entries.insert(self.git.directory.join(name), TreeEntry { mode, object });
        }
        Ok(entries)
    }

    /// Returns the content that a checkout of a commit gives a file. `entry` is that of a regular
    /// file, if it is known.
    pub(super) fn content(
        &self,
        commit: &str,
        name: &Path,
        entry: Option<&TreeEntry>,
    ) -> Result<Vec<u8>, String> {
        let name = name.to_string_lossy();
        if let Some(entry) = entry
            && !name.contains(char::is_whitespace)
            && let Ok(output) = self.contents.request(&format!("{} {name}", entry.object))
            && let [b'\n', content @ .., b'\n'] = &output[..]
        {
            return Ok(content.to_vec());
        }
        self.git
            .bytes_for(&["cat-file", "--filters", &format!("{commit}:{name}")], "")
    }
}

fn is_generated(name: &str) -> bool {
    name.starts_with('.') || name == "cue.mod" || name.contains(".tfvars")
}

fn clean_commit(git: &Git) -> Option<String> {
    let status = [
        "status",
        "--porcelain=v2",
        "--branch",
        "--no-ahead-behind",
        "-uno",
        "--ignore-submodules=untracked",
    ];
    let commit = crate::platform::git::parse_status(&git.text(&status).ok()?)?;
    (!commit.dirty).then_some(commit.hash)
}
