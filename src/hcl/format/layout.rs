//! Chooses the spaces: the indentation of each line, and the alignment of `=` and of comments
//! over adjoining lines.

use super::spacing::spaced;
use super::tokens::{Kind, Token};
use unicode_segmentation::UnicodeSegmentation;

/// The text of a line so far, and the parts that are still to be aligned.
struct Line {
    text: String,
    /// The part from `=` on, if the value ends on this line.
    value: Option<String>,
    comment: Option<String>,
}

/// Returns the text of the tokens.
pub(super) fn print(tokens: &[Token<'_>]) -> String {
    let mut levels = Levels::default();
    let lines = tokens.split_inclusive(Token::ends_line);
    let mut lines = Vec::from_iter(lines.map(|it| Line::new(it, &mut levels)));

    align(&mut lines, |line| &mut line.value);
    align(&mut lines, |line| &mut line.comment);
    lines.into_iter().map(|line| line.text).collect()
}

impl Line {
    fn new(tokens: &[Token<'_>], levels: &mut Levels) -> Self {
        let (code, comment) = match tokens {
            [code @ .., last] if last.kind == Kind::Comment && !code.is_empty() => {
                (code, Some(last.text.to_owned()))
            }
            _ => (tokens, None),
        };
        let equals = code.iter().position(|it| it.is(&["="]));
        let equals = equals.filter(|at| *at > 0 && nesting(&code[*at..]) == 0);
        let (head, value) = code.split_at(equals.unwrap_or(code.len()));

        let indentation = if head[0].kind == Kind::LineEnd {
            0
        } else {
            let heredoc = head.iter().position(|it| it.kind == Kind::OpenHeredoc);
            levels.enter(nesting(&head[..heredoc.unwrap_or(head.len())]))
        };
        Self {
            text: "  ".repeat(indentation) + &spaced(head),
            value: equals.map(|_| spaced(value)),
            comment,
        }
    }
}

fn nesting(tokens: &[Token<'_>]) -> isize {
    tokens.iter().map(Token::nesting).sum()
}

/// The number of brackets that each level of indentation has open.
#[derive(Default)]
struct Levels(Vec<usize>);

impl Levels {
    /// Returns the level of a line that opens so many brackets more than it closes.
    fn enter(&mut self, opened: isize) -> usize {
        let mut count = opened.unsigned_abs();
        if opened > 0 {
            self.0.push(count);
            return self.0.len() - 1;
        }

        while let Some(open) = self.0.pop() {
            if open > count {
                self.0.push(open - count);
                break;
            }
            count -= open;
        }
        self.0.len()
    }
}

/// Appends one part to each line that has it. In adjoining lines it begins in the same column.
fn align(lines: &mut [Line], part: fn(&mut Line) -> &mut Option<String>) {
    let parts = lines.iter_mut().map(|line| (part(line).take(), line));
    let mut parts = Vec::from_iter(parts);

    for run in parts.chunk_by_mut(|one, next| one.0.is_some() && next.0.is_some()) {
        if run[0].0.is_none() {
            continue;
        }
        let widths = Vec::from_iter(run.iter().map(|(_, it)| it.text.graphemes(true).count()));
        let widest = widths.iter().copied().max().unwrap_or(0);

        for ((part, line), width) in run.iter_mut().zip(widths) {
            line.text += &" ".repeat(widest - width + 1);
            line.text.extend(part.take());
        }
    }
}
