//! The tree of the keys that a document has used so far.

use crate::syntax::literal::quote_label;
use rustc_hash::FxHashMap;

/// The index of a key. The document itself is 0.
pub(super) type KeyId = usize;

#[derive(Clone, Copy, Default)]
pub(super) enum Use {
    /// The key is only a part of longer keys.
    #[default]
    Implied,
    Declared,
    /// The key has `[[headers]]`. This is the index of their tables.
    Tables(usize),
}

#[derive(Default)]
struct Key {
    parent: KeyId,
    label: String,
    usage: Use,
}

pub(super) struct Keys {
    all: Vec<Key>,
    by_label: FxHashMap<(KeyId, String), KeyId>,
}

impl Keys {
    pub(super) fn new() -> Self {
        Self {
            all: vec![Key::default()],
            by_label: FxHashMap::default(),
        }
    }

    pub(super) fn field(&mut self, parent: KeyId, name: &str) -> KeyId {
        self.child(parent, quote_label(name))
    }

    pub(super) fn element(&mut self, parent: KeyId, index: usize) -> KeyId {
        self.child(parent, index.to_string())
    }

    fn child(&mut self, parent: KeyId, label: String) -> KeyId {
        *self
            .by_label
            .entry((parent, label.clone()))
            .or_insert_with(|| {
                self.all.push(Key {
                    parent,
                    label,
                    usage: Use::Implied,
                });
                self.all.len() - 1
            })
    }

    pub(super) fn usage(&mut self, key: KeyId) -> &mut Use {
        &mut self.all[key].usage
    }

    /// Returns a key as messages write it, such as `servers.0."host name"`.
    pub(super) fn path(&self, mut key: KeyId) -> String {
        let mut labels = Vec::new();
        while key != 0 {
            labels.push(self.all[key].label.as_str());
            key = self.all[key].parent;
        }
        labels.reverse();
        labels.join(".")
    }
}
