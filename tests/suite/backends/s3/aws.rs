//! Set-ups that are usual on AWS: encryption, roles, private CAs, profiles and their errors.

use crate::support::bucket::{keep_at, served};
use crate::support::commands::APPLY;
use crate::support::estate::{Estate, Judged};
use crate::support::judge::Invariant;
use crate::support::things::fresh;
use crate::support::world::{KEYS, has, text};
use pravo_test_bucket::{BUCKET, Fault};
use rustls::pki_types::PrivatePkcs8KeyDer;
use rustls::{ServerConfig, ServerConnection, StreamOwned};
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::TcpListener;
use std::sync::{Arc, Mutex};

/// A server on this machine that gives every request the same answer.
struct Canned {
    url: String,
    requests: Arc<Mutex<String>>,
}

impl Canned {
    fn start(tls: Option<ServerConfig>, status: u16, body: &'static str) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let scheme = if tls.is_some() { "https" } else { "http" };
        let url = format!("{scheme}://{}", listener.local_addr().unwrap());
        let requests = Arc::<Mutex<String>>::default();
        let (log, tls) = (Arc::clone(&requests), tls.map(Arc::new));
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                // A client may refuse the certificate or leave early.
                let _ = match tls.clone().map(|tls| ServerConnection::new(tls).unwrap()) {
                    Some(tls) => answer(StreamOwned::new(tls, stream), &log, status, body),
                    None => answer(stream, &log, status, body),
                };
            }
        });
        Self { url, requests }
    }

    fn refusing(tls: Option<ServerConfig>) -> Self {
        let body = "<Error><Code>AccessDenied</Code><Message>ci may not kms:Decrypt&#10;with \
                    hush-token</Message></Error>";
        Self::start(tls, 403, body)
    }
}

fn answer(
    stream: impl Read + Write,
    log: &Mutex<String>,
    status: u16,
    body: &str,
) -> io::Result<()> {
    let (mut stream, mut request) = (BufReader::new(stream), String::new());
    while stream.read_line(&mut request)? > 2 {}
    let length = request
        .lines()
        .find_map(|line| line.strip_prefix("content-length: "));
    let length = length.map_or(0, |length| length.parse().unwrap());
    stream.by_ref().take(length).read_to_string(&mut request)?;
    log.lock().unwrap().push_str(&request);
    let (stream, length) = (stream.get_mut(), body.len());
    write!(
        stream,
        "HTTP/1.1 {status} X\r\nconnection: close\r\ncontent-length: {length}\r\n\r\n{body}"
    )?;
    stream.flush()
}

/// Runs a plan with these variables. Returns whether it succeeded, and its errors.
fn plan(estate: &Estate, variables: &[(&str, &str)]) -> (bool, String) {
    let mut command = estate.command(&["plan"]);
    for (name, value) in variables {
        match *value {
            "" => command.env_remove(name),
            value => command.env(name, value),
        };
    }
    let output = command.judged(estate);
    (output.status.success(), text(&output.stderr))
}

const NO_KEYS: (&str, &str) = ("AWS_ACCESS_KEY_ID", "");

#[test]
fn every_write_asks_for_encryption_and_no_read_does() {
    for (settings, method, key) in [
        ("encrypt: true", "AES256", None),
        (
            "kms_key_id: \"alias/state\"",
            "aws:kms",
            Some("alias/state"),
        ),
    ] {
        let (estate, server) = served(&[], "a: T");
        keep_at(&estate, &server.endpoint(), settings);
        server.fail(move |request| {
            let is_write = request.method == "PUT";
            let sent = (
                request.header("x-amz-server-side-encryption"),
                request.header("x-amz-server-side-encryption-aws-kms-key-id"),
            );
            let wanted = (is_write.then_some(method), key.filter(|_| is_write));
            (sent != wanted).then_some(Fault::Refuse(403, "AccessDenied"))
        });
        for line in [APPLY, "state check-store", "destroy -auto-approve"] {
            estate.ends(0, line);
        }
        assert!(server.store().injected.is_empty());
        keep_at(&estate, &server.endpoint(), "");
        has(&estate.ends(1, APPLY), "encrypt or kms_key_id");
    }
}

