//! Writes data as JSON, and reformats JSON.

use std::fmt::Write;

use crate::data::Data;
use crate::text::base64_text;
use crate::text::quote::quoted_length;

/// The layout of JSON output.
#[derive(Clone, Copy, Debug, Default)]
pub struct JsonStyle<'a> {
    /// The indentation of one level, or `None` for a single line.
    pub indent: Option<&'a str>,
    /// True if `<`, `>` and `&` are escaped.
    pub escape_html: bool,
}

/// A piece of the output that is still to be written.
enum Piece<'a> {
    Value(&'a Data),
    Item(&'a Data, bool),
    Field(&'a str, &'a Data, bool),
    Close(char, bool),
}

/// Returns the JSON text of data, without final newline. A [`Data::Value`] counts as null: hosts
/// resolve it first.
pub fn write_json(data: &Data, style: JsonStyle<'_>) -> String {
    let mut out = String::new();
    let mut depth = 0;
    let mut steps = vec![Piece::Value(data)];
    while let Some(step) = steps.pop() {
        let mut value = match step {
            Piece::Close(mark, empty) => {
                depth -= 1;
                if !empty {
                    line(&mut out, style, depth);
                }
                out.push(mark);
                continue;
            }
            Piece::Value(value) => value,
            Piece::Item(value, first) => {
                separate(&mut out, style, depth, first);
                value
            }
            Piece::Field(name, value, first) => {
                separate(&mut out, style, depth, first);
                push_string(&mut out, name, style.escape_html);
                out.push_str(if style.indent.is_some() { ": " } else { ":" });
                value
            }
        };
        while let Data::Tagged(_, inner) = value {
            value = inner;
        }
        match value {
            Data::List(items) => {
                out.push('[');
                depth += 1;
                steps.push(Piece::Close(']', items.is_empty()));
                let items = items.iter().enumerate().rev();
                steps.extend(items.map(|(i, item)| Piece::Item(item, i == 0)));
            }
            Data::Struct(fields) => {
                out.push('{');
                depth += 1;
                steps.push(Piece::Close('}', fields.is_empty()));
                let fields = fields.iter().enumerate().rev();
                steps.extend(fields.map(|(i, (name, value))| Piece::Field(name, value, i == 0)));
            }
            scalar => push_scalar(&mut out, scalar, style),
        }
    }
    out
}

fn separate(out: &mut String, style: JsonStyle<'_>, depth: usize, first: bool) {
    if !first {
        out.push(',');
    }
    line(out, style, depth);
}

fn line(out: &mut String, style: JsonStyle<'_>, depth: usize) {
    if let Some(indent) = style.indent {
        out.push('\n');
        for _ in 0..depth {
            out.push_str(indent);
        }
    }
}

fn push_scalar(out: &mut String, value: &Data, style: JsonStyle<'_>) {
    match value {
        Data::Bool(value) => out.push_str(if *value { "true" } else { "false" }),
        Data::Number(number) | Data::Literal(number, _) => out.push_str(&number.text()),
        Data::String(text) => push_string(out, text, style.escape_html),
        Data::Bytes(bytes) => {
            out.push('"');
            out.push_str(&base64_text::encode(bytes));
            out.push('"');
        }
        Data::Null | Data::Value(_) | Data::List(_) | Data::Struct(_) | Data::Tagged(..) => {
            out.push_str("null");
        }
    }
}

/// A JSON string: quotes, backslash and controls escaped, U+2028 and U+2029 too.
fn push_string(out: &mut String, text: &str, escape_html: bool) {
    out.push('"');
    let mut start = 0;
    for (at, c) in text.char_indices() {
        let short = match c {
            '"' => "\\\"",
            '\\' => "\\\\",
            '\u{8}' => "\\b",
            '\u{c}' => "\\f",
            '\n' => "\\n",
            '\r' => "\\r",
            '\t' => "\\t",
            '\u{2028}' => "\\u2028",
            '\u{2029}' => "\\u2029",
            '<' | '>' | '&' if escape_html => "",
            '\0'..='\u{1f}' => "",
            _ => continue,
        };
        out.push_str(&text[start..at]);
        start = at + c.len_utf8();
        if short.is_empty() {
            // Writing to a string cannot fail.
            let _ = write!(out, "\\u{:04x}", u32::from(c));
        } else {
            out.push_str(short);
        }
    }
    out.push_str(&text[start..]);
    out.push('"');
}

const BLANKS: [char; 4] = [' ', '\t', '\n', '\r'];

/// Cuts a valid JSON text into whole strings and single characters, without the white space.
fn pieces(mut text: &str) -> impl Iterator<Item = &str> {
    std::iter::from_fn(move || {
        let start = text.trim_start_matches(BLANKS);
        let length = match start.chars().next()? {
            '"' => quoted_length(start).unwrap_or(start.len()),
            other => other.len_utf8(),
        };
        text = &start[length..];
        Some(&start[..length])
    })
}

/// Returns a valid JSON text without white space between tokens.
pub(crate) fn compact_json(text: &str) -> String {
    pieces(text).collect()
}

/// Returns a valid JSON text with one token per line, each line but the first starting with
/// `prefix`. White space at the end is kept.
pub(crate) fn indent_json(text: &str, prefix: &str, indent: &str) -> String {
    let mut out = String::new();
    let mut depth = 0usize;
    let mut previous = "";

    for piece in pieces(text) {
        let follows_opening = matches!(previous, "[" | "{");
        let is_closing = matches!(piece, "]" | "}");
        depth = (depth + usize::from(follows_opening)).saturating_sub(is_closing.into());

        // Where both hold, the brackets are empty and stay on one line.
        if previous == "," || follows_opening != is_closing {
            out.extend(["\n", prefix]);
            out.extend(std::iter::repeat_n(indent, depth));
        } else if previous == ":" {
            out.push(' ');
        }
        out += piece;
        previous = piece;
    }
    out + &text[text.trim_end_matches(BLANKS).len()..]
}
