//! The protocol of registries: where the service is, which versions there are, where the package
//! lies and which signed checksums it has.

use crate::http_client::{HttpClient, RequestError, is_safe, shown};
use crate::signature;
use crate::tokens::CredentialScope;
use crate::{Event, RemoteArchive};
use pravo_provider::{Constraint, Source, Version};
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet};
use url::Url;

/// The service that hands out providers.
pub(crate) const SERVICE: &str = "providers.v1";

/// The registry that has no signing key for many of its providers.
const KEYLESS_HOST: &str = "registry.opentofu.org";

/// The variable with which OpenTofu refuses providers without a signing key there too.
pub(crate) const ENFORCE_SIGNATURES: &str = "OPENTOFU_ENFORCE_GPG_VALIDATION";

/// The variable that refuses providers whose signing key has expired.
pub(crate) const ENFORCE_EXPIRATION: &str = "OPENTOFU_ENFORCE_GPG_EXPIRATION";

/// The checks of signatures that the environment turns from warnings into errors.
#[derive(Clone, Copy, Debug)]
pub(crate) struct SignaturePolicy {
    /// A provider without a signing key is refused on every host.
    pub(crate) signatures: bool,
    /// A provider whose signing key has expired is refused.
    pub(crate) expiration: bool,
}

#[derive(Deserialize)]
struct Versions {
    versions: Option<Vec<Entry>>,
    warnings: Option<Vec<String>>,
}

#[derive(Deserialize)]
struct Entry {
    version: String,
    protocols: Option<Vec<String>>,
    platforms: Option<Vec<Platform>>,
}

impl Entry {
    fn runs_on(&self, platform: &str) -> bool {
        let mut platforms = self.platforms.iter().flatten().peekable();
        platforms.peek().is_none() || platforms.any(|p| format!("{}_{}", p.os, p.arch) == platform)
    }
}

#[derive(Deserialize)]
struct Platform {
    os: String,
    arch: String,
}

#[derive(Deserialize)]
struct Release {
    protocols: Option<Vec<String>>,
    filename: String,
    download_url: String,
    shasum: String,
    shasums_url: String,
    shasums_signature_url: Option<String>,
    signing_keys: Option<Keys>,
    /// The packages of all platforms. Only the OpenTofu registry lists them.
    packages: Option<BTreeMap<String, Package>>,
}

#[derive(Deserialize)]
struct Package {
    hashes: Option<BTreeSet<String>>,
    package_size: Option<u64>,
}

#[derive(Deserialize)]
struct Keys {
    gpg_public_keys: Option<Vec<Key>>,
}

#[derive(Deserialize)]
struct Key {
    ascii_armor: String,
}

/// Asks a host where its service is, unless the CLI configuration says so.
pub(crate) fn discover(
    http_client: &HttpClient<'_>,
    host: &str,
    service: &str,
    services: &[(String, String, String)],
) -> Result<Url, RequestError> {
    let address = format!("https://{host}/.well-known/terraform.json");
    let start =
        Url::parse(&address).map_err(|_| RequestError::text(&address, "is not an address"))?;
    let named = services.iter().find(|(h, s, _)| h == host && s == service);
    if let Some((_, _, base)) = named {
        return Url::parse(base).ok().filter(is_safe).ok_or_else(|| {
            let problem = "is replaced by a host block of the CLI configuration, whose address can't \
                           be used; want https";
            RequestError::new(&start, problem)
        });
    }

    let answer =
        http_client.json::<BTreeMap<String, serde_json::Value>>(&start, CredentialScope::Token);
    let (from, services) = answer.map_err(|fault| {
        if fault.is_absent() {
            fault.but(format!("is not there: {host} is not a registry"))
        } else {
            fault
        }
    })?;

    let named = services.get(service).and_then(serde_json::Value::as_str);
    let named = named.ok_or_else(|| {
        RequestError::new(
            &from,
            format!(
                "names no {service}: {host} has no {}",
                service.trim_end_matches(".v1")
            ),
        )
    })?;

    let base = address_in(&from, named)?;
    if is_safe(&base) {
        Ok(base)
    } else {
        Err(RequestError::new(
            &from,
            format!("names {named:?} for {service}, want https"),
        ))
    }
}

/// The registry of one host.
pub(crate) struct Registry<'a> {
    http_client: &'a HttpClient<'a>,
    /// The host in the sources of its providers.
    host: String,
    /// The base URL of the service, which ends in a slash.
    base: Url,
    signature_policy: SignaturePolicy,
    platform: &'a str,
}

