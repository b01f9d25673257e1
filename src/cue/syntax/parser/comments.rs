//! Gives each comment to a node, by three rules:
//!
//! 1. The comments between two items follow the first item, but for the group directly above the
//!    second. An item is a member, an element, an argument, a clause or an import.
//! 2. The comments in empty brackets, or between the names of a loop, are inside that node.
//! 3. Any other comment comes before the next item or operand.

use super::{Parser, Result};
use crate::syntax::source::Rel;
use crate::syntax::token::Tok;
use crate::syntax::tree::{Comment, CommentGroup, NodeId, Side, Touches};

impl Parser<'_> {
    /// Reads the comments up to the next token, in groups. A comment behind code is a group alone.
    pub(super) fn read_comments(&mut self, is_first: bool) {
        if is_first {
            self.token.rel = self.token.rel.max(Rel::Newline);
        }

        while self.is_at(Tok::Comment) {
            let line = self.token.rel < Rel::Newline;
            let mut list = Vec::new();
            while list.is_empty()
                || !line && self.is_at(Tok::Comment) && self.token.rel == Rel::Newline
            {
                list.push(Comment {
                    pos: self.pos(),
                    text: self.token_text(),
                });
                self.token = self.lexer.next();
            }

            let touches = if line {
                Touches::Previous
            } else if self.token.rel == Rel::Newline && !self.is_at(Tok::Eof) {
                Touches::Next
            } else {
                Touches::Nothing
            };
            self.comments.push(CommentGroup {
                side: Side::Before,
                touches,
                list,
            });
        }
    }

    /// Reads a node, and gives it the comments before it.
    pub(super) fn with_comments<T: Copy>(
        &mut self,
        read: impl FnOnce(&mut Self) -> Result<T>,
        node: impl FnOnce(&Self, T) -> NodeId,
    ) -> Result<T> {
        if self.comments.is_empty() {
            return read(self);
        }

        let before = std::mem::take(&mut self.comments);
        let id = read(self)?;
        self.tree
            .comments
            .entry(node(self, id))
            .or_default()
            .splice(..0, before);
        Ok(id)
    }

    /// Gives a node the waiting comments, but for the doc comment of the next item.
    pub(super) fn give_comments(&mut self, node: NodeId, side: Side) {
        let is_next_doc =
            !self.is_at_closer() && self.comments.last().is_some_and(CommentGroup::is_doc);
        let count = self.comments.len() - usize::from(is_next_doc);
        if count > 0 {
            let groups = Vec::from_iter(self.comments.drain(..count));
            self.attach(node, side, groups);
        }
    }

    pub(super) fn attach(&mut self, node: NodeId, side: Side, groups: Vec<CommentGroup>) {
        for group in groups {
            self.tree
                .comments
                .entry(node)
                .or_default()
                .push(CommentGroup { side, ..group });
        }
    }

    fn is_at_closer(&self) -> bool {
        matches!(
            self.token.tok,
            Tok::RBrace | Tok::RBrack | Tok::RParen | Tok::StrMiddle | Tok::StrTail | Tok::Eof
        )
    }
}
