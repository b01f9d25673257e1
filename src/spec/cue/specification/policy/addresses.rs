//! Gives a rule each address in the spelling that the rule uses.
//!
//! A plan prints `db["prod"]`, and its document has `db.prod`. Rules have been written with both.
//! Checking a rule against both would refuse whatever it lists as allowed.

use pravo_model::diagnostic::tokens::{Kind, tokens};
use pravo_model::{Address, Spelling};
use serde_json::Value;
use std::borrow::Cow;

/// The fields of a change that hold addresses.
const FIELDS: [&str; 4] = ["addr", "moved_from", "dependencies", "dependents"];

/// Returns the document that a rule is checked against.
pub(super) fn as_named_by<'a>(
    source: &str,
    document: &'a Value,
    spelling: &Spelling,
) -> Cow<'a, Value> {
    let strings = strings_in(source);
    if !spelling.syntax.has_blocks() {
        return Cow::Borrowed(document);
    }

    let respell = |value: &mut Value| {
        if let Some(address) = value.as_str().and_then(|it| Address::parse(it).ok()) {
            let printed = spelling.of(&address);
            if prefers(&strings, &printed, address.as_str()) {
                *value = printed.into();
            }
        }
    };

    let mut document = document.clone();
    for change in document
        .get_mut("changes")
        .and_then(Value::as_array_mut)
        .into_iter()
        .flatten()
    {
        for field in FIELDS {
            match change.get_mut(field) {
                Some(Value::Array(all)) => all.iter_mut().for_each(respell),
                Some(one) => respell(one),
                None => {}
            }
        }
    }
    Cow::Owned(document)
}

/// Returns the contents of a rule's strings, one a line, without the escapes of CUE and of regular
/// expressions.
fn strings_in(source: &str) -> String {
    let strings = tokens(source).filter(|it| it.kind == Kind::String);
    let contents = strings.filter_map(|it| {
        it.text
            .trim_matches('#')
            .strip_prefix('"')?
            .strip_suffix('"')
    });
    Vec::from_iter(contents)
        .join("\n")
        .replace('\\', "")
        .replace("[.]", ".")
}

/// Returns true if the strings follow the printed spelling further than the recorded one, from the
/// last name that the two share. If they follow neither, any key in brackets decides.
fn prefers(strings: &str, printed: &str, recorded: &str) -> bool {
    let [printed, recorded] = [printed, recorded].map(|it| it.replace('\\', ""));
    let mut pairs = printed.char_indices().zip(recorded.chars());
    let Some(((fork, _), _)) = pairs.find(|((_, one), other)| one != other) else {
        return false;
    };
    let start = printed[..fork]
        .trim_end_matches('.')
        .rfind('.')
        .map_or(0, |at| at + 1);

    // The two spellings have the same letters and digits, so only those are counted.
    let followed = |text: &str| {
        let ends = text[fork..]
            .char_indices()
            .map(|(at, it)| fork + at + it.len_utf8());
        let end = ends
            .take_while(|end| strings.contains(&text[start..*end]))
            .last()?;
        Some(text[fork..end].matches(char::is_alphanumeric).count())
    };
    match (followed(&printed), followed(&recorded)) {
        (None, None) => strings.contains("[\"") || strings.contains("\"]"),
        (of_printed, of_recorded) => of_printed > of_recorded,
    }
}

#[cfg(test)]
mod tests {
    use super::{prefers, strings_in};

    #[test]
    fn an_address_gets_the_spelling_of_the_rule() {
        let keyed = [r#"a.db["prod"]"#, "a.db.prod"];
        let dashed = ["a.my-db", r#"a."my-db""#];
        let cases = [
            (r#"addr: "a.db[\"prod\"]""#, keyed, true),
            (r##"addr: =~#"\["prod"\]$"#"##, keyed, true),
            (r#"addr: =~"^a\\.db\\[""#, keyed, true),
            (r#"_all: ["a.db.dev", "a.db[\"prod\"]"]"#, keyed, true),
            (r#"_all: ["a.db.prod", "a.db[\"dev\"]"]"#, keyed, false),
            (r#"addr: =~"db[.][a-z]+""#, keyed, false),
            (r#"_ends: ["prod"]"#, keyed, false),
            (r#"addr: "a.my-db""#, dashed, true),
            (r#"addr: "a.\"my-db\"""#, dashed, false),
        ];
        for (rule, [printed, recorded], want) in cases {
            assert_eq!(
                prefers(&strings_in(rule), printed, recorded),
                want,
                "{rule}"
            );
        }
    }
}
