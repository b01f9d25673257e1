//! Writes YAML with the bytes that OpenTofu writes.

use crate::value::{Data, Value};

/// The column after which a quoted string is folded at its next space.
const WIDTH: usize = 80;

/// The maximum number of bytes of a key that needs no `?` before it.
const MAX_SIMPLE_KEY: usize = 128;

pub(super) fn document(value: &Value) -> String {
    let mut writer = Writer::default();
    writer.value(value, 0, true);
    writer.begin_line(0);

    if matches!(
        value.data(),
        Data::Null(_) | Data::Bool(_) | Data::Number(_)
    ) {
        writer.write("...\n");
    }
    writer.out
}

#[derive(Default)]
struct Writer {
    out: String,
    column: usize,
}

impl Writer {
    fn write(&mut self, text: &str) {
        self.out.push_str(text);
        self.column = if text.ends_with(is_break) {
            0
        } else {
            self.column + text.chars().count()
        };
    }

    fn begin_line(&mut self, indent: usize) {
        if self.column > 0 {
            self.write("\n");
        }
        self.write(&" ".repeat(indent));
    }

    /// Writes a value at the cursor. Its further lines get this indentation.
    fn value(&mut self, value: &Value, indent: usize, may_fold: bool) {
        match value.data() {
            Data::Null(_) | Data::Unknown(_) => self.write("null"),
            Data::Bool(flag) => self.write(&flag.to_string()),
            Data::Number(number) => self.write(&number.to_string()),
            Data::String(text) if fits_block(text) => self.block(text, indent.max(2)),
            Data::String(text) => self.quoted(text, indent.max(2), may_fold),
            Data::Sequence(sequence) if sequence.elements.is_empty() => self.write("[]"),
            Data::Mapping(mapping) if mapping.elements.is_empty() => self.write("{}"),
            Data::Sequence(sequence) => {
                for (at, item) in sequence.elements.iter().enumerate() {
                    if at > 0 {
                        self.begin_line(indent);
                    }
                    self.after_sign("- ", item, indent);
                }
            }
            Data::Mapping(mapping) => {
                for (at, (key, item)) in mapping.elements.iter().enumerate() {
                    if at > 0 {
                        self.begin_line(indent);
                    }
                    self.entry(key, item, indent);
                }
            }
        }
    }

    fn after_sign(&mut self, sign: &str, value: &Value, indent: usize) {
        self.write(sign);
        self.value(value, indent + 2, true);
    }

    fn entry(&mut self, key: &str, value: &Value, indent: usize) {
        let is_simple = key.len() <= MAX_SIMPLE_KEY && !key.contains(is_break);
        if is_simple {
            self.value(&key.into(), indent, false);
        } else {
            self.after_sign("? ", &key.into(), indent);
            self.begin_line(indent);
        }
        if !is_simple || value.size().elements == 0 {
            return self.after_sign(": ", value, indent);
        }

        // A list is not indented below its key.
        let inner = if value.is_sequence() {
            indent
        } else {
            indent + 2
        };
        self.write(":");
        self.begin_line(inner);
        self.value(value, inner, true);
    }

    fn block(&mut self, text: &str, indent: usize) {
        let indentation = if text.starts_with(|c| c == ' ' || is_break(c)) {
            "2"
        } else {
            ""
        };
        let ending = match text.strip_suffix(is_break) {
            None => "-",
            Some(rest) if rest.is_empty() || rest.ends_with(is_break) => "+",
            Some(_) => "",
        };
        self.write(&format!("|{indentation}{ending}\n"));

        for line in text.split_inclusive(is_break) {
            if !line.starts_with(is_break) {
                self.begin_line(indent);
            }
            self.write(line);
        }
    }

    fn quoted(&mut self, text: &str, indent: usize, may_fold: bool) {
        self.write("\"");
        for (at, character) in text.char_indices() {
            let is_gap =
                character == ' ' && at > 0 && at + 1 < text.len() && !text[..at].ends_with(' ');
            if may_fold && is_gap && self.column > WIDTH {
                self.begin_line(indent);
                if text[at + 1..].starts_with(' ') {
                    self.write("\\");
                }
            } else if is_printable(character)
                && !is_break(character)
                && !matches!(character, '"' | '\\')
            {
                self.write(character.encode_utf8(&mut [0; 4]));
            } else {
                self.write(&escape(character));
            }
        }
        self.write("\"");
    }
}

/// Returns true for a string of several lines that a block can hold unchanged.
fn fits_block(text: &str) -> bool {
    text.contains('\n')
        && text.chars().all(is_printable)
        && !text.split(is_break).any(|line| line.ends_with(' '))
}

fn is_break(character: char) -> bool {
    matches!(character, '\n' | '\r' | '\u{85}' | '\u{2028}' | '\u{2029}')
}

fn is_printable(character: char) -> bool {
    matches!(character, '\n' | ' '..='~' | '\u{a0}'..='\u{fffd}') && character != '\u{feff}'
}

fn escape(character: char) -> String {
    let named = "\0\x07\x08\t\n\x0b\x0c\r\x1b\"\\\u{85}\u{2028}\u{2029}".chars();
    let found = named
        .zip("0abtnvfre\"\\NLP".chars())
        .find(|(it, _)| *it == character);
    match (found, u32::from(character)) {
        (Some((_, letter)), _) => format!("\\{letter}"),
        (None, code @ ..=0xff) => format!("\\x{code:02X}"),
        (None, code @ ..=0xffff) => format!("\\u{code:04X}"),
        (None, code) => format!("\\U{code:08X}"),
    }
}
