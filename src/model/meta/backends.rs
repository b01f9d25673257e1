//! The settings of Terraform's backends, each with its variables and what pravo does with it.
//!
//! The rows of `local`, `s3`, `azurerm`, `gcs`, `http`, `cloud` and `remote` are complete, and a
//! setting without a row is refused. pravo never contacts the other backends, so only the settings
//! that say which state is meant have a row. A setting in a nested object is named by its path,
//! such as `endpoints.s3`.

use super::Dialect;
use SettingKind::{Flag, List, Map, Secret, Text};

/// A setting of a backend.
#[derive(Clone, Copy)]
pub struct BackendSetting {
    /// The name of its field.
    pub name: &'static str,
    /// The type of its value.
    pub kind: SettingKind,
    /// The environment variables that stand in for it, in the order in which they count.
    pub variables: &'static [&'static str],
    /// The value that it has if nothing sets it, for a backend that is no bucket.
    pub default: Option<&'static str>,
    /// Says if pravo uses, ignores or refuses it.
    pub support: SettingSupport,
}

/// The type of a [`BackendSetting`].
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum SettingKind {
    /// A string.
    Text,
    /// True or false.
    Flag,
    /// A string that must not be shown or saved.
    Secret,
    /// A list or a set of strings.
    List,
    /// A map of strings.
    Map,
}

/// Says if pravo uses, ignores or refuses a [`BackendSetting`].
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum SettingSupport {
    /// The setting selects the state, as a bucket or a key does.
    Place,
    /// The setting gives access to the state, as an endpoint or a credential does.
    Access,
    /// The setting says how Terraform's file is locked or written, and pravo uses it when it
    /// publishes.
    Publishing,
    /// The setting guards nothing, and concerns only Terraform's own retries and checks.
    Unneeded,
    /// pravo refuses it, with this advice.
    Refused(&'static str),
}

/// Returns the settings of a backend, or `None` if pravo does not know it.
pub fn settings_of(backend: &str) -> Option<&'static [BackendSetting]> {
    Some(match backend {
        "local" => LOCAL,
        "s3" => S3,
        "azurerm" => AZURE,
        "gcs" => GOOGLE,
        "cloud" => CLOUD,
        "remote" => REMOTE,
        "consul" => CONSUL,
        "cos" => COS,
        "http" => HTTP,
        "kubernetes" => KUBERNETES,
        "oci" => OCI,
        "oss" => OSS,
        "pg" => POSTGRES,
        _ => return None,
    })
}

/// Returns all settings that a tool has for a backend, or none if that list is not known. For `s3`
/// they are those of OpenTofu 1.11 and Terraform 1.15.
pub fn settings_in_checksum(backend: &str, dialect: Dialect) -> Vec<&'static str> {
    let (rows, lacking): (_, &[&str]) = match (backend, dialect) {
        ("local", _) => (LOCAL, &[]),
        ("s3", Dialect::OpenTofu) => (S3, S3_NOT_IN_OPENTOFU),
        ("s3", Dialect::Terraform) => (S3, S3_NOT_IN_TERRAFORM),
        _ => return Vec::new(),
    };
    let names = rows.iter().map(|it| it.name);
    names.filter(|it| !lacking.contains(it)).collect()
}

const S3_NOT_IN_OPENTOFU: &[&str] = &[
    "assume_role.source_identity",
    "endpoints.sso",
    "use_legacy_workflow",
];

const S3_NOT_IN_TERRAFORM: &[&str] = &[
    "assume_role_duration_seconds",
    "assume_role_policy",
    "assume_role_policy_arns",
    "assume_role_tags",
    "assume_role_transitive_tag_keys",
    "external_id",
    "lock_tags",
    "role_arn",
    "session_name",
    "state_tags",
    "use_legacy_workflow",
];

const LOCAL: &[BackendSetting] = &[place("path"), place("workspace_dir")];

const USE_SECRET: &str = "use a client secret or OIDC";
const USE_SEAL: &str = "use a key that the store manages, or seal the state";
const USE_ACCOUNT_URL: &str = "set AZURE_STORAGE_SERVICE_ENDPOINT to the URL of the account";
const USE_VARIABLE: &str = "set the variable of the same name, with AWS_ before it";

