//! Collects sensitive values and masks them in messages.
//!
//! A message is masked by text, with all secrets of the run ([`Secrets`]). An object is masked by
//! the flow of values, and searched only for the secrets of its own node ([`NodeSecrets`]).

mod inputs;
pub(crate) mod log;
mod prefixes;
mod repeated;

pub(crate) use inputs::NodeSecrets;
pub use inputs::{marked_paths, recorded_paths};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use pravo_model::secret_search::MIN_INFIX_BYTES;
use pravo_model::{Attribute, AttributeKind, Block, Data, Nesting, Record, json};
use pravo_plan::decide::value_at;
use pravo_spec::SpecErrors;
use prefixes::{LONG, SecretPrefixes};
use std::collections::BTreeSet;
use std::ops::Bound::{Included, Unbounded};

/// The text that replaces a secret.
const MASK: &str = "(sensitive)";

/// Known secrets, in the forms in which a text may repeat them.
#[derive(Clone, Debug, Default)]
pub struct Secrets {
    forms: BTreeSet<String>,
    prefixes: SecretPrefixes,
}

impl Secrets {
    /// Collects the secrets of two objects: what the schema marks, and the parts at `sensitive`.
    pub(crate) fn of_objects(
        block: &Block,
        objects: [&Data; 2],
        sensitive: &[pravo_plan::Path],
    ) -> Self {
        let mut secrets = Self::default();
        for object in objects {
            secrets.take(block, object);
            let parts = sensitive
                .iter()
                .filter_map(|path| pravo_plan::decide::value_at(object, path));
            parts.for_each(|part| secrets.all(part));
        }
        secrets
    }

    /// Returns true if a schema has a sensitive attribute.
    pub(crate) fn are_in(block: &Block) -> bool {
        in_attributes(&block.attributes) || block.blocks.iter().any(|b| Self::are_in(&b.block))
    }

    /// Adds the values of an object's sensitive attributes.
    pub fn take(&mut self, block: &Block, object: &Data) {
        each_secret(block, object, &mut |value| self.all(value));
    }

    /// Adds the values that a record names as sensitive, which include those made from secrets.
    pub fn take_recorded(&mut self, record: &Record, object: &Data) {
        for path in recorded_paths(record) {
            if let Some(value) = value_at(object, &path) {
                self.all(value);
            }
        }
    }

    /// Adds every string and number in a value.
    pub fn all(&mut self, value: &Data) {
        for text in scalars(value) {
            self.text(&text);
        }
    }

    /// Adds a string in each of its encodings, and the parts of it that a message may quote: its
    /// lines, and its strings if it is JSON.
    pub(crate) fn text(&mut self, text: &str) {
        let lines = text.lines().map(|line| line.trim().to_owned());
        let parts = lines.chain(json_strings(text));
        for form in parts
            .filter(|part| part.len() >= LONG)
            .chain(encodings(text))
        {
            self.insert(form);
        }
    }

    fn insert(&mut self, form: String) {
        self.prefixes.insert(form.as_bytes());
        self.forms.insert(form);
    }

    /// Returns true if a string contains a secret that is too long to be there by chance.
    pub(crate) fn is_in(&self, text: &str) -> bool {
        let mut found = text
            .char_indices()
            .filter_map(|(at, _)| self.long_at(&text[at..]));
        found.any(|length| length >= MIN_INFIX_BYTES)
    }

    /// Returns each long secret that a string contains, in the form in which it stands there.
    pub(crate) fn found_in<'a>(&self, text: &'a str) -> Vec<&'a str> {
        let mut found = Vec::new();
        for (at, _) in text.char_indices() {
            // One secret may begin with another, as a URL does with its token.
            let mut rest = &text[at..];
            while let Some(length) = self.long_at(rest).filter(|it| *it >= MIN_INFIX_BYTES) {
                found.push(&rest[..length]);
                rest = &rest[..rest.floor_char_boundary(length - 1)];
            }
        }
        found
    }

    /// Adds a string in each of its encodings, but not its parts.
    pub(crate) fn whole(&mut self, text: &str) {
        encodings(text).into_iter().for_each(|it| self.insert(it));
    }

    /// Returns the secrets that are in none of these texts.
    pub(crate) fn except_those_in(&self, texts: &[String]) -> Self {
        let mut rest = Self::default();
        for form in self
            .forms
            .iter()
            .filter(|form| !texts.iter().any(|it| it.contains(*form)))
        {
            rest.insert(form.clone());
        }
        rest
    }

    /// Adds those of others.
    pub(crate) fn join(&mut self, others: &Self) {
        self.forms.extend(others.forms.iter().cloned());
        self.prefixes.join(&others.prefixes);
    }

    /// Masks the secrets in a text. If two overlap, the longer one wins.
    pub fn mask(&self, text: &str) -> String {
        let mut masked = String::with_capacity(text.len());
        let mut from = 0;
        while let Some((at, length)) = self.next(text, from) {
            masked.push_str(&text[from..at]);
            masked.push_str(MASK);
            from = at + length;
        }
        masked.push_str(&text[from..]);
        masked
    }

    /// Masks the secrets in specification errors, but not in their source positions.
    pub fn mask_errors(&self, mut errors: SpecErrors) -> SpecErrors {
        for error in &mut errors.0 {
            error.map_texts(&|text| self.mask(text));
        }
        errors
    }

    /// Returns the position and the length of the next secret in a text.
    fn next(&self, text: &str, from: usize) -> Option<(usize, usize)> {
        if self.forms.is_empty() {
            return None;
        }
        let mut positions = text[from..].char_indices().map(|(at, _)| from + at);
        positions.find_map(|at| {
            let length = self.long_at(&text[at..]);
            Some((at, length.or_else(|| self.short_at(text, at))?))
        })
    }

    /// Returns the length of the longest long secret that a text begins with.
    fn long_at(&self, text: &str) -> Option<usize> {
        if !self.prefixes.begins_long(text.as_bytes()) {
            return None;
        }

        // A secret that the text begins with also begins the last one before the text.
        let mut start = text;
        while start.len() >= LONG {
            let mut before = self.forms.range::<str, _>((Unbounded, Included(start)));
            let last = before.next_back()?;
            if start.starts_with(last.as_str()) {
                return Some(last.len()).filter(|length| *length >= LONG);
            }
            let shared = last.bytes().zip(start.bytes()).take_while(|(a, b)| a == b);
            start = &start[..start.floor_char_boundary(shared.count())];
        }
        None
    }

    /// Returns the length of the longest short secret that stands alone at a position.
    fn short_at(&self, text: &str, at: usize) -> Option<usize> {
        if !self.prefixes.has_short() || text[..at].ends_with(char::is_alphanumeric) {
            return None;
        }
        (1..LONG).rev().find(|length| {
            text.get(at..at + length).is_some_and(|word| {
                self.prefixes.is_short(word.as_bytes())
                    && !text[at + length..].starts_with(char::is_alphanumeric)
            })
        })
    }
}

