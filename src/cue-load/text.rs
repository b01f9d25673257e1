//! Decodes the bytes of a file. `cue` replaces invalid bytes, while pravo's own commands reject
//! them and point out likely accidents.

use crate::file::source;
use crate::problem::{Problem, Problems};
use pravo_cue::eval::Evaluator;
use pravo_cue::syntax::source::{Pos, Rel, Sources};
use pravo_model::encoding::{Decoded, decode};

/// Reads a file as text. If only text is accepted, an invalid byte is an error with its position.
pub(crate) fn read(
    ev: &mut Evaluator,
    path: &str,
    bytes: impl AsRef<[u8]>,
    strict: bool,
) -> Result<String, Problems> {
    match decode(bytes) {
        Decoded {
            text,
            bad: Some(at),
        } if strict => refuse(ev, path, text, at, NOT_UTF8),
        Decoded { text, .. } => Ok(text),
    }
}

const NOT_UTF8: &str = "illegal UTF-8 encoding; save the file as UTF-8";

const LONE_RETURN: &str =
    "a carriage return without a line feed; save the file with line feeds as ends of lines";

fn refuse<T>(
    ev: &mut Evaluator,
    path: &str,
    text: String,
    at: usize,
    why: &str,
) -> Result<T, Problems> {
    let file = source(ev, path, text)?;
    let place = ev.sources.get(file).base() + at as u32;
    Err(vec![Problem::at(Pos::new(place, Rel::None), why)])
}

/// A source with line feeds alone. Windows ends lines with a carriage return before each, which
/// would make an empty line of a multi-line string one with text. A return that stands alone is an
/// error: it ends no line, so that whatever follows a comment would be part of it.
pub(crate) fn line_feeds(ev: &mut Evaluator, path: &str, text: String) -> Result<String, Problems> {
    if !text.contains('\r') {
        return Ok(text);
    }
    let lines: Vec<&str> = text.split('\n').map(|l| l.trim_end_matches('\r')).collect();
    let text = lines.join("\n");
    match text.find('\r') {
        Some(at) => refuse(ev, path, text, at, LONE_RETURN),
        None => Ok(text),
    }
}

/// Adds the likely accident at its position to each error.
pub(crate) fn explain(sources: &Sources, problems: &mut Problems) {
    for problem in problems {
        let Some(file) = sources.file_of(problem.pos) else {
            continue;
        };
        let source = sources.get(file);
        let at = (problem.pos.place() - source.base()) as usize;
        let open = problem.text.contains("not terminated");
        if let Some(cause) = cause(source.text(), at, open) {
            problem.text = format!("{}; {cause}", problem.text);
        }
    }
}

/// Lines that a merge leaves where both sides changed the same text.
const MARKS: [&str; 4] = ["<<<<<<<", "|||||||", "=======", ">>>>>>>"];

/// Returns true if a syntax error at an offset comes from how the text was saved, pasted or merged.
/// Its message says so.
pub fn is_damaged_at(text: &str, at: usize) -> bool {
    cause(text, at, text[at..].starts_with('"')).is_some()
}

fn of_merge(mark: &str) -> String {
    format!("\"{mark}\" is the mark of a merge conflict; keep one side and delete the marks")
}

/// Returns a message if a data file has merge markers, because not every format reports the line.
pub(crate) fn merged(text: &str) -> Option<String> {
    let marked = text.lines().any(|line| line.starts_with(MARKS[0]));
    marked.then(|| of_merge(MARKS[0]))
}

/// The characters that word processors and web pages substitute for plain ones.
const LOOKALIKES: &[(&str, &str)] = &[
    (
        "\u{201c}\u{201d}\u{201e}\u{201f}\u{ab}\u{bb}\u{ff02}",
        "is a typographic quote; write \" instead",
    ),
    (
        "\u{2018}\u{2019}\u{201a}\u{201b}\u{b4}\u{ff07}",
        "is a typographic quote; write ' instead",
    ),
    ("\u{2013}\u{2014}\u{2212}", "is a dash; write - instead"),
    ("\u{2026}", "is one character; write ... instead"),
    (
        "\u{a0}\u{202f}\u{2007}\u{3000}",
        "is a typographic space; use a plain space instead",
    ),
    (INVISIBLE, "does not show; delete it"),
    ("\0", "suggests UTF-16; save the file as UTF-8"),
];

const INVISIBLE: &str = "\u{200b}\u{200c}\u{200d}\u{2060}\u{ad}\u{feff}";

/// Returns the likely accident at a position. For an unterminated string it searches the rest of
/// the line.
fn cause(text: &str, at: usize, open: bool) -> Option<String> {
    let line = text.get(..at)?.rfind('\n').map_or(0, |i| i + 1);
    if let Some(mark) = MARKS.iter().find(|m| text[line..].starts_with(*m)) {
        return Some(of_merge(mark));
    }
    let rest = text[at..].lines().next()?.chars();
    let mut rest = rest.take(if open { usize::MAX } else { 1 });
    rest.find_map(|c| {
        let (_, cause) = LOOKALIKES.iter().find(|(all, _)| all.contains(c))?;
        Some(format!("{} {cause}", shown(c)))
    })
}

/// A character, or its number if it does not show.
fn shown(c: char) -> String {
    if c.is_whitespace() || c.is_control() || INVISIBLE.contains(c) {
        format!("U+{:04X}", c as u32)
    } else {
        c.to_string()
    }
}
