//! The clouds that can hold a state, and the settings with which pravo logs in to them.
//!
//! The settings have the names and the variables of Terraform's backends.

use SettingKind::{Flag, Secret, Text};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;

/// The kind of store that a bucket is in.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Cloud {
    /// S3, or another store with its interface.
    #[default]
    Aws,
    /// Azure Blob Storage, where a bucket is called a container.
    Azure,
    /// Google Cloud Storage.
    Google,
}

impl Cloud {
    /// Returns the cloud of a backend, such as `gcs`.
    pub fn of_backend(name: &str) -> Option<Self> {
        match name {
            "s3" => Some(Self::Aws),
            "azurerm" => Some(Self::Azure),
            "gcs" => Some(Self::Google),
            _ => None,
        }
    }

    /// Returns its optional settings. Those of AWS are fields of the location.
    pub fn settings(self) -> &'static [Setting] {
        match self {
            Self::Aws => &[],
            Self::Azure => AZURE,
            Self::Google => GOOGLE,
        }
    }

    /// Returns the setting with this name.
    pub fn setting(self, name: &str) -> Option<&'static Setting> {
        self.settings().iter().find(|setting| setting.name == name)
    }
}

/// An optional setting of a backend.
pub struct Setting {
    /// The name of its field.
    pub name: &'static str,
    /// The type of its value.
    pub kind: SettingKind,
    /// The environment variables that stand in for it, in the order in which they count.
    pub variables: &'static [&'static str],
}

/// The type of a [`Setting`].
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum SettingKind {
    /// A string.
    Text,
    /// True or false.
    Flag,
    /// A string that must not be shown or saved.
    Secret,
}

/// The settings that a specification gives, as text. Secrets are never serialised or printed.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CloudSettings {
    plain: BTreeMap<String, String>,
    #[serde(skip)]
    secret: BTreeMap<String, String>,
}

impl CloudSettings {
    /// Sets a value.
    pub fn insert(&mut self, setting: &Setting, value: String) {
        let values = match setting.kind {
            Secret => &mut self.secret,
            Text | Flag => &mut self.plain,
        };
        values.insert(setting.name.to_owned(), value);
    }

    /// Returns a value.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.plain
            .get(name)
            .or(self.secret.get(name))
            .map(String::as_str)
    }

    pub(super) fn has_secrets(&self) -> bool {
        !self.secret.is_empty()
    }
}

impl fmt::Debug for CloudSettings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.plain.fmt(f)
    }
}

const AZURE: &[Setting] = &[
    setting("resource_group_name", Text, &[]),
    setting("subscription_id", Text, &["ARM_SUBSCRIPTION_ID"]),
    setting("tenant_id", Text, &["ARM_TENANT_ID"]),
    setting("environment", Text, &["ARM_ENVIRONMENT"]),
    setting("access_key", Secret, &["ARM_ACCESS_KEY"]),
    setting("sas_token", Secret, &["ARM_SAS_TOKEN"]),
    setting("use_azuread_auth", Flag, &["ARM_USE_AZUREAD"]),
    setting("client_id", Text, &["ARM_CLIENT_ID"]),
    setting("client_id_file_path", Text, &["ARM_CLIENT_ID_FILE_PATH"]),
    setting("client_secret", Secret, &["ARM_CLIENT_SECRET"]),
    setting(
        "client_secret_file_path",
        Text,
        &["ARM_CLIENT_SECRET_FILE_PATH"],
    ),
    setting("use_oidc", Flag, &["ARM_USE_OIDC"]),
    setting("oidc_token", Secret, &["ARM_OIDC_TOKEN"]),
    setting("oidc_token_file_path", Text, &["ARM_OIDC_TOKEN_FILE_PATH"]),
    setting(
        "oidc_request_url",
        Text,
        &[
            "ARM_OIDC_REQUEST_URL",
            "ACTIONS_ID_TOKEN_REQUEST_URL",
            "SYSTEM_OIDCREQUESTURI",
        ],
    ),
    setting(
        "oidc_request_token",
        Secret,
        &[
            "ARM_OIDC_REQUEST_TOKEN",
            "ACTIONS_ID_TOKEN_REQUEST_TOKEN",
            "SYSTEM_ACCESSTOKEN",
        ],
    ),
    setting(
        "ado_pipeline_service_connection_id",
        Text,
        &[
            "ARM_ADO_PIPELINE_SERVICE_CONNECTION_ID",
            "ARM_OIDC_AZURE_SERVICE_CONNECTION_ID",
        ],
    ),
    setting(
        "use_aks_workload_identity",
        Flag,
        &["ARM_USE_AKS_WORKLOAD_IDENTITY"],
    ),
    setting("use_msi", Flag, &["ARM_USE_MSI"]),
    setting("msi_endpoint", Text, &["ARM_MSI_ENDPOINT", "MSI_ENDPOINT"]),
    setting("use_cli", Flag, &["ARM_USE_CLI"]),
];

const GOOGLE: &[Setting] = &[
    setting("access_token", Secret, &["GOOGLE_OAUTH_ACCESS_TOKEN"]),
    setting(
        "credentials",
        Secret,
        &["GOOGLE_BACKEND_CREDENTIALS", "GOOGLE_CREDENTIALS"],
    ),
    setting(
        "impersonate_service_account",
        Text,
        &[
            "GOOGLE_BACKEND_IMPERSONATE_SERVICE_ACCOUNT",
            "GOOGLE_IMPERSONATE_SERVICE_ACCOUNT",
        ],
    ),
    setting("kms_encryption_key", Text, &["GOOGLE_KMS_ENCRYPTION_KEY"]),
];

const fn setting(
    name: &'static str,
    kind: SettingKind,
    variables: &'static [&'static str],
) -> Setting {
    Setting {
        name,
        kind,
        variables,
    }
}
