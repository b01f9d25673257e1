//! Finds the changes that make an object which may be that of a record outside of their plan.
//!
//! Suppose the bucket `logs` moves from `a` to `b` without a `moved` block, and only `b` is
//! applied. The later delete of `a` would take the bucket of `b` with it.

use super::{Outside, PlannedChange, Tie, TieKind};
use crate::decide::naming::NameAttributes;
use crate::decide::same::is_named;
use pravo_model::{Block, Data, ProviderConfig, Record};
use std::collections::HashMap;

/// An object that a change makes.
pub struct NewObject<'a> {
    /// The change.
    pub change: &'a PlannedChange<'a>,
    /// The schema of its type.
    pub schema: &'a Block,
    /// The key of its provider instance.
    pub provider_key: &'a str,
    /// The configuration of that instance, if it is known.
    pub provider_config: Option<&'a ProviderConfig>,
    /// The hash of its own configuration, if that is known.
    pub config_hash: Option<&'a str>,
}

/// A recorded object that a later apply may destroy.
pub struct OldObject<'a> {
    /// Its record.
    pub record: &'a Record,
    /// Its values, if they fit the schema.
    pub values: Option<Data>,
    /// True if the text still declares it. Two resources that both stay may be configured alike.
    pub is_declared: bool,
    /// The reason why the plan does not cover it.
    pub outside: Outside,
}

/// Compares the new and the old objects of one type.
pub fn ties(new: &[NewObject<'_>], old: &[OldObject<'_>]) -> Vec<Tie> {
    let Some(schema) = new.first().map(|it| it.schema) else {
        return Vec::new();
    };
    let mut examples = old.iter().filter_map(|it| it.values.as_ref());
    let attributes = examples.find_map(|it| NameAttributes::of(schema, it));
    let name_of = |values: Option<&Data>| attributes.as_ref()?.name_of(values?);

    let mut by_name = HashMap::<String, Vec<&OldObject<'_>>>::new();
    let mut by_config = HashMap::<&str, Vec<&OldObject<'_>>>::new();
    for object in old {
        if let Some(name) = name_of(object.values.as_ref()) {
            by_name.entry(name).or_default().push(object);
        }
        if !object.is_declared {
            let hash = object.record.config_hash.as_str();
            by_config.entry(hash).or_default().push(object);
        }
    }

    let tie = |made: &NewObject<'_>| {
        let after = made.change.after?;
        let is_near = |it: &&&OldObject<'_>| made.is_in_place_of(it.record);

        let named = name_of(Some(after)).and_then(|name| by_name.get(&name));
        if let Some(old) = named.into_iter().flatten().find(is_near) {
            let address = &old.record.addr;
            return Some(made.change.tie(TieKind::SameObject, address, old.outside));
        }

        let old = by_config.get(made.config_hash?)?.iter().find(is_near)?;
        let kind = match &old.values {
            Some(before) if is_named(schema, before, after) => TieKind::SameObject,
            _ => TieKind::AlikeObject,
        };
        Some(made.change.tie(kind, &old.record.addr, old.outside))
    };
    new.iter().filter_map(tie).collect()
}

impl NewObject<'_> {
    /// Returns true if it is made where the object of a record is. Another alias with the same
    /// configuration leads to the same place.
    fn is_in_place_of(&self, record: &Record) -> bool {
        let recorded = &record.extras.provider_config.digest;
        self.provider_key == record.origin.provider_key.as_str()
            || self
                .provider_config
                .is_some_and(|it| it.digest == *recorded)
    }
}
