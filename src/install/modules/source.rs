//! Parses the `source` of a module.

use super::DefaultRegistry;
use crate::archive::plain_name;
use pravo_model::hash::hex;
use pravo_model::meta::Cloud;
use pravo_provider::Source as Provider;
use pravo_provider::find::DEFAULT_HOST;
use sha2::{Digest, Sha256};
use std::collections::BTreeSet;
use std::fmt;
use url::Url;

/// The hosts whose repositories may be named without a scheme.
const GIT_HOSTS: [&str; 2] = ["github.com", "bitbucket.org"];

#[derive(Clone, Debug)]
pub(super) struct Source {
    pub(super) package: Package,
    /// The path after `//`, which may be empty.
    pub(super) subdirectory: String,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Package {
    /// `path` is `NAMESPACE/NAME/SYSTEM`.
    Registry { host: String, path: String },
    /// The URL has `ref` in its query.
    Git(Url),
    /// An archive, or a page that names another source.
    Http(Url),
    /// An archive or a directory in a bucket of S3 or Google.
    Bucket(Cloud, Url),
    /// An archive or a directory on this machine.
    File(Url),
    /// A kind such as `hg` or `oci`, which only Terraform can download.
    Other(String, Url),
}

impl Source {
    /// No error quotes the text, which may hold a password.
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        Self::parse_for(text, &|| DEFAULT_HOST)
    }

    /// Like [`Source::parse`]. `registry` is asked only for an address that leaves out its host.
    pub(super) fn parse_for(text: &str, registry: DefaultRegistry<'_>) -> Result<Self, String> {
        let (forced, text) = match text.split_once("::") {
            Some((kind, rest)) if kind.chars().all(|c| c.is_ascii_alphanumeric()) => {
                (Some(kind), rest)
            }
            _ => (None, text),
        };
        let (text, query) = text.split_at(text.find('?').unwrap_or(text.len()));
        let after_scheme = text.find("://").map_or(0, |at| at + 3);
        let (text, subdirectory) = text.split_at(
            text[after_scheme..]
                .find("//")
                .map_or(text.len(), |at| after_scheme + at),
        );

        let mut subdirectory = subdirectory.to_owned();
        let url = |text: &str| {
            Url::parse(&format!("{text}{query}"))
                .map_err(|error| format!("the source is not a valid URL: {error}"))
        };
        let package = match &Vec::from_iter(text.split('/'))[..] {
            _ if after_scheme > 0 => Package::of_url(forced, url(text)?)?,
            ["", ..] if forced.is_some() => {
                Package::of_url(forced, url(&format!("file://{text}"))?)?
            }
            [first, ..] if first.contains('@') && first.contains(':') => Package::of_url(
                Some("git"),
                url(&format!("ssh://{}", text.replacen(':', "/", 1)))?,
            )?,
            [host, owner, name, inner @ ..] if GIT_HOSTS.contains(host) => {
                subdirectory.insert_str(0, &inner.join("/"));
                Package::Git(url(&format!(
                    "https://{host}/{owner}/{}.git",
                    name.trim_end_matches(".git")
                ))?)
            }
            [host @ .., namespace, name, system]
                if forced.is_none()
                    && query.is_empty()
                    && host.len() < 2
                    && [namespace, name, system].iter().all(|it| is_name(it)) =>
            {
                Package::Registry {
                    host: provider_of(host.first().copied().unwrap_or_else(|| registry()))?.host,
                    path: format!("{namespace}/{name}/{system}"),
                }
            }
            [host, path @ ..] if host.ends_with(".amazonaws.com") && !path.is_empty() => {
                Package::Bucket(Cloud::Aws, url(&s3_url(host, &path.join("/")))?)
            }
            [host, path @ ..] if host.ends_with(".googleapis.com") && !path.is_empty() => {
                let text = format!("https://www.googleapis.com/{}", path.join("/"));
                Package::Bucket(Cloud::Google, url(&text)?)
            }
            _ => return Err(
                "the source is neither in a registry nor a URL; a local path begins with ./ or ../"
                    .to_owned(),
            ),
        };

        let subdirectory = plain_name(subdirectory.trim_start_matches('/'))
            .map_err(|_| "the path after // leaves the package")?;
        Ok(Self {
            package,
            subdirectory,
        })
    }

    /// Returns a digest that stands for the whole source, apart from a user and a password. Any
    /// part of an address may be a token.
    pub(super) fn digest(&self) -> String {
        let parts = serde_json::json!([self.start(), self.parameters()]);
        format!("sha256:{}", hex(&Sha256::digest(parts.to_string())))
    }

    /// Returns a digest of the parameters that its text leaves out.
    pub(super) fn digest_of_hidden(&self) -> String {
        digest_of(self.pairs().filter(|it| !is_shown(it)))
    }

    /// Returns true if it is the source that a text names, together with a digest of the parameters
    /// that the text leaves out. Terraform leaves none out, but rewrites some queries.
    pub(super) fn is_recorded_as(&self, text: &str, digest_of_rest: Option<&str>) -> bool {
        let Ok(recorded) = Self::parse(text) else {
            return false;
        };
        let written = recorded.parameters();
        if recorded.start() != self.start() || !written.is_subset(&self.parameters()) {
            return false;
        }

        let rest = self.pairs().filter(|it| !written.contains(&decoded(it)));
        let rest = Vec::from_iter(rest);
        match digest_of_rest {
            Some(digest) => digest == digest_of(rest.into_iter()),
            None => rest.is_empty(),
        }
    }

