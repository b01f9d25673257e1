//! Moves the parser from token to token, and records its errors.

use super::{Parser, Result, Stopped};
use crate::syntax::error::SyntaxError;
use crate::syntax::source::{Pos, Rel};
use crate::syntax::token::Tok;
use crate::syntax::tree::{Ident, Text};

/// With more errors than this, the parser reports no further ones.
const MAX_ERRORS: usize = 10;

impl<'a> Parser<'a> {
    pub(super) fn pos(&self) -> Pos {
        Pos::new(self.tree.base + self.token.start as u32, self.token.rel)
    }

    pub(super) fn is_at(&self, tok: Tok) -> bool {
        self.token.tok == tok
    }

    /// Returns true at a comma that stands for the end of a line.
    pub(super) fn is_at_line_end(&self) -> bool {
        self.token.rel == Rel::Elided
    }

    /// Returns the token as it is written.
    pub(super) fn word(&self) -> &'a str {
        &self.text[self.token.start..self.token.end]
    }

    /// Returns the token as a text of the tree, without carriage returns.
    pub(super) fn token_text(&mut self) -> Text {
        let word = self.word();
        let may_span_lines = self.is_at(Tok::Comment) || word.contains('\n');
        if !(may_span_lines && word.contains('\r')) {
            return Text {
                start: self.token.start as u32,
                len: word.len() as u32,
            };
        }

        let clean = word.replace('\r', "");
        let start = self.text.len() + self.tree.own.len();
        self.tree.own += &clean;
        Text {
            start: start as u32,
            len: clean.len() as u32,
        }
    }

    /// Reads the token, and returns its position.
    pub(super) fn advance(&mut self) -> Pos {
        let pos = self.pos();
        let is_first = self.token.end == 0;
        self.token = self.lexer.next();
        if self.is_at(Tok::Comment) {
            self.read_comments(is_first);
        }
        pos
    }

    pub(super) fn take(&mut self, tok: Tok) -> Option<Pos> {
        self.is_at(tok).then(|| self.advance())
    }

    pub(super) fn skip_line_end(&mut self) {
        if self.is_at_line_end() {
            self.advance();
        }
    }

    /// Reads a token. If the line ends in its place, the parser goes on with the next line.
    pub(super) fn expect(&mut self, tok: Tok) -> Result<Pos> {
        if !self.is_at(tok) {
            let stopped = self.expected(&format!("'{}'", tok.as_str()));
            if !self.is_at_line_end() {
                return stopped;
            }
        }
        Ok(self.advance())
    }

    /// Reads the token as a name, even if it is a keyword.
    pub(super) fn any_name(&mut self) -> Ident {
        Ident {
            name: self.names.intern(self.word()),
            pos: self.advance(),
        }
    }

    /// Reads a name that is being declared. An error calls it `what`.
    pub(super) fn new_name(&mut self, what: &str) -> Result<Ident> {
        if !self.is_at(Tok::Ident) {
            return self.expected(what);
        }
        let ident = self.any_name();
        self.check_not_reserved(ident);
        Ok(ident)
    }

    pub(super) fn check_not_reserved(&mut self, ident: Ident) {
        if self.names.first(ident.name) == b'_' && self.names.get(ident.name).starts_with("__") {
            self.report(ident.pos, "identifiers starting with '__' are reserved");
        }
    }

    pub(super) fn expected<T>(&mut self, what: &str) -> Result<T> {
        let found = match self.token.tok {
            _ if self.is_at_line_end() => "newline".to_owned(),
            tok if tok.shows_text() => format!("'{}' {}", tok.as_str(), self.word()),
            tok => format!("'{}'", tok.as_str()),
        };
        self.stop(format!("expected {what}, found {found}"))
    }

    pub(super) fn stop<T>(&mut self, text: impl Into<String>) -> Result<T> {
        self.report(self.pos(), text);
        Err(Stopped)
    }

    /// Records an error, unless the last error is on the same line and probably its cause.
    pub(super) fn report(&mut self, pos: Pos, text: impl Into<String>) {
        self.collect_problems();

        let line = |pos| self.sources.locate(pos).map(|it| it.line);
        let is_new = self
            .errors
            .last()
            .is_none_or(|last| line(last.pos) != line(pos));
        if is_new && self.errors.len() <= MAX_ERRORS {
            self.errors.push(SyntaxError {
                pos,
                text: text.into(),
            });
        }
    }

    /// Takes over the errors of the lexer.
    pub(super) fn collect_problems(&mut self) {
        for problem in self.lexer.problems.drain(..) {
            let pos = Pos::new(self.tree.base + problem.at as u32, Rel::None);
            self.errors.push(SyntaxError {
                pos,
                text: problem.text,
            });
        }
    }
}
