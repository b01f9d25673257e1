//! Shows download progress for `init`: one updating line on a terminal, and otherwise a line for
//! each archive.

use crate::system;
use crate::ui::Ui;
use pravo_engine::Event;
use std::cell::Cell;
use std::io::{self, Write};

/// Shows downloads on standard error.
pub(crate) struct Progress {
    ui: Ui,
    terminal: bool,
    /// The last step that was shown, so that few of the many are.
    shown: Cell<u64>,
}

impl Progress {
    pub(crate) fn new(ui: Ui) -> Self {
        Self {
            ui,
            terminal: system::stderr_is_terminal(),
            shown: Cell::new(u64::MAX),
        }
    }

    pub(crate) fn show(&self, event: &Event) {
        match event {
            _ if self.ui.quiet => {}
            Event::Retrying { reason, pause } => {
                let seconds = pause.as_secs_f32();
                self.ui
                    .note(&format!("{reason}; trying again in {seconds} s"));
            }
            Event::Downloading {
                source,
                version,
                done,
                total,
            } => {
                // A hundredth of the whole, or a mebibyte where the whole is not known.
                let step = done / (total.unwrap_or(100 << 20) / 100).max(1);
                let last = self.shown.replace(step);
                let name = format!("Downloading {source} {version}");
                let size = total.map_or(String::new(), |total| format!(" of {}", size(total)));
                if self.terminal && last != step {
                    let end = if Some(*done) == *total { "\n" } else { "" };
                    let mut out = io::stderr().lock();
                    // Progress that can't be shown is no reason to stop.
                    let _ = write!(out, "\r\x1b[K{name}: {}{size}{end}", self::size(*done));
                    let _ = out.flush();
                } else if !self.terminal && *done == 0 {
                    let size =
                        total.map_or(String::new(), |total| format!(" ({})", self::size(total)));
                    self.ui.note(&format!("{name}{size}"));
                }
            }
            _ => {}
        }
    }
}

/// Formats a number of bytes.
fn size(bytes: u64) -> String {
    let mebibytes = bytes as f64 / f64::from(1 << 20);
    match mebibytes {
        small if small < 1.0 => format!("{} KiB", bytes >> 10),
        large => format!("{large:.1} MiB"),
    }
}
