//! Holds what a command has read of its checkout, so that all its steps work on the same text.
//!
//! A command may load a root many times: for its settings, for each round, and for `-base`. In
//! between, a pipe has run empty, and people save drafts, commit and select other workspaces.

use crate::platform::git::MergeBases;
use pravo_model::InputFiles;
use pravo_model::transaction::Commit;
use pravo_terraform::ParsedFiles;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

/// The inputs of one command. Each is read on its first use.
pub(crate) struct CommandInputs {
    /// The sources, variable files and settings, the selected workspace, and what `init` has left.
    pub(crate) files: InputFiles,
    /// Those of them that are in Terraform's language.
    pub(crate) parsed: ParsedFiles,
    /// The commits that `-base` leads to.
    pub(crate) bases: MergeBases,
    /// The commit that is checked out, by root. Whether it is dirty depends on the root.
    commits: Mutex<BTreeMap<PathBuf, Option<Commit>>>,
}

impl CommandInputs {
    pub(crate) fn new(files: InputFiles) -> Self {
        Self {
            files,
            parsed: ParsedFiles::default(),
            bases: MergeBases::default(),
            commits: Mutex::default(),
        }
    }

    /// Returns the commit of a root, as `ask_git` has first reported it.
    pub(crate) fn commit(
        &self,
        root: &Path,
        ask_git: impl FnOnce() -> Option<Commit>,
    ) -> Option<Commit> {
        let mut commits = self.commits.lock().unwrap_or_else(PoisonError::into_inner);
        let commit = commits.entry(root.to_owned()).or_insert_with(ask_git);
        commit.clone()
    }
}
