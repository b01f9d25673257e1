//! Withholds the credentials of an account that `allowed_account_ids` or `forbidden_account_ids`
//! rules out. So no request to the bucket can come before that check.

use super::role::{refusal, token_service};
use aws_config::SdkConfig;
use aws_credential_types::Credentials;
use aws_credential_types::provider::error::CredentialsError;
use aws_credential_types::provider::{ProvideCredentials, SharedCredentialsProvider, future};
use pravo_model::BucketLocation;

#[derive(Debug)]
pub(super) struct AccountGuard {
    source: SharedCredentialsProvider,
    location: BucketLocation,
    shared: SdkConfig,
    allowed: Vec<String>,
    forbidden: Vec<String>,
}

impl AccountGuard {
    /// Returns the guard around some credentials, if the settings ask for one.
    pub(super) fn new(
        location: &BucketLocation,
        shared: &SdkConfig,
        source: &SharedCredentialsProvider,
    ) -> Option<Self> {
        let allowed = location.settings.list("allowed_account_ids");
        let forbidden = location.settings.list("forbidden_account_ids");
        (!allowed.is_empty() || !forbidden.is_empty()).then(|| Self {
            source: source.clone(),
            location: location.clone(),
            shared: shared.clone(),
            allowed,
            forbidden,
        })
    }

    async fn checked(&self) -> Result<Credentials, CredentialsError> {
        let credentials = self.source.provide_credentials().await?;
        let signer = SharedCredentialsProvider::new(credentials.clone());
        let client = token_service(&self.location, &self.shared, Some(signer));
        let caller = client.get_caller_identity().send().await;
        let account = caller.map_err(refusal)?.account;
        let account =
            account.ok_or_else(|| CredentialsError::unhandled("the response has no account"))?;

        let problem = if self.forbidden.contains(&account) {
            "is in forbidden_account_ids"
        } else if !self.allowed.is_empty() && !self.allowed.contains(&account) {
            "is not in allowed_account_ids"
        } else {
            return Ok(credentials);
        };
        Err(CredentialsError::invalid_configuration(format!(
            "the account {account} {problem}"
        )))
    }
}

impl ProvideCredentials for AccountGuard {
    fn provide_credentials<'a>(&'a self) -> future::ProvideCredentials<'a>
    where
        Self: 'a,
    {
        future::ProvideCredentials::new(self.checked())
    }
}
