//! The place of a state in Terraform's backend.
//!
//! [`Place::new`] is the one function that turns settings into a place. The folder remembers its
//! result, and the state remembers the digest. Everything else only compares two places.

use super::written::{self, Written};
use super::{Tfstate, kinds};
use pravo_model::hash::sha256_hex;
use pravo_model::{BucketLocation, Entries};
use pravo_terraform::{Host, RemoteState};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// The settings that tell the states of one kind of backend apart, without any credentials.
pub(super) type Names = BTreeMap<String, String>;

/// Stands for the query of an address, before its digest. A query may hold a key under any name.
const HIDDEN_QUERY: &str = "?sha256:";

/// The place of one workspace's state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Place {
    /// The type of the backend, such as `s3`.
    pub kind: String,
    /// The name of the workspace.
    pub workspace: String,
    /// The state file, unless it is in a backend that pravo never contacts.
    pub tfstate: Option<Tfstate>,
    names: Names,
    /// A workspace and its digest, if `names` hides a query from which that is computed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    digest_with_query: Option<(String, String)>,
}

impl Place {
    /// Returns the place that the settings of a backend and the variables of `host` name.
    ///
    /// # Errors
    /// Returns a sentence if a setting is missing or wrong. It quotes no value.
    pub fn new(
        kind: &str,
        settings: &Entries,
        host: &dyn Host,
        workspace: &str,
    ) -> Result<Self, String> {
        let settings = Written::new(kind, settings, host);
        let (tfstate, names) = kinds::locate(kind, &settings)?;
        let place = Self {
            tfstate,
            names,
            ..Self::unknown(kind)
        };
        let mut place = place.in_workspace(workspace);

        let hidden = place.names_without_query();
        if hidden != place.names {
            place.digest_with_query = Some((workspace.to_owned(), place.digest()));
            place.names = hidden;
        }
        Ok(place)
    }

    /// Returns its names, with a digest in place of the query of an address.
    fn names_without_query(&self) -> Names {
        let mut names = self.names.clone();
        if let Some(address) = names
            .get_mut("address")
            .filter(|it| !it.contains(HIDDEN_QUERY))
            && let Some((start, query)) = address.split_once('?')
        {
            *address = format!("{start}{HIDDEN_QUERY}{}", sha256_hex(query.as_bytes()));
        }
        names
    }

    /// Gives a remembered place on a server the settings that `init` has saved. Those of the block
    /// are lost, so the login may still be incomplete.
    pub fn with_saved_settings(&self, saved: &Entries, host: &dyn Host) -> Self {
        let mut settings = saved.clone();
        for (name, value) in &self.names {
            if settings.get(name).is_none() && !value.contains(HIDDEN_QUERY) {
                settings.insert(name.as_str(), value.as_str().into());
            }
        }
        let restored = Self::new(&self.kind, &settings, host, &self.workspace).ok();
        let restored = restored
            .filter(|it| it.has_same_backend(self))
            .and_then(|it| it.tfstate?.server);

        let mut place = self.clone();
        if let Some(server) = place.tfstate.as_mut().and_then(|it| it.server.as_mut())
            && let Some(restored) = restored.filter(|_| !server.has_all_settings)
        {
            *server = restored;
            server.has_all_settings = false;
        }
        place
    }

    /// Returns a place of which only the type of the backend is known.
    pub fn unknown(kind: &str) -> Self {
        Self {
            kind: kind.to_owned(),
            workspace: "default".to_owned(),
            tfstate: None,
            names: Names::new(),
            digest_with_query: None,
        }
    }

    /// Returns the state file that a `terraform_remote_state` names.
    ///
    /// # Errors
    /// Returns a sentence if its settings are wrong, or pravo can't read its backend.
    pub fn of_remote(state: &RemoteState, host: &dyn Host) -> Result<Tfstate, String> {
        let RemoteState {
            backend,
            settings,
            workspace,
        } = state;
        let required = kinds::required(backend);
        if let Some(name) = required.iter().find(|name| settings.get(name).is_none()) {
            return Err(format!("config: {name} is not set"));
        }

        written::check_supported(backend, settings, host)?;
        Self::new(backend, settings, host, workspace)?
            .tfstate
            .ok_or_else(|| match backend.as_str() {
                "http" => "config: address is not set".to_owned(),
                "cloud" | "remote" => "config: organization is not set".to_owned(),
                _ => format!("pravo does not support the backend {backend} yet"),
            })
    }

