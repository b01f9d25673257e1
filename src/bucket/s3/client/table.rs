//! Reads Terraform's lock from a table of DynamoDB. That is one call, so it is signed here and
//! needs no further SDK.

use super::connections::Connections;
use super::profiles::variable;
use super::{Setup, configured_endpoint};
use crate::failure::{Cause, Failure, describe, in_time};
use aws_credential_types::provider::ProvideCredentials;
use aws_sdk_s3::primitives::{ByteStream, SdkBody};
use aws_sigv4::http_request::{SignableBody, SignableRequest, SigningSettings, sign};
use aws_sigv4::sign::v4::SigningParams;
use aws_smithy_runtime_api::client::http::HttpConnector;
use aws_smithy_runtime_api::client::orchestrator::HttpRequest;
use pravo_state::BucketLocation;
use serde_json::{Value, json};
use std::error::Error;
use std::time::SystemTime;

const HEADERS: [(&str, &str); 2] = [
    ("content-type", "application/x-amz-json-1.0"),
    ("x-amz-target", "DynamoDB_20120810.GetItem"),
];

impl Setup {
    /// Returns true if a table has the item with this `LockID`.
    pub(crate) async fn has_item(
        &self,
        location: &BucketLocation,
        connections: &Connections,
        table: &str,
        id: &str,
    ) -> Result<bool, Failure> {
        let question = json!({
            "TableName": table,
            "Key": {"LockID": {"S": id}},
            "ConsistentRead": true,
        });
        let request = self.signed(location, question.to_string()).await;
        let unreachable = |error: &dyn Error| Failure::unreachable(error, "AWS_CA_BUNDLE");
        let request = request.map_err(|error| unreachable(&*error))?;

        let response = in_time(0, connections.connector(None).call(request)).await?;
        let response = response.map_err(|error| unreachable(&error))?;
        let status = response.status().as_u16();
        let body = in_time(0, ByteStream::new(response.into_body()).collect()).await?;
        let body = body.map_err(|error| unreachable(&error))?.to_vec();

        match serde_json::from_slice::<Value>(&body) {
            Ok(answer) if status == 200 => Ok(answer.get("Item").is_some()),
            answer => Err(refusal(status, &answer.unwrap_or_default())),
        }
    }

    async fn signed(
        &self,
        location: &BucketLocation,
        body: String,
    ) -> Result<HttpRequest, Box<dyn Error + Send + Sync>> {
        let region = self.shared.region().map_or("us-east-1", AsRef::as_ref);
        let url = self.endpoint(location, region);
        let identity = self.credentials.provide_credentials().await?.into();
        let clock = self.shared.time_source();
        let parameters = SigningParams::builder()
            .identity(&identity)
            .region(region)
            .name("dynamodb")
            .time(clock.map_or(SystemTime::UNIX_EPOCH, |it| it.now()))
            .settings(SigningSettings::default())
            .build()?;

        let bytes = SignableBody::Bytes(body.as_bytes());
        let signable = SignableRequest::new("POST", &url, HEADERS.into_iter(), bytes)?;
        let (signature, _) = sign(signable, &parameters.into())?.into_parts();

        let mut request = http::Request::post(&url);
        for (name, value) in HEADERS.into_iter().chain(signature.headers()) {
            request = request.header(name, value);
        }
        Ok(request.body(SdkBody::from(body))?.try_into()?)
    }

    fn endpoint(&self, location: &BucketLocation, region: &str) -> String {
        let setting = |name| location.settings.get(name).map(str::to_owned);
        let given = setting("endpoints.dynamodb")
            .or_else(|| setting("dynamodb_endpoint"))
            .or_else(|| variable("AWS_DYNAMODB_ENDPOINT"))
            .or_else(|| configured_endpoint(&self.shared, "DynamoDB"));

        match given {
            Some(url) if url.contains("://") => url,
            Some(host) => format!("https://{host}"),
            None if region.starts_with("cn-") => {
                format!("https://dynamodb.{region}.amazonaws.com.cn")
            }
            None => format!("https://dynamodb.{region}.amazonaws.com"),
        }
    }
}

/// DynamoDB answers 400 if a right or the table is missing, and also if it limits the rate.
fn refusal(status: u16, answer: &Value) -> Failure {
    let code = answer["__type"].as_str().unwrap_or_default();
    let code = code.rsplit('#').next().unwrap_or(code);
    let message = answer["message"].as_str().or(answer["Message"].as_str());
    let text = describe("DynamoDB", status, code, message.unwrap_or_default());

    let is_throttled = code.contains("Throttling") || code.contains("Exceeded");
    match status {
        400..=405 | 501 if !is_throttled => Failure {
            cause: Cause::Denied,
            text: text + "; pravo needs dynamodb:GetItem on the table",
        },
        _ => Failure {
            cause: Cause::Temporary,
            text,
        },
    }
}
