//! Families of resource types whose applies take turns.
//!
//! Some resources are parts of one remote object, such as the policies of a group. Their provider
//! reads that parent, edits it and writes it back, under a mutex that works only within one
//! process. So an apply also locks the family of each type that it changes.

mod table;

use crate::{Address, Step};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use table::{FAMILIES, READ_PROVIDERS};

/// The first step in the address of a family's lock.
const PREFIX: &str = "$family";

/// The built-in families, with those that the setting `lock_families` adds or replaces.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LockFamilies {
    /// The patterns of types in the setting, by the name of their family.
    configured: BTreeMap<String, Vec<String>>,
}

impl LockFamilies {
    /// Returns the families of a root that has this setting.
    pub fn new(configured: BTreeMap<String, Vec<String>>) -> Self {
        Self { configured }
    }

    /// Returns the addresses that an apply has to lock before it changes objects of these types.
    pub fn locks_for<'a>(&self, types: impl IntoIterator<Item = &'a str>) -> BTreeSet<Address> {
        let mut names = BTreeSet::new();
        for type_name in BTreeSet::from_iter(types) {
            names.extend(self.listing(type_name));

            // Any type of an unknown provider may write a shared parent.
            let provider = type_name.split('_').next().unwrap_or(type_name);
            if !READ_PROVIDERS.contains(&provider) && !self.configured.contains_key(provider) {
                names.insert(provider);
            }
        }

        let address =
            |name: &str| Address::from_steps(&[PREFIX, name].map(|it| Step::Field(it.to_owned())));
        names.into_iter().map(address).collect()
    }

    /// Returns true if the table or the setting lists a type.
    pub fn lists(&self, type_name: &str) -> bool {
        !self.listing(type_name).is_empty()
    }

    /// Returns advice for a job that waits for this lock, if it stands for a whole provider.
    pub fn advice_for(&self, lock: &Address) -> Option<String> {
        let name = lock.name();
        let is_listed =
            self.configured.contains_key(&*name) || FAMILIES.iter().any(|it| it.0 == &*name);
        (lock.is_family() && !is_listed).then(|| {
            "all types of that provider take turns, unless the setting lock_families lists them"
                .to_owned()
        })
    }

    /// Returns the names of the families that list a type.
    fn listing(&self, type_name: &str) -> Vec<&str> {
        let mut names = Vec::new();
        for (name, patterns) in FAMILIES {
            if !self.configured.contains_key(*name)
                && patterns.iter().any(|it| matches(it, type_name))
            {
                names.push(*name);
            }
        }
        for (name, patterns) in &self.configured {
            if patterns.iter().any(|it| matches(it, type_name)) {
                names.push(name);
            }
        }
        names
    }
}

impl Address {
    /// Returns true if this is the address of a family's lock.
    pub fn is_family(&self) -> bool {
        self.as_str()
            .strip_prefix(PREFIX)
            .is_some_and(|it| it.starts_with('.'))
    }
}

/// Returns true if a text is a type name in which `*` may stand for any text.
pub fn is_type_pattern(text: &str) -> bool {
    let is_allowed = |it: char| it.is_ascii_alphanumeric() || "_-*".contains(it);
    !text.is_empty() && text.chars().all(is_allowed)
}

fn matches(pattern: &str, type_name: &str) -> bool {
    let Some((start, pattern)) = pattern.split_once('*') else {
        return pattern == type_name;
    };
    let (middle, end) = pattern.rsplit_once('*').unwrap_or(("", pattern));

    let inner = type_name
        .strip_prefix(start)
        .and_then(|it| it.strip_suffix(end));
    let find_all = |inner| {
        middle
            .split('*')
            .try_fold(inner, |rest: &str, part| Some(rest.split_once(part)?.1))
    };
    inner.and_then(find_all).is_some()
}

#[cfg(test)]
mod tests;
