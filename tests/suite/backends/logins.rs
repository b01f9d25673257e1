//! Logs in to Azure and Google in each way, against mocks on loopback. Every secret has the word
//! `hush` in it.

use crate::support::commands::{APPLY, shell};
use crate::support::estate::{Estate, Judged};
use crate::support::site::{Site, set_state};
use crate::support::world::{has, text};
use pravo_model::meta::Cloud;
use pravo_test_bucket::Fault;
use serde_json::json;
use std::sync::{Arc, Mutex};

/// The variables that send every login to the mock at `URL`.
const MOCKED: &str = "ARM_ACCESS_KEY= AZURE_AUTHORITY_HOST=URL ARM_ENDPOINT=URL \
    ARM_MSI_ENDPOINT=URL/msi/token GCE_METADATA_HOST=ADDRESS HTTPS_PROXY=URL \
    GOOGLE_IAM_CREDENTIALS_CUSTOM_ENDPOINT=URL/iam PRAVO_LOG=trace";

const PRINCIPAL: &str = "ARM_TENANT_ID=tenant ARM_CLIENT_ID=client";

/// A stand-in for the Azure CLI.
const AZ: &str = r#"#!/bin/sh
[ -z "$LOGGED_OUT" ] || { echo "ERROR: You are logged out." >&2; exit 1; }
echo "{\"id\": \"selected\", \"accessToken\": \"hush-cli-$4\"}"
"#;

struct Mock {
    site: Site,
    estate: Estate,
    sent: Arc<Mutex<String>>,
}

