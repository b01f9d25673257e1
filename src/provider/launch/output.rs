//! Reads a plugin's output. It is always read to the end, because a plugin blocks if nobody reads
//! it.

use super::log_fields::{self, LogDetail, SHOW_ALL};
use serde_json::{Map, Value};
use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard};
use tokio::io::{AsyncBufRead, AsyncBufReadExt, AsyncRead, AsyncReadExt};

/// The longest piece of a line that is looked at, in bytes.
pub(crate) const MAX_LINE: usize = 64 * 1024;
/// The longest line of a logger that is read, in bytes. It may hold the body of a request.
const MAX_JSON_LINE: usize = 16 << 20;
/// The start of such a line.
const JSON_START: &str = "{\"";
/// The number of lines that are kept to explain an exit.
const KEPT: usize = 20;
/// The number of characters that are kept of each line.
const KEPT_LENGTH: usize = 2000;

/// The last lines that a plugin wrote to its error output.
#[derive(Clone, Debug, Default)]
pub(crate) struct Tail(Arc<Mutex<Buffer>>);

#[derive(Debug, Default)]
struct Buffer {
    lines: VecDeque<String>,
    /// True if the lines are the start of a crash message.
    crashed: bool,
}

impl Tail {
    /// Returns the lines that explain an end: the message of a crash, or the last lines.
    pub(crate) fn text(&self) -> String {
        let kept = self.lock();
        let lines: Vec<&str> = kept.lines.iter().map(String::as_str).collect();
        lines.join("\n")
    }

    fn lock(&self) -> MutexGuard<'_, Buffer> {
        self.0
            .lock()
            .unwrap_or_else(std::sync::PoisonError::into_inner)
    }

    fn add(&self, line: &Line) {
        let mut kept = self.lock();
        let crash = line.text.starts_with("panic: ") || line.text.starts_with("fatal error: ");
        if crash && !kept.crashed {
            kept.crashed = true;
            kept.lines.clear();
        }
        let reported = line.level >= Level::Error;
        if kept.crashed && kept.lines.len() < KEPT || !kept.crashed && reported {
            if kept.lines.len() == KEPT {
                kept.lines.pop_front();
            }
            kept.lines
                .push_back(line.text.chars().take(KEPT_LENGTH).collect());
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Level {
    Trace,
    Debug,
    Info,
    Warning,
    Error,
    /// A line that no logger wrote.
    Plain,
}

#[derive(Debug, PartialEq, Eq)]
struct Line {
    level: Level,
    text: String,
    /// The further fields of a line in JSON.
    fields: Map<String, Value>,
}

/// Reads the error output to its end, a line at a time, and keeps the last lines. Where the log is
/// wanted each line becomes an event.
pub(crate) async fn read_log(
    output: impl AsyncRead + Unpin,
    tail: Tail,
    plugin: String,
    detail: LogDetail,
) {
    let mut output = tokio::io::BufReader::new(output);
    let mut has_named_variable = false;

    while let Some(piece) = next_log_line(&mut output).await {
        let Some(line) = understand(&String::from_utf8_lossy(&piece)) else {
            continue;
        };
        tail.add(&line);
        if detail == LogDetail::Off {
            continue;
        }

        let (fields, has_hidden) = log_fields::text(&line.fields, detail);
        if has_hidden && !std::mem::replace(&mut has_named_variable, true) {
            let note = format!(
                "bodies, headers and other fields of this plugin's log are hidden, because they \
                 may hold secrets; {SHOW_ALL}=1 shows them"
            );
            emit(&plugin, Level::Warning, &note);
        }
        emit(&plugin, line.level, &(line.text + &fields));
    }
}

/// Like [`next_line`], but never cuts a line in JSON. Its pieces would pass for plain text, and
/// show the very fields that have to be hidden.
async fn next_log_line(output: &mut (impl AsyncBufRead + Unpin)) -> Option<Vec<u8>> {
    let mut line = next_line(output).await?;
    let mut is_whole = line.ends_with(b"\n") || !line.starts_with(JSON_START.as_bytes());

    while !is_whole && let Some(piece) = next_line(output).await {
        is_whole = piece.ends_with(b"\n");
        if line.len() <= MAX_JSON_LINE {
            line.extend(piece);
        }
    }
    if line.len() > MAX_JSON_LINE {
        return Some(b"[WARN] a line of the plugin's log is too long to show".into());
    }
    Some(line)
}

/// Returns the next line, or a piece of one that is too long; nothing at the end.
pub(crate) async fn next_line(output: &mut (impl AsyncBufRead + Unpin)) -> Option<Vec<u8>> {
    let mut piece = Vec::new();
    let mut limited = output.take(MAX_LINE as u64);
    match limited.read_until(b'\n', &mut piece).await {
        Ok(0) | Err(_) => None,
        Ok(_) => Some(piece),
    }
}

/// Reads output to its end and drops it.
pub(crate) async fn drain(mut output: impl AsyncRead + Unpin) {
    let mut buffer = [0; 4096];
    while let Ok(1..) = output.read(&mut buffer).await {}
}

/// Returns the level and the text of a line; `None` for an empty one.
fn understand(line: &str) -> Option<Line> {
    let line = line.trim_end();
    if line.is_empty() {
        return None;
    }
    if let Ok(Value::Object(mut fields)) = serde_json::from_str(line) {
        let text = |name: &str| fields.get(name).and_then(Value::as_str);
        if let Some(message) = text("@message") {
            let level = text("@level").and_then(level).unwrap_or(Level::Debug);
            let text = match text("error") {
                Some(error) => format!("{message}: {error}"),
                None => message.to_owned(),
            };
            fields.shift_remove("error");
            return Some(Line {
                level,
                text,
                fields,
            });
        }
    }
    let tagged = line.strip_prefix('[').and_then(|rest| rest.split_once(']'));
    let tagged = tagged.and_then(|(tag, text)| Some((level(&tag.to_lowercase())?, text)));
    let (level, text) = match tagged {
        Some((level, text)) => (level, text.trim_start()),
        None => (Level::Plain, line),
    };
    Some(Line {
        level,
        text: text.to_owned(),
        fields: Map::new(),
    })
}

fn level(name: &str) -> Option<Level> {
    Some(match name {
        "trace" => Level::Trace,
        "debug" => Level::Debug,
        "info" => Level::Info,
        "warn" => Level::Warning,
        "error" => Level::Error,
        _ => return None,
    })
}

fn emit(plugin: &str, level: Level, text: &str) {
    match level {
        Level::Trace => tracing::trace!(target: "pravo::plugin", plugin, "{text}"),
        Level::Debug | Level::Plain => tracing::debug!(target: "pravo::plugin", plugin, "{text}"),
        Level::Info => tracing::info!(target: "pravo::plugin", plugin, "{text}"),
        Level::Warning => tracing::warn!(target: "pravo::plugin", plugin, "{text}"),
        Level::Error => tracing::error!(target: "pravo::plugin", plugin, "{text}"),
    }
}

#[cfg(test)]
mod tests;
