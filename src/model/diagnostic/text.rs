//! Makes text from other people safe to print: names, reasons, descriptions, ids and the messages
//! of providers. It is stored as it was given, and escaped when it is shown.

use std::borrow::Cow;
use std::fmt::Write;

/// Returns text to be quoted within one line, with line breaks and all other control characters
/// escaped.
pub fn one_line(text: &str) -> String {
    escape(text, |_| false).into_owned()
}

/// Returns finished output with control characters escaped, except for line feeds and tabs. The
/// escapes are valid in the strings of JSON and CUE.
pub fn printable(text: &str) -> Cow<'_, str> {
    escape(text, |character| matches!(character, '\n' | '\t'))
}

fn escape(text: &str, is_kept: impl Fn(char) -> bool) -> Cow<'_, str> {
    let is_escaped = |character| controls_layout(character) && !is_kept(character);
    if !text.contains(is_escaped) {
        return text.into();
    }
    let mut out = String::with_capacity(text.len() + 8);
    for character in text.chars() {
        match character {
            _ if !is_escaped(character) => out.push(character),
            '\n' => out.push_str("\\n"),
            '\r' => out.push_str("\\r"),
            '\t' => out.push_str("\\t"),
            // Writing to a string can't fail.
            _ => drop(write!(out, "\\u{:04x}", u32::from(character))),
        }
    }
    out.into()
}

/// Returns true for control characters, line separators, and overrides of the text's direction.
fn controls_layout(character: char) -> bool {
    character.is_control() || matches!(character, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

#[cfg(test)]
mod tests {
    use super::{one_line, printable};

    const ODD: &str = "a\n\r\t\u{1b}[2J\u{7f}\u{9b}\u{2028}\u{202e}é\u{fdd0}";

    #[test]
    fn control_characters_are_escaped() {
        let rest = "\\u001b[2J\\u007f\\u009b\\u2028\\u202eé\u{fdd0}";
        assert_eq!(one_line(ODD), format!("a\\n\\r\\t{rest}"));
        assert_eq!(printable(ODD), format!("a\n\\r\t{rest}"));
    }

    #[test]
    fn printed_json_keeps_its_values() {
        let document = serde_json::to_string_pretty(&[ODD]).unwrap();
        let read: [String; 1] = serde_json::from_str(&printable(&document)).unwrap();
        assert_eq!(read, [ODD]);
    }
}
