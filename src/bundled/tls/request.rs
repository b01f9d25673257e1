//! `tls_cert_request`: what an authority needs to make a certificate.

use super::issue::extension;
use super::key::{Key, not_made};
use super::{alternative, armour, id_of, name, pem_field};
use crate::kit::{Fault, Faults, Field, Object, Presence, Resource, Shape};
use x509_cert::attr::{Attribute, Attributes};
use x509_cert::der::asn1::SetOfVec;
use x509_cert::der::{Decode, Encode};
use x509_cert::ext::pkix::SubjectAltName;
use x509_cert::request::{CertReq, CertReqInfo, ExtensionReq, Version};

const LABEL: &str = "CERTIFICATE REQUEST";

/// The behaviour.
pub(super) struct Request;

/// The attributes.
pub(super) fn shape() -> Shape {
    let kept = |name| Field::text(name, Presence::Computed).keep();
    let mut fields = vec![
        pem_field("private_key_pem")
            .sensitive()
            .about("The key that the certificate is for, in PEM."),
        kept("key_algorithm").about("`RSA`, `ECDSA` or `ED25519`."),
        kept("cert_request_pem").about("The request in PEM."),
        kept("id").about("A digest of the request."),
        name::field(),
    ];
    fields.extend(alternative::fields());
    Shape::new("A request for a certificate.", fields)
}

impl Resource for Request {
    fn create(&self, planned: Object) -> Result<Object, Faults> {
        let key = Key::from_pem(planned.text("private_key_pem").unwrap_or_default())?;
        let der = written(&planned, &key)?;
        Ok(planned
            .with("key_algorithm", key.algorithm())
            .with("id", id_of(&der))
            .with("cert_request_pem", armour::write(LABEL, der)))
    }
}

fn written(planned: &Object, key: &Key) -> Result<Vec<u8>, Fault> {
    let subject = name::configured(planned)?;
    let alternatives = alternative::configured(planned)?;
    let mut attributes = Attributes::default();
    if !alternatives.0.is_empty() {
        let wanted = extension(&alternatives, subject.is_empty())?;
        let wanted = Attribute::try_from(ExtensionReq(vec![wanted])).map_err(not_made)?;
        attributes = SetOfVec::try_from([wanted]).map_err(not_made)?;
    }
    let info = CertReqInfo {
        version: Version::V1,
        subject,
        public_key: key.public()?,
        attributes,
    };
    let signed = info.to_der().map_err(not_made)?;
    let request = CertReq {
        info,
        algorithm: key.signature_algorithm(),
        signature: key.sign(&signed)?,
    };
    request.to_der().map_err(not_made)
}

/// Reads a request. Its signature is not verified, as in the released plugin.
///
/// # Errors
/// Fails if the text has none.
pub(super) fn read(text: &str) -> Result<CertReqInfo, Fault> {
    let der = armour::read_labelled(LABEL, text)?;
    let request = CertReq::from_der(&der).map_err(|error| {
        Fault::error(
            "The certificate request cannot be read",
            format!("It must be a request of PKCS#10: {error}."),
        )
    })?;
    Ok(request.info)
}

/// Returns the further names that a request asks for.
///
/// # Errors
/// Fails if they can't be read.
pub(super) fn alternatives(request: &CertReqInfo) -> Result<SubjectAltName, Fault> {
    use x509_cert::der::oid::AssociatedOid;
    let asked = request.attributes.iter();
    let asked = asked.filter(|attribute| attribute.oid == ExtensionReq::OID);
    for value in asked.flat_map(|attribute| attribute.values.iter()) {
        let wanted: ExtensionReq = value.decode_as().map_err(not_made)?;
        let names = |e: &&x509_cert::ext::Extension| e.extn_id == SubjectAltName::OID;
        if let Some(names) = wanted.0.iter().find(names) {
            return SubjectAltName::from_der(names.extn_value.as_bytes()).map_err(not_made);
        }
    }
    Ok(SubjectAltName(Vec::new()))
}
