//! The entry to the library: a root, and the options for working on it.
//!
//! Each front end opens one [`Project`]. Its operations are in the files that are named after them,
//! such as `plan.rs` and `drift.rs`.
//!
//! A project holds no lock or process, and of what it has read only the contents of pipes. That is
//! why it never goes out of date, and why threads can share it. An operation of several steps takes
//! [`Project::for_one_command`] first, and so does the command line.
//!
//! Read next: `invocation.rs`, `storage.rs` and `context.rs` are the stages of an operation.

mod options;

pub use options::{Listener, ProjectOptions};

use crate::error::Error;
use crate::inputs::CommandInputs;
use crate::other_roots::OtherRoots;
use crate::platform::{self, Platform};
use pravo_model::InputFiles;
use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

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
    /// The disk, which remembers only pipes.
    pub(crate) disk: InputFiles,
    /// The inputs that all operations share, if the project is open for one command.
    pub(crate) inputs: Option<Arc<CommandInputs>>,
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
            disk: InputFiles::default(),
            inputs: None,
        })
    }

    /// Returns the same project with other options. The environment can't be changed.
    pub fn with_options(&self, change: impl FnOnce(&mut ProjectOptions)) -> Self {
        let mut project = self.clone();
        change(Arc::make_mut(&mut project.options));
        project
    }

    /// Returns the same project for one command, whose operations together read each input once.
    #[doc(hidden)]
    pub fn for_one_command(&self) -> Self {
        self.with_inputs(self.command_inputs())
    }

    /// Returns the same project for a command that installs or writes inputs, and then reads them.
    pub(crate) fn for_writing_inputs(&self) -> Self {
        self.with_inputs(Arc::new(CommandInputs::new(self.disk.live())))
    }

    pub(crate) fn with_inputs(&self, inputs: Arc<CommandInputs>) -> Self {
        Self {
            inputs: Some(inputs),
            ..self.clone()
        }
    }

    /// Returns the inputs of the command, or new ones if each operation is a command of its own.
    pub(crate) fn command_inputs(&self) -> Arc<CommandInputs> {
        let of_operation = || Arc::new(CommandInputs::new(self.disk.frozen()));
        self.inputs.clone().unwrap_or_else(of_operation)
    }

    pub(crate) fn files(&self) -> &InputFiles {
        self.inputs.as_ref().map_or(&self.disk, |it| &it.files)
    }

    /// Returns true if the root is a Terraform folder, and not CUE.
    pub fn is_terraform(&self) -> bool {
        self.options
            .is_terraform
            .unwrap_or_else(|| pravo_spec::terraform::is_folder(self.files(), &self.root))
    }

    /// Returns true if the root has a `.cue` file that is part of a specification. A directory
    /// without any configuration is neither this nor a Terraform folder.
    pub fn is_cue(&self) -> bool {
        pravo_spec::terraform::has_cue_file(self.files(), &self.root)
    }

    /// Returns the files in the root that look like CUE but are not read, such as `main.cue.txt`.
    ///
    /// # Errors
    /// Fails if the directory can't be read.
    pub fn misnamed_files(&self) -> Result<Vec<String>, Error> {
        pravo_spec::misnamed(self.files(), &self.root)
            .map_err(|error| Error::failed(format!("cannot read {}: {error}", self.root.display())))
    }

    /// Returns the content of an input file. That of a pipe is still there for the next reader.
    ///
    /// # Errors
    /// Fails if it can't be read.
    #[doc(hidden)]
    pub fn read_input(&self, path: &Path) -> std::io::Result<Vec<u8>> {
        self.files().read(&self.root.join(path))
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
