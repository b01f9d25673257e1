//! Writes tokens. Before each token comes the widest gap that was asked for.

use super::page::Page;
use crate::syntax::source::{Pos, Rel};
use std::mem::take;

/// The white space between two tokens.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Gap {
    #[default]
    None,
    Space,
    /// The spaces up to the next column.
    Column,
    Line,
    EmptyLine,
}

impl Gap {
    /// Returns the gap before a member or a closing brace. A generated one begins a line.
    pub(super) fn of_member(pos: Pos) -> Self {
        Self::before(pos).unwrap_or(Self::Line)
    }

    /// Returns the gap that the source has before a token. A generated token may have none.
    pub(super) fn before(pos: Pos) -> Option<Self> {
        match pos.rel() {
            Rel::None | Rel::Elided => None,
            Rel::NoSpace => Some(Self::None),
            Rel::Blank => Some(Self::Space),
            Rel::Newline => Some(Self::Line),
            Rel::NewSection => Some(Self::EmptyLine),
        }
    }
}

pub(super) fn begins_line(pos: Pos) -> bool {
    pos.rel() >= Rel::Newline
}

#[derive(Default)]
pub(super) struct Writer {
    page: Page,
    /// The gap that a rule asks for.
    needed: Gap,
    /// The gap that the source has. A comment in between replaces it.
    kept: Gap,
    /// True if the next token stands directly below, whatever is asked for.
    pub(super) joins_next_line: bool,
    /// True if the next line is not aligned with the lines before.
    ends_section: bool,
    /// For each open level, true if it has had a line break.
    levels: Vec<bool>,
    /// The number of such levels.
    pub(super) indentation: usize,
    /// The number of line breaks so far, without those in strings.
    pub(super) breaks: usize,
    pub(super) follows_line_comment: bool,
}

impl Writer {
    pub(super) fn new(has_spaces: bool) -> Self {
        Self {
            page: Page::new(has_spaces),
            ..Self::default()
        }
    }

    pub(super) fn need(&mut self, gap: Gap) {
        self.needed = self.needed.max(gap);
    }

    pub(super) fn keep(&mut self, gap: Gap) {
        self.kept = self.kept.max(gap);
    }

    pub(super) fn keep_instead(&mut self, gap: Gap) {
        self.kept = gap;
    }

    pub(super) fn will_break(&self) -> bool {
        self.needed.max(self.kept) >= Gap::Line
    }

    pub(super) fn end_section(&mut self) {
        self.ends_section = true;
    }

    pub(super) fn open_level(&mut self) {
        self.levels.push(false);
    }

    pub(super) fn close_level(&mut self) {
        self.indentation -= usize::from(self.levels.pop() == Some(true));
    }

    pub(super) fn follows(&self, signs: &[char]) -> bool {
        self.page.last().is_some_and(|it| signs.contains(&it))
    }

    pub(super) fn begin_with_empty_line(&mut self) {
        self.page.end_line(true);
    }

    pub(super) fn token(&mut self, text: &str) {
        if self.will_break()
            && let Some(has_break @ false) = self.levels.last_mut()
        {
            *has_break = true;
            self.indentation += 1;
        }
        self.unindented(text);
    }

    /// Writes a token whose line break does not indent, such as a closing brace.
    pub(super) fn unindented(&mut self, text: &str) {
        let gap = take(&mut self.needed).max(take(&mut self.kept));
        let ends_section = take(&mut self.ends_section);
        match (self.page.last(), gap) {
            (None, _) => {}
            (Some(last), Gap::None) if !would_join(last, text) => {}
            (_, Gap::None | Gap::Space) => self.page.push(" "),
            (_, Gap::Column) => self.page.end_cell(),
            (_, Gap::Line | Gap::EmptyLine) => {
                self.breaks += 1;
                self.page.end_line(ends_section);
                if !take(&mut self.joins_next_line) && gap == Gap::EmptyLine {
                    self.page.end_line(true);
                }
                for _ in 0..self.indentation {
                    self.page.end_cell();
                }
            }
        }

        self.page.push(text);
        self.follows_line_comment = false;
    }

    /// Writes a token between two spaces.
    pub(super) fn spaced(&mut self, text: &str) {
        self.need(Gap::Space);
        self.token(text);
        self.need(Gap::Space);
    }

    /// Ends the line with a comment. The gaps that were asked for come after it.
    pub(super) fn line_comment(&mut self, text: &str) {
        match self.page.last() {
            Some('{' | '[') | None => {}
            Some('(' | ':') if self.needed != Gap::Column => self.page.push(" "),
            _ => self.page.end_cell(),
        }
        self.page.push(text);
        self.follows_line_comment = true;
        self.need(Gap::Line);
    }

    pub(super) fn finish(self) -> String {
        self.page.finish()
    }
}

/// Returns true if two operators would read as another operator without a space between them.
fn would_join(last: char, next: &str) -> bool {
    matches!(
        (last, next),
        ('+', "+") | ('-' | '<', "-") | ('/', "*") | ('<' | '>' | '!' | '=', "==" | "=~")
    )
}
