//! The `tls` provider, whose resources are private keys and certificates.

mod alternative;
mod armour;
mod certificate;
mod curve;
mod fetch;
mod issue;
mod key;
mod locally_signed;
mod name;
mod openssh;
mod private_key;
mod proxy;
mod public_key;
mod renewal;
mod request;
mod self_signed;
mod times;
mod uses;

use crate::kit::{Change, Field, Modifier, Plugin, Presence};
use pravo_model::hash::hex;
use sha1::{Digest, Sha1};

/// The release that this plugin behaves like.
pub(crate) const VERSION: &str = "4.2.1";

/// The plugin.
pub(crate) fn plugin() -> Plugin {
    let proxy = proxy::Proxy::default();
    Plugin::new("tls", VERSION)
        .settings(proxy::shape(), proxy.clone())
        .resource("tls_cert_request", request::shape(), request::Request)
        .resource(
            "tls_locally_signed_cert",
            locally_signed::shape(),
            locally_signed::LocallySigned,
        )
        .resource(
            "tls_private_key",
            private_key::shape(),
            private_key::PrivateKey,
        )
        .resource(
            "tls_self_signed_cert",
            self_signed::shape(),
            self_signed::SelfSigned,
        )
        .data_source(
            "tls_certificate",
            certificate::shape(),
            certificate::Certificates::new(proxy),
        )
        .data_source("tls_public_key", public_key::shape(), public_key::PublicKey)
        .ephemeral(
            "tls_private_key",
            private_key::ephemeral_shape(),
            private_key::PrivateKey,
        )
        .ephemeral("tls_public_key", public_key::shape(), public_key::PublicKey)
}

/// Returns an attribute that holds PEM. Records of old versions hold a digest instead, which does
/// not force a replacement.
fn pem_field(name: &'static str) -> Field {
    let is_pem = |change: &Change<'_>| {
        let before = change.prior.as_str().unwrap_or_default();
        before.starts_with("-----BEGIN")
    };
    Field::text(name, Presence::Required).modifier(Modifier::ReplaceIf(is_pem))
}

/// Returns the identifier of bytes: the digest of what is left without the white space at their
/// end. That the released plugin cuts bytes like text is a mistake, but the identifiers are
/// recorded.
fn id_of(mut bytes: &[u8]) -> String {
    let space = |bytes: &[u8], length: usize| {
        let last = bytes.len().checked_sub(length).map(|start| &bytes[start..]);
        let mut last = last.and_then(|last| str::from_utf8(last).ok())?.chars();
        let character = last.next().filter(|_| last.next().is_none())?;
        character.is_whitespace().then_some(length)
    };
    while let Some(length) = (1..=3).find_map(|length| space(bytes, length)) {
        bytes = &bytes[..bytes.len() - length];
    }
    hex(&Sha1::digest(bytes))
}

#[cfg(test)]
mod tests;
