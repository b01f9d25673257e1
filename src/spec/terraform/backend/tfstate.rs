//! The name of a state file, and of what lies beside it: its lock, and pravo's own state.

mod migrate;

use super::Server;
use pravo_model::file_path::clean;
use pravo_model::hash::sha256_hex;
use pravo_model::meta::{Cloud, is_prefix};
use pravo_model::{BucketLocation, StateLocation};
use pravo_terraform::{FileKind, Host};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::path::{Path, PathBuf};

pub(super) const DEFAULT_FILE: &str = "terraform.tfstate";

/// The directory, beside those of the local workspaces, that holds pravo's states of them.
pub const SHELTER: &str = ".pravo";

/// A state file of Terraform.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tfstate {
    /// Its bucket, without a prefix, if it is in one.
    pub bucket: Option<BucketLocation>,
    /// Its server, if it is on one.
    #[serde(default)]
    pub server: Option<Server>,
    /// Its key in the bucket, its name on the server, or its path from the root.
    pub path: String,
    /// Its workspace, unless that is the default one.
    workspace: Option<String>,
    /// The path of the default workspace.
    default_path: String,
    /// The texts before and after the name of any other workspace, as the settings give them.
    around_workspace: (String, String),
}

impl Tfstate {
    /// Returns the file of the default workspace.
    pub(super) fn new(
        bucket: Option<BucketLocation>,
        path: String,
        around_workspace: (String, String),
    ) -> Self {
        Self {
            bucket,
            server: None,
            default_path: path.clone(),
            path,
            workspace: None,
            around_workspace,
        }
    }

    pub(super) fn in_workspace(&self, name: &str) -> Self {
        let workspace = Some(name.to_owned()).filter(|it| it != "default");
        let (before, after) = &self.around_workspace;
        let path = match &workspace {
            None => self.default_path.clone(),
            Some(_) if self.server.as_ref().is_some_and(|it| it.has_one_state) => {
                self.default_path.clone()
            }
            // Terraform joins the parts of such a key as a path.
            Some(_) if self.cloud() == Some(Cloud::Aws) => clean(&format!("{before}{name}{after}")),
            Some(_) => format!("{before}{name}{after}"),
        };
        Self {
            path,
            workspace,
            ..self.clone()
        }
    }

    /// Returns the texts before and after the name of a workspace, in the path of any but the
    /// default one.
    pub fn around_workspace(&self) -> (String, String) {
        let path = self.in_workspace("\0").path;
        let (before, after) = path.split_once('\0').unwrap_or((&path, ""));
        (before.to_owned(), after.to_owned())
    }

    /// Returns true if it is a file on this machine.
    pub fn is_local(&self) -> bool {
        self.bucket.is_none() && self.server.is_none()
    }

    /// Returns false if its server has no state for this workspace, whatever it holds.
    pub fn has_valid_workspace(&self) -> bool {
        match &self.server {
            // The name in a `cloud` block is the workspace itself.
            Some(server) if server.has_one_state => {
                self.workspace.is_none() || server.kind == "cloud"
            }
            Some(_) => self.workspace.is_some(),
            None => true,
        }
    }

    /// Returns the default location of pravo's state.
    pub fn state_beside(&self, host: &dyn Host) -> StateLocation {
        let has_state = |directory: &Path| {
            let meta = directory.join("meta.json");
            matches!(host.kind(&meta.to_string_lossy()), Ok(FileKind::File))
        };
        match (self.usual_state(), self.sheltered_state()) {
            // Terraform has deleted the directory of the workspace, with the link in it.
            (StateLocation::Local(usual), Some(sheltered))
                if !has_state(&usual) && has_state(&sheltered) =>
            {
                StateLocation::Local(sheltered)
            }
            (usual, _) => usual,
        }
    }

    /// Returns the location of pravo's state that follows from the name of the file alone. A server
    /// can't hold such a state, so its location is one that stays empty.
    pub fn usual_state(&self) -> StateLocation {
        if self.server.is_some() {
            let digest = sha256_hex(self.path.as_bytes());
            return StateLocation::Local(format!("{SHELTER}/no-state/{}", &digest[..16]).into());
        }
        if self.has_plain_name() || self.bucket.is_none() {
            return self.state_named_after(&self.path);
        }

        // Stores and proxies normalise empty path segments and dots, so objects below such a key
        // could not be listed.
        let names = self.path.split('/').map(|name| match name {
            "" => "%2F".to_owned(),
            "." | ".." => name.replace('.', "%2E"),
            _ => name.replace(' ', "%20"),
        });
        self.state_named_after(&Vec::from_iter(names).join("/"))
    }

    /// Returns true for the file that a folder without a backend has in this workspace.
    pub fn is_default_file(&self) -> bool {
        let default = match &self.workspace {
            Some(name) => format!("{DEFAULT_FILE}.d/{name}/{DEFAULT_FILE}"),
            None => DEFAULT_FILE.to_owned(),
        };
        self.is_local() && self.path == default
    }

    /// Returns true if objects can be listed below its key.
    pub fn has_plain_name(&self) -> bool {
        is_prefix(&self.path)
            && (self.cloud() == Some(Cloud::Aws) || !self.path.starts_with(['/', ' ']))
    }

    /// Returns the directory in which the state of a local workspace is safe from Terraform, which
    /// deletes the directory of a workspace that it takes to be empty.
    pub fn sheltered_state(&self) -> Option<PathBuf> {
        let name = self.workspace.as_ref().filter(|_| self.is_local())?;
        let (before, _) = &self.around_workspace;
        Some(format!("{before}{SHELTER}/{name}.state").into())
    }

    /// Returns the key or the path of the file that exists while Terraform holds its lock. On Azure
    /// there is none, because Terraform leases the state itself.
    pub fn lock_path(&self) -> Option<String> {
        let path = &self.path;
        match self.cloud() {
            Some(Cloud::Aws) => Some(format!("{path}.tflock")),
            Some(Cloud::Azure) => None,
            Some(Cloud::Google) => Some(format!("{}.tflock", path.strip_suffix(".tfstate")?)),
            None if self.server.is_some() => None,
            None => Some(match path.rsplit_once('/') {
                Some((directory, name)) => format!("{directory}/.{name}.lock.info"),
                None => format!(".{path}.lock.info"),
            }),
        }
    }

    fn state_named_after(&self, path: &str) -> StateLocation {
        match &self.bucket {
            Some(bucket) => StateLocation::Bucket(Box::new(BucketLocation {
                prefix: format!("{path}.pravo/"),
                ..bucket.clone()
            })),
            None if Path::new(path).ends_with(DEFAULT_FILE) => {
                StateLocation::Local(Path::new(path).with_file_name("pravo.state"))
            }
            None => StateLocation::Local(format!("{path}.pravo").into()),
        }
    }

    fn cloud(&self) -> Option<Cloud> {
        self.bucket.as_ref().map(|bucket| bucket.cloud)
    }
}

impl fmt::Display for Tfstate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.bucket {
            Some(bucket) => write!(f, "{bucket}/{}", self.path),
            // A remembered address may have its query, and that a token.
            None if self.server.is_some() => {
                f.write_str(self.path.split('?').next().unwrap_or_default())
            }
            None => f.write_str(&self.path),
        }
    }
}
