//! Downloads the archive of a CUE module from an OCI registry. The client checks the digests.

use super::CueModuleRequest;
use super::routes::Location;
use crate::error::InstallError;
use crate::http_client::{SILENCE, innermost, is_safe};
use crate::{Event, Installer};
use futures_util::TryStreamExt;
use oci_client::client::{ClientConfig, ClientProtocol};
use oci_client::errors::{DigestError, OciDistributionError};
use oci_client::manifest::{OCI_IMAGE_MEDIA_TYPE, OciDescriptor, OciImageManifest};
use oci_client::secrets::RegistryAuth;
use oci_client::{Client, Reference, RegistryOperation};
use reqwest::header::{HeaderValue, WWW_AUTHENTICATE};
use reqwest::redirect::Policy;
use serde::Deserialize;
use std::fs::File;
use std::io::{self, Seek, Write};
use url::Url;

/// The media type that marks a manifest as that of a CUE module.
const MODULE_TYPE: &str = "application/vnd.cue.module.v1+json";
/// The largest archive that `cue` publishes, in bytes.
const MAX_ARCHIVE: u64 = 500 << 20;
const RETRIES: u32 = 2;

enum Failure {
    /// The connection broke or the server is busy, so another attempt may succeed.
    Passing(String),
    Lasting(String),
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
    let mut token = None;
    loop {
        let login = token.as_ref().unwrap_or(credentials);
        let pulled = runtime.block_on(pull_once(location, login, file, &progress));
        if matches!(pulled, Err(Failure::Unauthorized)) && token.is_none() {
            token = runtime.block_on(token_of_repository(location, credentials));
            if token.is_some() {
                continue;
            }
        }

        match pulled {
            Ok(()) => return Ok(()),
            Err(Failure::Passing(problem)) if retries < RETRIES => {
                let why = &format!("{location}: {problem}");
                let pause = installer.options.pause * 2u32.pow(retries);
                (installer.listener)(Event::Waiting { why, pause });
                std::thread::sleep(pause);
                retries += 1;
            }
            Err(Failure::Passing(problem) | Failure::Lasting(problem)) => {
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

/// Answers the challenge of a repository. The client asks for a token only on the registry's own
/// host, but many registries have their token service on another one.
async fn token_of_repository(
    location: &Location,
    credentials: &RegistryAuth,
) -> Option<RegistryAuth> {
    #[derive(Deserialize)]
    struct Answer {
        token: Option<String>,
        access_token: Option<String>,
    }

    let Location {
        host,
        repository,
        tag,
        ..
    } = location;
    let scheme = if location.uses_tls { "https" } else { "http" };
    let client = reqwest::Client::builder()
        .redirect(Policy::none())
        .timeout(SILENCE);
    let client = client.build().ok()?;
    let manifest = client.get(format!("{scheme}://{host}/v2/{repository}/manifests/{tag}"));
    let refusal = manifest.send().await.ok()?;

    let header = refusal.headers().get(WWW_AUTHENTICATE)?.to_str().ok()?;
    let challenges = http_auth::parse_challenges(header).ok()?;
    let bearer = challenges
        .iter()
        .find(|it| it.scheme.eq_ignore_ascii_case("bearer"))?;
    let parameter = |name: &str| {
        let (_, value) = bearer.params.iter().find(|(key, _)| *key == name)?;
        Some(value.to_unescaped())
    };

    let mut realm = Url::parse(&parameter("realm")?).ok().filter(is_safe)?;
    realm
        .query_pairs_mut()
        .append_pair("scope", &format!("repository:{repository}:pull"))
        .extend_pairs(parameter("service").map(|it| ("service", it)));
    let request = match credentials {
        RegistryAuth::Basic(user, password) => client.get(realm).basic_auth(user, Some(password)),
        RegistryAuth::Anonymous => client.get(realm),
        RegistryAuth::Bearer(_) => return None,
    };

    let body = request.send().await.ok()?.bytes().await.ok()?;
    let answer: Answer = serde_json::from_slice(&body).ok()?;
    answer
        .token
        .or(answer.access_token)
        .map(RegistryAuth::Bearer)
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
        user_agent: concat!("pravo/", env!("CARGO_PKG_VERSION")),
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
    fn of_stream(error: io::Error) -> Self {
        match error.downcast::<DigestError>() {
            Ok(error) => OciDistributionError::DigestError(error).into(),
            Err(error) => Self::Passing(innermost(&error)),
        }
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
            Oci::RequestError(error) => Self::Passing(innermost(&error.without_url())),
            Oci::ServerError {
                code: code @ (408 | 429 | 500..),
                ..
            } => Self::Passing(format!("the registry answered {code}")),
            Oci::ServerError { code, .. } => Self::Lasting(format!("the registry answered {code}")),
            Oci::RegistryError { envelope, .. } => {
                let messages =
                    Vec::from_iter(envelope.errors.into_iter().map(|it| it.message)).join("; ");
                Self::Lasting(format!(
                    "the registry answered {messages:?}; check the version and CUE_REGISTRY"
                ))
            }
            Oci::RegistryTokenDecodeError(_) => {
                Self::Lasting("the registry sent no usable token".to_owned())
            }
            Oci::DigestError(error) => {
                Self::Lasting(format!("the download does not match its digest: {error}"))
            }
            other => Self::Lasting(other.to_string()),
        }
    }
}
