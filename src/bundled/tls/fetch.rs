//! Asks servers for their certificates.

use super::proxy::Proxy;
use crate::kit::{Fault, Object};
use pravo_model::Data;
use reqwest::Method;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{CryptoProvider, aws_lc_rs, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{ClientConfig, ClientConnection, DigitallySignedStruct, Error, SignatureScheme};
use rustls_platform_verifier::Verifier;
use std::fmt::Display;
use std::net::TcpStream;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

/// The time that a server has to respond.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Returns the host and port of a URL, without a name and password, with one of these schemes;
/// `None` if it has another or no host.
pub(super) fn authority<'a>(url: &'a str, schemes: &[&str]) -> Option<&'a str> {
    let (scheme, rest) = url.split_once("://")?;
    let authority = rest.split(['/', '?', '#']).next()?;
    let authority = authority.rsplit('@').next()?;
    let named = !authority.is_empty() && !authority.starts_with(':');
    (named && schemes.contains(&scheme)).then_some(authority)
}

/// Refuses a configured URL that names no server to ask.
pub(super) fn check(value: &Data, _config: &Object) -> Option<Fault> {
    let server = authority(value.as_str()?, &["https", "tls"]);
    server.is_none().then(|| {
        Fault::error(
            "`url` names no server",
            "It must be https://HOST or tls://HOST:PORT.",
        )
    })
}

/// The certificates of a server, its own first.
///
/// # Errors
/// Fails if it can't be reached, or if verification is on and its chain is not trusted.
pub(super) fn chain(url: &str, verified: bool, proxy: &Proxy) -> Result<Vec<Vec<u8>>, Fault> {
    let crypto = Arc::new(aws_lc_rs::default_provider());
    let trust = verified
        .then(|| Verifier::new(Arc::clone(&crypto)))
        .transpose();
    let trust = trust.map_err(|error| failed(url, &error))?;
    let witness = Arc::new(Witness {
        trust,
        crypto: Arc::clone(&crypto),
        seen: Mutex::default(),
    });
    let config = ClientConfig::builder_with_provider(crypto)
        .with_safe_default_protocol_versions()
        .map_err(|error| failed(url, &error))?
        .dangerous()
        .with_custom_certificate_verifier(witness.clone())
        .with_no_client_auth();
    match authority(url, &["tls"]) {
        Some(server) => shake_hands(url, server, config)?,
        None => request(url, config, proxy)?,
    }
    let seen = witness.seen.lock().unwrap_or_else(PoisonError::into_inner);
    Ok(seen.clone())
}

/// Connects and agrees on TLS, no more.
fn shake_hands(url: &str, server: &str, config: ClientConfig) -> Result<(), Fault> {
    let (host, _) = server
        .rsplit_once(':')
        .filter(|(host, port)| {
            port.parse::<u16>().is_ok() && (!host.contains(':') || host.ends_with(']'))
        })
        .ok_or_else(|| {
            Fault::error(
                format!("{server:?} has no port"),
                "A server of tls:// needs one, as in tls://example.com:5432.",
            )
        })?;
    let name = host.trim_matches(['[', ']']).to_owned();
    let name = ServerName::try_from(name).map_err(|error| failed(url, &error))?;
    let connected = || {
        let mut stream = TcpStream::connect(server)?;
        stream.set_read_timeout(Some(TIMEOUT))?;
        stream.set_write_timeout(Some(TIMEOUT))?;
        let mut connection =
            ClientConnection::new(Arc::new(config), name).map_err(std::io::Error::other)?;
        while connection.is_handshaking() {
            connection.complete_io(&mut stream)?;
        }
        Ok::<_, std::io::Error>(())
    };
    connected().map_err(|error| failed(url, &error))
}

/// Asks for the page without its body, or with it where the server refuses that. Redirects are
/// followed, so that the last server counts.
fn request(url: &str, config: ClientConfig, proxy: &Proxy) -> Result<(), Fault> {
    let client = reqwest::blocking::Client::builder()
        .tls_backend_preconfigured(config)
        // A connection that is used again would show no certificates.
        .pool_max_idle_per_host(0)
        .timeout(TIMEOUT);
    let client = proxy
        .set(client)?
        .build()
        .map_err(|error| failed(url, &error))?;
    let ask = |method| client.request(method, url).send();
    ask(Method::HEAD)
        .or_else(|_| ask(Method::GET))
        .map(drop)
        .map_err(|error| {
            // The client's own error only names the URL. The reason is in its source.
            let mut reason: &dyn std::error::Error = &error;
            while let Some(below) = reason.source() {
                reason = below;
            }
            failed(url, &reason)
        })
}

fn failed(url: &str, reason: &dyn Display) -> Fault {
    let server = authority(url, &["https", "tls"]).unwrap_or_default();
    Fault::error(
        format!("The certificates of {server:?} cannot be read"),
        format!("{reason}."),
    )
}

/// Notes the certificates that a server shows, and lets them be verified where that is wanted.
#[derive(Debug)]
struct Witness {
    trust: Option<Verifier>,
    crypto: Arc<CryptoProvider>,
    seen: Mutex<Vec<Vec<u8>>>,
}

impl ServerCertVerifier for Witness {
    fn verify_server_cert(
        &self,
        own: &CertificateDer<'_>,
        others: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let shown = std::iter::once(own).chain(others);
        *self.seen.lock().unwrap_or_else(PoisonError::into_inner) =
            shown.map(|certificate| certificate.to_vec()).collect();
        match &self.trust {
            Some(trust) => trust.verify_server_cert(own, others, name, ocsp, now),
            None => Ok(ServerCertVerified::assertion()),
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.crypto.signature_verification_algorithms;
        verify_tls12_signature(message, certificate, signature, algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.crypto.signature_verification_algorithms;
        verify_tls13_signature(message, certificate, signature, algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        let algorithms = &self.crypto.signature_verification_algorithms;
        algorithms.supported_schemes()
    }
}
