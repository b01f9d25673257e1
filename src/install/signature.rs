//! Signatures of OpenPGP, which registries sign their checksums with.

use pgp::composed::{Deserializable, DetachedSignature, SignedPublicKey};
use pgp::packet::SignatureType;
use pgp::types::{KeyDetails, Timestamp};

const BEGIN: &str = "-----BEGIN PGP PUBLIC KEY BLOCK-----";
const END: &str = "-----END PGP PUBLIC KEY BLOCK-----";

/// The maximum number of keys in one block, or signatures in one file, that are checked.
const MOST: usize = 100;

/// Checks that one of the armoured keys made one of the signatures of a document.
///
/// # Errors
/// Returns the problem, as the end of a sentence.
pub(crate) fn verify(keys: &[&str], signatures: &[u8], document: &[u8]) -> Result<(), String> {
    let read = DetachedSignature::from_bytes_many(signatures).into_iter();
    let signatures: Vec<DetachedSignature> = read.flatten().take(MOST).flatten().collect();
    if signatures.is_empty() {
        return Err("its signature can't be read".into());
    }
    let keys: Vec<SignedPublicKey> = keys.iter().flat_map(|text| read_keys(text)).collect();
    if keys.is_empty() {
        return Err("none of the registry's keys can be read".into());
    }
    let has_signed = |key| signatures.iter().any(|one| is_made_by(one, key, document));
    if keys.iter().any(has_signed) {
        return Ok(());
    }
    Err("its signature was made with none of the registry's keys, or it was changed since".into())
}

/// Returns true if every key that made one of the signatures has expired.
pub(crate) fn is_expired(keys: &[&str], signatures: &[u8], document: &[u8]) -> bool {
    let read = DetachedSignature::from_bytes_many(signatures).into_iter();
    let signatures: Vec<DetachedSignature> = read.flatten().take(MOST).flatten().collect();
    let keys = keys.iter().flat_map(|text| read_keys(text));
    keys.filter(|key| signatures.iter().any(|one| is_made_by(one, key, document)))
        .all(|key| has_expired(&key))
}

/// The newest self-signature of a key says how long it lasts.
fn has_expired(key: &SignedPublicKey) -> bool {
    let of_users = key.details.users.iter().flat_map(|user| &user.signatures);
    let all = of_users.chain(&key.details.direct_signatures);
    let own = all.filter(|it| it.issuer_key_id().contains(&&key.legacy_key_id()));
    let newest = own.max_by_key(|it| it.created().map(Timestamp::as_secs));
    let lifetime = newest.and_then(|it| it.key_expiration_time()?.as_secs());
    lifetime.is_some_and(|seconds| {
        key.created_at().as_secs().saturating_add(seconds) < Timestamp::now().as_secs()
    })
}

/// Returns true if the key or one of its subkeys made the signature, and is not revoked.
fn is_made_by(signature: &DetachedSignature, key: &SignedPublicKey, document: &[u8]) -> bool {
    let mut subkeys = key.public_subkeys.iter().filter(|subkey| {
        let mut kinds = subkey.signatures.iter().map(|signature| signature.typ());
        kinds.all(|kind| kind == Some(SignatureType::SubkeyBinding))
            && subkey.verify_bindings(&key.primary_key).is_ok()
    });
    key.details.revocation_signatures.is_empty()
        && (signature.verify(key, document).is_ok()
            || subkeys.any(|subkey| signature.verify(subkey, document).is_ok()))
}

/// Reads all keys of a text, and skips those of unknown kinds.
///
/// People paste keys into web forms, so lines come with stray spaces, and the blank line or the
/// checksum may be missing. Only the base64 lines are therefore handed to the parser.
fn read_keys(text: &str) -> Vec<SignedPublicKey> {
    let mut keys = Vec::new();
    for block in text.split(BEGIN).skip(1) {
        let body = block.split_once(END).map_or(block, |(body, _)| body);
        let is_header = |line: &str| line.contains(':');
        let is_checksum = |line: &str| line.len() == 5 && line.starts_with('=');
        let lines = body.lines().map(str::trim);
        let lines = lines.filter(|line| !line.is_empty() && !is_header(line) && !is_checksum(line));
        let armor = format!("{BEGIN}\n\n{}\n{END}\n", Vec::from_iter(lines).join("\n"));
        if let Ok((read, _)) = SignedPublicKey::from_string_many(&armor) {
            keys.extend(read.take(MOST).flatten());
        }
    }
    keys
}
