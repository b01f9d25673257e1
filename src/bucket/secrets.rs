//! Keeps keys and tokens out of messages.

use crate::lock;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

/// The secret keys and tokens that were used, to keep them out of messages.
#[derive(Clone, Default)]
pub(crate) struct Secrets(Arc<Mutex<BTreeSet<String>>>);

impl Secrets {
    pub(crate) fn add(&self, secret: &str) {
        // A very short one would match parts of ordinary words.
        if secret.len() > 5 {
            lock(&self.0).insert(secret.to_owned());
        }
    }

    pub(crate) fn mask(&self, text: String) -> String {
        let hide = |text: String, secret: &String| text.replace(secret, "(sensitive)");
        lock(&self.0).iter().rev().fold(text, hide)
    }
}

impl std::fmt::Debug for Secrets {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Secrets(sensitive)")
    }
}
