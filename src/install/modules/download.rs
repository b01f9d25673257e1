//! Downloads a package into a directory.

use super::resolve::ResolvedSource;
use super::source::{Package, take_parameter};
use super::unpack::{FORMATS, unpack};
use super::{bucket, checksum, git, tree};
use crate::error::InstallError;
use crate::http_client::{HttpClient, is_safe, shown};
use crate::tokens::CredentialScope;
use crate::{Event, Installer};
use std::fs::{self, File};
use std::io::{self, Seek, Write};
use std::path::Path;
use url::Url;

/// The package that a call is to get.
pub(super) struct WantedPackage<'a> {
    /// The source of the call, as messages name it.
    pub(super) source: &'a str,
    pub(super) version: Option<&'a str>,
    /// The commit at which the lock file holds a repository.
    pub(super) commit: Option<&'a str>,
}

/// Downloads a package into a new directory. Returns the commit of a repository.
pub(super) fn fetch(
    installer: &Installer<'_>,
    resolved: &ResolvedSource,
    wanted: &WantedPackage<'_>,
    directory: &Path,
) -> Result<Option<git::CheckedOut>, InstallError> {
    let progress = |done, total| {
        installer.emit(Event::Module {
            source: wanted.source,
            version: wanted.version.unwrap_or_default(),
            done,
            total,
        })
    };

    let mut commit = None;
    match &resolved.source.package {
        Package::Git(url) => {
            if url.scheme() != "file" {
                require_network(installer)?;
            }
            progress(0, None);
            let environment = &installer.options.environment;
            let checked_out = git::check_out(
                url,
                wanted.commit,
                directory,
                environment,
                &installer.options.plugins.command_hints,
            )?;
            warn_if_held_back(installer, wanted.source, &checked_out);
            commit = Some(checked_out);
        }
        Package::Http(url) => {
            let http_client = http_client(installer)?;
            warn_without_tls(installer, url);
            let mut unfinished = |done, total| {
                if Some(done) != total {
                    progress(done, total);
                }
            };
            unpack_archive(url, directory, |url, file| {
                let download = |credential_scope: CredentialScope<'_>| {
                    http_client.download(url, credential_scope, file, &mut unfinished)
                };
                Ok(http_client.with_either_login(url, resolved.token(), download)?)
            })?;
        }
        Package::Bucket(cloud, url) => {
            require_network(installer)?;
            progress(0, None);
            let buckets = installer.options.buckets.as_deref();
            let buckets =
                buckets.ok_or_else(|| InstallError::unavailable("no bucket can be read here"))?;
            if is_archive(url) {
                unpack_archive(url, directory, |url, file| {
                    let bytes = bucket::read_object(buckets, *cloud, url)?;
                    file.write_all(&bytes).map_err(cannot_store)
                })?;
            } else {
                bucket::copy_directory(buckets, *cloud, url, directory)?;
            }
        }
        Package::File(url) => {
            let path = url
                .to_file_path()
                .map_err(|()| InstallError::Invalid("want file:///PATH".to_owned()))?;
            let unreadable = |error| InstallError::io("cannot read it", error);
            if is_archive(url) {
                unpack_archive(url, directory, |_, file| {
                    let copied = File::open(&path).and_then(|mut it| io::copy(&mut it, file));
                    copied.map(drop).map_err(unreadable)
                })?;
            } else {
                tree::copy(&path, directory).map_err(unreadable)?;
            }
        }
        Package::Registry { .. } => unreachable!("a registry has named another source"),
        Package::Other(kind, _) => {
            return Err(InstallError::Unavailable(format!(
                "pravo can't download from {kind} yet; it uses a copy that \"tofu get\" \
                 has installed"
            )));
        }
    }

    let size = tree::size(directory)?;
    progress(size, Some(size));
    Ok(commit)
}

/// Has `download` write an archive into a file, checks that, and unpacks it into a new directory.
/// `download` gets the URL without the parameters that are meant for pravo.
fn unpack_archive(
    url: &Url,
    directory: &Path,
    download: impl FnOnce(&Url, &mut File) -> Result<(), InstallError>,
) -> Result<(), InstallError> {
    let mut url = url.clone();
    let format = format_of(&mut url).unwrap_or_default();
    let checksum = take_parameter(&mut url, "checksum").filter(|it| !it.is_empty());

    fs::create_dir(directory).map_err(cannot_store)?;
    let mut file = tempfile::tempfile_in(directory).map_err(cannot_store)?;
    download(&url, &mut file)?;

    if let Some(wanted) = checksum {
        file.rewind().map_err(cannot_store)?;
        checksum::verify(&mut file, &wanted)?;
    }
    file.rewind().map_err(cannot_store)?;
    unpack(file, &format, directory).map_err(InstallError::BadPackage)
}

fn cannot_store(error: io::Error) -> InstallError {
    InstallError::io("cannot store the archive", error)
}

fn is_archive(url: &Url) -> bool {
    format_of(&mut url.clone()).is_some()
}

/// Returns the format of an archive, and takes the parameter that names it out of the URL.
pub(super) fn format_of(url: &mut Url) -> Option<String> {
    match take_parameter(url, "archive").filter(|it| !it.is_empty()) {
        Some(named) => (named != "false").then_some(named),
        None => {
            let has_ending = |format: &&str| url.path().ends_with(&format!(".{format}"));
            FORMATS.into_iter().find(has_ending).map(str::to_owned)
        }
    }
}

pub(super) fn warn_without_tls(installer: &Installer<'_>, url: &Url) {
    if !is_safe(url) {
        installer.emit(Event::Warning(&format!(
            "{} has no TLS, so others can change what it sends, and it gets no credentials; use https",
            shown(url)
        )));
    }
}

/// Warns if the lock file keeps a module from following its branch, as OpenTofu would.
fn warn_if_held_back(installer: &Installer<'_>, source: &str, checked_out: &git::CheckedOut) {
    if let Some(latest) = &checked_out.latest {
        installer.emit(Event::Warning(&format!(
            "{source}: the branch has moved on to {latest:.7}, but {} holds this module at {:.7}; to \
             follow it, run {}",
            super::LOCK_FILE,
            checked_out.commit,
            installer
                .options
                .plugins
                .command_hints
                .quote("init -upgrade")
        )));
    }
}

fn require_network(installer: &Installer<'_>) -> Result<(), InstallError> {
    if installer.options.offline {
        http_client(installer)?;
    }
    Ok(())
}

pub(super) fn http_client<'a, 'b>(
    installer: &'a Installer<'b>,
) -> Result<&'a HttpClient<'b>, InstallError> {
    installer.http_client().map_err(InstallError::unavailable)
}
