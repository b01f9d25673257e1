//! `tls_certificate`: the certificates in a text, or those that a server shows.

use super::proxy::Proxy;
use super::{armour, fetch, name, times};
use crate::kit::{Check, DataSource, Fault, Faults, Field, Object, Presence, Shape};
use num_bigint::BigInt;
use pravo_model::hash::hex;
use pravo_model::{Data, Type};
use sha1::{Digest, Sha1};
use x509_cert::Certificate;
use x509_cert::der::Decode;
use x509_cert::der::asn1::ObjectIdentifier;
use x509_cert::ext::pkix::BasicConstraints;

const LABEL: &str = "CERTIFICATE";

const SOURCES: &[&str] = &["content", "url"];

/// The attributes of a certificate, in the order in which they are hashed for its id.
const TOLD: [(&str, Type); 12] = [
    ("signature_algorithm", Type::String),
    ("public_key_algorithm", Type::String),
    ("serial_number", Type::String),
    ("is_ca", Type::Bool),
    ("max_path_length", Type::Number),
    ("version", Type::Number),
    ("issuer", Type::String),
    ("subject", Type::String),
    ("not_before", Type::String),
    ("not_after", Type::String),
    ("sha1_fingerprint", Type::String),
    ("cert_pem", Type::String),
];

/// The behaviour.
pub(super) struct Certificates(Proxy);

/// The attributes.
pub(super) fn shape() -> Shape {
    let reported = TOLD.map(|(name, kind)| (name.to_owned(), kind));
    let list = Type::List(Box::new(Type::Object(reported.into(), Vec::new())));
    Shape::new(
        "The certificates in a text, or those that a server shows.",
        vec![
            Field::text("content", Presence::Optional)
                .check(Check::ExactlyOneOf(SOURCES))
                .about("A certificate in PEM."),
            Field::text("url", Presence::Optional)
                .check(Check::ExactlyOneOf(SOURCES))
                .check(Check::Rule(fetch::check))
                .about("The server: `https://HOST` or `tls://HOST:PORT`."),
            Field::flag("verify_chain", Presence::Optional)
                .check(Check::Without("content"))
                .about("Whether the server must show certificates that this machine trusts; true when it is not set."),
            Field::of_type("certificates", list, Presence::Computed)
                .about("The certificates, that of the authority first."),
            Field::text("id", Presence::Computed).about("A digest of the certificates."),
        ],
    )
}

impl Certificates {
    /// Certificates of servers, asked through this proxy.
    pub(super) fn new(proxy: Proxy) -> Self {
        Self(proxy)
    }
}

impl DataSource for Certificates {
    fn read(&self, config: Object) -> Result<Object, Faults> {
        let verified = config.flag("verify_chain").unwrap_or(true);
        let chain = match config.text("url") {
            Some(url) => fetch::chain(url, verified, &self.0)?,
            None => {
                let text = config.text("content").unwrap_or_default();
                armour::read(text).map_err(|fault| fault.on("content"))?;
                vec![armour::read_labelled(LABEL, text)?]
            }
        };
        let chain: Result<Vec<_>, _> = chain.iter().rev().map(|der| describe(der)).collect();
        let chain = chain?;
        Ok(config
            .with("verify_chain", verified)
            .with("id", id(&chain))
            .with(
                "certificates",
                Data::List(chain.into_iter().map(Data::from).collect()),
            ))
    }
}

/// Reads the first PEM block of a text, which must be a certificate.
///
/// # Errors
/// Fails if it is not one.
pub(super) fn read(text: &str) -> Result<Certificate, Fault> {
    parse(&armour::read_labelled(LABEL, text)?)
}

fn parse(der: &[u8]) -> Result<Certificate, Fault> {
    Certificate::from_der(der).map_err(|error| {
        Fault::error(
            "The certificate cannot be read",
            format!("It must be one of X.509: {error}."),
        )
    })
}

