//! Asks a registry where a module is, and downloads a package.

use super::source::{Package, Source, take_parameter};
use super::version::Version;
use super::{Pin, Request, git};
use crate::registry::{address_in, discover};
use crate::web::{Fault, Web, is_safe};
use crate::{Event, Installer, archive};
use flate2::read::GzDecoder;
use serde::Deserialize;
use std::io::Seek;
use std::path::Path;
use url::Url;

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

/// Returns the repository or the archive that has a module. In a registry it chooses the newest
/// version that the call allows, unless one is locked.
pub(super) fn resolve(
    installer: &Installer<'_>,
    request: &Request<'_>,
    version: &mut Option<String>,
) -> Result<Source, String> {
    let page = match &request.source.package {
        Package::Registry { host, path } => {
            let web = web(installer)?;
            let mut base = discover(web, host, SERVICE, &installer.config.services)?;
            base.set_path(&format!("{}/{path}/", base.path().trim_end_matches('/')));
            let chosen = version
                .take()
                .map_or_else(|| newest(web, &base, request), Ok)?;
            address_in(&base, &format!("{}/download", version.insert(chosen)))?
        }
        Package::Http(url) if format_of(&mut url.clone()).is_none() => {
            let mut page = url.clone();
            page.query_pairs_mut().append_pair("terraform-get", "1");
            page
        }
        _ => return Ok(request.source.clone()),
    };

    let mut source = named_source(web(installer)?, &page)?;
    source.subdirectory = format!("{}/{}", source.subdirectory, request.source.subdirectory);
    Ok(source)
}

fn newest(web: &Web<'_>, base: &Url, request: &Request<'_>) -> Result<String, String> {
    let (_, listing): (_, Listing) = web.json(&address_in(base, "versions")?)?;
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
        None => Err(format!(
            "the registry has no version that meets \"{}\"",
            request.constraint
        )),
    }
}

/// Returns the source that a page names, in its body or in a header.
fn named_source(web: &Web<'_>, page: &Url) -> Result<Source, String> {
    require_tls(page)?;
    let (page, headers, body) = web.document(page, true)?;
    let in_body = serde_json::from_slice::<Location>(&body)
        .ok()
        .map(|it| it.location);
    let in_header = headers
        .get("X-Terraform-Get")
        .and_then(|it| it.to_str().ok());

    match in_body.as_deref().or(in_header) {
        Some(relative) if relative.starts_with(['/', '.']) => {
            Source::parse(address_in(&page, relative)?.as_str())
        }
        Some(named) => Source::parse(named),
        None => Err(Fault::new(&page, "does not say where the module is").into()),
    }
}

/// Downloads a package into a new directory. Returns the commit of a repository.
pub(super) fn fetch(
    installer: &Installer<'_>,
    package: &Package,
    pin: &Pin,
    directory: &Path,
) -> Result<Option<String>, String> {
    let version = pin.version.as_deref().unwrap_or_default();
    let progress = |done, total| {
        installer.emit(Event::Module {
            source: &pin.source,
            version,
            done,
            total,
        })
    };

    let commit = match package {
        Package::Git(url) => {
            if installer.options.offline && url.scheme() != "file" {
                web(installer)?;
            }
            progress(0, None);
            Some(git::check_out(
                url,
                pin.commit.as_deref(),
                directory,
                &installer.options.environment,
            )?)
        }
        Package::Http(url) => {
            unpack(
                web(installer)?,
                url.clone(),
                directory,
                &mut |done, total| {
                    if Some(done) != total {
                        progress(done, total)
                    }
                },
            )?;
            None
        }
        Package::Registry { .. } => {
            return Err("the registry names another module of a registry as its place".to_owned());
        }
        Package::Other(kind, _) => {
            return Err(format!(
                "pravo can't download from {kind} yet; it uses a copy that \"tofu get\" \
                 has installed"
            ));
        }
    };

    let size = super::tree::size(directory).map_err(|error| error.to_string())?;
    progress(size, Some(size));
    Ok(commit)
}

fn unpack(
    web: &Web<'_>,
    mut url: Url,
    directory: &Path,
    progress: &mut dyn FnMut(u64, Option<u64>),
) -> Result<(), String> {
    require_tls(&url)?;
    let format = format_of(&mut url);
    let checksum = take_parameter(&mut url, "checksum");

    let failed = |error: std::io::Error| format!("cannot store the archive: {error}");
    std::fs::create_dir(directory).map_err(failed)?;
    let mut file = tempfile::tempfile_in(directory).map_err(failed)?;
    web.download(&url, true, &mut file, progress)?;

    let found = archive::checksum(&mut file)
        .map_err(failed)?
        .replace("zh:", "sha256:");
    if checksum.is_some_and(|it| !it.eq_ignore_ascii_case(&found)) {
        return Err(format!(
            "the archive has the checksum {found}, and its source asks for another"
        ));
    }

    file.rewind().map_err(failed)?;
    match format.as_deref() {
        Some("zip") => archive::unzip(&mut file, directory).map(drop),
        Some("tar.gz" | "tgz") => archive::untar(GzDecoder::new(file), directory),
        Some("tar") => archive::untar(file, directory),
        _ => Err("pravo unpacks only zip, tar.gz and tar".to_owned()),
    }
}

/// Returns the format of an archive, and takes the parameter that names it out of the URL.
fn format_of(url: &mut Url) -> Option<String> {
    take_parameter(url, "archive").or_else(|| {
        let mut endings = ["zip", "tar.gz", "tgz", "tar", "tar.bz2", "tar.xz"].into_iter();
        endings
            .find(|it| url.path().ends_with(&format!(".{it}")))
            .map(str::to_owned)
    })
}

fn require_tls(url: &Url) -> Result<(), Fault> {
    if is_safe(url) {
        Ok(())
    } else {
        Err(Fault::new(url, "has no TLS; want https"))
    }
}

fn web<'a, 'b>(installer: &'a Installer<'b>) -> Result<&'a Web<'b>, String> {
    installer.web().map_err(|error| error.to_string())
}

impl From<Fault> for String {
    fn from(fault: Fault) -> Self {
        fault.to_string()
    }
}
