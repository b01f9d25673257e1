//! Tests for certificate contents that no attribute shows, and for renewal.

use super::*;
use crate::kit::{Object, Resource};
use jiff::{SignedDuration, Timestamp};
use pravo_model::Data;
use x509_cert::TbsCertificate;
use x509_cert::ext::pkix::{AuthorityKeyIdentifier, BasicConstraints, SubjectKeyIdentifier};

#[test]
fn white_space_at_the_end_does_not_count() {
    let plain = id_of(b"0a");
    for end in [&b" "[..], b"\n\x0b\r\t", "\u{a0}\u{2028}".as_bytes()] {
        assert_eq!(id_of(&[b"0a", end].concat()), plain);
    }
    for end in [&b"\xa0"[..], b"\x00", b" x"] {
        assert_ne!(id_of(&[b"0a", end].concat()), plain);
    }
}

fn planned(key: &key::Key, entries: &[(&str, Data)]) -> Object {
    let name = Object::default().with("common_name", "c");
    let mut planned = Object::default()
        .with("private_key_pem", key.to_pem().unwrap())
        .with("subject", Data::List(vec![name.into()]))
        .with("validity_period_hours", 2)
        .with("max_path_length", Data::Unknown);
    for (name, value) in entries {
        planned.set(name, value.clone());
    }
    planned
}

fn made(key: &key::Key, entries: &[(&str, Data)]) -> (Object, TbsCertificate) {
    let object = self_signed::SelfSigned
        .create(planned(key, entries))
        .unwrap();
    let certificate = certificate::read(object.text("cert_pem").unwrap()).unwrap();
    (object, certificate.tbs_certificate().clone())
}

fn texts(texts: &[&str]) -> Data {
    Data::List(texts.iter().map(|text| Data::from(*text)).collect())
}

#[test]
fn extensions_have_their_order() {
    let key = key::Key::new_ed25519().unwrap();
    let all = [
        ("allowed_uses", texts(&["server_auth", "decipher_only"])),
        ("is_ca_certificate", true.into()),
        ("max_path_length", 3.into()),
        ("set_authority_key_id", true.into()),
        ("dns_names", texts(&["a.example"])),
    ];
    let (_, certificate) = made(&key, &all);
    let extensions = certificate.extensions().unwrap();
    let found: Vec<_> = extensions
        .iter()
        .map(|extension| (extension.extn_id.to_string(), extension.critical))
        .collect();
    let expected = [
        ("2.5.29.15", true),
        ("2.5.29.37", false),
        ("2.5.29.19", true),
        ("2.5.29.14", false),
        ("2.5.29.35", false),
        ("2.5.29.17", false),
    ];
    assert_eq!(
        found,
        expected.map(|(oid, critical)| (oid.to_owned(), critical))
    );
    let own = certificate
        .get_extension::<SubjectKeyIdentifier>()
        .unwrap()
        .unwrap()
        .1;
    let signer = certificate
        .get_extension::<AuthorityKeyIdentifier>()
        .unwrap()
        .unwrap()
        .1;
    assert_eq!(signer.key_identifier, Some(own.0));
    let (_, constraints) = certificate
        .get_extension::<BasicConstraints>()
        .unwrap()
        .unwrap();
    assert_eq!(
        (constraints.ca, constraints.path_len_constraint),
        (true, Some(3))
    );
}

#[test]
fn a_path_length_of_0_is_not_written() {
    let key = key::Key::new_ed25519().unwrap();
    let none = [
        ("is_ca_certificate", true.into()),
        ("max_path_length", 0.into()),
    ];
    let (_, certificate) = made(&key, &none);
    let (_, constraints) = certificate
        .get_extension::<BasicConstraints>()
        .unwrap()
        .unwrap();
    assert_eq!(constraints.path_len_constraint, None);
    let (object, _) = made(&key, &[]);
    assert_eq!(object.get("max_path_length"), &Data::Null);
}

#[test]
fn every_signature_is_that_of_its_key() {
    use aws_lc_rs::signature as check;
    for key in key::tests::keys() {
        let (object, _) = made(&key, &[]);
        let certificate = certificate::read(object.text("cert_pem").unwrap()).unwrap();
        let algorithm: &dyn check::VerificationAlgorithm = match &key {
            key::Key::Rsa(_) => &check::RSA_PKCS1_1024_8192_SHA256_FOR_LEGACY_USE_ONLY,
            key::Key::Ed25519(_) => &check::ED25519,
            key::Key::Ec(key) => match key.curve() {
                // The library that checks does not know the curve.
                curve::Curve::P224 => continue,
                curve::Curve::P256 => &check::ECDSA_P256_SHA256_ASN1,
                curve::Curve::P384 => &check::ECDSA_P384_SHA384_ASN1,
                curve::Curve::P521 => &check::ECDSA_P521_SHA512_ASN1,
            },
        };
        let public = key.public().unwrap();
        let bits = public.subject_public_key.raw_bytes();
        use x509_cert::der::Encode;
        let signed = certificate.tbs_certificate().to_der().unwrap();
        check::UnparsedPublicKey::new(algorithm, bits)
            .verify(&signed, certificate.signature().raw_bytes())
            .unwrap();
    }
}

#[test]
fn a_certificate_is_ready_when_it_is_due() {
    let later = |hours| {
        let end = Timestamp::now() + SignedDuration::from_hours(hours);
        Object::default().with("validity_end_time", times::local(end))
    };
    let ready = |state: Object| {
        let read = self_signed::SelfSigned.read(state).unwrap().unwrap();
        read.flag("ready_for_renewal").unwrap_or(false)
    };
    assert!(!ready(later(1)));
    assert!(ready(later(-1)));
    assert!(ready(later(2).with("early_renewal_hours", 3)));
    assert!(ready(later(2).with("early_renewal_hours", i64::MAX)));
}

#[test]
fn times_have_fractions_and_a_zone() {
    let time: Timestamp = "2024-01-31T10:20:30.250Z".parse().unwrap();
    let text = times::local(time);
    assert!(text.contains(":30.25"), "{text}");
    assert_eq!(text.parse::<Timestamp>().unwrap(), time);
}
