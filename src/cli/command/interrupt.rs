//! The wish to stop: Ctrl-C, SIGTERM, a terminal that is closed. At a question it means no. While
//! something runs the first lets it finish and be recorded, the second leaves at once.

use crate::exit::{Code, Failure};
use crate::outside;
use crate::screen::{self, Screen};
use crossbeam_channel::{Sender, bounded, select};
use pravo_actors::Session;
use pravo_state::Address;
use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM};
use signal_hook::iterator::Signals;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

/// The nodes whose calls run.
pub(super) type Running = Arc<Mutex<BTreeSet<Address>>>;

/// A question that may wait for its answer.
#[derive(Clone, Default)]
pub(super) struct Question(Arc<Mutex<Option<Sender<()>>>>);

impl Question {
    fn open(&self) -> MutexGuard<'_, Option<Sender<()>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Prints a question and waits for a line; nothing if there is none, or if the person wishes
    /// to stop.
    pub(super) fn ask(&self, screen: Screen, text: &str) -> Option<String> {
        let (stop, stopped) = bounded(1);
        *self.open() = Some(stop);
        screen.result(text);
        let (send, answered) = bounded(1);
        // A read of the terminal cannot be called off: its thread ends with the process.
        std::thread::spawn(move || send.send(screen::line()));
        let answer = select! {
            recv(answered) -> answer => answer.ok().flatten(),
            recv(stopped) -> _ => None,
        };
        *self.open() = None;
        if answer.is_none() {
            screen.result("\n");
        }
        // The wish may have come while the answer was read.
        answer.filter(|_| stopped.try_recv().is_err())
    }

    /// Whether a question was open, which is now answered with no.
    fn decline(&self) -> bool {
        let open = self.open().take();
        open.is_some_and(|stop| stop.send(()).is_ok())
    }
}

/// Listens for the wish to stop for as long as the process lives.
///
/// # Errors
/// A system that does not let signals be caught.
pub(super) fn watch(
    screen: Screen,
    session: &Arc<Session>,
    running: Running,
    question: Question,
) -> Result<(), Failure> {
    let mut caught = vec![SIGINT, SIGTERM];
    if !outside::ignores_hangup() {
        caught.push(SIGHUP);
    }
    let mut signals =
        Signals::new(caught).map_err(|error| format!("signals cannot be caught: {error}"))?;
    let session: Weak<Session> = Arc::downgrade(session);
    let watcher = std::thread::Builder::new()
        .name("signals".to_owned())
        .spawn(move || {
            let (mut stopping, mut wishes) = (false, 0);
            for signal in &mut signals {
                if question.decline() {
                    continue;
                }
                // A terminal that closes sends several signals at once: that is one wish.
                wishes += u32::from(signal != SIGHUP);
                match session.upgrade() {
                    Some(session) if !stopping => session.interrupt(),
                    Some(_) if wishes < 2 => {}
                    Some(_) => leave(screen, &running),
                    None => std::process::exit(i32::from(Code::Error as u8)),
                }
                stopping = true;
            }
        });
    watcher
        .map(|_| ())
        .map_err(|error| Failure::new(format!("no thread for signals: {error}")))
}

/// Ends the process without waiting for the calls that run.
fn leave(screen: Screen, running: &Running) {
    let running = running.lock().unwrap_or_else(PoisonError::into_inner);
    let names: Vec<&str> = running.iter().map(Address::as_str).collect();
    if !names.is_empty() {
        screen.note(&format!(
            "Left without waiting: the result of {} is not known; the next plan reads them.",
            names.join(", ")
        ));
    }
    screen.emit([crate::render::events::end(Code::Error)]);
    std::process::exit(i32::from(Code::Error as u8));
}
