//! Collects requests for white space, and resolves them at the next token.
//!
//! Ported to Rust from CUE (Apache-2.0), with changes. See `NOTICE`.

#![allow(non_upper_case_globals, reason = "wishes read like words")]

use std::ops::{Deref, DerefMut};

use super::table::{Level, Table};
use crate::syntax::source::{Pos, Rel};
use crate::syntax::tree::Op;

pub(super) const blank: u32 = 1 << 1;
/// Ends a cell of the table.
pub(super) const vtab: u32 = 1 << 2;
pub(super) const noblank: u32 = 1 << 3;
/// Ignores the white space of the source.
pub(super) const nooverride: u32 = 1 << 4;
/// A comma.
pub(super) const comma: u32 = 1 << 5;
/// The comma only if a line ends here.
pub(super) const trailcomma: u32 = 1 << 6;
/// A comma unless a line ends here.
pub(super) const declcomma: u32 = 1 << 7;
pub(super) const newline: u32 = 1 << 8;
/// A newline that ends the table.
pub(super) const formfeed: u32 = 1 << 9;
/// An empty line.
pub(super) const newsection: u32 = 1 << 10;
pub(super) const indent: u32 = 1 << 11;
pub(super) const unindent: u32 = 1 << 12;
/// The indentation of this entry has taken effect.
const indented: u32 = 1 << 13;

const breaks: u32 = newline | newsection | formfeed;

/// The kind of the last token, as far as the next one depends on it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Last {
    Other,
    /// `}` or `]`.
    Closing,
    /// An integer, which a dot must not follow.
    Int,
    /// An operator that could merge with the next.
    Operator(Op),
}

/// The state that the next token depends on.
#[derive(Clone)]
pub(super) struct State {
    /// The requests for white space before the next token.
    pub(super) allowed: u32,
    indents: Vec<u32>,
    pub(super) indent: usize,
    pub(super) last: Last,
    /// True if a comment was printed last, so the line must end.
    pub(super) after_comment: bool,
    /// True if the current line has a `{`.
    pub(super) brace_on_line: bool,
    pub(super) written: bool,
    /// True if white space was written last.
    space_before: bool,
    /// If true, the source's line breaks before nodes are ignored.
    pub(super) flat: bool,
}

/// The output so far, and the pending requests for white space.
pub(super) struct Space {
    state: State,
    /// The number of lines begun.
    pub(super) lines: usize,
    table: Table,
}

impl Deref for Space {
    type Target = State;

    fn deref(&self) -> &State {
        &self.state
    }
}

impl DerefMut for Space {
    fn deref_mut(&mut self) -> &mut State {
        &mut self.state
    }
}

impl Space {
    /// Creates an empty output.
    pub(super) fn new(level: Level) -> Space {
        Space {
            state: State {
                allowed: nooverride,
                indents: Vec::new(),
                indent: 0,
                last: Last::Other,
                after_comment: false,
                brace_on_line: false,
                written: false,
                space_before: true,
                flat: false,
            },
            lines: 0,
            table: Table::new(level),
        }
    }

    pub(super) fn finish(mut self) -> String {
        self.table.flush();
        self.table.out
    }

    pub(super) fn at_line_start(&self) -> bool {
        self.table.at_line_start()
    }

    pub(super) fn wish(&mut self, ws: u32) {
        self.allowed |= ws;
    }

    /// Returns the white space that the source has before the first token of a node.
    pub(super) fn rel(&self, pos: Pos) -> Rel {
        match pos.rel() {
            Rel::Newline | Rel::NewSection if self.flat => Rel::None,
            rel => rel,
        }
    }

    /// Applies the white space that the source has before a token.
    pub(super) fn pos(&mut self, pos: Pos) {
        let rel = self.rel(pos);
        if rel == Rel::None || self.allowed & nooverride != 0 {
            return;
        }
        let mut wish = self.allowed;
        match rel {
            Rel::NoSpace => wish &= !breaks,
            Rel::Blank => wish = (wish | blank) & !breaks,
            Rel::Newline => wish |= newline,
            Rel::NewSection => wish |= newsection,
            Rel::Elided | Rel::None => {}
        }
        if self.after_comment {
            wish |= newline;
        }
        self.emit(wish);
        self.allowed = 0;
    }

    /// Writes text after the requested white space.
    pub(super) fn text(&mut self, text: &str, last: Last) {
        let wish = self.allowed;
        self.emit(wish);
        self.allowed = 0;
        self.after_comment = false;
        self.last = last;
        if !text.is_empty() {
            self.written = true;
            self.space_before = false;
        }
        self.table.text(text);
    }

    /// Keeps the next text from touching the one before.
    pub(super) fn separate(&mut self) {
        if !self.space_before {
            self.allowed |= blank;
        }
    }

    /// Ends a file with exactly one newline.
    pub(super) fn end(&mut self) {
        self.allowed = 0;
        self.break_line(false);
    }

    fn emit(&mut self, ws: u32) {
        if ws & comma != 0 && (ws & breaks != 0 || ws & trailcomma == 0) {
            self.table.text(",");
        }
        if ws & indent != 0 {
            self.indents.push(indent);
        }
        if ws & unindent != 0 {
            self.pop_indent();
        }
        if ws & newsection != 0 {
            self.maybe_indent(ws);
            self.table.end_line(true);
            self.lines += 1;
            self.break_line(true);
        } else if ws & formfeed != 0 {
            self.maybe_indent(ws);
            self.break_line(true);
        } else if ws & newline != 0 {
            self.maybe_indent(ws);
            self.break_line(false);
        } else if ws & declcomma != 0 {
            self.table.text(", ");
            self.space_before = true;
        } else if ws & noblank != 0 {
        } else if ws & vtab != 0 {
            self.table.end_cell();
            self.space_before = true;
        } else if ws & blank != 0 {
            self.table.text(" ");
            self.space_before = true;
        }
    }

    fn break_line(&mut self, ends_table: bool) {
        self.brace_on_line = false;
        self.space_before = true;
        self.table.end_line(ends_table);
        self.lines += 1;
        self.table.indent(self.indent);
    }

    /// Ends an indentation without waiting for the next token.
    pub(super) fn pop_indent(&mut self) {
        if let Some(ws) = self.indents.pop()
            && ws & indented != 0
        {
            self.indent -= 1;
        }
    }

    fn maybe_indent(&mut self, ws: u32) {
        if ws & unindent != 0 {
            return;
        }
        if let Some(last) = self.indents.last_mut()
            && *last & indented == 0
            && *last & indent != 0
        {
            *last |= indented;
            self.indent += 1;
        }
    }
}
