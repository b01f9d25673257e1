//! Reads `CUE_REGISTRY`, which says in which registry and under which name each module is kept.

use super::Settings;
use crate::http_client::is_safe;
use pravo_model::hash::hex;
use pravo_provider::package::sha256;
use serde::Deserialize;
use std::collections::BTreeMap;
use std::{fmt, fs};
use url::Url;

/// The registry that `cue` uses if nothing names another.
const CENTRAL: &str = "registry.cue.works";

/// The registries of all modules, in the shape of CUE's configuration file.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct Routes {
    /// The key is the beginning of a module path. The longest one that fits wins.
    module_registries: BTreeMap<String, Route>,
    default_registry: Option<Route>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
struct Route {
    /// Either `none`, or `HOST[:PORT][/PATH][+insecure]`.
    registry: String,
    path_encoding: PathEncoding,
    prefix_for_tags: String,
    strip_prefix: bool,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase")]
enum PathEncoding {
    #[default]
    Path,
    HashAsRepo,
    HashAsTag,
}

/// The place of one version of a module.
pub(super) struct Location {
    pub(super) uses_tls: bool,
    /// The host, with its port if one was written.
    pub(super) host: String,
    pub(super) repository: String,
    pub(super) tag: String,
}

impl Routes {
    pub(super) fn read(settings: &Settings) -> Result<Self, String> {
        match settings.registry.split_once(':') {
            Some(("file", name)) => {
                let text = fs::read_to_string(settings.start.join(name))
                    .map_err(|error| format!("cannot read {name}: {error}"))?;
                Self::from_cue(settings, name, text)
            }
            Some(("inline", text)) => Self::from_cue(settings, "inline", text.to_owned()),
            Some(("simple", list)) => Self::from_list(list),
            _ => Self::from_list(&settings.registry),
        }
    }

    /// Parses entries of the form `[PREFIX=]REGISTRY`, with commas between them.
    fn from_list(list: &str) -> Result<Self, String> {
        let mut routes = Self::default();
        for entry in list.split(',').map(str::trim).filter(|it| !it.is_empty()) {
            let earlier = match entry.split_once('=') {
                Some((prefix, registry)) => routes
                    .module_registries
                    .insert(prefix.to_owned(), Route::to(registry)),
                None => routes.default_registry.replace(Route::to(entry)),
            };
            if earlier.is_some() {
                return Err("it names two registries for the same modules".to_owned());
            }
        }
        Ok(routes)
    }

    fn from_cue(settings: &Settings, name: &str, text: String) -> Result<Self, String> {
        let value = (settings.evaluate)(name, text)?;
        serde_json::from_value(value).map_err(|error| format!("{name}: {error}"))
    }

    pub(super) fn locate(&self, module: &str, version: &str) -> Result<Location, String> {
        // The map is sorted, so a search from its end finds the longest matching prefix first.
        for (prefix, route) in self.module_registries.iter().rev() {
            if let Some(rest) = module.strip_prefix(prefix)
                && (rest.is_empty() || rest.starts_with('/'))
            {
                let name = if route.strip_prefix {
                    rest.trim_start_matches('/')
                } else {
                    module
                };
                return route.locate(name, version);
            }
        }
        match &self.default_registry {
            Some(route) => route.locate(module, version),
            None => Route::to(CENTRAL).locate(module, version),
        }
    }
}

impl Route {
    fn to(registry: &str) -> Self {
        Self {
            registry: registry.to_owned(),
            ..Self::default()
        }
    }

    fn locate(&self, module: &str, version: &str) -> Result<Location, String> {
        if self.registry == "none" {
            return Err(
                "it is not in the module cache, and CUE_REGISTRY gives it no registry".to_owned(),
            );
        }

        // The text is not quoted, because someone may have written a password into it.
        let invalid =
            || "CUE_REGISTRY has to name its registry as HOST[:PORT][/PATH][+insecure]".to_owned();
        let (address, security) = self
            .registry
            .split_once('+')
            .unwrap_or((&self.registry, ""));
        let (host, base) = address.split_once('/').unwrap_or((address, ""));
        if address.contains(['@', '?', '#']) || address.contains("//") {
            return Err(invalid());
        }
        let plain_url = Url::parse(&format!("http://{host}")).map_err(|_| invalid())?;
        let uses_tls = match security {
            "" => !is_safe(&plain_url),
            "secure" => true,
            "insecure" => false,
            _ => return Err(invalid()),
        };

        let hash = hex(&sha256(module.as_bytes()).map_err(|error| error.to_string())?);
        let (name, tag) = match self.path_encoding {
            PathEncoding::Path => (module, version.to_owned()),
            PathEncoding::HashAsRepo => (hash.as_str(), version.to_owned()),
            PathEncoding::HashAsTag => ("", format!("{hash}-{version}")),
        };
        Ok(Location {
            uses_tls,
            host: host.to_owned(),
            repository: format!("{base}/{name}").trim_matches('/').to_owned(),
            tag: format!("{}{tag}", self.prefix_for_tags),
        })
    }
}

impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let scheme = if self.uses_tls { "https" } else { "http" };
        write!(
            f,
            "{scheme}://{}/{}:{}",
            self.host, self.repository, self.tag
        )
    }
}

#[cfg(test)]
mod tests {
    //! Tests where each form of the variable sends one module.

    use super::*;

    #[test]
    fn the_variable_decides_the_location() {
        let hash = hex(&sha256(&b"a.test/lib"[..]).unwrap());
        let cases = [
            ("r.test", "https://r.test/a.test/lib:v1.0.0"),
            (
                "simple:r.test/all+insecure",
                "http://r.test/all/a.test/lib:v1.0.0",
            ),
            ("[::1]:5000", "http://[::1]:5000/a.test/lib:v1.0.0"),
            ("localhost:5000+secure", "https://localhost:5000/"),
            (
                "a.test/lib=long.test,a.test=short.test",
                "https://long.test/",
            ),
            ("a.test/li=part.test,r.test", "https://r.test/"),
            ("b.test=r.test", CENTRAL),
            ("a.test=none,r.test", "gives it no registry"),
            ("r.test,s.test", "two registries"),
            ("https://r.test", "HOST[:PORT]"),
            ("me:secret@r.test", "HOST[:PORT]"),
            ("file:missing.cue", "cannot read missing.cue"),
            (r#"inline:{"registry": 1}"#, "unknown field `registry`"),
            (
                r#"inline:{"moduleRegistries": {"a.test": {"registry": "r.test/x", "stripPrefix": true}}}"#,
                "r.test/x/lib:v1.0.0",
            ),
            (
                r#"inline:{"defaultRegistry": {"registry": "r.test/x", "pathEncoding": "hashAsRepo"}}"#,
                "r.test/x/HASH:v1.0.0",
            ),
            (
                r#"inline:{"defaultRegistry": {"registry": "r.test/x", "pathEncoding": "hashAsTag"}}"#,
                "r.test/x:HASH-v1.0.0",
            ),
            (
                r#"inline:{"defaultRegistry": {"registry": "r.test", "prefixForTags": "cue-"}}"#,
                "lib:cue-v1.0.0",
            ),
        ];

        for (registry, expected) in cases {
            let settings = Settings {
                registry: registry.to_owned(),
                ..crate::tests::cue_settings()
            };
            let location = Routes::read(&settings).and_then(|it| it.locate("a.test/lib", "v1.0.0"));
            let found = location.map_or_else(|problem| problem, |it| it.to_string());
            assert!(
                found.contains(&expected.replace("HASH", &hash)),
                "{registry}: {found}"
            );
        }
    }
}
