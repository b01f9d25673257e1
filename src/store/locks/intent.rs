//! Keeps one apply from destroying what another is building on.
//!
//! An apply locks only the nodes that it writes. So its locks also say which other records its
//! objects come to depend on, and which objects it destroys. Each apply writes its locks before it
//! reads those of others, so of two that conflict at least one sees the other.

use pravo_model::transaction::ApplyScope;
use pravo_model::{Address, Lock};
use serde_json::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

const USES: &str = "uses";
const DESTROYS: &str = "destroys";

/// The maximum number of addresses in a lock. With more, it stores `true`, which means any address.
const MAX_LISTED: usize = 50;

/// The part of an apply's plan that concerns other applies.
#[derive(Clone, Debug, Default)]
pub struct ApplyIntent {
    /// The records that it does not lock, and that its objects come to depend on.
    pub uses: BTreeSet<Address>,
    /// The records whose objects it destroys.
    pub destroys: BTreeSet<Address>,
}

impl ApplyIntent {
    /// Returns true if it can't conflict with any other apply.
    pub fn is_empty(&self) -> bool {
        self.uses.is_empty() && self.destroys.is_empty()
    }

    /// Writes it into a lock. Many locks may share one text, so each gets the same fields.
    pub(super) fn announce(&self, lock: &mut Lock) {
        for (field, addresses) in [(USES, &self.uses), (DESTROYS, &self.destroys)] {
            let value = match addresses.len() {
                0 => continue,
                1..=MAX_LISTED => addresses.iter().map(Address::as_str).collect(),
                _ => Value::Bool(true),
            };
            Arc::make_mut(&mut lock.rest).insert(field.to_owned(), value);
        }
    }

    /// Returns true if the apply that holds a lock destroys what this one uses, or the reverse.
    pub fn conflicts_with(&self, lock: &Lock) -> bool {
        let names = |field: &str, is_wanted: &dyn Fn(&Address) -> bool, is_any: bool| match lock
            .rest
            .get(field)
        {
            Some(Value::Array(texts)) => {
                let texts = texts.iter().filter_map(Value::as_str);
                let mut addresses = texts.filter_map(|text| Address::parse(text).ok());
                addresses.any(|address| is_wanted(&address))
            }
            Some(_) => is_any,
            None => false,
        };
        let is_used = |address: &Address| self.uses.contains(address);
        let is_destroyed = |address: &Address| self.destroys.contains(address);
        // Whoever destroys an object holds its lock.
        names(DESTROYS, &is_used, is_used(&lock.addr))
            || names(USES, &is_destroyed, !self.destroys.is_empty())
    }

    /// Returns true if a lock stands for any address, because its apply has too many to list.
    pub(super) fn has_wildcard_scope(lock: &Lock) -> bool {
        [USES, DESTROYS]
            .iter()
            .any(|field| lock.rest.get(*field).is_some_and(Value::is_boolean))
    }

    /// Returns true if neither this apply nor another destroys what the other one uses.
    pub(super) fn is_compatible_with(&self, other: &ApplyScope) -> bool {
        self.uses.is_disjoint(&other.destroys) && self.destroys.is_disjoint(&other.uses)
    }

    /// Returns true for the fields that it writes. They mean nothing once their apply has ended.
    pub(super) fn is_field(name: &str) -> bool {
        name == USES || name == DESTROYS
    }
}

#[cfg(test)]
mod tests {
    use super::{ApplyIntent, MAX_LISTED};
    use pravo_model::{Address, Lock};

    fn intent(uses: &[&str], destroys: &[&str]) -> ApplyIntent {
        let addresses = |names: &[&str]| names.iter().map(|n| Address::parse(n).unwrap()).collect();
        ApplyIntent {
            uses: addresses(uses),
            destroys: addresses(destroys),
        }
    }

    fn lock(address: &str, intent: &ApplyIntent) -> Lock {
        let mut lock = Lock::lost(Address::parse(address).unwrap());
        intent.announce(&mut lock);
        Lock::parse(lock.to_text().as_bytes()).unwrap()
    }

    #[test]
    fn a_create_and_the_delete_of_what_it_reads_conflict_in_both_orders() {
        let (create, delete) = (intent(&["net"], &[]), intent(&[], &["net"]));
        assert!(create.conflicts_with(&lock("net", &delete)));
        assert!(delete.conflicts_with(&lock("web", &create)));
        assert!(!create.conflicts_with(&lock("db", &create)));
        assert!(!create.conflicts_with(&lock("net", &ApplyIntent::default())));
        assert!(!intent(&[], &["other"]).conflicts_with(&lock("web", &create)));
    }

    #[test]
    fn a_list_that_is_too_long_for_a_lock_still_conflicts() {
        let names = Vec::from_iter((0..=MAX_LISTED).map(|n| format!("n{n}")));
        let names = Vec::from_iter(names.iter().map(String::as_str));
        let (creates, deletes) = (intent(&names, &[]), intent(&[], &names));
        assert!(intent(&[], &["n7"]).conflicts_with(&lock("web", &creates)));
        assert!(intent(&["n7"], &[]).conflicts_with(&lock("n7", &deletes)));
        assert!(!intent(&["other"], &[]).conflicts_with(&lock("n7", &deletes)));
    }
}
