//! Checks, hashes and copies the files of a downloaded package.

use pravo_provider::package::{checksum_of, sha256};
use std::fs::{self, Metadata};
use std::io;
use std::path::{Path, PathBuf};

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
            if !stays_inside(&directory, &path, &target) {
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
fn stays_inside(directory: &Path, link: &Path, target: &Path) -> bool {
    let start = link.parent().unwrap_or(directory);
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

/// Returns the path of a directory in a package, with a slash before each step. `*` stands for the
/// only entry.
pub(super) fn subdirectory(package: &Path, pattern: &str) -> Result<String, String> {
    let missing = || format!("it has no directory {}", pattern.trim_matches('/'));
    let mut path = package.to_owned();
    let mut text = String::new();

    for step in pattern.split('/').filter(|it| !it.is_empty()) {
        let names = Vec::from_iter(
            fs::read_dir(&path)
                .into_iter()
                .flatten()
                .flatten()
                .map(|it| it.file_name()),
        );
        let name = match &names[..] {
            [only] if step == "*" => only.to_str().ok_or_else(missing)?,
            _ => step,
        };
        path.push(name);
        text = format!("{text}/{name}");
    }
    if path.is_dir() {
        Ok(text)
    } else {
        Err(missing())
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
