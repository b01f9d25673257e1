//! Hides recovery files from git, since they hold secrets and no usual `.gitignore` fits their
//! name.
//!
//! The pattern goes to `info/exclude`, which belongs to one clone, so no tracked file changes.

use pravo_store::recovery::Recovery;
use std::fs::{self, OpenOptions};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

/// Adds the pattern to the repository around a root, if there is one.
pub(super) fn hide_files(root: &Path) {
    if let Some(Err(error)) = repository_of(root).map(|it| exclude(&it.join("info"))) {
        tracing::warn!(%error, "git does not ignore recovery files");
    }
}

/// Returns the directory that all work trees of a repository share.
fn repository_of(root: &Path) -> Option<PathBuf> {
    let top = root.ancestors().find(|it| it.join(".git").exists())?;

    // In a linked work tree or a submodule, `.git` is a file that names the directory.
    let own = match fs::read_to_string(top.join(".git")) {
        Ok(text) => top.join(text.strip_prefix("gitdir:")?.trim()),
        Err(_) => top.join(".git"),
    };
    Some(match fs::read_to_string(own.join("commondir")) {
        Ok(shared) => own.join(shared.trim()),
        Err(_) => own,
    })
}

fn exclude(directory: &Path) -> io::Result<()> {
    let (path, pattern) = (directory.join("exclude"), Recovery::pattern());
    if fs::read_to_string(&path).is_ok_and(|it| it.lines().any(|line| line == pattern)) {
        return Ok(());
    }

    fs::create_dir_all(directory)?;
    let mut file = OpenOptions::new().create(true).append(true).open(path)?;
    file.write_all(format!("\n{pattern}\n").as_bytes())
}