/// The SDK of AWS reads the variables for credentials, the region and certificates itself.
const S3: &[BackendSetting] = &[
    place("bucket"),
    place("key"),
    place("workspace_key_prefix"),
    place("endpoints.s3"),
    place("endpoint").or(&["AWS_ENDPOINT_URL_S3", "AWS_S3_ENDPOINT", "AWS_ENDPOINT_URL"]),
    access("region", Text),
    access("profile", Text),
    access("access_key", Secret),
    access("secret_key", Secret),
    access("use_path_style", Flag),
    access("force_path_style", Flag),
    access("encrypt", Flag),
    access("kms_key_id", Text),
    access("endpoints.sts", Text),
    access("sts_endpoint", Text).or(&["AWS_ENDPOINT_URL_STS", "AWS_STS_ENDPOINT"]),
    access("assume_role.role_arn", Text),
    access("assume_role.session_name", Text),
    access("assume_role.external_id", Text),
    access("assume_role.duration", Text),
    access("assume_role.policy", Text),
    access("assume_role.policy_arns", List),
    access("assume_role.source_identity", Text),
    access("assume_role.tags", Map),
    access("assume_role.transitive_tag_keys", List),
    access("role_arn", Text),
    access("session_name", Text),
    access("external_id", Text),
    access("assume_role_duration_seconds", Text),
    access("assume_role_policy", Text),
    access("assume_role_policy_arns", List),
    access("assume_role_tags", Map),
    access("assume_role_transitive_tag_keys", List),
    access("assume_role_with_web_identity.role_arn", Text).or(&["AWS_ROLE_ARN"]),
    access("assume_role_with_web_identity.session_name", Text).or(&["AWS_ROLE_SESSION_NAME"]),
    access("assume_role_with_web_identity.duration", Text),
    access("assume_role_with_web_identity.policy", Text),
    access("assume_role_with_web_identity.policy_arns", List),
    access("assume_role_with_web_identity.web_identity_token", Secret)
        .or(&["AWS_WEB_IDENTITY_TOKEN"]),
    access(
        "assume_role_with_web_identity.web_identity_token_file",
        Text,
    )
    .or(&["AWS_WEB_IDENTITY_TOKEN_FILE"]),
    access("token", Secret),
    access("sts_region", Text),
    access("shared_credentials_file", Text),
    access("shared_credentials_files", List),
    access("shared_config_files", List).or(&["AWS_SHARED_CONFIG_FILE"]),
    access("allowed_account_ids", List),
    access("forbidden_account_ids", List),
    access("acl", Text),
    access("state_tags", Map),
    access("custom_ca_bundle", Text),
    access("http_proxy", Secret),
    access("https_proxy", Secret),
    access("no_proxy", Text),
    access("use_dualstack_endpoint", Flag),
    access("use_fips_endpoint", Flag),
    access("dynamodb_table", Text),
    access("endpoints.dynamodb", Text),
    access("dynamodb_endpoint", Text).or(&["AWS_ENDPOINT_URL_DYNAMODB", "AWS_DYNAMODB_ENDPOINT"]),
    access("skip_metadata_api_check", Flag),
    publishing("use_lockfile", Flag),
    publishing("lock_tags", Map),
    unneeded("iam_endpoint"),
    unneeded("endpoints.iam"),
    unneeded("max_retries"),
    unneeded("retry_mode"),
    unneeded("skip_credentials_validation"),
    unneeded("skip_region_validation"),
    unneeded("skip_requesting_account_id"),
    unneeded("skip_s3_checksum"),
    // pravo checks the certificate anyway, and its error says how to trust a private one.
    unneeded("insecure"),
    unneeded("use_legacy_workflow"),
    refused("sse_customer_key", USE_SEAL).or(&["AWS_SSE_CUSTOMER_KEY"]),
    refused("endpoints.sso", "set AWS_ENDPOINT_URL_SSO instead"),
    refused("ec2_metadata_service_endpoint", USE_VARIABLE),
    refused("ec2_metadata_service_endpoint_mode", USE_VARIABLE),
];

