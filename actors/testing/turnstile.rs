//! Lets a test run several processes one at a time, each for as many steps as it likes.

use std::cell::Cell;
use std::sync::{Condvar, Mutex};

/// Stands before each step of one process.
#[derive(Default)]
pub(crate) struct Turnstile {
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Default)]
struct State {
    /// The number of steps that the process may still take.
    steps: u64,
    is_waiting: bool,
    has_ended: bool,
}

impl Turnstile {
    /// Blocks the process until it may take a step.
    pub(crate) fn pass(&self) {
        skip_pauses();

        let mut state = self.state.lock().unwrap();
        while state.steps == 0 {
            state.is_waiting = true;
            self.changed.notify_all();
            state = self.changed.wait(state).unwrap();
        }
        state.steps -= 1;
    }

    /// Says that the process has ended.
    pub(crate) fn leave(&self) {
        self.state.lock().unwrap().has_ended = true;
        self.changed.notify_all();
    }

    /// Lets the process take some steps, and waits for that. Returns true if it has ended.
    pub(crate) fn run(&self, steps: u64) -> bool {
        let mut state = self.state.lock().unwrap();
        state.steps = steps;
        state.is_waiting = false;
        self.changed.notify_all();

        let is_running = |state: &mut State| !state.is_waiting && !state.has_ended;
        self.changed
            .wait_while(state, is_running)
            .unwrap()
            .has_ended
    }
}

/// Makes the actors of this thread sleep in no time.
fn skip_pauses() {
    thread_local!(static IS_DONE: Cell<bool> = const { Cell::new(false) });
    if actix::System::try_current().is_some() && !IS_DONE.replace(true) {
        tokio::time::pause();
    }
}
