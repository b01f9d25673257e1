//! Prints the events of a run, on a thread of its own.

use crate::command::interrupt::Running;
use crate::context::Context;
use crate::outside;
use crate::render::live::{self, Live};
use crate::render::{events, progress};
use crate::screen::Screen;
use crossbeam_channel::{Receiver, RecvTimeoutError, Sender, never, select, tick};
use pravo_state::Event;
use std::sync::PoisonError;
use std::time::{Duration, Instant};

/// How often the live view is drawn.
const FRAME: Duration = Duration::from_millis(200);

/// How long events gather after one was shown. Waking this thread for each would slow the engine.
const PAUSE: Duration = Duration::from_millis(10);

pub(super) struct Printer {
    screen: Screen,
    verbose: bool,
    calls: Running,
    /// Whether a line was printed since the last time somebody asked.
    printed: bool,
    /// What runs, where a terminal shows it.
    live: Option<Live>,
    /// Whether the terminal shows it at the moment.
    drawn: bool,
}

impl Printer {
    pub(super) fn new(context: &Context, calls: Running) -> Self {
        let screen = context.screen;
        let is_live = !screen.quiet && !screen.json && outside::window().is_some();
        Self {
            screen,
            verbose: context.global.verbose > 0,
            calls,
            printed: false,
            live: is_live.then(Live::default),
            drawn: false,
        }
    }

    /// Prints events until the engine has ended or nobody can ask any more. Whoever sends through
    /// `asked` hears, once all events so far are printed, whether there were lines.
    pub(super) fn run(mut self, events: &Receiver<Event>, asked: &Receiver<Sender<bool>>) {
        let frames = if self.live.is_some() {
            tick(FRAME)
        } else {
            never()
        };
        loop {
            let question = select! {
                recv(events) -> event => {
                    let Ok(event) = event else { break };
                    self.show_all([event]);
                    let question = asked.recv_timeout(PAUSE);
                    self.show_all(events.try_iter().take(events.len()));
                    match question {
                        Err(RecvTimeoutError::Timeout) => continue,
                        question => question.ok(),
                    }
                }
                recv(frames) -> _ => {
                    self.draw();
                    continue;
                }
                recv(asked) -> question => question.ok(),
            };
            self.show_all(events.try_iter());
            self.erase();
            let Some(answer) = question else { break };
            // Sending fails only if the caller has stopped waiting.
            let _ = answer.send(std::mem::take(&mut self.printed));
        }
        self.erase();
    }

    /// Prints some events, and draws the live view once below them.
    fn show_all(&mut self, events: impl IntoIterator<Item = Event>) {
        let was_drawn = self.drawn;
        events.into_iter().for_each(|event| self.show(&event));
        if was_drawn && !self.drawn {
            self.draw();
        }
    }

    fn show(&mut self, event: &Event) {
        self.follow(event);
        if let Some(live) = &mut self.live
            && live.take(event, Instant::now())
        {
            return;
        }
        self.erase();
        if self.verbose
            && let Some(line) = progress::verbose(event)
        {
            self.screen.note(&line);
        }
        match event {
            Event::Diagnosed { diagnostic, .. } => self.screen.tell(diagnostic),
            Event::StopRequested { running } => {
                // A second signal ends the process, which would leave the view standing.
                self.live = None;
                self.screen.note(&progress::stopping(*running));
            }
            _ => {}
        }
        if self.screen.events {
            self.screen.emit(events::of_run(event));
        } else if let Some(line) = progress::line(event) {
            self.screen.progress(&line);
            self.printed = true;
        }
    }

    /// Keeps the list of calls that run.
    fn follow(&self, event: &Event) {
        let mut running = self.calls.lock().unwrap_or_else(PoisonError::into_inner);
        match event {
            Event::Started { addr, .. } => {
                running.insert(addr.clone());
            }
            Event::Completed { addr, .. } | Event::Failed { addr, .. } => {
                running.remove(addr);
            }
            _ => {}
        }
    }

    fn draw(&mut self) {
        let view = self.live.as_ref().zip(outside::window());
        let lines = view.map_or_else(Vec::new, |(live, window)| {
            live.lines(window, Instant::now())
        });
        if lines.is_empty() {
            self.erase();
        } else {
            self.screen.raw(&live::below_cursor(&lines));
            self.drawn = true;
        }
    }

    fn erase(&mut self) {
        if std::mem::take(&mut self.drawn) {
            self.screen.raw(live::ERASE);
        }
    }
}
