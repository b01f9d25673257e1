//! The public side of a key: the attributes that tell it, and the data source and ephemeral
//! resource `tls_public_key`.

use super::key::{Key, not_made};
use super::{armour, id_of, openssh};
use crate::kit::{Check, DataSource, Ephemeral, Fault, Faults, Field, Object, Presence, Shape};
use base64::Engine;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use md5::Md5;
use pravo_model::hash::hex;
use sha2::{Digest, Sha256};
use x509_cert::der::Encode;

const SOURCES: &[&str] = &["private_key_openssh", "private_key_pem"];

/// The behaviour of both.
pub(super) struct PublicKey;

/// The attributes of both.
pub(super) fn shape() -> Shape {
    let source = |name| {
        Field::text(name, Presence::Optional)
            .sensitive()
            .check(Check::ExactlyOneOf(SOURCES))
    };
    let mut fields = vec![
        source("private_key_openssh").about("The private key in the form of OpenSSH."),
        source("private_key_pem").about("The private key in PEM."),
        Field::text("algorithm", Presence::Computed).about("`RSA`, `ECDSA` or `ED25519`."),
        Field::text("id", Presence::Computed).about("A digest of the public key."),
    ];
    fields.extend(fields_of_public());
    Shape::new("The public key of a private one.", fields)
}

/// The attributes that tell a public key.
pub(super) fn fields_of_public() -> [Field; 4] {
    let text = |name| Field::text(name, Presence::Computed);
    [
        text("public_key_pem").about("The public key in PEM."),
        text("public_key_openssh")
            .about("The public key as a line of `authorized_keys`; empty for the curve P224."),
        text("public_key_fingerprint_md5")
            .about("Its fingerprint by MD5; empty for the curve P224."),
        text("public_key_fingerprint_sha256")
            .about("Its fingerprint by SHA-256; empty for the curve P224."),
    ]
}

/// Sets the attributes that tell the public side of a key, without `id`.
///
/// # Errors
/// Fails if the key can't be encoded.
pub(super) fn describe(mut object: Object, key: &Key) -> Result<Object, Fault> {
    let public = openssh::public(key);
    let or_empty = |make: fn(&[u8]) -> String| public.as_deref().map_or_else(String::new, make);
    object.set("public_key_openssh", or_empty(openssh::public_line));
    object.set(
        "public_key_fingerprint_md5",
        or_empty(|key| {
            let pairs = Md5::digest(key)
                .iter()
                .map(|byte| hex(&[*byte]))
                .collect::<Vec<_>>();
            pairs.join(":")
        }),
    );
    object.set(
        "public_key_fingerprint_sha256",
        or_empty(|key| format!("SHA256:{}", STANDARD_NO_PAD.encode(Sha256::digest(key)))),
    );
    let der = key.public()?.to_der().map_err(not_made)?;
    Ok(object.with("public_key_pem", armour::write("PUBLIC KEY", der)))
}

/// Returns the identifier of a key.
///
/// # Errors
/// Fails if the key can't be encoded.
pub(super) fn id(key: &Key) -> Result<String, Fault> {
    let der = key.public()?.to_der().map_err(not_made)?;
    Ok(id_of(&der))
}

impl DataSource for PublicKey {
    fn read(&self, config: Object) -> Result<Object, Faults> {
        let key = match config.text("private_key_openssh") {
            Some(text) => openssh::read(text)?,
            None => Key::from_pem(config.text("private_key_pem").unwrap_or_default())?,
        };
        Ok(describe(config, &key)?
            .with("algorithm", key.algorithm())
            .with("id", id(&key)?))
    }
}

impl Ephemeral for PublicKey {
    fn open(&self, config: Object) -> Result<Object, Faults> {
        self.read(config)
    }
}
