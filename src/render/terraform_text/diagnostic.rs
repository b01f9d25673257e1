//! Errors and warnings, as text and as JSON. Like pravo's own form for logs, neither quotes a file.

use crate::diagnostic::{ReadSource, range};
use crate::paint::Paint;
use pravo_model::{Diagnostic, Label, Severity};
use serde_json::{Value, json};

/// The width at which the detail is wrapped.
const WIDTH: usize = 78;

/// Returns the text of each mistake in a diagnostic.
pub fn text(diagnostic: &Diagnostic, paint: Paint) -> String {
    let mut out = String::new();
    for mistake in diagnostic.mistakes() {
        let severity = match mistake.severity {
            Severity::Error => paint.red("Error:"),
            Severity::Warning => paint.yellow("Warning:"),
        };
        // No later line begins at the margin, so none can pass for a message of its own.
        let (subject, summary) = split_summary(mistake);
        out += &format!("\n{severity} {}\n", summary.replace('\n', "\n  "));

        let mut context = String::from_iter(subject.map(|it| format!("  with {it},\n")));
        for label in mistake.labels() {
            let position = &label.start;
            context += &format!("  on {} line {}:\n", file_name(label), position.line);
        }
        let detail = String::from_iter(detail(mistake).lines().map(wrapped));

        for paragraph in [context, detail].iter().filter(|it| !it.is_empty()) {
            out.extend(["\n", paragraph]);
        }
    }
    out
}

/// Returns one mistake as `validate -json` and the streams have it.
pub fn json(mistake: &Diagnostic, read: &ReadSource<'_>) -> Value {
    let (subject, summary) = split_summary(mistake);
    let mut entry = json!({
        "severity": mistake.severity,
        "summary": summary,
        "detail": detail(mistake),
    });
    if let Some(subject) = subject {
        entry["address"] = json!(subject);
    }

    if let Some(label) = mistake.labels().first() {
        let source = read(&label.start.file).unwrap_or_default();
        let [start, end] = match range(&source, label) {
            Some(bytes) => [bytes.start, bytes.end].map(|offset| position(&source, offset)),
            None => [&label.start, label.end.as_ref().unwrap_or(&label.start)]
                .map(|it| json!({"line": it.line, "column": it.column, "byte": 0})),
        };
        entry["range"] = json!({"filename": file_name(label), "start": start, "end": end});
    }
    entry
}

fn position(source: &str, offset: usize) -> Value {
    let before = &source[..offset];
    json!({
        "line": before.matches('\n').count() + 1,
        "column": before.chars().rev().take_while(|c| *c != '\n').count() + 1,
        "byte": offset,
    })
}

fn file_name(label: &Label) -> &str {
    label.start.file.trim_start_matches("./")
}

/// Returns the thing that a mistake is about, if that was put before its message, and the message.
fn split_summary(mistake: &Diagnostic) -> (Option<&str>, &str) {
    let subject = mistake.summary.strip_suffix(mistake.message());
    match subject.and_then(|it| it.strip_suffix(": ")) {
        Some(subject) => (Some(subject), mistake.message()),
        None => (None, &mistake.summary),
    }
}

/// Returns the notes and the advice, without the indentation that they have below a summary.
fn detail(mistake: &Diagnostic) -> String {
    let notes = mistake
        .notes()
        .map(|it| it.strip_prefix("  ").unwrap_or(it));
    let advice = mistake.help().iter().map(|it| it.text.as_str());
    Vec::from_iter(notes.chain(advice)).join("\n")
}

/// Breaks a line between words, unless it is indented.
fn wrapped(line: &str) -> String {
    if line.starts_with(' ') {
        return format!("{line}\n");
    }

    let mut out = String::new();
    let mut column = 0;
    for word in line.split(' ') {
        let length = word.chars().count();
        if column > 0 && column + 1 + length >= WIDTH {
            out.push('\n');
            column = 0;
        } else if column > 0 {
            out.push(' ');
            column += 1;
        }
        out += word;
        column += length;
    }
    out + "\n"
}