impl<'a> Registry<'a> {
    /// The registry whose service is at this address.
    pub(crate) fn new(
        http_client: &'a HttpClient<'a>,
        host: &str,
        mut base: Url,
        signature_policy: SignaturePolicy,
        platform: &'a str,
    ) -> Self {
        base.set_fragment(None);
        if !base.path().ends_with('/') {
            base.set_path(&format!("{}/", base.path()));
        }
        Self {
            http_client,
            host: host.to_owned(),
            base,
            signature_policy,
            platform,
        }
    }

    fn credential_scope(&self) -> CredentialScope<'_> {
        CredentialScope::Registry {
            host: &self.host,
            service: &self.base,
        }
    }

    fn address(&self, source: &Source, rest: &str) -> Result<Url, RequestError> {
        let path = format!("{}/{}/{rest}", source.namespace, source.kind);
        address_in(&self.base, &path)
    }

    /// Returns the versions of a provider for this machine; `None` if the registry does not know
    /// it.
    pub(crate) fn versions(&self, source: &Source) -> Result<Option<Vec<Version>>, RequestError> {
        let url = self.address(source, "versions")?;
        let answer: Versions = match self.http_client.json(&url, self.credential_scope()) {
            Err(fault) if fault.is_absent() => return Ok(None),
            other => other?.1,
        };

        for warning in answer.warnings.into_iter().flatten() {
            self.http_client
                .emit(Event::Warning(&format!("{}: {warning}", source)));
        }
        let entries = answer.versions.into_iter().flatten();
        let entries = entries.filter(|entry| entry.runs_on(self.platform));
        Ok(Some(
            entries.filter_map(|e| Version::parse(&e.version)).collect(),
        ))
    }

    /// Returns the location and the checksums of a version's package, or `None` if there is none
    /// for this platform.
    pub(crate) fn package(
        &self,
        source: &Source,
        version: &Version,
    ) -> Result<Option<RemoteArchive>, RequestError> {
        let platform = self.platform.replace('_', "/");
        let url = self.address(source, &format!("{version}/download/{platform}"))?;
        let (from, release): (Url, Release) =
            match self.http_client.json(&url, self.credential_scope()) {
                Err(fault) if fault.is_absent() => return Ok(None),
                other => other?,
            };

        if !is_supported(release.protocols.as_deref()) {
            return Err(self.unsupported(source, &from, &release));
        }

        let sums_url = address_in(&from, &release.shasums_url)?;
        let (_, sums) = self.http_client.bytes(&sums_url, CredentialScope::None)?;
        self.authenticate(source, &from, &release, &sums)?;
        let sums = checksums(&String::from_utf8_lossy(&sums));

        // Only the list is signed. The checksum in the registry's answer counts if the list has it.
        let wanted = format!("zh:{}", release.shasum.to_lowercase());
        if sums.get(&release.filename) != Some(&wanted) {
            let problem = format!(
                "holds another checksum of {} than {}",
                release.filename,
                shown(&from)
            );
            return Err(RequestError::new(&sums_url, problem));
        }

        let mut remote_archive = RemoteArchive {
            address: address_in(&from, &release.download_url)?,
            credential_scope: CredentialScope::None,
            size: None,
            wanted: BTreeSet::from([wanted]),
            known: sums.into_values().collect(),
        };
        if let Some(packages) = release.packages.filter(|packages| !packages.is_empty()) {
            add_packages(&mut remote_archive, self.platform, packages)
                .map_err(|problem| RequestError::new(&from, problem))?;
        }
        Ok(Some(remote_archive))
    }

    /// Checks the signature of the checksums, or warns that the registry has no key for it.
    fn authenticate(
        &self,
        source: &Source,
        from: &Url,
        release: &Release,
        sums: &[u8],
    ) -> Result<(), RequestError> {
        let keys = release.signing_keys.iter();
        let keys = keys.flat_map(|keys| keys.gpg_public_keys.iter().flatten());
        let keys: Vec<&str> = keys.map(|key| key.ascii_armor.as_str()).collect();

        let sums_url = address_in(from, &release.shasums_url)?;
        let untrusted =
            |problem: &str| RequestError::new(&sums_url, format!("can't be trusted: {problem}"));
        if keys.is_empty() {
            let problem = "the registry has no signing key for the provider";
            if source.host != KEYLESS_HOST {
                return Err(untrusted(problem));
            }
            if self.signature_policy.signatures {
                return Err(untrusted(&format!(
                    "{problem}, and {ENFORCE_SIGNATURES} is set"
                )));
            }
            self.http_client.emit(Event::Warning(&format!(
                "{source}: {problem}, so its signature is not checked, only its checksum; set \
                 {ENFORCE_SIGNATURES}=true to refuse such providers"
            )));
            return Ok(());
        }

        let named = release.shasums_signature_url.as_deref().unwrap_or_default();
        if named.is_empty() {
            return Err(untrusted("the registry names a key but no signature"));
        }
        let (_, signature) = self
            .http_client
            .bytes(&address_in(from, named)?, CredentialScope::None)?;
        signature::verify(&keys, &signature, sums).map_err(|problem| untrusted(&problem))?;

        if signature::is_expired(&keys, &signature, sums) {
            let problem = "the key that signed it has expired";
            if self.signature_policy.expiration {
                return Err(untrusted(&format!(
                    "{problem}, and {ENFORCE_EXPIRATION} is set"
                )));
            }
            self.http_client.emit(Event::Warning(&format!(
                "{source}: {problem}; set {ENFORCE_EXPIRATION}=true to refuse such providers"
            )));
        }
        Ok(())
    }

    /// The error about a release that pravo can't talk to. It names the newest one that it can.
    fn unsupported(&self, source: &Source, from: &Url, release: &Release) -> RequestError {
        let listed = self.address(source, "versions");
        let listed = listed.and_then(|url| {
            self.http_client
                .json::<Versions>(&url, self.credential_scope())
        });
        let entries = listed.ok().and_then(|(_, listed)| listed.versions);

        let newest = entries
            .iter()
            .flatten()
            .filter(|entry| {
                entry.runs_on(self.platform) && is_supported(entry.protocols.as_deref())
            })
            .filter_map(|entry| Version::parse(&entry.version))
            .filter(|version| Constraint::default().allows(version))
            .max();

        let advice = newest.map_or_else(String::new, |version| {
            format!(
                "; the newest version that pravo can use is {version}, so ask for it with $version"
            )
        });
        let protocols = release.protocols.as_deref().unwrap_or_default().join(", ");
        let problem = format!("needs plugin protocol {protocols}, and pravo has 5 and 6{advice}");
        RequestError::new(from, problem)
    }
}

