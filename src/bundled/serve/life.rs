//! Ends a served plugin when the host asks for that, or is gone.

use rustix::process::{Pid, getppid};
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::watch;
use tokio::time::{interval, sleep};

/// The interval at which the parent process is checked.
const LOOK: Duration = Duration::from_millis(500);

/// The time that a host has to connect.
const VISIT: Duration = Duration::from_secs(60);

/// The time that open connections have after a shutdown request. Hosts kill after 2 s.
const LEAVE: Duration = Duration::from_millis(500);

/// The reason why a plugin ends.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum End {
    /// The host asked it to.
    Told,
    /// The host is gone, or never came.
    Abandoned,
    /// A signal said so.
    Terminated,
}

/// The host's shutdown request, which the services share.
#[derive(Clone)]
pub(super) struct Ending(Arc<watch::Sender<bool>>);

impl Default for Ending {
    fn default() -> Self {
        Self(Arc::new(watch::Sender::new(false)))
    }
}

impl Ending {
    /// Signals the shutdown.
    pub(super) fn signal(&self) {
        self.0.send_replace(true);
    }

    /// Waits for the shutdown.
    pub(super) async fn wait(self) {
        // The sender lives as long as this does, so that it cannot fail.
        let _ = self.0.subscribe().wait_for(|reported| *reported).await;
    }
}

/// Records if a host has connected.
#[derive(Clone, Default)]
pub(super) struct Visits(Arc<AtomicBool>);

impl Visits {
    /// Notes a connection.
    pub(super) fn note(&self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

/// The signals and the parent of this process.
pub(super) struct Life {
    parent: Option<Pid>,
    terminate: Signal,
    interrupt: Signal,
    visits: Visits,
}

impl Life {
    /// Starts to watch. From here on an interrupt does not end the process: the terminal sends it
    /// to the host as well, and the host decides.
    ///
    /// # Errors
    /// Fails if the signal handlers can't be installed.
    pub(super) fn new() -> io::Result<Self> {
        Ok(Self {
            parent: getppid(),
            terminate: signal(SignalKind::terminate())?,
            interrupt: signal(SignalKind::interrupt())?,
            visits: Visits::default(),
        })
    }

    /// Returns the handle that records connections.
    pub(super) fn visits(&self) -> Visits {
        self.visits.clone()
    }

    /// Waits for the end. After a shutdown request it gives open connections a moment to finish.
    pub(super) async fn end(&mut self, ending: &Ending) -> End {
        let reported = async {
            ending.clone().wait().await;
            sleep(LEAVE).await;
        };
        let never_came = async {
            sleep(VISIT).await;
            if self.visits.0.load(Ordering::Relaxed) {
                std::future::pending::<()>().await;
            }
        };
        let ignored = async {
            while self.interrupt.recv().await.is_some() {}
            std::future::pending::<()>().await;
        };
        tokio::select! {
            () = reported => End::Told,
            () = orphaned(self.parent) => End::Abandoned,
            () = never_came => End::Abandoned,
            _ = self.terminate.recv() => End::Terminated,
            () = ignored => End::Abandoned,
        }
    }
}

/// Waits until the process has another parent than at its start.
async fn orphaned(parent: Option<Pid>) {
    let mut looks = interval(LOOK);
    while getppid() == parent {
        looks.tick().await;
    }
}
