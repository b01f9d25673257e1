//! Answers questions about a root that may not load yet, for `init`: its package, module and
//! imports.

use crate::cue::generate::source_of_import;
use crate::cue::specification::LoadOptions;
use pravo_cue_load::{Disk, Head};
use pravo_model::InputFiles;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// Returns the source of each provider that a root imports, directly or through other packages,
/// with its import path. It works even if the specification does not load, using what can
/// be read of files with errors.
pub fn provider_imports(options: &LoadOptions) -> BTreeMap<String, String> {
    let imports = options.imports(&options.disk()).into_iter();
    imports
        .filter_map(|path| Some((source_of_import(&path)?, path)))
        .collect()
}

impl LoadOptions {
    /// Returns the disk from which the root is read.
    pub(crate) fn disk(&self) -> Disk {
        Disk::new(&self.files)
    }

    /// Returns the CUE modules that the root's module takes from the module cache.
    pub fn dependencies(&self) -> Vec<pravo_cue_load::CachedModule> {
        let root = std::path::absolute(&self.root).unwrap_or_else(|_| self.root.clone());
        match &self.modules {
            Some(cache) => pravo_cue_load::dependencies(&self.disk(), &root, cache),
            None => Vec::new(),
        }
    }

    /// Returns the paths that the root imports, directly or not.
    pub(crate) fn imports(&self, disk: &Disk) -> BTreeSet<String> {
        let root = std::path::absolute(&self.root).unwrap_or_else(|_| self.root.clone());
        pravo_cue_load::imports(disk, &root, self.modules.as_deref())
    }
}

/// Returns the directory of the module that a root belongs to, or the root itself if there is none.
pub fn module_directory(root: &Path) -> PathBuf {
    let absolute = std::path::absolute(root).unwrap_or_else(|_| root.to_owned());
    match pravo_cue_load::module_root(&Disk::default(), &absolute) {
        Some(directory) if directory != absolute => directory,
        _ => root.to_owned(),
    }
}

/// Returns the name of the package in a root, from the first file that has one.
pub fn root_package(files: &InputFiles, root: &Path) -> Option<String> {
    let heads = pravo_cue_load::heads(&Disk::new(files), root).into_iter();
    heads.filter(Head::takes_part).find_map(|head| head.package)
}
