//! A place for the state of one test, on a store of any cloud.

use super::estate::{Estate, Judged};
use super::things::fresh;
use super::world::text;
use pravo_model::BucketLocation;
use pravo_model::meta::Cloud;
use pravo_test_bucket::{ACCOUNT, BUCKET, Quirk, Server};
use serde_json::{Value, json};
use std::time::Duration;

/// A prefix of its own on a server.
pub(crate) struct Site {
    pub(crate) location: BucketLocation,
    server: Option<Server>,
}

impl Site {
    /// Returns a site on the server at `PRAVO_TEST_S3` or `PRAVO_TEST_AZURE`, or else on a new one
    /// with these quirks. That stands for Google if `PRAVO_TEST_GOOGLE` is set, and else for S3.
    pub(crate) fn any(quirks: &[Quirk]) -> Self {
        for (variable, cloud) in [
            ("PRAVO_TEST_S3", Cloud::Aws),
            ("PRAVO_TEST_AZURE", Cloud::Azure),
        ] {
            if let Ok(endpoint) = std::env::var(variable) {
                return Self::at(cloud, endpoint, None);
            }
        }
        if std::env::var("PRAVO_TEST_GOOGLE").is_err() {
            return Self::new(Cloud::Aws, quirks);
        }

        let site = Self::new(Cloud::Google, &[quirks, &[Quirk::ShortPages]].concat());
        site.server().store().write_interval = Duration::from_secs(1);
        site
    }

    /// Returns a site on a new server.
    pub(crate) fn new(cloud: Cloud, quirks: &[Quirk]) -> Self {
        let server = Server::start(quirks);
        Self::at(cloud, server.endpoint(), Some(server))
    }

    fn at(cloud: Cloud, mut endpoint: String, server: Option<Server>) -> Self {
        if cloud == Cloud::Azure {
            endpoint = format!("{endpoint}/{ACCOUNT}");
        }
        let location = BucketLocation {
            cloud,
            account: ACCOUNT.into(),
            bucket: BUCKET.into(),
            prefix: format!("teams/{}/", uuid::Uuid::new_v4()),
            endpoint: Some(endpoint),
            path_style: true,
            ..BucketLocation::default()
        };
        Self { location, server }
    }

    pub(crate) fn server(&self) -> &Server {
        self.server.as_ref().unwrap()
    }

    /// Returns the value of a field `state` for this site.
    pub(crate) fn state(&self) -> Value {
        let mut state = match self.location.cloud {
            Cloud::Aws => json!({"bucket": BUCKET, "path_style": true}),
            Cloud::Azure => json!({"storage_account_name": ACCOUNT, "container_name": BUCKET}),
            Cloud::Google => json!({"backend": "gcs", "bucket": BUCKET}),
        };
        state["prefix"] = json!(self.location.prefix);
        state["endpoint"] = json!(self.location.endpoint);
        state
    }

    /// Returns the configuration of a Terraform folder with its state here. Its commands need
    /// [`Self::variables`].
    pub(crate) fn backend(&self) -> Value {
        let prefix = &self.location.prefix;
        let key = format!("{prefix}default.tfstate");

        let backend = match self.location.cloud {
            Cloud::Aws => json!({"s3": {"bucket": BUCKET, "key": key, "use_path_style": true}}),
            Cloud::Azure => {
                let settings =
                    json!({"storage_account_name": ACCOUNT, "container_name": BUCKET, "key": key});
                json!({"azurerm": settings})
            }
            Cloud::Google => json!({"gcs": {"bucket": BUCKET, "prefix": prefix}}),
        };
        json!({"terraform": {"backend": backend}})
    }

    /// Returns the variables that send each backend to the server of this site.
    pub(crate) fn variables(&self) -> [(&str, &str); 3] {
        let endpoint = self.location.endpoint.as_deref().unwrap();
        let names = [
            "AZURE_STORAGE_SERVICE_ENDPOINT",
            "STORAGE_EMULATOR_HOST",
            "AWS_ENDPOINT_URL",
        ];
        names.map(|name| (name, endpoint))
    }

    /// Makes this site the place of the state of an estate.
    pub(crate) fn keep(&self, estate: &Estate) {
        set_state(estate, &self.state());
    }

    pub(crate) fn estate(&self, short: &str) -> Estate {
        let estate = fresh(short);
        self.keep(&estate);
        estate
    }
}

pub(crate) fn set_state(estate: &Estate, state: &Value) {
    let head = "package main\nimport \"pravo.dev/pravo\"";
    estate.world.write(
        "state.cue",
        format!("{head}\n$settings: pravo.#Settings & {{state: {state}}}\n"),
    );
}

/// Runs a command with the variables that send each backend to the server of a site.
#[track_caller]
pub(crate) fn run_at(site: &Site, estate: &Estate, code: i32, line: &str) -> String {
    let output = estate
        .command(&Vec::from_iter(line.split(' ')))
        .envs(site.variables())
        .judged(estate);

    let printed = text(&output.stdout) + &text(&output.stderr);
    assert_eq!(output.status.code(), Some(code), "{printed}");
    printed
}
