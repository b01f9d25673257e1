//! Renders errors and warnings: briefly for a log, or with their lines of source for a terminal.

mod blank;
mod skeleton;
#[cfg(test)]
mod tests;

use crate::paint::Paint;
use annotate_snippets::renderer::{AnsiColor, Style};
use annotate_snippets::{AnnotationKind, Group, Level, Renderer, Snippet};
use blank::{Blanked, holds_only_values};
use pravo_model::diagnostic::tokens::span_length;
use pravo_model::{Diagnostic, Label, Position, Severity};
use std::ops::Range;

/// The maximum number of labels that are shown for one mistake.
const MAX_LABELS: usize = 10;

/// The width from which a line of source is cut.
const MAX_WIDTH: usize = 160;

/// The code of a syntax error, in both languages.
const SYNTAX_CODE: &str = "syntax";

/// Returns the text of the file that a position names, without a byte order mark.
pub type ReadSource<'a> = dyn Fn(&str) -> Option<String> + 'a;

/// Returns the summary and the detail. Scripts read this form, and it quotes a file only for a
/// syntax error, whose message says little without its line.
pub fn for_log(diagnostic: &Diagnostic, paint: Paint, read: &ReadSource<'_>) -> String {
    let mut out = headline(diagnostic, paint);
    if !diagnostic.detail.is_empty() {
        out.extend([diagnostic.detail.trim_end_matches('\n'), "\n"]);
    }

    let mistakes = diagnostic.mistakes().iter();
    for mistake in mistakes.filter(|it| it.code() == Some(SYNTAX_CODE)) {
        if let Some(line) = numbered_line(mistake, read) {
            let position = format!("{}\n", mistake.labels()[0].start);
            let place = out.find(&position).map(|start| start + position.len());
            out.insert_str(place.unwrap_or(out.len()), &line);
        }
    }
    out
}

/// Returns the start of the line that a mistake points at, without its possible secrets.
fn numbered_line(mistake: &Diagnostic, read: &ReadSource<'_>) -> Option<String> {
    let (text, _) = quoted_lines(mistake, read)?;
    let line = skeleton::of(text.lines().next()?);
    let line = String::from_iter(line.chars().take(MAX_WIDTH));

    let number = mistake.labels()[0].start.line;
    (!line.is_empty()).then(|| format!("    {number} | {line}\n"))
}

/// Returns one line for each mistake, in the form that editors know from compilers.
pub fn for_editor(diagnostic: &Diagnostic) -> String {
    let mut out = String::new();
    for mistake in diagnostic.mistakes() {
        let position = mistake
            .labels()
            .first()
            .map(|it| &it.start)
            .or(mistake.position.as_deref());
        let place = position.map_or_else(|| "pravo".to_owned(), Position::to_string);
        let severity = match mistake.severity {
            Severity::Error => "error",
            Severity::Warning => "warning",
        };

        let mut line = format!("{place}: {severity}: {}", mistake.message());
        for help in mistake.help() {
            line.extend(["; ", &help.text]);
        }
        out.extend([&line.replace(['\r', '\n'], " "), "\n"]);
    }
    out
}

/// Returns each mistake by itself, with the source that it points at and its help.
pub fn for_terminal(diagnostic: &Diagnostic, paint: Paint, read: &ReadSource<'_>) -> String {
    let mut out = String::new();
    for mistake in diagnostic.mistakes() {
        out.push_str(&headline(mistake, paint));
        for note in mistake.notes() {
            out.extend([note, "\n"]);
        }

        for labels in by_file(mistake.labels()) {
            match excerpt(mistake, &labels, paint, read) {
                Some(excerpt) => out.push_str(&excerpt),
                None => out.extend(labels.iter().map(|label| format!(" --> {}\n", label.start))),
            }
        }

        for help in mistake.help() {
            out.push_str(&format!("  {} {}\n", paint.cyan("help:"), help.text));
        }
        if !mistake.labels().is_empty() {
            out.push('\n');
        }
    }
    out
}

