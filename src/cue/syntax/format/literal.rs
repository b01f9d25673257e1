//! Writes numbers and strings.

use super::Formatter;
use super::expression::Tightness;
use super::writer::{Gap, begins_line};
use crate::syntax::tree::{ExprId, LitKind};

/// From this indentation on, the lines of a string stay where they are.
const DEEPEST_STRING: usize = 6;

impl Formatter<'_> {
    pub(super) fn literal(&mut self, kind: LitKind, text: &str) {
        match kind {
            LitKind::Int | LitKind::Float
                if text.contains(['.', 'E']) && !text.contains(['x', 'X']) =>
            {
                self.out.token(&tidy_number(kind, text))
            }
            LitKind::String | LitKind::Bytes if text.contains('\n') => self.string_of_lines(text),
            _ => self.out.token(text),
        }
    }

    /// Writes a string whose lines are indented one level deeper than its first line.
    fn string_of_lines(&mut self, text: &str) {
        let indentation = self.out.indentation;
        let mut lines = text.split('\n');
        self.out.token(lines.next().unwrap_or_default());

        let last = text.rsplit('\n').next().unwrap_or_default();
        let old = &last[..last.len() - last.trim_start().len()];
        let new = match indentation {
            DEEPEST_STRING.. => old.to_owned(),
            levels => "\t".repeat(levels + 1),
        };

        for line in lines {
            self.out
                .token(&match line.strip_prefix(old).filter(|_| !line.is_empty()) {
                    Some(content) => format!("\n{new}{content}"),
                    None => format!("\n{line}"),
                });
        }
    }

    /// Writes pieces of text, and the expressions between them.
    pub(super) fn interpolation(&mut self, parts: &[ExprId], tight: Tightness) {
        let Some((first, rest)) = parts.split_first() else {
            return;
        };
        let has_lines = self.is_bulky(*first);
        let was_one_line = std::mem::replace(&mut self.is_one_line, !has_lines);
        self.value(*first);

        for pair in rest.chunks(2) {
            let is_broken = has_lines && pair.iter().any(|it| begins_line(self.tree.pos(*it)));
            for part in pair {
                self.keep_gap(self.tree.pos(*part));
                if is_broken {
                    self.out.need(Gap::Line);
                }
                self.item(|it| it.expression(*part, tight + 1));
            }
        }
        self.is_one_line = was_one_line;
    }
}

/// Gives a point a digit on each side, and an exponent a small letter.
fn tidy_number(kind: LitKind, text: &str) -> String {
    let text = text.replace('E', "e");
    match text.split_once('.') {
        Some(("", _)) if kind == LitKind::Float => format!("0{text}"),
        Some((whole, rest)) if !rest.starts_with(|c: char| c.is_ascii_digit()) => {
            format!("{whole}.0{rest}")
        }
        _ => text,
    }
}
