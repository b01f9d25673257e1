//! The live view of a run on a terminal: what runs, for how long, and how much is done.
//!
//! It is drawn below the cursor, which stays where it is. So a question of a plugin stays readable,
//! and a window that changes its width can't make pravo erase lines that it printed for good.

use super::lines;
use pravo_engine::{Address, Event, Operation};
use pravo_render::Spelling;
use std::time::{Duration, Instant};

/// Erases everything behind the cursor.
pub(crate) const ERASE: &str = "\x1b[J";

/// The maximum number of calls that are listed.
const MOST: usize = 10;

/// The state of the live view.
#[derive(Debug, Default)]
pub(crate) struct LiveView {
    /// The calls, the oldest first.
    calls: Vec<(Address, Operation, Instant)>,
    /// In an apply: when it began, how many nodes are done, and of how many.
    apply: Option<(Instant, usize, usize)>,
}

impl LiveView {
    /// Updates the view with an event. Returns true if the event needs no line of its own.
    pub(crate) fn take(&mut self, event: &Event, now: Instant) -> bool {
        match event {
            Event::Started {
                addr, operation, ..
            } => self.calls.push((addr.clone(), *operation, now)),
            Event::Completed { addr, .. } | Event::Failed { addr, .. } => {
                self.calls.retain(|(running, ..)| running != addr)
            }
            Event::LocksAcquired { count } => self.apply = Some((now, 0, *count)),
            Event::Advanced { done, total } => {
                self.apply = self.apply.map(|(began, ..)| (began, *done, *total))
            }
            Event::TransactionClosed { .. } => self.apply = None,
            _ => {}
        }
        matches!(event, Event::Progressed { .. } | Event::Advanced { .. })
    }

    /// Returns the lines for a window of this size. They take at most half of it.
    pub(crate) fn lines(
        &self,
        columns: usize,
        rows: usize,
        now: Instant,
        spelling: &Spelling,
    ) -> Vec<String> {
        let running = self.calls.len();
        let last = match self.apply {
            _ if rows < 2 => return Vec::new(),
            None if running == 0 => return Vec::new(),
            None => format!("{running} running"),
            Some((began, done, total)) => format!(
                "{done} of {total} done, {running} running, {}",
                span(now - began)
            ),
        };
        let calls = self.calls.iter().take(MOST.min(rows / 2 - 1));
        let line = |(address, operation, began): &(Address, Operation, Instant)| {
            let time = format!("{:>6} ", span(now - *began));
            // Addresses differ at their ends, so the start is cut off.
            let address = spelling.of(address);
            let address = end_of(&address, columns.saturating_sub(time.len() + 2));
            format!("{time}{address}: {}", lines::running(*operation))
        };
        calls
            .map(line)
            .chain([last])
            .map(|line| cut(line, columns))
            .collect()
    }
}

/// Returns the escape sequences that draw lines below the cursor and move it back.
pub(crate) fn below_cursor(lines: &[String]) -> String {
    // Moving down first scrolls the terminal if needed. Wrapping is off, for wide characters.
    let (down, count) = ("\x1bD".repeat(lines.len()), lines.len());
    let text = lines.join("\x1b[K\r\n");
    format!("{down}\x1b[{count}A\x1b7\x1b[?7l\r\n{text}{ERASE}\x1b[?7h\x1b8")
}

/// Shortens a line so that it leaves the last column free.
fn cut(line: String, columns: usize) -> String {
    if line.chars().count() < columns {
        line
    } else {
        line.chars()
            .take(columns.saturating_sub(2))
            .chain(['…'])
            .collect()
    }
}

/// Shortens a string to `width` characters by cutting off its start.
fn end_of(text: &str, width: usize) -> String {
    match text.chars().count().saturating_sub(width) {
        0 => text.to_owned(),
        over => ['…']
            .into_iter()
            .chain(text.chars().skip(over + 1))
            .collect(),
    }
}

fn span(time: Duration) -> String {
    match time.as_secs() {
        seconds @ ..60 => format!("{seconds}s"),
        seconds @ 60..3600 => format!("{}m{:02}s", seconds / 60, seconds % 60),
        seconds => format!("{}h{:02}m", seconds / 3600, seconds / 60 % 60),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_view_fits_any_window_however_long_the_run() {
        let (mut live, began) = (LiveView::default(), Instant::now());
        live.take(&Event::LocksAcquired { count: 500 }, began);
        live.take(
            &Event::Advanced {
                done: 7,
                total: 500,
            },
            began,
        );
        for number in 0..64 {
            let addr = Address::parse(&format!("größe.server{number}")).unwrap();
            live.take(
                &Event::Started {
                    addr,
                    operation: Operation::Create,
                    id: None,
                },
                began,
            );
        }
        let later = began + Duration::from_secs(30 * 3600 + 300);
        let want = [
            "30h05m größe.server0: Creating...",
            "7 of 500 done, 64 running, 30h05m",
        ];
        assert_eq!(live.lines(80, 4, later, &super::Spelling::default()), want);
        assert_eq!(
            live.lines(28, 4, later, &super::Spelling::default())[0],
            "30h05m größe.server0: Crea…"
        );
        assert_eq!(
            live.lines(18, 4, later, &super::Spelling::default())[0],
            "30h05m ….server0…"
        );
        for (columns, rows) in (1..50).flat_map(|columns| (1..30).map(move |rows| (columns, rows)))
        {
            let lines = live.lines(columns, rows, later, &super::Spelling::default());
            assert!(lines.len() <= rows / 2);
            assert!(lines.iter().all(|line| line.chars().count() <= columns));
        }
    }
}
