//! Builds the client of the SDK from the settings and the configuration of AWS, and meters it.

mod account;
mod connections;
mod credentials;
mod headers;
mod json_call;
mod login;
mod profiles;
mod role;

pub(crate) use credentials::{CHECK_TOKEN, NO_CREDENTIALS};

pub(crate) use json_call::JsonCall;
pub(crate) use login::AwsLogin;

use crate::failure::Failure;
use crate::meter::Meter;
use crate::secrets::Secrets;
use aws_config::SdkConfig;
use aws_credential_types::provider::SharedCredentialsProvider;
use aws_sdk_s3::Client;
use aws_sdk_s3::config::interceptors::{
    BeforeDeserializationInterceptorContextRef, BeforeTransmitInterceptorContextRef,
};
use aws_sdk_s3::config::retry::RetryConfig;
use aws_sdk_s3::config::{
    BehaviorVersion, Builder, ConfigBag, IdentityCache, Intercept, RequestChecksumCalculation,
    ResponseChecksumValidation, RuntimeComponents,
};
use aws_sdk_s3::error::BoxError;
use aws_types::service_config::ServiceConfigKey;
use connections::Connections;
use headers::WriteHeaders;
use pravo_model::BucketLocation;
use profiles::Profiles;
use std::path::PathBuf;
use std::time::Duration;

/// The timeout of a `credential_process`, which may ask for a second factor. It is just below
/// the time limit of a request.
const CREDENTIALS_TIMEOUT: Duration = Duration::from_secs(29);

/// The facts about the process that a client needs.
pub(crate) struct Surroundings {
    /// True if the environment names a proxy for requests without TLS.
    pub(crate) has_proxy: bool,
    /// The directory from which the paths in the settings start.
    pub(crate) directory: PathBuf,
    /// The login that it shares with the other clients of the command.
    pub(crate) login: AwsLogin,
}

/// The configuration of AWS for a location, and its source of credentials.
struct Setup {
    shared: SdkConfig,
    credentials: SharedCredentialsProvider,
}

impl Setup {
    async fn load(
        location: &BucketLocation,
        profiles: &Profiles,
        connections: Connections,
        secrets: &Secrets,
    ) -> Self {
        let settings = &location.settings;
        let mut loader = aws_config::defaults(BehaviorVersion::latest())
            .region(profiles.region(location.region.clone()))
            .profile_files(profiles.files.clone())
            .http_client(connections);
        if settings.get("use_fips_endpoint") == Some("true") {
            loader = loader.use_fips(true);
        }
        if settings.get("use_dualstack_endpoint") == Some("true") {
            loader = loader.use_dual_stack(true);
        }
        if let Some(profile) = &profiles.name {
            loader = loader.profile_name(profile);
        }

        let shared = loader.load().await;
        Self {
            credentials: credentials::provider(location, &shared, profiles, secrets).await,
            shared,
        }
    }
}

/// Calls another service of AWS with the credentials of a bucket, and returns its answer.
pub(crate) async fn call(
    location: &BucketLocation,
    surroundings: &Surroundings,
    secrets: &Secrets,
    call: &JsonCall,
) -> Result<serde_json::Value, Failure> {
    let profiles = Profiles::load(location, &surroundings.directory).await;
    let connections = || {
        Connections::new(location, profiles.ca_bundle().as_deref(), secrets)
            .map_err(Failure::permanent)
    };
    let mut setup = Setup::load(location, &profiles, connections()?, secrets).await;
    setup.credentials = surroundings.login.around(setup.credentials, &setup.shared);
    setup.call(location, &connections()?, call).await
}

/// Creates a client, or returns what is wrong with the AWS configuration. Also returns its
/// endpoint, which may come from the environment.
pub(crate) async fn connect(
    location: &BucketLocation,
    surroundings: &Surroundings,
    meter: &Meter,
    secrets: &Secrets,
) -> (Result<Client, String>, Option<String>) {
    let profiles = Profiles::load(location, &surroundings.directory).await;
    let connections = match Connections::new(location, profiles.ca_bundle().as_deref(), secrets) {
        Ok(connections) => connections,
        Err(problem) => return (Err(problem), location.endpoint.clone()),
    };
    let has_proxy = surroundings.has_proxy || connections.has_own_proxy();

    let Setup {
        shared,
        credentials,
    } = Setup::load(location, &profiles, connections, secrets).await;
    let endpoint = location.endpoint.clone();
    let endpoint = endpoint.or_else(|| configured_endpoint(&shared, "S3"));
    let mut config = Builder::from(&shared)
        .credentials_provider(surroundings.login.around(credentials, &shared))
        .identity_cache(
            IdentityCache::lazy()
                .load_timeout(CREDENTIALS_TIMEOUT)
                .build(),
        )
        .force_path_style(location.path_style)
        // A retry by the SDK would report a write whose response was lost as a lost race.
        .retry_config(RetryConfig::disabled())
        // A bucket with Object Lock demands one, whatever the environment says.
        .request_checksum_calculation(RequestChecksumCalculation::WhenSupported)
        .interceptor(meter.clone())
        .interceptor(WriteHeaders::of(location));
    if let Some(endpoint) = &endpoint {
        // Many other stores refuse the newer checksums of AWS. The signature covers the body.
        config = config
            .endpoint_url(endpoint)
            .request_checksum_calculation(RequestChecksumCalculation::WhenRequired)
            .response_checksum_validation(ResponseChecksumValidation::WhenRequired);
        if !has_proxy && endpoint.starts_with("http://") {
            config = config.http_client(Connections::without_tls());
        }
    }
    (Ok(Client::from_conf(config.build())), endpoint)
}

/// Returns the endpoint that the environment or the profile gives a service, or all services.
fn configured_endpoint(shared: &SdkConfig, service: &str) -> Option<String> {
    let key = ServiceConfigKey::builder()
        .service_id(service)
        .env("AWS_ENDPOINT_URL")
        .profile("endpoint_url");
    let own = shared.service_config().zip(key.build().ok());
    let own = own.and_then(|(config, key)| config.load_config(key));
    own.or_else(|| shared.endpoint_url().map(str::to_owned))
        .filter(|endpoint| !endpoint.is_empty())
}

impl Intercept for Meter {
    fn name(&self) -> &'static str {
        "Meter"
    }

    fn read_before_transmit(
        &self,
        context: &BeforeTransmitInterceptorContextRef<'_>,
        _: &RuntimeComponents,
        _: &mut ConfigBag,
    ) -> Result<(), BoxError> {
        self.note_request(context.request().body().content_length().unwrap_or(0));
        Ok(())
    }

    fn read_after_transmit(
        &self,
        context: &BeforeDeserializationInterceptorContextRef<'_>,
        _: &RuntimeComponents,
        _: &mut ConfigBag,
    ) -> Result<(), BoxError> {
        let headers = context.response().headers();
        let length = headers
            .get("content-length")
            .and_then(|text| text.parse().ok());
        self.note_answer(length.unwrap_or(0), headers.get("date"));
        Ok(())
    }
}
