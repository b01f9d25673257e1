//! Turns the errors of the S3 SDK into failures, and says what to do.

use super::client::{CHECK_TOKEN, NO_CREDENTIALS};
use crate::failure::{Answer, Api, Cause, Failure, Meaning, TRY_LATER, causes, describe};
use aws_sdk_s3::error::{ProvideErrorMetadata, SdkError};
use std::error::Error;

/// The advice after a denial, until [`needing`] names the right.
const DENIED: &str = "; check the policy";

impl Failure {
    /// Describes an answer: its code, the store's own message, and what to do.
    fn of_s3_answer(answer: Answer<'_>, region: Option<&str>) -> Self {
        let Answer {
            status,
            code,
            message,
            ..
        } = answer;
        let cause = answer.cause();
        let is_about_kms = code.starts_with("KMS.") || message.contains("kms:");

        let advice = match (cause, status, code) {
            (Cause::Temporary | Cause::Busy, ..) => TRY_LATER,
            (Cause::Full, ..) => "; make room in the store",
            (Cause::NoBucket, ..) => "; create the bucket, as pravo never does",
            (_, _, "RequestTimeTooSkewed") => "; set the clock of this machine",
            (Cause::Expired, ..) => "; the credentials have expired, so renew them",
            (_, _, "InvalidAccessKeyId" | "SignatureDoesNotMatch" | "InvalidToken") => {
                "; check the credentials"
            }
            (_, 301 | 307, _) | (_, _, "AuthorizationHeaderMalformed") => {
                let region = region.unwrap_or("another region");
                return Self::permanent(format!(
                    "the bucket is in {region}; set region in the settings of the state"
                ));
            }
            (_, 400..=499, _) if is_about_kms => {
                "; pravo needs kms:Decrypt and kms:GenerateDataKey on an enabled key"
            }
            (Cause::Denied, ..) => DENIED,
            (_, 501, _) if message.contains("KMS") || message.contains("encryption") => {
                "; the store can't encrypt, so set up its key service, or remove encrypt and \
                 kms_key_id from the settings of the state"
            }
            (_, 501, _) => "; pravo needs a store with If-None-Match and If-Match on PUT",
            _ => "; check endpoint and path_style",
        };
        Self {
            cause,
            text: describe("the store", status, code, message) + advice,
        }
    }
}

impl<E: ProvideErrorMetadata + Error + 'static> From<SdkError<E>> for Failure {
    fn from(error: SdkError<E>) -> Self {
        if let Some(answer) = answer_of(&error) {
            let headers = error.raw_response().map(|it| it.headers());
            let region = headers.and_then(|it| it.get("x-amz-bucket-region"));
            return Self::of_s3_answer(answer, region);
        }

        let mut texts = causes(&error).map(ToString::to_string);
        match texts.find(|text| text.starts_with(NO_CREDENTIALS)) {
            Some(text) if text.ends_with(TRY_LATER) || text.ends_with(CHECK_TOKEN) => Self {
                cause: Cause::LoginDown,
                text,
            },
            Some(text) => Self {
                cause: Cause::NoCredentials,
                text,
            },
            None => Self::unreachable(&error, "AWS_CA_BUNDLE"),
        }
    }
}

/// Returns the answer of the store. One that breaks off has lost its code, without which a 404 or a
/// 400 says nothing.
fn answer_of<E: ProvideErrorMetadata>(error: &SdkError<E>) -> Option<Answer<'_>> {
    let status = status(error).filter(|it| !(200..300).contains(it))?;
    matches!(error, SdkError::ServiceError(_)).then(|| Answer {
        api: Api::S3,
        status,
        code: error.code().unwrap_or_default(),
        message: error.message().unwrap_or_default(),
    })
}

/// Returns what the answer of the store means, if it has given one.
pub(super) fn meaning<E: ProvideErrorMetadata>(error: &SdkError<E>) -> Option<Meaning> {
    answer_of(error).map(Answer::meaning)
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
