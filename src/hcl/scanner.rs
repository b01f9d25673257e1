//! The position of the parser in its text: words, white space, comments and limits.

use crate::{Comments, Error, Expr, Kind, MAX_BYTES, MAX_DEPTH, MAX_EXPRESSIONS, MAX_HEIGHT};
use std::cell::Cell;
use std::ops::Range;

pub(crate) type Parsed<T> = Result<T, Error>;

/// The place where a node begins.
#[derive(Clone, Copy)]
pub(crate) struct Start {
    pub(crate) line: usize,
    pub(crate) offset: usize,
}

pub(crate) struct Parser<'a> {
    text: &'a str,
    offset: usize,
    /// The offset of the text in its file, which is added to every range.
    pub(crate) base: usize,
    pub(crate) line: usize,
    /// The line on which the last token ended.
    token_line: usize,
    /// The offset at which it ended.
    token_end: usize,
    /// True inside brackets, where a line end is white space.
    pub(crate) ignores_line_ends: bool,
    /// True if text is refused that has one meaning, but that OpenTofu does not take.
    pub(crate) is_strict: bool,
    depth: usize,
    /// The number of expressions so far.
    expressions: Cell<usize>,
    /// The comments that no item has taken yet.
    comments: Vec<String>,
    /// True if an empty line came before those.
    has_passed_empty_line: bool,
    /// The ranges of all comments so far.
    pub(crate) comment_ranges: Vec<Range<usize>>,
}

impl<'a> Parser<'a> {
    pub(crate) fn new(text: &'a str) -> Parsed<Self> {
        let parser = Self {
            text,
            offset: 0,
            base: 0,
            line: 1,
            token_line: 1,
            token_end: 0,
            ignores_line_ends: false,
            is_strict: false,
            depth: 0,
            expressions: Cell::new(0),
            comments: Vec::new(),
            has_passed_empty_line: false,
            comment_ranges: Vec::new(),
        };
        if text.len() > MAX_BYTES {
            return parser.fail(&format!("the text is larger than {} MiB", MAX_BYTES >> 20));
        }
        Ok(parser)
    }

    pub(crate) fn fail<T>(&self, message: &str) -> Parsed<T> {
        self.fail_at(self.offset, message)
    }

    pub(crate) fn fail_at<T>(&self, offset: usize, message: &str) -> Parsed<T> {
        Err(Error::at(self.text, offset, message))
    }

    pub(crate) fn offset(&self) -> usize {
        self.offset
    }

    pub(crate) fn start(&self) -> Start {
        Start {
            line: self.line,
            offset: self.offset,
        }
    }

    /// Returns the range from an offset to the end of the last token.
    pub(crate) fn range_from(&self, offset: usize) -> Range<usize> {
        self.base + offset..self.base + self.token_end.max(offset)
    }

