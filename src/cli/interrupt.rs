//! Handles interrupts: Ctrl-C, SIGTERM and a closed terminal. At a prompt an interrupt means no.
//! During a run the first one lets running calls finish and be recorded, and the second exits at
//! once.

use crate::exit::Code;
use crate::report::Reporter;
use crate::system;
use crate::ui::{self, Ui};
use crossbeam_channel::{Sender, bounded, select};
use pravo_engine::{Address, CancelToken, Diagnostic, Event};
use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM};
use signal_hook::iterator::Signals;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, Once, PoisonError};
use std::time::{Duration, Instant};

/// Signals within this time are one interrupt. A wrapper such as `timeout` passes on a signal that
/// the whole process group got.
const ECHO: Duration = Duration::from_millis(400);

/// A question that may wait for its answer.
#[derive(Default)]
pub(crate) struct PendingPrompt(Mutex<Option<Sender<()>>>);

impl PendingPrompt {
    fn open(&self) -> MutexGuard<'_, Option<Sender<()>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Prints a question and waits for a line. Returns `None` at the end of input, or on an
    /// interrupt.
    pub(crate) fn ask(&self, ui: Ui, text: &str) -> Option<String> {
        let (stop, stopped) = bounded(1);
        *self.open() = Some(stop);
        ui.result(text);
        let (send, answered) = bounded(1);
        // A read from the terminal can't be cancelled, so its thread ends with the process.
        std::thread::spawn(move || send.send(ui::line()));
        let answer = select! {
            recv(answered) -> answer => answer.ok().flatten(),
            recv(stopped) -> _ => None,
        };
        *self.open() = None;
        if answer.is_none() {
            ui.result("\n");
        }
        // The interrupt may have come while the answer was read.
        answer.filter(|_| stopped.try_recv().is_err())
    }

    /// Answers an open question with no. Returns true if there was one.
    fn decline(&self) -> bool {
        let open = self.open().take();
        open.is_some_and(|stop| stop.send(()).is_ok())
    }
}

/// Handles signals, from the start of the first run on.
pub(crate) struct Interrupts {
    pub(crate) question: PendingPrompt,
    ui: Ui,
    reporter: Arc<dyn Reporter>,
    cancel: CancelToken,
    watching: Once,
    running: Mutex<Running>,
    /// The number of roots that may hold Terraform's lock.
    holds: AtomicUsize,
}

/// The nodes whose calls are running, for each root that has a run. A single root has no name.
type Running = BTreeMap<String, BTreeSet<Address>>;

impl Interrupts {
    pub(crate) fn new(ui: Ui, reporter: Arc<dyn Reporter>, cancel: CancelToken) -> Arc<Self> {
        Arc::new(Self {
            question: PendingPrompt::default(),
            ui,
            reporter,
            cancel,
            watching: Once::new(),
            running: Mutex::default(),
            holds: AtomicUsize::new(0),
        })
    }

    /// Keeps track of the run of a root, and of its calls.
    pub(crate) fn follow(self: &Arc<Self>, root: &str, event: &Event) {
        let mut running = self.running();
        match (event, running.get_mut(root)) {
            (Event::RunStarted, _) => {
                running.insert(root.to_owned(), BTreeSet::new());
                self.start_watching();
            }
            (Event::TfstateLockWanted, _) => {
                self.holds.fetch_add(1, Ordering::SeqCst);
                self.start_watching();
            }
            (Event::TfstateLockLeft, _) => {
                self.holds.fetch_sub(1, Ordering::SeqCst);
            }
            (Event::RunEnded, _) => drop(running.remove(root)),
            (Event::Started { addr, .. }, Some(calls)) => {
                calls.insert(addr.clone());
            }
            (Event::Completed { addr, .. } | Event::Failed { addr, .. }, Some(calls)) => {
                calls.remove(addr);
            }
            _ => {}
        }
    }

    fn start_watching(self: &Arc<Self>) {
        self.watching.call_once(|| {
            if let Err(error) = Arc::clone(self).watch() {
                let text = "so Ctrl-C will not wait for running operations";
                let warning =
                    Diagnostic::warning(format!("signals cannot be caught, {text}: {error}"));
                self.reporter.diagnostic(&warning);
            }
        });
    }

    /// Listens for signals for as long as the process lives.
    fn watch(self: Arc<Self>) -> io::Result<()> {
        let mut caught = vec![SIGINT, SIGTERM];
        if !system::ignores_hangup() {
            caught.push(SIGHUP);
        }
        let mut signals = Signals::new(caught)?;
        let watcher = std::thread::Builder::new().name("signals".to_owned());
        watcher.spawn(move || {
            let mut stopping = false;
            let mut requests = 0;
            let mut last: Option<Instant> = None;
            for signal in &mut signals {
                if last.is_some_and(|last| last.elapsed() < ECHO) {
                    continue;
                }
                last = Some(Instant::now());

                if self.question.decline() {
                    continue;
                }
                // A terminal that closes is no request to hurry.
                requests += u32::from(signal != SIGHUP);
                let running = self.running();
                let holds_lock = self.holds.load(Ordering::SeqCst) > 0;
                if running.is_empty() && !holds_lock {
                    std::process::exit(i32::from(Code::Error as u8));
                }
                if requests >= 2 {
                    if holds_lock {
                        self.ui
                            .note("Terraform's state file may stay locked until the next apply.");
                    }
                    leave(self.ui, &*self.reporter, &running);
                }
                if !stopping {
                    self.cancel.cancel();
                }
                stopping = true;
            }
        })?;
        Ok(())
    }

    fn running(&self) -> MutexGuard<'_, Running> {
        self.running.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Ends the process without waiting for the calls that run.
fn leave(ui: Ui, reporter: &dyn Reporter, running: &Running) {
    let mut names = Vec::new();
    for (root, calls) in running {
        let colon = if root.is_empty() { "" } else { ":" };
        names.extend(
            calls
                .iter()
                .map(|address| format!("{root}{colon}{address}")),
        );
    }
    if !names.is_empty() {
        ui.note(&format!(
            "Left without waiting: the result of {} is not known; the next plan reads them.",
            names.join(", ")
        ));
    }
    reporter.end(Code::Error);
    std::process::exit(i32::from(Code::Error as u8));
}