/// Calls `found` with the value of each sensitive attribute of an object.
fn each_secret(block: &Block, object: &Data, found: &mut dyn FnMut(&Data)) {
    each_secret_attribute(&block.attributes, object, found);
    for nested in &block.blocks {
        let objects = object.get(&nested.name).into_iter();
        for object in objects.flat_map(|all| each(nested.nesting, all)) {
            each_secret(&nested.block, object, found);
        }
    }
}

fn each_secret_attribute(attributes: &[Attribute], object: &Data, found: &mut dyn FnMut(&Data)) {
    for attribute in attributes {
        let Some(value) = object.get(&attribute.name) else {
            continue;
        };
        match &attribute.kind {
            _ if attribute.sensitive => found(value),
            AttributeKind::Nested(nesting, inner) => {
                for object in each(*nesting, value) {
                    each_secret_attribute(inner, object, found);
                }
            }
            AttributeKind::Value(_) => {}
        }
    }
}

/// Returns every string in a value.
pub(crate) fn strings(value: &Data) -> Vec<String> {
    match value {
        Data::String(text) => vec![text.clone()],
        Data::List(items) => items.iter().flat_map(strings).collect(),
        Data::Map(entries) => entries.values().flat_map(strings).collect(),
        Data::Dynamic(_, inner) => strings(inner),
        Data::Null | Data::Bool(_) | Data::Number(_) | Data::Unknown => Vec::new(),
    }
}

/// Returns the text of every string and number in a value.
fn scalars(value: &Data) -> Vec<String> {
    match value {
        Data::String(text) => vec![text.clone()],
        Data::Number(number) => vec![number.to_string()],
        Data::List(items) => items.iter().flat_map(scalars).collect(),
        Data::Map(entries) => entries.values().flat_map(scalars).collect(),
        Data::Dynamic(_, inner) => scalars(inner),
        Data::Null | Data::Bool(_) | Data::Unknown => Vec::new(),
    }
}

/// Returns the strings in a JSON object or array, and none for any other text.
fn json_strings(text: &str) -> Vec<String> {
    if !text.trim_start().starts_with(['{', '[']) {
        return Vec::new();
    }
    let value = serde_json::from_str(text).ok();
    let data = value.and_then(|value| json::from_plain(&value).ok());
    data.as_ref().map(strings).unwrap_or_default()
}

/// Returns a secret as it is, and as JSON, URLs and base64 encode it.
fn encodings(secret: &str) -> Vec<String> {
    let json = serde_json::Value::from(secret).to_string();
    let json = &json[1..json.len() - 1];
    let address = in_address(secret);
    let forms = [
        secret,
        json,
        &in_json_of_go(json),
        &address,
        &address.replace("%20", "+"),
    ];
    let mut forms: Vec<String> = forms.iter().map(|form| form.trim().to_owned()).collect();
    if secret.len() >= LONG {
        forms.push(STANDARD.encode(secret));
    }
    forms.retain(|form| !form.is_empty());
    forms
}

/// Adds the escapes with which Go, and so nearly every provider, makes JSON safe for HTML.
fn in_json_of_go(json: &str) -> String {
    let escapes = [('&', "\\u0026"), ('<', "\\u003c"), ('>', "\\u003e")];
    let escape = |text: String, (character, code)| text.replace(character, code);
    escapes.into_iter().fold(json.to_owned(), escape)
}

fn in_attributes(attributes: &[Attribute]) -> bool {
    attributes.iter().any(|attribute| match &attribute.kind {
        _ if attribute.sensitive => true,
        AttributeKind::Nested(_, inner) => in_attributes(inner),
        AttributeKind::Value(_) => false,
    })
}

/// Percent-encodes everything except letters, digits and `-._~`.
fn in_address(text: &str) -> String {
    const RESERVED: &AsciiSet = &NON_ALPHANUMERIC
        .remove(b'-')
        .remove(b'.')
        .remove(b'_')
        .remove(b'~');
    utf8_percent_encode(text, RESERVED).to_string()
}

/// Returns the objects of a nested block or attribute.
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
