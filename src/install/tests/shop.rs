//! A registry and a network mirror on this machine, with one provider, and a root that installs it.

use super::server::{Reply, Request, Server};
use crate::{Event, InstallError, Installer, Options, PluginOrigin};
use pgp::composed::{
    ArmorOptions, DetachedSignature, KeyType, SecretKeyParamsBuilder, SignedPublicKey,
    SignedSecretKey,
};
use pgp::crypto::hash::HashAlgorithm;
use pgp::ser::Serialize;
use pgp::types::Password;
use pravo_model::hash::hex;
use pravo_provider::package::{platform, sha256};
use pravo_provider::{ConfigLocations, Located};
use serde_json::json;
use std::io::{Cursor, Write};
use std::path::{Path, PathBuf};
use std::sync::{Arc, LazyLock, Mutex};
use std::time::Duration;
use zip::write::SimpleFileOptions;

/// The provider that the servers have, on the host that the configuration says is theirs.
pub(super) const THING: &str = "localhost/acme/thing";
/// Its versions.
const VERSIONS: [&str; 3] = ["1.0.0", "1.1.0", "2.0.0"];

/// A fault of the servers: what is answered so many times for a path that ends or begins so.
#[derive(Clone)]
pub(super) struct Trouble {
    pub(super) path: &'static str,
    pub(super) times: usize,
    pub(super) change: fn(Reply) -> Reply,
}

/// The key that the registry signs with.
static KEY: LazyLock<SignedSecretKey> = LazyLock::new(new_key);

pub(super) fn new_key() -> SignedSecretKey {
    let mut parameters = SecretKeyParamsBuilder::default();
    parameters
        .key_type(KeyType::Ed25519Legacy)
        .can_sign(true)
        .can_certify(true)
        .primary_user_id("Trial <trial@example.com>".into());
    let parameters = parameters.build().unwrap();
    parameters.generate(&mut rand::rng()).unwrap()
}

pub(super) fn armored(key: &SignedSecretKey) -> String {
    let public = SignedPublicKey::from(key.clone());
    public.to_armored_string(ArmorOptions::default()).unwrap()
}

pub(super) fn sign(key: &SignedSecretKey, text: &[u8]) -> Vec<u8> {
    let (random, password) = (&mut rand::rng(), Password::empty());
    let hash = HashAlgorithm::Sha256;
    let signature =
        DetachedSignature::sign_binary_data(random, &key.primary_key, &password, hash, text);
    signature.unwrap().to_bytes().unwrap()
}

/// An archive with these files.
pub(super) fn archive(files: &[(&str, &str)]) -> Vec<u8> {
    let mut archive = zip::ZipWriter::new(Cursor::new(Vec::new()));
    for (name, text) in files {
        let options = SimpleFileOptions::default();
        match name.strip_suffix('/') {
            Some(directory) => archive.add_directory(directory, options).unwrap(),
            None => {
                archive.start_file(*name, options).unwrap();
                archive.write_all(text.as_bytes()).unwrap();
            }
        }
    }
    archive.finish().unwrap().into_inner()
}

/// The archive of a version.
pub(super) fn package(version: &str) -> Vec<u8> {
    let program = format!("terraform-provider-thing_v{version}");
    let text = format!("#!/bin/false\n{}", version.repeat(1000));
    archive(&[
        (&program, &text),
        ("LICENSE", "free"),
        ("docs/", ""),
        ("docs/a", "a"),
    ])
}

pub(super) fn sum(bytes: &[u8]) -> String {
    hex(&sha256(bytes).unwrap())
}

fn file(version: &str) -> String {
    format!("terraform-provider-thing_{version}_{}.zip", platform())
}

/// The checksums of a version, for this machine and another.
fn sums(version: &str) -> Vec<u8> {
    let other = format!("terraform-provider-thing_{version}_plan9_mips.zip");
    let sum = sum(&package(version));
    format!("{sum}  {}\n{}  {other}\n", file(version), "ab".repeat(32)).into_bytes()
}

/// Returns the response of a server without faults.
fn answer(request: &Request) -> Reply {
    let parts: Vec<&str> = request.path.trim_matches('/').split('/').collect();
    let (os, arch) = platform()
        .split_once('_')
        .map(|(a, b)| (a.to_owned(), b.to_owned()))
        .unwrap();
    let body = match parts.as_slice() {
        [".well-known", "terraform.json"] => json!({"providers.v1": "/v1"}),
        ["v1", "acme", "thing", "versions"] => {
            let platforms = json!([{"os": os, "arch": arch}]);
            let mut versions = VERSIONS
                .map(|v| json!({"version": v, "platforms": platforms}))
                .to_vec();
            versions
                .push(json!({"version": "9.0.0", "platforms": [{"os": "plan9", "arch": "mips"}]}));
            json!({"versions": versions, "warnings": null})
        }
        ["v1", "acme", "thing", version, "download", _, _] if VERSIONS.contains(version) => json!({
            "protocols": ["5.0"], "os": os, "arch": arch, "filename": file(version),
            "download_url": format!("/files/{version}/{}", file(version)),
            "shasum": sum(&package(version)),
            "shasums_url": format!("/files/{version}/sums"),
            "shasums_signature_url": format!("/files/{version}/sums.sig"),
            "signing_keys": {"gpg_public_keys": [{"key_id": "0", "ascii_armor": armored(&KEY)}]},
        }),
        ["files", version, "sums"] => return Reply::good(sums(version)),
        ["files", version, "sums.sig"] => return Reply::good(sign(&KEY, &sums(version))),
        ["files", version, _] => return part(request, package(version)),
        ["mirror", "localhost", "acme", "thing", "index.json"] => {
            json!({"versions": {"1.0.0": {}, "1.1.0": {}}})
        }
        ["mirror", "localhost", "acme", "thing", file] => {
            let version = file.trim_end_matches(".json");
            let url = format!("/files/{version}/x.zip");
            let hashes = [format!("zh:{}", sum(&package(version)))];
            let other = json!({"url": url, "hashes": ["h1:OfPlanNine=", "h1:\"no checksum"]});
            json!({"archives": {platform(): {"url": url, "hashes": hashes}, "plan9_mips": other}})
        }
        _ => return Reply::status(404),
    };
    Reply::good(body.to_string()).with("content-type", "application/json")
}

