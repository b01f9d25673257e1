//! Notes the digest of each file that the first evaluation of a folder reads, for its fingerprint.
//!
//! Later reads are not noted: their paths come from nodes, so an apply may write these files.

use pravo_model::Time;
use pravo_model::hash::hex;
use pravo_terraform::{FileKind, Host, is_configuration_file};
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The digests by path, or `None` once the first evaluation is over.
type Digests = Option<BTreeMap<String, String>>;

pub(crate) struct Watched {
    inner: Arc<dyn Host>,
    digests: Mutex<Digests>,
}

impl Watched {
    pub(crate) fn new(inner: Arc<dyn Host>) -> Self {
        Self {
            inner,
            digests: Mutex::new(Some(BTreeMap::new())),
        }
    }

    pub(crate) fn keep_only_configuration(&self) {
        if let Some(digests) = &mut *self.digests() {
            digests.retain(|path, _| is_configuration_file(path));
        }
    }

    /// Stops watching, and returns the digests.
    pub(crate) fn finish(&self) -> BTreeMap<String, String> {
        self.digests().take().unwrap_or_default()
    }

    fn digests(&self) -> MutexGuard<'_, Digests> {
        self.digests.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// An absolute path outside of the root is left out. Such a file, a token for example, belongs
    /// to the machine and not to the checkout.
    fn note(&self, path: &str, prefix: &str, content: Sha256) {
        let path = Path::new(path);
        let path = path
            .strip_prefix(self.root())
            .or_else(|_| path.strip_prefix(self.root_as_entered()))
            .unwrap_or(path);
        if let Some(digests) = &mut *self.digests()
            && path.is_relative()
        {
            digests
                .entry(format!("{prefix}{}", path.display()))
                .or_insert_with(|| hex(&content.finalize()));
        }
    }
}

impl Host for Watched {
    fn root(&self) -> String {
        self.inner.root()
    }

    fn root_as_entered(&self) -> String {
        self.inner.root_as_entered()
    }

    fn start_directory(&self) -> String {
        self.inner.start_directory()
    }

    fn stream(&self, path: &str, limit: usize, take: &mut dyn FnMut(&[u8])) -> io::Result<()> {
        if self.digests().is_none() {
            return self.inner.stream(path, limit, take);
        }

        let mut content = Sha256::new();
        self.inner.stream(path, limit, &mut |piece| {
            content.update(piece);
            take(piece);
        })?;
        self.note(path, "", content);
        Ok(())
    }

    fn read_input(&self, path: &str, limit: usize) -> io::Result<Vec<u8>> {
        let bytes = self.inner.read_input(path, limit)?;
        if self.digests().is_some() {
            self.note(path, "", Sha256::new_with_prefix(&bytes));
        }
        Ok(bytes)
    }

    fn parsed_files(&self) -> Option<&pravo_terraform::ParsedFiles> {
        self.inner.parsed_files()
    }

    fn kind(&self, path: &str) -> io::Result<FileKind> {
        self.inner.kind(path)
    }

    fn kind_of_input(&self, path: &str) -> io::Result<FileKind> {
        self.inner.kind_of_input(path)
    }

    fn list_inputs(&self, directory: &str) -> io::Result<Vec<String>> {
        self.inner.list_inputs(directory)
    }

    fn link_target(&self, path: &str) -> Option<String> {
        self.inner.link_target(path)
    }

    fn list(&self, directory: &str) -> io::Result<Vec<String>> {
        self.inner.list(directory)
    }

    fn note_found(&self, path: &str) {
        self.note(path, "the name ", Sha256::new());
    }

    fn variable(&self, name: &str) -> Option<String> {
        self.inner.variable(name)
    }

    fn now(&self) -> Time {
        self.inner.now()
    }

    fn random(&self) -> [u8; 16] {
        self.inner.random()
    }
}
