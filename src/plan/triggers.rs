//! What a resource is replaced for besides its own configuration:
//! `$lifecycle: replace_triggered_by`.

use pravo_state::{Data, Record, hash, json};
use std::collections::BTreeMap;

/// The digest of each value, by its name; nothing for one that only an apply makes known.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Triggers(BTreeMap<String, Option<String>>);

impl Triggers {
    /// Takes the digests of named values.
    pub fn new<'a>(values: impl IntoIterator<Item = (&'a String, Data)>) -> Self {
        let digest = |value: &Data| {
            let plain = json::to_plain(value).ok()?;
            Some(hash::sha256_hex(plain.to_string().as_bytes()))
        };
        let values = values.into_iter();
        Self(values.map(|(name, v)| (name.clone(), digest(&v))).collect())
    }

    /// The names of the values that differ from those a record was made with, or may differ. One
    /// that the record does not know yet is none of them: nothing says that it changed.
    pub fn changed(&self, record: &Record) -> Vec<String> {
        let known = self.0.iter().filter(|(name, digest)| {
            let recorded = record.extras.triggers.get(*name);
            recorded.is_some_and(|recorded| digest.as_ref() != Some(recorded))
        });
        known.map(|(name, _)| name.clone()).collect()
    }

    /// Whether a record holds just these values.
    pub fn are_of(&self, record: &Record) -> bool {
        self.0.keys().eq(record.extras.triggers.keys()) && self.changed(record).is_empty()
    }

    /// The digests for a record.
    pub fn known(&self) -> BTreeMap<String, String> {
        let known = self.0.iter();
        let known = known.filter_map(|(name, digest)| Some((name.clone(), digest.clone()?)));
        known.collect()
    }
}
