//! Errors and warnings as data: a code, labelled spans, help and causes.
//!
//! `summary` and `detail` are the text for a log or a pipe. The builder methods keep them up to
//! date, and no code reads them to decide anything.

mod rewrite;
#[cfg(test)]
mod tests;
pub mod text;
pub mod tokens;

use crate::CommandHints;
use crate::{Address, Name};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::HashSet;
use std::fmt;

/// A position in a file of the specification.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Position {
    /// The file as errors name it, relative to the root: `./web.cue`.
    pub file: Name,
    /// The line, starting at 1.
    pub line: u32,
    /// The column in bytes, starting at 1, as in the `cue` command.
    pub column: u32,
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}:{}", self.file, self.line, self.column)
    }
}

/// The severity of a diagnostic.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Severity {
    /// The command fails.
    Error,
    /// The command continues.
    Warning,
}

/// A span of source text that a diagnostic points at.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Label {
    /// The position of its first byte.
    pub start: Position,
    /// The position after its last byte. Without one, the span is the token at `start`.
    pub end: Option<Position>,
    /// The part that it plays in the error. May be empty.
    pub text: String,
}

impl Label {
    /// Creates a label without a text.
    pub fn new(start: Position, end: Option<Position>) -> Self {
        Self {
            start,
            end,
            text: String::new(),
        }
    }

    /// Sets the text.
    #[must_use]
    pub fn with_text(mut self, text: impl Into<String>) -> Self {
        self.text = text.into();
        self
    }
}

/// A line of advice.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Help {
    /// The whole sentence.
    pub text: String,
    /// The arguments of the `pravo` command that it suggests, quoted for a shell.
    pub command: Option<String>,
}

/// One error or warning.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Diagnostic {
    /// Error or warning.
    pub severity: Severity,
    /// One sentence that names the thing and says what was expected.
    pub summary: String,
    /// Further lines, which are printed unchanged below the summary. May be empty.
    pub detail: String,
    /// The path of the attribute that a provider complains about, in CUE's form.
    pub attribute: Option<String>,
    /// The resource or data source that a provider complains about.
    pub address: Option<Address>,
    /// The position in the specification. If there are several, `detail` lists them all.
    pub position: Option<Box<Position>>,
    #[serde(flatten)]
    parts: Box<Parts>,
}

/// The further fields of a diagnostic. They are boxed, so that a `Result` stays small.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
struct Parts {
    code: Option<&'static str>,
    /// The path of the value that is wrong, label by label.
    path: Vec<String>,
    message: Option<String>,
    labels: Vec<Label>,
    help: Vec<Help>,
    causes: Vec<Diagnostic>,
    /// True if it is only a heading, and each of its causes is a mistake of its own.
    #[serde(skip)]
    is_group: bool,
}

impl Diagnostic {
    /// Creates an error with only a summary.
    pub fn error(summary: impl Into<String>) -> Self {
        Self::new(Severity::Error, summary)
    }

    /// Creates a warning with only a summary.
    pub fn warning(summary: impl Into<String>) -> Self {
        Self::new(Severity::Warning, summary)
    }

    /// Sets the causes, and lists them in the detail.
    #[must_use]
    pub fn with_causes(mut self, errors: &[Self]) -> Self {
        let lines = errors.iter().flat_map(|error| {
            let detail = error.detail.lines().map(|line| format!("    {line}\n"));
            std::iter::once(format!("  {}\n", error.summary)).chain(detail)
        });
        self.detail = lines.collect();
        self.parts.causes = errors.to_vec();
        self
    }

    /// Creates a diagnostic of one sentence.
    pub fn new(severity: Severity, summary: impl Into<String>) -> Self {
        Self {
            severity,
            summary: summary.into(),
            detail: String::new(),
            attribute: None,
            address: None,
            position: None,
            parts: Box::default(),
        }
    }

    /// Creates a heading for separate mistakes. `detail` is their text for a log.
    pub fn group(heading: &str, detail: impl Into<String>, mistakes: Vec<Self>) -> Self {
        let mut group = Self::error(heading);
        group.detail = detail.into();
        group.position = mistakes.iter().find_map(|it| it.position.clone());
        group.parts.is_group = !mistakes.is_empty();
        group.parts.causes = mistakes;
        group
    }

    /// Sets the code, which is a stable name for the kind of problem.
    #[must_use]
    pub fn with_code(mut self, code: &'static str) -> Self {
        self.parts.code = Some(code);
        self
    }

    /// Sets the path of the wrong value, and puts it before the summary.
    #[must_use]
    pub fn with_path(mut self, path: Vec<String>) -> Self {
        if !path.is_empty() {
            self.add_subject(&path.join("."));
        }
        self.parts.path = path;
        self
    }

    /// Like [`Diagnostic::add_position`], if there is a position.
    #[must_use]
    pub fn at(mut self, position: Option<&Position>) -> Self {
        if let Some(position) = position {
            self.add_position(position.clone());
        }
        self
    }

    /// Like [`Diagnostic::add_help`].
    #[must_use]
    pub fn with_help(mut self, text: impl Into<String>) -> Self {
        self.add_help(text);
        self
    }

    /// Puts the thing that it is about before the summary. The message stays as it is.
    pub fn add_subject(&mut self, subject: &str) {
        self.parts
            .message
            .get_or_insert_with(|| self.summary.clone());
        self.summary = format!("{subject}: {}", self.summary);
    }

    /// Adds a label for the token at a position, and lists the position in the detail.
    pub fn add_position(&mut self, position: Position) {
        self.add_span(Label::new(position, None));
    }

    /// Adds a label, and lists its position in the detail.
    pub fn add_span(&mut self, label: Label) {
        self.add_line(&format!("    {}", label.start));
        self.add_label(label);
    }