#[test]
fn a_role_is_assumed_once_with_the_other_credentials() {
    let granted = "<AssumeRoleResponse><AssumeRoleResult><Credentials><AccessKeyId>of-role\
        </AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken>\
        <Expiration>2099-01-01T00:00:00Z</Expiration></Credentials></AssumeRoleResult>\
        </AssumeRoleResponse>";
    let role =
        "assume_role: {role_arn: \"arn:aws:iam::1:role/r\", external_id: \"x1\", duration: \"1h\"}";
    let (estate, server) = served(&[], "a: T");
    keep_at(&estate, &server.endpoint(), role);
    let sts = Canned::start(None, 200, granted);
    assert_eq!(
        plan(&estate, &[("AWS_ENDPOINT_URL_STS", &sts.url)]),
        (true, String::new())
    );
    assert_eq!(server.store().access_key, "of-role");
    let asked = sts.requests.lock().unwrap().clone();
    assert_eq!(asked.matches("Action=AssumeRole").count(), 1, "{asked}");
    for part in [KEYS.0, "role%2Fr", "ExternalId=x1", "DurationSeconds=3600"] {
        has(&asked, part);
    }

    let denied = "<ErrorResponse><Error><Code>AccessDenied</Code><Message>not trusted</Message>\
                  </Error></ErrorResponse>";
    let sts = Canned::start(None, 403, denied);
    let (_, reported) = plan(&estate, &[("AWS_ENDPOINT_URL_STS", &sts.url)]);
    has(&reported, "not trusted");
    has(&reported, "arn:aws:iam::1:role/r");
}

#[test]
fn a_login_that_may_work_in_a_moment_is_tried_again() {
    let (estate, _server) = served(&[], "a: T");
    let token = estate.world.dir.join("token");
    std::fs::write(&token, "made-up").unwrap();

    for (answer, advice) in [
        (
            "<ErrorResponse><Error><Code>InvalidIdentityToken</Code></Error></ErrorResponse>",
            "; check the token",
        ),
        (
            "<ErrorResponse><Error><Code>IDPCommunicationError</Code></Error></ErrorResponse>",
            "; try again later",
        ),
    ] {
        let sts = Canned::start(None, 400, answer);
        let variables = [
            NO_KEYS,
            ("AWS_ENDPOINT_URL_STS", &sts.url),
            ("AWS_MAX_ATTEMPTS", "6"),
            ("AWS_ROLE_ARN", "arn:aws:iam::1:role/r"),
            ("AWS_WEB_IDENTITY_TOKEN_FILE", token.to_str().unwrap()),
        ];
        has(&plan(&estate, &variables).1, advice);

        let asked = sts.requests.lock().unwrap().clone();
        assert!(asked.matches("Action=AssumeRole").count() >= 6, "{asked}");
    }
}

#[test]
fn the_message_of_the_store_is_shown_without_credentials() {
    let (estate, store) = (fresh("a: T"), Canned::refusing(None));
    keep_at(&estate, &store.url, "");
    let (_, reported) = plan(&estate, &[("AWS_SESSION_TOKEN", "hush-token")]);
    has(&reported, "(ci may not kms:Decrypt with (sensitive))");
    has(&reported, "kms:GenerateDataKey");
}

#[test]
fn a_ca_bundle_is_trusted_and_a_bad_one_is_named() {
    let made = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
    let key = PrivatePkcs8KeyDer::from(made.signing_key.serialize_der());
    let provider = rustls::crypto::aws_lc_rs::default_provider();
    let tls = ServerConfig::builder_with_provider(provider.into());
    let tls = tls
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth();
    let tls = tls.with_single_cert(vec![made.cert.der().clone()], key.into());
    let (estate, store) = (fresh("a: T"), Canned::refusing(Some(tls.unwrap())));
    // The refusal quotes a token, but not one that these commands use.
    estate.waive(Invariant::Hidden);
    keep_at(&estate, &store.url, "");
    let damaged = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n";
    estate.world.write("bad.pem", damaged);
    estate
        .world
        .write("ca.pem", format!("{damaged}{}", made.cert.pem()));
    has(&plan(&estate, &[]).1, "AWS_CA_BUNDLE");
    for (bundle, part) in [
        ("ca.pem", "403 AccessDenied"),
        ("bad.pem", "holds no certificate"),
        ("none.pem", "CA bundle none.pem"),
    ] {
        has(&plan(&estate, &[("AWS_CA_BUNDLE", bundle)]).1, part);
    }
    estate
        .world
        .write(".aws/config", "[default]\nca_bundle = ~/ca.pem\n");
    has(&plan(&estate, &[]).1, "403 AccessDenied");
}

