//! Hashes of strings and files, UUIDs, `bcrypt` and `rsadecrypt`.

use super::encodings::{from_base64, to_base64, to_text};
use super::{Call, NUMBER, STRING, Table, files};
use crate::error::{Error, Result};
use crate::value::Value;
use md5::Md5;
use pravo_model::Type;
use pravo_model::hash::hex;
use rsa::pkcs1::DecodeRsaPrivateKey;
use rsa::pkcs8::DecodePrivateKey;
use rsa::{Pkcs1v15Encrypt, PrivateKey};
use sha1::Sha1;
use sha2::{Digest, Sha256, Sha512};
use uuid::Uuid;

/// The cost of `bcrypt` if none is given, or one that is too low.
const DEFAULT_COST: u32 = 10;

/// The maximum number of bytes that `bcrypt` hashes.
const MAX_PASSWORD: usize = 72;

pub(super) fn define(table: &mut Table) {
    let to_hex = |bytes: &[u8]| Value::from(hex(bytes));
    add_hash::<Md5>(table, "md5", to_hex);
    add_hash::<Sha1>(table, "sha1", to_hex);
    add_hash::<Sha256>(table, "sha256", to_hex);
    add_hash::<Sha512>(table, "sha512", to_hex);
    add_hash::<Sha256>(table, "base64sha256", to_base64);
    add_hash::<Sha512>(table, "base64sha512", to_base64);

    table
        .add("uuid", &[], Type::String, |call| {
            Ok(Uuid::from_bytes(call.scope.host().random())
                .to_string()
                .into())
        })
        .impure();
    table.add("uuidv5", &[STRING, STRING], Type::String, named_uuid);
    table
        .add("bcrypt", &[STRING], Type::String, hash_password)
        .optional(NUMBER, 1)
        .impure();
    table.add("rsadecrypt", &[STRING, STRING], Type::String, decrypt);
}

/// Adds the function that hashes a string, and the one that hashes a file piece by piece.
fn add_hash<D: Digest>(table: &mut Table, name: &str, encode: fn(&[u8]) -> Value) {
    table.add(name, &[STRING], Type::String, move |call| {
        Ok(encode(&D::digest(call.string(0)?)))
    });
    table.add(
        &format!("file{name}"),
        &[STRING],
        Type::String,
        move |call| {
            let mut hasher = D::new();
            files::stream(call, &mut |piece| hasher.update(piece))?;
            Ok(encode(&hasher.finalize()))
        },
    );
}

fn named_uuid(call: &Call<'_>) -> Result<Value> {
    let namespace = match call.string(0)? {
        "dns" => Uuid::NAMESPACE_DNS,
        "url" => Uuid::NAMESPACE_URL,
        "oid" => Uuid::NAMESPACE_OID,
        "x500" => Uuid::NAMESPACE_X500,
        other => other
            .parse()
            .map_err(|_| Error::argument(0, "want dns, url, oid, x500 or a UUID"))?,
    };

    let digest = Sha1::new_with_prefix(namespace)
        .chain_update(call.string(1)?)
        .finalize();
    let uuid = uuid::Builder::from_sha1_bytes(std::array::from_fn(|at| digest[at]));
    Ok(uuid.into_uuid().to_string().into())
}

fn hash_password(call: &Call<'_>) -> Result<Value> {
    let password = call.string(0)?;
    if password.len() > MAX_PASSWORD {
        return Err(Error::argument(
            0,
            format!("want at most {MAX_PASSWORD} bytes"),
        ));
    }

    let cost = match call.arguments.len() {
        2 if call.integer(1)? >= 4 => u32::try_from(call.integer(1)?).unwrap_or(u32::MAX),
        _ => DEFAULT_COST,
    };
    let hash = bcrypt::hash_with_salt(password, cost, call.scope.host().random())
        .map_err(|_| Error::argument(1, "want a cost of at most 31"))?;
    Ok(hash.format_for_version(bcrypt::Version::TwoA).into())
}

fn decrypt(call: &Call<'_>) -> Result<Value> {
    let pem = call.string(1)?.trim();
    if pem.contains("BEGIN OPENSSH") {
        return Err(Error::unsupported("keys in OpenSSH's format")
            .in_argument(1)
            .with_help("convert the key with ssh-keygen -p -m PEM"));
    }

    let key = PrivateKey::from_pkcs1_pem(pem).or_else(|_| PrivateKey::from_pkcs8_pem(pem));
    let key = key.map_err(|_| Error::argument(1, "want a private RSA key in PEM"))?;
    let plain = key.decrypt(Pkcs1v15Encrypt, &from_base64(call)?);
    to_text(plain.map_err(|_| Error::argument(0, "the key does not decrypt this"))?)
}
