//! A record's summary of the provider configuration that made its object.
//!
//! It tells accounts and regions apart without holding a secret, or a digest of one.

use crate::hash::HIDDEN_CONFIG;
use crate::json::{Fields, Writer};
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The configuration of a provider instance, in the form that may be recorded.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ProviderConfig {
    /// The digest of the values that are not secret, or [`HIDDEN_CONFIG`] if all are secret. It is
    /// `None` for an empty configuration.
    pub digest: Option<String>,
    /// The origins of the secrets that the digest leaves out. It is `None` for an empty
    /// configuration, and if they were not recorded.
    pub secrets: Option<Arc<SecretOrigins>>,
    /// The digest of the text and the plain values that are combined with those secrets. It shows
    /// an edit, but is not used to tell instances apart.
    pub plain_parts: Option<String>,
}

/// Says where the secrets of a provider's configuration come from.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct SecretOrigins {
    /// For the path of each secret, the variables and fields that it reads, sorted.
    pub origins: BTreeMap<String, Vec<String>>,
    /// True if a secret is written in place or computed, so that another one with the same origins
    /// may have another value.
    pub is_computed: bool,
}

/// The field `provider_secrets` of a record.
#[derive(Deserialize)]
struct StoredOrigins {
    instance: String,
    origins: BTreeMap<String, Vec<String>>,
    computed: bool,
    plain_parts: Option<String>,
}

impl ProviderConfig {
    /// The configuration of an instance that sets nothing.
    pub const EMPTY: Self = Self {
        digest: None,
        secrets: None,
        plain_parts: None,
    };

    /// The arguments that only label a job's login, at any depth of a configuration.
    pub const SESSION_LABELS: [&str; 2] = ["session_name", "role_session_name"];

    /// Returns true if the instance sets nothing but secrets.
    pub fn is_hidden(&self) -> bool {
        self.digest.as_deref() == Some(HIDDEN_CONFIG)
    }

    /// Returns true if both say where their secrets come from, and they disagree.
    pub fn has_other_origins(&self, other: &Self) -> bool {
        match (&self.secrets, &other.secrets) {
            (Some(own), Some(other)) => own.origins != other.origins,
            _ => false,
        }
    }

    /// Writes its fields. `instance` is the key of the provider instance.
    pub(super) fn put(&self, instance: &str, out: &mut Writer) {
        let digest = self.digest.as_ref().filter(|_| !self.is_hidden());
        out.put_some("provider_config", digest);
        out.put_if("provider_config_hidden", self.is_hidden());

        if let Some(secrets) = &self.secrets {
            let mut stored = json!({
                "computed": secrets.is_computed,
                "instance": instance,
                "origins": secrets.origins,
            });
            if let Some(digest) = &self.plain_parts {
                stored["plain_parts"] = digest.as_str().into();
            }
            out.put("provider_secrets", stored);
        }
    }

    /// Takes the fields that [`Self::put`] wrote.
    pub(super) fn parse(instance: &str, fields: &mut Fields<'_>) -> Result<Self, String> {
        let digest: Option<String> = fields.optional("provider_config")?;
        let is_hidden = fields.optional("provider_config_hidden")? == Some(true);

        // The origins hold only for the instance that they name.
        let stored: Option<StoredOrigins> = fields.optional("provider_secrets")?;
        let stored = stored.filter(|stored| stored.instance == instance);
        let plain_parts = stored.as_ref().and_then(|it| it.plain_parts.clone());
        let secrets = stored.map(|stored| SecretOrigins {
            origins: stored.origins,
            is_computed: stored.computed,
        });

        Ok(Self {
            digest: digest.or_else(|| is_hidden.then(|| HIDDEN_CONFIG.to_owned())),
            secrets: secrets.map(Arc::new),
            plain_parts,
        })
    }
}
