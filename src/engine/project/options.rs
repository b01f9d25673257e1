//! The options that all operations on a project share.

use pravo_actors::LogMask;
use pravo_model::Event;
use pravo_terraform::Assignment;
use std::ffi::OsString;
use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

/// A function that receives events. It may be called on any thread.
pub type Listener = Arc<dyn Fn(&Event) + Send + Sync>;

/// The options of a [`Project`](crate::Project). Start from the default and set the fields that you
/// need.
#[derive(Clone)]
#[non_exhaustive]
pub struct ProjectOptions {
    /// The environment variables for pravo, the specification and the providers. There are none by
    /// default; pass `std::env::vars_os().collect()` to behave like the command line.
    pub environment: Vec<(OsString, OsString)>,
    /// The answer of [`Project::is_terraform`](crate::Project::is_terraform), if the caller has it
    /// already and the project is open for one command. By default each operation looks.
    pub is_terraform: Option<bool>,
    /// The tags, each as `NAME=VALUE`, as `-t` takes them.
    pub tags: Vec<String>,
    /// If true, fields with `@tag(NAME,var=os)` and the like are set, as with `-T`.
    pub inject_vars: bool,
    /// For a Terraform folder, the values of `-var` and `-var-file`. The later one wins.
    pub variables: Vec<Assignment>,
    /// For a Terraform folder, the workspace. The default is `TF_WORKSPACE`, or else the selected
    /// one.
    pub workspace: Option<String>,
    /// For a Terraform folder, a local state file that takes the place of its backend, as with
    /// `-state`.
    pub state_file: Option<String>,
    /// If true, the `init` of a Terraform folder leaves the lock file and the directories by which
    /// other programs tell that it has run.
    pub shares_lock_file: bool,
    /// The actor that locks, plans and the log record. The default is `PRAVO_ACTOR`.
    pub actor: Option<String>,
    /// The reason that they record. The default is `PRAVO_REASON`.
    pub reason: Option<String>,
    /// The command that they record.
    pub command: String,
    /// If true, the commands that messages suggest repeat the root, the tags, the workspace and the
    /// variables as flags.
    #[doc(hidden)]
    pub suggests_flags: bool,
    /// If true, messages speak of `-target` and `-exclude`, and not of `-only` and `-except`.
    #[doc(hidden)]
    pub has_targets: bool,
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
            is_terraform: None,
            tags: Vec::new(),
            inject_vars: false,
            variables: Vec::new(),
            workspace: None,
            state_file: None,
            shares_lock_file: false,
            actor: None,
            reason: None,
            command: "pravo library".to_owned(),
            suggests_flags: false,
            has_targets: false,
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
