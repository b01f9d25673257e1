//! Keeps the comments on lines of their own, until a node takes them.
//!
//! A comment belongs to the node below. The exception is a paragraph that ends an entry.

use super::cursor::Cursor;
use std::collections::VecDeque;

#[derive(Default)]
pub(super) struct Paragraphs(VecDeque<Paragraph>);

/// Comments on adjoining lines, which begin in one column.
struct Paragraph {
    text: String,
    column: usize,
    last_line: usize,
    follows_empty_line: bool,
}

impl Paragraphs {
    /// Reads a comment from its `#`. `before` is the text up to there.
    pub(super) fn read(&mut self, cursor: &mut Cursor<'_>, before: &str) {
        let column = cursor.column();
        let text = format!("{}\n", cursor.take_line());
        match self.0.back_mut() {
            Some(last) if last.last_line + 1 == cursor.line && last.column <= column => {
                last.text += &text;
                last.last_line += 1;
            }
            _ => self.0.push_back(Paragraph {
                text,
                column,
                last_line: cursor.line,
                follows_empty_line: before[before.trim_end().len()..].matches('\n').count() > 1,
            }),
        }
    }

    pub(super) fn take_all(&mut self) -> String {
        self.0.drain(..).map(|it| it.text).collect()
    }

    /// Takes the paragraph that ends an entry in this column. `next` is at the following node.
    pub(super) fn take_ending(&mut self, column: usize, next: &Cursor<'_>) -> Option<String> {
        let first = self.0.front()?;
        let is_apart_from_next = next.is_past_document() || next.line > first.last_line + 1;
        let is_ending = next.column() < column || is_apart_from_next && !first.follows_empty_line;
        self.0
            .pop_front_if(|it| is_ending && it.column >= column)
            .map(|it| it.text)
    }
}