    /// Returns its text up to the query. The public registries count as one.
    fn start(&self) -> String {
        if let Package::Registry { host, path } = &self.package {
            let public = provider_of(DEFAULT_HOST).ok().zip(provider_of(host).ok());
            let is_public = public.is_some_and(|(one, other)| one.same(&other));
            let host = if is_public { "" } else { host };
            return format!("{host}/{}//{}", path.to_lowercase(), self.subdirectory);
        }

        let mut text = self.to_string();
        text.truncate(text.find('?').unwrap_or(text.len()));
        text
    }

    /// Returns its parameters, sorted and decoded.
    fn parameters(&self) -> BTreeSet<(String, String)> {
        self.pairs().map(decoded).collect()
    }

    /// Returns its parameters as they are written.
    fn pairs(&self) -> impl Iterator<Item = &str> {
        let query = match &self.package {
            Package::Registry { .. } => None,
            Package::Git(url)
            | Package::Http(url)
            | Package::Bucket(_, url)
            | Package::File(url)
            | Package::Other(_, url) => url.query(),
        };
        let pairs = query.unwrap_or_default().split('&');
        pairs.filter(|it| !it.is_empty())
    }
}

fn decoded(pair: &str) -> (String, String) {
    let mut pairs = url::form_urlencoded::parse(pair.as_bytes()).into_owned();
    pairs.next().unwrap_or_default()
}

fn digest_of<'a>(pairs: impl Iterator<Item = &'a str>) -> String {
    hex(&Sha256::digest(Vec::from_iter(pairs).join("&")))
}

impl Package {
    fn of_url(forced: Option<&str>, url: Url) -> Result<Self, String> {
        // ssh would take such a name for an option.
        if url.username().starts_with('-') || url.host_str().is_some_and(|it| it.starts_with('-')) {
            return Err("the host or the user in the source begins with a dash".to_owned());
        }

        Ok(match (forced.unwrap_or(url.scheme()), url.scheme()) {
            // These two helpers of git run a command, or use the files of the process.
            ("git", scheme @ ("ext" | "fd")) => {
                return Err(format!("pravo does not use git with {scheme}"));
            }
            ("git", _) => Self::Git(url),
            ("https" | "http", _) => Self::Http(url),
            ("s3", _) => Self::Bucket(Cloud::Aws, url),
            ("gcs", _) => Self::Bucket(Cloud::Google, url),
            ("file", _) => Self::File(url),
            (kind, _) => Self::Other(kind.to_owned(), url),
        })
    }
}

/// Spells out the short form of an object in S3, with the bucket in the path as Terraform has it.
fn s3_url(host: &str, path: &str) -> String {
    match host.split_once('.') {
        Some((bucket, service)) if service.starts_with("s3") => {
            format!("https://{service}/{bucket}/{path}")
        }
        _ => format!("https://{host}/{path}"),
    }
}

/// Returns some provider on a host, since hosts mean the same for modules as they do for providers.
fn provider_of(host: &str) -> Result<Provider, String> {
    Provider::parse(&format!("{host}/any/any"))
        .map_err(|_| "the host in the source is not valid".to_owned())
}

fn is_name(text: &str) -> bool {
    text.starts_with(|c: char| c.is_ascii_alphanumeric())
        && text
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || "-_".contains(c))
}

/// Removes a parameter from the query of a URL, and returns its value. The rest stays as it is
/// written.
pub(super) fn take_parameter(url: &mut Url, name: &str) -> Option<String> {
    let value = url
        .query_pairs()
        .find(|(key, _)| key == name)?
        .1
        .into_owned();
    keep_parameters(url, |key| key != name);
    Some(value)
}

fn keep_parameters(url: &mut Url, is_kept: impl Fn(&str) -> bool) {
    let mut pairs = Vec::from_iter(url.query().unwrap_or_default().split('&'));
    pairs.retain(|pair| is_kept(pair.split('=').next().unwrap_or_default()));
    let query = pairs.join("&");
    url.set_query(Some(query.as_str()).filter(|it| !it.is_empty()));
}

/// Returns true for a parameter that Terraform itself reads, and that is no credential.
fn is_shown(pair: &str) -> bool {
    let name = pair.split('=').next().unwrap_or_default();
    matches!(
        name,
        "ref" | "depth" | "archive" | "checksum" | "version" | "region"
    )
}

/// Writes it as Terraform does, but without a password, and without the parameters of a server.
impl fmt::Display for Source {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let inner = if self.subdirectory.is_empty() {
            String::new()
        } else {
            format!("//{}", self.subdirectory)
        };
        let (kind, mut url) = match self.package.clone() {
            Package::Registry { host, path } => return write!(f, "{host}/{path}{inner}"),
            Package::Git(url) => ("git::".to_owned(), url),
            Package::Http(url) | Package::File(url) => (String::new(), url),
            Package::Bucket(Cloud::Google, url) => ("gcs::".to_owned(), url),
            Package::Bucket(_, url) => ("s3::".to_owned(), url),
            Package::Other(kind, url) => (kind + "::", url),
        };

        keep_parameters(&mut url, is_shown);
        let query = url.query().map(|it| format!("?{it}")).unwrap_or_default();
        if url.cannot_be_a_base() {
            return write!(f, "{kind}{}:{}{inner}{query}", url.scheme(), url.path());
        }

        let user = match url.username() {
            name if matches!(url.scheme(), "ssh" | "codecommit") && !name.is_empty() => {
                format!("{name}@")
            }
            _ => String::new(),
        };
        let host = crate::http_client::host(&url).unwrap_or_default();
        write!(
            f,
            "{kind}{}://{user}{host}{}{inner}{query}",
            url.scheme(),
            url.path()
        )
    }
}
