//! The forms in which registries state keys, signatures, protocols and checksums.

use super::server::{Reply, Server};
use super::shop::{self, Root, archive, package, serve, sum};
use super::{DIRECTORY, packed, trouble};
use crate::signature::verify;
use pgp::composed::SignedPublicKey;
use pgp::ser::Serialize;
use pravo_provider::package::platform;
use serde_json::{Value, json};

/// Sends what is asked of the default registry to the server of the test.
const DEFAULT_HOST: &str = "host \"registry.opentofu.org\" { services = { \"providers.v1\" = \
                            \"http://127.0.0.1:PORT/v1\" } }";
const DEFAULT_THING: &str = "registry.opentofu.org/acme/thing";

/// A registry whose description of a release has these fields in place of the usual ones.
fn serve_with(fields: Value) -> Server {
    let usual = shop::with(&[]);
    Server::start(None, move |request| {
        let reply = usual(request);
        if !request.path.contains("/download/") {
            return reply;
        }
        let mut release: Value = serde_json::from_slice(&reply.body).unwrap();
        for (name, value) in fields.as_object().unwrap() {
            release[name] = value.clone();
        }
        let body = release.to_string().into_bytes();
        Reply { body, ..reply }
    })
}

#[test]
fn only_the_default_registry_may_have_no_key() {
    for keys in [
        json!(null),
        json!({}),
        json!({"gpg_public_keys": null}),
        json!({"gpg_public_keys": []}),
    ] {
        let server = serve_with(json!({"signing_keys": keys, "shasums_signature_url": "/none"}));
        let root = Root::new(server.port, DEFAULT_HOST);
        root.install_from(DEFAULT_THING, "").unwrap();
        let reported = root.reported.lock().unwrap().concat();
        assert!(reported.contains("signature is not checked"), "{reported}");
        assert!(root.lock().contains(&"ab".repeat(32)));
        let error = root.install("").unwrap_err().to_string();
        assert!(error.contains("has no signing key"), "{error}");

        let mut strict = Root::new(server.port, DEFAULT_HOST);
        let variable = "OPENTOFU_ENFORCE_GPG_VALIDATION";
        strict.options.environment = vec![(variable.into(), "true".into())];
        let error = strict.install_from(DEFAULT_THING, "").unwrap_err();
        assert!(error.to_string().contains(variable), "{error}");
    }
}

#[test]
fn the_default_registry_is_held_to_its_checksums_and_to_the_keys_it_has() {
    let other = shop::armored(&shop::new_key());
    let with_key =
        |armor: &str| json!({"signing_keys": {"gpg_public_keys": [{"ascii_armor": armor}]}});
    for (fields, part) in [
        (
            json!({"signing_keys": null, "shasum": "cd".repeat(32)}),
            "another checksum",
        ),
        (
            json!({"signing_keys": null, "download_url": "/files/1.0.0/x"}),
            "has the wrong checksum",
        ),
        (json!({"shasums_signature_url": ""}), "no signature"),
        (with_key(&other), "made with none"),
        (with_key("no key"), "keys can be read"),
    ] {
        let server = serve_with(fields);
        let root = Root::new(server.port, DEFAULT_HOST);
        let error = root.install_from(DEFAULT_THING, "").unwrap_err();
        assert!(error.to_string().contains(part), "{part}: {error}");
        assert_eq!(root.lock(), "");
    }
}

#[test]
fn a_signature_counts_if_a_key_of_the_registry_made_it() {
    let (key, other) = (shop::new_key(), shop::new_key());
    let signature = shop::sign(&key, b"text");
    let (armor, other_armor) = (shop::armored(&key), shop::armored(&other));
    verify(&[&other_armor, &armor], &signature, b"text").unwrap();
    verify(&[&armor], &signature, b"other text").unwrap_err();
    verify(&[&other_armor], &signature, b"text").unwrap_err();
    verify(&[], &signature, b"text").unwrap_err();
    let both = [shop::sign(&other, b"text"), signature.clone()].concat();
    verify(&[&armor], &both, b"text").unwrap();

    struct Ring(Vec<u8>);
    impl Serialize for Ring {
        fn to_writer<W: std::io::Write>(&self, to: &mut W) -> pgp::errors::Result<()> {
            Ok(to.write_all(&self.0)?)
        }
        fn write_len(&self) -> usize {
            self.0.len()
        }
    }
    let ring = [other, key].map(|key| SignedPublicKey::from(key).to_bytes().unwrap());
    let (mut one_block, kind) = (Vec::new(), pgp::armor::BlockType::PublicKey);
    pgp::armor::write(&Ring(ring.concat()), kind, &mut one_block, None, true).unwrap();
    for form in [
        String::from_utf8(one_block).unwrap(),
        format!("{other_armor}{armor}"),
        format!("My key:\n\n{armor}Thanks"),
        armor.replace("\n\n", "\n\u{a0}\n"),
        armor.replace("\n\n", "\n"),
        armor.replace("\n\n", "\nComment: é\n\n"),
        armor.replace('\n', " \r\n  "),
    ] {
        assert_eq!(verify(&[&form], &signature, b"text"), Ok(()), "{form}");
    }
}

