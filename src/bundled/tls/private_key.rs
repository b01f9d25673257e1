//! `tls_private_key`: a private key with its public side, recorded or only lent.

use super::curve::Curve;
use super::key::Key;
use super::{openssh, public_key};
use crate::kit::{Check, Ephemeral, Fault, Faults, Field, Object, Presence, Resource, Shape};

/// The behaviour of the managed and of the ephemeral type.
pub(super) struct PrivateKey;

/// The attributes of the managed type.
pub(super) fn shape() -> Shape {
    let mut fields = fields(|field| field.replace());
    fields.push(Field::text("id", Presence::Computed).about("A digest of the public key."));
    Shape::new("A private key.", fields).version(1)
}

/// The attributes of the ephemeral type.
pub(super) fn ephemeral_shape() -> Shape {
    let fields = fields(|field| field);
    Shape::new("A private key that is never recorded.", fields)
}

fn fields(chosen: fn(Field) -> Field) -> Vec<Field> {
    let secret = |name| Field::text(name, Presence::Computed).sensitive();
    let mut fields = vec![
        chosen(
            Field::text("algorithm", Presence::Required)
                .check(Check::OneOf(&["RSA", "ECDSA", "ED25519"])),
        )
        .about("`RSA`, `ECDSA` or `ED25519`."),
        chosen(Field::integer("rsa_bits", Presence::OptionalComputed).default(2048))
            .about("How long an RSA key is."),
        chosen(
            Field::text("ecdsa_curve", Presence::OptionalComputed)
                .default("P224")
                .check(Check::OneOf(&["P224", "P256", "P384", "P521"])),
        )
        .about("The curve of an ECDSA key."),
        secret("private_key_pem").about("The private key in PEM, in the form of its algorithm."),
        secret("private_key_openssh")
            .about("The private key in the form of OpenSSH; empty for the curve P224."),
        secret("private_key_pem_pkcs8").about("The private key in PEM, in the form of PKCS#8."),
    ];
    fields.extend(public_key::fields_of_public());
    fields
}

impl Resource for PrivateKey {
    fn create(&self, planned: Object) -> Result<Object, Faults> {
        let key = made(&planned)?;
        Ok(describe(planned, &key)?.with("id", public_key::id(&key)?))
    }

    fn upgrade(&self, version: i64, stored: Object) -> Result<Option<Object>, Faults> {
        if version != 0 {
            return Ok(None);
        }
        let pem = stored
            .text("private_key_pem")
            .unwrap_or_default()
            .to_owned();
        let key = Key::from_pem(&pem)?;
        let upgraded = describe(stored, &key)?.with("id", public_key::id(&key)?);
        Ok(Some(upgraded.with("private_key_pem", pem)))
    }
}

impl Ephemeral for PrivateKey {
    fn open(&self, config: Object) -> Result<Object, Faults> {
        let key = made(&config)?;
        Ok(describe(config, &key)?)
    }
}

fn made(planned: &Object) -> Result<Key, Fault> {
    match planned.text("algorithm") {
        Some("RSA") => Key::new_rsa(planned.integer("rsa_bits").unwrap_or(2048)),
        Some("ED25519") => Key::new_ed25519(),
        _ => {
            let name = planned.text("ecdsa_curve").unwrap_or_default();
            let curve = Curve::ALL.into_iter().find(|curve| curve.name() == name);
            Key::new_ec(curve.unwrap_or(Curve::P224))
        }
    }
}

fn describe(object: Object, key: &Key) -> Result<Object, Fault> {
    Ok(public_key::describe(object, key)?
        .with("private_key_pem", key.to_pem()?)
        .with("private_key_pem_pkcs8", key.to_pkcs8()?)
        .with(
            "private_key_openssh",
            openssh::private(key)?.unwrap_or_default(),
        ))
}
