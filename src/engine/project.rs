//! A root of a specification, and the options that all operations on it share.

use crate::error::Error;
use crate::platform::{self, Platform};
use pravo_actors::LogMask;
use pravo_plan::Refresh;
use pravo_state::Event;
use pravo_terraform::Assignment;
use std::ffi::OsString;
use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

/// A function that receives events. It may be called on any thread.
pub type Listener = Arc<dyn Fn(&Event) + Send + Sync>;

/// The options of a [`Project`]. Start from the default and set the fields that you need.
#[derive(Clone)]
#[non_exhaustive]
pub struct ProjectOptions {
    /// The environment variables for pravo, the specification and the providers. There are none by
    /// default; pass `std::env::vars_os().collect()` to behave like the command line.
    pub environment: Vec<(OsString, OsString)>,
    /// The tags, each as `NAME=VALUE`, as `-t` takes them.
    pub tags: Vec<String>,
    /// If true, fields with `@tag(NAME,var=os)` and the like are set, as with `-T`.
    pub inject_vars: bool,
    /// For a Terraform folder, the values of `-var` and `-var-file`. The later one wins.
    pub variables: Vec<Assignment>,
    /// For a Terraform folder, the workspace. The default is `TF_WORKSPACE`, or else the selected
    /// one.
    pub workspace: Option<String>,
    /// The actor that locks, plans and the log record. The default is `PRAVO_ACTOR`.
    pub actor: Option<String>,
    /// The reason that they record. The default is `PRAVO_REASON`.
    pub reason: Option<String>,
    /// The command that they record.
    pub command: String,
    /// The number of provider calls that may run at once. The default is 10.
    pub parallelism: usize,
    /// The program that serves the bundled providers: the `pravo` binary, or one that calls
    /// [`serve_bundled_provider`](crate::serve_bundled_provider) first. Without it, these providers
    /// are installed like any other.
    pub provider_host: Option<PathBuf>,
    /// If true, providers may prompt on the terminal, which the process must hold.
    pub providers_may_prompt: bool,
    /// If true, an apply may run the commands of `local-exec` provisioners.
    /// `PRAVO_ALLOW_LOCAL_EXEC=1` allows that too.
    pub allow_local_exec: bool,
    /// Receives progress and warnings. Without a listener, warnings are lost.
    pub listener: Option<Listener>,
    /// The interval of [`Event::Busy`]. By default it is not emitted.
    pub busy_interval: Option<Duration>,
    /// Turns on the providers' logs, as `tracing` events, and collects the secrets that your
    /// subscriber has to mask in them.
    pub log_mask: Option<LogMask>,
}

impl Default for ProjectOptions {
    fn default() -> Self {
        Self {
            environment: Vec::new(),
            tags: Vec::new(),
            inject_vars: false,
            variables: Vec::new(),
            workspace: None,
            actor: None,
            reason: None,
            command: "pravo library".to_owned(),
            parallelism: 10,
            provider_host: None,
            providers_may_prompt: false,
            allow_local_exec: false,
            listener: None,
            busy_interval: None,
            log_mask: None,
        }
    }
}

/// Leaves out the environment, which may hold secrets.
impl fmt::Debug for ProjectOptions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ProjectOptions")
            .field("tags", &self.tags)
            .finish_non_exhaustive()
    }
}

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
    pub(crate) options: Arc<ProjectOptions>,
    pub(crate) platform: Arc<Platform>,
}

impl Project {
    /// Opens the root in a directory, without reading any file yet. A relative `dir`, and relative
    /// paths in the environment, start from the current directory.
    ///
    /// # Errors
    /// Fails if `dir` is not a directory.
    pub fn open(dir: impl AsRef<Path>, mut options: ProjectOptions) -> Result<Self, Error> {
        let (dir, start) = (dir.as_ref(), platform::current_dir()?);
        let root = dir.canonicalize().and_then(|root| {
            // This fails for a file, and for a directory that can't be entered.
            root.join(".").metadata()?;
            Ok(root)
        });
        let root = root.map_err(|error| format!("cannot run in {}: {error}", dir.display()))?;
        options.provider_host = options.provider_host.map(|program| start.join(program));
        let platform = Platform::new(std::mem::take(&mut options.environment), start);
        Ok(Self {
            provider_dir: root.clone(),
            root,
            options: Arc::new(options),
            platform: Arc::new(platform),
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
        pravo_spec::terraform::is_folder(&self.root)
    }

    /// Returns the `-refresh` that the command line uses unless it is given one. In a Terraform
    /// folder without a refresh age, that reads every resource.
    pub fn default_refresh(&self) -> Refresh {
        if self.is_terraform() {
            Refresh::Expired
        } else {
            Refresh::default()
        }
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
