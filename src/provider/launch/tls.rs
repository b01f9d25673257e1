//! TLS between two processes of one person: each side makes a certificate for itself, and accepts
//! exactly the other's.
//!
//! Plugins in Go have P-521 certificates that claim to be authorities. Of the two ready
//! cryptography back ends of rustls only aws-lc knows P-521, and its own verifier refuses an
//! authority as a peer; so the certificate is compared byte for byte instead, which is stricter.
//! The own certificate is P-256, since Go is slow at P-521.
//!
//! Plugins in Python have RSA keys of 1024 bits, which rustls refuses. Such a key is weak against
//! somebody who has months, not against the life of one process, so it is accepted here.

use ::aws_lc_rs::signature::{RSA_PKCS1_1024_8192_SHA256_FOR_LEGACY_USE_ONLY, UnparsedPublicKey};
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{WebPkiSupportedAlgorithms, aws_lc_rs};
use rustls::pki_types::{
    AlgorithmIdentifier, CertificateDer, InvalidSignature, PrivateKeyDer, ServerName,
    SignatureVerificationAlgorithm, UnixTime, alg_id,
};
use rustls::version::TLS12;
use rustls::{ClientConfig, DEFAULT_VERSIONS, DigitallySignedStruct, SignatureScheme};
use std::sync::{Arc, OnceLock};
use tokio_rustls::TlsConnector;

/// The certificate of this process, and its key.
pub(crate) struct Identity {
    certificate: CertificateDer<'static>,
    key: PrivateKeyDer<'static>,
    /// The certificate as a plugin gets it.
    pub(crate) pem: String,
}

/// Returns the identity of this process, made once. The first time may take some 30 ms, in which
/// the cryptography collects randomness.
///
/// # Errors
/// Fails if there is no source of randomness.
pub(crate) fn identity() -> Result<&'static Identity, String> {
    static IDENTITY: OnceLock<Result<Identity, String>> = OnceLock::new();
    let made = IDENTITY.get_or_init(|| make().map_err(|error| error.to_string()));
    made.as_ref().map_err(Clone::clone)
}

fn make() -> Result<Identity, rcgen::Error> {
    let key = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?;
    let mut parameters = rcgen::CertificateParams::new(vec!["localhost".to_owned()])?;
    let mut name = rcgen::DistinguishedName::new();
    name.push(rcgen::DnType::OrganizationName, "pravo");
    name.push(rcgen::DnType::CommonName, "localhost");
    parameters.distinguished_name = name;
    parameters.extended_key_usages = vec![
        rcgen::ExtendedKeyUsagePurpose::ClientAuth,
        rcgen::ExtendedKeyUsagePurpose::ServerAuth,
    ];
    let certificate = parameters.self_signed(&key)?;
    Ok(Identity {
        pem: certificate.pem(),
        certificate: certificate.der().clone(),
        key: PrivateKeyDer::Pkcs8(key.serialize_der().into()),
    })
}

/// Builds a connector that accepts exactly this certificate.
///
/// # Errors
/// Fails if rustls rejects pravo's own certificate.
pub(crate) fn connector(identity: &Identity, peer: Vec<u8>) -> Result<TlsConnector, String> {
    let provider = Arc::new(aws_lc_rs::default_provider());
    // Version 1.3 has no signature that a short RSA key can make.
    let (versions, algorithms) = if has_short_rsa_key(&peer) {
        (&[&TLS12][..], SHORT_RSA)
    } else {
        (DEFAULT_VERSIONS, provider.signature_verification_algorithms)
    };
    let pinned = Pinned { peer, algorithms };
    let mut config = ClientConfig::builder_with_provider(provider)
        .with_protocol_versions(versions)
        .map_err(|error| error.to_string())?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(pinned))
        .with_client_auth_cert(vec![identity.certificate.clone()], identity.key.clone_key())
        .map_err(|error| error.to_string())?;
    config.alpn_protocols = vec![b"h2".to_vec()];
    Ok(TlsConnector::from(Arc::new(config)))
}

/// Accepts one certificate and no other.
#[derive(Debug)]
struct Pinned {
    peer: Vec<u8>,
    algorithms: WebPkiSupportedAlgorithms,
}

impl ServerCertVerifier for Pinned {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        _intermediates: &[CertificateDer<'_>],
        _server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        _now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        if end_entity.as_ref() == self.peer {
            Ok(ServerCertVerified::assertion())
        } else {
            Err(rustls::Error::General(
                "the plugin serves with another certificate than it announced".into(),
            ))
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        rustls::crypto::verify_tls12_signature(message, certificate, signed, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        rustls::crypto::verify_tls13_signature(message, certificate, signed, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}

/// Returns true if a certificate has an RSA key of less than 2048 bits, which shows as a bit string
/// of less than 256 bytes after the algorithm's name.
fn has_short_rsa_key(certificate: &[u8]) -> bool {
    let name = alg_id::RSA_ENCRYPTION.as_ref();
    let mut parts = certificate.windows(name.len() + 2);
    parts.any(|part| part.starts_with(name) && part.ends_with(&[0x03, 0x81]))
}

/// Signatures by RSA keys from 1024 bits on.
const SHORT_RSA: WebPkiSupportedAlgorithms = WebPkiSupportedAlgorithms {
    all: &[&ShortRsa],
    mapping: &[(SignatureScheme::RSA_PKCS1_SHA256, &[&ShortRsa])],
};

#[derive(Debug)]
struct ShortRsa;

impl SignatureVerificationAlgorithm for ShortRsa {
    fn verify_signature(
        &self,
        public_key: &[u8],
        message: &[u8],
        signature: &[u8],
    ) -> Result<(), InvalidSignature> {
        let known = &RSA_PKCS1_1024_8192_SHA256_FOR_LEGACY_USE_ONLY;
        let key = UnparsedPublicKey::new(known, public_key);
        key.verify(message, signature).map_err(|_| InvalidSignature)
    }

    fn public_key_alg_id(&self) -> AlgorithmIdentifier {
        alg_id::RSA_ENCRYPTION
    }

    fn signature_alg_id(&self) -> AlgorithmIdentifier {
        alg_id::RSA_PKCS1_SHA256
    }
}
