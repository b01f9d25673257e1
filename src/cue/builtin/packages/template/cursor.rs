//! The place in a template up to which it has been read.

use crate::builtin::quote_go;
use crate::text::quote::quoted_length;

const SPACES: [char; 4] = [' ', '\t', '\r', '\n'];

#[derive(Clone, Copy)]
pub(super) struct Cursor<'a> {
    pub(super) source: &'a str,
    pub(super) at: usize,
}

impl<'a> Cursor<'a> {
    pub(super) fn rest(&self) -> &'a str {
        &self.source[self.at..]
    }

    fn take(&mut self, length: usize) -> &'a str {
        let taken = &self.rest()[..length];
        self.at += length;
        taken
    }

    pub(super) fn take_while(&mut self, fits: impl Fn(char) -> bool) -> &'a str {
        let rest = self.rest();
        self.take(rest.find(|c| !fits(c)).unwrap_or(rest.len()))
    }

    pub(super) fn skip(&mut self, sign: &str) -> bool {
        let is_there = self.rest().starts_with(sign);
        if is_there {
            self.at += sign.len();
        }
        is_there
    }

    pub(super) fn skip_spaces(&mut self) {
        self.take_while(|c| SPACES.contains(&c));
    }

    /// Reads the text before the next action.
    pub(super) fn text(&mut self) -> &'a str {
        let rest = self.rest();
        let text = self.take(rest.find("{{").unwrap_or(rest.len()));
        if self.is_at_trimming_start() {
            text.trim_end_matches(SPACES)
        } else {
            text
        }
    }

    /// The space is part of the sign, since `{{-3}}` prints a number.
    fn is_at_trimming_start(&self) -> bool {
        self.rest()
            .strip_prefix("{{-")
            .is_some_and(|it| it.starts_with(SPACES))
    }

    /// Reads the start of an action. Returns false at the end of the template.
    pub(super) fn open_action(&mut self) -> bool {
        if self.is_at_trimming_start() {
            self.at += "{{- ".len();
            return true;
        }
        self.skip("{{")
    }

    pub(super) fn is_at_action_end(&self) -> bool {
        self.rest().starts_with("}}")
            || self.rest().starts_with("-}}") && self.source[..self.at].ends_with(SPACES)
    }

    pub(super) fn close_action(&mut self) -> Result<(), String> {
        self.skip_spaces();
        if !self.is_at_action_end() {
            return Err(self.expected("}}"));
        }
        if self.skip("-}}") {
            self.skip_spaces();
        } else {
            self.skip("}}");
        }
        Ok(())
    }

    /// Reads a comment, if the action is one.
    pub(super) fn comment(&mut self) -> Result<bool, String> {
        if !self.rest().starts_with("/*") {
            return Ok(false);
        }

        let (_, after) = self.rest().split_once("*/").ok_or("unclosed comment")?;
        let trims = after
            .strip_prefix(SPACES)
            .is_some_and(|it| it.starts_with("-}}"));
        if !trims && !after.starts_with("}}") {
            return Err("a comment must fill its whole action".to_owned());
        }
        self.at = self.source.len() - after.len();
        Ok(true)
    }

    /// Reads the next name if it is one of these, and the white space around it.
    pub(super) fn keyword(&mut self, keywords: &[&str]) -> Option<&'a str> {
        let mut ahead = *self;
        ahead.skip_spaces();
        let name = ahead.take_while(is_in_name);
        ahead.skip_spaces();

        keywords.contains(&name).then(|| {
            *self = ahead;
            name
        })
    }

    /// Reads a name with its `$`, and the white space around it.
    pub(super) fn variable(&mut self) -> Option<String> {
        self.skip_spaces();
        let name = self.skip("$").then(|| self.take_while(is_in_name))?;
        self.skip_spaces();
        Some(format!("${name}"))
    }

    /// Reads a literal with its quotes. The cursor is at the first of them.
    pub(super) fn quoted(&mut self) -> Result<&'a str, String> {
        let (quote, inside) = self.rest().split_at(1);
        let length = match quote {
            "`" => inside.find(quote).map(|it| it + 2),
            _ => quoted_length(self.rest()),
        };
        Ok(self.take(length.ok_or_else(|| format!("a {quote} is not closed"))?))
    }

    /// Reads up to where a word of a command can end.
    pub(super) fn bare_word(&mut self) -> &'a str {
        self.take_while(|c| !SPACES.contains(&c) && !"|)}".contains(c))
    }

    pub(super) fn expected(&self, wanted: &str) -> String {
        match self.rest().chars().next() {
            Some(found) => format!("want {wanted}, found {}", quote_go(&found.to_string())),
            None => "unclosed action".to_owned(),
        }
    }
}

pub(super) fn is_in_name(c: char) -> bool {
    c == '_' || c.is_alphanumeric()
}

/// Returns the line of a position, from 1.
pub(super) fn line_of(text: &str, at: usize) -> usize {
    1 + text.bytes().take(at).filter(|it| *it == b'\n').count()
}
