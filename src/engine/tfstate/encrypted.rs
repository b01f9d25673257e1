//! The format of a state file that OpenTofu has encrypted with `aes_gcm`.

use aws_lc_rs::aead::{self, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use aws_lc_rs::pbkdf2;
use base64::prelude::{BASE64_STANDARD, Engine};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use std::collections::BTreeMap;
use std::num::NonZeroU32;

/// The file says how often to iterate. OpenTofu's default is 600,000, which takes half a second.
const MAX_ITERATIONS: u32 = 20_000_000;

/// The lengths of the keys of AES, in bytes.
const KEY_LENGTHS: [usize; 3] = [16, 24, 32];

/// An encrypted state file.
#[derive(Deserialize)]
pub(crate) struct Envelope {
    encryption_version: String,
    /// What each key provider needs, as JSON in base64.
    #[serde(default)]
    meta: BTreeMap<String, String>,
    /// The nonce and the ciphertext, in base64.
    encrypted_data: String,
}

#[derive(Deserialize)]
struct Derivation {
    salt: String,
    iterations: NonZeroU32,
    hash_function: String,
    key_length: usize,
}

#[derive(Deserialize)]
struct WrappedKey {
    ciphertext_blob: String,
}

impl Envelope {
    /// Returns `None` if a text is not an encrypted state file.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        serde_json::from_str(text).ok()
    }

    /// Derives the key that the provider with this name has made from a passphrase.
    pub(crate) fn derive_key(&self, provider: &str, passphrase: &str) -> Result<Vec<u8>, String> {
        let how: Derivation = self.meta(provider)?;
        if how.iterations.get() > MAX_ITERATIONS {
            return Err(format!(
                "the file asks for more than {MAX_ITERATIONS} iterations"
            ));
        }
        if !KEY_LENGTHS.contains(&how.key_length) {
            return Err(damaged());
        }
        let algorithm = match how.hash_function.as_str() {
            "sha256" => pbkdf2::PBKDF2_HMAC_SHA256,
            "sha512" => pbkdf2::PBKDF2_HMAC_SHA512,
            _ => return Err("the file names an unknown hash function".to_owned()),
        };

        let mut key = vec![0; how.key_length];
        pbkdf2::derive(
            algorithm,
            how.iterations,
            &decoded(&how.salt)?,
            passphrase.as_bytes(),
            &mut key,
        );
        Ok(key)
    }

    /// Returns the key that KMS has encrypted for the provider with this name, in base64.
    pub(crate) fn wrapped_key(&self, provider: &str) -> Result<String, String> {
        self.meta(provider).map(|it: WrappedKey| it.ciphertext_blob)
    }

    /// Returns the text of the state file.
    pub(crate) fn open(&self, key: &[u8], aad: &[u8]) -> Result<String, String> {
        if self.encryption_version != "v0" {
            return Err("the file has another encryption_version than v0".to_owned());
        }
        let algorithms = [&aead::AES_128_GCM, &aead::AES_192_GCM, &aead::AES_256_GCM];
        let key = algorithms
            .into_iter()
            .find_map(|it| UnboundKey::new(it, key).ok());
        let key = LessSafeKey::new(key.ok_or("the key has no length that AES knows")?);

        let mut data = decoded(&self.encrypted_data)?;
        let (nonce, sealed) = data.split_at_mut_checked(NONCE_LEN).ok_or_else(damaged)?;
        let nonce = Nonce::try_assume_unique_for_key(nonce).map_err(|_| damaged())?;

        let opened = key.open_in_place(nonce, Aad::from(aad), sealed);
        let bytes = opened.map_err(|_| "the key or the aad is wrong, or the file was altered")?;
        String::from_utf8(bytes.to_vec()).map_err(|_| damaged())
    }

    fn meta<T: DeserializeOwned>(&self, provider: &str) -> Result<T, String> {
        let missing = || {
            let names = Vec::from_iter(self.meta.keys().map(String::as_str));
            format!(
                "the file is not encrypted for it, but for {}",
                names.join(", ")
            )
        };
        let bytes = decoded(self.meta.get(provider).ok_or_else(missing)?)?;
        serde_json::from_slice(&bytes).map_err(|_| damaged())
    }
}

/// Decodes base64.
pub(crate) fn decoded(text: &str) -> Result<Vec<u8>, String> {
    BASE64_STANDARD.decode(text).map_err(|_| damaged())
}

fn damaged() -> String {
    "the file is damaged".to_owned()
}
