//! The lines of a summary, in which pravo's words are kept apart from the user's text.

use crate::paint::Paint;
use crate::text;

/// The number of columns by which a line is indented below its parent.
const INDENT: usize = 4;

/// A heading with its lines.
pub(crate) struct Section {
    pub(crate) heading: String,
    /// True if its changes end an object.
    pub(crate) is_destructive: bool,
    pub(crate) lines: Vec<Line>,
}

/// One line of a section.
pub(crate) struct Line {
    /// The number of lines that it stands under.
    pub(crate) depth: usize,
    pub(crate) phrase: Phrase,
}

impl Line {
    pub(super) fn new(depth: usize, phrase: Phrase) -> Self {
        Self { depth, phrase }
    }

    /// Returns the line below so many more.
    pub(super) fn deeper(self, by: usize) -> Self {
        Self::new(self.depth + by, self.phrase)
    }

    /// Returns the text for a terminal, indented by its depth.
    pub(super) fn to_text(&self, paint: Paint) -> String {
        " ".repeat(INDENT * self.depth) + &self.phrase.to_text(paint)
    }
}

/// The text of a line.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Phrase(pub(crate) Vec<Part>);

/// A piece of a line.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Part {
    /// The sign of an action, such as `-/+`.
    Sign(&'static str),
    /// Words of pravo's own, which need no escaping.
    Words(String),
    /// Such words that warn of a loss.
    Alarm(&'static str),
    /// Text from the configuration, the state or a provider.
    Quoted(String),
    /// The address of another change, and the same without its keys.
    Address(String, String),
}

impl Phrase {
    pub(super) fn of(words: impl Into<String>) -> Self {
        Self::default().words(words)
    }

    pub(super) fn sign(self, sign: &'static str) -> Self {
        self.with(Part::Sign(sign.trim()))
    }

    pub(super) fn words(self, words: impl Into<String>) -> Self {
        self.with(Part::Words(words.into()))
    }

    pub(super) fn alarm(self, words: &'static str) -> Self {
        self.with(Part::Alarm(words))
    }

    pub(super) fn quoted(self, text: &str) -> Self {
        self.with(Part::Quoted(text::visible(text)))
    }

    pub(super) fn address(self, address: &str, without_keys: &str) -> Self {
        self.with(Part::Address(
            text::visible(address),
            text::visible(without_keys),
        ))
    }

    /// Returns the phrase that also fits the other instances of the blocks that it names.
    pub(super) fn without_keys(&self) -> Self {
        let general = |part: &Part| match part {
            Part::Address(_, without_keys) => Part::Quoted(without_keys.clone()),
            other => other.clone(),
        };
        Self(self.0.iter().map(general).collect())
    }

    /// Adds the first few names, and counts the others.
    pub(super) fn some_of(mut self, names: &[impl AsRef<str>], most: usize) -> Self {
        let shown = if names.len() > most + 1 {
            most
        } else {
            names.len()
        };
        for (index, name) in names[..shown].iter().enumerate() {
            let separator = if index > 0 { ", " } else { "" };
            self = self.words(separator).quoted(name.as_ref());
        }
        match names.len() - shown {
            0 => self,
            more => self.words(format!(" and {more} more")),
        }
    }

    /// Returns the number of its characters.
    pub(super) fn width(&self) -> usize {
        self.to_text(Paint::default()).chars().count()
    }

    pub(super) fn then(mut self, rest: Self) -> Self {
        self.0.extend(rest.0);
        self
    }

    fn with(mut self, part: Part) -> Self {
        self.0.push(part);
        self
    }

    /// Returns the text for a terminal.
    pub(crate) fn to_text(&self, paint: Paint) -> String {
        let text = |part: &Part| match part {
            Part::Sign("") => String::new(),
            Part::Sign(sign) => paint.glyph(sign) + " ",
            Part::Alarm(words) => paint.danger(words),
            Part::Words(text) | Part::Quoted(text) | Part::Address(text, _) => text.clone(),
        };
        self.0.iter().map(text).collect()
    }
}

impl Section {
    /// Returns the text for a terminal, which ends with an empty line.
    pub(crate) fn to_text(&self, paint: Paint) -> String {
        let heading = format!("{}:", self.heading);
        let mut out = if self.is_destructive {
            paint.red(&heading)
        } else {
            paint.bold(&heading)
        };

        for line in &self.lines {
            out += &format!("\n  {}", line.to_text(paint));
        }
        out + "\n\n"
    }
}
