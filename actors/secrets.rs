//! Values that must not be shown, and texts without them.

mod repeated;

use pravo_plan::decide::value_at;
use pravo_spec::SpecErrors;
use pravo_state::schema::NestedBlock;
use pravo_state::{Attribute, AttributeKind, AttributePath, Block, Data, Nesting, Record};
use repeated::Telling;
use std::cmp::Reverse;
use std::collections::BTreeSet;

/// What stands in the place of a secret.
const MASK: &str = "(sensitive)";

/// A text of this length or more is masked wherever it occurs, a shorter one where it stands alone:
/// the password `a` must not blacken every word with an `a`.
const LONG: usize = 6;

/// Known secrets, in the forms in which a text may repeat them.
#[derive(Clone, Debug, Default)]
pub struct Secrets {
    forms: BTreeSet<String>,
    /// Those by which a value is known to be made from a secret.
    telling: Telling,
}

impl Secrets {
    /// Whether none is known.
    pub(crate) fn is_empty(&self) -> bool {
        self.forms.is_empty()
    }

    /// Whether objects of a schema hold any.
    pub(crate) fn are_in(block: &Block) -> bool {
        in_attributes(&block.attributes) || block.blocks.iter().any(|b| Self::are_in(&b.block))
    }

    /// Takes what an object holds at places that its schema calls sensitive.
    pub fn take(&mut self, block: &Block, object: &Data) {
        self.attributes(&block.attributes, object);
        for NestedBlock {
            name,
            nesting,
            block,
            ..
        } in &block.blocks
        {
            for object in object
                .get(name)
                .into_iter()
                .flat_map(|all| each(*nesting, all))
            {
                self.take(block, object);
            }
        }
    }

    /// Takes what the record of an object calls sensitive: also what was made from secrets.
    pub fn take_recorded(&mut self, record: &Record, object: &Data) {
        let mut made = Self::default();
        let paths = record.extras.sensitive.iter();
        for path in paths.filter_map(|text| AttributePath::parse(text)) {
            if let Some(value) = value_at(object, &path) {
                made.all(value);
            }
        }
        // A region that a secret chose is hidden there, and tells nothing elsewhere.
        self.forms.append(&mut made.forms);
    }

    fn attributes(&mut self, attributes: &[Attribute], object: &Data) {
        for attribute in attributes {
            let Some(value) = object.get(&attribute.name) else {
                continue;
            };
            match &attribute.kind {
                _ if attribute.sensitive => self.all(value),
                AttributeKind::Nested(nesting, inner) => {
                    for object in each(*nesting, value) {
                        self.attributes(inner, object);
                    }
                }
                AttributeKind::Value(_) => {}
            }
        }
    }

    /// Takes a value with all that is in it.
    pub(crate) fn all(&mut self, value: &Data) {
        match value {
            Data::String(text) => {
                self.telling.take(text);
                self.text(text);
            }
            Data::Number(number) => self.text(&number.to_string()),
            Data::List(items) => items.iter().for_each(|item| self.all(item)),
            Data::Map(entries) => entries.values().for_each(|entry| self.all(entry)),
            Data::Dynamic(_, inner) => self.all(inner),
            Data::Null | Data::Bool(_) | Data::Unknown => {}
        }
    }

    /// Takes a text: as it is, as JSON and addresses write it, and line by line, as a key may be
    /// quoted.
    fn text(&mut self, text: &str) {
        let json = serde_json::Value::from(text).to_string();
        let lines = text.lines().filter(|line| line.len() >= LONG);
        let forms = [text, &json[1..json.len() - 1], &in_address(text)];
        let forms = forms.into_iter().chain(lines).map(str::trim);
        self.forms
            .extend(forms.filter(|form| !form.is_empty()).map(str::to_owned));
    }

    /// Adds those of others.
    pub(crate) fn join(&mut self, others: &Self) {
        self.forms.extend(others.forms.iter().cloned());
    }

    /// A text without the secrets; of two that overlap the longer one counts.
    pub(crate) fn mask(&self, text: &str) -> String {
        let mut masked = String::with_capacity(text.len());
        let mut from = 0;
        while let Some((at, Reverse(length))) = self.next(text, from) {
            masked.push_str(&text[from..at]);
            masked.push_str(MASK);
            from = at + length;
        }
        masked.push_str(&text[from..]);
        masked
    }

    /// Errors of the specification without the secrets. The places of fields stay as they are.
    pub fn mask_errors(&self, mut errors: SpecErrors) -> SpecErrors {
        for error in &mut errors.0 {
            error.summary = self.mask(&error.summary);
            let lines = error.detail.lines().map(|line| match is_place(line) {
                true => line.to_owned(),
                false => self.mask(line),
            });
            error.detail = lines.collect::<Vec<_>>().join("\n");
        }
        errors
    }

    /// The next secret in a text: its place and its length.
    fn next(&self, text: &str, from: usize) -> Option<(usize, Reverse<usize>)> {
        let found = self.forms.iter().filter_map(|secret| {
            let mut places = text[from..].match_indices(secret.as_str());
            let place = places.find(|(at, _)| {
                secret.len() >= LONG || stands_alone(text, from + at, secret.len())
            });
            place.map(|(at, _)| (from + at, Reverse(secret.len())))
        });
        found.min()
    }
}

fn in_attributes(attributes: &[Attribute]) -> bool {
    attributes.iter().any(|attribute| match &attribute.kind {
        _ if attribute.sensitive => true,
        AttributeKind::Nested(_, inner) => in_attributes(inner),
        AttributeKind::Value(_) => false,
    })
}

fn stands_alone(text: &str, at: usize, length: usize) -> bool {
    let before = text[..at].chars().next_back();
    let after = text[at + length..].chars().next();
    [before, after]
        .into_iter()
        .flatten()
        .all(|c| !c.is_alphanumeric())
}

/// Whether a line of a message is the place of something, as in `./web.cue:12:3`: its numbers are
/// no secrets.
fn is_place(line: &str) -> bool {
    let mut parts = line.rsplit(':');
    let numbers = parts.by_ref().take(2);
    numbers.filter(|part| part.parse::<u32>().is_ok()).count() == 2
        && parts.next().is_some_and(|file| file.ends_with(".cue"))
}

/// A text as the addresses of services hold it: all but letters, digits and `-._~` as `%XX`.
fn in_address(text: &str) -> String {
    let mut address = String::new();
    for byte in text.bytes() {
        if byte.is_ascii_alphanumeric() || b"-._~".contains(&byte) {
            address.push(char::from(byte));
        } else {
            address.push_str(&format!("%{byte:02X}"));
        }
    }
    address
}

/// The objects of a nested block or attribute.
fn each(nesting: Nesting, value: &Data) -> Vec<&Data> {
    match (nesting, value) {
        (Nesting::Single | Nesting::Group, value) => vec![value],
        (_, Data::List(items)) => items.iter().collect(),
        (_, Data::Map(entries)) => entries.values().collect(),
        _ => Vec::new(),
    }
}

#[cfg(test)]
mod tests;
