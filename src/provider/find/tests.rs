//! Sources, versions, CLI configurations and the search itself, in directories made for it.

use super::*;

#[test]
fn sources_have_defaults_and_rules() {
    for (text, full) in [
        ("random", "registry.opentofu.org/hashicorp/random"),
        ("acme/thing", "registry.opentofu.org/acme/thing"),
        ("registry.terraform.io/A/B", "registry.terraform.io/a/b"),
        ("Example.com:443/a/b", "example.com/a/b"),
        ("example.com:8080/a/b-c", "example.com:8080/a/b-c"),
    ] {
        assert_eq!(Source::parse(text).unwrap().to_string(), full);
    }
    for text in [
        "",
        "a/b/c/d",
        "a_b",
        "-a",
        "a--b",
        "a.b/c",
        "x y/a/b",
        "terraform-provider-aws",
    ] {
        assert!(Source::parse(text).is_err(), "{text}");
    }
}

#[test]
fn patterns_know_both_registries() {
    let source = Source::parse("registry.terraform.io/acme/thing").unwrap();
    for pattern in [
        "acme/*",
        "*/*",
        "*/*/*",
        "registry.opentofu.org/acme/thing",
        "acme/thing",
    ] {
        assert!(source.matches(pattern), "{pattern}");
    }
    for pattern in ["acme", "other/*", "example.com/*/*", "acme/thin"] {
        assert!(!source.matches(pattern), "{pattern}");
    }
}

#[test]
fn versions_are_ordered_and_constrained() {
    let version = |text: &str| Version::parse(text).unwrap();
    let order = [
        "1.0.0-alpha",
        "1.0.0-alpha.1",
        "1.0.0-alpha.beta",
        "1.0.0-beta.2",
        "1.0.0-beta.11",
        "1.0.0",
        "1.0.1",
        "1.10.0",
    ];
    assert!(
        order
            .windows(2)
            .all(|pair| version(pair[0]) < version(pair[1]))
    );
    for text in ["v1.0", "1.2.3.4", "1.*", " 1", "", "1.0.0-"] {
        assert_eq!(Version::parse(text), None, "{text}");
    }
    for (constraint, yes, no) in [
        ("1.2", "1.2.0", "1.2.1"),
        ("~> 1.2.3", "1.2.9", "1.3.0"),
        ("~> 1.2", "1.9.0", "2.0.0"),
        ("~> 1", "1.9.0", "2.0.0"),
        ("> 1", "1.5.0", "1.0.0"),
        ("<= 1", "1.0.0", "1.0.1"),
        (">= 1, != 1.5", "1.6.0", "1.5.0"),
        ("1.0.0-beta1", "1.0.0-beta1", "1.0.0"),
        (">= 1.0.0-beta1", "1.0.0", "1.0.0-beta2"),
        ("", "9.9.9", "1.0.0-x"),
        ("1.0.0", "1.0.0", "1.0.0+build"),
    ] {
        let parsed = Constraint::parse(constraint).unwrap();
        assert!(parsed.allows(&version(yes)), "{constraint} {yes}");
        assert!(!parsed.allows(&version(no)), "{constraint} {no}");
    }
    for text in [
        "v1.0", "^1.0", "=> 1.0", ">=  1", "1 2", "1.2.3.4", ",", ">",
    ] {
        assert!(Constraint::parse(text).is_err(), "{text}");
    }
}

fn understand(text: &str) -> Result<Config, String> {
    let mut config = Config::default();
    let root = hcl::read(text)?;
    config.installation(&root)?;
    config.servers(&root)?;
    Ok(config)
}

