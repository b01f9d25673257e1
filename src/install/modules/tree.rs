//! Checks, hashes and copies the files of a downloaded package.

use pravo_provider::package::{checksum_of, sha256};
use std::fs::{self, Metadata};
use std::io;
use std::path::{Path, PathBuf};

/// The target of a link that was cut. Nothing has this name.
const NOWHERE: &str = "not-in-the-package";

/// Makes each link that leads to nothing in the package lead nowhere, and returns their names. They
/// are not removed, so that a module which needs one fails instead of losing a file.
pub(super) fn cut_stray_links(directory: &Path) -> io::Result<Vec<String>> {
    let directory = directory.canonicalize()?;
    let mut stray = Vec::new();
    for (name, about) in entries(&directory)? {
        let path = directory.join(&name);
        if about.is_symlink() && !is_harmless(&directory, &path, &fs::read_link(&path)?) {
            stray.push(name);
        }
    }

    for name in &stray {
        fs::remove_file(directory.join(name))?;
        std::os::unix::fs::symlink(NOWHERE, directory.join(name))?;
    }
    Ok(stray.iter().map(|it| it.display().to_string()).collect())
}

/// Returns the hash of all files and links. Fails if a link does not lead to something in the
/// package.
pub(super) fn checked_hash(directory: &Path) -> io::Result<String> {
    let directory = directory.canonicalize()?;
    let mut sums = Vec::new();

    for (name, about) in entries(&directory)? {
        let path = directory.join(&name);
        let shown = name.display().to_string();
        if about.is_symlink() {
            let target = fs::read_link(&path)?;
            if !is_harmless(&directory, &path, &target) {
                return Err(io::Error::other(format!(
                    "its link {shown:?} leads to nothing in the package"
                )));
            }
            sums.push((
                shown + "/link",
                sha256(target.as_os_str().as_encoded_bytes())?,
            ));
        } else if about.is_file() {
            sums.push((shown, sha256(fs::File::open(path)?)?));
        }
    }
    checksum_of(sums)
}

/// Every step has to stay inside, because the directory gets another name and other neighbours.
fn is_harmless(directory: &Path, link: &Path, target: &Path) -> bool {
    let start = link.parent().unwrap_or(directory);
    if target == Path::new(NOWHERE) && start.join(target).symlink_metadata().is_err() {
        return true;
    }
    target.ancestors().all(|steps| {
        start
            .join(steps)
            .canonicalize()
            .is_ok_and(|it| it.starts_with(directory))
    })
}

pub(super) fn size(directory: &Path) -> io::Result<u64> {
    Ok(entries(directory)?
        .iter()
        .map(|(_, about)| about.len())
        .sum())
}

pub(super) fn copy(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir(to)?;
    for (name, about) in entries(from)? {
        if about.is_dir() {
            fs::create_dir(to.join(name))?;
        } else if about.is_symlink() {
            std::os::unix::fs::symlink(fs::read_link(from.join(&name))?, to.join(name))?;
        } else {
            fs::copy(from.join(&name), to.join(name))?;
        }
    }
    Ok(())
}

/// Returns the path of a directory in a package, with a slash before each step. A pattern has to
/// match exactly one.
pub(super) fn subdirectory(package: &Path, pattern: &str) -> Result<String, String> {
    let mut found = vec![String::new()];
    for step in pattern.split('/').filter(|it| !it.is_empty()) {
        let wanted = glob::Pattern::new(step).ok();
        let matches =
            |name: &String| name == step || wanted.as_ref().is_some_and(|it| it.matches(name));

        let mut below = Vec::new();
        for parent in found {
            let entries = fs::read_dir(package.join(parent.trim_start_matches('/')));
            let directories = entries
                .into_iter()
                .flatten()
                .flatten()
                .filter(|it| it.path().is_dir());
            let names = directories.filter_map(|it| it.file_name().into_string().ok());
            below.extend(names.filter(matches).map(|name| format!("{parent}/{name}")));
        }
        found = below;
    }

    let pattern = pattern.trim_matches('/');
    match <[String; 1]>::try_from(found) {
        Ok([only]) => Ok(only),
        Err(none) if none.is_empty() => Err(format!("it has no directory {pattern}")),
        Err(_) => Err(format!("several of its directories match {pattern}")),
    }
}

/// Lists all that is below a directory, each directory before its content. No link is followed.
fn entries(directory: &Path) -> io::Result<Vec<(PathBuf, Metadata)>> {
    let mut found = Vec::new();
    let mut open = vec![PathBuf::new()];
    while let Some(parent) = open.pop() {
        for entry in fs::read_dir(directory.join(&parent))? {
            let entry = entry?;
            let name = parent.join(entry.file_name());
            let about = entry.metadata()?;
            if about.is_dir() {
                open.push(name.clone());
            }
            found.push((name, about));
        }
    }
    Ok(found)
}
