//! The backend as Terraform's `init` saves it in the data directory.
//!
//! The saved settings are those of the block with `-backend-config` over them. A checksum of the
//! block alone tells both tools whether it has been edited since. Terraform compares it with its
//! own, so the text that goes into it has to be the same as there, byte for byte.

use super::written::Written;
use pravo_model::meta::{Dialect, SettingKind, settings_in_checksum};
use pravo_model::{Data, Entries, json};
use pravo_terraform::Host;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use std::collections::BTreeSet;

/// The type and the settings of a backend.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct SavedBackend {
    /// Its type, such as `s3`.
    #[serde(rename = "type")]
    pub kind: String,
    /// Its settings. Terraform also lists those that are not set, as null.
    #[serde(default)]
    pub config: Map<String, Value>,
    /// The checksum of the block.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hash: Option<u64>,
}

impl SavedBackend {
    /// Returns the record of a block that was completed to `settings`, for the tool of a dialect.
    pub(super) fn of_block(
        kind: &str,
        block: &Entries,
        settings: &Entries,
        dialect: Dialect,
    ) -> Self {
        let mut saved = Self {
            kind: kind.to_owned(),
            config: to_json(settings),
            hash: None,
        };
        saved.hash = Some(saved.with_unset(dialect).hash_of(block));
        saved
    }

    /// Adds the other settings of a tool as nulls, since its checksum covers them. They are not
    /// saved, because another release would refuse a name that it does not know.
    fn with_unset(&self, dialect: Dialect) -> Self {
        let mut all = self.clone();
        for path in settings_in_checksum(&self.kind, dialect) {
            let (name, inner) = path.split_once('.').unzip();
            let value = all.config.entry(name.unwrap_or(path));
            if let (Value::Object(fields), Some(inner)) = (value.or_insert(Value::Null), inner) {
                fields.entry(inner).or_insert(Value::Null);
            }
        }
        all
    }

    /// Returns only the settings that a bare block does not have.
    #[must_use]
    pub fn beyond(&self, block: &Self) -> Self {
        let mut config = self.config.clone();
        config.retain(|name, _| block.config.get(name).is_none_or(Value::is_null));
        Self {
            kind: self.kind.clone(),
            config,
            hash: None,
        }
    }

    /// Returns the settings as values.
    pub fn entries(&self) -> Entries {
        let values = self.config.iter().map(|(name, value)| {
            let data = json::from_plain(value).unwrap_or(Data::Unknown);
            (name.as_str(), data)
        });
        values.collect()
    }

    /// Returns true if it was saved for a block with exactly these settings.
    pub(super) fn is_of_block(&self, block: &Entries) -> bool {
        let own = [Dialect::OpenTofu, Dialect::Terraform].map(|it| self.with_unset(it));
        let mut forms = own.iter().chain([self]);
        forms.any(|it| self.hash == Some(it.hash_of(block)))
    }

    /// Returns false only if each setting is known to be harmless.
    pub fn may_hold_secret(&self, host: &dyn Host) -> bool {
        let settings = self.entries();
        let written = Written::new(&self.kind, &settings, host);
        written.values.iter().any(|(name, value)| {
            let row = written.rows.iter().find(|row| row.name == name);
            // An address may have a password or a token in it.
            let has_login = value.as_str().is_some_and(|it| it.contains(['?', '@']));
            has_login
                || row.is_none_or(|it| matches!(it.kind, SettingKind::Secret | SettingKind::Map))
        })
    }

    fn hash_of(&self, block: &Entries) -> u64 {
        let settings = object_text(&to_json(block), &self.config);
        crc32fast::hash(format!("<{:?};{settings};>", self.kind).as_bytes()).into()
    }
}

fn to_json(settings: &Entries) -> Map<String, Value> {
    let plain = |(name, value): (&str, &Data)| Some((name.to_owned(), json::to_plain(value).ok()?));
    settings.iter().filter_map(plain).collect()
}

/// Returns the text of an object that goes into the checksum. `saved` shows which attributes it
/// has, and their types.
fn object_text(written: &Map<String, Value>, saved: &Map<String, Value>) -> String {
    let names = BTreeSet::from_iter(written.keys().chain(saved.keys()));
    let texts = names.into_iter().map(|name| {
        let [written, saved] = [written, saved].map(|it| it.get(name).unwrap_or(&Value::Null));
        format!("{};", value_text(written, saved))
    });
    format!("<{}>", String::from_iter(texts))
}

fn value_text(written: &Value, saved: &Value) -> String {
    let typed = if are_same(written, saved) && !written.is_null() {
        saved
    } else {
        written
    };
    match typed {
        Value::Null => "~".to_owned(),
        Value::Bool(true) => "T".to_owned(),
        Value::Bool(false) => "F".to_owned(),
        Value::Number(number) => number.to_string(),
        Value::String(text) => format!("{text:?}"),
        Value::Array(items) => {
            let texts = items.iter().map(|it| format!("{};", value_text(it, it)));
            format!("[{}]", String::from_iter(texts))
        }
        Value::Object(fields) => object_text(fields, saved.as_object().unwrap_or(fields)),
    }
}

/// A flag gives every value as a string, and Terraform saves it with the type of its setting. That
/// may be a set, whose strings it sorts.
fn are_same(written: &Value, saved: &Value) -> bool {
    match (written, saved) {
        (Value::Object(written), Value::Object(saved)) => are_same_objects(written, saved),
        (Value::String(text), typed @ (Value::Bool(_) | Value::Number(_)))
        | (typed @ (Value::Bool(_) | Value::Number(_)), Value::String(text)) => {
            text.parse::<Value>().is_ok_and(|it| it == *typed)
        }
        (Value::Array(written), Value::Array(saved)) => {
            let set = BTreeSet::from_iter(written.iter().map(Value::as_str));
            written == saved
                || !set.contains(&None) && set.into_iter().eq(saved.iter().map(Value::as_str))
        }
        _ => written == saved,
    }
}

fn are_same_objects(written: &Map<String, Value>, saved: &Map<String, Value>) -> bool {
    written.keys().chain(saved.keys()).all(|name| {
        let [written, saved] = [written, saved].map(|it| it.get(name).unwrap_or(&Value::Null));
        are_same(written, saved)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_block_is_recognised_however_it_orders_a_set() {
        let saved_as = |ids: Value| SavedBackend {
            kind: "s3".to_owned(),
            config: json!({"forbidden_account_ids": ids})
                .as_object()
                .unwrap()
                .clone(),
            hash: None,
        };
        let sorted = saved_as(json!(["1", "2"])).entries();
        let saved = SavedBackend::of_block("s3", &sorted, &sorted, Dialect::OpenTofu);

        assert!(saved.is_of_block(&saved_as(json!(["2", "1", "2"])).entries()));
        assert!(!saved.is_of_block(&saved_as(json!(["2", "3"])).entries()));
    }
}
