//! Decides which values the sensitive paths of an object hide.
//!
//! A path hides the value that it leads to. The elements of a list may have moved, so it also hides
//! that same value in any other element. Where an index can't be trusted, it hides all elements.

use super::{Pair, Shape, plain};
use pravo_model::{AttributePath, Data, PathStep};
use std::collections::{BTreeMap, BTreeSet, HashSet};

/// The secrets of two objects, by the names on their paths.
#[derive(Default)]
pub(super) struct Hidden(BTreeMap<Vec<String>, Secrets>);

/// The secrets whose paths differ only in their indexes.
#[derive(Default)]
struct Secrets {
    /// True if the values at all indexes are hidden.
    is_in_doubt: bool,
    indexes: BTreeSet<Vec<usize>>,
    values: HashSet<Data>,
}

impl Hidden {
    pub(super) fn add(&mut self, path: &AttributePath, objects: Pair<'_>, shape: Shape<'_>) {
        let (names, indexes) = split(path);
        let found = [objects.before, objects.after].map(|it| value_at(it?, shape, path));

        let secrets = self.0.entry(names).or_default();

        // A secret whose index is gone may have moved and changed at once.
        let is_gone = found[1].is_none() && (found[0].is_none() || objects.after.is_some());
        secrets.is_in_doubt |= indexes.is_empty() || is_gone;
        secrets.indexes.insert(indexes);
        let known = found
            .into_iter()
            .flatten()
            .filter(|it| !matches!(it, Data::Null | Data::Unknown));
        secrets.values.extend(known.cloned());
    }

    pub(super) fn covers(&self, path: &AttributePath, pair: Pair<'_>) -> bool {
        if self.0.is_empty() {
            return false;
        }

        let (names, indexes) = split(path);
        let Some(secrets) = self.0.get(&names) else {
            // The path without steps stands for the whole object.
            return self.0.contains_key(&Vec::new());
        };
        let mut values = pair.before.into_iter().chain(pair.after);
        secrets.is_in_doubt
            || secrets.indexes.contains(&indexes)
            || values.any(|it| secrets.values.contains(plain(it)))
    }
}

/// Returns the names and the indexes of a path.
fn split(path: &AttributePath) -> (Vec<String>, Vec<usize>) {
    let mut names = Vec::new();
    let mut indexes = Vec::new();
    for step in &path.0 {
        match step {
            PathStep::Attribute(name) | PathStep::Key(name) => names.push(name.clone()),
            PathStep::Index(index) => indexes.push(*index),
        }
    }
    (names, indexes)
}

/// Follows a path. An index leads nowhere in a set, whose order means nothing.
fn value_at<'a>(
    mut value: &'a Data,
    mut shape: Shape<'a>,
    path: &AttributePath,
) -> Option<&'a Data> {
    for step in &path.0 {
        if let Data::Dynamic(kind, _) = value {
            shape = Shape::Typed(kind);
        }
        (value, shape) = match (step, plain(value)) {
            (PathStep::Attribute(name) | PathStep::Key(name), outer) => {
                (outer.get(name)?, shape.field(name))
            }
            (PathStep::Index(index), Data::List(items)) if !shape.is_set() => {
                (items.get(*index)?, shape.element(*index))
            }
            (PathStep::Index(_), _) => return None,
        };
    }
    Some(plain(value))
}
