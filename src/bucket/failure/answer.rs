//! Says what an answer that is no success means, for all stores and logins. The clients only add
//! their advice.

use super::Cause;

/// The codes with which a service limits its rate, whatever the status. Most are those that the SDK
/// of AWS knows.
const THROTTLING: [&str; 17] = [
    "BandwidthLimitExceeded",
    "EC2ThrottledException",
    "KMS.ThrottlingException",
    "LimitExceededException",
    "PriorRequestNotComplete",
    "ProvisionedThroughputExceededException",
    "RequestLimitExceeded",
    "RequestThrottled",
    "RequestThrottledException",
    "SlowDown",
    "ThrottledException",
    "Throttling",
    "ThrottlingException",
    "TooManyRequestsException",
    "TransactionInProgressException",
    "rateLimitExceeded",
    "userRateLimitExceeded",
];

/// Further codes of a failure that passes.
const PASSING: [&str; 4] = [
    "IDPCommunicationError",
    "InternalFailure",
    "RequestTimeout",
    "ServiceUnavailable",
];

const FULL: [&str; 3] = [
    "QuotaExceeded",
    "XMinioAdminBucketQuotaExceeded",
    "XMinioStorageFull",
];

/// The interface that has answered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Api {
    S3,
    Azure,
    Google,
    /// DynamoDB or KMS.
    AwsJson,
    /// A service that gives out credentials.
    Login,
}

/// An answer that is no success.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Answer<'a> {
    pub(crate) api: Api,
    pub(crate) status: u16,
    pub(crate) code: &'a str,
    pub(crate) message: &'a str,
}

/// An object counts as missing, and a race as lost, only if the store says just that.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Meaning {
    Missing,
    /// The condition does not hold.
    LostRace,
    Failed(Cause),
}

impl Answer<'_> {
    pub(crate) fn meaning(self) -> Meaning {
        use Api::{AwsJson, Azure, Google, Login, S3};

        let Self {
            api, status, code, ..
        } = self;
        Meaning::Failed(match (api, status, code) {
            _ if status == 507 || FULL.contains(&code) => Cause::Full,
            _ if status == 429 || THROTTLING.contains(&code) => Cause::Busy,
            _ if PASSING.contains(&code) => Cause::Temporary,
            (AwsJson, 501, _) => Cause::Denied,
            (_, 501, _) => Cause::Permanent,
            (_, 408 | 500.., _) => Cause::Temporary,
            (Login, ..) => Cause::Permanent,

            (S3, _, "NoSuchKey") | (Azure, 404, "BlobNotFound") => return Meaning::Missing,
            (Google, 404, _) if self.is_about_object() => return Meaning::Missing,
            (S3, 412, _) | (Azure, 409, "BlobAlreadyExists") | (Azure, 412, "ConditionNotMet") => {
                return Meaning::LostRace;
            }
            (Google, 412, _) if self.is_about_condition() => return Meaning::LostRace,

            // Another operation on the key is under way, which says nothing of the condition.
            (S3 | Google, 409, _) => Cause::Busy,
            (Google, 410, _) => Cause::Temporary,
            (S3, _, "NoSuchBucket") | (Azure, _, "ContainerNotFound") | (Google, 404, _) => {
                Cause::NoBucket
            }
            (S3, _, "ExpiredToken" | "TokenRefreshRequired" | "RequestTimeTooSkewed")
            | (AwsJson, _, "ExpiredTokenException")
            | (Azure, 403, "AuthenticationFailed")
            | (Azure | Google, 401, _) => Cause::Expired,
            (S3, _, "InvalidAccessKeyId" | "SignatureDoesNotMatch" | "InvalidToken") => {
                Cause::Permanent
            }

            // DynamoDB and KMS answer 400 if a right, a table or a key is missing.
            (_, 401 | 403, _) | (AwsJson, 400..=405, _) => Cause::Denied,
            (AwsJson, ..) => Cause::Temporary,
            _ => Cause::Permanent,
        })
    }

    /// Returns the cause for a request that names no object and has no condition.
    pub(crate) fn cause(self) -> Cause {
        match self.meaning() {
            Meaning::Failed(cause) => cause,
            Meaning::Missing if self.api == Api::Google => Cause::NoBucket,
            Meaning::Missing | Meaning::LostRace => Cause::Permanent,
        }
    }

    /// Google's error of a download is plain text without a code. Emulators say only "Not Found".
    fn is_about_object(self) -> bool {
        self.message.starts_with("No such object") || self.message == "Not Found"
    }

    /// A policy of the organisation refuses a write with the status and the code of a lost race.
    fn is_about_condition(self) -> bool {
        let names = |word| self.message.contains(word);
        (self.code == "conditionNotMet" || names("condition"))
            && !names("constraint")
            && !names("polic")
    }
}

