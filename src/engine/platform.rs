//! The environment of a project as a value, and the clock and randomness of the machine.

#![expect(
    clippy::disallowed_methods,
    reason = "the other files get the time from this one"
)]

pub(crate) mod git;

use pravo_model::{ClockAndRng, Time};
use std::collections::BTreeMap;
use std::env::VarError;
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// The variable that holds the identity of a job. No plugin and no specification is given it.
pub(crate) const IDENTITY: &str = "PRAVO_IDENTITY";

/// Environment variables, and the directory that relative paths in them start from.
pub(crate) struct Platform {
    variables: Arc<BTreeMap<OsString, OsString>>,
    pub(crate) start: PathBuf,
    /// The value of `path.cwd`.
    pub(crate) working_dir: PathBuf,
    git_cache: Arc<git::GitCache>,
}

impl Platform {
    /// Creates a platform. If a variable is given twice, the last value counts.
    pub(crate) fn new(variables: Vec<(OsString, OsString)>, start: PathBuf) -> Self {
        Self {
            variables: Arc::new(variables.into_iter().collect()),
            working_dir: start.clone(),
            start,
            git_cache: Arc::default(),
        }
    }

    /// Returns the platform for one of many roots, whose text sees its own directory as the current
    /// one.
    pub(crate) fn for_root(&self, root: &Path) -> Self {
        Self {
            variables: Arc::clone(&self.variables),
            start: self.start.clone(),
            working_dir: root.to_owned(),
            git_cache: Arc::clone(&self.git_cache),
        }
    }

    /// Returns the working directory by the name under which the shell has entered it, which may
    /// lead through a link.
    pub(crate) fn working_dir_as_entered(&self) -> PathBuf {
        match (
            self.entered_dir(),
            self.working_dir.strip_prefix(&self.start),
        ) {
            (Some(entered), Ok(below)) => entered.components().chain(below.components()).collect(),
            _ => self.working_dir.clone(),
        }
    }

    /// Resolves the links in that part of a path which it shares with that name.
    pub(crate) fn without_entered_links(&self, path: PathBuf) -> PathBuf {
        let resolve = |shared: &Path| {
            let rest = path.strip_prefix(shared).ok()?;
            Some(shared.canonicalize().ok()?.join(rest))
        };
        self.entered_dir()
            .and_then(|it| it.ancestors().find_map(resolve))
            .unwrap_or(path)
    }

    /// Returns `PWD` if it is another name of the directory in which the command was started.
    fn entered_dir(&self) -> Option<PathBuf> {
        let entered = self.path("PWD").filter(|it| *it != self.start)?;
        (entered.canonicalize().ok()? == self.start).then_some(entered)
    }

    /// Returns a variable, unless it is empty or not Unicode.
    pub(crate) fn variable(&self, name: &str) -> Option<String> {
        let value = self.variables.get(OsStr::new(name))?.to_str()?;
        (!value.is_empty()).then(|| value.to_owned())
    }

    /// Returns the absolute form of the path in a variable.
    pub(crate) fn path(&self, name: &str) -> Option<PathBuf> {
        Some(self.start.join(self.variable(name)?))
    }

    /// Returns a variable for the specification, even if it is empty.
    pub(crate) fn public_variable(&self, name: &str) -> Result<String, VarError> {
        let value = self.variables.get(OsStr::new(name));
        let value = value.filter(|_| name != IDENTITY);
        let value = value.ok_or(VarError::NotPresent)?.clone();
        value.into_string().map_err(VarError::NotUnicode)
    }

    /// Returns the variables for child processes.
    pub(crate) fn public_variables(&self) -> Vec<(OsString, OsString)> {
        let all = BTreeMap::clone(&self.variables).into_iter();
        all.filter(|(name, _)| name != IDENTITY).collect()
    }

    /// Returns the directory where `cue` keeps modules, or `None` if there is no home.
    pub(crate) fn module_cache_dir(&self) -> Option<PathBuf> {
        let named = self.path("CUE_CACHE_DIR");
        named.or_else(|| Some(self.cache_home()?.join("cue")))
    }

    /// Returns the directory of all caches, or `None` if they are turned off or there is no home.
    pub(crate) fn cache_dir(&self) -> Option<PathBuf> {
        if self.variable("PRAVO_NO_CACHE").is_some() {
            return None;
        }
        let named = self.path("PRAVO_CACHE_DIR");
        named.or_else(|| Some(self.cache_home()?.join("pravo")))
    }

    fn cache_home(&self) -> Option<PathBuf> {
        let named = self.path("XDG_CACHE_HOME");
        named.or_else(|| Some(self.path("HOME")?.join(".cache")))
    }

    /// Returns the directory of the user's identity, or `None` if there is no home.
    pub(crate) fn config_dir(&self) -> Option<PathBuf> {
        let shared = || Some(self.path("XDG_CONFIG_HOME")?.join("pravo"));
        let home = || Some(self.path("HOME")?.join(".config/pravo"));
        self.path("PRAVO_CONFIG_DIR").or_else(shared).or_else(home)
    }