#[test]
fn an_endpoint_of_the_environment_gets_no_checksum_headers() {
    let (estate, server) = served(&[], "a: T");
    let settings =
        format!("package main\n$settings: state: {{bucket: {BUCKET:?}, path_style: true}}");
    estate.world.write("state.cue", settings);
    server.fail(|request| {
        let names = [
            "x-amz-checksum-crc32",
            "x-amz-checksum-mode",
            "x-amz-trailer",
        ];
        let has_one = names.iter().any(|name| request.header(name).is_some());
        has_one.then_some(Fault::Refuse(400, "InvalidArgument"))
    });
    let mut apply = estate.command(&["apply", "-auto-approve"]);
    let output = apply
        .env("AWS_ENDPOINT_URL_S3", server.endpoint())
        .judged(&estate);
    assert!(output.status.success(), "{}", text(&output.stderr));
}

#[test]
fn files_of_profiles_are_read_as_windows_writes_them() {
    let (estate, server) = served(&[], "a: T");
    let profile = |key| {
        format!("\u{feff}[default]\r\naws_access_key_id = {key}\r\naws_secret_access_key = s\r\n")
    };
    let utf16: Vec<u8> = profile("wide")
        .encode_utf16()
        .flat_map(u16::to_le_bytes)
        .collect();
    for (bytes, key) in [(profile("marked").into_bytes(), "marked"), (utf16, "wide")] {
        estate.world.write(".aws/credentials", bytes);
        assert_eq!(plan(&estate, &[NO_KEYS]), (true, String::new()));
        assert_eq!(server.store().access_key, key);
    }
}

#[test]
fn the_reason_why_a_profile_gives_no_credentials_is_shown() {
    let (estate, server) = served(&[], "a: T");
    for (config, part) in [
        ("[profile prdo]\n", "no profile \"prod\", only prdo"),
        ("[profile prod]\noops\n", "line 2"),
        (
            "[profile prod]\naws_access_key_id = a\n",
            "secret_access_key",
        ),
        (
            "[profile prod]\nrole_arn = r\nsource_profile = gone\n",
            "gone",
        ),
        (
            "[profile prod]\ncredential_process = sh -c 'echo locked >&2; false'\n",
            "locked",
        ),
    ] {
        estate.world.write(".aws/config", config);
        keep_at(&estate, &server.endpoint(), "profile: \"prod\"");
        has(&plan(&estate, &[]).1, part);
        keep_at(&estate, &server.endpoint(), "");
        has(&plan(&estate, &[NO_KEYS, ("AWS_PROFILE", "prod")]).1, part);
    }
}

#[test]
fn a_profile_of_aws_login_works() {
    let (estate, server) = served(&[], "a: T");
    let session = "arn:aws:iam::1:user/ann";
    let token = serde_json::json!({
        "accessToken": {
            "accessKeyId": "of-login", "secretAccessKey": "s", "sessionToken": "t",
            "accountId": "1", "expiresAt": "2099-01-01T00:00:00Z",
        },
        "tokenType": "aws_sigv4", "refreshToken": "r", "idToken": "i", "clientId": "c",
        "dpopKey": "unused until the token expires",
    });
    let name = pravo_model::hash::sha256_hex(session.as_bytes());
    estate
        .world
        .write(&format!(".aws/login/cache/{name}.json"), token.to_string());
    estate.world.write(
        ".aws/config",
        format!("[default]\nlogin_session = {session}\n"),
    );
    let endpoint = server.endpoint();
    let (is_done, reported) = plan(&estate, &[NO_KEYS, ("AWS_ENDPOINT_URL", &endpoint)]);
    assert!(is_done, "{reported}");
    assert_eq!(server.store().access_key, "of-login");
}
