//! Lists all that a package imports, even if some of it does not exist yet or has errors.

use super::Parts;
use crate::disk::Disk;
use crate::heads::{Head, preambles};
use crate::module::{self, Module};
use crate::path;
use pravo_cue::builtin::StandardLibrary;
use pravo_cue::eval::Evaluator;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The directory of a package, and the highest directory whose files may belong to it too.
type Place = (String, String);

/// Returns the import paths of the package in a directory, and of all that it imports in turn.
/// Generated packages are not looked into. `cache` is the module cache.
pub fn imports(disk: &Disk, dir: &Path, cache: Option<&Path>) -> BTreeSet<String> {
    survey(disk, dir, cache, &mut |_| {})
}

/// A file of a package or of its imports.
pub struct UsedFile<'a> {
    /// Its directory.
    pub directory: &'a Path,
    /// Its content.
    pub bytes: &'a [u8],
    /// True if it belongs to an imported package.
    pub is_imported: bool,
}

/// Like [`imports`], and shows each file that it reads to `visit`.
pub fn survey(
    disk: &Disk,
    dir: &Path,
    cache: Option<&Path>,
    visit: &mut dyn FnMut(UsedFile<'_>),
) -> BTreeSet<String> {
    let start = path::clean(&dir.to_string_lossy());
    let cache = cache.map(|it| path::clean(&it.to_string_lossy()));
    let module = module_of(disk, &start);
    let top = module.as_ref().map_or(&start, |it| &it.root).clone();

    let mut found = BTreeSet::new();
    let mut open = vec![(start, top)];
    while let Some(place) = open.pop() {
        let files = files(disk, &place);
        for (directory, head) in &files {
            visit(UsedFile {
                directory,
                bytes: &head.bytes,
                is_imported: !found.is_empty(),
            });
        }

        for import in files.into_iter().flat_map(|(_, head)| head.imports) {
            let parts = Parts::of(&import);
            if found.insert(import)
                && let Some(module) = &module
            {
                open.extend(places(module, &parts, cache.as_deref()));
            }
        }
    }
    found
}

/// A dependency that is read from the module cache.
pub struct CachedModule {
    /// Its path, without the major version.
    pub path: String,
    /// Its exact version.
    pub version: String,
    /// Its directory, which may not exist yet.
    pub directory: PathBuf,
    /// True if the package imports it, as far as the modules that are in the cache show.
    pub is_imported: bool,
}

/// Returns the dependencies that the module around a directory lists and does not replace.
pub fn dependencies(disk: &Disk, dir: &Path, cache: &Path) -> Vec<CachedModule> {
    let module = module_of(disk, &path::clean(&dir.to_string_lossy()));
    let Some(module) = module.filter(|it| !it.deps.is_empty()) else {
        return Vec::new();
    };

    let mut imported = BTreeSet::new();
    for import in imports(disk, dir, Some(cache)) {
        let parts = Parts::of(&import);
        let is_vendored = module
            .vendored_directories(&parts)
            .iter()
            .any(|it| disk.kind(it).is_some());
        if !is_vendored && let Some((dependency, _)) = module.dependency_with(&parts) {
            imported.insert(&dependency.path);
        }
    }

    let cache = cache.to_string_lossy();
    module
        .deps
        .iter()
        .filter(|it| it.replaced.is_none())
        .filter_map(|dependency| {
            Some(CachedModule {
                path: Parts::of(&dependency.path).path,
                version: dependency.version.clone(),
                directory: module.root_of(dependency, Some(&cache))?.into(),
                is_imported: imported.contains(&dependency.path),
            })
        })
        .collect()
}

/// Returns the module around a directory. The errors of its file are left for loading to report.
fn module_of(disk: &Disk, dir: &str) -> Option<Module> {
    let mut evaluator = Evaluator::new(Arc::new(StandardLibrary));
    module::find(&mut evaluator, disk, dir, false).ok()?
}

fn places(module: &Module, parts: &Parts, cache: Option<&str>) -> Vec<Place> {
    let own = module
        .own_directory(parts)
        .map(|it| (it, module.root.clone()));
    let [_generated, vendored @ ..] = module.vendored_directories(parts);
    let in_dependency = module
        .dependency_with(parts)
        .and_then(|(dependency, rest)| {
            let root = module.root_of(dependency, cache)?;
            Some((path::join(&root, rest), root))
        });
    own.into_iter()
        .chain(vendored.map(|it| (it.clone(), it)))
        .chain(in_dependency)
        .collect()
}

/// Returns the files of a directory and those of the same package above it, with their directories.
fn files<'a>(disk: &Disk, (directory, top): &'a Place) -> Vec<(&'a Path, Head)> {
    let read = |directory: &'a Path| {
        preambles(disk, directory)
            .into_iter()
            .filter(Head::takes_part)
            .map(move |head| (directory, head))
    };
    let mut files = Vec::from_iter(read(directory.as_ref()));
    let packages = BTreeSet::from_iter(files.iter().filter_map(|(_, it)| it.package.clone()));

    let above = Path::new(directory)
        .ancestors()
        .skip(1)
        .take_while(|it| it.starts_with(top));
    files.extend(above.flat_map(read).filter(|(_, it)| {
        it.package
            .as_ref()
            .is_some_and(|name| packages.contains(name))
    }));
    files
}
