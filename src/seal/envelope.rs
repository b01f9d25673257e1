//! One sealed object: encrypted with the store key, bound to its place, and signed.

use crate::identity::Proof;
use crate::roster::Keys;
use crate::{Identity, from_base64, to_base64};
use chacha20poly1305::aead::{Aead, Generate, KeyInit, Payload};
use chacha20poly1305::{XChaCha20Poly1305, XNonce};
use pravo_state::json;
use pravo_store::RECORDS;
use serde::{Deserialize, Serialize};

const PUT_BACK: &str = "put it back from a copy of the state, or remove it";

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

/// The epoch of an object; nothing for one in the clear.
pub(crate) fn epoch(bytes: &[u8]) -> Option<usize> {
    Some(json::parse::<Envelope>(bytes).ok()?.seal?.epoch)
}

fn altered() -> String {
    format!("does not match its signature: it was altered or comes from another place; {PUT_BACK}")
}

impl Keys {
    pub(crate) fn seal(
        &self,
        identity: &Identity,
        key: &str,
        clear: &[u8],
    ) -> Result<Vec<u8>, String> {
        let mut envelope = if key.starts_with(RECORDS) {
            json::parse(clear)?
        } else {
            Envelope::default()
        };
        let (epoch, signer, nonce) = (self.epochs.len(), identity.key(), XNonce::generate());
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
    pub(crate) fn open(&self, key: &str, bytes: &[u8]) -> Result<Vec<u8>, String> {
        let (clear, proof) = self.decrypt(key, bytes)?;
        proof.holds().then_some(clear).ok_or_else(altered)
    }

    /// Opens many objects in place. Changes none and returns false if one does not open.
    pub(crate) fn open_many(&self, objects: Vec<(&str, &mut Vec<u8>)>) -> bool {
        let decrypted: Result<Vec<_>, _> = objects
            .iter()
            .map(|(key, bytes)| self.decrypt(key, bytes))
            .collect();
        match decrypted {
            Ok(all) if Proof::all_hold(all.iter().map(|(_, proof)| proof)) => {
                for ((_, bytes), (clear, _)) in objects.into_iter().zip(all) {
                    *bytes = clear;
                }
                true
            }
            _ => false,
        }
    }

    fn decrypt(&self, key: &str, bytes: &[u8]) -> Result<(Vec<u8>, Proof), String> {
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
            Some((clear.ok()?, proof))
        };
        open().ok_or_else(altered)
    }

    fn cipher(&self, epoch: usize) -> XChaCha20Poly1305 {
        XChaCha20Poly1305::new(&self.epochs[epoch - 1].into())
    }

    /// The data that is authenticated and not encrypted.
    fn associated(&self, key: &str, header: &Envelope, epoch: usize, signer: &str) -> Vec<u8> {
        let fields = (
            &self.roster.lineage,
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
