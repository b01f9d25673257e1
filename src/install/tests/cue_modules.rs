//! CUE modules from an OCI registry on this machine.

use super::server::{Reply, Request, Server};
use super::shop::{Root, archive};
use crate::modules::cue::{CueModuleRequest, Settings, install};
use crate::modules::{LOCK_FILE, Modules};
use crate::{InstallError, Installer};
use pravo_model::hash::hex;
use pravo_provider::package::sha256;
use serde_json::json;
use std::fs;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

const COPY: &str = "cache/a.test/lib@v1.0.0";

fn module(file: &str, text: &str) -> Vec<u8> {
    archive(&[("cue.mod/module.cue", ""), (file, text)])
}

/// Starts a registry that has one module. `change` may replace each reply.
fn registry(
    zip: Vec<u8>,
    change: impl Fn(&Request, Reply) -> Reply + Send + Sync + 'static,
) -> Server {
    let digest = format!("sha256:{}", hex(&sha256(&zip[..]).unwrap()));
    let manifest = json!({
        "schemaVersion": 2,
        "config": {"mediaType": "application/vnd.cue.module.v1+json", "digest": "", "size": 2},
        "layers": [{"mediaType": "application/zip", "digest": digest, "size": zip.len()}],
    });

    Server::start(None, move |request| {
        let reply = match request.path.strip_prefix("/v2/a.test/lib/") {
            Some("manifests/v1.0.0") => Reply::good(manifest.to_string()),
            Some(blob) if blob.ends_with(&digest) => Reply::good(zip.clone()),
            _ => Reply::status(404),
        };
        change(request, reply)
    })
}

/// Installs the module as `init` would, and returns the text of its file.
fn fetch(root: &Root, server: &Server) -> Result<String, InstallError> {
    let settings = Settings {
        registry: format!("127.0.0.1:{}", server.port),
        logins: Some(root.path("logins.json")),
        docker: vec![root.path("docker.json")],
        ..super::cue_settings()
    };
    let wanted = CueModuleRequest {
        path: "a.test/lib",
        version: "v1.0.0",
        directory: &root.path(COPY),
    };
    let installer = Installer::new(root.options.clone(), &|_| {}).unwrap();

    install(&installer, &settings, &[wanted])?.remove(0)?;
    Ok(fs::read_to_string(root.path(COPY).join("lib.cue")).unwrap())
}

#[track_caller]
fn assert_refused(result: Result<String, InstallError>, expected: &str) {
    let problem = result.unwrap_err().to_string();
    assert!(
        problem.contains(expected) && !problem.contains("hunter2"),
        "{problem}"
    );
}

#[test]
fn a_module_is_pinned_until_an_upgrade() {
    let first = registry(module("lib.cue", "a: 1"), |_, reply| reply);
    let moved = registry(module("lib.cue", "a: 2"), |_, reply| reply);
    let mut root = Root::new(first.port, "");

    assert_eq!(fetch(&root, &first).unwrap(), "a: 1");
    assert_eq!(fetch(&root, &moved).unwrap(), "a: 1");
    assert!(moved.asked().is_empty());

    // Installing the Terraform modules of the same root keeps the pin.
    Modules::read(
        &Default::default(),
        &root.path("root"),
        ".terraform",
        crate::modules::VersionChoice::Locked,
    )
    .unwrap()
    .finish()
    .unwrap();
    fs::write(root.path(COPY).join("lib.cue"), "a: 3").unwrap();
    assert_refused(fetch(&root, &first), "remove that directory");

    fs::remove_dir_all(root.path(COPY)).unwrap();
    assert_refused(fetch(&root, &moved), "the files in the registry differ");

    root.options.upgrade = true;
    assert_eq!(fetch(&root, &moved).unwrap(), "a: 2");
}

#[test]
fn a_bad_archive_leaves_nothing_behind() {
    let good = module("lib.cue", "a: 1");
    let escaping = module("../../out.cue", "");
    let bare = archive(&[("lib.cue", "")]);
    let cases = [
        (
            good.clone(),
            module("lib.cue", "a: 2"),
            "does not match its digest",
        ),
        (
            good.clone(),
            good.repeat(2),
            "larger than its manifest says",
        ),
        (escaping.clone(), escaping, "leaves the directory"),
        (bare.clone(), bare, "has no cue.mod/module.cue"),
    ];

    for (promised, sent, expected) in cases {
        let server = registry(promised, move |request, reply| {
            if request.path.contains("/blobs/") {
                Reply::good(sent.clone())
            } else {
                reply
            }
        });
        let root = Root::new(server.port, "");

        assert_refused(fetch(&root, &server), expected);
        assert_eq!(fs::read_dir(root.path("cache/a.test")).unwrap().count(), 0);
        assert!(!root.path("root").join(LOCK_FILE).exists());
    }
}

