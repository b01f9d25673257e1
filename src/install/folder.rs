//! Filesystem mirrors: packages in a folder, unpacked or as archives.

use pravo_provider::package::{folders, platform, unpacked};
use pravo_provider::{Source, Version};
use std::path::{Path, PathBuf};

/// A package in a folder.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Package {
    /// The folder of its files.
    Unpacked(PathBuf),
    /// Its archive.
    Packed(PathBuf),
}

/// Returns the packages of a provider for this machine in a mirror. Of a version that is there in
/// both forms the unpacked one comes first.
pub(crate) fn packages(mirror: &Path, source: &Source) -> Vec<(Version, Package)> {
    let ready = unpacked(mirror, source).into_iter();
    let ready = ready.map(|(version, folder)| (version, Package::Unpacked(folder)));
    let start = format!("terraform-provider-{}_", source.kind);
    let end = format!("_{}.zip", platform());
    let archive = |path: PathBuf| {
        let name = path.file_name()?.to_str()?.to_lowercase();
        let version = name.strip_prefix(&start)?.strip_suffix(&end)?;
        Some((Version::parse(version)?, Package::Packed(path)))
    };
    let folders = folders(mirror, source).into_iter();
    let entries = folders.filter_map(|folder| std::fs::read_dir(folder).ok());
    let paths = entries.flatten().flatten().map(|entry| entry.path());
    ready.chain(paths.filter_map(archive)).collect()
}
