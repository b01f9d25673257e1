//! Keys on the curves of NIST.

use super::key::not_made;
use crate::kit::Fault;
use crate::secure;
use getrandom::SysRng;
use sec1::{EcParameters, EcPrivateKey};
use sha2::{Digest, Sha256, Sha384, Sha512};
use x509_cert::der::asn1::{Any, ObjectIdentifier};
use x509_cert::der::{Decode, Encode};
use x509_cert::spki::{AlgorithmIdentifierOwned, AlgorithmIdentifierRef};

const EC: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.2.840.10045.2.1");

/// A curve.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Curve {
    P224,
    P256,
    P384,
    P521,
}

/// A key: its number and its point.
pub(super) struct EcKey {
    curve: Curve,
    number: Vec<u8>,
    point: Vec<u8>,
}

/// Does the same with the types of any curve; the crates of the curves share no trait for it.
macro_rules! on_curve {
    ($curve:expr, $types:ident => $run:expr) => {
        match $curve {
            Curve::P224 => {
                use p224 as $types;
                $run
            }
            Curve::P256 => {
                use p256 as $types;
                $run
            }
            Curve::P384 => {
                use p384 as $types;
                $run
            }
            Curve::P521 => {
                use p521 as $types;
                $run
            }
        }
    };
}

impl Curve {
    /// All of them.
    pub(super) const ALL: [Self; 4] = [Self::P224, Self::P256, Self::P384, Self::P521];

    /// Returns its name in `ecdsa_curve`.
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::P224 => "P224",
            Self::P256 => "P256",
            Self::P384 => "P384",
            Self::P521 => "P521",
        }
    }

    fn oid(self) -> ObjectIdentifier {
        ObjectIdentifier::new_unwrap(match self {
            Self::P224 => "1.3.132.0.33",
            Self::P256 => "1.2.840.10045.3.1.7",
            Self::P384 => "1.3.132.0.34",
            Self::P521 => "1.3.132.0.35",
        })
    }

    fn of_oid(oid: ObjectIdentifier) -> Option<Self> {
        Self::ALL.into_iter().find(|curve| curve.oid() == oid)
    }

    /// The curve that an algorithm names; `None` if it is another kind of algorithm.
    pub(super) fn of_identifier(algorithm: &AlgorithmIdentifierRef<'_>) -> Option<Self> {
        let oid = algorithm.parameters_oid().ok()?;
        Self::of_oid(oid).filter(|_| algorithm.oid == EC)
    }

    fn bytes(self) -> usize {
        match self {
            Self::P224 => 28,
            Self::P256 => 32,
            Self::P384 => 48,
            Self::P521 => 66,
        }
    }
}

impl EcKey {
    /// Makes a key.
    ///
    /// # Errors
    /// Fails if the system has no randomness.
    pub(super) fn random(curve: Curve) -> Result<Self, Fault> {
        loop {
            let mut number = secure::bytes(curve.bytes())?;
            if curve == Curve::P521 {
                // The first byte has one bit of the number.
                number[0] &= 1;
            }
            // Numbers beyond the size of the curve are drawn again.
            if let Some(key) = Self::new(curve, &number) {
                return Ok(key);
            }
        }
    }

    /// The key of a number, which may have zeros in front or lack them; `None` if the curve has no
    /// such key.
    pub(super) fn new(curve: Curve, number: &[u8]) -> Option<Self> {
        let first = number.iter().position(|byte| *byte != 0)?;
        let digits = &number[first..];
        let missing = curve.bytes().checked_sub(digits.len())?;
        let number = [vec![0; missing], digits.to_vec()].concat();
        let point = on_curve!(curve, types => {
            use types::elliptic_curve::sec1::ToSec1Point;
            let key = types::SecretKey::from_slice(&number).ok()?;
            key.public_key().to_sec1_point(false).as_bytes().to_vec()
        });
        Some(Self {
            curve,
            number,
            point,
        })
    }

    /// Reads the form of SEC 1, which may leave the curve to what is around it.
    pub(super) fn from_sec1(bytes: &[u8], curve: Option<Curve>) -> Option<Self> {
        let key = EcPrivateKey::from_der(bytes).ok()?;
        let named = key.parameters.and_then(EcParameters::named_curve);
        let curve = curve.or_else(|| Curve::of_oid(named?))?;
        Self::new(curve, key.private_key)
    }

    /// The form of SEC 1, with or without the name of the curve.
    ///
    /// # Errors
    /// Fails if it can't be encoded.
    pub(super) fn to_sec1(&self, named: bool) -> Result<Vec<u8>, Fault> {
        let key = EcPrivateKey {
            private_key: &self.number,
            parameters: named.then(|| EcParameters::NamedCurve(self.curve.oid())),
            public_key: Some(&self.point),
        };
        key.to_der().map_err(not_made)
    }

    /// Returns the algorithm of its public key.
    pub(super) fn identifier(&self) -> AlgorithmIdentifierOwned {
        AlgorithmIdentifierOwned {
            oid: EC,
            parameters: Some(Any::from(self.curve.oid())),
        }
    }

    /// Returns its curve.
    pub(super) fn curve(&self) -> Curve {
        self.curve
    }

    /// Returns its number, as long as those of the curve are.
    pub(super) fn number(&self) -> &[u8] {
        &self.number
    }

    /// Returns its point, uncompressed.
    pub(super) fn point(&self) -> &[u8] {
        &self.point
    }

    /// Returns the signature algorithm, with the digest that released plugins use for the curve.
    pub(super) fn signature_oid(&self) -> ObjectIdentifier {
        ObjectIdentifier::new_unwrap(match self.curve {
            Curve::P224 | Curve::P256 => "1.2.840.10045.4.3.2",
            Curve::P384 => "1.2.840.10045.4.3.3",
            Curve::P521 => "1.2.840.10045.4.3.4",
        })
    }

    /// Signs a message.
    ///
    /// # Errors
    /// Fails if signing does.
    pub(super) fn sign(&self, message: &[u8]) -> Result<Vec<u8>, Fault> {
        let digest = match self.curve {
            Curve::P224 | Curve::P256 => Sha256::digest(message).to_vec(),
            Curve::P384 => Sha384::digest(message).to_vec(),
            Curve::P521 => Sha512::digest(message).to_vec(),
        };
        Ok(on_curve!(self.curve, types => {
            use types::ecdsa::signature::hazmat::RandomizedPrehashSigner;
            let key = types::ecdsa::SigningKey::from_slice(&self.number).map_err(not_made)?;
            let signature = key.sign_prehash_with_rng(&mut SysRng, &digest);
            let signature: types::ecdsa::Signature = signature.map_err(not_made)?;
            signature.to_der().as_bytes().to_vec()
        }))
    }
}
