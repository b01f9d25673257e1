//! Follows a source to the package that has the module: through a registry, and through the pages
//! that name another source.

use super::Request;
use super::download::{format_of, http_client, warn_without_tls};
use super::source::{Package, Source};
use super::version::Version;
use crate::Installer;
use crate::error::InstallError;
use crate::http_client::{HttpClient, RequestError};
use crate::registry::{address_in, discover};
use crate::tokens::CredentialScope;
use regex::Regex;
use serde::Deserialize;
use std::sync::LazyLock;
use url::Url;

/// The maximum number of pages that may lead to each other.
const MAX_PAGES: usize = 10;

/// The service of a registry that hands out modules.
const SERVICE: &str = "modules.v1";

#[derive(Deserialize)]
struct Listing {
    modules: Vec<Listed>,
}

#[derive(Deserialize)]
struct Listed {
    versions: Vec<Release>,
}

#[derive(Deserialize)]
struct Release {
    version: String,
}

#[derive(Deserialize)]
struct Location {
    location: String,
}

/// The repository or the archive that has a module.
pub(super) struct ResolvedSource {
    pub(super) source: Source,
    /// The host of the registry that has named it, and the URL of its service.
    registry: Option<(String, Url)>,
}

impl ResolvedSource {
    /// Returns the token that a download may fall back on.
    pub(super) fn token(&self) -> CredentialScope<'_> {
        match &self.registry {
            Some((host, service)) => CredentialScope::Registry { host, service },
            None => CredentialScope::Token,
        }
    }

    fn follow(&mut self, mut next: Source) {
        next.subdirectory = format!("{}/{}", next.subdirectory, self.source.subdirectory);
        self.source = next;
    }
}

/// Finds the package of a module. In a registry it chooses the newest version that the call
/// allows, unless one is locked.
pub(super) fn resolve(
    installer: &Installer<'_>,
    request: &Request<'_>,
    version: &mut Option<String>,
) -> Result<ResolvedSource, InstallError> {
    let mut resolved = ResolvedSource {
        source: request.source.clone(),
        registry: None,
    };

    if let Package::Registry { host, path } = &request.source.package {
        let http_client = http_client(installer)?;
        let mut base = discover(http_client, host, SERVICE, &installer.config.services)?;
        base.set_path(&format!("{}/{path}/", base.path().trim_end_matches('/')));
        let credential_scope = CredentialScope::Registry {
            host,
            service: &base,
        };

        let chosen = version
            .take()
            .map_or_else(|| newest(http_client, &base, credential_scope, request), Ok)?;
        let page = address_in(&base, &format!("{}/download", version.insert(chosen)))?;
        resolved.follow(named_source(
            &page,
            named_by(http_client, &page, credential_scope)?,
        )?);
        resolved.registry = Some((host.clone(), base));
    }

    for _ in 0..MAX_PAGES {
        let mut page = match &resolved.source.package {
            Package::Http(url) if format_of(&mut url.clone()).is_none() => url.clone(),
            _ => return Ok(resolved),
        };
        page.query_pairs_mut().append_pair("terraform-get", "1");
        warn_without_tls(installer, &page);

        let http_client = http_client(installer)?;
        let named = http_client.with_either_login(&page, resolved.token(), |it| {
            named_by(http_client, &page, it)
        })?;
        resolved.follow(named_source(&page, named)?);
    }
    Err(InstallError::NotFound(format!(
        "its address leads through more than {MAX_PAGES} pages"
    )))
}

fn newest(
    http_client: &HttpClient<'_>,
    base: &Url,
    credential_scope: CredentialScope<'_>,
    request: &Request<'_>,
) -> Result<String, InstallError> {
    let (_, listing): (_, Listing) =
        http_client.json(&address_in(base, "versions")?, credential_scope)?;
    let releases = listing
        .modules
        .into_iter()
        .take(1)
        .flat_map(|it| it.versions);
    let versions = releases.filter_map(|it| Some((Version::parse(&it.version)?, it.version)));

    match versions
        .filter(|(version, _)| request.constraint.allows(version))
        .max_by(|(one, _), (other, _)| one.compare(other))
    {
        Some((_, text)) => Ok(text),
        None => Err(InstallError::NotFound(format!(
            "the registry has no version that meets \"{}\"",
            request.constraint
        ))),
    }
}

/// Returns the source that a page names: in JSON, in a header or in a `meta` tag. One that is
/// relative is completed.
fn named_by(
    http_client: &HttpClient<'_>,
    page: &Url,
    credential_scope: CredentialScope<'_>,
) -> Result<String, RequestError> {
    let (page, headers, body) = http_client.document(page, credential_scope)?;
    let in_json = serde_json::from_slice::<Location>(&body).map(|it| it.location);
    let in_header = || Some(headers.get("X-Terraform-Get")?.to_str().ok()?.to_owned());
    let in_tag = || meta_tag(&String::from_utf8_lossy(&body));

    match in_json.ok().or_else(in_header).or_else(in_tag) {
        Some(relative) if relative.starts_with(['/', '.']) => {
            Ok(address_in(&page, &relative)?.into())
        }
        Some(named) => Ok(named),
        None => Err(RequestError::new(&page, "does not say where the module is")),
    }
}

fn named_source(page: &Url, text: String) -> Result<Source, InstallError> {
    let source = Source::parse(&text).map_err(InstallError::Invalid)?;
    match &source.package {
        Package::Registry { .. } => {
            Err(RequestError::new(page, "names another module of a registry").into())
        }
        Package::File(_) => Err(RequestError::new(page, "names a file of this machine").into()),
        _ => Ok(source),
    }
}

/// Returns the content of `<meta name="terraform-get" content="…">`.
fn meta_tag(html: &str) -> Option<String> {
    static PATTERNS: LazyLock<[Regex; 3]> = LazyLock::new(|| {
        [
            r"(?i)<meta\s[^>]*>",
            r#"(?i)\sname\s*=\s*["']?terraform-get["'\s>/]"#,
            r#"(?i)\scontent\s*=\s*(?:"([^"]*)"|'([^']*)'|([^\s>]+))"#,
        ]
        .map(|pattern| Regex::new(pattern).expect("the pattern is valid"))
    });
    let [tag, name, content] = &*PATTERNS;

    let found = tag.find_iter(html).find(|it| name.is_match(it.as_str()))?;
    let (_, [value]) = content.captures(found.as_str())?.extract();
    Some(value.replace("&amp;", "&"))
}
