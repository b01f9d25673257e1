//! The files that `pravo init` writes: those of the module that a root belongs to.

use crate::error::Error;
use pravo_model::{InputFiles, NewFile};
use pravo_spec::generate::{GeneratedFile, is_part};
use pravo_spec::{module_directory, root_package};
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

/// The module file, from the directory of the module.
const MODULE: &str = "cue.mod/module.cue";

/// The newest version of the language that pravo knows.
const NEWEST_LANGUAGE: &str = "v0.17.0";

/// A version that is enough for pravo's own packages.
const OLDER_LANGUAGE: &str = "v0.16.0";

/// Returns true if a parent directory inside the module has files of the root's package.
fn has_namesake_above(here: &Path, module: &Path) -> bool {
    let package = root_package(&InputFiles::default(), here);
    let mut above = here
        .ancestors()
        .skip(1)
        .take_while(|directory| directory.starts_with(module));
    above.any(|directory| root_package(&InputFiles::default(), directory) == package)
}

/// The directory of a module. Several roots below it share its packages.
pub(super) struct Module {
    root: PathBuf,
    directory: PathBuf,
}

impl Module {
    /// The module of the root in this directory: the nearest above, else one in the root itself.
    ///
    /// CUE joins the files of one package from all directories of a module above it. Where those
    /// are another root, two states would manage its resources, so this root gets its own module.
    pub(super) fn of(root: &Path) -> Self {
        let directory =
            Some(module_directory(root)).filter(|directory| !has_namesake_above(root, directory));
        Self {
            root: root.to_owned(),
            directory: directory.unwrap_or_else(|| root.to_owned()),
        }
    }

    /// Returns a path as messages name it: relative if it is inside the root.
    fn shown(&self, path: &Path) -> String {
        path.strip_prefix(&self.root)
            .unwrap_or(path)
            .display()
            .to_string()
    }

    /// Creates the module file unless it exists. Returns true if it was created.
    pub(super) fn make(&self) -> Result<bool, Error> {
        if self.directory.join(MODULE).exists() {
            return Ok(false);
        }
        self.write_module(NEWEST_LANGUAGE)
    }

    /// Makes git ignore the generated packages, which are tens of megabytes for a large provider.
    pub(super) fn ignore_generated(&self) -> Result<bool, Error> {
        self.write(&GeneratedFile {
            path: "cue.mod/gen/pravo.dev/.gitignore".to_owned(),
            bytes: b"*\n".to_vec(),
        })
    }

    /// Gives a new module the older language version, which more releases of `cue` accept, unless
    /// that changes the errors of the specification.
    pub(super) fn lower_language<T: PartialEq>(&self, errors: impl Fn() -> T) -> Result<(), Error> {
        let before = errors();
        self.write_module(OLDER_LANGUAGE)?;
        if errors() != before {
            self.write_module(NEWEST_LANGUAGE)?;
        }
        Ok(())
    }

    fn write_module(&self, language: &str) -> Result<bool, Error> {
        let path = pravo_spec::generate::module_path(
            &root_package(&InputFiles::default(), &self.root).unwrap_or_default(),
        );
        let text = format!("module: \"{path}\"\nlanguage: version: \"{language}\"\n");
        self.write(&GeneratedFile {
            path: MODULE.to_owned(),
            bytes: text.into_bytes(),
        })
    }

    /// Writes the files of a package and removes those of types that the provider no longer has.
    /// Returns the directories in which something changed.
    pub(super) fn write_package(&self, files: &[GeneratedFile]) -> Result<BTreeSet<String>, Error> {
        let mut changed = BTreeSet::new();
        let directory = |path: &Path| path.parent().unwrap_or(Path::new("")).to_owned();
        let location = |file: &GeneratedFile| self.directory.join(&file.path);
        for file in files {
            if self.write(file)? {
                changed.insert(directory(&location(file)));
            }
        }
        let kept: BTreeSet<PathBuf> = files.iter().map(location).collect();
        let directories: BTreeSet<PathBuf> = kept.iter().map(|path| directory(path)).collect();
        for directory in directories {
            let unreadable =
                |error: std::io::Error| format!("cannot read {}: {error}", directory.display());
            for entry in fs::read_dir(&directory).map_err(unreadable)? {
                let entry = entry.map_err(unreadable)?;
                let path = entry.path();
                if entry.file_name().to_str().is_some_and(is_part) && !kept.contains(&path) {
                    fs::remove_file(&path)
                        .map_err(|error| format!("cannot remove {}: {error}", self.shown(&path)))?;
                    changed.insert(directory.clone());
                }
            }
        }
        let changed = changed.iter().map(|directory| self.shown(directory));
        Ok(changed.collect())
    }

    /// Writes a file atomically, unless it already has this content. Returns true if it was
    /// written.
    pub(super) fn write(&self, file: &GeneratedFile) -> Result<bool, Error> {
        let path = self.directory.join(&file.path);
        if fs::read(&path).is_ok_and(|old| old == file.bytes) {
            return Ok(false);
        }
        let failed = |error: std::io::Error| {
            Error::failed(format!("cannot write {}: {error}", self.shown(&path)))
        };
        let directory = path.parent().unwrap_or(Path::new("."));
        fs::create_dir_all(directory).map_err(failed)?;
        NewFile::beside(&path, NewFile::SHARED)
            .and_then(|new| new.with(&file.bytes)?.replace())
            .map_err(failed)?;
        Ok(true)
    }
}