/// The variables of client certificates and of `metadata_host` are refused only by a login that
/// would use them, because they may be meant for the provider.
const AZURE: &[BackendSetting] = &[
    place("storage_account_name"),
    place("container_name"),
    place("key"),
    access("resource_group_name", Text),
    access("subscription_id", Text).or(&["ARM_SUBSCRIPTION_ID"]),
    access("tenant_id", Text).or(&["ARM_TENANT_ID"]),
    access("environment", Text).or(&["ARM_ENVIRONMENT"]),
    access("access_key", Secret).or(&["ARM_ACCESS_KEY"]),
    access("sas_token", Secret).or(&["ARM_SAS_TOKEN"]),
    access("use_azuread_auth", Flag).or(&["ARM_USE_AZUREAD"]),
    access("client_id", Text).or(&["ARM_CLIENT_ID"]),
    access("client_id_file_path", Text).or(&["ARM_CLIENT_ID_FILE_PATH"]),
    access("client_secret", Secret).or(&["ARM_CLIENT_SECRET"]),
    access("client_secret_file_path", Text).or(&["ARM_CLIENT_SECRET_FILE_PATH"]),
    access("use_oidc", Flag).or(&["ARM_USE_OIDC"]),
    access("oidc_token", Secret).or(&["ARM_OIDC_TOKEN"]),
    access("oidc_token_file_path", Text)
        .or(&["ARM_OIDC_TOKEN_FILE_PATH", "AZURE_FEDERATED_TOKEN_FILE"]),
    access("oidc_request_url", Text).or(&[
        "ARM_OIDC_REQUEST_URL",
        "ACTIONS_ID_TOKEN_REQUEST_URL",
        "SYSTEM_OIDCREQUESTURI",
    ]),
    access("oidc_request_token", Secret).or(&[
        "ARM_OIDC_REQUEST_TOKEN",
        "ACTIONS_ID_TOKEN_REQUEST_TOKEN",
        "SYSTEM_ACCESSTOKEN",
    ]),
    access("ado_pipeline_service_connection_id", Text).or(&[
        "ARM_ADO_PIPELINE_SERVICE_CONNECTION_ID",
        "ARM_OIDC_AZURE_SERVICE_CONNECTION_ID",
        "AZURESUBSCRIPTION_SERVICE_CONNECTION_ID",
    ]),
    // This is OpenTofu's name for the same setting.
    access("ado_service_connection_id", Text),
    access("use_aks_workload_identity", Flag).or(&["ARM_USE_AKS_WORKLOAD_IDENTITY"]),
    access("use_msi", Flag).or(&["ARM_USE_MSI"]),
    access("msi_endpoint", Text).or(&["ARM_MSI_ENDPOINT", "MSI_ENDPOINT"]),
    access("use_cli", Flag).or(&["ARM_USE_CLI"]),
    publishing("snapshot", Flag).or(&["ARM_SNAPSHOT"]),
    unneeded("endpoint"),
    unneeded("timeout_seconds"),
    refused("client_certificate", USE_SECRET),
    refused("client_certificate_password", USE_SECRET),
    refused("client_certificate_path", USE_SECRET),
    refused("metadata_host", USE_ACCOUNT_URL),
    refused("lookup_blob_endpoint", USE_ACCOUNT_URL).or(&["ARM_USE_DNS_ZONE_ENDPOINT"]),
    refused("customer_provided_key", USE_SEAL).or(&["ARM_CUSTOMER_PROVIDED_KEY"]),
    // OpenTofu reads the misspelt name.
    refused("encryption_scope", USE_SEAL).or(&["ARM_ENCRYPTION_SCOPE", "ARM_ENCYRPTION_SCOPE"]),
];

const GOOGLE: &[BackendSetting] = &[
    place("bucket"),
    place("prefix"),
    place("storage_custom_endpoint").or(&[
        "GOOGLE_BACKEND_STORAGE_CUSTOM_ENDPOINT",
        "GOOGLE_STORAGE_CUSTOM_ENDPOINT",
        "STORAGE_EMULATOR_HOST",
    ]),
    access("access_token", Secret).or(&["GOOGLE_OAUTH_ACCESS_TOKEN"]),
    access("credentials", Secret).or(&["GOOGLE_BACKEND_CREDENTIALS", "GOOGLE_CREDENTIALS"]),
    access("impersonate_service_account", Text).or(&[
        "GOOGLE_BACKEND_IMPERSONATE_SERVICE_ACCOUNT",
        "GOOGLE_IMPERSONATE_SERVICE_ACCOUNT",
    ]),
    access("kms_encryption_key", Text).or(&["GOOGLE_KMS_ENCRYPTION_KEY"]),
    access("impersonate_service_account_delegates", List),
    refused("encryption_key", USE_SEAL).or(&["GOOGLE_ENCRYPTION_KEY"]),
    refused("universe_domain", "use storage_custom_endpoint")
        .or(&["GOOGLE_BACKEND_UNIVERSE_DOMAIN"]),
];

const CLOUD: &[BackendSetting] = &[
    place("hostname")
        .or(&["TF_CLOUD_HOSTNAME"])
        .unless_set("app.terraform.io"),
    place("organization").or(&["TF_CLOUD_ORGANIZATION"]),
    place("workspaces.name"),
    place("workspaces.prefix"),
    access("token", Secret),
    access("workspaces.project", Text).or(&["TF_CLOUD_PROJECT"]),
    // Terraform also takes a map of keys and values.
    access("workspaces.tags", List),
];

/// This backend reads none of the variables of `cloud`.
const REMOTE: &[BackendSetting] = &[
    place("hostname").unless_set("app.terraform.io"),
    place("organization"),
    place("workspaces.name"),
    place("workspaces.prefix"),
    access("token", Secret),
];

