//! Pieces of text for people: values and labels as CUE, counts, lists and durations.

use pravo_model::Data;
use pravo_model::address::is_identifier;
use std::ops::RangeInclusive;
use unicode_general_category::{GeneralCategory, get_general_category};

// The crates below need these for their messages too.
pub use pravo_model::diagnostic::{shell_word, with_version};
pub use pravo_model::json::pretty as pretty_json;
pub use pravo_model::text::one_line;
pub use pravo_model::time::brief_span;
pub use pravo_plan::some_of;

/// The letters, marks and symbols that have no shape: fillers, and selectors of variants.
const BLANK: [RangeInclusive<char>; 9] = [
    '\u{34f}'..='\u{34f}',
    '\u{115f}'..='\u{1160}',
    '\u{17b4}'..='\u{17b5}',
    '\u{180b}'..='\u{180f}',
    '\u{2800}'..='\u{2800}',
    '\u{3164}'..='\u{3164}',
    '\u{fe00}'..='\u{fe0f}',
    '\u{ffa0}'..='\u{ffa0}',
    '\u{e0100}'..='\u{e01ef}',
];

/// A string as a CUE literal in double quotes, on one line.
pub fn quote(text: &str) -> String {
    let mut out = String::with_capacity(text.len() + 2);
    out.push('"');
    push_escaped(&mut out, text, true);
    out.push('"');
    out
}

/// One line of a `"""` block: escaped, with quotes left as they are.
pub fn block_line(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    push_escaped(&mut out, text, false);
    out.replace("\"\"\"", "\\\"\"\"")
}

fn push_escaped(out: &mut String, text: &str, quotes: bool) {
    for character in text.chars() {
        match character {
            '"' if quotes => out.push_str("\\\""),
            '\\' => out.push_str("\\\\"),
            '\n' => out.push_str("\\n"),
            '\r' => out.push_str("\\r"),
            '\t' => out.push_str("\\t"),
            '\u{7}' => out.push_str("\\a"),
            '\u{8}' => out.push_str("\\b"),
            '\u{b}' => out.push_str("\\v"),
            '\u{c}' => out.push_str("\\f"),
            other if is_invisible(other) => out.push_str(&by_number(other)),
            other => out.push(other),
        }
    }
}

fn by_number(character: char) -> String {
    match u32::from(character) {
        number @ ..=0xffff => format!("\\u{number:04x}"),
        number => format!("\\U{number:08x}"),
    }
}

/// Returns true for a character that a reader can't see, or can't tell from a space.
pub(crate) fn is_invisible(character: char) -> bool {
    use GeneralCategory::{
        Control, Format, LineSeparator, ParagraphSeparator, PrivateUse, SpaceSeparator, Unassigned,
    };

    match get_general_category(character) {
        SpaceSeparator => character != ' ',
        Control | Format | LineSeparator | ParagraphSeparator | PrivateUse | Unassigned => true,
        _ => BLANK.iter().any(|it| it.contains(&character)),
    }
}

/// Returns a line without quotes, in which such characters are escaped.
pub(crate) fn visible(line: &str) -> String {
    let mut out = String::with_capacity(line.len());
    for character in one_line(line).chars() {
        if is_invisible(character) {
            out += &by_number(character);
        } else {
            out.push(character);
        }
    }
    out
}

/// Escapes a space at the end of a line.
pub(crate) fn with_visible_end(line: String) -> String {
    line.strip_suffix(' ')
        .map(|rest| rest.to_owned() + &by_number(' '))
        .unwrap_or(line)
}

/// A label as CUE writes it: bare where it is an identifier, quoted where not.
pub fn label(name: &str) -> String {
    if is_identifier(name) && !name.contains(is_invisible) {
        name.to_owned()
    } else {
        quote(name)
    }
}

/// A value without structure on one line; `None` for a list or map with content.
pub fn scalar(value: &Data) -> Option<String> {
    Some(match value {
        Data::Null => "null".to_owned(),
        Data::Bool(value) => value.to_string(),
        Data::Number(number) => number.to_string(),
        Data::String(text) => quote(text),
        Data::Unknown => "(known after apply)".to_owned(),
        Data::Dynamic(_, value) => return scalar(value),
        Data::List(items) if items.is_empty() => "[]".to_owned(),
        Data::Map(entries) if entries.is_empty() => "{}".to_owned(),
        Data::List(_) | Data::Map(_) => return None,
    })
}

/// A value as CUE text over as many lines as it needs, indented by tabs below its first line.
pub fn value(data: &Data) -> String {
    let mut out = String::new();
    push_value(&mut out, data, 0);
    out
}

/// Like [`value`], for a value of JSON.
///
/// # Errors
/// Fails if it has a number that can't be represented.
pub fn json_value(json: &serde_json::Value) -> Result<String, String> {
    let data = pravo_model::json::from_plain(json).map_err(|error| error.to_string())?;
    Ok(value(&data))
}

fn push_value(out: &mut String, data: &Data, depth: usize) {
    match data {
        Data::Dynamic(_, inner) => push_value(out, inner, depth),
        Data::Map(entries) if !entries.is_empty() => push_struct(out, entries.iter(), depth),
        Data::List(items) if !items.is_empty() => push_list(out, items, depth),
        Data::String(text) if is_block(text) => push_text_block(out, text, depth),
        other => out.push_str(&scalar(other).expect("structure with content is handled above")),
    }
}

/// Returns true if a string is written as a `"""` block: two lines or more.
pub fn is_block(text: &str) -> bool {
    text.trim_end_matches('\n').contains('\n')
}

fn push_text_block(out: &mut String, text: &str, depth: usize) {
    let tabs = "\t".repeat(depth + 1);
    out.push_str("\"\"\"\n");
    for line in text.split('\n') {
        if !line.is_empty() {
            out.push_str(&tabs);
            out.push_str(&block_line(line));
        }
        out.push('\n');
    }
    out.push_str(&tabs);
    out.push_str("\"\"\"");
}

fn push_struct<'a>(
    out: &mut String,
    entries: impl Iterator<Item = (&'a str, &'a Data)>,
    depth: usize,
) {
    let entries: Vec<_> = entries.map(|(name, value)| (label(name), value)).collect();
    let width = entries
        .iter()
        .map(|(name, _)| name.chars().count())
        .max()
        .unwrap_or(0)
        + 2;
    out.push_str("{\n");
    for (name, value) in entries {
        let nested = scalar(value).is_none();
        let head = format!("{name}:");
        let width = if nested {
            head.chars().count() + 1
        } else {
            width
        };
        out.push_str(&format!("{}{head:<width$}", "\t".repeat(depth + 1)));
        push_value(out, value, depth + 1);
        out.push('\n');
    }
    out.push_str(&"\t".repeat(depth));
    out.push('}');
}

fn push_list(out: &mut String, items: &[Data], depth: usize) {
    let flat: Option<Vec<String>> = items.iter().map(scalar).collect();
    if let Some(flat) = flat {
        out.push_str(&format!("[{}]", flat.join(", ")));
        return;
    }
    out.push('[');
    for (index, item) in items.iter().enumerate() {
        if index > 0 {
            out.push_str(", ");
        }
        push_value(out, item, depth);
    }
    out.push(']');
}

/// A number and a noun whose plural ends in `s`.
pub fn counted(count: usize, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

/// Returns the warning about a file that looks like CUE, but is not loaded.
pub fn misnamed_warning(name: &str) -> String {
    format!(
        "{name} is not read, because its name does not end in .cue; rename it if it belongs to \
         the specification"
    )
}

#[cfg(test)]
mod tests;
