//! Lays out a file as `tofu fmt` does. It works on tokens, and never moves a line break.
//!
//! `tokens` cuts the text, `rewrite` replaces outdated forms, and `layout` chooses the spaces.

mod brackets;
mod layout;
mod rewrite;
mod spacing;
#[cfg(test)]
mod tests;
mod tokens;

use crate::scanner::Parser;
use crate::{Body, Error, parse};

/// Returns the formatted text of a file, without a byte order mark.
///
/// # Errors
/// Fails on a syntax error, and if the result would not mean the same.
pub fn format(text: &str) -> Result<String, Error> {
    let text = text.strip_prefix('\u{feff}').unwrap_or(text);
    let mut parser = Parser::new(text)?;
    parser.is_strict = true;
    let body = parser.file()?;
    check_braces(text, &body)?;

    let tokens = rewrite::modernise(&tokens::of(text), &body);
    let mut formatted = layout::print(&tokens);

    // OpenTofu keeps the white space after the last token.
    if tokens.last().is_none_or(|it| !it.is_line_comment()) {
        let trailing = text.len() - text.trim_end_matches([' ', '\t']).len();
        let kept = tokens.last().map_or(0, |it| {
            it.text.len() - it.text.trim_end_matches([' ', '\t']).len()
        });
        formatted += &" ".repeat(trailing.saturating_sub(kept));
    }

    let has_same_tokens = || {
        let again = tokens::of(&formatted);
        let texts = again.iter().map(|it| it.text);
        texts.eq(tokens.iter().map(|it| it.text))
    };
    if parse(&formatted).is_err() || !has_same_tokens() {
        return Err(Error::at(
            text,
            0,
            "formatting would change what this file means",
        ));
    }
    Ok(formatted)
}

/// Refuses a block whose content shares a line with only one of its braces. The parser lets that
/// pass, but OpenTofu does not, so it has no layout.
fn check_braces(text: &str, body: &Body) -> Result<(), Error> {
    for block in body.blocks() {
        let ranges = block.body.items.iter().map(crate::Item::range);
        let ranges = Vec::from_iter(ranges);
        let (Some(first), Some(last)) = (ranges.first(), ranges.last()) else {
            continue;
        };

        let has_line_end = |from: usize, to: usize| {
            let between = tokens::of(&text[from..to]);
            between.iter().any(tokens::Token::ends_line)
        };
        let is_valid = match (
            has_line_end(block.header.end, first.start),
            has_line_end(last.end, block.range.end),
        ) {
            (true, true) => true,
            (false, false) => ranges.len() == 1 && block.body.blocks().next().is_none(),
            _ => false,
        };
        if !is_valid {
            let message =
                "a block has one argument on one line, or its braces on lines of their own";
            return Err(Error::at(text, block.range.start, message));
        }
        check_braces(text, &block.body)?;
    }
    Ok(())
}