fn describe(der: &[u8]) -> Result<Object, Fault> {
    let certificate = parse(der)?;
    let about = certificate.tbs_certificate();
    let constraints = about.get_extension::<BasicConstraints>().ok().flatten();
    // Without the extension nothing is said, which the released plugin tells as 0.
    let most = constraints.as_ref().map_or(0, |(_, constraints)| {
        constraints.path_len_constraint.map_or(-1, i64::from)
    });
    let serial = BigInt::from_signed_bytes_be(about.serial_number().as_bytes());
    Ok(Object::default()
        .with("signature_algorithm", signature_name(&certificate))
        .with(
            "public_key_algorithm",
            key_name(about.subject_public_key_info().algorithm.oid),
        )
        .with("serial_number", serial.to_string())
        .with(
            "is_ca",
            constraints.is_some_and(|(_, constraints)| constraints.ca),
        )
        .with("max_path_length", most)
        .with("version", about.version() as i64 + 1)
        .with("issuer", name::Parts::of(about.issuer()).shown())
        .with("subject", name::Parts::of(about.subject()).shown())
        .with("not_before", times::describe(about.validity().not_before))
        .with("not_after", times::describe(about.validity().not_after))
        .with("sha1_fingerprint", hex(&Sha1::digest(der)))
        .with("cert_pem", armour::write(LABEL, der.to_vec())))
}

fn signature_name(certificate: &Certificate) -> &'static str {
    match certificate.signature_algorithm().oid.to_string().as_str() {
        "1.2.840.113549.1.1.4" => "MD5-RSA",
        "1.2.840.113549.1.1.5" | "1.3.14.3.2.29" => "SHA1-RSA",
        "1.2.840.113549.1.1.11" => "SHA256-RSA",
        "1.2.840.113549.1.1.12" => "SHA384-RSA",
        "1.2.840.113549.1.1.13" => "SHA512-RSA",
        "1.2.840.113549.1.1.10" => pss_name(certificate),
        "1.2.840.10040.4.3" => "DSA-SHA1",
        "2.16.840.1.101.3.4.3.2" => "DSA-SHA256",
        "1.2.840.10045.4.1" => "ECDSA-SHA1",
        "1.2.840.10045.4.3.2" => "ECDSA-SHA256",
        "1.2.840.10045.4.3.3" => "ECDSA-SHA384",
        "1.2.840.10045.4.3.4" => "ECDSA-SHA512",
        "1.3.101.112" => "Ed25519",
        _ => "0",
    }
}

/// Returns the name of an RSASSA-PSS signature, whose parameters begin with the digest.
fn pss_name(certificate: &Certificate) -> &'static str {
    let parameters = certificate.signature_algorithm().parameters.as_ref();
    let parameters = parameters
        .map(|parameters| parameters.value())
        .unwrap_or_default();
    let holds = |last: u8| {
        let digest = [0x60, 0x86, 0x48, 0x01, 0x65, 0x03, 0x04, 0x02, last];
        parameters.windows(digest.len()).any(|part| part == digest)
    };
    match [1, 2, 3].map(holds) {
        [true, _, _] => "SHA256-RSAPSS",
        [_, true, _] => "SHA384-RSAPSS",
        [_, _, true] => "SHA512-RSAPSS",
        _ => "0",
    }
}

fn key_name(algorithm: ObjectIdentifier) -> &'static str {
    match algorithm.to_string().as_str() {
        "1.2.840.113549.1.1.1" => "RSA",
        "1.2.840.10040.4.1" => "DSA",
        "1.2.840.10045.2.1" => "ECDSA",
        "1.3.101.112" => "Ed25519",
        _ => "0",
    }
}

/// Returns the identifier of certificates: a digest of a text that tells all of them.
fn id(chain: &[Object]) -> String {
    let one = |certificate: &Object| {
        let values = TOLD.map(|(name, _)| match certificate.get(name) {
            Data::String(text) => format!("{text:?}"),
            Data::Bool(flag) => flag.to_string(),
            Data::Number(number) => number.to_string(),
            _ => String::new(),
        });
        format!("{{{}}}", values.join(" "))
    };
    let all: Vec<String> = chain.iter().map(one).collect();
    hex(&Sha1::digest(format!("[{}]", all.join(" "))))
}
