//! Makes certificates, with the extensions that released plugins write, in their order.

use super::key::{Key, not_made};
use super::{armour, times, uses};
use crate::kit::{Fault, Object};
use crate::secure;
use jiff::Timestamp;
use num_bigint::BigUint;
use pravo_model::Data;
use sha1::{Digest, Sha1};
use x509_cert::certificate::Version;
use x509_cert::der::asn1::{BitString, ObjectIdentifier, OctetString};
use x509_cert::der::oid::AssociatedOid;
use x509_cert::der::{Encode, Sequence};
use x509_cert::ext::Extension;
use x509_cert::ext::pkix::{
    AuthorityKeyIdentifier, BasicConstraints, SubjectAltName, SubjectKeyIdentifier,
};
use x509_cert::name::Name;
use x509_cert::serial_number::SerialNumber;
use x509_cert::spki::{AlgorithmIdentifierOwned, SubjectPublicKeyInfoOwned};
use x509_cert::time::Validity;

const ED25519: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.3.101.112");

/// The subject of a certificate.
pub(super) struct Holder {
    pub(super) name: Name,
    pub(super) alternatives: SubjectAltName,
    pub(super) key: SubjectPublicKeyInfoOwned,
}

/// The issuer of a certificate.
pub(super) struct Issuer<'a> {
    pub(super) name: Name,
    pub(super) key: &'a Key,
    /// The identifier of its key.
    pub(super) key_id: KeyId,
}

/// The authority key identifier of a certificate.
pub(super) enum KeyId {
    /// Nothing.
    None,
    /// These bytes.
    Known(OctetString),
    /// The ID is that of the subject's key, which the certificate must then include.
    Own,
}

/// The fields that an issuer signs, as in section 4.1 of RFC 5280. The library makes its own type
/// only through a builder that needs a signer for each kind of key.
#[derive(Sequence)]
struct TbsCertificate {
    #[asn1(context_specific = "0", tag_mode = "EXPLICIT")]
    version: Version,
    serial_number: SerialNumber,
    signature: AlgorithmIdentifierOwned,
    issuer: Name,
    validity: Validity,
    subject: Name,
    subject_public_key_info: SubjectPublicKeyInfoOwned,
    #[asn1(context_specific = "3", tag_mode = "EXPLICIT")]
    extensions: Vec<Extension>,
}

/// A signed certificate.
#[derive(Sequence)]
struct Certificate {
    tbs_certificate: TbsCertificate,
    signature_algorithm: AlgorithmIdentifierOwned,
    signature: BitString,
}

/// Makes a certificate as planned and sets the attributes that describe it.
///
/// # Errors
/// Fails if the certificate can't be built.
pub(super) fn issue(mut planned: Object, to: Holder, by: Issuer<'_>) -> Result<Object, Fault> {
    let hours = planned.integer("validity_period_hours").unwrap_or(0);
    let start = Timestamp::now();
    let end = times::later(start, hours)?;
    let serial = secure::bytes(16)?;
    let tbs_certificate = TbsCertificate {
        version: Version::V3,
        serial_number: SerialNumber::new(&serial).map_err(not_made)?,
        signature: by.key.signature_algorithm(),
        extensions: extensions(&planned, &to, by.key_id)?,
        issuer: by.name,
        validity: times::validity(start, end)?,
        subject: to.name,
        subject_public_key_info: to.key,
    };
    let signed = tbs_certificate.to_der().map_err(not_made)?;
    let certificate = Certificate {
        tbs_certificate,
        signature_algorithm: by.key.signature_algorithm(),
        signature: by.key.sign(&signed)?,
    };
    let der = certificate.to_der().map_err(not_made)?;
    if *planned.get("max_path_length") == Data::Unknown {
        planned.set("max_path_length", Data::Null);
    }
    Ok(planned
        .with("id", BigUint::from_bytes_be(&serial).to_string())
        .with("cert_pem", armour::write("CERTIFICATE", der))
        .with("validity_start_time", times::local(start))
        .with("validity_end_time", times::local(end)))
}

fn extensions(planned: &Object, to: &Holder, by: KeyId) -> Result<Vec<Extension>, Fault> {
    let authority = planned.flag("is_ca_certificate").unwrap_or(false);
    let (key_uses, extended) = uses::configured(planned)?;
    let mut all = Vec::new();
    if let Some(uses) = key_uses {
        all.push(extension(&uses, true)?);
    }
    if let Some(uses) = extended {
        all.push(extension(&uses, false)?);
    }
    if authority && to.name.is_empty() {
        return Err(Fault::error(
            "The certificate of an authority needs a subject",
            "Set at least one attribute of `subject`, or remove `is_ca_certificate`.",
        ));
    }
    let constraints = BasicConstraints {
        ca: authority,
        path_len_constraint: path_length(planned, authority)?,
    };
    all.push(extension(&constraints, true)?);
    let reported = authority || planned.flag("set_subject_key_id").unwrap_or(false);
    let own = reported.then(|| key_id(&to.key)).transpose()?;
    if let Some(own) = &own {
        all.push(extension(&SubjectKeyIdentifier(own.clone()), false)?);
    }
    let signer = match by {
        KeyId::None => None,
        KeyId::Known(id) => Some(id),
        KeyId::Own => Some(own.ok_or_else(|| {
            Fault::error(
                "`set_authority_key_id` needs the identifier of the key",
                "Set `set_subject_key_id` as well.",
            )
        })?),
    };
    if signer.is_some() {
        let id = AuthorityKeyIdentifier {
            key_identifier: signer,
            ..Default::default()
        };
        all.push(extension(&id, false)?);
    }
    if !to.alternatives.0.is_empty() {
        all.push(extension(&to.alternatives, to.name.is_empty())?);
    }
    Ok(all)
}

/// Returns the maximum path length. As in the released plugin, 0 is not written.
fn path_length(planned: &Object, authority: bool) -> Result<Option<u8>, Fault> {
    let length = planned.integer("max_path_length").unwrap_or(0);
    if length <= 0 {
        return Ok(None);
    }
    if !authority {
        return Err(Fault::error(
            "`max_path_length` is for the certificate of an authority",
            "Set `is_ca_certificate` as well, or remove `max_path_length`.",
        ));
    }
    let length = u8::try_from(length).map_err(|_| {
        Fault::error(
            "`max_path_length` is too large",
            format!("It must be 255 or less, and is {length}."),
        )
    })?;
    Ok(Some(length))
}

/// Returns the identifier of a public key: a digest of its bits. Released plugins wrap those of an
/// Ed25519 key first.
fn key_id(key: &SubjectPublicKeyInfoOwned) -> Result<OctetString, Fault> {
    let mut bits = key.subject_public_key.raw_bytes().to_vec();
    if key.algorithm.oid == ED25519 {
        let wrapped = OctetString::new(bits).and_then(|bits| bits.to_der());
        bits = wrapped.map_err(not_made)?;
    }
    OctetString::new(Sha1::digest(&bits).to_vec()).map_err(not_made)
}

/// An extension with this value.
///
/// # Errors
/// Fails if it can't be encoded.
pub(super) fn extension<T: AssociatedOid + Encode>(
    value: &T,
    critical: bool,
) -> Result<Extension, Fault> {
    let value = value
        .to_der()
        .and_then(OctetString::new)
        .map_err(not_made)?;
    Ok(Extension {
        extn_id: T::OID,
        critical,
        extn_value: value,
    })
}
