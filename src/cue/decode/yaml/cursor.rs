//! A position in a text of YAML, which knows its line and its column.

use super::node::{Bad, bad};

const BREAKS: [char; 5] = ['\n', '\r', '\u{85}', '\u{2028}', '\u{2029}'];
pub(super) const BLANKS: [char; 2] = [' ', '\t'];

#[derive(Clone, Copy)]
pub(super) struct Cursor<'a> {
    text: &'a str,
    pub(super) at: usize,
    /// The line, counted from one.
    pub(super) line: usize,
    line_start: usize,
}

impl<'a> Cursor<'a> {
    pub(super) fn new(text: &'a str) -> Self {
        let at = text.len() - text.strip_prefix('\u{feff}').unwrap_or(text).len();
        Self {
            text,
            at,
            line: 1,
            line_start: at,
        }
    }

    pub(super) fn rest(&self) -> &'a str {
        &self.text[self.at..]
    }

    pub(super) fn peek(&self) -> Option<char> {
        self.rest().chars().next()
    }

    /// Returns the column in bytes, counted from zero.
    pub(super) fn column(&self) -> usize {
        self.at - self.line_start
    }

    pub(super) fn is_first_on_line(&self) -> bool {
        self.text[self.line_start..self.at]
            .trim_end_matches(BLANKS)
            .is_empty()
    }

    /// Returns true at a sign that white space or the end of the text follows.
    pub(super) fn is_at(&self, sign: &str) -> bool {
        let after = self.rest().strip_prefix(sign);
        after.is_some_and(|it| it.chars().next().is_none_or(is_space))
    }

    /// Returns true at a line that begins or ends a document.
    pub(super) fn is_at_marker(&self) -> bool {
        self.column() == 0 && (self.is_at("---") || self.is_at("..."))
    }

    pub(super) fn is_at_directive(&self) -> bool {
        self.column() == 0 && self.peek() == Some('%')
    }

    pub(super) fn is_past_document(&self) -> bool {
        self.peek().is_none() || self.is_at_marker() || self.is_at_directive()
    }

    /// Skips the character if it comes next.
    pub(super) fn skip(&mut self, wanted: char) -> bool {
        let is_next = self.peek() == Some(wanted);
        self.at += if is_next { wanted.len_utf8() } else { 0 };
        is_next
    }

    /// Skips a sign that white space or the end of the text follows.
    pub(super) fn skip_sign(&mut self, sign: &str) -> bool {
        self.is_at(sign) && self.take(sign.len()) == sign
    }

    /// Returns a cursor that sees at most so many further characters of this line.
    pub(super) fn limited_to(self, count: usize) -> Self {
        let mut end = self;
        end.take(count);
        Self {
            text: &self.text[..end.at],
            ..self
        }
    }

    /// Takes the characters that fit, up to the end of the line.
    pub(super) fn take_while(&mut self, mut fits: impl FnMut(char) -> bool) -> &'a str {
        let rest = self.rest();
        let length = rest
            .find(|c| BREAKS.contains(&c) || !fits(c))
            .unwrap_or(rest.len());
        self.at += length;
        &rest[..length]
    }

    /// Takes at most so many characters of this line.
    pub(super) fn take(&mut self, count: usize) -> &'a str {
        let mut left = 0..count;
        self.take_while(|_| left.next().is_some())
    }

    pub(super) fn take_blanks(&mut self) -> &'a str {
        self.take_while(|c| BLANKS.contains(&c))
    }

    pub(super) fn take_line(&mut self) -> &'a str {
        self.take_while(|_| true)
    }

    /// Takes a line break, and returns the character that it becomes in a scalar.
    pub(super) fn take_break(&mut self) -> Option<char> {
        let found = self.peek().filter(|c| BREAKS.contains(c))?;
        self.skip(found);
        if found == '\r' {
            self.skip('\n');
        }

        self.line += 1;
        self.line_start = self.at;
        Some(if found < '\u{2028}' { '\n' } else { found })
    }

    /// Skips the rest of a line, which may hold only a comment.
    pub(super) fn end_line(&mut self) -> Result<(), Bad> {
        self.take_blanks();
        if self.skip('#') {
            self.take_line();
        }
        if self.take_break().is_none() && self.peek().is_some() {
            return self.fail("want the end of the line here");
        }
        Ok(())
    }

    pub(super) fn fail<T>(&self, text: &str) -> Result<T, Bad> {
        self.fail_since(self.line, text)
    }

    /// Fails in a scalar that began on the line `start`. The `cue` command never names line 1.
    pub(super) fn fail_since<T>(&self, start: usize, text: &str) -> Result<T, Bad> {
        bad(
            [start, self.line]
                .into_iter()
                .find(|it| *it > 1)
                .unwrap_or(0),
            text,
        )
    }

    /// Fails in a collection that began on the line `start`. The `cue` command names the line
    /// before.
    pub(super) fn lacks<T>(&self, start: usize, what: &str) -> Result<T, Bad> {
        let line = match self.peek() {
            Some('\t' | '@' | '`') => {
                return self.fail("no value can begin with this character");
            }
            _ if start > 1 => start - 1,
            None if self.column() > 0 => self.line,
            _ => self.line - 1,
        };
        bad(line, format!("want {what} here"))
    }
}

pub(super) fn is_space(c: char) -> bool {
    BLANKS.contains(&c) || BREAKS.contains(&c)
}

/// Returns true for a character in the name of an anchor, a directive or a handle of tags.
pub(super) fn is_in_name(c: char) -> bool {
    c.is_ascii_alphanumeric() || matches!(c, '_' | '-')
}

/// Returns true for a sign that ends a key or a value in brackets, also without a space before it.
pub(super) fn ends_flow_item(c: char) -> bool {
    matches!(c, ']' | '}' | ',' | ':' | '?')
}
