//! Finds where an object repeats a secret in an attribute that its schema does not declare
//! sensitive. A provider often returns what it was given under another name.

use super::encodings;
use pravo_model::secret_search::{MIN_EQUAL_BYTES, SecretSearch};
use pravo_model::{AttributePath, Block, Data, PathSet, PathStep, Type, sensitive};
use rustc_hash::FxHashSet;
use std::collections::BTreeSet;

/// A search for the secrets of one node.
pub(super) struct Search<'a> {
    /// The secrets, in each encoding that a provider may give them.
    secrets: SecretSearch,
    /// Sensitive values of any length and type, with their places in the configuration. They are
    /// found at the same place below another attribute, as in `tags.a` and `tags_all.a`.
    derived: FxHashSet<(Vec<PathStep>, &'a Data)>,
    /// Sensitive keys of any length. They are found as the keys of maps.
    keys: &'a BTreeSet<String>,
}

impl<'a> Search<'a> {
    pub(super) fn new<'s>(
        secrets: impl Iterator<Item = &'s str>,
        derived: &'a [(AttributePath, Data)],
        keys: &'a BTreeSet<String>,
    ) -> Self {
        let secrets = secrets.filter(|secret| secret.trim().len() >= MIN_EQUAL_BYTES);
        let derived = derived.iter().filter(|(path, _)| !path.0.is_empty());
        Self {
            secrets: SecretSearch::new(secrets.flat_map(encodings)),
            derived: derived.map(|(path, it)| (place(path), it)).collect(),
            keys,
        }
    }

    /// Returns true if a string holds one of the secrets.
    pub(super) fn is_in(&self, text: &str) -> bool {
        self.secrets.is_in(text)
    }

    /// Adds the paths at which an object repeats a secret to `paths`, and removes those that
    /// another one covers. A path ends at a list of scalars, at a set, and at a map with a secret
    /// in a key.
    pub(super) fn add_matches(&self, block: &Block, object: &Data, paths: &mut Vec<AttributePath>) {
        for AttributePath(steps) in paths.iter_mut() {
            let is_secret =
                |step: &PathStep| name(step).is_some_and(|it| self.secrets.is_in_key(it));
            if let Some(at) = steps.iter().skip(1).position(is_secret) {
                steps.truncate(at + 1);
            }
        }
        let mut found = Vec::new();
        if !self.secrets.is_empty() || !self.derived.is_empty() || !self.keys.is_empty() {
            let top = AttributePath::default();
            self.find(&block.implied_type(), object, &top, &mut found);
            let by_schema = PathSet::from_iter(sensitive(block, object));
            found.retain(|path| !by_schema.covers(path));
        }
        paths.append(&mut found);
        PathSet::keep_outermost(paths);
    }

    /// Returns true if a value is a copy of a derived one below another attribute.
    fn is_copy(&self, value: &Data, at: &AttributePath) -> bool {
        !self.derived.is_empty() && self.derived.contains(&(place(at), value))
    }

    fn find(&self, kind: &Type, value: &Data, at: &AttributePath, found: &mut Vec<AttributePath>) {
        match value {
            Data::String(text) if self.is_in(text) => found.push(at.clone()),
            Data::Number(number) if self.is_in(number.as_str()) => found.push(at.clone()),
            // Two typed attributes of a resource are often equal by chance.
            Data::String(_) | Data::Number(_) | Data::Bool(_)
                if (at.0.len() > 1 || *kind == Type::Dynamic) && self.is_copy(value, at) =>
            {
                found.push(at.clone());
            }
            // The names in an object of a dynamic type are data, like the keys of a map.
            Data::Dynamic(_, inner) => self.find(&Type::Dynamic, inner, at, found),
            Data::List(items) => {
                let mut inside = Vec::new();
                for (index, item) in items.iter().enumerate() {
                    let at = at.then(PathStep::Index(index));
                    self.find(element(kind, index), item, &at, &mut inside);
                }
                let is_simple = |path: &AttributePath| path.0.len() == at.0.len() + 1;
                if matches!(kind, Type::Set(_)) && !inside.is_empty()
                    || inside.iter().any(is_simple)
                {
                    inside = vec![at.clone()];
                }
                found.append(&mut inside);
            }
            Data::Map(entries)
                if !matches!(kind, Type::Object(..))
                    && entries
                        .keys()
                        .any(|key| self.keys.contains(key) || self.secrets.is_in_key(key)) =>
            {
                found.push(at.clone());
            }
            Data::Map(entries) => {
                for (name, entry) in entries {
                    let at = at.then(PathStep::Attribute(name.to_owned()));
                    self.find(field(kind, name), entry, &at, found);
                }
            }
            _ => {}
        }
    }
}

/// Returns the steps of a path below its attribute, with a key for each name.
fn place(path: &AttributePath) -> Vec<PathStep> {
    let as_key = |step| name(step).map_or_else(|| step.clone(), |it| PathStep::Key(it.to_owned()));
    path.0.iter().skip(1).map(as_key).collect()
}

fn name(step: &PathStep) -> Option<&str> {
    match step {
        PathStep::Attribute(name) | PathStep::Key(name) => Some(name),
        PathStep::Index(_) => None,
    }
}

/// Cuts a path off at the first set, whose elements have another order than in the text.
pub(super) fn end_at_set(mut kind: &Type, path: &mut AttributePath) {
    for (at, step) in path.0.iter().enumerate() {
        kind = match (kind, step) {
            (Type::Set(_), _) => return path.0.truncate(at),
            (_, PathStep::Index(index)) => element(kind, *index),
            (_, PathStep::Attribute(name) | PathStep::Key(name)) => field(kind, name),
        };
    }
}

/// Returns the type of a field of an object or a map.
fn field<'a>(kind: &'a Type, name: &str) -> &'a Type {
    match kind {
        Type::Object(fields, _) => fields.get(name).unwrap_or(&Type::Dynamic),
        Type::Map(kind) => kind,
        _ => &Type::Dynamic,
    }
}

/// Returns the type of an element of a list, set or tuple.
fn element(kind: &Type, index: usize) -> &Type {
    match kind {
        Type::List(kind) | Type::Set(kind) => kind,
        Type::Tuple(kinds) => kinds.get(index).unwrap_or(&Type::Dynamic),
        _ => &Type::Dynamic,
    }
}
