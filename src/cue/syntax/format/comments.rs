//! Writes comments. Every node is written through [`Formatter::commented`], so none is lost.

use super::Formatter;
use super::writer::Gap;
use crate::syntax::deeper;
use crate::syntax::tree::{CommentGroup, NodeId, Side, Touches};

impl Formatter<'_> {
    /// Writes a node after the comments before it. The comments after it wait for `end_item`.
    pub(super) fn commented(&mut self, node: NodeId, write: impl FnOnce(&mut Self)) {
        if !self.tree.has_comments() {
            return deeper(|| write(self));
        }

        self.comments_at(node, Side::Before);
        deeper(|| write(self));
        self.later.extend(
            self.tree
                .comments(node)
                .iter()
                .filter(|it| it.side == Side::After),
        );
    }

    pub(super) fn comments_at(&mut self, node: NodeId, side: Side) {
        let follows_opener = self.out.follows(&['{', '[']);
        let mut is_apart = false;
        for group in self.tree.comments(node) {
            if group.side != side {
                continue;
            }

            if std::mem::replace(&mut is_apart, follows_opener || !group.ends_line()) {
                self.out.need(Gap::EmptyLine);
            }
            self.group(group);
            if side == Side::Before && group.touches == Touches::Nothing {
                self.out.keep(Gap::EmptyLine);
            }
        }
    }

    /// Writes a part, and then the comments that wait for its end.
    pub(super) fn item(&mut self, write: impl FnOnce(&mut Self)) {
        let outer = self.later.len();
        write(self);
        self.end_item(outer);
    }

    /// Writes the comments of an item that has ended. The first `outer` comments wait on.
    pub(super) fn end_item(&mut self, outer: usize) {
        for group in self.later.split_off(outer) {
            if self.out.follows_line_comment {
                self.out.need(Gap::EmptyLine);
            }
            self.group(group);
        }
    }

    fn group(&mut self, group: &CommentGroup) {
        for comment in &group.list {
            let text = self.tree.text(comment.text);
            if group.ends_line() && !self.out.follows_line_comment {
                self.out.line_comment(text);
                continue;
            }

            self.out
                .keep_instead(Gap::before(comment.pos).unwrap_or_default().max(Gap::Line));
            self.out.token(text);
            self.out.need(Gap::Line);
        }
    }

    pub(super) fn has_doc(&self, node: NodeId) -> bool {
        self.tree
            .comments(node)
            .iter()
            .any(|it| it.is_doc() && it.side == Side::Before)
    }
}
