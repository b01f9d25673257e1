//! Opens the state files that OpenTofu has encrypted, with the keys that the folder names.
//!
//! The text stays in memory. pravo's own state is protected by its seal, so such a file is imported
//! only into a sealed state.

use super::Folder;
use crate::error::Error;
use crate::tfstate::encrypted::{Envelope, decoded};
use pravo_model::hash::sha256_hex;
use pravo_model::{Data, Diagnostic};
use pravo_spec::terraform::{Backend, Tfstate, kms_login};
use pravo_store::State;
use pravo_terraform::{Encrypted, StateKey};
use std::sync::PoisonError;

impl Folder<'_> {
    /// Returns the text inside an encrypted state file, or `None` if the file is not encrypted.
    pub(super) fn decrypt(
        &self,
        place: &Tfstate,
        text: &str,
        files: Encrypted,
    ) -> Result<Option<String>, Error> {
        let Some(envelope) = Envelope::parse(text) else {
            return Ok(None);
        };

        // A key takes long to derive, and a command reads the same file several times.
        let digest = sha256_hex(text.as_bytes());
        let opened = || {
            self.folder_facts
                .decrypted
                .lock()
                .unwrap_or_else(PoisonError::into_inner)
        };
        if let Some(known) = opened().get(&digest) {
            return Ok(Some(known.clone()));
        }

        let keys = self
            .read_root()?
            .state_keys(files)
            .map_err(Error::Specification)?;
        let mut reasons = Vec::new();
        for key in keys.iter().flatten() {
            match self
                .key_of(&envelope, key)
                .and_then(|it| Ok(envelope.open(&it, &key.aad)?))
            {
                Ok(clear) => {
                    opened().insert(digest, clear.clone());
                    return Ok(Some(clear));
                }
                Err(problem) => reasons.push(format!("{}: {problem}", key.address)),
            }
        }

        if let Some(Err(unusable)) = keys.iter().find(|it| it.is_err()) {
            let tried = reasons.into_iter().map(Diagnostic::error);
            return Err(Error::Specification(
                tried.chain(unusable.clone()).collect(),
            ));
        }
        if keys.is_empty() {
            reasons.push(
                "neither an encryption block nor TF_ENCRYPTION has a method for it".to_owned(),
            );
        }
        Err(Error::failed(format!(
            "{place} is encrypted, and no key opens it; {}",
            reasons.join("; ")
        )))
    }

    /// Fails if the folder wants an encrypted state file, and has no fallback for one in the clear.
    /// Somebody without the key could have put such a file there.
    pub(super) fn refuse_clear_file(
        &self,
        backend: &Backend,
        place: &Tfstate,
    ) -> Result<(), Error> {
        if !self.has_encryption(backend)?
            || self
                .read_root()?
                .allows_clear_state()
                .map_err(Error::Specification)?
        {
            return Ok(());
        }
        let error = Diagnostic::error(format!(
            "{place} is not encrypted, and the folder asks for encryption"
        ));
        Err(Error::Failed(vec![error.with_help(
            "if that file is right, add a fallback with the method unencrypted, without enforced",
        )]))
    }

    /// Returns true if the folder or `TF_ENCRYPTION` wants the root's own state encrypted.
    pub(super) fn has_encryption(&self, backend: &Backend) -> Result<bool, Error> {
        if !self.mentions_encryption(backend) || backend.is_bypassed {
            return Ok(false);
        }
        if let Some(known) = self.folder_facts.is_encrypted.get() {
            return Ok(*known);
        }

        let is_encrypted = self
            .read_root()?
            .encrypts_state()
            .map_err(Error::Specification)?;
        Ok(*self.folder_facts.is_encrypted.get_or_init(|| is_encrypted))
    }

    fn mentions_encryption(&self, backend: &Backend) -> bool {
        backend.encryption.is_some() || self.platform.variable("TF_ENCRYPTION").is_some()
    }

    /// Fails if the folder wants its saved plans encrypted, which only a sealed state does.
    pub(crate) fn refuse_clear_plan(&self) -> Result<(), Error> {
        let settings = self.settings()?;
        let Some(backend) = settings
            .backend
            .as_ref()
            .filter(|it| self.mentions_encryption(it))
        else {
            return Ok(());
        };
        let is_wanted = self
            .read_root()?
            .encrypts_plans()
            .map_err(Error::Specification)?;
        if !is_wanted || self.storage.open_as_stored(&settings.state)?.is_sealed() {
            return Ok(());
        }

        let error = Diagnostic::error(format!(
            "the folder asks for encrypted plans, and {} is not sealed",
            settings.state
        ));
        let help = format!("run {}", self.command("protect init --encrypt"));
        Err(Error::Failed(vec![
            error.at(backend.encryption.as_ref()).with_help(help),
        ]))
    }

    /// Fails if a flag would write records of an encrypted state into a clear file.
    pub(crate) fn refuse_clear_copy(&self, flag: &str) -> Result<(), Error> {
        match &self.settings()?.backend {
            Some(backend) if self.has_encryption(backend)? => Err(Error::failed(format!(
                "the folder asks for encryption, and {flag} would write its state in the clear; \
                 leave that flag out"
            ))),
            _ => Ok(()),
        }
    }

    /// Returns true if the folder or an encrypted file asks for a seal that a state lacks.
    pub(super) fn lacks_seal(
        &self,
        backend: &Backend,
        state: &State,
        has_encrypted_file: bool,
    ) -> Result<bool, Error> {
        Ok(!state.is_sealed() && (has_encrypted_file || self.has_encryption(backend)?))
    }

    /// Fails if a state is not sealed, although the folder or an encrypted file asks for that.
    pub(super) fn require_seal(
        &self,
        backend: &Backend,
        state: &State,
        has_encrypted_file: bool,
    ) -> Result<(), Error> {
        if !self.lacks_seal(backend, state, has_encrypted_file)? {
            return Ok(());
        }
        let error = Diagnostic::error(format!(
            "the folder asks for encryption, and {} is not sealed",
            state.location()
        ));
        let help = format!("run {}", self.command("protect init --encrypt"));
        Err(Error::Failed(vec![
            error.at(backend.encryption.as_ref()).with_help(help),
        ]))
    }

    fn key_of(&self, envelope: &Envelope, key: &StateKey) -> Result<Vec<u8>, Error> {
        let text = |name: &str| key.settings.get(name).and_then(Data::as_str);
        let required = |name: &str| text(name).ok_or_else(|| format!("{name} is not set"));
        let name_in_file = text("encrypted_metadata_alias").unwrap_or(&key.address);

        if key.kind == "pbkdf2" {
            return Ok(envelope.derive_key(name_in_file, required("passphrase")?)?);
        }

        let wrapped = envelope.wrapped_key(name_in_file)?;
        let kms = self
            .storage
            .new_bucket(&kms_login(&key.settings, self.host())?, None)?;
        let context = key
            .settings
            .get("encryption_context")
            .unwrap_or(&Data::Null);
        let context = pravo_model::json::to_plain(context)
            .map_err(|_| Error::failed("encryption_context: want a map of strings"))?;
        let answer = self.wait(kms.decrypt(required("kms_key_id")?, &wrapped, context));
        Ok(decoded(&answer?)?)
    }
}
