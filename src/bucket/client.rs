//! Builds the client of the SDK from the settings and the configuration of AWS, and meters it.

mod connections;

use crate::lock;
use aws_config::environment::EnvironmentVariableRegionProvider;
use aws_config::meta::region::RegionProviderChain;
use aws_config::profile::{ProfileFileCredentialsProvider, ProfileFileRegionProvider};
use aws_config::provider_config::ProviderConfig;
use aws_sdk_s3::Client;
use aws_sdk_s3::config::interceptors::{
    BeforeDeserializationInterceptorContextRef, BeforeTransmitInterceptorContextRef,
};
use aws_sdk_s3::config::retry::RetryConfig;
use aws_sdk_s3::config::{
    BehaviorVersion, Builder, ConfigBag, Credentials, Intercept, Region,
    RequestChecksumCalculation, ResponseChecksumValidation, RuntimeComponents,
};
use aws_sdk_s3::error::BoxError;
use aws_sdk_s3::primitives::{DateTime, DateTimeFormat};
use connections::Connections;
use pravo_state::{BucketLocation, Time};
use std::sync::{Arc, Mutex};

/// Makes a client. Returns its endpoint too, which may come from the environment.
pub(crate) async fn connect(
    location: &BucketLocation,
    has_proxy: bool,
    meter: &Meter,
) -> (Client, Option<String>) {
    let region = region(location).await;
    let mut loader = aws_config::defaults(BehaviorVersion::latest())
        .region(region.clone())
        .http_client(Connections::default());
    if let Some(profile) = &location.profile {
        // The default chain would prefer keys in the environment to the profile.
        let credentials = ProfileFileCredentialsProvider::builder()
            .configure(&ProviderConfig::default().with_region(Some(region)))
            .profile_name(profile);
        loader = loader
            .profile_name(profile)
            .credentials_provider(credentials.build());
    }
    if let Some(keys) = &location.keys {
        loader = loader.credentials_provider(Credentials::new(
            &keys.access,
            &keys.secret,
            None,
            None,
            "settings",
        ));
    }
    if let Some(endpoint) = &location.endpoint {
        loader = loader.endpoint_url(endpoint);
    }
    let shared = loader.load().await;
    let mut config = Builder::from(&shared)
        .force_path_style(location.path_style)
        // A repeat by the SDK would report a write whose answer was lost as a lost race.
        .retry_config(RetryConfig::disabled())
        .interceptor(meter.clone());
    if shared.endpoint_url().is_some() {
        // Many other stores refuse the newer checksums of AWS. The signature covers the body.
        config = config
            .request_checksum_calculation(RequestChecksumCalculation::WhenRequired)
            .response_checksum_validation(ResponseChecksumValidation::WhenRequired);
    }
    // The endpoint of the settings wins over those of the environment, which may have TLS.
    if !has_proxy
        && location
            .endpoint
            .as_ref()
            .is_some_and(|url| url.starts_with("http://"))
    {
        config = config.http_client(Connections::without_tls());
    }
    (
        Client::from_conf(config.build()),
        shared.endpoint_url().map(str::to_owned),
    )
}

/// Finds the region. The metadata service of EC2 is left out: elsewhere it costs seconds.
async fn region(location: &BucketLocation) -> Region {
    let mut profile = ProfileFileRegionProvider::builder();
    if let Some(name) = &location.profile {
        profile = profile.profile_name(name);
    }
    let chain = RegionProviderChain::first_try(location.region.clone().map(Region::new))
        .or_else(EnvironmentVariableRegionProvider::new())
        .or_else(profile.build());
    chain
        .region()
        .await
        .unwrap_or(Region::from_static("us-east-1"))
}

/// The requests to a bucket, and the bytes of their bodies.
#[derive(Clone, Copy, Debug, Default)]
pub struct Traffic {
    /// Requests, with their repeats.
    pub requests: u64,
    /// Bytes to the store.
    pub sent: u64,
    /// Bytes from the store, in answers that state their length.
    pub received: u64,
}

/// Counts the traffic and notes the clock of the store.
#[derive(Clone, Debug, Default)]
pub(crate) struct Meter {
    traffic: Arc<Mutex<Traffic>>,
    clock: Arc<Mutex<Option<Time>>>,
}

impl Meter {
    pub(crate) fn traffic(&self) -> Traffic {
        *lock(&self.traffic)
    }

    pub(crate) fn clock(&self) -> Option<Time> {
        *lock(&self.clock)
    }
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
        let mut traffic = lock(&self.traffic);
        traffic.requests += 1;
        traffic.sent += context.request().body().content_length().unwrap_or(0);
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
        lock(&self.traffic).received += length.unwrap_or(0);
        if let Some(Ok(date)) = headers
            .get("date")
            .map(|text| DateTime::from_str(text, DateTimeFormat::HttpDate))
        {
            *lock(&self.clock) = date.to_millis().ok().and_then(Time::from_unix_ms);
        }
        Ok(())
    }
}