#[test]
fn what_is_said_of_servers_is_read_and_tokens_are_never_printed() {
    let text = r#"
        plugin_cache_dir = "$HOME/cache"
        plugin_cache_may_break_dependency_lock_file = true
        credentials "One.example.com" { token = "hidden" }
        credentials_helper "store" { args = ["--a", "b"] }
        host "one.example.com" { services = { "providers.v1" = "https://two.example.com/p/" } }
        provider_installation { network_mirror { url = "https://three.example.com/" } }"#;
    let json = r#"{"plugin_cache_dir": "$HOME/cache",
        "plugin_cache_may_break_dependency_lock_file": true,
        "credentials": {"one.example.com": {"token": "hidden"}},
        "credentials_helper": {"store": {"args": ["--a", "b"]}},
        "host": {"one.example.com": {"services": {"providers.v1": "https://two.example.com/p/"}}},
        "provider_installation": {"network_mirror": {"url": "https://three.example.com/"}}}"#;
    for text in [text, json] {
        let config = understand(text).unwrap();
        let host = "one.example.com".to_owned();
        let token = config::Secret("hidden".into());
        assert_eq!(config.credentials, [(host.clone(), token)]);
        assert!(!format!("{config:?}").contains("hidden"));
        let arguments = vec!["--a".to_owned(), "b".to_owned()];
        assert_eq!(config.helper, Some(("store".into(), arguments)));
        let address = "https://two.example.com/p/".to_owned();
        assert_eq!(config.services, [(host, "providers.v1".into(), address)]);
        let mirror = PluginSource::Mirror("https://three.example.com/".into());
        assert_eq!(config.methods[0].location, mirror);
        assert_eq!(config.cache.as_deref(), Some("$HOME/cache"));
        assert!(config.cache_without_lock);
    }
}

#[test]
fn configurations_are_read_in_both_forms() {
    let text = r#"
        # comment
        plugin_cache_dir = "x" // other
        credentials "example.com" { token = "secret" }
        provider_installation {
          dev_overrides { "registry.terraform.io/acme/thing" = "/over" }
          /* two
             lines */
          filesystem_mirror { path = "mirror" include = ["acme/*", "*/null"] exclude = ["acme/x"] }
          direct {}
        }"#;
    let json = r#"{"provider_installation": [
        {"dev_overrides": {"acme/thing": "/over"}},
        {"filesystem_mirror": {"path": "mirror", "include": ["acme/*"], "exclude": ["acme/x"]}},
        {"direct": {}}]}"#;
    for text in [text, json] {
        let config = understand(text).unwrap();
        assert_eq!(config.overrides[0].1, Path::new("/over"));
        assert_eq!(
            config.methods[0].location,
            PluginSource::Directory("mirror".into())
        );
        assert!(config.methods[0].handles(&Source::parse("acme/y").unwrap()));
        assert!(!config.methods[0].handles(&Source::parse("acme/x").unwrap()));
        assert!(!config.methods[0].handles(&Source::parse("other/x").unwrap()));
        assert_eq!(config.methods[1].location, PluginSource::Registry);
    }
}

