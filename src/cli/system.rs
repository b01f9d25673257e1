//! Reads the arguments, the environment and the terminal of the process.

#![expect(
    clippy::disallowed_methods,
    reason = "the other files get the environment from this one"
)]

use pravo_engine::{Project, ProjectOptions, Time};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use std::ffi::OsString;
use std::io::IsTerminal;
use std::path::PathBuf;

/// Returns an environment variable. One that is empty or not Unicode counts as unset.
pub(crate) fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

/// Returns the environment variables of the process.
pub(crate) fn variables() -> Vec<(OsString, OsString)> {
    std::env::vars_os().collect()
}

/// Opens a directory with the environment of the process and no flags, for `pravo cue` and for the
/// parser of flags. The command itself reports a directory that can't be opened.
pub(crate) fn plain_project(dir: impl AsRef<std::path::Path>) -> Option<Project> {
    let mut options = ProjectOptions::default();
    options.environment = variables();
    Project::open(dir, options).ok()
}

/// Returns the arguments of the process, with the name it was called by.
///
/// # Errors
/// Fails if an argument is not Unicode.
pub(crate) fn arguments() -> Result<Vec<String>, String> {
    std::env::args_os()
        .map(|argument| {
            argument
                .into_string()
                .map_err(|bad| format!("the argument {bad:?} is not Unicode"))
        })
        .collect()
}

/// Returns the directory the process was started in.
///
/// # Errors
/// Fails if it can't be determined.
pub(crate) fn current_dir() -> Result<PathBuf, String> {
    std::env::current_dir().map_err(|error| format!("the current directory: {error}"))
}

/// Returns true if this process is in the foreground of its terminal, so that its children may
/// prompt there.
pub(crate) fn holds_terminal() -> bool {
    let Ok(terminal) = std::fs::File::open("/dev/tty") else {
        return false;
    };
    rustix::termios::tcgetpgrp(&terminal).is_ok_and(|group| group == rustix::process::getpgrp())
}

/// Returns true if the environment says that there is no module registry.
pub(crate) fn has_no_registry() -> bool {
    variable("CUE_REGISTRY").is_some_and(|name| name == "none")
}

/// Returns the present time.
pub(crate) fn now() -> Option<Time> {
    let since = std::time::UNIX_EPOCH.elapsed().ok()?;
    Time::from_unix_ms(since.as_millis().try_into().ok()?)
}

/// Returns the path of this executable.
///
/// # Errors
/// Fails if it can't be determined.
pub(crate) fn program() -> Result<PathBuf, String> {
    std::env::current_exe().map_err(|error| format!("the path of the program: {error}"))
}

/// Returns true if SIGHUP is ignored, as under `nohup`.
#[expect(unsafe_code, reason = "no safe call asks what a signal does")]
pub(crate) fn ignores_hangup() -> bool {
    // SAFETY: all zeros are a valid value of this plain struct of the system.
    let mut action: libc::sigaction = unsafe { std::mem::zeroed() };
    // SAFETY: without a new action, the call only writes the current one through the given pointer.
    let asked = unsafe { libc::sigaction(libc::SIGHUP, std::ptr::null(), &raw mut action) };
    asked == 0 && action.sa_sigaction == libc::SIG_IGN
}

/// Returns true if standard output is a terminal.
pub(crate) fn stdout_is_terminal() -> bool {
    std::io::stdout().is_terminal()
}

/// Returns the columns and rows of standard output, if it is a terminal on which pravo may draw:
/// one that can move its cursor, has this process in the foreground, and is no log of a CI job.
pub(crate) fn window() -> Option<(usize, usize)> {
    let out = std::io::stdout();
    let size = rustix::termios::tcgetwinsize(&out).ok()?;
    let is_own = rustix::termios::tcgetpgrp(&out).ok()? == rustix::process::getpgrp();
    let draws = variable("TERM")? != "dumb"
        && variable("CI")
            .or(variable("PRAVO_LOG"))
            .or(variable("TF_LOG"))
            .is_none();
    (is_own && draws && size.ws_col > 0).then_some((size.ws_col.into(), size.ws_row.into()))
}

/// Returns true if standard input is a terminal.
pub(crate) fn stdin_is_terminal() -> bool {
    std::io::stdin().is_terminal()
}

/// Returns true if standard error is a terminal.
pub(crate) fn stderr_is_terminal() -> bool {
    std::io::stderr().is_terminal()
}

/// Raises the soft limit of open files, as programs in Go do. A shell on macOS starts with 256, and
/// each provider configuration needs several.
pub(crate) fn allow_more_open_files() {
    let limit = getrlimit(Resource::Nofile);

    // macOS reports no hard limit, but may refuse more than the second number.
    for wanted in [65_536, 10_240] {
        let wanted = limit.maximum.map_or(wanted, |it| it.min(wanted));
        let raised = Rlimit {
            current: Some(wanted),
            ..limit
        };
        if limit.current.is_none_or(|it| it >= wanted)
            || setrlimit(Resource::Nofile, raised).is_ok()
        {
            return;
        }
    }
}
