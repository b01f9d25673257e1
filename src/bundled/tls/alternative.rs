//! Subject alternative names: host names, IP addresses and URIs.

use super::key::not_made;
use crate::kit::{Check, Fault, Field, Object, Presence};
use pravo_model::Data;
use std::net::IpAddr;
use x509_cert::der::asn1::{Ia5String, OctetString};
use x509_cert::ext::pkix::SubjectAltName;
use x509_cert::ext::pkix::name::GeneralName;

/// The attributes for them.
pub(super) fn fields() -> [Field; 3] {
    let filled = |value: &Data, _: &Object| {
        (value.as_str() == Some("")).then(|| {
            Fault::error(
                "The text is empty",
                "Remove it, or write what it should be.",
            )
        })
    };
    let list = |name| Field::texts(name, Presence::Optional).replace();
    let each = || Check::Each(Box::new(Check::Rule(filled)));
    [
        list("dns_names").about("Host names that the certificate is for."),
        list("ip_addresses")
            .check(each())
            .about("IP addresses that the certificate is for."),
        list("uris")
            .check(each())
            .about("URIs that the certificate is for."),
    ]
}

/// The configured names.
///
/// # Errors
/// Fails if one is invalid.
pub(super) fn configured(planned: &Object) -> Result<SubjectAltName, Fault> {
    let texts = |name: &str| planned.list(name).iter().filter_map(Data::as_str);
    let mut names = Vec::new();
    for text in texts("dns_names") {
        names.push(GeneralName::DnsName(ascii(text)?));
    }
    for text in texts("ip_addresses") {
        let address: IpAddr = text.parse().map_err(|_| {
            Fault::error(
                format!("{text:?} is not an IP address"),
                "Each of `ip_addresses` must be one, such as 192.0.2.1 or 2001:db8::1.",
            )
        })?;
        let bytes = match address.to_canonical() {
            IpAddr::V4(address) => address.octets().to_vec(),
            IpAddr::V6(address) => address.octets().to_vec(),
        };
        let bytes = OctetString::new(bytes).map_err(not_made)?;
        names.push(GeneralName::IpAddress(bytes));
    }
    for text in texts("uris") {
        if !is_reference(text) {
            return Err(Fault::error(
                format!("{text:?} is not a URI"),
                "Each of `uris` must be one, such as spiffe://example.com/service.",
            ));
        }
        names.push(GeneralName::UniformResourceIdentifier(ascii(text)?));
    }
    Ok(SubjectAltName(names))
}

/// Returns the names of a request that a certificate takes over: not its e-mail addresses.
pub(super) fn taken_over(requested: SubjectAltName) -> SubjectAltName {
    let rank = |name: &GeneralName| match name {
        GeneralName::DnsName(_) => Some(0),
        GeneralName::IpAddress(_) => Some(1),
        GeneralName::UniformResourceIdentifier(_) => Some(2),
        _ => None,
    };
    let mut names = requested.0;
    names.retain(|name| rank(name).is_some());
    names.sort_by_key(rank);
    SubjectAltName(names)
}

/// Returns true if a text is a URI, or a part of one that is relative to another.
fn is_reference(text: &str) -> bool {
    match reqwest::Url::parse(text) {
        Ok(_) => true,
        // Before the first slash, a colon ends the name of a scheme.
        Err(_) => {
            let first = text.split(['/', '?', '#']).next().unwrap_or_default();
            !first.contains(':') && text.bytes().all(|byte| byte > b' ' && byte != 0x7f)
        }
    }
}

fn ascii(text: &str) -> Result<Ia5String, Fault> {
    Ia5String::new(text).map_err(|_| {
        Fault::error(
            format!("{text:?} cannot be in a certificate"),
            "It must be ASCII. Write other letters in the form that hosts look up, such as \
             xn--bcher-kva.example.",
        )
    })
}