/// A file, or its end where only that was asked for.
fn part(request: &Request, body: Vec<u8>) -> Reply {
    let from = request
        .header("range")
        .and_then(|range| range.strip_prefix("bytes="));
    let Some(from) = from.and_then(|range| range.trim_end_matches('-').parse::<usize>().ok())
    else {
        return Reply::good(body);
    };
    if from >= body.len() {
        return Reply::status(416);
    }
    let range = format!("bytes {from}-{}/{}", body.len() - 1, body.len());
    let rest = Reply::good(&body[from..]).with("content-range", range);
    Reply {
        status: 206,
        ..rest
    }
}

/// The servers with faults.
pub(super) fn serve(troubles: &[Trouble]) -> Server {
    Server::start(None, with(troubles))
}

pub(super) fn with(
    troubles: &[Trouble],
) -> impl Fn(&Request) -> Reply + Send + Sync + 'static + use<> {
    let troubles = Arc::new(Mutex::new(troubles.to_vec()));
    move |request| {
        let reply = answer(request);
        let mut troubles = troubles.lock().unwrap();
        let fitting = troubles
            .iter_mut()
            .find(|trouble| trouble.times > 0 && request.path.ends_with(trouble.path));
        match fitting {
            Some(trouble) => {
                trouble.times -= 1;
                (trouble.change)(reply)
            }
            None => reply,
        }
    }
}

/// A root with a CLI configuration, and what an installation in it told.
pub(super) struct Root {
    pub(super) directory: tempfile::TempDir,
    pub(super) options: Options,
    pub(super) reported: Mutex<Vec<String>>,
}

impl Root {
    /// A root whose configuration is this text, with `PORT` and `HERE` put in. The host `localhost`
    /// has its providers at that port, and is asked where the text names no other place.
    pub(super) fn new(port: u16, config: &str) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let host = "host \"localhost\" { services = { \"providers.v1\" = \"http://127.0.0.1:PORT/v1\" } }\n";
        let here = directory.path().to_str().unwrap();
        let usual = if config.contains("provider_installation") {
            ""
        } else {
            "\nprovider_installation { direct {} }"
        };
        let text = format!("{host}{config}{usual}");
        let text = text
            .replace("PORT", &port.to_string())
            .replace("HERE", here);
        std::fs::write(directory.path().join("rc"), text).unwrap();
        let plugins = pravo_provider::Options {
            config: ConfigLocations {
                named: Some(directory.path().join("rc")),
                home: Some(directory.path().join("home")),
                ..ConfigLocations::default()
            },
            root: directory.path().join("root"),
            ..pravo_provider::Options::default()
        };
        std::fs::create_dir(&plugins.root).unwrap();
        let mut options = Options::new(plugins, Vec::new());
        options.pause = Duration::from_millis(1);
        Self {
            directory,
            options,
            reported: Mutex::default(),
        }
    }

    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    /// Installs the provider as a command would, with one constraint.
    pub(super) fn install(&self, constraint: &str) -> Result<PluginOrigin, InstallError> {
        self.install_from(THING, constraint)
    }

    pub(super) fn install_from(
        &self,
        source: &str,
        constraint: &str,
    ) -> Result<PluginOrigin, InstallError> {
        let listener = |event: Event<'_>| match event {
            Event::Download { .. } | Event::Module { .. } => {}
            Event::Waiting { why, .. } => self.reported.lock().unwrap().push(why.to_owned()),
            Event::Warning(text) => self.reported.lock().unwrap().push(text.to_owned()),
        };
        Installer::new(self.options.clone(), &listener)?.install(source, constraint)
    }

    /// The plugin that a later command finds, whose package was compared with the lock file.
    pub(super) fn find(&self) -> Located {
        let found = pravo_provider::find(THING, "", &self.options.plugins).unwrap();
        found.package.as_ref().unwrap().check().unwrap();
        found
    }

    pub(super) fn lock(&self) -> String {
        std::fs::read_to_string(self.path("root/pravo.lock.hcl")).unwrap_or_default()
    }

    /// Every file and directory below the installed plugins, but what an unfinished download left.
    pub(super) fn installed(&self) -> Vec<PathBuf> {
        below(&self.path("root/.pravo/providers/localhost"))
    }
}

fn below(directory: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(directory).into_iter().flatten().flatten();
    entries
        .flat_map(|entry| {
            let mut found = below(&entry.path());
            found.push(entry.path());
            found
        })
        .collect()
}