const CONSUL: &[BackendSetting] = &[
    place("address").or(&["CONSUL_HTTP_ADDR"]),
    place("datacenter"),
    place("path"),
];

const COS: &[BackendSetting] = &[
    place("bucket"),
    place("prefix"),
    place("key").unless_set("terraform.tfstate"),
];

const USE_PASSWORD: &str = "log in with a password or a header";

const HTTP: &[BackendSetting] = &[
    place("address").or(&["TF_HTTP_ADDRESS"]),
    access("update_method", Text)
        .or(&["TF_HTTP_UPDATE_METHOD"])
        .unless_set("POST"),
    access("lock_address", Secret).or(&["TF_HTTP_LOCK_ADDRESS"]),
    access("lock_method", Text)
        .or(&["TF_HTTP_LOCK_METHOD"])
        .unless_set("LOCK"),
    access("unlock_address", Secret).or(&["TF_HTTP_UNLOCK_ADDRESS"]),
    access("unlock_method", Text)
        .or(&["TF_HTTP_UNLOCK_METHOD"])
        .unless_set("UNLOCK"),
    access("username", Secret).or(&["TF_HTTP_USERNAME"]),
    access("password", Secret).or(&["TF_HTTP_PASSWORD"]),
    access("headers", Map),
    access("retry_max", Text).or(&["TF_HTTP_RETRY_MAX"]),
    unneeded("retry_wait_min"),
    unneeded("retry_wait_max"),
    // pravo checks the certificate anyway.
    unneeded("skip_cert_verification"),
    refused(
        "client_ca_certificate_pem",
        "name a file with the certificate in SSL_CERT_FILE",
    )
    .or(&["TF_HTTP_CLIENT_CA_CERTIFICATE_PEM"]),
    refused("client_certificate_pem", USE_PASSWORD).or(&["TF_HTTP_CLIENT_CERTIFICATE_PEM"]),
    refused("client_private_key_pem", USE_PASSWORD).or(&["TF_HTTP_CLIENT_PRIVATE_KEY_PEM"]),
];

const KUBERNETES: &[BackendSetting] = &[
    place("host").or(&["KUBE_HOST"]),
    place("config_context").or(&["KUBE_CTX"]),
    place("config_context_cluster").or(&["KUBE_CTX_CLUSTER"]),
    place("namespace")
        .or(&["KUBE_NAMESPACE"])
        .unless_set("default"),
    place("secret_suffix"),
];

const OCI: &[BackendSetting] = &[
    place("namespace"),
    place("bucket"),
    place("key").unless_set("terraform.tfstate"),
    place("workspace_key_prefix").unless_set("tf-state-env"),
];

const OSS: &[BackendSetting] = &[
    place("bucket"),
    place("prefix").unless_set("env:"),
    place("key").unless_set("terraform.tfstate"),
];

/// Without a `conn_str`, the client of PostgreSQL takes the server from its own variables.
const POSTGRES: &[BackendSetting] = &[
    place("conn_str").or(&["PG_CONN_STR"]),
    place("conn_str.host").or(&["PGHOST"]),
    place("conn_str.port").or(&["PGPORT"]),
    place("conn_str.dbname").or(&["PGDATABASE"]),
    place("schema_name")
        .or(&["PG_SCHEMA_NAME"])
        .unless_set("terraform_remote_state"),
    place("table_name")
        .or(&["PG_TABLE_NAME"])
        .unless_set("states"),
];

const fn place(name: &'static str) -> BackendSetting {
    BackendSetting::new(name, Text, SettingSupport::Place)
}

const fn access(name: &'static str, kind: SettingKind) -> BackendSetting {
    BackendSetting::new(name, kind, SettingSupport::Access)
}

const fn publishing(name: &'static str, kind: SettingKind) -> BackendSetting {
    BackendSetting::new(name, kind, SettingSupport::Publishing)
}

const fn unneeded(name: &'static str) -> BackendSetting {
    BackendSetting::new(name, Text, SettingSupport::Unneeded)
}

const fn refused(name: &'static str, advice: &'static str) -> BackendSetting {
    BackendSetting::new(name, Secret, SettingSupport::Refused(advice))
}

impl BackendSetting {
    const fn new(name: &'static str, kind: SettingKind, support: SettingSupport) -> Self {
        Self {
            name,
            kind,
            variables: &[],
            default: None,
            support,
        }
    }

    const fn or(self, variables: &'static [&'static str]) -> Self {
        Self { variables, ..self }
    }

    const fn unless_set(self, default: &'static str) -> Self {
        Self {
            default: Some(default),
            ..self
        }
    }
}
