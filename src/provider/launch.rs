//! The start of a plugin: its process, its environment, the line it prints, and the connection.

pub(crate) mod connect;
pub(crate) mod environment;
mod exec;
pub(crate) mod handshake;
mod log_fields;
mod machine;
pub(crate) mod memory;
pub(crate) mod output;
pub(crate) mod process;
mod tls;

pub use environment::COOKIE;
pub use handshake::Protocol;
pub use process::Ended;

use crate::Located;
use crate::find::Running;
use connect::Connection;
use handshake::Handshake;
use log_fields::{LogDetail, SHOW_ALL};
use process::Process;
use std::ffi::OsString;
use std::fmt;
use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::time::Duration;
use tempfile::TempDir;
use tokio::io::BufReader;
use tokio::process::{ChildStdout, Command};

/// The time that a plugin has to print its handshake.
const HANDSHAKE: Duration = Duration::from_secs(60);

/// The maximum length in bytes of the socket directory. A socket's path may have 103 on every
/// system, and plugins add a name of up to 25.
const SOCKET_DIRECTORY: usize = 75;

/// The options for starting a plugin.
#[derive(Clone, Debug)]
pub struct LaunchOptions {
    /// The working directory of the plugin: the root of the specification.
    pub cwd: PathBuf,
    /// The whole environment of the person; plugins find credentials there.
    pub env: Vec<(OsString, OsString)>,
    /// True to emit the plugin's log as `tracing` events with the target `pravo::plugin`.
    pub log: bool,
    /// True if the plugin may prompt on the terminal. It must be false unless pravo is in the
    /// terminal's foreground.
    pub terminal: bool,
    /// The time that the plugin has to print its handshake. It is 60 s except in tests.
    pub handshake: Duration,
}

impl LaunchOptions {
    /// Creates options for a directory and an environment, without logging.
    pub fn new(cwd: impl Into<PathBuf>, env: Vec<(OsString, OsString)>) -> Self {
        Self {
            cwd: cwd.into(),
            env,
            log: false,
            terminal: false,
            handshake: HANDSHAKE,
        }
    }

    fn log_detail(&self) -> LogDetail {
        let shows_all = self
            .env
            .iter()
            .any(|(name, value)| name == SHOW_ALL && value == "1");
        match (self.log, shows_all) {
            (false, _) => LogDetail::Off,
            (true, false) => LogDetail::Harmless,
            (true, true) => LogDetail::All,
        }
    }
}

/// The error for a plugin that did not start.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LaunchError {
    /// The executable.
    pub path: PathBuf,
    /// The cause.
    pub kind: LaunchFailure,
}

/// The reason why a plugin did not start.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LaunchFailure {
    /// The program could not be started, or its socket directory could not be created.
    Start(String),
    /// Its files are not those that the lock file names.
    Changed(String),
    /// The process ended before it was ready.
    Ended(Ended),
    /// The plugin was not ready in time.
    Slow(Duration),
    /// The program is not a plugin, or speaks an unsupported protocol.
    Handshake(String),
    /// The plugin was ready, but the connection failed.
    Connect(String),
}

impl fmt::Display for LaunchError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let path = self.path.display();
        match &self.kind {
            LaunchFailure::Start(problem) => {
                write!(f, "the plugin {path} can't be started: {problem}")
            }
            LaunchFailure::Changed(problem) => {
                write!(f, "the plugin {path} was not started: {problem}")
            }
            LaunchFailure::Ended(end) => {
                write!(f, "the plugin {path} ended before it was ready: it {end}")
            }
            LaunchFailure::Slow(limit) => write!(
                f,
                "the plugin {path} was not ready within {} s",
                limit.as_secs_f32()
            ),
            LaunchFailure::Handshake(problem) => {
                write!(f, "the plugin {path} can't be used: {problem}")
            }
            LaunchFailure::Connect(problem) => {
                write!(f, "the plugin {path} can't be connected to: {problem}")
            }
        }
    }
}

impl std::error::Error for LaunchError {}

/// A plugin that is ready for calls.
pub(crate) struct Launched {
    pub(crate) protocol: Protocol,
    pub(crate) connection: Connection,
    pub(crate) process: Process,
}

