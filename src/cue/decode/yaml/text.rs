//! Reads the text of scalars: plain, in quotes, or as a block.
//!
//! A *margin* is the first column that belongs to a node.

use super::cursor::{BLANKS, Cursor, ends_flow_item, is_space};
use super::node::Bad;

/// The characters after a backslash, and those that they stand for.
const ESCAPES: &str = "0abt\tnvfre \"'\\N_LP";
const ESCAPED: &str = "\0\x07\x08\t\t\n\x0b\x0c\r\x1b \"'\\\u{85}\u{a0}\u{2028}\u{2029}";

/// Reads a scalar without quotes, and the white space after it.
pub(super) fn plain(
    cursor: &mut Cursor<'_>,
    margin: usize,
    is_in_flow: bool,
) -> Result<String, Bad> {
    let start = cursor.line;
    let is_sign = |c| match c {
        ':' => true,
        '[' | '{' => is_in_flow,
        _ => is_in_flow && ends_flow_item(c),
    };
    let mut text = String::new();
    let mut length = 0;

    loop {
        let before = text.len();
        text += cursor.take_while(|c| !is_space(c) && !is_sign(c));
        while !cursor.is_at(":") && cursor.skip(':') {
            text.push(':');
            text += cursor.take_while(|c| !is_space(c) && !is_sign(c));
        }
        if text.len() == before {
            break;
        }
        length = text.len();

        white_space(cursor, margin, start, &mut text)?;
        let is_outside = !is_in_flow && cursor.column() < margin;
        if is_outside || cursor.is_at_marker() || cursor.peek() == Some('#') {
            break;
        }
    }

    text.truncate(length);
    Ok(text)
}

/// Reads a scalar from its opening quote.
pub(super) fn quoted(cursor: &mut Cursor<'_>, quote: char) -> Result<String, Bad> {
    let start = cursor.line;
    let is_sign = |c| c == quote || c == '\\' && quote == '"';
    let mut text = String::new();
    cursor.skip(quote);

    loop {
        if cursor.is_at_marker() {
            return cursor.fail_since(start, "the document ends inside a quoted string");
        }
        text += cursor.take_while(|c| !is_space(c) && !is_sign(c));

        if cursor.skip(quote) {
            if quote == '"' || !cursor.skip(quote) {
                return Ok(text);
            }
            text.push(quote);
        } else if cursor.skip('\\') {
            if cursor.take_break().is_some() {
                text += &empty_lines(cursor, 0, start)?;
            } else {
                text.push(escape(cursor).or_else(|problem| cursor.fail_since(start, problem))?);
            }
        } else if cursor.peek().is_some() {
            white_space(cursor, 0, start, &mut text)?;
        } else {
            return cursor.fail_since(start, "the text ends inside a quoted string");
        }
    }
}

fn escape(cursor: &mut Cursor<'_>) -> Result<char, &'static str> {
    let length = match cursor.take(1) {
        "x" => 2,
        "u" => 4,
        "U" => 8,
        letter => {
            let index = ESCAPES.find(letter).filter(|_| !letter.is_empty());
            return index
                .and_then(|it| ESCAPED.chars().nth(it))
                .ok_or("YAML has no such escape");
        }
    };

    let digits = cursor.take(length);
    let code = u32::from_str_radix(digits, 16)
        .ok()
        .filter(|_| digits.len() == length && !digits.starts_with('+'));
    char::from_u32(code.ok_or("did not find expected hexadecimal number")?)
        .ok_or("this escape is no Unicode character")
}

/// Reads the white space between two words, and appends its meaning.
fn white_space(
    cursor: &mut Cursor<'_>,
    margin: usize,
    start: usize,
    text: &mut String,
) -> Result<(), Bad> {
    let blanks = cursor.take_blanks();
    match cursor.take_break() {
        Some(first) => *text += folded(&format!("{first}{}", empty_lines(cursor, margin, start)?)),
        None => *text += blanks,
    }
    Ok(())
}

/// Skips from the start of a line to the next word, and returns the line breaks on the way.
fn empty_lines(cursor: &mut Cursor<'_>, margin: usize, start: usize) -> Result<String, Bad> {
    let mut breaks = String::new();
    loop {
        if cursor
            .take_blanks()
            .find('\t')
            .is_some_and(|it| it < margin)
        {
            return cursor.fail_since(start, "indent with spaces, and not with tabs");
        }
        match cursor.take_break() {
            Some(next) => breaks.push(next),
            None => return Ok(breaks),
        }
    }
}

/// A single line break stands for a space, and several for one break less.
fn folded(breaks: &str) -> &str {
    match breaks.strip_prefix('\n') {
        Some("") => " ",
        rest => rest.unwrap_or(breaks),
    }
}

/// Reads a scalar from its `|` or `>`.
pub(super) fn block(cursor: &mut Cursor<'_>, margin: usize) -> Result<String, Bad> {
    let start = cursor.line;
    let is_folded = cursor.take(1) == ">";
    let (depth, ending) = match cursor
        .take_while(|c| c.is_ascii_digit() || "+-".contains(c))
        .as_bytes()
    {
        [] => (None, None),
        [digit @ b'1'..=b'9'] => (Some(digit), None),
        [sign @ (b'+' | b'-')] => (None, Some(sign)),
        [digit @ b'1'..=b'9', sign @ (b'+' | b'-')]
        | [sign @ (b'+' | b'-'), digit @ b'1'..=b'9'] => (Some(digit), Some(sign)),
        _ => {
            return cursor
                .fail("the header of a block may have one sign, and one digit from 1 to 9");
        }
    };
    cursor.end_line()?;

    let indentation = match depth {
        Some(digit) => margin.max(1) + usize::from(digit - b'1'),
        None => first_indentation(*cursor).max(margin).max(1),
    };

    let mut text = String::new();
    let mut breaks = String::new();
    let mut follows_prose = false;
    while cursor.peek().is_some() {
        let mut columns = 0..indentation;
        let is_inside = cursor
            .take_while(|c| c == ' ' && columns.next().is_some())
            .len()
            == indentation;
        if cursor.peek() == Some('\t') && (!is_inside || depth.is_none() && text.is_empty()) {
            return cursor.fail_since(start, "indent with spaces, and not with tabs");
        }

        let line = if is_inside { cursor.take_line() } else { "" };
        if !line.is_empty() {
            let is_prose = is_folded && !line.starts_with(BLANKS);
            text += if is_prose && follows_prose {
                folded(&breaks)
            } else {
                &breaks
            };
            text += line;
            breaks.clear();
            follows_prose = is_prose;
        }

        let Some(next) = cursor.take_break() else {
            break;
        };
        breaks.push(next);
    }

    match ending {
        Some(b'+') => text += &breaks,
        None if !text.is_empty() => text.extend(breaks.chars().next()),
        _ => {}
    }
    Ok(text)
}

/// Returns the deepest indentation up to the first line that is not empty.
fn first_indentation(mut cursor: Cursor<'_>) -> usize {
    let mut deepest = 0;
    loop {
        deepest = deepest.max(cursor.take_while(|c| c == ' ').len());
        if cursor.take_break().is_none() {
            return deepest;
        }
    }
}
