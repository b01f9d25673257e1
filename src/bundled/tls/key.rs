//! Private keys: made, read and written in the forms of released plugins, and signing.

use super::armour;
use super::curve::{Curve, EcKey};
use crate::kit::Fault;
use crate::secure;
use aws_lc_rs::encoding::{AsDer, Pkcs8V1Der};
use aws_lc_rs::rsa::{KeyPair, KeySize};
use ed25519_dalek::{Signer, SigningKey};
use getrandom::SysRng;
use getrandom::rand_core::UnwrapErr;
use rsa::PrivateKey;
use rsa::pkcs1::{DecodeRsaPrivateKey, EncodeRsaPrivateKey, EncodeRsaPublicKey};
use rsa::pkcs1v15;
use rsa::pkcs8::{DecodePrivateKey, PrivateKeyInfoRef};
use rsa::signature::{RandomizedSigner, SignatureEncoding};
use sha2::Sha256;
use std::fmt::Display;
use x509_cert::der::asn1::{Any, BitString, ObjectIdentifier, OctetString, OctetStringRef};
use x509_cert::der::referenced::OwnedToRef;
use x509_cert::der::{Decode, Encode};
use x509_cert::spki::{AlgorithmIdentifierOwned, SubjectPublicKeyInfoOwned};

const RSA: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.2.840.113549.1.1.1");
const RSA_SHA256: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.2.840.113549.1.1.11");
const ED25519: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.3.101.112");

/// The fewest and the most bits of an RSA key. Larger ones take minutes to make.
const RSA_BITS: std::ops::RangeInclusive<i64> = 1024..=16_384;

/// A private key.
pub(super) enum Key {
    Rsa(Box<PrivateKey>),
    Ec(EcKey),
    Ed25519(Box<SigningKey>),
}

impl Key {
    /// Makes an RSA key.
    ///
    /// # Errors
    /// Fails if the number of bits is not supported.
    pub(super) fn new_rsa(bits: i64) -> Result<Self, Fault> {
        let count = usize::try_from(bits)
            .ok()
            .filter(|_| RSA_BITS.contains(&bits));
        let count = count.ok_or_else(|| {
            Fault::error(
                format!("There is no RSA key of {bits} bits"),
                format!(
                    "`rsa_bits` must be from {} to {}.",
                    RSA_BITS.start(),
                    RSA_BITS.end()
                ),
            )
        })?;
        // AWS-LC makes these lengths faster, and no others.
        let fast = match bits {
            2048 => Some(KeySize::Rsa2048),
            3072 => Some(KeySize::Rsa3072),
            4096 => Some(KeySize::Rsa4096),
            8192 => Some(KeySize::Rsa8192),
            _ => None,
        };
        let key = match fast {
            Some(size) => {
                let pair = KeyPair::generate(size).map_err(not_made)?;
                let der: Pkcs8V1Der<'_> = pair.as_der().map_err(not_made)?;
                PrivateKey::from_pkcs8_der(der.as_ref()).map_err(not_made)?
            }
            None => PrivateKey::new(&mut UnwrapErr(SysRng), count).map_err(not_made)?,
        };
        Ok(Self::Rsa(Box::new(key)))
    }

    /// Makes a key on a curve.
    ///
    /// # Errors
    /// Fails if the system has no randomness.
    pub(super) fn new_ec(curve: Curve) -> Result<Self, Fault> {
        EcKey::random(curve).map(Self::Ec)
    }

    /// Makes an Ed25519 key.
    ///
    /// # Errors
    /// Fails if the system has no randomness.
    pub(super) fn new_ed25519() -> Result<Self, Fault> {
        let mut seed = [0; 32];
        seed.copy_from_slice(&secure::bytes(32)?);
        Ok(Self::from_seed(&seed))
    }

    /// The Ed25519 key of a seed.
    pub(super) fn from_seed(seed: &[u8; 32]) -> Self {
        Self::Ed25519(Box::new(SigningKey::from_bytes(seed)))
    }

    /// Reads the first PEM block of a text: PKCS#1, SEC 1 or PKCS#8.
    ///
    /// # Errors
    /// Fails if it has no private key. The text is a secret, so it is not quoted.
    pub(super) fn from_pem(text: &str) -> Result<Self, Fault> {
        let (label, bytes) = armour::read(text)?;
        let key = match label.as_str() {
            "RSA PRIVATE KEY" => rsa(&bytes),
            "EC PRIVATE KEY" => EcKey::from_sec1(&bytes, None).map(Self::Ec),
            "PRIVATE KEY" => from_pkcs8(&bytes),
            _ => {
                return Err(Fault::error(
                    format!("The text holds a {label}, not a private key"),
                    "It must be an RSA PRIVATE KEY, an EC PRIVATE KEY or a PRIVATE KEY, and not \
                     encrypted.",
                ));
            }
        };
        key.ok_or_else(|| {
            Fault::error(
                format!("The {label} cannot be read"),
                "It must be an unencrypted key of RSA, of Ed25519 or of the curve P-224, P-256, \
                 P-384 or P-521.",
            )
        })
    }

