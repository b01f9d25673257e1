//! The directories in which the package of an import path may be.

use super::Parts;
use crate::module::{Dependency, Module};
use crate::path;

impl Module {
    /// Returns the directory that a package has if it belongs to this module.
    pub(super) fn own_directory(&self, parts: &Parts) -> Option<String> {
        let fits =
            !self.path.is_empty() && parts.version.as_deref().is_none_or(|it| it == self.major());
        let rest = path::below(self.base(), &parts.path).filter(|_| fits)?;
        Some(path::join(&self.root, rest))
    }

    /// Returns the directories of a package below `cue.mod`. The generated one is first.
    pub(super) fn vendored_directories(&self, parts: &Parts) -> [String; 3] {
        ["gen", "usr", "pkg"]
            .map(|kind| path::join(&self.root, &format!("cue.mod/{kind}/{}", parts.path)))
    }

    /// Returns the dependency that a package belongs to, and its path in there.
    pub(super) fn dependency_with<'a>(&self, parts: &'a Parts) -> Option<(&Dependency, &'a str)> {
        let candidates = self.deps.iter().filter_map(|dep| {
            let (base, major) = dep.path.split_once('@').unwrap_or((&dep.path, "v0"));
            let fits = match parts.version.as_deref() {
                Some(version) => version == major,
                None => !dep.version.is_empty(),
            };
            Some((dep, path::below(base, &parts.path).filter(|_| fits)?))
        });
        candidates.max_by_key(|(dep, _)| dep.path.len())
    }

    /// Returns the directory of a dependency: its replacement, or its place in the module cache.
    pub(super) fn root_of(&self, dep: &Dependency, cache: Option<&str>) -> Option<String> {
        if let Some(directory) = dep.directory() {
            return Some(path::join(&self.root, directory));
        }
        let base = dep.path.split('@').next().unwrap_or_default();
        Some(path::join(
            cache?,
            &format!("mod/extract/{}@{}", escaped(base), dep.version),
        ))
    }
}

/// Returns a module path as the name of a directory, in which capital letters are marked.
fn escaped(path: &str) -> String {
    let mut out = String::with_capacity(path.len());
    for c in path.chars() {
        if c.is_ascii_uppercase() {
            out.push('!');
        }
        out.push(c.to_ascii_lowercase());
    }
    out
}