    /// Lists its position in the detail, unless that is there already.
    pub fn list_position(&mut self) {
        let line = self.position.as_ref().map(|it| format!("    {it}"));
        if let Some(line) = line.filter(|it| !self.detail.contains(it.trim_start())) {
            self.add_line(&line);
        }
    }

    /// Adds a label that the detail does not list. The first label gives the position.
    pub fn add_label(&mut self, label: Label) {
        self.position
            .get_or_insert_with(|| Box::new(label.start.clone()));
        self.parts.labels.push(label);
    }

    /// Adds a line of advice. In a group it belongs to the last mistake.
    pub fn add_help(&mut self, text: impl Into<String>) {
        self.push_help(Help {
            text: text.into(),
            command: None,
        });
    }

    /// Adds a line of advice that ends in a command, which is given without the word `pravo`.
    pub fn add_command(&mut self, lead: &str, command: impl Into<String>) {
        let command = command.into();
        self.push_help(Help {
            text: format!("{lead} \"pravo {command}\""),
            command: Some(command),
        });
    }

    /// Like [`Self::add_command`], with the program and the flags that the running command has.
    #[doc(hidden)]
    pub fn suggest(&mut self, lead: &str, hints: &CommandHints, command: &str) {
        self.push_help(Help {
            text: format!("{lead} {}", hints.quote(command)),
            command: Some(hints.arguments(command)),
        });
    }

    /// Like [`Self::suggest`], with the command after a colon and without quotation marks.
    #[doc(hidden)]
    pub fn suggest_bare(&mut self, lead: &str, hints: &CommandHints, command: &str) {
        let arguments = hints.arguments(command);
        self.push_help(Help {
            text: format!("{lead}: {} {arguments}", hints.program()),
            command: Some(arguments),
        });
    }

    /// Adds a cause, and lists it in the detail after a mark such as `- `.
    pub fn add_cause(&mut self, mark: &str, cause: Self) {
        self.add_line(&format!("  {mark}{}", cause.summary));
        self.parts.causes.push(cause);
    }

    fn push_help(&mut self, help: Help) {
        self.add_line(&format!("  {}", help.text));
        match self.parts.causes.last_mut() {
            Some(last) if self.parts.is_group => last.push_help(help),
            _ => self.parts.help.push(help),
        }
    }

    fn add_line(&mut self, line: &str) {
        if !self.detail.is_empty() && !self.detail.ends_with('\n') {
            self.detail.push('\n');
        }
        self.detail.push_str(line);
    }

    /// Returns the stable name of its kind, such as `unknown-field`, if it has one.
    pub fn code(&self) -> Option<&'static str> {
        self.parts.code
    }

    /// Returns the labels on the path to the value that is wrong. May be empty.
    pub fn path(&self) -> &[String] {
        &self.parts.path
    }

    /// Returns the summary without the address or path that was put before it.
    pub fn message(&self) -> &str {
        self.parts.message.as_ref().unwrap_or(&self.summary)
    }

    /// Returns the spans that it points at. The first is the primary one.
    pub fn labels(&self) -> &[Label] {
        &self.parts.labels
    }

    /// Returns its advice.
    pub fn help(&self) -> &[Help] {
        &self.parts.help
    }

    /// Returns the diagnostics below it, such as each reason why a plan is stale.
    pub fn causes(&self) -> &[Self] {
        &self.parts.causes
    }

    /// Returns one diagnostic for each mistake: those of a group, or else this one.
    pub fn mistakes(&self) -> &[Self] {
        if self.parts.is_group {
            self.causes()
        } else {
            std::slice::from_ref(self)
        }
    }

    /// Returns the lines of the detail that its labels and its help do not repeat.
    pub fn notes(&self) -> impl Iterator<Item = &str> {
        let positions = self.labels().iter().map(|label| label.start.to_string());
        let advice = self.help().iter().flat_map(|help| help.text.lines());
        let repeated: HashSet<String> = positions
            .chain(advice.map(|line| line.trim().to_owned()))
            .collect();
        self.detail
            .lines()
            .filter(move |line| !repeated.contains(line.trim()))
    }

    /// Returns it as JSON, without empty fields. Every front end prints this form.
    pub fn to_json(&self) -> Value {
        let mut value = serde_json::json!(self);
        remove_empty_fields(&mut value);
        value
    }
}

fn remove_empty_fields(value: &mut Value) {
    let is_empty = |field: &Value| {
        field.is_null() || field == "" || field.as_array().is_some_and(Vec::is_empty)
    };
    match value {
        Value::Array(items) => items.iter_mut().for_each(remove_empty_fields),
        Value::Object(fields) => {
            fields.retain(|name, field| name == "summary" || !is_empty(field));
            fields.values_mut().for_each(remove_empty_fields);
        }
        _ => {}
    }
}

/// Quotes a word for a shell if it contains special characters.
pub fn shell_word(word: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || "_./:=,@%+-".contains(c);
    if !word.is_empty() && word.chars().all(plain) {
        word.to_owned()
    } else {
        format!("'{}'", word.replace('\'', "'\\''"))
    }
}

/// Lists the first `most` addresses, and says how many more there are.
pub fn few<'a>(addresses: impl IntoIterator<Item = &'a Address>, most: usize) -> String {
    let mut addresses = addresses.into_iter();
    let named: Vec<&str> = addresses.by_ref().take(most).map(Address::as_str).collect();
    match addresses.count() {
        0 => named.join(", "),
        more => format!("{} and {more} more", named.join(", ")),
    }
}

/// Names a provider by its source, and by its version if it has one.
pub fn with_version(source: &str, version: &str) -> String {
    match version {
        "" => source.to_owned(),
        version => [source, " v", version].concat(),
    }
}
