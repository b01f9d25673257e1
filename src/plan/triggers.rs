//! Implements `replace_triggered_by`.
//!
//! In CUE a record keeps a digest of each trigger. A value is identified by the path that it reads.
//! A literal has only its position, so literals are compared as a group. A whole resource counts as
//! changed when an apply has changed it.
//!
//! In Terraform's language nothing is recorded, and only a change in the same command counts.

use crate::decide::value_at;
use pravo_model::{AttributePath, Data, Record, Time, hash, json};
use std::collections::BTreeMap;

/// The prefix of the names of literal triggers.
const LITERAL: &str = "replace_triggered_by[";

/// The suffix of the name under which a record stores a trigger on whole resources.
const APPLIED: &str = ".$applied";

/// One element of `replace_triggered_by`.
#[derive(Clone, Debug)]
pub enum Trigger {
    /// A value, which may be unknown.
    Value(Data),
    /// The resources and data sources at or below a path.
    Nodes(Vec<TriggerNode>),
}

/// A resource or data source that a trigger names as a whole.
#[derive(Clone, Debug)]
pub struct TriggerNode {
    /// Its values.
    pub object: Data,
    /// The last change of its object.
    pub last_change: LastChange,
}

/// The time of a node's last change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LastChange {
    /// The plan changes it.
    Pending,
    /// An apply created or changed its object at this time.
    At(Time),
    /// No apply has changed the object since it was imported.
    Never,
    /// It is a data source, so only its values can be compared.
    NotRecorded,
}

/// Returns true if an update or a replacement fires a trigger of Terraform's that names this path
/// in the object.
pub fn fires(before: &Data, after: &Data, path: &AttributePath) -> bool {
    path.0.is_empty() || !part_at(before, path).means(&part_at(after, path))
}

/// Returns the part of an object at a path, which is unknown if a value on the way is.
fn part_at(object: &Data, path: &AttributePath) -> Data {
    let mut way = (0..=path.0.len())
        .filter_map(|length| value_at(object, &AttributePath(path.0[..length].to_vec())));
    if way.any(|part| part.means(&Data::Unknown)) {
        return Data::Unknown;
    }
    value_at(object, path).cloned().unwrap_or_default()
}

/// The triggers of one node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Triggers {
    /// The digest of each, by the name that a record keeps it under.
    digests: BTreeMap<String, Digest>,
    /// The names of those that this plan fires, if no record has a say in that.
    fired: Option<Vec<String>>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Digest {
    /// `None` if only an apply makes it known.
    now: Option<String>,
    /// For whole resources: the digest of their values, which a record may have instead.
    of_values: Option<String>,
    /// For whole resources: the last change of each.
    last_changes: Vec<LastChange>,
}

