//! The plugin's own configuration: through which proxy servers are asked for their certificates.

use super::fetch::authority;
use crate::kit::{Check, Fault, Faults, Field, Object, Presence, Settings, Shape};
use pravo_model::Data;
use std::sync::{Arc, PoisonError, RwLock};

/// The configured proxy; copies are the same one.
#[derive(Clone, Default)]
pub(super) struct Proxy(Arc<RwLock<Option<Object>>>);

/// The attributes.
pub(super) fn shape() -> Shape {
    let text = |name| Field::text(name, Presence::Optional);
    let block = vec![
        text("url")
            .check(Check::Rule(is_proxy))
            .check(Check::Without("from_env"))
            .about("The proxy: `http://`, `https://` or `socks5://`, and its host."),
        text("username")
            .check(Check::With("url"))
            .about("The name to give to the proxy."),
        text("password")
            .sensitive()
            .check(Check::With("username"))
            .about("The password to give to the proxy."),
        Field::flag("from_env", Presence::Optional)
            .check(Check::Without("url"))
            .check(Check::Without("username"))
            .check(Check::Without("password"))
            .about("If true, HTTPS_PROXY and NO_PROXY select the proxy. The default is true if no `url` is set."),
    ];
    let proxy = Field::blocks("proxy", block)
        .check(Check::AtMostItems(1))
        .about("The proxy through which HTTPS servers are asked for their certificates.");
    Shape::new("How servers are asked for their certificates.", vec![proxy])
}

fn is_proxy(value: &Data, _config: &Object) -> Option<Fault> {
    let server = authority(value.as_str()?, &["http", "https", "socks5"]);
    server.is_none().then(|| {
        Fault::error(
            "`url` names no proxy",
            "It must begin with http://, https:// or socks5://, and name a host.",
        )
    })
}

impl Settings for Proxy {
    fn configure(&self, config: Object) -> Result<(), Faults> {
        let block = config.list("proxy").first().and_then(Object::of);
        *self.0.write().unwrap_or_else(PoisonError::into_inner) = block;
        Ok(())
    }
}

impl Proxy {
    /// Sets the proxy of a client. One that is not known yet is an error: its server would be asked
    /// in another way than configured.
    ///
    /// # Errors
    /// Fails if the client rejects it.
    pub(super) fn set(
        &self,
        client: reqwest::blocking::ClientBuilder,
    ) -> Result<reqwest::blocking::ClientBuilder, Fault> {
        let block = self.0.read().unwrap_or_else(PoisonError::into_inner);
        let Some(block) = &*block else {
            return Ok(client);
        };
        if block.iter().any(|(_, value)| *value == Data::Unknown) {
            return Err(Fault::error(
                "The proxy is not known yet",
                "The certificates can be read after an apply of what `proxy` refers to.",
            ));
        }
        if block.flag("from_env") == Some(false) {
            return Ok(client.no_proxy());
        }
        let Some(url) = block.text("url") else {
            return Ok(client);
        };
        let mut proxy = reqwest::Proxy::all(url).map_err(|error| {
            Fault::error("`url` of `proxy` names no proxy", format!("{error}."))
        })?;
        if let Some(name) = block.text("username") {
            proxy = proxy.basic_auth(name, block.text("password").unwrap_or_default());
        }
        Ok(client.proxy(proxy))
    }
}
