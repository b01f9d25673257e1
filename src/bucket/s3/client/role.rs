//! Assumes a role. The SDK's own provider refuses an answer without an ARN, as MinIO gives it.

use super::configured_endpoint;
use crate::secrets::Secrets;
use aws_config::SdkConfig;
use aws_credential_types::Credentials;
use aws_credential_types::provider::error::CredentialsError;
use aws_credential_types::provider::{ProvideCredentials, SharedCredentialsProvider, future};
use aws_sdk_sts::Client;
use aws_sdk_sts::config::Region;
use aws_sdk_sts::error::{ProvideErrorMetadata, SdkError};
use aws_sdk_sts::types::{self, PolicyDescriptorType, Tag};
use pravo_model::BucketLocation;
use pravo_model::meta::AssumeRole;
use std::fmt;
use std::time::SystemTime;

/// The credentials of a role.
#[derive(Debug)]
pub(super) struct AssumedRole {
    pub(super) client: Client,
    pub(super) role: AssumeRole,
    /// The proof of a web identity. Without one, the credentials of the client are the proof.
    pub(super) web_token: Option<WebToken>,
    pub(super) secrets: Secrets,
}

/// The token of a web identity.
pub(super) enum WebToken {
    Text(String),
    /// The path of its file, which is read each time because the token is renewed.
    File(String),
}

/// Returns a client of the token service, which signs with these credentials.
pub(super) fn token_service(
    location: &BucketLocation,
    shared: &SdkConfig,
    credentials: Option<SharedCredentialsProvider>,
) -> Client {
    let mut config = shared.to_builder();
    config.set_credentials_provider(credentials);
    if let Some(region) = location.settings.get("sts_region") {
        config.set_region(Region::new(region.to_owned()));
    }

    // A store other than AWS has its own token service, and AWS does not know its keys.
    let store = location.endpoint.clone();
    let store = store.or_else(|| configured_endpoint(shared, "S3"));
    let store = store.filter(|endpoint| !endpoint.contains(".amazonaws."));
    let own = location.sts_endpoint.clone();
    let own = own.or_else(|| configured_endpoint(shared, "STS"));

    // In the shared configuration, the endpoint would lose to `AWS_ENDPOINT_URL`.
    let mut config = aws_sdk_sts::config::Builder::from(&config.build());
    config.set_endpoint_url(own.or(store));
    Client::from_conf(config.build())
}

/// An answer of the token service that has no code.
#[derive(Debug)]
pub(super) struct BareStatus(pub(super) u16);

impl fmt::Display for BareStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the token service answers {}", self.0)
    }
}

impl std::error::Error for BareStatus {}

/// Converts an error of the token service. One without a code would say only "Error".
pub(super) fn refusal<E>(error: SdkError<E>) -> CredentialsError
where
    E: ProvideErrorMetadata + std::error::Error + Send + Sync + 'static,
{
    match error.raw_response().map(|it| it.status()) {
        Some(status) if error.code().is_none() && !status.is_success() => {
            CredentialsError::provider_error(BareStatus(status.as_u16()))
        }
        _ => CredentialsError::provider_error(error),
    }
}

impl AssumedRole {
    async fn assume(&self) -> Result<Credentials, CredentialsError> {
        let keys = match &self.web_token {
            Some(token) => self.with_web_token(token).await?,
            None => self.with_credentials().await?,
        };

        let keys = keys.ok_or_else(|| CredentialsError::unhandled("the response has no keys"))?;
        Ok(Credentials::new(
            keys.access_key_id,
            keys.secret_access_key,
            Some(keys.session_token),
            SystemTime::try_from(keys.expiration).ok(),
            "assume_role",
        ))
    }

    async fn with_credentials(&self) -> Result<Option<types::Credentials>, CredentialsError> {
        let role = &self.role;
        let mut request = self
            .client
            .assume_role()
            .role_arn(&role.role_arn)
            .role_session_name(self.session_name())
            .set_external_id(role.external_id.clone())
            .set_source_identity(role.source_identity.clone())
            .set_duration_seconds(self.seconds())
            .set_policy(role.policy.clone())
            .set_policy_arns(self.policies());
        for (key, value) in &role.tags {
            let tag = Tag::builder().key(key).value(value).build();
            request = request.tags(tag.map_err(CredentialsError::invalid_configuration)?);
        }
        for key in &role.transitive_tag_keys {
            request = request.transitive_tag_keys(key);
        }

        let answer = request.send().await;
        Ok(answer.map_err(refusal)?.credentials)
    }

    async fn with_web_token(
        &self,
        token: &WebToken,
    ) -> Result<Option<types::Credentials>, CredentialsError> {
        let token = match token {
            WebToken::Text(text) => text.clone(),
            WebToken::File(path) => std::fs::read_to_string(path).map_err(|error| {
                CredentialsError::invalid_configuration(format!("cannot read {path}: {error}"))
            })?,
        };
        self.secrets.add(token.trim());

        let request = self
            .client
            .assume_role_with_web_identity()
            .role_arn(&self.role.role_arn)
            .role_session_name(self.session_name())
            .web_identity_token(token.trim())
            .set_duration_seconds(self.seconds())
            .set_policy(self.role.policy.clone())
            .set_policy_arns(self.policies());
        let answer = request.send().await;
        Ok(answer.map_err(refusal)?.credentials)
    }

    fn session_name(&self) -> &str {
        self.role.session_name.as_deref().unwrap_or("pravo")
    }

    fn seconds(&self) -> Option<i32> {
        self.role.duration?.try_into().ok()
    }

    fn policies(&self) -> Option<Vec<PolicyDescriptorType>> {
        let arns = &self.role.policy_arns;
        let policies = arns
            .iter()
            .map(|it| PolicyDescriptorType::builder().arn(it).build());
        (!arns.is_empty()).then(|| policies.collect())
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

/// Leaves out the token.
impl fmt::Debug for WebToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("WebToken")
    }
}