/// Returns the lines that a mistake points at, without their possible secrets, and its range in
/// them.
pub(crate) fn quoted_lines(
    mistake: &Diagnostic,
    read: &ReadSource<'_>,
) -> Option<(String, Range<usize>)> {
    let label = mistake
        .labels()
        .first()
        .filter(|it| !holds_only_values(&it.start.file))?;
    let source = read(&label.start.file)?;
    let shown = Blanked::new(&label.start.file, &source, mistake);
    let span = shown.range(range(&source, label)?);

    let start = shown
        .text
        .get(..span.start)?
        .rfind('\n')
        .map_or(0, |at| at + 1);
    let end = span.end
        + shown
            .text
            .get(span.end..)?
            .lines()
            .next()
            .map_or(0, str::len);
    Some((
        shown.text[start..end].to_owned(),
        span.start - start..span.end - start,
    ))
}

fn headline(diagnostic: &Diagnostic, paint: Paint) -> String {
    let mut out = match diagnostic.severity {
        Severity::Error => paint.red("Error:"),
        Severity::Warning => paint.yellow("Warning:"),
    };
    for (index, line) in diagnostic.summary.lines().enumerate() {
        // Only the first line begins at the margin, so no other can pass for a message of its own.
        let indent = match index {
            0 => " ",
            _ if line.starts_with(' ') => "\n",
            _ => "\n  ",
        };
        out.extend([indent, line]);
    }
    out + "\n"
}

/// Groups labels by their files, in the order in which those first appear.
fn by_file(labels: &[Label]) -> Vec<Vec<&Label>> {
    let mut files: Vec<Vec<&Label>> = Vec::new();
    for label in labels.iter().take(MAX_LABELS) {
        match files
            .iter_mut()
            .find(|it| it[0].start.file == label.start.file)
        {
            Some(others) => others.push(label),
            None => files.push(vec![label]),
        }
    }
    files
}

/// Draws the labels of one file. Returns `None` if the file must not be shown, or no longer has
/// these positions.
fn excerpt(
    mistake: &Diagnostic,
    labels: &[&Label],
    paint: Paint,
    read: &ReadSource<'_>,
) -> Option<String> {
    let first = &labels[0].start;
    if holds_only_values(&first.file) {
        return None;
    }
    let source = read(&first.file)?;
    let shown = Blanked::new(&first.file, &source, mistake);

    let mut snippet = Snippet::source(&shown.text);
    for label in labels {
        let kind = if **label == mistake.labels()[0] {
            AnnotationKind::Primary
        } else {
            AnnotationKind::Context
        };
        let span = shown.range(range(&source, label)?);
        let text = Some(label.text.as_str()).filter(|text| !text.is_empty());
        snippet = snippet.annotation(kind.span(span).label(text));
    }

    let level = match mistake.severity {
        Severity::Error => Level::ERROR,
        Severity::Warning => Level::WARNING,
    };
    let drawn = renderer(paint).render(&[Group::with_level(level).element(snippet)]);

    // The library would count the column in characters of the blanked text.
    let last_line = labels.iter().map(|label| label.start.line).max()?;
    let indent = " ".repeat(last_line.to_string().len());
    Some(format!("{indent}{} {first}\n{drawn}\n", paint.cyan("-->")))
}

/// Returns a renderer that uses only the colours of [`Paint`], because others would be escaped.
fn renderer(paint: Paint) -> Renderer {
    let colour = |colour: AnsiColor| {
        if paint.on {
            colour.on_default()
        } else {
            Style::new()
        }
    };
    Renderer::plain()
        .term_width(MAX_WIDTH)
        .error(colour(AnsiColor::Red))
        .warning(colour(AnsiColor::Yellow))
        .context(colour(AnsiColor::Cyan))
        .line_num(colour(AnsiColor::Cyan))
}

pub(crate) fn range(source: &str, label: &Label) -> Option<Range<usize>> {
    let start = offset(source, &label.start)?;
    let end = match &label.end {
        Some(end) => offset(source, end)?,
        None => start + span_length(&source[start..]),
    };
    (start <= end).then_some(start..end)
}

/// Returns the offset of a position. One in or after a line end counts as the end of that line.
fn offset(source: &str, position: &Position) -> Option<usize> {
    let mut lines = source.split_inclusive('\n').chain([""]);
    let before = lines.by_ref().take(position.line.checked_sub(1)? as usize);
    let start: usize = before.map(str::len).sum();

    let line = lines.next()?;
    let column = position.column.checked_sub(1)? as usize;
    Some(start + line.get(..column)?.trim_end_matches(['\r', '\n']).len())
}