impl Triggers {
    /// Computes the digests of named triggers.
    pub fn new<'a>(triggers: impl IntoIterator<Item = (&'a String, Trigger)>) -> Self {
        let entry = |(name, trigger): (&String, Trigger)| Digest::of(name, trigger);
        Self {
            digests: triggers.into_iter().map(entry).collect(),
            fired: None,
        }
    }

    /// Returns triggers that are not recorded, of which this plan fires these.
    pub fn fired(names: Vec<String>) -> Self {
        Self {
            digests: BTreeMap::new(),
            fired: Some(names),
        }
    }

    /// Returns the names of the triggers that have changed since a record was written, or may have.
    /// One that the record does not know yet has not changed.
    pub fn changed(&self, record: &Record) -> Vec<String> {
        if let Some(fired) = &self.fired {
            return fired.clone();
        }

        let recorded = &record.extras.triggers;
        let mut changed = self.changed_literals(record);
        for (key, digest) in self.digests.iter().filter(|(key, _)| !is_literal(key)) {
            let name = key.strip_suffix(APPLIED).unwrap_or(key);
            let was = recorded
                .get(key)
                .or_else(|| self.under_other_index(key, record));
            let differs = |now: &Option<String>, was| now.as_ref() != Some(was);
            let has_changed = match (was, recorded.get(name)) {
                // An import changes the digest too, although it changes no object.
                (Some(was), _) if digest.last_changes.contains(&LastChange::Never) => {
                    differs(&digest.now, was) && digest.has_change_after(record)
                }
                (Some(was), _) => differs(&digest.now, was),
                // An upgrade of the provider changes these values too.
                (None, Some(was)) => {
                    differs(&digest.of_values, was) && digest.has_change_after(record)
                }
                (None, None) => false,
            };
            changed.extend(has_changed.then(|| name.to_owned()));
        }
        changed.sort();
        changed
    }

    /// Returns the recorded digest of a trigger whose loop has come to read another element of its
    /// list. That element is a part of the name, and shifts when an earlier one is added.
    fn under_other_index<'a>(&self, key: &str, record: &'a Record) -> Option<&'a String> {
        let wanted = without_indexes(key)?;
        let mut recorded = record.extras.triggers.iter();
        let (_, digest) = recorded.find(|(name, _)| {
            !self.digests.contains_key(*name) && without_indexes(name).as_ref() == Some(&wanted)
        })?;
        Some(digest)
    }

    /// Returns the new literals if they have replaced recorded ones.
    fn changed_literals(&self, record: &Record) -> Vec<String> {
        let recorded = record.extras.triggers.iter();
        let mut gone: Vec<&String> = recorded
            .filter_map(|(name, digest)| is_literal(name).then_some(digest))
            .collect();
        let mut new = Vec::new();
        for (name, digest) in self.digests.iter().filter(|(name, _)| is_literal(name)) {
            match gone.iter().position(|was| digest.now.as_ref() == Some(was)) {
                Some(at) => drop(gone.swap_remove(at)),
                None => new.push(name.clone()),
            }
        }
        if gone.is_empty() { Vec::new() } else { new }
    }

    /// Returns true if these triggers ask for no change of a record.
    pub fn are_of(&self, record: &Record) -> bool {
        if let Some(fired) = &self.fired {
            return fired.is_empty();
        }

        let own = self
            .digests
            .iter()
            .map(|(key, digest)| (key, digest.now.as_ref()));
        let recorded = record.extras.triggers.iter();
        own.eq(recorded.map(|(key, digest)| (key, Some(digest))))
    }

    /// Returns the digests for a record.
    pub fn known(&self) -> BTreeMap<String, String> {
        let all = self.digests.iter();
        all.filter_map(|(key, digest)| Some((key.clone(), digest.now.clone()?)))
            .collect()
    }
}

impl Digest {
    /// Returns the digest of a trigger, with the name that a record keeps it under.
    fn of(name: &str, trigger: Trigger) -> (String, Self) {
        match trigger {
            Trigger::Value(value) => (
                name.to_owned(),
                Self {
                    now: digest(&value),
                    of_values: None,
                    last_changes: Vec::new(),
                },
            ),
            Trigger::Nodes(nodes) => (format!("{name}{APPLIED}"), Self::of_nodes(nodes)),
        }
    }

    fn of_nodes(nodes: Vec<TriggerNode>) -> Self {
        let stamp = |node: &TriggerNode| match node.last_change {
            LastChange::Pending => None,
            LastChange::At(time) => Some(time.unix_ms().to_string()),
            LastChange::Never => Some("never".to_owned()),
            LastChange::NotRecorded => digest(&node.object),
        };
        let stamps: Option<Vec<String>> = nodes.iter().map(stamp).collect();
        let now = stamps.map(|mut stamps| {
            stamps.sort();
            hash::sha256_hex(stamps.join(" ").as_bytes())
        });
        let (objects, last_changes) = nodes
            .into_iter()
            .map(|node| (node.object, node.last_change))
            .unzip();
        Self {
            now,
            of_values: digest(&Data::List(objects)),
            last_changes,
        }
    }

    /// Returns true if one of the whole resources may have changed since a record's object did.
    fn has_change_after(&self, record: &Record) -> bool {
        let mut changes = self.last_changes.iter();
        changes.any(|change| change.is_after(record.applied_at))
    }
}

impl LastChange {
    fn is_after(self, time: Option<Time>) -> bool {
        match self {
            Self::Pending | Self::NotRecorded => true,
            Self::At(changed) => Some(changed) > time,
            Self::Never => false,
        }
    }
}

/// Returns the paths in a name that are no elements of lists, if it has both kinds.
fn without_indexes(name: &str) -> Option<Vec<&str>> {
    let paths = name.strip_suffix(APPLIED).unwrap_or(name).split(" and ");
    let (elements, others): (Vec<_>, Vec<_>) = paths.partition(|it| it.ends_with(']'));
    (!elements.is_empty() && !others.is_empty()).then_some(others)
}

fn is_literal(name: &str) -> bool {
    name.starts_with(LITERAL)
}

fn digest(value: &Data) -> Option<String> {
    let plain = json::to_plain(value).ok()?;
    Some(hash::sha256_hex(plain.to_string().as_bytes()))
}

#[cfg(test)]
mod tests;