#[test]
fn a_broken_download_starts_again() {
    let was_cut = AtomicBool::new(false);
    let server = registry(module("lib.cue", "a: 1"), move |request, reply| {
        let cuts = request.path.contains("/blobs/") && !was_cut.swap(true, Ordering::Relaxed);
        Reply {
            cut: cuts.then_some(20),
            ..reply
        }
    });

    assert_eq!(fetch(&Root::new(server.port, ""), &server).unwrap(), "a: 1");
}

#[test]
fn logins_come_from_cue_or_docker() {
    let server = registry(module("lib.cue", "a: 1"), |request, reply| {
        match request.header("authorization") {
            Some("Bearer hunter2" | "Basic bWU6cHc=") => reply,
            _ => Reply::status(401).with("www-authenticate", "Basic realm=\"test\""),
        }
    });
    let host = &format!("127.0.0.1:{}", server.port);
    let with_file = |name: &str, content: serde_json::Value| {
        let root = Root::new(server.port, "");
        fs::write(root.path(name), content.to_string()).unwrap();
        fetch(&root, &server)
    };
    let with_token = |host: &str, token: &str| {
        with_file(
            "logins.json",
            json!({"registries": {host: {"access_token": token}}}),
        )
    };

    assert_eq!(with_token(host, "hunter2").unwrap(), "a: 1");
    assert_eq!(
        with_file(
            "docker.json",
            json!({"auths": {host: {"auth": "bWU6cHc="}}})
        )
        .unwrap(),
        "a: 1"
    );

    assert_refused(with_token("other.test", "hunter2"), "needs credentials");
    assert_refused(with_token(host, "hunter2-old"), "refused your credentials");
    assert_refused(with_token(host, "hunter2\n"), "control characters");
    assert_refused(
        with_file("logins.json", json!({"registries": "hunter2"})),
        "is damaged",
    );
}

#[test]
fn a_token_comes_from_the_service_that_the_registry_names() {
    let grant = |request: &Request| match request.header("authorization") {
        Some("Basic bWU6cHc=") => Reply::good(json!({"token": "hunter2"}).to_string()),
        _ => Reply::status(401),
    };
    let other_host = Server::start(None, grant);
    let other_host = format!("127.0.0.1:{}", other_host.port);

    for service in [None, Some(other_host)] {
        // A registry with public repositories leaves its first address open.
        for is_entry_open in [false, true] {
            let service = service.clone();
            let server = registry(module("lib.cue", "a: 1"), move |request, reply| {
                let host = service.as_deref().or(request.header("host")).unwrap();
                let challenge = format!("Bearer realm=\"http://{host}/token\"");
                match request.header("authorization") {
                    _ if request.path.starts_with("/token") => grant(request),
                    _ if request.path == "/v2/" && is_entry_open => Reply::good("{}"),
                    Some("Bearer hunter2") => reply,
                    _ => Reply::status(401).with("www-authenticate", &challenge),
                }
            });

            let root = Root::new(server.port, "");
            assert_refused(fetch(&root, &server), "needs credentials");

            let host = format!("127.0.0.1:{}", server.port);
            let logins = json!({"auths": {host: {"auth": "bWU6cHc="}}});
            fs::write(root.path("docker.json"), logins.to_string()).unwrap();
            assert_eq!(fetch(&root, &server).unwrap(), "a: 1");
        }
    }
}

#[test]
fn a_token_service_on_another_host_may_be_busy_and_its_token_may_expire() {
    let asked = AtomicUsize::new(0);
    let service = Server::start(None, move |request| {
        match (
            asked.fetch_add(1, Ordering::Relaxed),
            request.header("user-agent"),
        ) {
            (_, None) => Reply::status(403),
            (0, _) => Reply::status(503),
            (1, _) => Reply::good(json!({"token": "short"}).to_string()),
            _ => Reply::good(json!({"token": "long"}).to_string()),
        }
    });

    // This registry hides its repositories from strangers, so only its first address helps them.
    let challenge = format!("Bearer Realm=\"http://127.0.0.1:{}/\"", service.port);
    let server = registry(
        module("lib.cue", "a: 1"),
        move |request, reply| match request.header("authorization") {
            Some("Bearer long") => reply,
            Some("Bearer short") if request.path.contains("/manifests/") => reply,
            None if request.path != "/v2/" => Reply::status(404),
            _ => Reply::status(401).with("www-authenticate", &challenge),
        },
    );

    assert_eq!(fetch(&Root::new(server.port, ""), &server).unwrap(), "a: 1");
    assert_eq!(service.asked().len(), 3);
}

#[test]
fn a_registry_that_hides_its_repositories_may_send_its_challenge_with_status_200() {
    let service = Server::start(None, |_| Reply::good(json!({"token": "t"}).to_string()));
    let challenge = format!("Bearer realm=\"http://127.0.0.1:{}/\"", service.port);
    let server = registry(
        module("lib.cue", "a: 1"),
        move |request, reply| match request.header("authorization") {
            Some("Bearer t") => reply,
            _ if request.path == "/v2/" => Reply::status(200).with("www-authenticate", &challenge),
            _ => Reply::status(404),
        },
    );

    assert_eq!(fetch(&Root::new(server.port, ""), &server).unwrap(), "a: 1");
}