    /// Returns its name in `algorithm`.
    pub(super) fn algorithm(&self) -> &'static str {
        match self {
            Self::Rsa(_) => "RSA",
            Self::Ec(_) => "ECDSA",
            Self::Ed25519(_) => "ED25519",
        }
    }

    /// Returns the public key.
    ///
    /// # Errors
    /// Fails if it can't be encoded.
    pub(super) fn public(&self) -> Result<SubjectPublicKeyInfoOwned, Fault> {
        let bits = match self {
            Self::Rsa(key) => {
                let der = key.to_public_key().to_pkcs1_der().map_err(not_made)?;
                der.as_bytes().to_vec()
            }
            Self::Ec(key) => key.point().to_vec(),
            Self::Ed25519(key) => key.verifying_key().to_bytes().to_vec(),
        };
        Ok(SubjectPublicKeyInfoOwned {
            algorithm: self.identifier(),
            subject_public_key: BitString::from_bytes(&bits).map_err(not_made)?,
        })
    }

    /// Returns the private key in the form of its algorithm.
    ///
    /// # Errors
    /// Fails if it can't be encoded.
    pub(super) fn to_pem(&self) -> Result<String, Fault> {
        Ok(match self {
            Self::Rsa(_) => armour::write("RSA PRIVATE KEY", self.inner()?),
            Self::Ec(key) => armour::write("EC PRIVATE KEY", key.to_sec1(true)?),
            Self::Ed25519(_) => self.to_pkcs8()?,
        })
    }

    /// Returns the private key in the form that all algorithms share.
    ///
    /// # Errors
    /// Fails if it can't be encoded.
    pub(super) fn to_pkcs8(&self) -> Result<String, Fault> {
        let (algorithm, inner) = (self.identifier(), self.inner()?);
        let info = PrivateKeyInfoRef::new(
            algorithm.owned_to_ref(),
            OctetStringRef::new(&inner).map_err(not_made)?,
        );
        Ok(armour::write(
            "PRIVATE KEY",
            info.to_der().map_err(not_made)?,
        ))
    }

    /// Returns its signature algorithm.
    pub(super) fn signature_algorithm(&self) -> AlgorithmIdentifierOwned {
        let (oid, parameters) = match self {
            Self::Rsa(_) => (RSA_SHA256, Some(Any::null())),
            Self::Ec(key) => (key.signature_oid(), None),
            Self::Ed25519(_) => (ED25519, None),
        };
        AlgorithmIdentifierOwned { oid, parameters }
    }

    /// Signs a message.
    ///
    /// # Errors
    /// Fails if signing does.
    pub(super) fn sign(&self, message: &[u8]) -> Result<BitString, Fault> {
        let signature = match self {
            Self::Rsa(key) => {
                let signer = pkcs1v15::SigningKey::<Sha256>::new((**key).clone());
                let signature = signer.try_sign_with_rng(&mut SysRng, message);
                signature.map_err(not_made)?.to_vec()
            }
            Self::Ec(key) => key.sign(message)?,
            Self::Ed25519(key) => key.sign(message).to_vec(),
        };
        BitString::from_bytes(&signature).map_err(not_made)
    }

    fn identifier(&self) -> AlgorithmIdentifierOwned {
        match self {
            Self::Rsa(_) => AlgorithmIdentifierOwned {
                oid: RSA,
                parameters: Some(Any::null()),
            },
            Self::Ec(key) => key.identifier(),
            Self::Ed25519(_) => AlgorithmIdentifierOwned {
                oid: ED25519,
                parameters: None,
            },
        }
    }

    /// Returns the key in the form that PKCS#8 wraps.
    fn inner(&self) -> Result<Vec<u8>, Fault> {
        match self {
            Self::Rsa(key) => {
                let der = key.to_pkcs1_der().map_err(not_made)?;
                Ok(der.as_bytes().to_vec())
            }
            Self::Ec(key) => key.to_sec1(false),
            Self::Ed25519(key) => OctetString::new(key.to_bytes())
                .and_then(|seed| seed.to_der())
                .map_err(not_made),
        }
    }
}

fn rsa(bytes: &[u8]) -> Option<Key> {
    let key = PrivateKey::from_pkcs1_der(bytes).ok()?;
    Some(Key::Rsa(Box::new(key)))
}

fn from_pkcs8(bytes: &[u8]) -> Option<Key> {
    let info = PrivateKeyInfoRef::try_from(bytes).ok()?;
    match info.algorithm.oid {
        RSA => rsa(info.private_key.as_bytes()),
        ED25519 => {
            let seed = OctetString::from_der(info.private_key.as_bytes()).ok()?;
            Some(Key::from_seed(seed.as_bytes().try_into().ok()?))
        }
        _ => {
            let curve = Curve::of_identifier(&info.algorithm)?;
            EcKey::from_sec1(info.private_key.as_bytes(), Some(curve)).map(Key::Ec)
        }
    }
}

/// Builds the error for an unexpected failure of a library.
pub(super) fn not_made(error: impl Display) -> Fault {
    Fault::error("The key or certificate cannot be made", format!("{error}."))
}

#[cfg(test)]
pub(super) mod tests;
