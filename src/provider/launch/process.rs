//! Starts a plugin's process, and watches for its exit.

use super::exec;
use super::log_fields::LogDetail;
use super::output::{self, Tail};
use std::io::{self, IsTerminal};
use std::process::{ExitStatus, Stdio};
use std::sync::{Arc, OnceLock, mpsc};
use std::time::Duration;
use tokio::process::{Child, ChildStdout, Command};
use tokio::runtime::Handle;
use tokio::sync::{Notify, oneshot, watch};
use tokio::task::JoinHandle;

/// The time that the reader of standard error has to finish after the process exits.
const LAST_WORDS: Duration = Duration::from_secs(1);

/// The way in which a plugin's process ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ended {
    /// The exit status, or what ended the process, in words.
    pub status: String,
    /// The message of a crash or the last lines that the plugin wrote; may be empty.
    pub words: String,
}

impl std::fmt::Display for Ended {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.status)?;
        if !self.words.is_empty() {
            write!(f, ":\n{}", self.words)?;
        }
        Ok(())
    }
}

/// A running plugin. When the last copy is dropped the process is killed.
#[derive(Clone, Debug)]
pub(crate) struct Process {
    ended: watch::Receiver<Option<Ended>>,
    killer: Arc<Killer>,
}

#[derive(Debug)]
enum Killer {
    /// Ends the process that was started here.
    Own(Arc<Notify>),
    /// Somebody else started the process and ends it. Nothing is ever sent: its end is not seen.
    Foreign { _end: watch::Sender<Option<Ended>> },
}

impl Killer {
    fn kill(&self) {
        if let Self::Own(kill) = self {
            kill.notify_one();
        }
    }
}

impl Drop for Killer {
    fn drop(&mut self) {
        self.kill();
    }
}

impl Process {
    /// Starts a program whose arguments and whole environment are set. Returns its standard output
    /// as well. With `terminal` it can ask on the terminal.
    ///
    /// # Errors
    /// Fails if the program can't be started.
    pub(crate) async fn start(
        mut command: Command,
        plugin: &str,
        log: LogDetail,
        terminal: bool,
    ) -> io::Result<(Self, ChildStdout)> {
        command
            .stdin(if terminal && io::stdin().is_terminal() {
                Stdio::inherit()
            } else {
                // This program's standard input is not meant for a plugin.

                Stdio::null()
            })
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .kill_on_drop(true);
        exec::prepare(&mut command, terminal)?;
        let mut child = spawn(command).await?;
        let missing = || io::Error::other("the process has no outputs");
        let stdout = child.stdout.take().ok_or_else(missing)?;
        let stderr = child.stderr.take().ok_or_else(missing)?;
        let tail = Tail::default();
        let reader = output::read_log(stderr, tail.clone(), plugin.to_owned(), log);
        let reader = tokio::spawn(reader);
        let (sender, ended) = watch::channel(None);
        let kill = Arc::new(Notify::new());
        tokio::spawn(watch_over(child, kill.clone(), reader, tail, sender));
        let killer = Arc::new(Killer::Own(kill));
        Ok((Self { ended, killer }, stdout))
    }

    /// A process that somebody else started, and that serves others after this program.
    pub(crate) fn foreign() -> Self {
        let (end, ended) = watch::channel(None);
        let killer = Arc::new(Killer::Foreign { _end: end });
        Self { ended, killer }
    }

    /// Returns true if somebody else started it.
    pub(crate) fn is_foreign(&self) -> bool {
        matches!(*self.killer, Killer::Foreign { .. })
    }

    /// Waits for the end of the process.
    pub(crate) async fn wait(&self) -> Ended {
        let mut ended = self.ended.clone();
        let lost = || Ended {
            status: "was lost sight of".into(),
            words: String::new(),
        };
        match ended.wait_for(Option::is_some).await {
            Ok(end) => end.clone().unwrap_or_else(lost),
            Err(_) => lost(),
        }
    }

    /// Waits for the process to end, up to a timeout.
    pub(crate) async fn wait_up_to(&self, limit: Duration) -> Option<Ended> {
        tokio::time::timeout(limit, self.wait()).await.ok()
    }

    /// Returns how the process ended, or `None` if it is running.
    pub(crate) fn ended(&self) -> Option<Ended> {
        self.ended.borrow().clone()
    }

    /// Kills the process, unless it ended already.
    pub(crate) fn kill(&self) {
        self.killer.kill();
    }
}

/// Waits for the process to end, killing it on request, and publishes how it ended.
async fn watch_over(
    mut child: Child,
    kill: Arc<Notify>,
    reader: JoinHandle<()>,
    tail: Tail,
    sender: watch::Sender<Option<Ended>>,
) {
    let status = tokio::select! {
        status = child.wait() => status,
        () = kill.notified() => {
            if let Err(error) = child.start_kill() {
                tracing::debug!("a plugin could not be killed: {error}");
            }
            child.wait().await
        }
    };
    // A grandchild may hold the output open; the words so far have to do then.
    let _ = tokio::time::timeout(LAST_WORDS, reader).await;
    sender.send_replace(Some(Ended {
        status: describe(status),
        words: tail.text(),
    }));
}

fn describe(status: io::Result<ExitStatus>) -> String {
    use std::os::unix::process::ExitStatusExt;
    match status {
        Err(error) => format!("was lost sight of ({error})"),
        Ok(status) => match (status.code(), status.signal()) {
            (Some(code), _) => format!("exited with status {code}"),
            (None, Some(signal)) => format!("was ended by signal {signal}"),
            (None, None) => "ended".into(),
        },
    }
}

struct Start {
    command: Command,
    runtime: Handle,
    reply: oneshot::Sender<io::Result<Child>>,
}

/// Starts a process from the one thread that does so, which lives as long as the program: the
/// kernel ends a plugin when the thread that started it ends.
async fn spawn(command: Command) -> io::Result<Child> {
    static STARTER: OnceLock<Option<mpsc::Sender<Start>>> = OnceLock::new();
    let gone = || io::Error::other("no process can be started");
    let starter = STARTER.get_or_init(|| {
        let (starter, starts) = mpsc::channel();
        let thread = std::thread::Builder::new().name("plugin-starter".into());
        thread.spawn(move || start_all(&starts)).ok()?;
        Some(starter)
    });
    let (reply, answer) = oneshot::channel();
    let start = Start {
        command,
        runtime: Handle::current(),
        reply,
    };
    let starter = starter.as_ref().ok_or_else(gone)?;
    starter.send(start).map_err(|_| gone())?;
    answer.await.map_err(|_| gone())?
}

fn start_all(starts: &mpsc::Receiver<Start>) {
    for mut start in starts {
        let _runtime = start.runtime.enter();
        // Nobody waits any more: the child is dropped, and killed by that.
        let _ = start.reply.send(start.command.spawn());
    }
}
