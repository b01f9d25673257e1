//! Encrypts the cache files that hold records. Records contain secrets and CI systems upload
//! caches, so the key is stored only in the state.

use chacha20poly1305::aead::{AeadInOut, Generate, KeyInit};
use chacha20poly1305::{XChaCha20Poly1305, XNonce};
use pravo_model::NewFile;
use sha2::{Digest, Sha256};
use std::fs::File;
use std::io;
use std::path::Path;

/// The key of one cached file.
pub struct Key(XChaCha20Poly1305);

impl Key {
    /// Derives a key from bytes that contain a random secret.
    pub fn new(secret: impl AsRef<[u8]>) -> Self {
        Self(XChaCha20Poly1305::new(
            &<[u8; 32]>::from(Sha256::digest(secret)).into(),
        ))
    }

    /// Encrypts a value.
    ///
    /// # Errors
    /// Fails if it has no binary form.
    pub fn encrypt(&self, value: &impl serde::Serialize) -> io::Result<Vec<u8>> {
        self.encrypt_bytes(postcard::to_vec(value).map_err(io::Error::other)?)
    }

    /// This is not generic, so that the cipher is compiled here. In a crate that is optimised less,
    /// it takes several times as long.
    #[inline(never)]
    fn encrypt_bytes(&self, mut bytes: Vec<u8>) -> io::Result<Vec<u8>> {
        let nonce = XNonce::generate();
        self.0
            .encrypt_in_place(&nonce, &[], &mut bytes)
            .map_err(io::Error::other)?;
        bytes.extend(nonce);
        Ok(bytes)
    }

    /// Decrypts a value in place. Returns `None` if the bytes are damaged or the key is wrong.
    pub fn decrypt<'a, T: serde::Deserialize<'a>>(&self, bytes: &'a mut Vec<u8>) -> Option<T> {
        self.decrypt_bytes(bytes)?;
        postcard::from_bytes_exact(bytes).ok()
    }

    #[inline(never)]
    fn decrypt_bytes(&self, bytes: &mut Vec<u8>) -> Option<()> {
        let nonce = XNonce::from(*bytes.last_chunk::<24>()?);
        bytes.truncate(bytes.len() - nonce.len());
        self.0.decrypt_in_place(&nonce, &[], bytes).ok()
    }
}

/// Writes a cache file atomically, readable only by its owner.
///
/// # Errors
/// Fails if the directory can't be written.
pub fn write_file(path: &Path, fill: impl FnOnce(&mut File) -> io::Result<()>) -> io::Result<()> {
    let mut new = NewFile::in_private_directory(path)?;
    fill(new.file())?;
    new.replace()
}
