//! Chooses the source of credentials, and explains why it has none.

use super::account::AccountGuard;
use super::profiles::{Profiles, variable};
use super::role::{AssumedRole, BareStatus, WebToken, token_service};
use crate::failure::{Answer, Api, TRY_LATER, causes};
use crate::lock;
use crate::secrets::Secrets;
use aws_config::SdkConfig;
use aws_config::ecs::EcsCredentialsProvider;
use aws_config::environment::EnvironmentVariableCredentialsProvider;
use aws_config::meta::credentials::CredentialsProviderChain;
use aws_config::profile::ProfileFileCredentialsProvider;
use aws_config::provider_config::ProviderConfig;
use aws_config::web_identity_token::WebIdentityTokenCredentialsProvider;
use aws_credential_types::Credentials;
use aws_credential_types::provider::error::CredentialsError;
use aws_credential_types::provider::{ProvideCredentials, SharedCredentialsProvider, future};
use aws_sdk_s3::error::{ConnectorError, ErrorMetadata};
use aws_sdk_sts::operation::assume_role_with_web_identity::AssumeRoleWithWebIdentityError;
use pravo_model::BucketLocation;
use pravo_model::meta::AssumeRole;
use std::sync::Mutex;

/// The prefix of every message about missing credentials.
pub(crate) const NO_CREDENTIALS: &str = "no credentials (";

/// The advice if the token service refuses a token. It does so for a wrong one, and also whenever
/// it fails to fetch the keys of the issuer.
pub(crate) const CHECK_TOKEN: &str = "; check the token and its audience, or try again later";

const GENERAL_ADVICE: &str = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or a profile";

/// Returns the source of credentials for a bucket.
pub(super) async fn provider(
    location: &BucketLocation,
    shared: &SdkConfig,
    profiles: &Profiles,
    secrets: &Secrets,
) -> SharedCredentialsProvider {
    let explained = |source, problem, advice| {
        SharedCredentialsProvider::new(Explained {
            source,
            problem,
            advice,
            last_reason: Mutex::default(),
            secrets: secrets.clone(),
        })
    };
    let assumed = |role: &AssumeRole, own, web_token| {
        let source = SharedCredentialsProvider::new(AssumedRole {
            client: token_service(location, shared, own),
            role: role.clone(),
            web_token,
            secrets: secrets.clone(),
        });
        explained(
            source,
            None,
            format!("check that {} may be assumed", role.role_arn),
        )
    };

    let mut source = match &location.web_identity {
        Some(role) => assumed(role, None, Some(web_token(location, profiles))),
        None => {
            let advice = match profiles.login_command() {
                Some(command) => format!("run {command:?} again"),
                None => GENERAL_ADVICE.to_owned(),
            };
            let own = own_source(location, shared, profiles);
            explained(own, profiles.problem.clone(), advice)
        }
    };
    if let Some(role) = &location.assume_role {
        source = assumed(role, Some(source), None);
    }
    if let Some(guard) = AccountGuard::new(location, shared, &source) {
        let advice = "use the credentials of an account that the backend allows";
        source = explained(
            SharedCredentialsProvider::new(guard),
            None,
            advice.to_owned(),
        );
    }
    source
}

/// Returns the token of the settings, or else that of the environment.
fn web_token(location: &BucketLocation, profiles: &Profiles) -> WebToken {
    let written = |name: &str| {
        let setting = format!("assume_role_with_web_identity.{name}");
        location.settings.get(&setting).map(str::to_owned)
    };
    let file = |path: String| WebToken::File(profiles.file(&path));

    let given = written("web_identity_token").map(WebToken::Text);
    given
        .or_else(|| written("web_identity_token_file").map(file))
        .or_else(|| variable("AWS_WEB_IDENTITY_TOKEN_FILE").map(file))
        .unwrap_or_else(|| WebToken::Text(variable("AWS_WEB_IDENTITY_TOKEN").unwrap_or_default()))
}

/// Returns the keys of the settings, else their profile, else the SDK's default chain.
fn own_source(
    location: &BucketLocation,
    shared: &SdkConfig,
    profiles: &Profiles,
) -> SharedCredentialsProvider {
    if let Some(keys) = &location.keys {
        let keys = Credentials::new(
            &keys.access,
            &keys.secret,
            keys.token.clone(),
            None,
            "settings",
        );
        return SharedCredentialsProvider::new(keys);
    }

    // The default chain would prefer keys in the environment to a profile of the settings.
    let skips_metadata = location.settings.get("skip_metadata_api_check") == Some("true");
    if let Some(chain) = shared.credentials_provider()
        && location.profile.is_none()
        && !skips_metadata
    {
        return chain;
    }
    let mut config = ProviderConfig::default().with_region(shared.region().cloned());
    if let Some(connections) = shared.http_client() {
        config = config.with_http_client(connections);
    }
    let mut profile = ProfileFileCredentialsProvider::builder()
        .configure(&config)
        .profile_files(profiles.files.clone());
    if let Some(name) = &profiles.name {
        profile = profile.profile_name(name);
    }

    match location.profile {
        Some(_) => SharedCredentialsProvider::new(profile.build()),
        None => SharedCredentialsProvider::new(chain_without_metadata(&config, profile.build())),
    }
}

