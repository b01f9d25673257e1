//! Finds where an object repeats a secret that its schema does not call one: a provider often
//! returns what it was given under another name.

use super::Secrets;
use pravo_state::{AttributePath, Data, PathStep, Type};
use std::collections::{BTreeSet, HashSet};

/// The length from which a secret is told from words that occur anywhere, such as `true`.
const START: usize = 8;

/// Secrets that are long enough to be known again.
#[derive(Clone, Debug, Default)]
pub(super) struct Telling {
    all: BTreeSet<String>,
    /// Their first bytes: most texts hold none of them, and need no look at each secret.
    starts: HashSet<[u8; START]>,
}

impl Telling {
    pub(super) fn take(&mut self, text: &str) {
        let text = text.trim();
        if let Some(start) = text.as_bytes().first_chunk()
            && self.all.insert(text.to_owned())
        {
            self.starts.insert(*start);
        }
    }

    fn is_in(&self, text: &str) -> bool {
        let starts = |part: &[u8]| part.first_chunk().is_some_and(|s| self.starts.contains(s));
        text.as_bytes().windows(START).any(starts)
            && self.all.iter().any(|secret| text.contains(secret.as_str()))
    }
}

impl Secrets {
    /// Whether a text is a known secret, or holds one.
    pub(crate) fn is_in(&self, text: &str) -> bool {
        self.telling.is_in(text)
    }

    /// The places in an object whose texts hold a known secret. A path ends at a list of simple
    /// values, at a set, and at a map with a secret in a key.
    pub(crate) fn repeated(&self, kind: &Type, object: &Data) -> Vec<AttributePath> {
        let mut found = Vec::new();
        if !self.telling.all.is_empty() {
            self.find(kind, object, &AttributePath::default(), &mut found);
        }
        found
    }

    /// Adds the places in an object whose texts hold a known secret to those that are known to be
    /// sensitive. No path names a secret key: it ends at the map.
    pub(crate) fn add_repeated(&self, to: &mut Vec<AttributePath>, kind: &Type, object: &Data) {
        for AttributePath(steps) in to.iter_mut() {
            let is_secret = |step: &PathStep| name(step).is_some_and(|name| self.is_in(name));
            if let Some(at) = steps.iter().skip(1).position(is_secret) {
                steps.truncate(at + 1);
            }
        }
        for path in self.repeated(kind, object) {
            if !to.iter().any(|known| leads_to(known, &path)) {
                to.retain(|known| !leads_to(&path, known));
                to.push(path);
            }
        }
        to.sort();
        to.dedup();
    }

    fn find(&self, kind: &Type, value: &Data, at: &AttributePath, found: &mut Vec<AttributePath>) {
        match value {
            Data::String(text) if self.is_in(text) => found.push(at.clone()),
            Data::Dynamic(kind, inner) => self.find(kind, inner, at, found),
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
                if !matches!(kind, Type::Object(..)) && entries.keys().any(|k| self.is_in(k)) =>
            {
                found.push(at.clone());
            }
            Data::Map(entries) => {
                for (name, entry) in entries {
                    let kind = match kind {
                        Type::Object(fields, _) => fields.get(name).unwrap_or(&Type::Dynamic),
                        Type::Map(kind) => kind,
                        _ => &Type::Dynamic,
                    };
                    let at = at.then(PathStep::Attribute(name.to_owned()));
                    self.find(kind, entry, &at, found);
                }
            }
            _ => {}
        }
    }
}

/// Whether a path is another one, or leads to it. Whether a name is an attribute or a key is no
/// difference: the specification does not tell them apart.
fn leads_to(path: &AttributePath, other: &AttributePath) -> bool {
    let same = |(a, b): (&PathStep, &PathStep)| a == b || name(a).is_some() && name(a) == name(b);
    path.0.len() <= other.0.len() && path.0.iter().zip(&other.0).all(same)
}

fn name(step: &PathStep) -> Option<&str> {
    match step {
        PathStep::Attribute(name) | PathStep::Key(name) => Some(name),
        PathStep::Index(_) => None,
    }
}

/// The type of an element of a list, set or tuple.
fn element(kind: &Type, index: usize) -> &Type {
    match kind {
        Type::List(kind) | Type::Set(kind) => kind,
        Type::Tuple(kinds) => kinds.get(index).unwrap_or(&Type::Dynamic),
        _ => &Type::Dynamic,
    }
}
