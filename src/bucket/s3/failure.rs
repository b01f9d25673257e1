//! Classifies the errors of the S3 SDK as temporary or permanent, and says what to do.

use super::client::NO_CREDENTIALS;
use crate::failure::{Cause, Failure, TRY_LATER, causes, describe};
use aws_sdk_s3::error::{ProvideErrorMetadata, SdkError};
use std::error::Error;

/// The advice after a denial, until [`needing`] names the right.
const DENIED: &str = "; check the policy";

impl Failure {
    /// Describes an answer: its code, the store's own message, and what to do.
    fn of_s3_answer(status: u16, code: &str, message: &str, region: Option<&str>) -> Self {
        let is_about_kms = code.starts_with("KMS.") || message.contains("kms:");
        let (cause, advice) = match (status, code) {
            (_, "ExpiredToken" | "TokenRefreshRequired") => (
                Cause::Expired,
                "; the credentials have expired, so renew them",
            ),
            (_, "RequestTimeTooSkewed") => (Cause::Expired, "; set the clock of this machine"),
            (_, "NoSuchBucket") => (Cause::NoBucket, "; create the bucket, as pravo never does"),
            (_, "InvalidAccessKeyId" | "SignatureDoesNotMatch" | "InvalidToken") => {
                (Cause::Permanent, "; check the credentials")
            }
            (301 | 307, _) | (_, "AuthorizationHeaderMalformed") => {
                let region = region.unwrap_or("another region");
                return Self::permanent(format!(
                    "the bucket is in {region}; set region in the settings of the state"
                ));
            }
            (_, "KMS.ThrottlingException") => (Cause::Temporary, TRY_LATER),
            (400..500, _) if is_about_kms => (
                Cause::of_refusal(status),
                "; pravo needs kms:Decrypt and kms:GenerateDataKey on an enabled key",
            ),
            (403, _) if message.contains("s3:PutObject") && message.contains("explicit deny") => (
                Cause::Permanent,
                "; if the bucket demands encryption, set encrypt or kms_key_id in the settings of \
                 the state",
            ),
            (401 | 403, _) => (Cause::Denied, DENIED),
            (501, _) if message.contains("KMS") || message.contains("encryption") => (
                Cause::Permanent,
                "; the store can't encrypt, so set up its key service, or remove encrypt and \
                 kms_key_id from the settings of the state",
            ),
            (501, _) => (
                Cause::Permanent,
                "; pravo needs a store with If-None-Match and If-Match on PUT",
            ),
            (408 | 429 | 500.., _) | (_, "RequestTimeout" | "SlowDown") => {
                (Cause::Temporary, TRY_LATER)
            }
            _ => (Cause::Permanent, "; check endpoint and path_style"),
        };
        Self {
            cause,
            text: describe("the store", status, code, message) + advice,
        }
    }
}

impl<E: ProvideErrorMetadata + Error + 'static> From<SdkError<E>> for Failure {
    fn from(error: SdkError<E>) -> Self {
        // An answer that breaks off has lost its code, without which a 404 or a 400 says nothing.
        let is_whole = matches!(error, SdkError::ServiceError(_));
        if let Some(answer) = error
            .raw_response()
            .filter(|answer| is_whole && !answer.status().is_success())
        {
            let region = answer.headers().get("x-amz-bucket-region");
            return Self::of_s3_answer(
                answer.status().as_u16(),
                error.code().unwrap_or_default(),
                error.message().unwrap_or_default(),
                region,
            );
        }
        match causes(&error).find(|cause| cause.starts_with(NO_CREDENTIALS)) {
            Some(text) => Self {
                cause: Cause::NoCredentials,
                text,
            },
            None => Self::unreachable(&error, "AWS_CA_BUNDLE"),
        }
    }
}

/// Returns a function that says which right a denied request needs.
pub(super) fn needing<E>(right: &str) -> impl Fn(SdkError<E>) -> Failure
where
    E: ProvideErrorMetadata + Error + 'static,
{
    move |error| {
        let mut failure = Failure::from(error);
        if let Some(answer) = failure.text.strip_suffix(DENIED) {
            failure.text = format!("{answer}; pravo needs {right}");
        }
        failure
    }
}

pub(super) fn status<E>(error: &SdkError<E>) -> Option<u16> {
    error.raw_response().map(|answer| answer.status().as_u16())
}
