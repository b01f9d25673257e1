//! Chooses the spaces: the indentation of each line, those between tokens, and the alignment of `=`
//! and of comments over adjoining lines.

use super::tokens::{Kind, Token};
use unicode_segmentation::UnicodeSegmentation;

/// The signs after which a minus belongs to its operand.
const BEFORE_NEGATION: [&str; 21] = [
    "(", "{", "[", "=", ":", ",", "?", "+", "*", "/", "%", "-", "==", "!=", ">", ">=", "<", "<=",
    "&&", "||", "!",
];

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

fn spaced(tokens: &[Token<'_>]) -> String {
    let mut text = String::new();
    for (index, token) in tokens.iter().enumerate() {
        if index > 0
            && has_space(
                index.checked_sub(2).map(|at| &tokens[at]),
                &tokens[index - 1],
                token,
            )
        {
            text.push(' ');
        }
        text += token.text;
    }
    text
}

/// Returns true if a space stands between two tokens. `earlier` comes before both.
fn has_space(earlier: Option<&Token<'_>>, left: &Token<'_>, right: &Token<'_>) -> bool {
    let is_call = left.kind == Kind::Name && right.is(&["(", "::"]) || left.is(&["::"]);
    let is_access = left.is(&["."]) || right.is(&["."]);
    if right.kind == Kind::LineEnd || right.is(&[",", "..."]) || is_call || is_access {
        return false;
    }

    let is_in_template = matches!(left.kind, Kind::Text | Kind::OpenQuote | Kind::OpenHeredoc)
        || matches!(
            right.kind,
            Kind::Text | Kind::CloseQuote | Kind::CloseHeredoc
        )
        || left.kind == Kind::CloseSequence && right.kind == Kind::OpenSequence;
    let is_keyword_in = left.text == "in" && earlier.is_some_and(|it| it.kind == Kind::Name);
    let can_be_indexed = matches!(left.kind, Kind::Name | Kind::Number) || left.nesting() < 0;

    match (left.kind, right.kind) {
        _ if is_in_template => false,
        _ if left.is(&[","]) || is_keyword_in => true,
        _ if can_be_indexed && right.is(&["["]) || left.is(&["!"]) => false,
        _ if left.is(&["-"]) => earlier.is_some_and(|it| !it.is(&BEFORE_NEGATION)),
        _ if left.is(&["{"]) || right.is(&["}"]) => !(left.is(&["{"]) && right.is(&["}"])),
        (Kind::OpenSequence, _) => right.is(&["{"]),
        (_, Kind::CloseSequence) => left.is(&["}"]),
        _ => left.nesting() <= 0 && right.nesting() >= 0,
    }
}
