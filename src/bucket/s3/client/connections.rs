//! The HTTP connections of the SDK, set up at the first request that needs them.
//!
//! The default client sets up TLS for each source of credentials, also for those that are never
//! asked, and loads the root certificates for an endpoint without TLS.

use super::profiles::variable;
use crate::lock;
use crate::secrets::Secrets;
use aws_smithy_http_client::Connector;
use aws_smithy_http_client::proxy::ProxyConfig;
use aws_smithy_http_client::tls::rustls_provider::CryptoMode;
use aws_smithy_http_client::tls::{Provider, TlsContext, TrustStore};
use aws_smithy_runtime_api::client::http::{
    HttpClient, HttpConnectorSettings, SharedHttpConnector,
};
use aws_smithy_runtime_api::client::runtime_components::RuntimeComponents;
use pravo_model::BucketLocation;
use pravo_model::encoding::decode;
use pravo_model::proxy::{ProxyRules, exceptions};
use rustls::RootCertStore;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use std::collections::HashMap;
use std::sync::Mutex;
use std::time::Duration;

/// One pool of connections for each pair of timeouts. The default trusts the system's roots.
#[derive(Debug, Default)]
pub(super) struct Connections {
    tls: TlsContext,
    /// The proxy of the settings, which counts before that of the environment.
    proxy: Option<ProxyConfig>,
    pools: Mutex<HashMap<[Option<Duration>; 2], SharedHttpConnector>>,
}

impl Connections {
    /// Connections for a bucket, which may trust a further file of certificates.
    pub(super) fn new(
        location: &BucketLocation,
        bundle: Option<&str>,
        secrets: &Secrets,
    ) -> Result<Self, String> {
        Ok(Self {
            proxy: own_proxy(location, secrets)?,
            ..bundle.map_or_else(|| Ok(Self::default()), Self::trusting)?
        })
    }

    /// Returns a new pool, with the timeouts and the clock of an SDK if that asks for it.
    pub(super) fn connector(
        &self,
        of_sdk: Option<(&HttpConnectorSettings, &RuntimeComponents)>,
    ) -> Connector {
        let mut builder = Connector::builder()
            .tls_provider(Provider::Rustls(CryptoMode::AwsLc))
            .tls_context(self.tls.clone())
            .proxy_config(self.proxy.clone().unwrap_or_else(ProxyConfig::from_env));
        if let Some((settings, components)) = of_sdk {
            builder = builder.connector_settings(settings.clone());
            builder.set_sleep_impl(components.sleep_impl());
        }
        builder.build()
    }

    pub(super) fn has_own_proxy(&self) -> bool {
        self.proxy.is_some()
    }

    /// Connections that also trust the certificates in a PEM file.
    fn trusting(bundle: &str) -> Result<Self, String> {
        let wrong = |problem: &dyn std::fmt::Display| {
            format!(
                "the CA bundle {bundle} (custom_ca_bundle, AWS_CA_BUNDLE, or ca_bundle in the profile) {problem}"
            )
        };
        let bytes = std::fs::read(bundle);
        let bytes = bytes.map_err(|error| wrong(&format!("can't be read: {error}")))?;
        let text = decode(bytes).text;
        // The SDK panics on a certificate that it can't use.
        let is_usable = |pem: &&str| {
            let all: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem.as_bytes()).collect();
            let is_root = |der| RootCertStore::empty().add(der).is_ok();
            all.is_ok_and(|all| !all.is_empty() && all.into_iter().all(is_root))
        };
        let pems = text.split_inclusive("-----END CERTIFICATE-----");
        let usable: Vec<&str> = pems.filter(is_usable).collect();
        if usable.is_empty() {
            return Err(wrong(&"holds no certificate in PEM format"));
        }
        let trusted = usable.into_iter();
        let trusted = trusted.fold(TrustStore::default(), TrustStore::with_pem_certificate);
        let tls = TlsContext::builder().with_trust_store(trusted).build();
        Ok(Self {
            tls: tls.map_err(|error| wrong(&format!("can't be used: {error}")))?,
            ..Self::default()
        })
    }

    /// Connections that trust no certificate, and so load none.
    pub(super) fn without_tls() -> Self {
        let tls = TlsContext::builder().with_trust_store(TrustStore::empty());
        Self {
            tls: tls.build().unwrap_or_default(),
            ..Self::default()
        }
    }
}

/// Returns the proxy for the scheme of the store, if the settings say anything about proxies, or
/// if the SDK would misread `NO_PROXY`.
fn own_proxy(location: &BucketLocation, secrets: &Secrets) -> Result<Option<ProxyConfig>, String> {
    let settings = &location.settings;
    let is_plain = location
        .endpoint
        .as_ref()
        .is_some_and(|it| it.starts_with("http://"));
    let name = if is_plain {
        "http_proxy"
    } else {
        "https_proxy"
    };
    if settings.get(name).or(settings.get("no_proxy")).is_none()
        && ProxyRules::read(variable).is_none()
    {
        return Ok(None);
    }

    let text = |name: &str| {
        let written = settings.get(name).map(str::to_owned);
        written
            .or_else(|| variable(&name.to_uppercase()))
            .or_else(|| variable(name))
    };
    let Some(url) = text(name) else {
        return Ok(None);
    };
    secrets.add(&url);

    // The variables may leave out the scheme.
    let lacks_scheme = settings.get(name).is_none() && !url.contains("://");
    let url = if lacks_scheme {
        format!("http://{url}")
    } else {
        url
    };

    let proxy = if is_plain {
        ProxyConfig::http(&url)
    } else {
        ProxyConfig::https(&url)
    };
    let proxy =
        proxy.map_err(|_| format!("{name}: want a URL that begins with http:// or https://"))?;

    let endpoint = location
        .endpoint
        .as_deref()
        .and_then(|it| url::Url::parse(it).ok());
    let port = endpoint.map_or(Some(443), |it| it.port_or_known_default());
    Ok(Some(proxy.no_proxy(exceptions(
        &text("no_proxy").unwrap_or_default(),
        port,
    ))))
}

impl HttpClient for Connections {
    fn http_connector(
        &self,
        settings: &HttpConnectorSettings,
        components: &RuntimeComponents,
    ) -> SharedHttpConnector {
        let set_up = || SharedHttpConnector::new(self.connector(Some((settings, components))));
        let timeouts = [settings.connect_timeout(), settings.read_timeout()];
        lock(&self.pools)
            .entry(timeouts)
            .or_insert_with(set_up)
            .clone()
    }
}
