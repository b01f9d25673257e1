//! Reads the directives of a document, and the tags that they abbreviate.

use super::cursor::{Cursor, is_in_name, is_space};
use super::node::{Bad, bad};
use crate::text::percent;
use rustc_hash::FxHashMap;

const STANDARD: &str = "tag:yaml.org,2002:";

#[derive(Default)]
pub(super) struct Directives<'a> {
    has_version: bool,
    prefixes: FxHashMap<&'a str, String>,
}

impl<'a> Directives<'a> {
    /// Reads a line that begins with `%`.
    pub(super) fn read(&mut self, cursor: &mut Cursor<'a>) -> Result<(), Bad> {
        let name = cursor.take_while(|c| !is_space(c));
        cursor.take_blanks();
        let word = cursor.take_while(|c| !is_space(c) && c != '#');
        cursor.take_blanks();

        let is_repeated = match name {
            "%YAML"
                if word
                    .split('.')
                    .map(|it| it.trim_start_matches('0'))
                    .eq(["1", "1"]) =>
            {
                std::mem::replace(&mut self.has_version, true)
            }
            "%YAML" => return bad(cursor.line - 1, "only %YAML 1.1 is supported"),
            "%TAG" if handle_of(word) == Some(word) => {
                self.prefixes.insert(word, uri(cursor)?).is_some()
            }
            "%TAG" => return cursor.fail("want a handle such as !name! after %TAG"),
            _ => return cursor.fail("want the directive %YAML or %TAG"),
        };
        if is_repeated {
            return cursor.fail(&format!("found duplicate {name} directive"));
        }
        cursor.end_line()
    }

    /// Reads a tag from its `!`. A standard tag is returned in its short form, such as `!!int`.
    pub(super) fn tag(&self, cursor: &mut Cursor<'_>) -> Result<String, Bad> {
        let handle = cursor.take(handle_of(cursor.rest()).map_or(1, str::len));
        let tag = if handle == "!" && cursor.is_at("") {
            handle.to_owned()
        } else if handle == "!" && cursor.skip('<') {
            let tag = uri(cursor)?;
            if !cursor.skip('>') {
                return cursor.fail("the < of this tag is not closed");
            }
            tag
        } else {
            let prefix = match (self.prefixes.get(handle), handle) {
                (Some(prefix), _) => prefix,
                (None, "!") => "!",
                (None, "!!") => STANDARD,
                (None, _) => return cursor.fail("no %TAG declares the handle of this tag"),
            };
            prefix.to_owned() + &uri(cursor)?
        };

        if !cursor.is_at("") {
            return cursor.fail("want a space after the tag");
        }
        Ok(tag
            .strip_prefix(STANDARD)
            .map_or_else(|| tag.clone(), |name| format!("!!{name}")))
    }
}

/// Returns the `!`, `!!` or `!name!` that a text begins with.
fn handle_of(text: &str) -> Option<&str> {
    let after = text
        .strip_prefix('!')?
        .trim_start_matches(is_in_name)
        .strip_prefix('!');
    Some(after.map_or("!", |it| &text[..text.len() - it.len()]))
}

fn uri(cursor: &mut Cursor<'_>) -> Result<String, Bad> {
    let written = cursor.take_while(|c| is_in_name(c) || ";/?:@&=+$,.!~*'()[]%".contains(c));
    match percent::decode(written).map(String::from_utf8) {
        Ok(Ok(text)) if !text.is_empty() => Ok(text),
        _ => cursor.fail("the tag has no valid name"),
    }
}
