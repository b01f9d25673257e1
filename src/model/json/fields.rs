//! Reads and writes stored objects field by field, preserving unknown fields.

use super::{MAX_DEPTH, MAX_TEXT_DEPTH, canonical, is_deeper, pretty};
use crate::Name;
use serde::de::{Deserialize, Deserializer, MapAccess, Visitor};
use serde_json::value::RawValue;
use serde_json::{Map, Value};
use std::borrow::Cow;
use std::fmt;

/// The fields of a JSON object that is being read. Take the known ones, then keep [`Fields::rest`],
/// because fields written by a newer pravo must survive a rewrite.
pub struct Fields<'a>(Vec<(Cow<'a, str>, &'a RawValue)>);

impl<'a> Fields<'a> {
    /// Parses one object, ignoring a byte order mark.
    ///
    /// # Errors
    /// Fails if the bytes are not UTF-8, not JSON, not an object, or nested too deeply.
    pub fn parse(bytes: &'a [u8]) -> Result<Self, String> {
        let text =
            str::from_utf8(super::without_mark(bytes)).map_err(|_| "is not UTF-8".to_owned())?;
        if text.trim().is_empty() {
            return Err("is empty".to_owned());
        }
        let fields: Self =
            serde_json::from_str(text).map_err(|error| format!("is not a JSON object: {error}"))?;
        if is_deeper(text.as_bytes(), MAX_TEXT_DEPTH) {
            return Err(format!("is nested more than {MAX_DEPTH} levels deep"));
        }
        Ok(fields)
    }

    /// Takes a required field.
    ///
    /// # Errors
    /// Fails if it is missing or invalid.
    pub fn take<T: Deserialize<'a>>(&mut self, name: &str) -> Result<T, String> {
        self.optional(name)?
            .ok_or_else(|| format!("has no field {name:?}"))
    }

    /// Takes a field that may be absent or null.
    ///
    /// # Errors
    /// Fails if it is invalid.
    pub fn optional<T: Deserialize<'a>>(&mut self, name: &str) -> Result<Option<T>, String> {
        let Some(raw) = self.raw(name) else {
            return Ok(None);
        };
        super::from_str(raw).map_err(|error| format!("has a wrong field {name:?}: {error}"))
    }

    /// Takes the JSON text of a field that may be absent.
    pub fn raw(&mut self, name: &str) -> Option<&'a str> {
        let at = self.0.iter().position(|(key, _)| key == name)?;
        Some(self.0.remove(at).1.get())
    }

    /// Returns the fields that were not taken.
    pub fn rest(self) -> Map<String, Value> {
        let fields = self.0.into_iter();
        fields
            .filter_map(|(key, raw)| Some((key.into_owned(), super::from_str(raw.get()).ok()?)))
            .collect()
    }
}

impl<'de: 'a, 'a> Deserialize<'de> for Fields<'a> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Reader;
        impl<'de> Visitor<'de> for Reader {
            type Value = Vec<(Cow<'de, str>, &'de RawValue)>;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("an object")
            }

            fn visit_map<M: MapAccess<'de>>(self, mut map: M) -> Result<Self::Value, M::Error> {
                let mut fields = Vec::with_capacity(24);
                while let Some((Key(key), value)) = map.next_entry::<Key<'de>, &'de RawValue>()? {
                    if let Some(at) = fields.iter().position(|(known, _)| *known == key) {
                        fields.remove(at);
                    }
                    fields.push((key, value));
                }
                Ok(fields)
            }
        }
        deserializer.deserialize_map(Reader).map(Fields)
    }
}

/// A key that borrows from the text where it holds no escapes.
#[derive(serde::Deserialize)]
struct Key<'a>(#[serde(borrow)] Cow<'a, str>);

/// Builds a JSON object. The fields keep the order in which they are added.
#[derive(Default)]
pub struct Writer(Vec<(Name, Value)>);

impl Writer {
    /// Creates an empty object.
    pub fn new() -> Self {
        Self(Vec::with_capacity(24))
    }

    /// Adds a field.
    pub fn put(&mut self, name: &str, value: impl Into<Value>) -> &mut Self {
        match self.0.iter_mut().find(|(known, _)| known == name) {
            Some((_, old)) => *old = value.into(),
            None => self.0.push((name.into(), value.into())),
        }
        self
    }

    /// Adds a field with the text form of a value.
    pub fn put_text(&mut self, name: &str, value: &impl fmt::Display) -> &mut Self {
        self.put(name, value.to_string())
    }

    /// Adds a field with the text form of a value, unless that is `None`.
    pub fn put_some(&mut self, name: &str, value: Option<&impl fmt::Display>) -> &mut Self {
        if let Some(value) = value {
            self.put_text(name, value);
        }
        self
    }

    /// Adds a field with the value `true`, unless `value` is false.
    pub fn put_if(&mut self, name: &str, value: bool) -> &mut Self {
        if value {
            self.put(name, true);
        }
        self
    }

    /// Adds the fields that were not recognised when the object was read. They never replace a
    /// known field.
    pub fn put_rest(&mut self, rest: &Map<String, Value>) -> &mut Self {
        for (name, value) in rest {
            if self.0.iter().all(|(known, _)| known != name) {
                self.put(name, canonical(value.clone()));
            }
        }
        self
    }

    /// Returns the object.
    pub fn value(self) -> Value {
        self.0.into_iter().collect()
    }

    /// Returns the canonical text of the object.
    pub fn text(self) -> String {
        pretty(&self)
    }

    /// Like [`Writer::text`], but overrides the value of one field. This avoids a [`Value`] for a
    /// long list, which takes ten times the memory of its text.
    pub fn text_with(self, name: &str, value: &impl serde::Serialize) -> String {
        #[derive(serde::Serialize)]
        #[serde(untagged)]
        enum Either<'a, T> {
            Put(&'a Value),
            Given(&'a T),
        }
        struct With<'a, T>(&'a Writer, &'a str, &'a T);
        impl<T: serde::Serialize> serde::Serialize for With<'_, T> {
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                let Self(Writer(fields), name, given) = self;
                serializer.collect_map(fields.iter().map(|(key, put)| {
                    if key == name {
                        (key, Either::Given(*given))
                    } else {
                        (key, Either::Put(put))
                    }
                }))
            }
        }
        pretty(&With(&self, name, value))
    }
}

impl serde::Serialize for Writer {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.0.iter().map(|(name, value)| (name, value)))
    }
}
