//! Turns the errors of CUE into diagnostics: one for each mistake, with its spans and advice.
//!
//! Advice follows from the reason of an error and from the tokens at its place, never from its
//! sentence. Advice that needs the evaluated package is added first, by `view::advice`.

mod causes;
mod habits;
pub(crate) mod load;
mod names;
mod place;
mod text;
mod values;

use crate::{LoadOptions, Position, SpecErrors};
use pravo_cue::eval::Evaluator;
use pravo_cue::print::{
    Explained, Reason, Report, ReportStyle, brief_blocks, position_file, write_brief,
};
use pravo_cue::syntax::source::{Pos, Sources};
use pravo_model::diagnostic::tokens::span_length;
use pravo_model::{CommandHints, Diagnostic, Label};

/// The heading of the errors of an evaluation.
pub(crate) const EVALUATING: &str = "evaluating .:";

/// The number of omitted lines from which a note about them is added.
const FEW_LINES: usize = 20;

/// An error of CUE on its way to a diagnostic.
#[derive(Clone)]
pub(crate) struct Finding {
    /// The error as a log shows it. Its message may have the advice in it.
    pub(crate) report: Report,
    pub(crate) reason: Reason,
    /// The message without advice.
    pub(crate) message: String,
    pub(crate) help: Option<String>,
}

impl From<Report> for Finding {
    fn from(report: Report) -> Self {
        Self {
            message: report.message.clone(),
            report,
            reason: Reason::Other,
            help: None,
        }
    }
}

impl From<Explained> for Finding {
    fn from(explained: Explained) -> Self {
        Self {
            reason: explained.reason,
            ..explained.report.into()
        }
    }
}

impl Finding {
    /// Replaces CUE's sentence by a plainer one.
    pub(crate) fn reword(&mut self, message: String) {
        self.report.message.clone_from(&message);
        self.message = message;
    }

    /// Adds a suggestion, which a log shows in parentheses.
    pub(crate) fn suggest(&mut self, help: String) {
        self.report.message = format!("{} ({help})", self.message);
        self.help = Some(help);
    }

    /// Rewords it, and says what to write instead.
    pub(crate) fn correct(&mut self, message: String, help: String) {
        self.report.message = format!("{message}; {help}");
        self.message = message;
        self.help = Some(help);
    }

    fn headline(&self) -> Diagnostic {
        Diagnostic::error(&self.message)
            .with_code(values::code(&self.reason))
            .with_path(self.report.path.clone())
    }
}

/// Returns true unless a file is a dependency or is generated.
fn is_own(file: &str) -> bool {
    !file.contains("cue.mod/")
}

/// Returns all positions of a report, the primary one first.
fn places(report: &Report) -> impl Iterator<Item = Pos> {
    std::iter::once(report.primary).chain(report.more.iter().copied())
}

/// The facts about the running command that its errors need.
#[derive(Clone, Default)]
pub(crate) struct Invocation {
    /// The directory to which the names of files are relative.
    pub(crate) directory: String,
    pub(crate) command_hints: CommandHints,
}

impl Invocation {
    pub(crate) fn of(options: &LoadOptions) -> Self {
        Self {
            directory: options.root.to_string_lossy().into_owned(),
            command_hints: options.command_hints.clone(),
        }
    }
}

/// The sources of an evaluator, and the directory that their names are shown relative to.
#[derive(Clone, Copy)]
pub(crate) struct Files<'a> {
    sources: &'a Sources,
    style: ReportStyle<'a>,
}

impl<'a> Files<'a> {
    pub(crate) fn new(ev: &'a Evaluator, directory: &'a str) -> Self {
        Self {
            sources: &ev.sources,
            style: ReportStyle {
                directory: Some(directory),
                ..ReportStyle::default()
            },
        }
    }

    pub(crate) fn position(self, pos: Pos) -> Option<Position> {
        let location = self.sources.locate(pos)?;
        Some(Position {
            file: position_file(&location.name, self.style).into(),
            line: location.line,
            column: location.column,
        })
    }

    /// Returns the text of a position's file, and the offset in it.
    fn text(self, pos: Pos) -> Option<(&'a str, usize)> {
        let text = self.sources.get(self.sources.file_of(pos)?).text();
        let offset = self.sources.locate(pos)?.offset as usize;
        Some((text, text.floor_char_boundary(offset)))
    }

    /// Returns the token or the reference at a position.
    fn token(self, pos: Pos) -> Option<&'a str> {
        let (text, offset) = self.text(pos)?;
        Some(&text[offset..offset + span_length(&text[offset..])])
    }

    fn label(self, pos: Pos) -> Option<Label> {
        let end = self.position(pos.plus(self.token(pos)?.len()));
        Some(Label::new(self.position(pos)?, end))
    }

    fn is_own(self, pos: Pos) -> bool {
        self.sources.locate(pos).is_some_and(|it| is_own(&it.name))
    }
}

/// Converts evaluation errors: one mistake for each wrong value, with its positions in the user's
/// own files. If many lines of `cue`'s own output are omitted, a log says how to see them all.
pub(crate) fn evaluating(
    ev: &Evaluator,
    errors: Vec<impl Into<Finding>>,
    invocation: &Invocation,
) -> SpecErrors {
    let files = Files::new(ev, &invocation.directory);
    let findings = causes::reduce(files, errors.into_iter().map(Into::into).collect());
    let reports = Vec::from_iter(findings.iter().map(|it| it.report.clone()));

    let mut mistakes = Vec::new();
    for block in brief_blocks(&reports, &ev.sources, is_own) {
        let mut shown = block.reports.iter().map(|at| &findings[*at]);
        let Some(first) = shown.next() else { continue };

        let mut mistake = first.headline();
        for other in shown {
            mistake.add_cause("", other.headline());
        }
        if block.omitted > 0 {
            let text = format!("(and {} more alternatives)", block.omitted);
            mistake.add_cause("", Diagnostic::error(text));
        }
        for label in place::labels(files, first, &block.positions) {
            mistake.add_span(label);
        }
        let help = first
            .help
            .clone()
            .or_else(|| place::advice(files, first, &block.positions));
        if let Some(help) = help.or_else(|| values::advice(&first.reason)) {
            mistake.add_help(help);
        }
        mistakes.push(mistake);
    }

    let (mut text, hidden) = write_brief(&reports, &ev.sources, files.style, is_own);

    if hidden > FEW_LINES {
        text.push_str(&format!(
            "{hidden} more lines of positions: {}",
            invocation.command_hints.quote("cue vet")
        ));
    }
    Diagnostic::group(EVALUATING, text.trim_end_matches('\n'), mistakes).into()
}

/// Returns the lines that CUE would print for a message at a position.
pub(crate) fn as_cue_prints(message: &str, position: Option<&Position>) -> String {
    match position {
        Some(position) => format!("{message}:\n    {position}"),
        None => message.to_owned(),
    }
}
