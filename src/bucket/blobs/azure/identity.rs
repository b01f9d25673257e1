//! Gets a token from Microsoft Entra ID.
//!
//! The first way to log in whose settings are complete is used. If that fails, no other is tried.

use super::Hosts;
use crate::blobs::settings::Settings;
use crate::blobs::web::{Token, Web, with_query};
use crate::failure::{Failure, in_time};
use http::Request;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use std::process::Stdio;
use tokio::process::Command;
use url::form_urlencoded;

/// The service that gives a virtual machine the tokens of its managed identity.
const INSTANCE_METADATA: &str = "http://169.254.169.254/metadata/identity/oauth2/token";

const ASSERTION_TYPE: &str = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer";

const OTHER_WAYS: &str =
    "set ARM_ACCESS_KEY, ARM_SAS_TOKEN, ARM_CLIENT_SECRET, ARM_USE_OIDC or ARM_USE_MSI";

const OIDC_ADVICE: &str =
    "set ARM_OIDC_TOKEN, or on GitHub give the job the permission id-token: write";

pub(super) struct Identity<'a> {
    settings: &'a Settings,
    web: &'a Web,
    method: Method,
    /// The reason why a way that the settings ask for is not complete.
    skipped: Option<Failure>,
}

enum Method {
    ClientSecret(String),
    Oidc,
    Managed,
    Cli,
}

impl Method {
    /// Fails if a service principal lacks something that this way to log in needs.
    fn check(&self, settings: &Settings) -> Result<(), Failure> {
        let is_set = |name: &str| settings.text(name).is_some();
        let can_ask = is_set("oidc_request_url") && is_set("oidc_request_token");
        let has_token = is_set("oidc_token") || is_set("oidc_token_file_path") || can_ask;
        if matches!(self, Self::Oidc) && !has_token {
            return Err(Failure::permanent("there is no OIDC token").with_advice(OIDC_ADVICE));
        }

        id(settings, "tenant_id", "AZURE_TENANT_ID")?;
        id(settings, "client_id", "AZURE_CLIENT_ID").map(drop)
    }
}

/// Returns an ID from the settings, or else from the variable that AKS gives a pod.
fn id(settings: &Settings, name: &str, variable: &str) -> Result<String, Failure> {
    match settings.variable(&[variable]) {
        Some(id) if settings.text_or_file(name)?.is_none() => Ok(id.to_owned()),
        _ => settings.required(name),
    }
}

impl<'a> Identity<'a> {
    pub(super) fn choose(settings: &'a Settings, web: &'a Web) -> Result<Self, Failure> {
        let has_certificate = settings
            .variable(&["ARM_CLIENT_CERTIFICATE", "ARM_CLIENT_CERTIFICATE_PATH"])
            .is_some();

        let mut principals = Vec::from_iter(
            settings
                .text_or_file("client_secret")?
                .map(Method::ClientSecret),
        );
        if settings.is_on("use_oidc")? || settings.is_on("use_aks_workload_identity")? {
            principals.push(Method::Oidc);
        }
        let skipped = principals.iter().find_map(|it| it.check(settings).err());
        let complete = principals.into_iter().find(|it| it.check(settings).is_ok());

        let method = if let Some(method) = complete {
            method
        } else if settings.is_on("use_msi")? {
            Method::Managed
        } else if settings.flag("use_cli")?.unwrap_or(!has_certificate) {
            Method::Cli
        } else if has_certificate {
            return Err(
                Failure::permanent("pravo can't log in with a client certificate")
                    .with_advice("give it to \"az login\", and set ARM_USE_CLI=true"),
            );
        } else {
            return Err(skipped.unwrap_or_else(|| Failure::permanent(OTHER_WAYS)));
        };
        Ok(Self {
            settings,
            web,
            method,
            skipped,
        })
    }

    /// Returns an access token for a service.
    pub(super) async fn token(&self, audience: &str) -> Result<String, Failure> {
        let token = match &self.method {
            Method::ClientSecret(secret) => {
                self.exchange(audience, &[("client_secret", secret)])
                    .await?
            }
            Method::Oidc => {
                let assertion = self.oidc_token().await?;
                let proof = [
                    ("client_assertion_type", ASSERTION_TYPE),
                    ("client_assertion", &assertion),
                ];
                self.exchange(audience, &proof).await?
            }
            Method::Managed => self.managed_token(audience).await?,
            Method::Cli => self.cli_token(audience).await?,
        };
        Ok(token.access_token)
    }

    /// Returns the subscription of the settings, or else the one that the CLI has selected.
    pub(super) async fn subscription(&self) -> Result<String, Failure> {
        #[derive(Deserialize)]
        struct Account {
            id: String,
        }

        if matches!(self.method, Method::Cli) && self.settings.text("subscription_id").is_none() {
            let account: Account = self.run_cli(&["account", "show"]).await?;
            return Ok(account.id);
        }
        self.settings.required("subscription_id")
    }