/// Returns the SDK's default chain without its last source, the metadata service of EC2.
fn chain_without_metadata(
    config: &ProviderConfig,
    profile: ProfileFileCredentialsProvider,
) -> CredentialsProviderChain {
    let web_identity = WebIdentityTokenCredentialsProvider::builder().configure(config);
    let container = EcsCredentialsProvider::builder().configure(config);

    CredentialsProviderChain::first_try(
        "Environment",
        EnvironmentVariableCredentialsProvider::new(),
    )
    .or_else("Profile", profile)
    .or_else("WebIdentityToken", web_identity.build())
    .or_else("EcsContainer", container.build())
}

/// A source of credentials whose errors are one whole message, the same at every attempt.
#[derive(Debug)]
struct Explained {
    source: SharedCredentialsProvider,
    /// The problem with the profile files, if there is one.
    problem: Option<String>,
    advice: String,
    last_reason: Mutex<String>,
    secrets: Secrets,
}

impl Explained {
    fn explain(&self, error: &CredentialsError) -> String {
        let causes: Vec<String> = causes(error).map(ToString::to_string).collect();
        // The credentials with which a role is assumed may be missing.
        if let Some(whole) = causes.iter().find(|text| text.starts_with(NO_CREDENTIALS)) {
            return whole.clone();
        }
        if let Some(problem) = &self.problem {
            return format!("{NO_CREDENTIALS}{}); correct that", one_line(problem));
        }
        let mut reason = lock(&self.last_reason);
        let innermost = causes.last().map_or("", String::as_str);
        // The SDK gives the reason why a profile can't be used only once.
        if !innermost.contains("already taken") {
            let is_chain = matches!(error, CredentialsError::CredentialsNotLoaded(_));
            let short = innermost.split(['\n', '.']).next().filter(|_| is_chain);
            *reason = one_line(short.unwrap_or(innermost));
        }
        if code_of(error) == Some("InvalidIdentityToken") {
            return format!("{NO_CREDENTIALS}{reason}){CHECK_TOKEN}");
        }
        if is_outage(error) {
            return format!("{NO_CREDENTIALS}{reason}){TRY_LATER}");
        }
        format!("{NO_CREDENTIALS}{reason}); {}", self.advice)
    }
}

/// Returns true if a service that gives out credentials can't be reached, or has trouble.
fn is_outage(error: &CredentialsError) -> bool {
    let is_passing = |status, code| {
        let answer = Answer {
            api: Api::Login,
            status,
            code,
            message: "",
        };
        answer.cause().is_temporary()
    };

    // The default chain has asked each source, and none applies to this machine.
    if matches!(error, CredentialsError::CredentialsNotLoaded(_)) {
        return false;
    }
    code_of(error).is_some_and(|it| is_passing(400, it))
        || causes(error).any(|cause| {
            let bare = cause.downcast_ref::<BareStatus>();
            cause.is::<ConnectorError>() || bare.is_some_and(|it| is_passing(it.0, ""))
        })
}

/// Returns the code with which a service has refused a login.
fn code_of(error: &CredentialsError) -> Option<&str> {
    causes(error).find_map(|cause| {
        // An error that the SDK has a type for does not name its metadata as a cause.
        match cause.downcast_ref::<AssumeRoleWithWebIdentityError>() {
            Some(typed) => typed.meta().code(),
            None => cause.downcast_ref::<ErrorMetadata>()?.code(),
        }
    })
}

impl ProvideCredentials for Explained {
    fn provide_credentials<'a>(&'a self) -> future::ProvideCredentials<'a>
    where
        Self: 'a,
    {
        future::ProvideCredentials::new(async {
            let found = self.source.provide_credentials().await;
            found
                .inspect(|credentials| {
                    self.secrets.add(credentials.secret_access_key());
                    self.secrets
                        .add(credentials.session_token().unwrap_or_default());
                })
                .map_err(|error| CredentialsError::provider_error(self.explain(&error)))
        })
    }

    fn fallback_on_interrupt(&self) -> Option<Credentials> {
        self.source.fallback_on_interrupt()
    }
}

fn one_line(text: &str) -> String {
    Vec::from_iter(text.split_whitespace()).join(" ")
}

#[cfg(test)]
mod tests {
    use super::super::{Connections, Setup};
    use super::*;
    use pravo_model::meta::settings_of;
    use std::path::Path;

    /// Describes the sources of credentials. None of them is asked.
    async fn sources(skips_metadata: bool) -> String {
        let mut rows = settings_of("s3").unwrap().iter();
        let row = rows
            .find(|it| it.name == "skip_metadata_api_check")
            .unwrap();
        let mut location = BucketLocation::default();
        location.settings.insert(row, skips_metadata.to_string());

        let profiles = Profiles::load(&location, Path::new(".")).await;
        let secrets = Secrets::default();
        let setup = Setup::load(&location, &profiles, Connections::default(), &secrets).await;
        format!("{:?}", setup.credentials)
    }

    #[test]
    fn the_metadata_service_can_be_left_out() {
        let runtime = tokio::runtime::Runtime::new().unwrap();
        assert!(
            runtime
                .block_on(sources(false))
                .contains("Ec2InstanceMetadata")
        );

        let without = runtime.block_on(sources(true));
        assert!(without.contains("EcsContainer") && !without.contains("Ec2InstanceMetadata"));
    }
}