/// Returns true if a release has a plugin protocol that pravo has too, or does not name any.
fn is_supported(protocols: Option<&[String]>) -> bool {
    let protocols = protocols.unwrap_or_default();
    let is_known = |protocol: &String| matches!(protocol.split('.').next(), Some("5" | "6"));
    protocols.is_empty() || protocols.iter().any(is_known)
}

/// Adds the size of this platform's package to an offer, and the checksums of the other platforms.
/// With those, the lock file also fits a machine that installs from a mirror or a cache.
fn add_packages(
    remote_archive: &mut RemoteArchive,
    platform: &str,
    mut packages: BTreeMap<String, Package>,
) -> Result<(), String> {
    let own = packages.remove(platform);
    let own = own.ok_or_else(|| format!("lists packages, but none for {platform}"))?;
    if own
        .hashes
        .unwrap_or_default()
        .is_disjoint(&remote_archive.wanted)
    {
        return Err(format!("lists two different checksums for {platform}"));
    }
    remote_archive.size = own.package_size;

    for hashes in packages.into_values().filter_map(|package| package.hashes) {
        // Only for an archive that the checksum file names.
        if !hashes.is_disjoint(&remote_archive.known) {
            let is_h1 = |hash: &String| {
                let is_base64 = |c: char| c.is_ascii_alphanumeric() || "+/=".contains(c);
                let digest = hash.strip_prefix("h1:");
                digest.is_some_and(|digest| digest.chars().all(is_base64))
            };
            remote_archive
                .known
                .extend(hashes.into_iter().filter(is_h1));
        }
    }
    Ok(())
}

/// An address that a document names, which may be relative to that of the document.
pub(crate) fn address_in(document: &Url, named: &str) -> Result<Url, RequestError> {
    let address = document.join(named).ok();
    let address = address.filter(|address| matches!(address.scheme(), "http" | "https"));
    address.ok_or_else(|| {
        RequestError::new(
            document,
            format!("names {named:?}, which is not an address that can be used"),
        )
    })
}

/// Returns the checksums of a document with lines `SUM  FILE`, by file, each with the scheme `zh:`.
fn checksums(text: &str) -> BTreeMap<String, String> {
    let is_sha256 = |sum: &&str| sum.len() == 64 && sum.chars().all(|c| c.is_ascii_hexdigit());
    let line = |line: &str| {
        let mut words = line.split_whitespace();
        let sum = words.next().filter(is_sha256)?.to_lowercase();
        // "sha256sum --binary" puts a star before the name.
        let file = words.next()?.trim_start_matches('*');
        Some((file.to_owned(), format!("zh:{sum}")))
    };
    text.lines().filter_map(line).collect()
}
