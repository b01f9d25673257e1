//! The few types of providers about which pravo knows more than their schemas say.
//!
//! Equal arguments do not mean equal answers: two random passwords must differ, and `archive_file`
//! reads the disk. The protocol does not tell such types apart, so every type that is not listed
//! here is read for each node, in every plan. Add a data source only after reading its source.

use pravo_model::Mode;
use pravo_model::terraform::public_name;

/// The facts on which the answer of a data source depends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReadSharing {
    /// Its arguments, and the configuration of its plugin process. A plan asks each process once.
    PerProcess,
    /// Its arguments and the version of its plugin alone. A scoped plan also trusts its record.
    PerArguments,
}

const DATA_SOURCES: [(&str, &str, ReadSharing); 6] = [
    // It copies the partition that the plugin has derived from its region.
    ("hashicorp/aws", "aws_partition", ReadSharing::PerProcess),
    // It looks up its argument, or else the plugin's region, in a table inside the plugin.
    ("hashicorp/aws", "aws_region", ReadSharing::PerProcess),
    // It asks STS who the credentials of the process belong to.
    (
        "hashicorp/aws",
        "aws_caller_identity",
        ReadSharing::PerProcess,
    ),
    // It copies the IDs that the plugin has found when it logged in.
    (
        "hashicorp/azurerm",
        "azurerm_client_config",
        ReadSharing::PerProcess,
    ),
    // It merges its arguments into JSON, and never uses the plugin's client.
    (
        "hashicorp/aws",
        "aws_iam_policy_document",
        ReadSharing::PerArguments,
    ),
    // It sorts its arguments into JSON, and never uses the plugin's client.
    (
        "hashicorp/google",
        "google_iam_policy",
        ReadSharing::PerArguments,
    ),
];

/// The types that use the disk of this machine, each with the argument that names what it writes.
const ON_DISK: [(&str, &str); 4] = [
    ("archive_file", "output_path"),
    ("local_file", "filename"),
    ("local_sensitive_file", "filename"),
    ("template_dir", "destination_dir"),
];

/// The types whose objects expire, or become due for renewal.
const EXPIRING: [&str; 6] = [
    "time_rotating",
    "vault_approle_auth_backend_login",
    "vault_approle_auth_backend_role_secret_id",
    "vault_aws_auth_backend_login",
    "vault_pki_secret_backend_sign",
    "tailscale_tailnet_key",
];

/// The endings of further types that expire.
const EXPIRING_ENDINGS: [&str; 5] = [
    "_cert",
    "_certificate",
    "_credentials",
    "_kubeconfig",
    "_token",
];

/// The resources that upload a file, and whose refresh asks only the cloud.
const UPLOADS: [(&str, &str); 6] = [
    ("hashicorp/aws", "aws_lambda_function"),
    ("hashicorp/aws", "aws_lambda_layer_version"),
    ("hashicorp/aws", "aws_s3_bucket_object"),
    ("hashicorp/aws", "aws_s3_object"),
    ("hashicorp/azurerm", "azurerm_storage_blob"),
    ("hashicorp/google", "google_storage_bucket_object"),
];

/// Returns true for a type that depends on the clock. A needless refresh does no harm, so the type
/// counts in a fork or a private copy of its provider too.
pub fn expires(type_name: &str) -> bool {
    EXPIRING.contains(&type_name) || EXPIRING_ENDINGS.iter().any(|it| type_name.ends_with(it))
}

/// Returns true for a type whose objects exist only in the state, so that a create leaves nothing
/// behind if it is cut off.
pub fn exists_only_in_state(source: &str, type_name: &str) -> bool {
    source == pravo_model::mock::BUILT_IN && type_name == "terraform_data"
}

/// Returns true for a type that reads or writes the disk of this machine.
pub fn uses_disk(type_name: &str) -> bool {
    ON_DISK.iter().any(|(name, _)| *name == type_name)
}

/// Returns the argument that names what a type writes to the disk, if it writes anything.
pub fn written_path(mode: Mode, type_name: &str) -> Option<&'static str> {
    let (_, argument) = ON_DISK.iter().find(|(name, _)| *name == type_name)?;

    // The data sources for a single file only read it.
    (mode == Mode::Managed || *argument != "filename").then_some(argument)
}

/// Returns true if a refresh of this type is known not to read the files that it names.
pub fn refresh_ignores_files(source: &str, type_name: &str) -> bool {
    public_name(source).is_some_and(|provider| UPLOADS.contains(&(provider, type_name)))
}

/// Returns true if no object of this type can be planned until its provider reaches its server.
pub fn plans_through_server(source: &str, type_name: &str) -> bool {
    public_name(source) == Some("hashicorp/kubernetes") && type_name == "kubernetes_manifest"
}

/// Returns what the answer of a type depends on, if it is a data source of the table.
pub fn read_sharing(mode: Mode, source: &str, type_name: &str) -> Option<ReadSharing> {
    let provider = public_name(source).filter(|_| mode == Mode::Data)?;
    let mut rows = DATA_SOURCES.iter();
    let (.., sharing) = rows.find(|(of, name, _)| *name == type_name && *of == provider)?;
    Some(*sharing)
}

#[cfg(test)]
mod tests {
    use super::{Mode, ReadSharing, read_sharing};

    #[test]
    fn a_row_holds_only_for_a_data_source_of_its_own_provider() {
        let own = "registry.terraform.io/hashicorp/aws";
        assert_eq!(
            read_sharing(Mode::Data, own, "aws_region"),
            Some(ReadSharing::PerProcess)
        );

        assert_eq!(read_sharing(Mode::Managed, own, "aws_region"), None);
        assert_eq!(
            read_sharing(Mode::Data, own, "aws_secretsmanager_random_password"),
            None
        );
        for other in [
            "registry.terraform.io/acme/aws",
            "example.com/hashicorp/aws",
        ] {
            assert_eq!(read_sharing(Mode::Data, other, "aws_region"), None);
        }
    }
}
