//! Calls the services of AWS besides S3. pravo needs only a few calls of JSON, so they are signed
//! here and need no further SDK.

use super::connections::Connections;
use super::profiles::variable;
use super::{Setup, configured_endpoint};
use crate::failure::{Answer, Api, Cause, Failure, describe, in_time};
use aws_credential_types::provider::ProvideCredentials;
use aws_sdk_s3::primitives::{ByteStream, SdkBody};
use aws_sigv4::http_request::{SignableBody, SignableRequest, SigningSettings, sign};
use aws_sigv4::sign::v4::SigningParams;
use aws_smithy_runtime_api::client::http::HttpConnector;
use aws_smithy_runtime_api::client::orchestrator::HttpRequest;
use pravo_model::BucketLocation;
use serde_json::{Value, json};
use std::error::Error;
use std::time::SystemTime;

/// A service that speaks JSON.
struct Service {
    /// Its name in messages and in the configuration of endpoints.
    title: &'static str,
    /// Its name in hosts, signatures and permissions.
    name: &'static str,
    /// The start of the header that names an action.
    target: &'static str,
    content_type: &'static str,
}

const DYNAMODB: Service = Service {
    title: "DynamoDB",
    name: "dynamodb",
    target: "DynamoDB_20120810",
    content_type: "application/x-amz-json-1.0",
};

const KMS: Service = Service {
    title: "KMS",
    name: "kms",
    target: "TrentService",
    content_type: "application/x-amz-json-1.1",
};

/// A call of such a service.
#[derive(Clone)]
pub(crate) struct JsonCall {
    service: &'static Service,
    /// The name of the action, such as `GetItem`.
    action: &'static str,
    question: Value,
}

impl JsonCall {
    /// Reads an item from Terraform's table of locks.
    pub(crate) fn get_item(table: &str, id: &str) -> Self {
        let key = json!({"LockID": {"S": id}});
        Self {
            service: &DYNAMODB,
            action: "GetItem",
            question: json!({"TableName": table, "Key": key, "ConsistentRead": true}),
        }
    }

    /// Decrypts a data key, which is given in base64. The encryption context may be null.
    pub(crate) fn decrypt(key_id: &str, ciphertext: &str, context: Value) -> Self {
        let mut question = json!({"KeyId": key_id, "CiphertextBlob": ciphertext});
        if !context.is_null() {
            question["EncryptionContext"] = context;
        }
        Self {
            service: &KMS,
            action: "Decrypt",
            question,
        }
    }

    /// Writes an item with one attribute besides its key.
    pub(crate) fn put_item(table: &str, id: &str, attribute: &str, value: &str) -> Self {
        let item = json!({"LockID": {"S": id}, attribute: {"S": value}});
        Self {
            service: &DYNAMODB,
            action: "PutItem",
            question: json!({"TableName": table, "Item": item}),
        }
    }

    /// Lets such a write leave an existing item alone.
    pub(crate) fn if_absent(mut self) -> Self {
        self.question["ConditionExpression"] = "attribute_not_exists(LockID)".into();
        self
    }

    pub(crate) fn delete_item(table: &str, id: &str) -> Self {
        Self {
            service: &DYNAMODB,
            action: "DeleteItem",
            question: json!({"TableName": table, "Key": {"LockID": {"S": id}}}),
        }
    }
}

impl Setup {
    /// Makes a call, and returns its answer.
    pub(super) async fn call(
        &self,
        location: &BucketLocation,
        connections: &Connections,
        call: &JsonCall,
    ) -> Result<Value, Failure> {
        let request = self.signed(location, call).await;
        let unreachable =
            |error: &(dyn Error + 'static)| Failure::unreachable(error, "AWS_CA_BUNDLE");
        let request = request.map_err(|error| unreachable(&*error))?;

        let response = in_time(0, connections.connector(None).call(request)).await?;
        let response = response.map_err(|error| unreachable(&error))?;
        let status = response.status().as_u16();
        let body = in_time(0, ByteStream::new(response.into_body()).collect()).await?;
        let body = body.map_err(|error| unreachable(&error))?.to_vec();

        match serde_json::from_slice::<Value>(&body) {
            Ok(answer)
                if status == 200 || code_of(&answer) == "ConditionalCheckFailedException" =>
            {
                Ok(answer)
            }
            answer => Err(refusal(call, status, &answer.unwrap_or_default())),
        }
    }

    async fn signed(
        &self,
        location: &BucketLocation,
        call: &JsonCall,
    ) -> Result<HttpRequest, Box<dyn Error + Send + Sync>> {
        let body = call.question.to_string();
        let target = format!("{}.{}", call.service.target, call.action);
        let headers = [
            ("content-type", call.service.content_type),
            ("x-amz-target", &target),
        ];

        let region = self.shared.region().map_or("us-east-1", AsRef::as_ref);
        let url = self.endpoint(call.service, location, region);
        let identity = self.credentials.provide_credentials().await?.into();
        let clock = self.shared.time_source();
        let parameters = SigningParams::builder()
            .identity(&identity)
            .region(region)
            .name(call.service.name)
            .time(clock.map_or(SystemTime::UNIX_EPOCH, |it| it.now()))
            .settings(SigningSettings::default())
            .build()?;

        let bytes = SignableBody::Bytes(body.as_bytes());
        let signable = SignableRequest::new("POST", &url, headers.into_iter(), bytes)?;
        let (signature, _) = sign(signable, &parameters.into())?.into_parts();

        let mut request = http::Request::post(&url);
        for (name, value) in headers.into_iter().chain(signature.headers()) {
            request = request.header(name, value);
        }
        Ok(request.body(SdkBody::from(body))?.try_into()?)
    }

    fn endpoint(&self, service: &Service, location: &BucketLocation, region: &str) -> String {
        let name = service.name;
        let setting = |name: String| location.settings.get(&name).map(str::to_owned);
        let given = setting(format!("endpoints.{name}"))
            .or_else(|| setting(format!("{name}_endpoint")))
            .or_else(|| variable("AWS_DYNAMODB_ENDPOINT").filter(|_| name == DYNAMODB.name))
            .or_else(|| configured_endpoint(&self.shared, service.title));

        match given {
            Some(url) if url.contains("://") => url,
            Some(host) => format!("https://{host}"),
            None => {
                let fips = if self.shared.use_fips() == Some(true) {
                    "-fips"
                } else {
                    ""
                };
                let domain = match (region.starts_with("cn-"), self.shared.use_dual_stack()) {
                    (true, Some(true)) => "api.amazonwebservices.com.cn",
                    (true, _) => "amazonaws.com.cn",
                    (false, Some(true)) => "api.aws",
                    (false, _) => "amazonaws.com",
                };
                format!("https://{name}{fips}.{region}.{domain}")
            }
        }
    }
}

fn refusal(call: &JsonCall, status: u16, body: &Value) -> Failure {
    let message = body["message"].as_str().or(body["Message"].as_str());
    let answer = Answer {
        api: Api::AwsJson,
        status,
        code: code_of(body),
        message: message.unwrap_or_default(),
    };

    let failure = Failure {
        cause: answer.cause(),
        text: describe(call.service.title, status, answer.code, answer.message),
    };
    match failure.cause {
        Cause::Denied => failure.with_advice(&format!(
            "pravo needs {}:{}",
            call.service.name, call.action
        )),
        _ => failure,
    }
}

fn code_of(answer: &Value) -> &str {
    let code = answer["__type"].as_str().unwrap_or_default();
    code.rsplit('#').next().unwrap_or(code)
}
