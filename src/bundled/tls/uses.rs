//! The key usages of a certificate.

use super::key::not_made;
use crate::kit::{Check, Fault, Field, Object, Presence};
use pravo_model::Data;
use x509_cert::der::asn1::ObjectIdentifier;
use x509_cert::der::flagset::FlagSet;
use x509_cert::ext::pkix::{ExtendedKeyUsage, KeyUsage, KeyUsages};

const NAMES: &[&str] = &[
    "any_extended",
    "cert_signing",
    "client_auth",
    "code_signing",
    "content_commitment",
    "crl_signing",
    "data_encipherment",
    "decipher_only",
    "digital_signature",
    "email_protection",
    "encipher_only",
    "ipsec_end_system",
    "ipsec_tunnel",
    "ipsec_user",
    "key_agreement",
    "key_encipherment",
    "microsoft_commercial_code_signing",
    "microsoft_kernel_code_signing",
    "microsoft_server_gated_crypto",
    "netscape_server_gated_crypto",
    "ocsp_signing",
    "server_auth",
    "timestamping",
];

/// The attribute that lists them.
pub(super) fn field() -> Field {
    Field::texts("allowed_uses", Presence::Required)
        .check(Check::Each(Box::new(Check::OneOf(NAMES))))
        .replace()
        .about("What the certificate may be used for.")
}

/// Returns the configured uses: those of the key, and the extended ones in their order; `None` if
/// there are none.
///
/// # Errors
/// Fails if one can't be encoded.
pub(super) fn configured(
    planned: &Object,
) -> Result<(Option<KeyUsage>, Option<ExtendedKeyUsage>), Fault> {
    let names = planned.list("allowed_uses").iter().filter_map(Data::as_str);
    let mut flags = FlagSet::default();
    let mut extended = Vec::new();
    for name in names {
        if let Some(flag) = flag(name) {
            flags |= flag;
        } else if let Some(identifier) = identifier(name) {
            extended.push(ObjectIdentifier::new(identifier).map_err(not_made)?);
        }
    }
    Ok((
        (!flags.is_empty()).then_some(KeyUsage(flags)),
        (!extended.is_empty()).then_some(ExtendedKeyUsage(extended)),
    ))
}

fn flag(name: &str) -> Option<KeyUsages> {
    Some(match name {
        "digital_signature" => KeyUsages::DigitalSignature,
        "content_commitment" => KeyUsages::NonRepudiation,
        "key_encipherment" => KeyUsages::KeyEncipherment,
        "data_encipherment" => KeyUsages::DataEncipherment,
        "key_agreement" => KeyUsages::KeyAgreement,
        "cert_signing" => KeyUsages::KeyCertSign,
        "crl_signing" => KeyUsages::CRLSign,
        "encipher_only" => KeyUsages::EncipherOnly,
        "decipher_only" => KeyUsages::DecipherOnly,
        _ => return None,
    })
}

fn identifier(name: &str) -> Option<&'static str> {
    Some(match name {
        "any_extended" => "2.5.29.37.0",
        "server_auth" => "1.3.6.1.5.5.7.3.1",
        "client_auth" => "1.3.6.1.5.5.7.3.2",
        "code_signing" => "1.3.6.1.5.5.7.3.3",
        "email_protection" => "1.3.6.1.5.5.7.3.4",
        "ipsec_end_system" => "1.3.6.1.5.5.7.3.5",
        "ipsec_tunnel" => "1.3.6.1.5.5.7.3.6",
        "ipsec_user" => "1.3.6.1.5.5.7.3.7",
        "timestamping" => "1.3.6.1.5.5.7.3.8",
        "ocsp_signing" => "1.3.6.1.5.5.7.3.9",
        "microsoft_server_gated_crypto" => "1.3.6.1.4.1.311.10.3.3",
        "netscape_server_gated_crypto" => "2.16.840.1.113730.4.1",
        "microsoft_commercial_code_signing" => "1.3.6.1.4.1.311.2.1.22",
        "microsoft_kernel_code_signing" => "1.3.6.1.4.1.311.61.1.1",
        _ => return None,
    })
}
