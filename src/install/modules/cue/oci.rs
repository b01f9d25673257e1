//! Downloads the archive of a CUE module from an OCI registry. The client checks the digests.

mod token;

use super::CueModuleRequest;
use super::routes::Location;
use crate::error::InstallError;
use crate::http_client::{SILENCE, USER_AGENT, innermost};
use crate::{Event, Installer};
use futures_util::TryStreamExt;
use oci_client::client::{ClientConfig, ClientProtocol};
use oci_client::errors::{DigestError, OciDistributionError};
use oci_client::manifest::{OCI_IMAGE_MEDIA_TYPE, OciDescriptor, OciImageManifest};
use oci_client::secrets::RegistryAuth;
use oci_client::{Client, Reference, RegistryOperation};
use reqwest::header::HeaderValue;
use std::fs::File;
use std::io::{self, Seek, Write};

/// The media type that marks a manifest as that of a CUE module.
const MODULE_TYPE: &str = "application/vnd.cue.module.v1+json";
/// The largest archive that `cue` publishes, in bytes.
const MAX_ARCHIVE: u64 = 500 << 20;
const RETRIES: u32 = 2;
/// The number of tokens that one attempt asks for. The first may expire before the download.
const TOKENS: u32 = 2;

enum Failure {
    /// The connection broke or the server is busy, so another attempt may succeed.
    Passing(String),
    Lasting(String),
    /// The registry has no such module, or hides it from whoever has not logged in.
    Missing(String),
    Unauthorized,
}

/// Writes the archive of a module into a file.
pub(super) fn pull(
    installer: &Installer<'_>,
    module: &CueModuleRequest<'_>,
    location: &Location,
    credentials: &RegistryAuth,
    file: &mut File,
) -> Result<(), InstallError> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(|error| InstallError::io("could not connect", error))?;
    let progress = |done, total| {
        (installer.listener)(Event::Module {
            source: module.path,
            version: module.version,
            done,
            total: Some(total),
        });
    };

    let mut retries = 0;
    loop {
        match runtime.block_on(log_in_and_pull(location, credentials, file, &progress)) {
            Ok(()) => return Ok(()),
            Err(Failure::Passing(problem)) if retries < RETRIES => {
                let why = &format!("{location}: {problem}");
                let pause = installer.options.pause * 2u32.pow(retries);
                (installer.listener)(Event::Waiting { why, pause });
                std::thread::sleep(pause);
                retries += 1;
            }
            Err(
                Failure::Passing(problem) | Failure::Lasting(problem) | Failure::Missing(problem),
            ) => {
                return Err(InstallError::Unavailable(format!("{location}: {problem}")));
            }
            Err(Failure::Unauthorized) => {
                let host = &location.host;
                let problem = match credentials {
                    RegistryAuth::Anonymous => "the registry needs credentials",
                    _ => "the registry refused your credentials, which may have expired",
                };
                return Err(InstallError::Unavailable(format!(
                    "{location}: {problem}; run \"cue login {host}\" or \"docker login {host}\""
                )));
            }
        }
    }
}

/// Pulls with the credentials, and then with a token if the registry refuses those.
async fn log_in_and_pull(
    location: &Location,
    credentials: &RegistryAuth,
    file: &mut File,
    progress: &dyn Fn(u64, u64),
) -> Result<(), Failure> {
    let mut pulled = pull_once(location, credentials, file, progress).await;

    // The client overlooks a challenge that comes with status 200.
    if matches!(pulled, Err(Failure::Missing(_)))
        && let Ok(token) = token::ask(location, credentials).await
    {
        pulled = pull_once(location, &token, file, progress).await;
    }

    for _ in 0..TOKENS {
        if !matches!(pulled, Err(Failure::Unauthorized)) {
            break;
        }
        let token = token::ask(location, credentials).await?;
        pulled = pull_once(location, &token, file, progress).await;
    }
    pulled
}

