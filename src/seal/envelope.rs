//! One sealed object: encrypted with the store key, bound to its key in the state, and signed.

use crate::identity::Proof;
use crate::keyring::Keys;
use crate::sealed::LOG;
use crate::{Identity, from_base64, to_base64};
use chacha20poly1305::aead::{Aead, Generate, KeyInit, Payload};
use chacha20poly1305::{XChaCha20Poly1305, XNonce};
use pravo_model::policy::Role;
use pravo_model::{Transaction, json};
use pravo_store::RECORDS;
use serde::{Deserialize, Serialize};

const PUT_BACK: &str = "put it back from a copy of the state, or remove it";

/// A nonce is 16 random bytes, this tag, and the serial of the list of policies in three bytes. So
/// the serial is signed and can't be left out.
const SERIAL_TAG: &[u8; 5] = b"pravo";

/// The highest serial that a nonce can hold.
const MAX_SERIAL: u32 = (1 << 24) - 1;

/// The contents of a sealed object.
pub(crate) struct Opened {
    pub(crate) clear: Vec<u8>,
    /// The serial of the newest list of policies that its writer knew.
    pub(crate) serial: u32,
}

/// The clear header, which only a record has, and the seal.
#[derive(Default, Serialize, Deserialize)]
struct Envelope {
    #[serde(skip_serializing_if = "Option::is_none")]
    addr: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    revision: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    generation: Option<String>,
    #[serde(rename = "$sealed")]
    seal: Option<Seal>,
}

#[derive(Serialize, Deserialize)]
struct Seal {
    epoch: usize,
    signer: String,
    nonce: String,
    data: String,
    signature: String,
}

/// Returns true if the bytes have the form of a sealed object.
pub fn is_envelope(bytes: &[u8]) -> bool {
    epoch(bytes).is_some()
}

/// Returns the epoch of an object; `None` for one in the clear.
pub(crate) fn epoch(bytes: &[u8]) -> Option<usize> {
    Some(json::parse::<Envelope>(bytes).ok()?.seal?.epoch)
}

fn nonce_with(serial: u32) -> XNonce {
    let mut nonce = XNonce::generate();
    nonce[16..21].copy_from_slice(SERIAL_TAG);
    nonce[21..].copy_from_slice(&serial.min(MAX_SERIAL).to_be_bytes()[1..]);
    nonce
}

/// Returns 0 for a nonce that is wholly random, and so has no serial.
fn serial_in(nonce: &[u8; 24]) -> u32 {
    match nonce[16..].strip_prefix(SERIAL_TAG) {
        Some(&[high, middle, low]) => u32::from_be_bytes([0, high, middle, low]),
        _ => 0,
    }
}

fn altered() -> String {
    format!(
        "does not match its signature: it was altered or was copied from another key; {PUT_BACK}"
    )
}

impl Keys {
    pub(crate) fn seal(
        &self,
        identity: &Identity,
        key: &str,
        Opened { clear, serial }: &Opened,
    ) -> Result<Vec<u8>, String> {
        let mut envelope = if key.starts_with(RECORDS) {
            json::parse(clear)?
        } else {
            Envelope::default()
        };
        let (epoch, signer, nonce) = (self.epochs.len(), identity.key(), nonce_with(*serial));
        let aad = &self.associated(key, &envelope, epoch, &signer);
        let data = self
            .cipher(epoch)
            .encrypt(&nonce, Payload { msg: clear, aad })
            .map_err(|_| "is too large to be sealed")?;
        let signature = identity.sign("object", &[aad, &nonce, &data]);
        envelope.seal = Some(Seal {
            epoch,
            signer,
            nonce: to_base64(nonce),
            data: to_base64(data),
            signature,
        });
        Ok(json::pretty(&envelope).into_bytes())
    }

    /// Decrypts and verifies an object.
    pub(crate) fn open(&self, key: &str, bytes: &[u8]) -> Result<Opened, String> {
        let (opened, proof) = self.decrypt(key, bytes)?;
        proof.holds().then_some(opened).ok_or_else(altered)
    }

    /// Opens many objects in place. Returns the highest serial among them. Changes none and returns
    /// `None` if one does not open.
    pub(crate) fn open_many(&self, objects: Vec<(&str, &mut Vec<u8>)>) -> Option<u32> {
        let decrypted: Result<Vec<_>, _> = objects
            .iter()
            .map(|(key, bytes)| self.decrypt(key, bytes))
            .collect();
        match decrypted {
            Ok(all) if Proof::all_hold(all.iter().map(|(_, proof)| proof)) => {
                let mut serial = 0;
                for ((_, bytes), (opened, _)) in objects.into_iter().zip(all) {
                    *bytes = opened.clear;
                    serial = serial.max(opened.serial);
                }
                Some(serial)
            }
            _ => None,
        }
    }

    fn decrypt(&self, key: &str, bytes: &[u8]) -> Result<(Opened, Proof), String> {
        let envelope: Envelope = json::parse(bytes)?;
        let seal = envelope
            .seal
            .as_ref()
            .ok_or_else(|| format!("is not sealed, though the state is; {PUT_BACK}"))?;
        let Some((signer, _)) = self
            .signers
            .get(&seal.signer)
            .filter(|(_, last)| (1..=*last).contains(&seal.epoch))
        else {
            return Err(format!(
                "is signed by {:?}, which may not write this state; {PUT_BACK}",
                seal.signer
            ));
        };
        let open = || {
            let (nonce, data): ([u8; 24], Vec<u8>) =
                (from_base64(&seal.nonce)?, from_base64(&seal.data)?);
            let aad = &self.associated(key, &envelope, seal.epoch, &seal.signer);
            let proof = signer.proof("object", &[aad, &nonce, &data], &seal.signature)?;
            let clear = self
                .cipher(seal.epoch)
                .decrypt(&nonce.into(), Payload { msg: &data, aad });
            let (mut clear, serial) = (clear.ok()?, serial_in(&nonce));
            if key.starts_with(LOG) {
                clear = self.with_true_signer(&seal.signer, clear);
            }
            Some((Opened { clear, serial }, proof))
        };
        open().ok_or_else(altered)
    }

    /// Makes a transaction name the key that signed it, whatever it claims. Only an admin may name
    /// another key: a rekey signs all transactions again.
    fn with_true_signer(&self, key: &str, clear: Vec<u8>) -> Vec<u8> {
        let member = self.keyring.former.find(key);
        let member = member.or(self.keyring.members.find(key));
        let writer = member.filter(|member| member.role != Role::Admin);
        let signer = writer.map(|writer| writer.clone().into());
        match signer.as_ref().map(|_| Transaction::parse(&clear)) {
            Some(Ok(claimed)) if claimed.signer != signer => {
                Transaction { signer, ..claimed }.to_text().into()
            }
            _ => clear,
        }
    }

    fn cipher(&self, epoch: usize) -> XChaCha20Poly1305 {
        XChaCha20Poly1305::new(&self.epochs[epoch - 1].into())
    }

    /// Returns the data that is authenticated and not encrypted.
    fn associated(&self, key: &str, header: &Envelope, epoch: usize, signer: &str) -> Vec<u8> {
        let fields = (
            &self.keyring.lineage,
            key,
            &header.addr,
            header.revision,
            &header.generation,
            epoch,
            signer,
        );
        serde_json::to_vec(&fields).expect("texts and numbers are JSON")
    }
}