#[test]
fn broken_configurations_name_the_line() {
    for (text, problem) in [
        ("a =\n\n", "line 3: expected a value"),
        ("a {", "line 1: expected }"),
        ("a", "line 1: expected = or { after a"),
        ("a = \"x", "line 1: unterminated string"),
        ("/* \n", "line 2: unterminated comment"),
        ("a = <<X\nY", "line 2: X is missing"),
        ("a = <<\n", "line 2: expected a name after <<"),
        ("a = <X", "line 1: unexpected '<'"),
        (r#"a = "\q""#, "line 1: an escape is not known"),
        (r#"a = "\UFFFFFFFF""#, "line 1: an escape is not known"),
        (
            "provider_installation { disk {} }",
            "the installation method \"disk\" is not known",
        ),
        (
            "provider_installation { filesystem_mirror {} }",
            "filesystem_mirror: path is missing",
        ),
        (
            "provider_installation {}\nprovider_installation {}",
            "there are two provider_installation blocks",
        ),
        (
            "provider_installation { network_mirror { url = \"https://me:word@a.example/\" } }",
            "network_mirror: url holds a name or a password; write a credentials block for the host",
        ),
        (
            "credentials \"a.example\" {}",
            "credentials \"a.example\": token is missing",
        ),
        ("]", "line 1: expected a name"),
    ] {
        let error = understand(text).unwrap_err();
        assert_eq!(error, problem);
    }
    let deep = format!("a = {}", "[".repeat(100_000));
    assert!(understand(&deep).is_err());
}

#[test]
fn every_form_of_text_is_read() {
    for (text, expected) in [
        (
            r#""a\tb\\\"\x41\u00e9\U0001f600\101""#,
            "a\tb\\\"A\u{e9}\u{1f600}A",
        ),
        (r#""${file("a")} {b}""#, r#"${file("a")} {b}"#),
        ("<<END\n a\n\"b\n  END\n", " a\n\"b\n"),
        ("<<-END\n  a\n   b\n  END\n", "a\n b\n"),
        ("<<-END\n  a\nb\n  END\n", "  a\nb\n"),
        ("<<E\r\na\r\nE\r\n", "a\r\n"),
        ("-1.5e+3", "-1.5e+3"),
    ] {
        let body = hcl::read(&format!("a = {text}\nb = 1")).unwrap();
        let entries = body.entries();
        assert_eq!(entries[0].1.texts(), [expected], "{text}");
        assert_eq!(entries[1].0, "b", "{text}");
    }
}

/// A directory with a CLI configuration `rc` and a mirror `m` of two versions of one provider.
fn directory(config: &str) -> (tempfile::TempDir, Options) {
    let directory = tempfile::tempdir().unwrap();
    for version in ["1.0.0", "1.10.0", "2.0.0-rc1", "junk"] {
        let at = directory
            .path()
            .join("m/registry.terraform.io/acme/thing")
            .join(version);
        let at = at.join(platform());
        std::fs::create_dir_all(&at).unwrap();
        std::fs::write(at.join(format!("terraform-provider-thing_v{version}")), "").unwrap();
        std::fs::write(at.join("terraform-provider-thingy"), "").unwrap();
    }
    let config = config.replace("HERE", directory.path().to_str().unwrap());
    std::fs::write(directory.path().join("rc"), config).unwrap();
    let options = Options {
        installed: None,
        terraform_plugins: None,
        config: ConfigLocations {
            named: Some(directory.path().join("rc")),
            ..ConfigLocations::default()
        },
        own_binary: "/bin/own".into(),
        bundled: vec![Bundled {
            name: "random".into(),
            version: "3.9.0".into(),
        }],
        reattach: None,
        files: Default::default(),
        lock_file: crate::lock::LockFile::Own,
        command_hints: Default::default(),
        checksums: None,
        root: directory.path().join("root"),
    };
    (directory, options)
}

const MIRROR: &str = "provider_installation { filesystem_mirror { path = \"HERE/m\" } }";

#[test]
fn a_mirror_gives_the_newest_version_that_fits() {
    let (directory, options) = directory(MIRROR);
    let found = find("acme/thing", "", &options).unwrap();
    assert_eq!(
        (found.version.as_str(), found.origin),
        ("1.10.0", Origin::Mirror)
    );
    assert!(found.path.starts_with(directory.path()));
    assert!(found.path.ends_with("terraform-provider-thing_v1.10.0"));
    assert_eq!(
        find("acme/thing", "~> 1.0.0", &options).unwrap().version,
        "1.0.0"
    );
    assert_eq!(
        find("acme/thing", "2.0.0-rc1", &options).unwrap().version,
        "2.0.0-rc1"
    );
    let error = find("acme/thing", ">= 3", &options)
        .unwrap_err()
        .to_string();
    assert!(
        error.contains("1.0.0") && error.contains("bundled"),
        "{error}"
    );
}

#[test]
fn an_override_wins_and_must_hold_the_executable() {
    let (directory, options) =
        directory("provider_installation { dev_overrides { \"random\" = \"HERE/o\" } }");
    let error = find("hashicorp/random", "", &options).unwrap_err();
    assert!(matches!(error, FindError::Override { .. }), "{error}");
    std::fs::create_dir_all(directory.path().join("o")).unwrap();
    std::fs::write(directory.path().join("o/terraform-provider-random"), "").unwrap();
    let found = find("registry.terraform.io/hashicorp/random", "9.9", &options).unwrap();
    assert_eq!(
        (found.version.as_str(), found.origin),
        ("", Origin::DevOverrides)
    );
}

#[test]
fn bundled_plugins_come_last() {
    let (_directory, options) = directory(MIRROR);
    let found = find("random", ">= 3", &options).unwrap();
    assert_eq!(found.origin, Origin::Bundled);
    assert_eq!(found.path, Path::new("/bin/own"));
    assert_eq!(found.arguments, ["plugin", "serve", "random"]);
    for (source, constraint) in [
        ("random", "< 3"),
        ("acme/random", ""),
        ("example.com/hashicorp/random", ""),
    ] {
        assert!(matches!(
            find(source, constraint, &options),
            Err(FindError::Nowhere { .. })
        ));
    }
}

#[test]
fn a_missing_file_can_be_told_and_a_broken_one_is_named() {
    let (directory, mut options) = directory("{{");
    let error = find("random", "", &options).unwrap_err().to_string();
    assert!(error.contains("rc: line 1"), "{error}");
    assert_eq!(options.config.missing(), None);
    options.config.named = Some(directory.path().join("none"));
    assert_eq!(options.config.missing(), options.config.named.as_deref());
    find("random", "", &options).unwrap();
    options.config.named = None;
    options.config.home = Some(directory.path().into());
    std::fs::write(directory.path().join(".terraformrc"), "{{").unwrap();
    find("random", "", &options).unwrap_err();
    std::fs::write(directory.path().join(".tofurc"), "").unwrap();
    find("random", "", &options).unwrap();
}

#[test]
fn fragments_in_the_home_directory_count() {
    let (directory, mut options) = directory("");
    options.config.named = None;
    options.config.home = Some(directory.path().into());
    let more = directory.path().join(".terraform.d");
    std::fs::create_dir_all(more.join("x.tfrc")).unwrap();
    let mirror = directory.path().join("m");
    let json = serde_json::json!({
        "provider_installation": {"filesystem_mirror": {"path": mirror}}
    });
    std::fs::write(more.join("a.tfrc"), "disable_checkpoint = true").unwrap();
    std::fs::write(more.join("b.tfrc.json"), json.to_string()).unwrap();
    std::fs::write(more.join("c.txt"), "{{").unwrap();
    let found = find("acme/thing", "", &options).unwrap();
    assert_eq!(found.origin, Origin::Mirror);
    std::fs::write(more.join("d.tfrc"), "provider_installation {}").unwrap();
    let error = find("acme/thing", "", &options).unwrap_err().to_string();
    let twice = "there is a provider_installation block in";
    assert!(error.contains("d.tfrc") && error.contains(twice), "{error}");
}

#[test]
fn without_a_configuration_the_usual_directories_are_mirrors() {
    let (directory, mut options) = directory("");
    options.config.home = Some(directory.path().into());
    let plugins = directory.path().join(".terraform.d/plugins");
    std::fs::create_dir_all(plugins.parent().unwrap()).unwrap();
    std::fs::rename(directory.path().join("m"), &plugins).unwrap();
    let found = find("acme/thing", "", &options).unwrap();
    assert!(found.path.starts_with(plugins), "{found:?}");
    std::fs::write(directory.path().join("rc"), "provider_installation {}").unwrap();
    find("acme/thing", "", &options).unwrap_err();
}

/// Writes the lock file of a root that holds one version of `acme/thing`.
fn lock(options: &Options, version: &str, hashes: &str) {
    std::fs::create_dir_all(&options.root).unwrap();
    let text = format!(
        "provider \"registry.terraform.io/acme/thing\" {{\n  version = \"{version}\"\n  \
         hashes = [{hashes}]\n}}\n"
    );
    std::fs::write(options.root.join(crate::lock::LOCK_FILE), text).unwrap();
}

#[test]
fn the_locked_version_is_taken_wherever_it_lies() {
    let (directory, options) = directory(MIRROR);
    lock(&options, "1.0.0", "");
    let found = find("acme/thing", "", &options).unwrap();
    assert_eq!(
        (found.version.as_str(), found.origin),
        ("1.0.0", Origin::Mirror)
    );
    let installed = options
        .root
        .join(INSTALLED)
        .join("registry.opentofu.org/acme");
    std::fs::create_dir_all(&installed).unwrap();
    let mirror = directory.path().join("m/registry.terraform.io/acme/thing");
    std::fs::rename(&mirror, installed.join("thing")).unwrap();
    let found = find("acme/thing", "~> 1.0", &options).unwrap();
    assert_eq!(
        (found.version.as_str(), found.origin),
        ("1.0.0", Origin::Installed)
    );
    for (version, constraint, parts) in [
        ("1.0.0", ">= 1.1", ["holds 1.0.0", "pravo init -upgrade"]),
        ("3.0.0", "", ["names 3.0.0", "run \"pravo init\""]),
    ] {
        lock(&options, version, "");
        let error = find("acme/thing", constraint, &options)
            .unwrap_err()
            .to_string();
        assert!(parts.iter().all(|part| error.contains(part)), "{error}");
    }
}

#[test]
fn a_plugin_that_is_not_the_locked_one_is_told() {
    let (_directory, options) = directory(MIRROR);
    let check = || {
        find("acme/thing", "", &options)
            .unwrap()
            .package
            .unwrap()
            .check()
    };
    for harmless in ["", "\"h9:zz\""] {
        lock(&options, "1.0.0", harmless);
        check().unwrap();
    }
    lock(&options, "1.0.0", "\"zh:ofAnArchive\"");
    check().unwrap_err();
    lock(&options, "1.0.0", "\"h1:other=\"");
    let error = check().unwrap_err();
    assert!(
        error.contains("pravo.lock.hcl") && error.contains("pravo init"),
        "{error}"
    );
    let package = find("acme/thing", "", &options).unwrap().package.unwrap();
    let sum = crate::package::checksum(&package.directory).unwrap();
    lock(&options, "1.0.0", &format!("\"h1:other=\", \"{sum}\""));
    check().unwrap();
}

#[test]
fn a_running_plugin_wins_and_a_wrong_variable_is_named() {
    let (_directory, mut options) =
        directory("provider_installation { dev_overrides { thing = \"x\" } }");
    let entry = |version: u8, network: &str| {
        serde_json::json!({"registry.terraform.io/hashicorp/thing": {"Protocol": "grpc", "Pid": 1,
            "Test": true, "ProtocolVersion": version, "Addr": {"Network": network, "String": "/s"}}})
        .to_string()
    };
    options.reattach = Some(entry(6, "unix"));
    let found = find("thing", ">= 9", &options).unwrap();
    assert_eq!(
        (found.origin, found.path.as_path()),
        (Origin::Attached, Path::new("/s"))
    );
    assert_eq!(
        find("random", "", &options).unwrap().origin,
        Origin::Bundled
    );
    // Plugins of the older kit print no version, which is read as 0.
    options.reattach = Some(entry(0, "unix"));
    let running = find("thing", "", &options).unwrap().running.unwrap();
    assert_eq!(running.protocol, crate::Protocol::V5);
    for (text, part) in [
        (entry(7, "unix"), "ProtocolVersion is 7"),
        (entry(5, "udp"), "Addr.Network"),
        ("[]".into(), "JSON"),
    ] {
        options.reattach = Some(text);
        let error = find("thing", "", &options).unwrap_err().to_string();
        assert!(
            error.starts_with("TF_REATTACH_PROVIDERS is set") && error.contains(part),
            "{error}"
        );
    }
}
