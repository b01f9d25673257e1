//! The entry to the library: a root, and the options for working on it.
//!
//! Each front end opens one [`Project`]. Its operations are in the files that are named after them,
//! such as `plan.rs` and `drift.rs`.
//!
//! A project holds nothing that it has read, and no lock or process. That is why it never goes out
//! of date, and why threads can share it.
//!
//! Read next: `invocation.rs`, `storage.rs` and `context.rs` are the stages of an operation.

mod options;

pub use options::{Listener, ProjectOptions};

use crate::error::Error;
use crate::other_roots::OtherRoots;
use crate::platform::{self, Platform};
use std::collections::BTreeMap;
use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

/// A directory with a specification, and the state that it names.
///
/// Each operation reads the files and the state afresh, so a project can stay open for any time.
/// It is cheap to clone, and can be shared between threads. Calls block: in async code, make them
/// from a blocking thread.
#[derive(Clone)]
pub struct Project {
    pub(crate) root: PathBuf,
    /// The directory that providers run in. It is the root, except during an adoption.
    pub(crate) provider_dir: PathBuf,
    /// The path by which the caller has named the root, unless that is `.`.
    pub(crate) typed_root: Option<String>,
    pub(crate) options: Arc<ProjectOptions>,
    pub(crate) platform: Arc<Platform>,
    /// The other roots, if this is one of several that are planned together.
    pub(crate) other_roots: Option<Arc<dyn OtherRoots>>,
    /// The contents of the pipes that were read, since a second read would find them empty.
    pub(crate) pipes: Arc<Mutex<BTreeMap<PathBuf, Vec<u8>>>>,
}

impl Project {
    /// Opens the root in a directory, without reading any file yet. A relative `dir`, and relative
    /// paths in the environment, start from the current directory.
    ///
    /// # Errors
    /// Fails if `dir` is not a directory.
    pub fn open(dir: impl AsRef<Path>, mut options: ProjectOptions) -> Result<Self, Error> {
        let dir = dir.as_ref();
        let start = platform::current_dir()?;
        let root = resolve_directory(dir)
            .map_err(|error| format!("cannot run in {}: {error}", dir.display()))?;

        // The process may change its directory later, so relative paths are tied to the present
        // one.
        options.provider_host = options.provider_host.map(|program| start.join(program));
        let platform = Platform::new(std::mem::take(&mut options.environment), start);

        Ok(Self {
            provider_dir: root.clone(),
            root,
            typed_root: Some(dir.display().to_string()).filter(|it| it != "."),
            options: Arc::new(options),
            platform: Arc::new(platform),
            other_roots: None,
            pipes: Arc::default(),
        })
    }

    /// Returns the same project with other options. The environment can't be changed.
    pub fn with_options(&self, change: impl FnOnce(&mut ProjectOptions)) -> Self {
        let mut project = self.clone();
        change(Arc::make_mut(&mut project.options));
        project
    }

    /// Returns true if the root is a Terraform folder, and not CUE.
    pub fn is_terraform(&self) -> bool {
        self.options
            .is_terraform
            .unwrap_or_else(|| pravo_spec::terraform::is_folder(&self.root))
    }

    /// Returns true if the root has a `.cue` file that is part of a specification. A directory
    /// without any configuration is neither this nor a Terraform folder.
    pub fn is_cue(&self) -> bool {
        pravo_spec::terraform::has_cue_file(&self.root)
    }

    /// Returns the files in the root that look like CUE but are not read, such as `main.cue.txt`.
    ///
    /// # Errors
    /// Fails if the directory can't be read.
    pub fn misnamed_files(&self) -> Result<Vec<String>, Error> {
        pravo_spec::misnamed(&self.root)
            .map_err(|error| Error::failed(format!("cannot read {}: {error}", self.root.display())))
    }

    /// Returns the variables that [`ProjectOptions::inject_vars`] would set now, such as `os`.
    pub fn system_variables(&self) -> Vec<(String, String)> {
        self.platform.system_variables(&self.root)
    }

    /// Returns the directory of shared CUE modules, or `None` if the environment names no home.
    pub fn module_cache_dir(&self) -> Option<PathBuf> {
        self.platform.module_cache_dir()
    }

    /// Returns the absolute path of the root.
    pub fn root(&self) -> &Path {
        &self.root
    }
}

impl fmt::Debug for Project {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Project")
            .field("root", &self.root)
            .finish_non_exhaustive()
    }
}

/// Returns the absolute path of a directory that can be entered.
fn resolve_directory(dir: &Path) -> std::io::Result<PathBuf> {
    let absolute = dir.canonicalize()?;

    // With the dot, this fails for a file, and for a directory without the right to enter it.
    absolute.join(".").metadata()?;
    Ok(absolute)
}
