//! Finds where Terraform keeps the state of a folder, and from that where pravo keeps its own.

use super::{Initialised, Options};
use crate::settings::parse_duration;
use crate::specification::{is_bucket_name, is_endpoint, is_prefix};
use crate::{Position, SpecErrors};
use pravo_state::meta::{AssumeRole, Encryption};
use pravo_state::{BucketLocation, Data, Entries, StateLocation, StaticKeys};
use pravo_terraform::{Configuration, RemoteState};
use serde::{Deserialize, Serialize};
use std::path::Path;

const DEFAULT_FILE: &str = "terraform.tfstate";

/// The settings that say which state it is.
const PLACE: [&str; 5] = [
    "bucket",
    "key",
    "workspace_key_prefix",
    "path",
    "workspace_dir",
];

/// The settings of `s3` that concern only Terraform's own locks, retries and checks.
const WITHOUT_EFFECT: [&str; 12] = [
    "dynamodb_table",
    "dynamodb_endpoint",
    "iam_endpoint",
    "use_lockfile",
    "lock_tags",
    "max_retries",
    "retry_mode",
    "skip_credentials_validation",
    "skip_metadata_api_check",
    "skip_region_validation",
    "skip_requesting_account_id",
    "skip_s3_checksum",
];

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
        let mut missing = ["bucket", "key"]
            .into_iter()
            .filter(|name| state.settings.get(name).is_none());
        if let Some(name) = missing.next().filter(|_| state.backend == "s3") {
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

    /// Returns the key or the path of the file that exists while Terraform holds its lock.
    pub fn lock_path(&self) -> String {
        match (&self.bucket, self.path.rsplit_once('/')) {
            (Some(_), _) => format!("{}.tflock", self.path),
            (None, Some((directory, name))) => format!("{directory}/.{name}.lock.info"),
            (None, None) => format!(".{}.lock.info", self.path),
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
            "local" => local(&mut settings)?,
            "s3" => s3(&mut settings)?,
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

fn local(settings: &mut Written) -> Result<Tfstate, String> {
    let directory = settings
        .text("workspace_dir")?
        .unwrap_or_else(|| format!("{DEFAULT_FILE}.d"));
    Ok(Tfstate {
        bucket: None,
        path: settings
            .text("path")?
            .unwrap_or_else(|| DEFAULT_FILE.to_owned()),
        around_workspace: (format!("{directory}/"), format!("/{DEFAULT_FILE}")),
    })
}

fn s3(settings: &mut Written) -> Result<Tfstate, String> {
    settings.0.retain(|name, value| {
        !WITHOUT_EFFECT.contains(&name) && (name, value.as_str()) != ("acl", Some("private"))
    });
    let key = settings.required("key", is_prefix)?;
    let before_workspace = match settings
        .0
        .remove("workspace_key_prefix")
        .as_ref()
        .and_then(Data::as_str)
    {
        Some("") => String::new(),
        prefix => format!("{}/", prefix.unwrap_or("env:")),
    };

    let endpoint = settings
        .nested("endpoints")?
        .text("s3")?
        .or(settings.text("endpoint")?);
    let endpoint = endpoint.map(|it| {
        if it.contains("://") {
            it
        } else {
            format!("https://{it}")
        }
    });
    if endpoint.as_deref().is_some_and(|it| !is_endpoint(it)) {
        return Err("the endpoint is not a URL without a password".to_owned());
    }
    let keys = match (settings.text("access_key")?, settings.text("secret_key")?) {
        (Some(access), Some(secret)) => Some(StaticKeys { access, secret }),
        (None, None) => None,
        _ => return Err("want both access_key and secret_key, or neither".to_owned()),
    };
    let encryption = settings
        .text("kms_key_id")?
        .map_or(Encryption::Managed, Encryption::Kms);
    let mut role = settings.nested("assume_role")?;

    let bucket = BucketLocation {
        bucket: settings.required("bucket", is_bucket_name)?,
        prefix: String::new(),
        region: settings.text("region")?,
        endpoint,
        path_style: settings.flag("use_path_style")? | settings.flag("force_path_style")?,
        profile: settings.text("profile")?,
        encryption: settings.flag("encrypt")?.then_some(encryption),
        assume_role: assume_role(&mut role)?.or(assume_role(settings)?),
        keys,
    };
    role.finish()?;
    Ok(Tfstate {
        bucket: Some(bucket),
        around_workspace: (before_workspace, format!("/{key}")),
        path: key,
    })
}

/// Reads `assume_role`, or the older settings of the same names beside it.
fn assume_role(settings: &mut Written) -> Result<Option<AssumeRole>, String> {
    let Some(role_arn) = settings.text("role_arn")? else {
        return Ok(None);
    };

    let duration = settings
        .text("duration")?
        .map(|it| parse_duration(&it).ok_or("want a duration such as 1h"));
    Ok(Some(AssumeRole {
        role_arn,
        session_name: settings.text("session_name")?,
        external_id: settings.text("external_id")?,
        duration: duration.transpose()?,
        policy: settings.text("policy")?,
    }))
}

/// The settings that have not been read yet. No error quotes a value.
#[derive(Default)]
struct Written(Entries);

impl Written {
    fn complete(&mut self, kind: &str, initialised: &Initialised) -> Result<(), String> {
        const ADVICE: &str =
            "say which state is meant with \"pravo init -reconfigure\" and any -backend-config";
        if initialised.kind != kind {
            return Err(format!(
                "the folder was initialised for {}; {ADVICE}",
                initialised.kind
            ));
        }

        for (name, given) in initialised.settings.iter().filter(|(_, it)| !it.is_null()) {
            let written = self
                .0
                .get(name)
                .filter(|it| !it.is_null() && it.as_str() != Some(""));
            match written.filter(|_| initialised.is_of_terraform) {
                Some(written) if written != given && PLACE.contains(&name) => {
                    return Err(format!(
                        "Terraform was initialised with another {name}; {ADVICE}"
                    ));
                }
                Some(_) => {}
                None => drop(self.0.insert(name, given.clone())),
            }
        }
        Ok(())
    }

    fn text(&mut self, name: &str) -> Result<Option<String>, String> {
        match self.0.remove(name).unwrap_or_default() {
            Data::Null => Ok(None),
            Data::String(text) => Ok(Some(text).filter(|it| !it.is_empty())),
            Data::Bool(flag) => Ok(Some(flag.to_string())),
            Data::Number(number) => Ok(Some(number.to_string())),
            _ => Err(format!("{name}: want a string")),
        }
    }

    fn required(&mut self, name: &str, is_valid: fn(&str) -> bool) -> Result<String, String> {
        match self.text(name)? {
            Some(text) if is_valid(&text) => Ok(text),
            Some(_) => Err(format!("the {name} is not valid")),
            None => Err(format!(
                "{name} is not set; run \"pravo init -backend-config={name}=VALUE\""
            )),
        }
    }

    fn flag(&mut self, name: &str) -> Result<bool, String> {
        match self.text(name)?.as_deref() {
            Some("true" | "1") => Ok(true),
            Some("false" | "0") | None => Ok(false),
            Some(_) => Err(format!("{name}: want true or false")),
        }
    }

    fn nested(&mut self, name: &str) -> Result<Self, String> {
        match self.0.remove(name).unwrap_or_default() {
            Data::Null => Ok(Self::default()),
            Data::Map(entries) => Ok(Self(entries)),
            _ => Err(format!("{name}: want an object")),
        }
    }

    /// Refuses any other setting, since it may be about who can read the state.
    fn finish(&self) -> Result<(), String> {
        match self
            .0
            .iter()
            .find(|(_, value)| !matches!(value, Data::Null | Data::Bool(false)))
        {
            Some((name, _)) => Err(format!(
                "pravo does not support the setting {name}; leave it out, and use the \
                 variables of AWS"
            )),
            None => Ok(()),
        }
    }
}
