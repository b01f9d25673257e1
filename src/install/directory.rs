//! Filesystem mirrors: packages in a directory, unpacked or as archives.

use pravo_provider::package::{directories, unpacked};
use pravo_provider::{Source, Version};
use std::path::{Path, PathBuf};

/// A package in a directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Package {
    /// The directory of its files.
    Unpacked(PathBuf),
    /// Its archive.
    Packed(PathBuf),
}

/// Returns the packages of a provider for a platform in a mirror. Of a version that is there in
/// both forms the unpacked one comes first.
pub(crate) fn packages(mirror: &Path, source: &Source, platform: &str) -> Vec<(Version, Package)> {
    let ready = unpacked(mirror, source, platform).into_iter();
    let ready = ready.map(|(version, directory)| (version, Package::Unpacked(directory)));
    let start = format!("terraform-provider-{}_", source.kind);
    let end = format!("_{platform}.zip");
    let archive = |path: PathBuf| {
        let name = path.file_name()?.to_str()?.to_lowercase();
        let version = name.strip_prefix(&start)?.strip_suffix(&end)?;
        Some((Version::parse(version)?, Package::Packed(path)))
    };
    let directories = directories(mirror, source).into_iter();
    let entries = directories.filter_map(|directory| std::fs::read_dir(directory).ok());
    let paths = entries.flatten().flatten().map(|entry| entry.path());
    ready.chain(paths.filter_map(archive)).collect()
}
