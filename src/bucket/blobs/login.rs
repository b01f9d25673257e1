//! Keeps the credentials of a command in memory, and adds them to requests.

use crate::failure::Failure;
use crate::lock;
use crate::secrets::Secrets;
use http::HeaderValue;
use http::request::Parts;
use pravo_model::BucketLocation;
use reqsign_azure_storage::{Credential, RequestSigner};
use reqsign_core::{Context, SignRequest};
use std::sync::{Arc, Mutex};

/// The credentials for one bucket, once a request has needed them.
pub(super) type Login = Arc<tokio::sync::Mutex<Option<Grant>>>;

/// The credentials for Azure and Google, so that a command logs in once for each bucket. Clones
/// share them.
#[derive(Clone, Default)]
pub struct Logins {
    pub(crate) secrets: Secrets,
    by_bucket: Arc<Mutex<Vec<(BucketLocation, Login)>>>,
}

impl Logins {
    pub(super) fn of(&self, location: &BucketLocation) -> Login {
        let bucket = BucketLocation {
            prefix: String::new(),
            ..location.clone()
        };
        let mut known = lock(&self.by_bucket);
        if let Some((_, login)) = known.iter().find(|(other, _)| *other == bucket) {
            return Arc::clone(login);
        }

        let login = Login::default();
        known.push((bucket, Arc::clone(&login)));
        login
    }
}

/// The result of a login.
#[derive(Clone)]
pub(super) enum Grant {
    /// No credentials, for an emulator.
    Anonymous,
    /// An access token. It is used until the store refuses it, because the OIDC token that it was
    /// exchanged for may expire much sooner.
    Token(String),
    /// An account key or a SAS token.
    Azure(Credential),
}

impl Grant {
    pub(super) fn token(token: String, secrets: &Secrets) -> Self {
        secrets.add(&token);
        Self::Token(token)
    }

    pub(super) async fn authorise(&self, request: &mut Parts) -> Result<(), Failure> {
        // The errors of the libraries may quote a part of the secret.
        let malformed =
            |what| Failure::permanent(format!("the {what} is malformed; copy it again"));

        match self {
            Self::Anonymous => {}
            Self::Token(token) => {
                let mut value = HeaderValue::try_from(format!("Bearer {token}"))
                    .map_err(|_| malformed("access token"))?;
                value.set_sensitive(true);
                request.headers.insert("authorization", value);
            }
            Self::Azure(credential) => RequestSigner::new()
                .sign_request(&Context::new(), request, Some(credential), None)
                .await
                .map_err(|_| malformed("access key or SAS token"))?,
        }
        Ok(())
    }
}