impl Mock {
    fn new(cloud: Cloud) -> Self {
        let site = Site::new(cloud, &[]);
        let estate = site.estate("a: T");
        estate.world.write("bin/az", AZ);
        estate.world.write("secret.txt", "\u{feff}hush-file\r\n");
        shell(&estate, "chmod +x bin/az");

        let sent = Arc::new(Mutex::new(String::new()));
        let log = Arc::clone(&sent);
        site.server().fail(move |request| {
            log.lock().unwrap().push_str(&(request.text() + "\n"));
            None
        });

        let mock = Self { site, estate, sent };
        mock.answer(
            "/token",
            200,
            r#"{"access_token": "hush-token", "expires_in": 3600, "token_type": "Bearer"}"#,
        );
        mock.answer("/github", 200, r#"{"value": "hush-job"}"#);
        mock.answer("/pipeline", 200, r#"{"oidcToken": "hush-job"}"#);
        mock.answer("/listKeys", 200, r#"{"keys": [{"value": "hushhush"}]}"#);
        mock.answer(
            ":generateAccessToken",
            200,
            r#"{"accessToken": "hush-other"}"#,
        );
        mock
    }

    fn answer(&self, end: &'static str, status: u16, body: &str) {
        self.site
            .server()
            .store()
            .pages
            .insert(end, (status, body.to_owned()));
    }

    fn set(&self, field: &str, value: &str) {
        let mut state = self.site.state();
        state[field] = json!(value);
        set_state(&self.estate, &state);
    }

    /// Runs a command with `NAME=VALUE …`, and returns its messages, which must hold no secret.
    #[track_caller]
    fn run(&self, code: i32, line: &str, variables: &str) -> String {
        let url = self.site.server().endpoint();
        let mut command = self.estate.command(&Vec::from_iter(line.split(' ')));
        command.env("PATH", self.estate.world.dir.join("bin"));
        for variable in format!("{MOCKED} {variables}").split_whitespace() {
            let (name, value) = variable.split_once('=').unwrap();
            command.env(
                name,
                value
                    .replace("URL", &url)
                    .replace("ADDRESS", &url["http://".len()..]),
            );
        }

        self.sent.lock().unwrap().clear();
        let output = command.judged(&self.estate);
        let printed = text(&output.stdout) + &text(&output.stderr);
        assert_eq!(output.status.code(), Some(code), "{printed}");
        assert_eq!(printed.lines().find(|line| line.contains("hush")), None);
        printed
    }

    /// Checks that a login succeeds, and that its requests contain some texts.
    #[track_caller]
    fn sends(&self, variables: &str, wanted: &[&str]) {
        self.run(0, "state list", variables);
        for part in wanted {
            has(&self.sent.lock().unwrap(), part);
        }
    }

    #[track_caller]
    fn fails(&self, variables: &str, message: &str) {
        let printed = self.run(1, "state list", variables);
        has(printed.rsplit_once("Error: ").unwrap().1, message);
    }
}

#[test]
fn azure_takes_the_credentials_of_the_backend_azurerm() {
    let mock = Mock::new(Cloud::Azure);
    mock.sends("ARM_ACCESS_KEY=hushhush", &["SharedKey pravotest:"]);
    mock.sends(
        "ARM_SAS_TOKEN=?sp=rl&sig=hush%2Bsas",
        &["meta.json?sp=rl&sig=hush%2Bsas"],
    );
    mock.sends("", &["Bearer hush-cli-https://storage.azure.com"]);

    let oidc = "ARM_USE_OIDC=true ARM_OIDC_REQUEST_TOKEN=hush-request";
    let pipeline = "SYSTEM_OIDCREQUESTURI=URL/pipeline ARM_OIDC_AZURE_SERVICE_CONNECTION_ID=link";
    for (variables, sent) in [
        (
            "ARM_CLIENT_SECRET=hush-secret",
            "storage.azure.com%2F.default&client_secret=hush-secret\n",
        ),
        (
            "ARM_CLIENT_SECRET_FILE_PATH=secret.txt",
            "client_secret=hush-file\n",
        ),
        (
            "ARM_USE_OIDC=true ARM_OIDC_TOKEN=hush-given",
            "jwt-bearer&client_assertion=hush-given",
        ),
        (
            &format!("{oidc} ACTIONS_ID_TOKEN_REQUEST_URL=URL/github?v=1"),
            "client_assertion=hush-job",
        ),
        (
            &format!("{oidc} {pipeline}"),
            "POST /pipeline?api-version=7.1&serviceConnectionId=link",
        ),
        (
            "ARM_USE_AKS_WORKLOAD_IDENTITY=1 AZURE_FEDERATED_TOKEN_FILE=secret.txt",
            "client_assertion=hush-file",
        ),
        ("ARM_USE_MSI=True", "GET /msi/token?api-version=2018-02-01"),
        (
            "ARM_USE_MSI=1 IDENTITY_ENDPOINT=URL/app/token IDENTITY_HEADER=hush-app",
            r#""x-identity-header": "hush-app""#,
        ),
    ] {
        mock.sends(
            &format!("{PRINCIPAL} {variables}"),
            &[sent, "client_id=client", "Bearer hush-token"],
        );
    }

    mock.set("resource_group_name", "group");
    mock.sends(
        "",
        &[
            "/subscriptions/selected/resourceGroups/group/",
            "hush-cli-https://management.azure.com",
            "SharedKey pravotest:",
        ],
    );
    for variables in [
        "ARM_USE_AZUREAD=true",
        "ARM_USE_AZUREAD=true ARM_USE_OIDC=true",
    ] {
        mock.sends(variables, &["Bearer hush-cli-https://storage.azure.com"]);
    }
}

#[test]
fn a_failed_login_to_azure_says_why_and_tries_no_other() {
    let mock = Mock::new(Cloud::Azure);
    mock.fails(
        "LOGGED_OUT=1",
        "(ERROR: You are logged out.); run \"az login\"",
    );
    mock.fails("PATH=/nowhere", "cannot run az");
    mock.fails(
        "ARM_CLIENT_SECRET=hush-secret LOGGED_OUT=1",
        "set tenant_id or ARM_TENANT_ID",
    );
    mock.fails("ARM_USE_OIDC=true LOGGED_OUT=1", "id-token: write");
    mock.fails("ARM_USE_MSI=yes", "ARM_USE_MSI: want true or false");
    mock.fails(
        "ARM_CLIENT_CERTIFICATE_PATH=a.pfx",
        "can't log in with a client certificate",
    );
    mock.fails("ARM_ACCESS_KEY=hush!", "is malformed");

    mock.answer(
        "/token",
        401,
        r#"{"error": "invalid_client", "error_description": "hush-file is wrong"}"#,
    );
    mock.fails(
        &format!("{PRINCIPAL} ARM_CLIENT_SECRET_FILE_PATH=secret.txt"),
        "401 invalid_client ((sensitive) is wrong); check the tenant",
    );

    mock.answer(
        "meta.json",
        403,
        "<Error><Message>Not hush+sas or hush%2Bsas</Message></Error>",
    );
    mock.fails(
        "ARM_SAS_TOKEN=sp=r&sig=hush%2Bsas",
        "(Not (sensitive) or (sensitive)); pravo needs the role",
    );
    mock.site.server().fail(|_| Some(Fault::Reset));
    mock.fails(
        "ARM_SAS_TOKEN=sp=r&sig=hush%2Bsas",
        "az://pravotest/pravo-test/",
    );
}

#[test]
fn google_takes_application_default_credentials() {
    let mock = Mock::new(Cloud::Google);
    let world = &mock.estate.world;
    let url = format!("{}/token", mock.site.server().endpoint());
    mock.sends("", &[r#""metadata-flavor": "Google""#, "Bearer hush-token"]);
    mock.sends(
        "GOOGLE_OAUTH_ACCESS_TOKEN=hush-given",
        &["Bearer hush-given"],
    );
    mock.sends(
        "GOOGLE_IMPERSONATE_SERVICE_ACCOUNT=ci@example.com",
        &["/serviceAccounts/ci@example.com:", "Bearer hush-other"],
    );

    let user = json!({
        "type": "authorized_user", "token_uri": url,
        "client_id": "client", "client_secret": "hush-client", "refresh_token": "hush-refresh",
    });
    world.write(
        ".config/gcloud/application_default_credentials.json",
        user.to_string(),
    );
    mock.sends("", &["hush-refresh", "Bearer hush-token"]);

    let key = rcgen::KeyPair::generate_for(&rcgen::PKCS_RSA_SHA256).unwrap();
    let account = json!({
        "type": "service_account", "token_uri": url,
        "client_email": "ci@example.com", "private_key": key.serialize_pem(),
    });
    world.write("key.json", format!("\u{feff}{account}"));
    mock.sends(
        "GOOGLE_APPLICATION_CREDENTIALS=key.json",
        &["assertion=", "Bearer hush-token"],
    );

    world.write("job.txt", "hush-job");
    let federated = json!({
        "type": "external_account", "token_url": url, "audience": "pool",
        "subject_token_type": "urn:ietf:params:oauth:token-type:jwt",
        "credential_source": {"file": "job.txt", "format": {"type": "text"}},
    });
    let federated = format!("GOOGLE_CREDENTIALS={federated}");
    mock.sends(&federated, &["hush-job", "Bearer hush-token"]);

    mock.fails(
        "GOOGLE_APPLICATION_CREDENTIALS=none.json",
        "cannot read none.json",
    );
    mock.fails("GOOGLE_APPLICATION_CREDENTIALS=secret.txt", "want JSON");
    mock.fails(
        "GOOGLE_CREDENTIALS=hush-in-base64",
        "GOOGLE_CREDENTIALS: cannot read",
    );
    mock.fails(
        "GOOGLE_ENCRYPTION_KEY=hushhush",
        "does not support GOOGLE_ENCRYPTION_KEY",
    );
    for (variables, secret) in [("", "hush-refresh"), (&federated, "hush-job")] {
        mock.answer(
            "/token",
            400,
            &json!({"error": "invalid_grant", "error_description": secret}).to_string(),
        );
        mock.fails(
            variables,
            "400 invalid_grant ((sensitive)); run \"gcloud auth",
        );
    }
}

#[test]
fn an_apply_logs_in_once_and_again_when_its_token_is_refused() {
    for cloud in [Cloud::Azure, Cloud::Google] {
        let mock = Mock::new(cloud);
        let mut refusal = Some(Fault::Refuse(401, "Expired"));
        mock.site.server().fail(move |request| {
            refusal.take_if(|_| request.method == "PUT" && request.key.ends_with("/a.json"))
        });

        has(&mock.run(0, APPLY, "ARM_USE_MSI=true"), "1 added");
        let store = mock.site.server().store();
        assert_eq!(
            store
                .log
                .iter()
                .filter(|(line, _)| line.ends_with("token"))
                .count(),
            2
        );
    }
}

#[test]
fn a_token_in_the_specification_reaches_no_other_file_and_each_upload_names_the_kms_key() {
    let mock = Mock::new(Cloud::Google);
    mock.set("access_token", "hush-written");

    for line in ["plan", "plan -out saved", "apply saved"] {
        mock.run(0, line, "GOOGLE_KMS_ENCRYPTION_KEY=ring/key");
        has(&mock.sent.lock().unwrap(), "Bearer hush-written");
    }
    assert_eq!(mock.estate.world.holding(".", "hush-written").len(), 1);

    let sent = mock.sent.lock().unwrap();
    has(&sent, "POST /upload");
    for upload in sent.lines().filter(|line| line.starts_with("POST")) {
        has(upload, "kmsKeyName=ring%2Fkey");
    }
}