    pub(crate) fn rest(&self) -> &'a str {
        &self.text[self.offset..]
    }

    pub(crate) fn peek(&self) -> Option<char> {
        self.rest().chars().next()
    }

    fn pass(&mut self, bytes: usize) -> &'a str {
        let passed = &self.rest()[..bytes];
        self.offset += bytes;
        self.line += passed.matches('\n').count();
        passed
    }

    /// Takes the next bytes as a token.
    pub(crate) fn take(&mut self, bytes: usize) -> &'a str {
        let token = self.pass(bytes);
        self.token_line = self.line;
        self.token_end = self.offset;
        token
    }

    /// Takes a token if it is right here.
    pub(crate) fn take_if(&mut self, token: &str) -> bool {
        let is_here = self.rest().starts_with(token);
        if is_here {
            self.take(token.len());
        }
        is_here
    }

    /// Skips white space, then takes a token if it is there.
    pub(crate) fn eat(&mut self, token: &str) -> Parsed<bool> {
        self.skip()?;
        Ok(self.take_if(token))
    }

    pub(crate) fn expect(&mut self, token: &str) -> Parsed<()> {
        if self.eat(token)? {
            Ok(())
        } else {
            self.fail(&format!("expected {token:?}"))
        }
    }

    /// Returns the name that begins here, which may be empty.
    pub(crate) fn peek_name(&self) -> &'a str {
        leading_name(self.rest())
    }

    pub(crate) fn name(&mut self, wanted: &str) -> Parsed<String> {
        self.skip()?;
        match self.peek_name().len() {
            0 => self.fail(&format!("expected {wanted}")),
            length => Ok(self.take(length).to_owned()),
        }
    }

    pub(crate) fn eat_keyword(&mut self, word: &str) -> Parsed<bool> {
        self.skip()?;
        Ok(self.peek_name() == word && self.take_if(word))
    }

    /// Skips white space and comments, and line ends too if they are ignored here.
    pub(crate) fn skip(&mut self) -> Parsed<()> {
        if self.ignores_line_ends {
            self.skip_lines()
        } else {
            self.skip_in_line()
        }
    }

    fn skip_in_line(&mut self) -> Parsed<()> {
        loop {
            let rest = self.rest().trim_start_matches([' ', '\t', '\r']);
            self.pass(self.rest().len() - rest.len());
            let (length, comment) = if let Some(after) = rest.strip_prefix("/*") {
                let Some(end) = after.find("*/") else {
                    return self.fail("the comment is not closed by */");
                };
                (
                    end + 4,
                    after[..end].trim_matches(['*', ' ', '\t', '\r', '\n']),
                )
            } else if let Some(after) = rest.strip_prefix('#').or(rest.strip_prefix("//")) {
                let end = after.find('\n').unwrap_or(after.len());
                let text = &after[..end];
                (
                    rest.len() - after.len() + end,
                    text.strip_prefix(' ').unwrap_or(text),
                )
            } else {
                return Ok(());
            };
            self.comments
                .extend(comment.split('\n').map(|line| line.trim_end().to_owned()));
            self.comment_ranges.push(self.offset..self.offset + length);
            self.pass(length);
        }
    }

    pub(crate) fn skip_lines(&mut self) -> Parsed<()> {
        self.skip_in_line()?;
        while self.peek() == Some('\n') {
            self.pass(1);
            let is_empty = self
                .rest()
                .trim_start_matches([' ', '\t', '\r'])
                .starts_with('\n');
            self.has_passed_empty_line |= is_empty && self.comments.is_empty();
            self.skip_in_line()?;
        }
        Ok(())
    }

    /// Skips to the next item, and returns the comments on the way.
    pub(crate) fn comments_above(&mut self) -> Parsed<Comments> {
        self.skip_lines()?;
        Ok(Comments {
            above: std::mem::take(&mut self.comments),
            after: None,
            is_set_apart: std::mem::take(&mut self.has_passed_empty_line),
        })
    }

    /// Adds the comments inside an item that has just ended, and the one after it on its line.
    pub(crate) fn finish_comments(&mut self, comments: &mut Comments) -> Parsed<()> {
        self.skip_in_line()?;
        if self.line == self.token_line {
            comments.after = self.comments.pop();
            comments.above.append(&mut self.comments);
            self.has_passed_empty_line = false;
        }
        Ok(())
    }

    /// Parses something one level deeper.
    pub(crate) fn nested<T>(
        &mut self,
        ignores_line_ends: bool,
        parse: impl FnOnce(&mut Self) -> Parsed<T>,
    ) -> Parsed<T> {
        if self.depth == MAX_DEPTH {
            return self.fail(&format!("this is nested more than {MAX_DEPTH} levels deep"));
        }
        let outer = std::mem::replace(&mut self.ignores_line_ends, ignores_line_ends);
        self.depth += 1;
        let parsed = parse(self);
        (self.depth, self.ignores_line_ends) = (self.depth - 1, outer);
        parsed
    }

    /// Parses something in brackets, where line ends do not count.
    pub(crate) fn bracketed<T>(&mut self, parse: impl FnOnce(&mut Self) -> Parsed<T>) -> Parsed<T> {
        self.nested(true, parse)
    }

    /// Makes the expression that began at `start` and has just ended.
    pub(crate) fn expr(&self, kind: Kind, start: Start) -> Parsed<Expr> {
        self.expressions.update(|count| count + 1);
        if self.expressions.get() > MAX_EXPRESSIONS {
            return self.fail(&format!(
                "the text has more than {MAX_EXPRESSIONS} expressions"
            ));
        }

        let mut value = Expr::new(kind, start.line);
        value.range = self.range_from(start.offset);
        value.is_multiline = self.token_line > start.line;
        if value.height > MAX_HEIGHT {
            return self.fail(&format!(
                "this expression has more than {MAX_HEIGHT} levels"
            ));
        }
        Ok(value)
    }
}

/// Returns the name that a text begins with, which may be empty.
pub(crate) fn leading_name(text: &str) -> &str {
    let is_part = |c: char| c.is_alphanumeric() || matches!(c, '_' | '-' | '\u{300}'..='\u{36f}');
    if !text.starts_with(|c: char| c.is_alphabetic() || c == '_') {
        return "";
    }
    &text[..text.find(|c| !is_part(c)).unwrap_or(text.len())]
}
