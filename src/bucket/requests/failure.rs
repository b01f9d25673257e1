//! Classifies failed requests as temporary or permanent, and describes them.

use crate::client::NO_CREDENTIALS;
use aws_sdk_s3::error::{ProvideErrorMetadata, SdkError};
use std::error::Error;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Cause {
    /// The network or the store has trouble.
    Passing,
    /// The credentials have to be read again.
    Expired,
    /// A retry would fail in the same way.
    Durability,
}

pub(super) struct Failure {
    pub(super) cause: Cause,
    pub(super) text: String,
}

impl Failure {
    pub(super) fn durability(text: impl Into<String>) -> Self {
        Self {
            cause: Cause::Durability,
            text: text.into(),
        }
    }

    pub(super) fn unreachable(error: &dyn Error) -> Self {
        let mut text = causes(error).last().unwrap_or_default();
        if text.contains("UnknownIssuer") {
            text.push_str("; if a private CA signed it, name its certificate in AWS_CA_BUNDLE");
        }
        if text.contains("CaUsedAsEndEntity") {
            text.push_str(
                "; the store's certificate is marked as a CA, so give the store one with \
                 basicConstraints=CA:FALSE",
            );
        }
        Self {
            cause: Cause::Passing,
            text,
        }
    }

    /// Describes an answer: its code, the store's own message, and what to do.
    fn answered(status: u16, code: &str, message: &str, region: Option<&str>) -> Self {
        let is_about_kms = code.starts_with("KMS.") || message.contains("kms:");
        let (cause, advice) = match (status, code) {
            (_, "ExpiredToken" | "TokenRefreshRequired") => (
                Cause::Expired,
                "; the credentials have expired, so renew them",
            ),
            (_, "RequestTimeTooSkewed") => (Cause::Expired, "; set the clock of this machine"),
            (_, "NoSuchBucket") => (
                Cause::Durability,
                "; create the bucket, as pravo never does",
            ),
            (_, "InvalidAccessKeyId" | "SignatureDoesNotMatch" | "InvalidToken") => {
                (Cause::Durability, "; check the credentials")
            }
            (301 | 307, _) | (_, "AuthorizationHeaderMalformed") => {
                let region = region.unwrap_or("another region");
                return Self::durability(format!(
                    "the bucket is in {region}; set region in the settings of the state"
                ));
            }
            (_, "KMS.ThrottlingException") => (Cause::Passing, "; try again later"),
            (400..500, _) if is_about_kms => (
                Cause::Durability,
                "; pravo needs kms:Decrypt and kms:GenerateDataKey on an enabled key",
            ),
            (403, _) if message.contains("s3:PutObject") && message.contains("explicit deny") => (
                Cause::Durability,
                "; if the bucket demands encryption, set encrypt or kms_key_id in the settings of \
                 the state",
            ),
            (401 | 403, _) => (
                Cause::Durability,
                "; pravo needs s3:ListBucket, s3:GetObject, s3:PutObject and s3:DeleteObject, and \
                 encrypt or kms_key_id in its settings if the bucket demands encryption",
            ),
            (501, _) if message.contains("KMS") || message.contains("encryption") => (
                Cause::Durability,
                "; the store can't encrypt, so set up its key service, or remove encrypt and \
                 kms_key_id from the settings of the state",
            ),
            (501, _) => (
                Cause::Durability,
                "; pravo needs a store with If-None-Match and If-Match on PUT",
            ),
            (408 | 429 | 500.., _) | (_, "RequestTimeout" | "SlowDown") => {
                (Cause::Passing, "; try again later")
            }
            _ => (Cause::Durability, "; check endpoint and path_style"),
        };
        let answer = format!("{status} {code}");
        let said = match message.trim() {
            "" => String::new(),
            message => format!(" ({})", message.replace(char::is_control, " ")),
        };
        Self {
            cause,
            text: format!("the store returned {}{said}{advice}", answer.trim_end()),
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
            return Self::answered(
                answer.status().as_u16(),
                error.code().unwrap_or_default(),
                error.message().unwrap_or_default(),
                region,
            );
        }
        let mut failure = Self::unreachable(&error);
        if let Some(text) = causes(&error).find(|cause| cause.starts_with(NO_CREDENTIALS)) {
            failure.text = text;
        }
        failure
    }
}

pub(super) fn status<E>(error: &SdkError<E>) -> Option<u16> {
    error.raw_response().map(|answer| answer.status().as_u16())
}

fn causes(error: &dyn Error) -> impl Iterator<Item = String> {
    std::iter::successors(Some(error), |&error| error.source()).map(ToString::to_string)
}
