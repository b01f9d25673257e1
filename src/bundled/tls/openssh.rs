//! Keys in the forms of OpenSSH. It has none for the curve P-224.

use super::armour;
use super::curve::{Curve, EcKey};
use super::key::{Key, not_made};
use crate::encoding::base64;
use crate::kit::Fault;
use crate::secure;
use rsa::traits::{PrivateKeyParts, PublicKeyParts};
use rsa::{BoxedUint, PrivateKey};

const LABEL: &str = "OPENSSH PRIVATE KEY";
const MAGIC: &[u8] = b"openssh-key-v1\0";
const RSA: &[u8] = b"ssh-rsa";
const ED25519: &[u8] = b"ssh-ed25519";

/// Returns the public key as the lines of `authorized_keys` have it, without the base64; `None` if
/// there is no such form.
pub(super) fn public(key: &Key) -> Option<Vec<u8>> {
    let mut out = Writer::default();
    match key {
        Key::Rsa(key) => {
            out.text(RSA);
            out.number(&key.e().to_be_bytes());
            out.number(&key.n().to_be_bytes());
        }
        Key::Ec(key) => {
            let curve = curve_name(key.curve())?;
            out.text(format!("ecdsa-sha2-{curve}").as_bytes());
            out.text(curve.as_bytes());
            out.text(key.point());
        }
        Key::Ed25519(key) => {
            out.text(ED25519);
            out.text(key.verifying_key().as_bytes());
        }
    }
    Some(out.0)
}

/// Returns the line of `authorized_keys` without a comment.
pub(super) fn public_line(public: &[u8]) -> String {
    let kind = Reader(public).text().unwrap_or_default();
    format!("{} {}\n", String::from_utf8_lossy(kind), base64(public))
}

/// Returns the private key as `ssh-keygen` writes it without a passphrase; `None` if there is no
/// such form.
///
/// # Errors
/// Fails if the system has no randomness.
pub(super) fn private(key: &Key) -> Result<Option<String>, Fault> {
    let Some(public) = public(key) else {
        return Ok(None);
    };
    // The same number twice: it tells a wrong passphrase where there is one.
    let check = secure::bytes(4)?;
    let mut inner = Writer([check.clone(), check].concat());
    match key {
        Key::Rsa(key) => {
            let (p, q) = primes(key)?;
            let inverse = key
                .crt_coefficient()
                .ok_or_else(|| not_made("the primes do not fit"))?;
            inner.text(RSA);
            for number in [key.n().as_ref(), key.e(), key.d(), &inverse, p, q] {
                inner.number(&number.to_be_bytes());
            }
        }
        Key::Ec(key) => {
            inner.0.extend(&public);
            inner.number(key.number());
        }
        Key::Ed25519(key) => {
            inner.0.extend(&public);
            inner.text(&key.to_keypair_bytes());
        }
    }
    inner.text(b"");
    let padding = inner.0.len().next_multiple_of(8) - inner.0.len();
    inner.0.extend((1..=8).take(padding));
    let mut out = Writer(MAGIC.to_vec());
    for text in [&b"none"[..], b"none", b""] {
        out.text(text);
    }
    out.0.extend(1_u32.to_be_bytes());
    out.text(&public);
    out.text(&inner.0);
    Ok(Some(armour::write(LABEL, out.0)))
}

/// Reads a private key as `ssh-keygen` writes it, or one of the other forms of PEM.
///
/// # Errors
/// Fails if it is invalid or encrypted. The text is a secret, so it is not quoted.
pub(super) fn read(text: &str) -> Result<Key, Fault> {
    let (label, bytes) = armour::read(text)?;
    if label != LABEL {
        return Key::from_pem(text);
    }
    parse(&bytes).ok_or_else(|| {
        Fault::error(
            format!("The {label} cannot be read"),
            "It must hold one key of RSA, of Ed25519 or of the curve P-256, P-384 or P-521, and no \
             passphrase.",
        )
    })
}

fn parse(bytes: &[u8]) -> Option<Key> {
    let mut outer = Reader(bytes.strip_prefix(MAGIC)?);
    if outer.text()? != b"none" || outer.text()? != b"none" || !outer.text()?.is_empty() {
        return None;
    }
    let single = outer.bytes(4)? == 1_u32.to_be_bytes();
    outer.text()?;
    let mut inner = Reader(outer.text().filter(|_| single)?);
    if inner.bytes(4)? != inner.bytes(4)? {
        return None;
    }
    match inner.text()? {
        RSA => {
            let mut number = || inner.text().map(BoxedUint::from_be_slice_vartime);
            let (n, e, d, _, p, q) = (
                number()?,
                number()?,
                number()?,
                number()?,
                number()?,
                number()?,
            );
            let key = PrivateKey::from_components(n, e, d, vec![p, q]).ok()?;
            Some(Key::Rsa(Box::new(key)))
        }
        ED25519 => {
            inner.text()?;
            let seed = inner.text()?.first_chunk::<32>()?;
            Some(Key::from_seed(seed))
        }
        _ => {
            let name = inner.text()?;
            inner.text()?;
            let named = |curve: &Curve| curve_name(*curve).map(str::as_bytes) == Some(name);
            let curve = Curve::ALL.into_iter().find(named)?;
            EcKey::new(curve, inner.text()?).map(Key::Ec)
        }
    }
}

fn primes(key: &PrivateKey) -> Result<(&BoxedUint, &BoxedUint), Fault> {
    match key.primes() {
        [p, q] => Ok((p.as_ref(), q.as_ref())),
        _ => Err(not_made("OpenSSH takes RSA keys of two primes only")),
    }
}

fn curve_name(curve: Curve) -> Option<&'static str> {
    match curve {
        Curve::P224 => None,
        Curve::P256 => Some("nistp256"),
        Curve::P384 => Some("nistp384"),
        Curve::P521 => Some("nistp521"),
    }
}

#[derive(Default)]
struct Writer(Vec<u8>);

impl Writer {
    /// Bytes after their length.
    fn text(&mut self, bytes: &[u8]) {
        let length = u32::try_from(bytes.len()).unwrap_or(u32::MAX);
        self.0.extend(length.to_be_bytes());
        self.0.extend(bytes);
    }

    /// A number of 0 or more: without zeros in front, but with one before a set first bit.
    fn number(&mut self, bytes: &[u8]) {
        let zeros = bytes.iter().take_while(|byte| **byte == 0).count();
        let digits = &bytes[zeros..];
        if digits.first().is_some_and(|byte| byte & 0x80 != 0) {
            self.text(&[&[0], digits].concat());
        } else {
            self.text(digits);
        }
    }
}

struct Reader<'a>(&'a [u8]);

impl<'a> Reader<'a> {
    fn bytes(&mut self, count: usize) -> Option<&'a [u8]> {
        let (bytes, rest) = self.0.split_at_checked(count)?;
        self.0 = rest;
        Some(bytes)
    }

    fn text(&mut self) -> Option<&'a [u8]> {
        let length = u32::from_be_bytes(self.bytes(4)?.try_into().ok()?);
        self.bytes(usize::try_from(length).ok()?)
    }
}

#[cfg(test)]
mod tests;