async fn pull_once(
    location: &Location,
    credentials: &RegistryAuth,
    file: &mut File,
    progress: &dyn Fn(u64, u64),
) -> Result<(), Failure> {
    let client = Client::try_from(ClientConfig {
        protocol: if location.uses_tls {
            ClientProtocol::Https
        } else {
            ClientProtocol::Http
        },
        connect_timeout: Some(SILENCE),
        read_timeout: Some(SILENCE),
        user_agent: USER_AGENT,
        ..ClientConfig::default()
    })?;
    let reference = Reference::with_tag(
        location.host.clone(),
        location.repository.clone(),
        location.tag.clone(),
    );

    // The client's error for a token that can't stand in a header would not say what to do.
    let token = client
        .auth(&reference, credentials, RegistryOperation::Pull)
        .await?;
    if token.is_some_and(|it| HeaderValue::from_str(&it).is_err()) {
        return Err(Failure::Lasting(
            "the token for it has control characters; log in again".to_owned(),
        ));
    }

    let (manifest, _) = client
        .pull_manifest_raw(&reference, credentials, &[OCI_IMAGE_MEDIA_TYPE])
        .await?;
    let archive = archive_in(&manifest)
        .ok_or_else(|| Failure::Lasting("this is not a CUE module".to_owned()))?;
    let size = archive.size.unsigned_abs();
    if size > MAX_ARCHIVE {
        return Err(Failure::Lasting(format!(
            "its archive is larger than {} MiB",
            MAX_ARCHIVE >> 20
        )));
    }

    let cannot_store =
        |error: io::Error| Failure::Lasting(format!("cannot store its archive: {error}"));
    file.set_len(0)
        .and_then(|()| file.rewind())
        .map_err(cannot_store)?;

    // Only the digest is passed on, so that a manifest can't send the client to other hosts.
    let mut chunks = client
        .pull_blob_stream(&reference, archive.digest.as_str())
        .await?;
    let mut done = 0;
    while let Some(chunk) = chunks.try_next().await.map_err(Failure::of_stream)? {
        done += chunk.len() as u64;
        if done > size {
            return Err(Failure::Lasting(
                "its archive is larger than its manifest says".to_owned(),
            ));
        }
        file.write_all(&chunk).map_err(cannot_store)?;
        progress(done, size);
    }
    Ok(())
}

/// Returns the layer with the module's files, if the manifest is that of a CUE module.
fn archive_in(manifest: &[u8]) -> Option<OciDescriptor> {
    let manifest: OciImageManifest = serde_json::from_slice(manifest).ok()?;
    if manifest.config.media_type != MODULE_TYPE {
        return None;
    }
    manifest.layers.into_iter().next()
}

impl Failure {
    fn of_status(server: &str, code: u16) -> Self {
        let problem = format!("{server} answered {code}");
        match code {
            404 => Self::Missing(problem),
            408 | 429 | 500.. => Self::Passing(problem),
            _ => Self::Lasting(problem),
        }
    }

    fn no_token() -> Self {
        Self::Lasting("the registry sent no usable token".to_owned())
    }

    fn of_stream(error: io::Error) -> Self {
        match error.downcast::<DigestError>() {
            Ok(error) => OciDistributionError::DigestError(error).into(),
            Err(error) => Self::Passing(innermost(&error)),
        }
    }
}

impl From<reqwest::Error> for Failure {
    fn from(error: reqwest::Error) -> Self {
        Self::Passing(innermost(&error.without_url()))
    }
}

/// The client's own messages are avoided where they quote a URL, which may be signed, or a body.
impl From<OciDistributionError> for Failure {
    fn from(error: OciDistributionError) -> Self {
        use OciDistributionError as Oci;

        match error {
            Oci::UnauthorizedError { .. }
            | Oci::AuthenticationFailure { .. }
            | Oci::UntrustedTokenRealm { .. } => Self::Unauthorized,
            Oci::RequestError(error) => error.into(),
            Oci::ServerError { code, .. } => Self::of_status("the registry", code),
            Oci::RegistryError { envelope, .. } => {
                let messages =
                    Vec::from_iter(envelope.errors.into_iter().map(|it| it.message)).join("; ");
                Self::Missing(format!(
                    "the registry answered {messages:?}; check the version and CUE_REGISTRY"
                ))
            }
            Oci::RegistryTokenDecodeError(_) => Self::no_token(),
            Oci::DigestError(error) => {
                Self::Lasting(format!("the download does not match its digest: {error}"))
            }
            other => Self::Lasting(other.to_string()),
        }
    }
}
