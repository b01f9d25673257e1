//! The secret keys of a person or job, and signatures.

use crate::{Member, from_base64, random_key, to_base64};
use age::secrecy::ExposeSecret;
use ed25519_dalek::{Signature, Signer, SigningKey, VerifyingKey};
use pravo_model::policy::Role;
use sha2::{Digest, Sha256};

/// The comments of an identity file that hold the name and the signing key. `age` reads the rest.
const NAME: &str = "# name: ";
const SIGNING_KEY: &str = "# secret signing key: ";

/// A key that decrypts and a key that signs.
pub struct Identity {
    name: String,
    pub(crate) decrypting: age::pq::Identity,
    signing: SigningKey,
}

impl Identity {
    /// Makes new keys.
    ///
    /// # Errors
    /// Fails if the name can't be written in the readers file.
    pub fn generate(name: &str) -> Result<Self, String> {
        if name.is_empty()
            || name.contains(|c: char| c.is_whitespace() || c.is_control() || c == '#')
        {
            return Err(format!(
                "{name:?} is not a name for a key; want one word, such as ada or ci-prod"
            ));
        }
        Ok(Self {
            name: name.to_owned(),
            decrypting: age::pq::Identity::generate(),
            signing: SigningKey::from_bytes(&random_key()),
        })
    }

    /// Reads the text of an identity file.
    pub fn parse(text: &str) -> Option<Self> {
        let lines = || text.lines().map(str::trim);
        let after = |start: &str| lines().find_map(|line| line.strip_prefix(start));
        Some(Self {
            name: after(NAME)?.to_owned(),
            decrypting: lines().find_map(|line| line.parse().ok())?,
            signing: SigningKey::from_bytes(&from_base64(after(SIGNING_KEY)?)?),
        })
    }

    /// Returns the text of its file, which is a secret.
    pub fn to_text(&self) -> String {
        let (signing, decrypting) = (
            to_base64(self.signing.as_bytes()),
            self.decrypting.to_string(),
        );
        format!(
            "{NAME}{}\n{SIGNING_KEY}{signing}\n{}\n",
            self.name,
            decrypting.expose_secret()
        )
    }

    /// Returns its public keys.
    pub fn member(&self) -> Member {
        Member {
            name: self.name.clone(),
            recipient: self.decrypting.to_public().to_string(),
            key: self.key(),
            role: Role::Reader,
        }
    }

    /// Returns the public key that verifies its signatures.
    pub fn key(&self) -> String {
        format!("ed25519:{}", to_base64(self.signing.verifying_key()))
    }

    pub(crate) fn sign(&self, purpose: &str, parts: &[&[u8]]) -> String {
        to_base64(self.signing.sign(&message(purpose, parts)).to_bytes())
    }
}

/// A public key that verifies signatures.
#[derive(Clone)]
pub(crate) struct Verifier(VerifyingKey);

impl Verifier {
    pub(crate) fn parse(key: &str) -> Option<Self> {
        let key = VerifyingKey::from_bytes(&from_base64(key.strip_prefix("ed25519:")?)?).ok()?;
        (!key.is_weak()).then_some(Self(key))
    }

    pub(crate) fn verifies(&self, purpose: &str, parts: &[&[u8]], signature: &str) -> bool {
        self.proof(purpose, parts, signature)
            .is_some_and(|proof| proof.holds())
    }

    pub(crate) fn proof(&self, purpose: &str, parts: &[&[u8]], signature: &str) -> Option<Proof> {
        Some(Proof {
            key: self.0,
            message: message(purpose, parts),
            signature: Signature::from_bytes(&from_base64(signature)?),
        })
    }
}

/// A signature that is not verified yet, with its key and message.
pub(crate) struct Proof {
    key: VerifyingKey,
    message: Vec<u8>,
    signature: Signature,
}

impl Proof {
    pub(crate) fn holds(&self) -> bool {
        self.key
            .verify_strict(&self.message, &self.signature)
            .is_ok()
    }

    /// Verifies many at once, in less than half the time.
    pub(crate) fn all_hold<'a>(proofs: impl Iterator<Item = &'a Self>) -> bool {
        let (messages, signatures, keys): (Vec<_>, Vec<_>, Vec<_>) = proofs
            .map(|proof| (&proof.message[..], proof.signature, proof.key))
            .collect();
        ed25519_dalek::verify_batch(&messages, &signatures, &keys).is_ok()
    }
}

/// Returns the bytes that are signed. The purpose keeps a signature from standing for something
/// else.
fn message(purpose: &str, parts: &[&[u8]]) -> Vec<u8> {
    let digest = parts
        .iter()
        .fold(Sha256::new(), Digest::chain_update)
        .finalize();
    [b"pravo ", purpose.as_bytes(), b" 1\n", &digest].concat()
}
