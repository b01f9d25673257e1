//! The attributes of a record, which are parsed only on demand.

use crate::json::{self, MAX_DEPTH};
use crate::{Data, Type};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde::{Deserialize, Deserializer};
use serde_json::Value;
use serde_json::value::RawValue;
use std::fmt;
use std::sync::Arc;

/// The attributes of an object, held as JSON text so that a state of 100,000 records opens without
/// parsing them.
///
/// Equality compares the canonical forms. `Debug` does not show the content.
#[derive(Clone)]
pub struct Attributes(Arc<str>);

impl Attributes {
    /// Converts a provider's result, using the implied type of its schema.
    ///
    /// # Errors
    /// Fails if a value is unknown, does not fit the type, or is nested too deeply.
    pub fn from_data(data: &Data, kind: &Type) -> Result<Self, json::Error> {
        match json::to_json(data, kind)? {
            value @ Value::Object(_) => Ok(Self(json::compact(value).into())),
            _ => Err(json::Error::new("is not an object")),
        }
    }

    /// Parses attributes from another tool or from an old record.
    ///
    /// # Errors
    /// Fails if the text is invalid.
    pub fn parse(text: &str) -> Result<Self, String> {
        let raw: &RawValue = json::from_str(text).map_err(|e| format!("is not valid JSON: {e}"))?;
        Self::check(raw.get())
    }

    /// Rebuilds attributes from the result of [`Attributes::text`], without checking it.
    pub(super) fn restored(text: &str) -> Self {
        Self(text.into())
    }

    fn check(text: &str) -> Result<Self, String> {
        if !text.starts_with('{') {
            return Err("is not an object".to_owned());
        }
        if json::is_deeper(text.as_bytes(), json::MAX_TEXT_DEPTH) {
            return Err(format!("is nested more than {MAX_DEPTH} levels deep"));
        }
        Ok(Self(text.into()))
    }

    /// Returns the attributes as a JSON object in canonical form.
    pub fn value(&self) -> Value {
        let value = json::from_str(&self.0).expect("the text was checked when it was taken");
        json::canonical(value)
    }

    /// Converts the attributes to data, using the implied type of the schema that they were written
    /// with.
    ///
    /// # Errors
    /// Fails if a value does not fit the type. Attributes of another schema version have to be
    /// upgraded first.
    pub fn data(&self, kind: &Type) -> Result<Data, json::Error> {
        if let Some(data) = json::from_text(&self.0, kind) {
            return Ok(data);
        }
        let value: Value = json::from_str(&self.0).expect("the text was checked when it was taken");
        json::from_json(&value, kind)
    }

    /// Returns the JSON text, in the form that a provider's upgrade call takes.
    pub fn text(&self) -> &str {
        &self.0
    }

    /// Returns the attribute `id`, if it is a string.
    pub fn id(&self) -> Option<String> {
        Some(self.value().get("id")?.as_str()?.to_owned())
    }
}

impl Default for Attributes {
    fn default() -> Self {
        Self("{}".into())
    }
}

impl PartialEq for Attributes {
    fn eq(&self, other: &Self) -> bool {
        self.0 == other.0 || self.value() == other.value()
    }
}

impl fmt::Debug for Attributes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Attributes({} bytes)", self.0.len())
    }
}

impl<'de> Deserialize<'de> for Attributes {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let raw = <&RawValue>::deserialize(deserializer)?;
        Self::check(raw.get()).map_err(serde::de::Error::custom)
    }
}

/// A provider's private bytes, which are stored as base64. `Debug` does not show them.
#[derive(Clone, PartialEq, Eq)]
pub struct PrivateData(Vec<u8>);

impl PrivateData {
    /// Wraps the bytes. Returns `None` if they are empty.
    pub fn new(bytes: Vec<u8>) -> Option<Self> {
        (!bytes.is_empty()).then_some(Self(bytes))
    }

    /// Returns the bytes.
    pub fn bytes(&self) -> &[u8] {
        &self.0
    }
}

impl fmt::Display for PrivateData {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&STANDARD.encode(&self.0))
    }
}

impl fmt::Debug for PrivateData {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Opaque({} bytes)", self.0.len())
    }
}

impl<'de> Deserialize<'de> for PrivateData {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        let bytes = STANDARD
            .decode(text)
            .map_err(|_| serde::de::Error::custom("is not base64"))?;
        Ok(Self(bytes))
    }
}