#[cfg(test)]
mod tests {
    use super::Api::{AwsJson, Azure, Google, Login, S3};
    use super::Cause::{Busy, Denied, Expired, Full, NoBucket, Permanent, Temporary};
    use super::Meaning::{Failed, LostRace, Missing};
    use super::*;

    #[test]
    fn each_answer_has_one_meaning() {
        let rows = [
            (S3, 404, "NoSuchKey", "", Missing),
            (S3, 404, "", "a page of a proxy", Failed(Permanent)),
            (S3, 404, "NoSuchBucket", "", Failed(NoBucket)),
            (S3, 412, "PreconditionFailed", "", LostRace),
            (S3, 409, "ConditionalRequestConflict", "", Failed(Busy)),
            (S3, 409, "OperationAborted", "", Failed(Busy)),
            (S3, 400, "Throttling", "", Failed(Busy)),
            (S3, 403, "RequestThrottled", "", Failed(Busy)),
            (S3, 403, "AccessDenied", "explicit deny", Failed(Denied)),
            (S3, 403, "SignatureDoesNotMatch", "", Failed(Permanent)),
            (S3, 400, "ExpiredToken", "", Failed(Expired)),
            (S3, 403, "QuotaExceeded", "", Failed(Full)),
            (S3, 507, "", "", Failed(Full)),
            (S3, 501, "NotImplemented", "", Failed(Permanent)),
            (Azure, 409, "BlobAlreadyExists", "", LostRace),
            (
                Azure,
                409,
                "BlobImmutableDueToPolicy",
                "",
                Failed(Permanent),
            ),
            (Azure, 403, "AuthenticationFailed", "", Failed(Expired)),
            (Azure, 403, "AuthorizationFailure", "", Failed(Denied)),
            (Azure, 503, "ServerBusy", "", Failed(Temporary)),
            (Google, 404, "", "No such object: b/k", Missing),
            (Google, 404, "notFound", "no bucket", Failed(NoBucket)),
            (Google, 412, "conditionNotMet", "", LostRace),
            (
                Google,
                412,
                "conditionNotMet",
                "constraint",
                Failed(Permanent),
            ),
            (Google, 429, "", "", Failed(Busy)),
            (Google, 403, "rateLimitExceeded", "", Failed(Busy)),
            (
                AwsJson,
                400,
                "ResourceNotFoundException",
                "",
                Failed(Denied),
            ),
            (AwsJson, 400, "RequestLimitExceeded", "", Failed(Busy)),
            (AwsJson, 400, "ExpiredTokenException", "", Failed(Expired)),
            (Login, 403, "AccessDenied", "", Failed(Permanent)),
            (Login, 400, "IDPCommunicationError", "", Failed(Temporary)),
            (Login, 503, "", "", Failed(Temporary)),
        ];
        for (api, status, code, message, expected) in rows {
            let answer = Answer {
                api,
                status,
                code,
                message,
            };
            assert_eq!(answer.meaning(), expected, "{answer:?}");
        }
    }
}
