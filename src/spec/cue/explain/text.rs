//! The tokens of a file, and questions about their neighbours.

use pravo_model::diagnostic::tokens::{Kind, Token, tokens};

/// The maximum number of tokens that a question looks at, so that a very long line stays cheap.
const MAX_LOOKED_AT: usize = 200;

/// A source text with its tokens, without CUE's own comments.
pub(super) struct Text<'a> {
    pub(super) source: &'a str,
    pub(super) tokens: Vec<Token<'a>>,
}

impl<'a> Text<'a> {
    pub(super) fn new(source: &'a str) -> Self {
        let tokens = tokens(source).filter(|token| !token.text.starts_with("//"));
        Self {
            source,
            tokens: tokens.collect(),
        }
    }

    /// Returns the index of the token that has an offset, or that comes after it.
    pub(super) fn index_at(&self, offset: usize) -> usize {
        self.tokens.partition_point(|token| token.end() <= offset)
    }

    /// Returns the text of a token. Past the end, that is a line end.
    pub(super) fn at(&self, index: usize) -> &'a str {
        self.tokens.get(index).map_or("\n", |token| token.text)
    }

    /// Returns the text of the token before one. At the start, that is a line end.
    pub(super) fn before(&self, index: usize) -> &'a str {
        index.checked_sub(1).map_or("\n", |index| self.at(index))
    }

    pub(super) fn kind(&self, index: usize) -> Kind {
        self.tokens
            .get(index)
            .map_or(Kind::LineEnd, |token| token.kind)
    }

    /// Returns true if the next token follows one without a space.
    pub(super) fn is_joined(&self, index: usize) -> bool {
        matches!(self.tokens.get(index..), Some([one, next, ..]) if one.end() == next.start)
    }

    /// Returns true for a word or a string that a colon follows.
    pub(super) fn is_label(&self, index: usize) -> bool {
        let mark = usize::from(matches!(self.at(index + 1), "?" | "!"));
        matches!(self.kind(index), Kind::Word | Kind::String) && self.at(index + mark + 1) == ":"
    }

    /// Returns the labels, with their quotes if they have any.
    pub(super) fn labels(&self) -> impl Iterator<Item = &'a str> {
        (0..self.tokens.len())
            .filter(|index| self.is_label(*index))
            .map(|index| self.at(index))
    }

    /// Returns true if a field may begin at a token.
    pub(super) fn begins_statement(&self, index: usize) -> bool {
        let mut earlier = self.tokens[..index].iter().rev();
        match earlier.find(|token| token.kind != Kind::LineEnd) {
            Some(last) if ["{", ","].contains(&last.text) => true,
            Some(last) if last.kind == Kind::Sign && !["}", "]", ")"].contains(&last.text) => false,
            _ => self.before(index) == "\n",
        }
    }

    /// Returns the indexes of the tokens after one, to the end of its line or its brackets. Of
    /// inner brackets, only the opening one is returned.
    pub(super) fn rest(&self, index: usize) -> impl Iterator<Item = usize> {
        let mut depth = 0_usize;
        let outer = (index + 1..index + MAX_LOOKED_AT).map_while(move |at| {
            let is_outer = depth == 0;
            match self.at(at) {
                "\n" => return None,
                "(" | "[" | "{" => depth += 1,
                ")" | "]" | "}" => depth = depth.checked_sub(1)?,
                _ => {}
            }
            Some(is_outer.then_some(at))
        });
        outer.flatten()
    }

    /// Returns the index of the last word in a chain such as `a.b.c` or `a-b-c`.
    pub(super) fn end_of_chain(&self, mut index: usize, signs: &[&str]) -> usize {
        while signs.contains(&self.at(index + 1))
            && self.is_joined(index)
            && matches!(self.kind(index + 2), Kind::Word | Kind::Number)
        {
            index += 2;
        }
        index
    }

    /// Returns the source from one token to another, both included.
    pub(super) fn between(&self, first: usize, last: usize) -> &'a str {
        &self.source[self.tokens[first].start..self.tokens[last].end()]
    }
}
