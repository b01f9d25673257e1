//! The entries of a map, or the attributes of an object.

use super::Data;
use crate::Name;
use ecow::EcoVec;
use std::{fmt, iter, slice};

/// A map that is sorted by name. Clones share one allocation until one of them is changed. Use
/// `collect` to add many entries, because each insert moves the entries after it.
#[derive(Clone, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Entries(EcoVec<(Name, Data)>);

/// The largest number of entries for which a linear search is used.
const FEW: usize = 8;

/// An iterator over the entries, sorted by name.
type Iter<'a> = iter::Map<slice::Iter<'a, (Name, Data)>, fn(&(Name, Data)) -> (&str, &Data)>;

impl Entries {
    /// Creates an empty map.
    pub const fn new() -> Self {
        Self(EcoVec::new())
    }

    /// Creates an empty map with capacity for `count` entries.
    pub fn with_capacity(count: usize) -> Self {
        Self(EcoVec::with_capacity(count))
    }

    fn find(&self, name: &str) -> Result<usize, usize> {
        self.0.binary_search_by(|(key, _)| key.as_str().cmp(name))
    }

    /// Returns the index of a name. For a small map a linear search is faster than a binary one.
    fn index_of(&self, name: &str) -> Option<usize> {
        match self.0.len() {
            ..=FEW => self.0.iter().position(|(key, _)| key == name),
            _ => self.find(name).ok(),
        }
    }

    /// Returns the value of a name.
    pub fn get(&self, name: &str) -> Option<&Data> {
        Some(&self.0[self.index_of(name)?].1)
    }

    /// Returns a mutable reference to the value of a name.
    pub fn get_mut(&mut self, name: &str) -> Option<&mut Data> {
        let at = self.index_of(name)?;
        Some(&mut self.0.make_mut()[at].1)
    }

    /// Returns true if a name has a value.
    pub fn contains_key(&self, name: &str) -> bool {
        self.index_of(name).is_some()
    }

    /// Sets the value of a name, and returns the previous value.
    pub fn insert(&mut self, name: impl Into<Name>, value: Data) -> Option<Data> {
        let name = name.into();
        match self.find(&name) {
            Ok(at) => Some(std::mem::replace(&mut self.0.make_mut()[at].1, value)),
            Err(at) => {
                self.0.insert(at, (name, value));
                None
            }
        }
    }

    /// Returns a mutable reference to the value of a name, inserting null if it is missing.
    pub fn entry(&mut self, name: &str) -> &mut Data {
        let at = self.find(name).unwrap_or_else(|at| {
            self.0.insert(at, (name.into(), Data::Null));
            at
        });
        &mut self.0.make_mut()[at].1
    }

    /// Removes a name, and returns its value.
    pub fn remove(&mut self, name: &str) -> Option<Data> {
        Some(self.0.remove(self.find(name).ok()?).1)
    }

    /// Keeps the entries that pass a test.
    pub fn retain(&mut self, mut keeps: impl FnMut(&str, &Data) -> bool) {
        self.0.retain(|(name, value)| keeps(name, value));
    }

    /// Counts the entries.
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Returns true if there are none.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Iterates over the names and values.
    pub fn iter(&self) -> Iter<'_> {
        self.0.iter().map(|(name, value)| (name, value))
    }

    /// Iterates over the names and mutable values.
    pub fn iter_mut(&mut self) -> impl Iterator<Item = (&str, &mut Data)> {
        self.0
            .make_mut()
            .iter_mut()
            .map(|(name, value)| (name.as_str(), value))
    }

    /// Returns the names.
    pub fn keys(&self) -> impl Iterator<Item = &str> + Clone {
        self.iter().map(|(name, _)| name)
    }

    /// Returns the values.
    pub fn values(&self) -> impl Iterator<Item = &Data> + Clone {
        self.iter().map(|(_, value)| value)
    }

    /// Iterates over the mutable values.
    pub fn values_mut(&mut self) -> impl Iterator<Item = &mut Data> {
        self.0.make_mut().iter_mut().map(|(_, value)| value)
    }
}

/// Sorts the entries by name, and keeps the last value of a repeated name.
impl<K: Into<Name>> FromIterator<(K, Data)> for Entries {
    fn from_iter<I: IntoIterator<Item = (K, Data)>>(entries: I) -> Self {
        let entries = entries.into_iter().map(|(key, value)| (key.into(), value));
        let all: EcoVec<(Name, Data)> = entries.collect();
        if all.is_sorted_by(|a, b| a.0 < b.0) {
            return Self(all);
        }
        let mut all: Vec<_> = all.into_iter().rev().collect();
        all.sort_by(|a, b| a.0.cmp(&b.0));
        all.dedup_by(|a, b| a.0 == b.0);
        Self(all.into())
    }
}

impl<const N: usize> From<[(String, Data); N]> for Entries {
    fn from(entries: [(String, Data); N]) -> Self {
        entries.into_iter().collect()
    }
}

impl<K: Into<Name>> Extend<(K, Data)> for Entries {
    fn extend<I: IntoIterator<Item = (K, Data)>>(&mut self, more: I) {
        let more = more.into_iter().map(|(key, value)| (key.into(), value));
        *self = std::mem::take(self).into_iter().chain(more).collect();
    }
}

impl IntoIterator for Entries {
    type Item = (Name, Data);
    type IntoIter = ecow::vec::IntoIter<(Name, Data)>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.into_iter()
    }
}

impl<'a> IntoIterator for &'a Entries {
    type Item = (&'a str, &'a Data);
    type IntoIter = Iter<'a>;

    fn into_iter(self) -> Iter<'a> {
        self.iter()
    }
}

impl std::ops::Index<&str> for Entries {
    type Output = Data;

    fn index(&self, name: &str) -> &Data {
        self.get(name).expect("the name has a value")
    }
}

impl fmt::Debug for Entries {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::{Data, Entries};
    use proptest::prelude::*;
    use std::collections::BTreeMap;

    fn pairs() -> impl Strategy<Value = Vec<(String, Data)>> {
        prop::collection::vec(("[a-cé]{0,2}", (0_i64..4).prop_map(Data::from)), 0..8)
    }

    proptest! {
        #[test]
        fn entries_behave_as_a_sorted_map(first in pairs(), more in pairs(), steps in pairs()) {
            let mut entries = Entries::from_iter(first.clone());
            let mut model = BTreeMap::from_iter(first);
            entries.extend(more.clone());
            model.extend(more);
            for (name, value) in steps {
                prop_assert_eq!(entries.get(&name), model.get(&name));
                if value == Data::from(0) {
                    prop_assert_eq!(entries.remove(&name), model.remove(&name));
                } else {
                    let before = entries.insert(&name, value.clone());
                    prop_assert_eq!(before, model.insert(name, value));
                }
            }
            let expected = model.iter().map(|(name, value)| (name.as_str(), value));
            prop_assert!(entries.iter().eq(expected));
        }
    }
}