    /// Returns the place of another workspace in the same backend.
    pub fn in_workspace(&self, workspace: &str) -> Self {
        Self {
            workspace: workspace.to_owned(),
            tfstate: self.tfstate.as_ref().map(|it| it.in_workspace(workspace)),
            ..self.clone()
        }
    }

    /// Restores the endpoint and the credentials of a remembered place. Secrets are never saved, so
    /// the credentials are taken from `now`.
    pub fn reachable_from(&self, now: &Self) -> Self {
        let mut place = self.clone();
        let theirs = now.tfstate.as_ref().and_then(|it| it.bucket.as_ref());
        let Some(bucket) = place.tfstate.as_mut().and_then(|it| it.bucket.as_mut()) else {
            return place;
        };

        if self.endpoint() != now.endpoint() {
            bucket.endpoint = bucket
                .endpoint
                .take()
                .or(self.endpoint().map(str::to_owned));
        } else if let Some(theirs) = theirs
            && (theirs.cloud, &theirs.account) == (bucket.cloud, &bucket.account)
        {
            bucket.keys = bucket.keys.take().or(theirs.keys.clone());
            bucket.settings.add_secrets_of(&theirs.settings);
        }
        place
    }

    /// Returns true if two places differ at most in their workspaces.
    pub fn has_same_backend(&self, other: &Self) -> bool {
        self.kind == other.kind && self.names_without_query() == other.names_without_query()
    }

    /// Returns the names of the settings in which two places of one kind of backend differ.
    pub fn differences<'a>(&'a self, other: &'a Self) -> BTreeSet<&'a str> {
        let names = self.names.keys().chain(other.names.keys());
        names
            .filter(|name| {
                self.kind == other.kind && self.names.get(*name) != other.names.get(*name)
            })
            .map(String::as_str)
            .collect()
    }

    /// Returns the URL of the store, if it is not the usual one of its cloud.
    pub fn endpoint(&self) -> Option<&str> {
        self.names.get(kinds::ENDPOINT).map(String::as_str)
    }

    /// Returns the digest that a state keeps of its place. It must stay the same in all releases.
    pub fn digest(&self) -> String {
        if let Some((_, digest)) = self
            .digest_with_query
            .as_ref()
            .filter(|it| it.0 == self.workspace)
        {
            return digest.clone();
        }
        let parts = serde_json::json!([self.kind, self.names, self.workspace]);
        sha256_hex(parts.to_string().as_bytes())
    }
}

/// Returns the credentials of the key provider `aws_kms`, as those of a bucket that is never asked.
/// Its settings for logging in are those of the backend `s3`.
///
/// # Errors
/// Returns a sentence if a setting is wrong or unsupported. It quotes no value.
pub fn kms_login(settings: &Entries, host: &dyn Host) -> Result<BucketLocation, String> {
    const OWN: [&str; 4] = [
        "kms_key_id",
        "encryption_context",
        "key_spec",
        "encrypted_metadata_alias",
    ];

    let mut of_s3 = Entries::from_iter([("bucket", "kms".into()), ("key", "kms".into())]);
    for (name, value) in settings {
        if !OWN.contains(&name) {
            of_s3.insert(name, value.clone());
        }
    }

    written::check_supported("s3", &of_s3, host)?;
    let (tfstate, _) = kinds::locate("s3", &Written::new("s3", &of_s3, host))?;
    Ok(tfstate.and_then(|it| it.bucket).unwrap_or_default())
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (&self.tfstate, self.endpoint()) {
            (Some(tfstate), Some(endpoint)) => write!(f, "{tfstate} at {endpoint}"),
            (Some(tfstate), None) => tfstate.fmt(f),
            (None, _) => write!(f, "the backend {}", self.kind),
        }
    }
}
