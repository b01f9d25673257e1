//! The settings that teams write into a backend, the least rights on S3, and modules in buckets.

use crate::support::commands::APPLY;
use crate::support::estate::{Estate, Judged};
use crate::support::folder::folder;
use crate::support::site::{Site, run_at};
use crate::support::world::has;
use pravo_model::meta::Cloud;
use pravo_test_bucket::{BUCKET, Fault, Request};
use serde_json::{Value, json};
use std::sync::{Arc, Mutex};

const ROLE: &str = "arn:aws:iam::111122223333:role/deploy";

/// Returns a folder whose backend is `s3`, with these further settings and a token service.
fn on_s3(site: &Site, mut settings: Value) -> Estate {
    settings["bucket"] = json!(BUCKET);
    settings["key"] = json!("shop");
    settings["use_path_style"] = json!(true);
    settings["endpoints"] = json!({"sts": site.server().endpoint() + "/sts/"});

    let estate = folder();
    let backend = json!({"terraform": {"backend": {"s3": settings}}});
    estate.world.write("backend.tf.json", backend.to_string());
    run_at(site, &estate, 0, "init -reconfigure");
    estate
}

/// Has the token service answer every call as this action.
fn answer(site: &Site, action: &str, result: &str) {
    let body =
        format!("<{action}Response><{action}Result>{result}</{action}Result></{action}Response>");
    site.server().store().pages.insert("/sts/", (200, body));
}

/// Collects all requests from now on.
fn watch(site: &Site) -> Arc<Mutex<Vec<String>>> {
    let seen = Arc::<Mutex<Vec<String>>>::default();
    let log = Arc::clone(&seen);
    site.server().fail(move |request| {
        log.lock().unwrap().push(request.text());
        None
    });
    seen
}

#[test]
fn every_object_gets_the_acl_and_the_tags() {
    let site = Site::new(Cloud::Aws, &[]);
    let settings = json!({"acl": "bucket-owner-full-control", "state_tags": {"team": "a b"}});
    let estate = on_s3(&site, settings);
    let seen = watch(&site);
    run_at(&site, &estate, 0, APPLY);

    let seen = seen.lock().unwrap();
    let writes = Vec::from_iter(seen.iter().filter(|it| it.starts_with("PUT")));
    assert!(!writes.is_empty());
    for write in writes {
        has(write, r#""x-amz-acl": "bucket-owner-full-control""#);
        has(write, r#""x-amz-tagging": "team=a+b""#);
    }
}

#[test]
fn an_account_that_is_not_allowed_never_reaches_the_bucket() {
    let site = Site::new(Cloud::Aws, &[]);
    answer(&site, "GetCallerIdentity", "<Account>111</Account>");
    let estate = on_s3(&site, json!({"allowed_account_ids": ["111"]}));
    let seen = watch(&site);

    answer(&site, "GetCallerIdentity", "<Account>222</Account>");
    let printed = run_at(&site, &estate, 1, APPLY);
    has(&printed, "the account 222 is not in allowed_account_ids");
    assert!(
        seen.lock()
            .unwrap()
            .iter()
            .all(|it| it.starts_with("POST /sts/"))
    );

    answer(&site, "GetCallerIdentity", "<Account>111</Account>");
    run_at(&site, &estate, 0, APPLY);
}

#[test]
fn a_web_identity_assumes_its_role() {
    let site = Site::new(Cloud::Aws, &[]);
    let keys = "<Credentials><AccessKeyId>OFROLE</AccessKeyId><SecretAccessKey>s</SecretAccessKey>\
                <SessionToken>t</SessionToken><Expiration>2099-01-01T00:00:00Z</Expiration>\
                </Credentials>";
    answer(&site, "AssumeRoleWithWebIdentity", keys);
    let role = json!({"role_arn": ROLE, "web_identity_token_file": "token", "policy_arns": ["p"]});
    let estate = on_s3(&site, json!({"assume_role_with_web_identity": role}));

    estate.world.write("token", "hush-web\n");
    let seen = watch(&site);
    run_at(&site, &estate, 0, "plan");

    let first = &seen.lock().unwrap()[0];
    has(first, "WebIdentityToken=hush-web&");
    has(first, "PolicyArns.member.1.arn=p");
    assert_eq!(site.server().store().access_key, "OFROLE");
}

#[test]
fn after_a_refusal_only_a_listing_proves_that_an_object_is_absent() {
    let site = Site::new(Cloud::Aws, &[]);
    let estate = on_s3(&site, json!({}));
    let refuse = |methods: &'static [&str]| {
        site.server().fail(move |request: &Request| {
            let is_refused = methods.contains(&request.method.as_str());
            is_refused.then_some(Fault::Refuse(403, "AccessDenied"))
        });
    };

    refuse(&["GET"]);
    has(&run_at(&site, &estate, 0, "plan"), "to add");

    refuse(&["GET", "LIST"]);
    has(&run_at(&site, &estate, 1, "plan"), "AccessDenied");

    refuse(&["GET"]);
    site.server().store().plant("shop", b"{}".to_vec());
    has(&run_at(&site, &estate, 1, "plan"), "AccessDenied");
}

#[test]
fn a_module_is_installed_from_a_bucket() {
    for cloud in [Cloud::Aws, Cloud::Google] {
        let site = Site::new(cloud, &[]);
        for (key, text) in [
            (
                "net/main.tf",
                r#"output "word" { value = file("${path.module}/a/word") }"#,
            ),
            ("net/a/word", "from a bucket"),
        ] {
            site.server().store().plant(key, text.into());
        }

        let start = match cloud {
            Cloud::Aws => format!("s3::{}", site.server().endpoint()),
            _ => "gcs::https://www.googleapis.com/storage/v1".to_owned(),
        };
        let estate = folder();
        let blocks = json!({
            "module": {"net": {"source": format!("{start}/{BUCKET}/net")}},
            "output": {"word": {"value": "${module.net.word}"}},
        });
        estate.world.write("net.tf.json", blocks.to_string());

        let mut init = estate.command(&["init"]);
        init.env_remove("PRAVO_OFFLINE");
        init.env("STORAGE_EMULATOR_HOST", site.server().endpoint());
        let output = init.judged(&estate);
        assert!(output.status.success(), "{output:?}");
        has(&estate.ends(0, "plan"), "from a bucket");
    }
}