    /// Logs in as a service principal, with a secret or an assertion as the proof.
    async fn exchange(&self, audience: &str, proof: &[(&str, &str)]) -> Result<Token, Failure> {
        let settings = self.settings;
        let authority = settings
            .variable(&["AZURE_AUTHORITY_HOST"])
            .unwrap_or(Hosts::of(settings)?.login)
            .trim_end_matches('/');
        let tenant = id(settings, "tenant_id", "AZURE_TENANT_ID")?;
        let client = id(settings, "client_id", "AZURE_CLIENT_ID")?;

        let request = Request::post(format!("{authority}/{tenant}/oauth2/v2.0/token"))
            .header("content-type", "application/x-www-form-urlencoded");
        let form = form_urlencoded::Serializer::new(String::new())
            .append_pair("grant_type", "client_credentials")
            .append_pair("client_id", &client)
            .append_pair("scope", &format!("{audience}/.default"))
            .extend_pairs(proof)
            .finish();

        let advice = "check the tenant, the client, and its secret or federated credential";
        self.web
            .ask(request, form)
            .await
            .map_err(|failure| failure.with_advice(advice))
    }

    /// Returns the token that the job was given, or asks GitHub Actions or Azure Pipelines for one.
    async fn oidc_token(&self) -> Result<String, Failure> {
        let settings = self.settings;
        if let Some(token) = settings.text_or_file("oidc_token")? {
            return Ok(token);
        }

        let url = &settings.required("oidc_request_url")?;
        let connection = settings.text("ado_service_connection_id");
        let request = match connection.or(settings.text("ado_pipeline_service_connection_id")) {
            Some(id) => Request::post(with_query(
                url,
                &[("api-version", "7.1"), ("serviceConnectionId", id)],
            )?)
            .header("content-type", "application/json"),
            None => Request::get(with_query(
                url,
                &[("audience", "api://AzureADTokenExchange")],
            )?),
        };

        let bearer = format!("Bearer {}", settings.required("oidc_request_token")?);
        let token: Token = self
            .web
            .ask(request.header("authorization", bearer), String::new())
            .await
            .map_err(|failure| failure.with_advice(OIDC_ADVICE))?;
        Ok(token.access_token)
    }

    /// Asks for the token of a virtual machine, or of an app or a container with its own endpoint.
    async fn managed_token(&self, audience: &str) -> Result<Token, Failure> {
        let settings = self.settings;
        let mut request = Request::builder().header("metadata", "true");
        let mut url = settings.text("msi_endpoint").unwrap_or(INSTANCE_METADATA);
        let mut version = "2018-02-01";
        if let Some(endpoint) = settings.variable(&["IDENTITY_ENDPOINT"])
            && let Some(secret) = settings.variable(&["IDENTITY_HEADER"])
        {
            settings.secrets.add(secret);
            request = request.header("x-identity-header", secret);
            url = endpoint;
            version = "2019-08-01";
        }

        let client = settings.text_or_file("client_id")?;
        let mut query = vec![("api-version", version), ("resource", audience)];
        query.extend(client.as_deref().map(|id| ("client_id", id)));
        let request = request.uri(with_query(url, &query)?);

        let advice = "give this machine a managed identity, and name it in ARM_CLIENT_ID";
        self.web
            .for_metadata()?
            .ask(request, String::new())
            .await
            .map_err(|failure| failure.with_advice(advice))
    }

    async fn cli_token(&self, audience: &str) -> Result<Token, Failure> {
        // The CLI takes only one of the two, and a subscription implies its tenant.
        let selection = match self.settings.text("subscription_id") {
            Some(id) => Some(format!("--subscription={id}")),
            None => self
                .settings
                .text("tenant_id")
                .map(|id| format!("--tenant={id}")),
        };

        let mut arguments = vec!["account", "get-access-token", "--resource", audience];
        arguments.extend(selection.as_deref());
        self.run_cli(&arguments).await
    }

    async fn run_cli<T: DeserializeOwned>(&self, arguments: &[&str]) -> Result<T, Failure> {
        let failed = |problem: &str| match &self.skipped {
            Some(skipped) => {
                Failure::permanent(format!("{skipped}; or run \"az login\" ({problem})"))
            }
            None => Failure::permanent(format!("{problem}; run \"az login\", or {OTHER_WAYS}")),
        };

        let running = Command::new("az")
            .args(arguments)
            .args(["--output", "json"])
            .env_clear()
            .envs(&self.settings.variables)
            .stdin(Stdio::null())
            .kill_on_drop(true)
            .output();
        let output = in_time(0, running)
            .await
            .map_err(|failure| failed(&format!("az gave {failure}")))?
            .map_err(|error| failed(&format!("cannot run az: {error}")))?;

        if !output.status.success() {
            let message = String::from_utf8_lossy(&output.stderr).replace(char::is_control, " ");
            return Err(failed(&format!("az failed ({})", message.trim())));
        }
        serde_json::from_slice(&output.stdout)
            .map_err(|_| failed("the output of az is not as expected"))
    }
}
