//! Assumes a role. The SDK's own provider refuses an answer without an ARN, as MinIO gives it.

use super::configured_endpoint;
use aws_config::SdkConfig;
use aws_credential_types::Credentials;
use aws_credential_types::provider::error::CredentialsError;
use aws_credential_types::provider::{ProvideCredentials, SharedCredentialsProvider, future};
use pravo_state::BucketLocation;
use pravo_state::meta::AssumeRole;
use std::time::SystemTime;

/// The credentials of a role.
#[derive(Debug)]
pub(super) struct AssumedRole {
    client: aws_sdk_sts::Client,
    role: AssumeRole,
}

impl AssumedRole {
    /// Prepares to assume a role with the credentials of `own`.
    pub(super) fn new(
        role: &AssumeRole,
        location: &BucketLocation,
        shared: &SdkConfig,
        own: SharedCredentialsProvider,
    ) -> Self {
        let mut config = shared.to_builder().credentials_provider(own);
        // A store other than AWS has its own token service, and AWS does not know its keys.
        let store = location.endpoint.clone();
        let store = store.or_else(|| configured_endpoint(shared, "S3"));
        let store = store.filter(|endpoint| !endpoint.contains(".amazonaws."));
        let own = role.endpoint.clone();
        let own = own.or_else(|| configured_endpoint(shared, "STS"));
        config.set_endpoint_url(own.or(store));
        Self {
            client: aws_sdk_sts::Client::new(&config.build()),
            role: role.clone(),
        }
    }

    async fn assume(&self) -> Result<Credentials, CredentialsError> {
        let role = &self.role;
        let seconds = role.duration.and_then(|seconds| seconds.try_into().ok());
        let request = (self.client.assume_role())
            .role_arn(&role.role_arn)
            .role_session_name(role.session_name.as_deref().unwrap_or("pravo"))
            .set_external_id(role.external_id.clone())
            .set_duration_seconds(seconds)
            .set_policy(role.policy.clone());
        let answer = request.send().await;
        let keys = answer
            .map_err(CredentialsError::provider_error)?
            .credentials;
        let keys = keys.ok_or_else(|| CredentialsError::unhandled("the response has no keys"))?;
        Ok(Credentials::new(
            keys.access_key_id,
            keys.secret_access_key,
            Some(keys.session_token),
            SystemTime::try_from(keys.expiration).ok(),
            "assume_role",
        ))
    }
}

impl ProvideCredentials for AssumedRole {
    fn provide_credentials<'a>(&'a self) -> future::ProvideCredentials<'a>
    where
        Self: 'a,
    {
        future::ProvideCredentials::new(self.assume())
    }
}
