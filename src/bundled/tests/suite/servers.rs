//! Certificates of servers that the tests start on this machine.

use crate::driver::{Host, StateAnswer};
use crate::wire::Remote;
use pravo_model::{Data, Severity};
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, IsCa, KeyPair};
use rustls::crypto::aws_lc_rs;
use rustls::pki_types::{CertificateDer, PrivatePkcs8KeyDer};
use rustls::{ServerConfig, ServerConnection, StreamOwned};
use std::io::{BufRead, BufReader, Write};
use std::net::{Ipv4Addr, TcpListener};
use std::path::Path;
use std::sync::Arc;

/// An authority and a certificate that it signed for the address of this machine.
struct Trust {
    authority: String,
    chain: Vec<CertificateDer<'static>>,
    key: Vec<u8>,
}

impl Trust {
    fn new() -> Self {
        let mut params = CertificateParams::new(Vec::new()).unwrap();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let authority = CertifiedIssuer::self_signed(params, KeyPair::generate().unwrap()).unwrap();
        let key = KeyPair::generate().unwrap();
        let params = CertificateParams::new(["127.0.0.1".to_owned()]).unwrap();
        let own = params.signed_by(&key, &authority).unwrap();
        Self {
            authority: authority.pem(),
            chain: vec![own.der().clone(), authority.der().clone()],
            key: key.serialize_der(),
        }
    }

    /// A server of HTTPS with these answers, one for each connection; its port.
    fn serve(&self, answers: Vec<String>) -> u16 {
        let key = PrivatePkcs8KeyDer::from(self.key.clone());
        let config = ServerConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_no_client_auth()
            .with_single_cert(self.chain.clone(), key.into())
            .unwrap();
        let config = Arc::new(config);
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let port = listener.local_addr().unwrap().port();
        std::thread::spawn(move || {
            for (answer, stream) in answers.iter().zip(listener.incoming()) {
                let connection = ServerConnection::new(Arc::clone(&config)).unwrap();
                let mut reader = BufReader::new(StreamOwned::new(connection, stream.unwrap()));
                let mut line = String::new();
                // A client that refuses the certificate sends no request.
                while reader.read_line(&mut line).is_ok_and(|read| read > 2) {
                    line.clear();
                }
                let _ = reader.get_mut().write_all(answer.as_bytes());
                reader.get_mut().conn.send_close_notify();
                let _ = reader.get_mut().flush();
            }
        });
        port
    }
}

fn answer(status: &str, headers: &str) -> String {
    format!("HTTP/1.1 {status}\r\ncontent-length: 0\r\nconnection: close\r\n{headers}\r\n")
}

fn read(remote: &Remote, url: &str, verify: Option<bool>) -> StateAnswer {
    let kind = remote.schema().data_sources["tls_certificate"]
        .block
        .implied_type();
    let config = serde_json::json!({"url": url, "verify_chain": verify});
    remote.read_data("tls_certificate", &crate::expect::value(&config, &kind))
}

/// The certificates that were read, in PEM.
fn shown(answer: &StateAnswer) -> Vec<&str> {
    assert_eq!(answer.2, []);
    let Some(Data::List(certificates)) = answer.0.get("certificates") else {
        panic!("{answer:?}");
    };
    let pem = certificates.iter().map(|one| one.get("cert_pem"));
    pem.map(|pem| pem.and_then(Data::as_str).unwrap()).collect()
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "macOS ignores SSL_CERT_FILE")]
fn servers_show_their_certificates() {
    let trust = Trust::new();
    let place = tempfile::tempdir().unwrap();
    let roots = place.path().join("roots.pem");
    std::fs::write(&roots, &trust.authority).unwrap();
    let trusting = Remote::start_with("tls", Path::new("/"), &[("SSL_CERT_FILE", &roots)]);
    for scheme in ["https", "tls"] {
        let port = trust.serve(vec![answer("200 OK", "")]);
        let found = read(&trusting, &format!("{scheme}://127.0.0.1:{port}"), None);
        let pem = shown(&found);
        assert_eq!(pem.len(), 2, "{scheme}");
        assert_eq!(
            pem[0],
            trust.authority.replace("\r\n", "\n"),
            "that of the authority is first"
        );
    }
}

#[test]
fn an_unknown_authority_is_refused_unless_that_does_not_matter() {
    let trust = Trust::new();
    let place = tempfile::tempdir().unwrap();
    let roots = place.path().join("roots.pem");
    std::fs::write(&roots, Trust::new().authority).unwrap();
    let wary = Remote::start_with("tls", Path::new("/"), &[("SSL_CERT_FILE", &roots)]);
    for scheme in ["https", "tls"] {
        let port = trust.serve(vec![answer("200 OK", ""); 4]);
        let url = format!("{scheme}://127.0.0.1:{port}");
        assert_eq!(
            read(&wary, &url, None).2,
            [(None, Severity::Error)],
            "{scheme}"
        );
        assert_eq!(shown(&read(&wary, &url, Some(false))).len(), 2, "{scheme}");
    }
}

#[test]
fn the_last_server_of_a_redirect_counts() {
    let (first, last) = (Trust::new(), Trust::new());
    let remote = Remote::start("tls", Path::new("/"));
    let port = last.serve(vec![answer("404 Not Found", "")]);
    let target = format!("location: https://127.0.0.1:{port}/\r\n");
    let port = first.serve(vec![answer("301 Moved Permanently", &target)]);
    let found = read(&remote, &format!("https://127.0.0.1:{port}"), Some(false));
    assert_eq!(shown(&found)[0], last.authority.replace("\r\n", "\n"));
}
