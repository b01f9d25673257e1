//! Finds the records whose objects an import may name, without asking a provider.

use crate::graph::SchemaRegistry;
use pravo_model::{Address, Block, Record};
use pravo_store::Records;
use std::collections::BTreeSet;

/// Returns the addresses of the records that any of these IDs may name. `None` stands for any ID.
pub(super) fn named_records(
    ids: &[Option<String>],
    records: &Records,
    schemas: &SchemaRegistry,
) -> BTreeSet<Address> {
    if ids.is_empty() {
        return BTreeSet::new();
    }
    let imports = WaitingImports::new(ids);
    let named = records.values().filter(|record| {
        let origin = &record.origin;
        let typed = schemas.get(record.mode, &origin.provider, &origin.type_name);
        imports.may_name(record, typed.map(|it| &*it.block))
    });
    named
        .flat_map(|record| record.addresses())
        .cloned()
        .collect()
}

/// The IDs of the imports that wait for an apply, or `None` if one of them is computed.
pub struct WaitingImports<'a>(Option<BTreeSet<&'a str>>);

impl<'a> WaitingImports<'a> {
    /// Collects IDs, of which `None` is a computed one.
    pub fn new(ids: &'a [Option<String>]) -> Self {
        Self(ids.iter().map(Option::as_deref).collect())
    }

    /// Returns true if any of them may mean the object of a record.
    pub fn may_name(&self, record: &Record, schema: Option<&Block>) -> bool {
        let known = self.0.as_ref();
        known.is_none_or(|ids| is_named(record, ids, schema))
    }
}

/// An object is imported by an ID of which its `id` is a part, or by another attribute, such as its
/// name. An attribute that may stay unset can't be its name.
fn is_named(record: &Record, ids: &BTreeSet<&str>, schema: Option<&Block>) -> bool {
    if let Some(own) = record.attributes.id().filter(|id| !id.is_empty())
        && ids.iter().any(|id| has_part(id, &own))
    {
        return true;
    }

    let is_always_set = |name: &str| {
        let attribute = schema.and_then(|block| block.attribute(name));
        attribute.is_none_or(|attribute| attribute.required || attribute.computed)
    };
    let attributes = record.attributes.value();
    let mut attributes = attributes.as_object().into_iter().flatten();
    attributes.any(|(name, value)| {
        value.as_str().is_some_and(|text| ids.contains(text)) && is_always_set(name)
    })
}

/// Returns true if a text stands in an ID between separators or at its ends.
fn has_part(id: &str, part: &str) -> bool {
    let is_in_word = |character: char| character.is_alphanumeric() || character == '-';
    id.match_indices(part).any(|(at, _)| {
        !id[..at].ends_with(is_in_word) && !id[at + part.len()..].starts_with(is_in_word)
    })
}

#[cfg(test)]
mod tests {
    use super::has_part;

    #[test]
    fn only_whole_parts_of_an_id_count() {
        for id in [
            "log",
            "shop/log",
            "log:3",
            "a,log,b",
            "log@eu",
            "log_10.0.0.0/8",
        ] {
            assert!(has_part(id, "log"), "{id}");
        }
        for id in ["catalogue", "logs", "shop/blog", "app-log", "lo"] {
            assert!(!has_part(id, "log"), "{id}");
        }
    }
}
