//! Finds where Terraform keeps the state of a folder, and from that where pravo keeps its own.

mod kinds;
mod written;

use super::{Initialised, Options};
use crate::{Position, SpecErrors};
use pravo_state::meta::Cloud;
use pravo_state::{BucketLocation, StateLocation};
use pravo_terraform::{Configuration, RemoteState};
use serde::{Deserialize, Serialize};
use std::path::Path;
use written::Written;

const DEFAULT_FILE: &str = "terraform.tfstate";

/// The backend of a folder, for one workspace.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Backend {
    /// Its type, such as `s3`.
    pub kind: String,
    /// The position of its block.
    pub position: Option<Position>,
    /// The name of the workspace.
    pub workspace: String,
    /// Terraform's state, unless it is in a backend that pravo never contacts.
    pub tfstate: Option<Tfstate>,
    /// The position of an `encryption` block, which asks for a sealed state.
    pub encryption: Option<Position>,
}

/// The place of a state file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tfstate {
    /// Its bucket, without a prefix. A local file has none.
    pub bucket: Option<BucketLocation>,
    /// Its key in the bucket, or its path from the root.
    pub path: String,
    /// The texts before and after the name of a workspace, in the path of any but the default one.
    pub around_workspace: (String, String),
}

impl Tfstate {
    /// Returns the place that a `terraform_remote_state` names.
    ///
    /// # Errors
    /// Returns a sentence if its settings are wrong, or pravo can't read its backend.
    pub fn of_remote(state: RemoteState) -> Result<Self, String> {
        let required: &[&str] = match Cloud::of_backend(&state.backend) {
            Some(Cloud::Aws) => &["bucket", "key"],
            Some(Cloud::Azure) => &["storage_account_name", "container_name", "key"],
            Some(Cloud::Google) => &["bucket"],
            None => &[],
        };
        if let Some(name) = required
            .iter()
            .find(|name| state.settings.get(name).is_none())
        {
            return Err(format!("config: {name} is not set"));
        }
        let backend = Backend {
            kind: state.backend,
            position: None,
            workspace: state.workspace,
            tfstate: None,
            encryption: None,
        };
        backend
            .locate(Written(state.settings), None)?
            .ok_or_else(|| format!("pravo does not support the backend {} yet", backend.kind))
    }

    /// Returns the default place of pravo's state.
    pub fn state_beside(&self) -> StateLocation {
        let path = Path::new(&self.path);
        match &self.bucket {
            Some(bucket) => StateLocation::Bucket(
                BucketLocation {
                    prefix: format!("{}.pravo/", self.path),
                    ..bucket.clone()
                }
                .into(),
            ),
            None if path.ends_with(DEFAULT_FILE) => {
                StateLocation::Local(path.with_file_name("pravo.state"))
            }
            None => StateLocation::Local(format!("{}.pravo", self.path).into()),
        }
    }

    /// Returns the key or the path of the file that exists while Terraform holds its lock. On Azure
    /// there is none, because Terraform marks the state itself.
    pub fn lock_path(&self) -> Option<String> {
        let path = &self.path;
        match self.bucket.as_ref().map(|bucket| bucket.cloud) {
            Some(Cloud::Aws) => Some(format!("{path}.tflock")),
            Some(Cloud::Azure) => None,
            Some(Cloud::Google) => Some(format!("{}.tflock", path.strip_suffix(".tfstate")?)),
            None => Some(match path.rsplit_once('/') {
                Some((directory, name)) => format!("{directory}/.{name}.lock.info"),
                None => format!(".{path}.lock.info"),
            }),
        }
    }
}

impl std::fmt::Display for Tfstate {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match &self.bucket {
            Some(bucket) => write!(f, "{bucket}/{}", self.path),
            None => f.write_str(&self.path),
        }
    }
}

impl Backend {
    pub(super) fn of(
        root: &Configuration,
        options: &Options,
        opens_state: bool,
    ) -> Result<Self, SpecErrors> {
        let mut backend = Self {
            kind: "local".to_owned(),
            position: None,
            workspace: options.inputs.workspace.clone(),
            tfstate: None,
            encryption: root.encryption(),
        };
        if !opens_state {
            return Ok(backend);
        }

        let mut settings = Written::default();
        if let Some(block) = root.backend()? {
            backend.kind = block.kind;
            backend.position = Some(block.position);
            settings.0 = block.settings;
        }
        let located = backend.locate(settings, options.initialised.as_ref());
        backend.tfstate = located.map_err(|problem| {
            SpecErrors::at(
                format!("the backend {}: {problem}", backend.kind),
                backend.position.as_ref(),
            )
        })?;
        Ok(backend)
    }

    fn locate(
        &self,
        mut settings: Written,
        initialised: Option<&Initialised>,
    ) -> Result<Option<Tfstate>, String> {
        if let Some(initialised) = initialised {
            settings.complete(&self.kind, initialised)?;
        }
        let mut tfstate = match self.kind.as_str() {
            "local" => kinds::local(&mut settings)?,
            "s3" => kinds::s3(&mut settings)?,
            "azurerm" => kinds::azurerm(&mut settings)?,
            "gcs" => kinds::gcs(&mut settings)?,
            _ => return Ok(None),
        };
        settings.finish()?;

        if self.workspace != "default" {
            let (before, after) = &tfstate.around_workspace;
            tfstate.path = format!("{before}{}{after}", self.workspace);
        }
        Ok(Some(tfstate))
    }
}