#[test]
fn a_release_of_another_protocol_is_not_downloaded() {
    let server = serve_with(json!({"protocols": ["7.0"]}));
    let error = Root::new(server.port, "").install("").unwrap_err();
    assert!(error.to_string().contains("protocol 7.0"), "{error}");
    assert!(!server.asked().iter().any(|r| r.path.starts_with("/files")));

    let usual = shop::with(&[trouble("versions", 9, |_| {
        let entry = |version, protocol| json!({"version": version, "protocols": [protocol]});
        let versions = [
            entry("1.0.0", "5.0"),
            entry("1.1.0", "6"),
            entry("2.0.0", "7.0"),
        ];
        Reply::good(json!({ "versions": versions }).to_string())
    })]);
    let server = Server::start(None, move |request| {
        let reply = usual(request);
        let text = String::from_utf8_lossy(&reply.body);
        if request.path.contains("2.0.0/download") {
            return Reply::good(text.replace("\"5.0\"", "\"7.0\""));
        }
        reply
    });
    let error = Root::new(server.port, "").install("").unwrap_err();
    assert!(error.to_string().contains("can use is 1.1.0"), "{error}");
}

#[test]
fn listed_packages_are_checked_and_locked() {
    let archive = package("2.0.0");
    let (own, other) = (
        format!("zh:{}", sum(&archive)),
        format!("zh:{}", "ab".repeat(32)),
    );
    let listing = |hash: &str, size: usize| {
        json!({"packages": {
            platform(): {"hashes": [hash], "package_size": size},
            "plan9_mips": {"hashes": [other, "h1:OfPlanNine="], "package_size": 1},
            "plan9_arm": {"hashes": ["zh:00", "h1:NotInTheSums="], "package_size": 1},
        }})
    };
    let server = serve_with(listing(&own, archive.len()));
    let root = Root::new(server.port, "");
    root.install("").unwrap();
    let lock = root.lock();
    assert!(
        lock.contains("h1:OfPlanNine=") && !lock.contains("NotInTheSums"),
        "{lock}"
    );
    for (fields, part) in [
        (listing(&own, 1), "the registry says 1"),
        (listing(&other, archive.len()), "two different checksums"),
        (json!({"packages": {"plan9_mips": {}}}), "but none for"),
    ] {
        let server = serve_with(fields);
        let root = Root::new(server.port, "");
        let error = root.install("").unwrap_err().to_string();
        assert!(error.contains(part), "{part}: {error}");
        assert!(root.installed().is_empty());
    }
}

#[test]
fn checksums_of_other_platforms_are_locked_whatever_their_files_are_called() {
    let server = serve(&[
        trouble("sums", 1, |reply| {
            let text = String::from_utf8(reply.body).unwrap();
            Reply::good(
                text.replace("  ", " *")
                    .replace("_2.0.0_plan9", "_v2.0.0_plan9"),
            )
        }),
        trouble(
            std::env::consts::ARCH
                .replace("x86_64", "amd64")
                .replace("aarch64", "arm64")
                .leak(),
            1,
            |reply| {
                let text = String::from_utf8(reply.body).unwrap();
                Reply::good(text.replace("signing_keys", "unknown"))
            },
        ),
    ]);
    let root = Root::new(server.port, DEFAULT_HOST);
    root.install_from(DEFAULT_THING, "").unwrap();
    assert!(root.lock().contains(&"ab".repeat(32)), "{}", root.lock());
}

#[test]
fn names_in_an_archive_may_begin_with_a_dot() {
    let root = Root::new(1, DIRECTORY);
    let files = [
        ("./", ""),
        ("./terraform-provider-thing_v1", "x"),
        ("./docs//a", "a"),
    ];
    packed(&root, "1.0.0", &archive(&files));
    root.install("").unwrap();
    assert!(root.find().path.with_file_name("docs").join("a").is_file());
}
