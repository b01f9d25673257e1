//! KMS with one key, `alias/state` in `eu-west-1`. It checks each part of a request but the
//! signature.

use crate::http::{Request, Response};
use serde_json::{Value, json};

const DATA_KEY: &str = "aHVzaC1kYXRhLWtleS1vZi0zMi1ieXRlcy0wMTIzNDU=";
const WRAPPED_KEY: &str = "d3JhcHBlZA==";

/// Answers a request, if it is one for KMS.
pub(crate) fn answer(request: &Request) -> Option<Response> {
    let action = request
        .header("x-amz-target")?
        .strip_prefix("TrentService.")?;
    let question: Value = serde_json::from_slice(&request.body).unwrap_or_default();
    let scope = request.header("authorization").unwrap_or_default();

    let code = match action {
        _ if !scope.contains("/eu-west-1/kms/") => "InvalidSignatureException",
        _ if request.header("content-type") != Some("application/x-amz-json-1.1") => {
            "SerializationException"
        }
        _ if question["KeyId"] != "alias/state" => "NotFoundException",
        "Decrypt" if question["CiphertextBlob"] != WRAPPED_KEY => "InvalidCiphertextException",
        "Decrypt" if question["EncryptionContext"]["team"] == "another" => {
            "InvalidCiphertextException"
        }
        "Decrypt" | "GenerateDataKey" => {
            let keys = json!({"Plaintext": DATA_KEY, "CiphertextBlob": WRAPPED_KEY});
            return Some(Response::with_body(200, keys.to_string()));
        }
        _ => "UnknownOperationException",
    };
    Some(Response::with_body(
        400,
        json!({"__type": code}).to_string(),
    ))
}
