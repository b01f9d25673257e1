//! Chooses the spaces: the indentation of each line, and the alignment of `=` and of comments
//! over adjoining lines.
//!
//! The file is printed from left to right, in all lines at once. Each pass advances some lines to
//! a tab stop, and pads them so that their neighbours go on in the same column.

use super::brackets::{balance, indentation};
use super::spacing::spaced;
use super::tokens::{Kind, Token};
use unicode_segmentation::UnicodeSegmentation;

/// Finds the token of a line that is aligned with the lines around it.
type TabStop = fn(&[Token<'_>]) -> Option<usize>;

/// A line while it is printed.
struct Line<'a> {
    printed: String,
    rest: &'a [Token<'a>],
}

/// Returns the text of the tokens.
pub(super) fn print(tokens: &[Token<'_>]) -> String {
    let rows = tokens.split_inclusive(Token::ends_line);
    let balances = Vec::from_iter(rows.clone().map(indenting_part).map(balance));

    let mut lines = Vec::new();
    for (row, level) in rows.zip(indentation(&balances)) {
        let is_blank = row[0].kind == Kind::LineEnd;
        lines.push(Line {
            printed: "  ".repeat(if is_blank { 0 } else { level }),
            rest: row,
        });
    }

    align(&mut lines, equals_sign);
    align(&mut lines, trailing_comment);
    String::from_iter(lines.into_iter().map(|it| it.printed + &spaced(it.rest)))
}

/// Returns the tokens of a line whose brackets can indent other lines. Those in a heredoc can't,
/// and neither can those of a value that is complete.
fn indenting_part<'a>(row: &'a [Token<'a>]) -> &'a [Token<'a>] {
    let heredoc = row.iter().position(|it| it.kind == Kind::OpenHeredoc);
    let end = heredoc.into_iter().chain(equals_sign(row)).min();
    &row[..end.unwrap_or(row.len())]
}

/// Finds the `=` after a name, unless the value goes on in the next line.
fn equals_sign(row: &[Token<'_>]) -> Option<usize> {
    let index = row.iter().position(|it| it.is(&["="]))?;
    (index > 0 && balance(&row[index..]) == 0).then_some(index)
}

/// Finds a comment that ends a line, and does not stand alone.
fn trailing_comment(row: &[Token<'_>]) -> Option<usize> {
    let (last, before) = row.split_last()?;
    (last.kind == Kind::Comment && !before.is_empty()).then_some(before.len())
}

/// Prints each line that has this tab stop up to it. Adjoining lines then have the same width.
fn align(lines: &mut [Line<'_>], tab_stop: TabStop) {
    for paragraph in lines.split_mut(|line| tab_stop(line.rest).is_none()) {
        let mut widths = Vec::with_capacity(paragraph.len());
        for line in paragraph.iter_mut() {
            let (before, rest) = line.rest.split_at(tab_stop(line.rest).unwrap_or(0));
            line.printed += &spaced(before);
            line.rest = rest;
            widths.push(line.printed.graphemes(true).count());
        }

        let column = widths.iter().max().map_or(0, |widest| widest + 1);
        for (line, width) in paragraph.iter_mut().zip(widths) {
            line.printed += &" ".repeat(column - width);
        }
    }
}