/// Starts a plugin and connects to it.
///
/// # Errors
/// Fails if it does not start, is not a plugin, or takes too long. Its process has then ended.
pub(crate) async fn launch(
    located: &Located,
    options: &LaunchOptions,
) -> Result<Launched, LaunchError> {
    let failed = |kind| LaunchError {
        path: located
            .path
            .strip_prefix(&options.cwd)
            .unwrap_or(&located.path)
            .to_owned(),
        kind,
    };
    if let Some(running) = &located.running {
        return attach(running, options.handshake).await.map_err(failed);
    }
    if let Some(package) = located.package.clone() {
        tokio::task::spawn_blocking(move || package.check())
            .await
            .map_err(|error| failed(LaunchFailure::Start(error.to_string())))?
            .map_err(|problem| failed(LaunchFailure::Changed(problem)))?;
    }
    let identity = tokio::task::spawn_blocking(tls::identity)
        .await
        .map_err(|error| failed(LaunchFailure::Start(error.to_string())))?
        .map_err(|error| failed(LaunchFailure::Start(error)))?;
    let sockets =
        socket_directory(options).map_err(|e| failed(LaunchFailure::Start(e.to_string())))?;
    let kind = &located.source.kind;
    let mut command = Command::new(&located.path);
    command
        .args(&located.arguments)
        .current_dir(&options.cwd)
        .env_clear()
        .envs(environment::environment(
            &options.env,
            kind,
            &identity.pem,
            sockets.path(),
            options.log,
        ));
    let (process, stdout) = Process::start(command, kind, options.log_detail(), options.terminal)
        .await
        .map_err(|e| failed(LaunchFailure::Start(machine::why(&located.path, &e))))?;
    let handshake = shake_hands(&process, stdout, options.handshake)
        .await
        .map_err(failed)?;
    let der = handshake.certificate.ok_or_else(|| {
        let problem = "it has no certificate, although it was given one";
        failed(LaunchFailure::Handshake(problem.into()))
    })?;
    let tls = tls::connector(identity, der).map_err(|e| failed(LaunchFailure::Connect(e)))?;
    let connection = connect::connect(handshake.location, Some(tls));
    let connection = match tokio::time::timeout(options.handshake, connection).await {
        Ok(connection) => connection.map_err(|e| failed(LaunchFailure::Connect(e)))?,
        Err(_) => return Err(failed(LaunchFailure::Slow(options.handshake))),
    };
    // No second connection is made, so removing the socket now leaves nothing behind after a kill.
    drop(sockets);
    Ok(Launched {
        protocol: handshake.protocol,
        connection,
        process,
    })
}

/// Connects to a plugin that is already running, without TLS.
async fn attach(running: &Running, limit: Duration) -> Result<Launched, LaunchFailure> {
    let connection = connect::connect(running.location.clone(), None);
    let connection = match tokio::time::timeout(limit, connection).await {
        Ok(connection) => connection.map_err(|problem| {
            LaunchFailure::Connect(format!(
                "{problem}; TF_REATTACH_PROVIDERS names it: start it again, or unset the variable"
            ))
        })?,
        Err(_) => return Err(LaunchFailure::Slow(limit)),
    };
    Ok(Launched {
        protocol: running.protocol,
        connection,
        process: Process::foreign(),
    })
}

/// Waits for the plugin's handshake line, and keeps draining its output afterwards.
async fn shake_hands(
    process: &Process,
    stdout: ChildStdout,
    limit: Duration,
) -> Result<Handshake, LaunchFailure> {
    let mut stdout = BufReader::new(stdout);
    let line = async {
        tokio::select! {
            biased;
            line = output::next_line(&mut stdout) => line,
            _ = process.wait() => None,
        }
    };
    let line = match tokio::time::timeout(limit, line).await {
        Err(_) => return Err(LaunchFailure::Slow(limit)),
        Ok(Some(line)) if line.ends_with(b"\n") || line.len() >= output::MAX_LINE => line,
        Ok(_) => {
            let end = process.wait_up_to(limit).await;
            return Err(end.map_or(LaunchFailure::Slow(limit), LaunchFailure::Ended));
        }
    };
    tokio::spawn(output::drain(stdout));
    handshake::parse(&String::from_utf8_lossy(&line)).map_err(LaunchFailure::Handshake)
}

/// Creates a private directory for a plugin's socket, in the temporary directory, or in `/tmp` if
/// that path is too long.
fn socket_directory(options: &LaunchOptions) -> std::io::Result<TempDir> {
    let named = options.env.iter().find(|(name, _)| name == "TMPDIR");
    let parent = named
        .map(|(_, value)| PathBuf::from(value))
        .filter(|path| path.is_dir() && path.as_os_str().len() + 20 < SOCKET_DIRECTORY)
        .unwrap_or_else(|| PathBuf::from("/tmp"));
    tempfile::Builder::new()
        .prefix("pravo")
        .permissions(Permissions::from_mode(0o700))
        .tempdir_in(parent)
}
