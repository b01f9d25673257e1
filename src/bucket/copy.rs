//! A copy of the records and of the summaries and progress of stored plans. It is kept in a local
//! file and, as the *pack*, in the bucket. An entry counts only while a listing shows its version.
//!
//! Records hold secrets, so both are encrypted. The keys are made from the nonce of `meta.json`,
//! which only the bucket holds: nobody can read or forge a copy who can't read the state.

use pravo_store::cache::{Key, write_file};
use pravo_store::{Listed, Object, PLANS, RECORDS, Version};
use std::collections::{BTreeMap, HashSet};
use std::fs;
use std::io::{self, Write};
use std::path::PathBuf;

/// The version and the text of each object, by key.
pub(crate) type Entries = BTreeMap<String, (String, String)>;

/// The nonce of `meta.json`, as far as this command has seen it.
#[derive(Default, PartialEq, Eq)]
enum Nonce {
    #[default]
    NotRead,
    /// Another program wrote the metadata.
    Missing,
    Known(String),
    /// The state may have been sealed or got a new key since the entries were read. They must not
    /// be saved under the new nonce.
    Changed,
}

#[derive(Default)]
pub(crate) struct LocalCopy {
    file: Option<PathBuf>,
    nonce: Nonce,
    /// `None` until a directory is listed.
    entries: Option<Entries>,
    is_changed: bool,
}

/// Returns true for the objects that a copy holds. A plan itself is large, and seldom needed.
pub(crate) fn is_copied(key: &str) -> bool {
    key.starts_with(RECORDS) || key.starts_with(PLANS) && !key.ends_with(".plan.json")
}

/// Returns the object of a listing, if the entries have that very version.
pub(crate) fn find(entries: &Entries, listed: &Listed) -> Option<Object> {
    let (version, text) = entries.get(&listed.key)?;
    (listed.version.as_ref()?.as_str() == version).then(|| Object {
        bytes: text.clone().into(),
        version: Version::new(version),
    })
}

impl LocalCopy {
    pub(crate) fn new(file: Option<PathBuf>) -> Self {
        Self {
            file,
            ..Self::default()
        }
    }

    /// Takes the nonce of metadata that this command wrote. The first one needs no caution.
    pub(crate) fn set_own_nonce(&mut self, nonce: &str) {
        if self.lacks_nonce() {
            self.nonce = Nonce::Known(nonce.to_owned());
        }
        self.set_nonce(Some(nonce));
    }

    /// Takes the nonce of metadata that was read.
    pub(crate) fn set_nonce(&mut self, nonce: Option<&str>) {
        let new = nonce.map_or(Nonce::Missing, |nonce| Nonce::Known(nonce.to_owned()));
        let has_entries = self.entries.as_ref().is_some_and(|it| !it.is_empty());
        let is_usable = self.nonce == new || !has_entries && self.nonce != Nonce::Changed;
        self.nonce = if is_usable { new } else { Nonce::Changed };
    }

    pub(crate) fn lacks_nonce(&self) -> bool {
        self.nonce == Nonce::Missing
    }

    /// Derives the key for one purpose.
    pub(crate) fn key(&self, purpose: &str) -> Option<Key> {
        match &self.nonce {
            Nonce::Known(nonce) => Some(Key::new(format!("pravo {purpose} {nonce}"))),
            _ => None,
        }
    }

    fn file_and_key(&self) -> Option<(&PathBuf, Key)> {
        self.file.as_ref().zip(self.key("local copy 2"))
    }

    /// Returns the entries. A file that is damaged or has another key counts as empty.
    pub(crate) fn entries(&mut self) -> &mut Entries {
        if self.entries.is_none()
            && let Some((file, key)) = self.file_and_key()
        {
            self.entries = fs::read(file)
                .ok()
                .and_then(|mut bytes| key.decrypt(&mut bytes));
        }
        self.entries.get_or_insert_default()
    }

    pub(crate) fn insert(&mut self, key: &str, object: &Object) {
        if let (Some(entries), Ok(text)) = (&mut self.entries, str::from_utf8(&object.bytes)) {
            entries.insert(
                key.to_owned(),
                (object.version.to_string(), text.to_owned()),
            );
            self.is_changed = true;
        }
    }

    pub(crate) fn remove(&mut self, key: &str) {
        if let Some(entries) = &mut self.entries {
            self.is_changed |= entries.remove(key).is_some();
        }
    }

    /// Drops the entries of a directory that its listing does not show.
    pub(crate) fn prune(&mut self, directory: &str, listing: &[Listed]) {
        let shown: HashSet<_> = listing
            .iter()
            .filter_map(|listed| Some((listed.key.as_str(), listed.version.as_ref()?.as_str())))
            .collect();

        let entries = self.entries();
        let before = entries.len();
        entries.retain(|key, (version, _)| {
            !key.starts_with(directory) || shown.contains(&(key, version))
        });
        self.is_changed |= entries.len() < before;
    }

    pub(crate) fn save(&mut self) -> io::Result<()> {
        if std::mem::take(&mut self.is_changed)
            && let Some((file, key)) = self.file_and_key()
            && let Some(entries) = &self.entries
        {
            write_file(file, |file| file.write_all(&key.encrypt(entries)?))?;
        }
        Ok(())
    }
}
