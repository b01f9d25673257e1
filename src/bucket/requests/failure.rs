//! Sorts the failures of requests into those worth a repeat and others, and words them.

use aws_sdk_s3::error::{ProvideErrorMetadata, SdkError};
use std::error::Error;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Cause {
    /// The network or the store has trouble.
    Passing,
    /// The credentials have to be read again.
    Expired,
    /// A repeat would fail in the same way.
    Lasting,
}

pub(super) struct Failure {
    pub(super) cause: Cause,
    pub(super) text: String,
}

impl Failure {
    pub(super) fn lasting(text: impl Into<String>) -> Self {
        Self {
            cause: Cause::Lasting,
            text: text.into(),
        }
    }

    pub(super) fn unreachable(error: &dyn Error) -> Self {
        Self {
            cause: Cause::Passing,
            text: causes(error).last().unwrap_or_default(),
        }
    }

    /// Words an answer by its code. The store's own message is left out, as it may quote a token.
    fn answered(status: u16, code: &str, region: Option<&str>) -> Self {
        let (cause, advice) = match (status, code) {
            (_, "ExpiredToken" | "TokenRefreshRequired") => (
                Cause::Expired,
                "; the credentials have expired, so renew them",
            ),
            (_, "RequestTimeTooSkewed") => (Cause::Expired, "; set the clock of this machine"),
            (_, "NoSuchBucket") => (Cause::Lasting, "; create the bucket, as pravo never does"),
            (_, "InvalidAccessKeyId" | "SignatureDoesNotMatch" | "InvalidToken") => {
                (Cause::Lasting, "; check the credentials")
            }
            (301 | 307, _) | (_, "AuthorizationHeaderMalformed") => {
                let region = region.unwrap_or("another region");
                return Self::lasting(format!(
                    "the bucket is in {region}; set region in the settings of the state"
                ));
            }
            (401 | 403, _) => (
                Cause::Lasting,
                "; pravo needs s3:ListBucket, s3:GetObject, s3:PutObject and s3:DeleteObject",
            ),
            (501, _) => (
                Cause::Lasting,
                "; pravo needs a store with If-None-Match and If-Match on PUT",
            ),
            (408 | 429 | 500.., _) | (_, "RequestTimeout" | "SlowDown") => {
                (Cause::Passing, "; try again later")
            }
            _ => (Cause::Lasting, "; check endpoint and path_style"),
        };
        let answer = format!("{status} {code}");
        Self {
            cause,
            text: format!("the store answered {}{advice}", answer.trim_end()),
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
                region,
            );
        }
        let mut failure = Self::unreachable(&error);
        if causes(&error).any(|cause| cause.contains("credential")) {
            let why = failure.text.lines().next().unwrap_or_default();
            let why = why.split_once(". ").map_or(why, |(sentence, _)| sentence);
            failure.text = format!(
                "no credentials ({why}); set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or \
                 a profile"
            );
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