    /// Returns the name of the user, or else the numeric ID.
    pub(crate) fn user(&self) -> String {
        self.variable("USER")
            .or_else(|| self.variable("LOGNAME"))
            .unwrap_or_else(|| format!("uid-{}", rustix::process::getuid().as_raw()))
    }

    /// CUE's system variables by name: `now`, `os`, `arch`, `cwd`, `username`, `hostname`, `rand`.
    /// Systems and processors have the names that Go gives them, as the language has it.
    pub(crate) fn system_variables(&self, cwd: &Path) -> Vec<(String, String)> {
        let since = SystemTime::now()
            .duration_since(UNIX_EPOCH)
            .unwrap_or_default();
        let second = i64::try_from(since.as_secs())
            .ok()
            .and_then(|s| Time::from_unix_ms(s * 1000));
        let now = second.map_or_else(String::new, |second| {
            let whole = second.to_string();
            format!(
                "{}.{:09}Z",
                whole.trim_end_matches('Z'),
                since.subsec_nanos()
            )
        });
        let os = match std::env::consts::OS {
            "macos" => "darwin",
            other => other,
        };
        let arch = match std::env::consts::ARCH {
            "x86_64" => "amd64",
            "aarch64" => "arm64",
            "x86" => "386",
            other => other,
        };
        let rand = u128::from_be_bytes(Machine::default().random()).to_string();
        [
            ("now", now),
            ("os", os.to_owned()),
            ("arch", arch.to_owned()),
            ("cwd", cwd.display().to_string()),
            ("username", self.user()),
            ("hostname", host_name()),
            ("rand", rand),
        ]
        .map(|(name, value)| (name.to_owned(), value))
        .to_vec()
    }
}

/// The clock and randomness of this machine.
#[derive(Debug, Default)]
pub(crate) struct Machine {
    /// The milliseconds that are added to the system's time.
    shift: AtomicI64,
}

impl Machine {
    /// Adjusts the clock to another time, so that everyone who shares a bucket agrees on the age of
    /// its locks.
    pub(crate) fn set_clock(&self, now: Time) {
        self.shift
            .fetch_add(now.unix_ms() - self.now().unix_ms(), Ordering::Relaxed);
    }
}

impl ClockAndRng for Machine {
    fn now(&self) -> Time {
        let since = SystemTime::now()
            .duration_since(UNIX_EPOCH)
            .unwrap_or_default();
        let milliseconds = i64::try_from(since.as_millis()).unwrap_or(i64::MAX);
        Time::from_unix_ms(milliseconds.saturating_add(self.shift.load(Ordering::Relaxed)))
            .unwrap_or_else(|| Time::from_unix_ms(0).expect("the epoch is a time"))
    }

    fn random(&self) -> [u8; 16] {
        *uuid::Uuid::new_v4().as_bytes()
    }
}

/// Returns the time on this machine's clock, also after pravo has taken that of a bucket.
pub(crate) fn own_time() -> Time {
    SystemTime::now().into()
}

/// Does work while another thread calls `tick` after each interval.
pub(crate) fn with_ticks<T>(
    every: Duration,
    tick: impl Fn() + Send,
    work: impl FnOnce() -> T,
) -> T {
    let mut output = None;
    tick_during(every, Box::new(tick), Box::new(|| output = Some(work())));
    output.expect("the work ran to its end")
}

/// The part of [`with_ticks`] that is not generic, so that it is compiled only once.
fn tick_during(every: Duration, tick: Box<dyn Fn() + Send + '_>, work: Box<dyn FnOnce() + '_>) {
    std::thread::scope(|scope| {
        let (_working, ended) = crossbeam_channel::bounded::<()>(0);
        scope.spawn(move || {
            while ended
                .recv_timeout(every)
                .is_err_and(|error| error.is_timeout())
            {
                tick();
            }
        });
        work();
    });
}

/// Turns core dumps off for this process and its plugins, which are about to hold sealed values.
pub(crate) fn forbid_core_dumps() -> std::io::Result<()> {
    use rustix::process::{Resource, Rlimit, setrlimit};
    Ok(setrlimit(
        Resource::Core,
        Rlimit {
            current: Some(0),
            maximum: Some(0),
        },
    )?)
}

/// Returns a stamp that identifies this build, or `None` if the executable can't be inspected.
pub(crate) fn stamp() -> Option<String> {
    let file = std::env::current_exe().ok()?.metadata().ok()?;
    let version = env!("CARGO_PKG_VERSION");
    Some(format!(
        "{version} {} {:?}",
        file.len(),
        file.modified().ok()?
    ))
}

fn host_name() -> String {
    let system = rustix::system::uname();
    system.nodename().to_string_lossy().into_owned()
}

/// Returns the current directory of the process.
pub(crate) fn current_dir() -> Result<PathBuf, String> {
    std::env::current_dir().map_err(|error| format!("the current directory: {error}"))
}

/// Resolves the links and the dots in an absolute path whose end may not exist yet.
pub(crate) fn real_path(path: &Path) -> PathBuf {
    if let Ok(real) = path.canonicalize() {
        return real;
    }

    let mut real = PathBuf::new();
    for part in path.components() {
        if part == std::path::Component::ParentDir {
            real.pop();
        } else {
            real.push(part);
            real = real.canonicalize().unwrap_or(real);
        }
    }
    real
}
