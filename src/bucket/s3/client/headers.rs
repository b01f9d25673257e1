//! Gives every object that is written its encryption, ACL and tags. Bucket policies often demand
//! them.

use aws_sdk_s3::config::interceptors::BeforeTransmitInterceptorContextMut;
use aws_sdk_s3::config::{ConfigBag, Intercept, RuntimeComponents};
use aws_sdk_s3::error::BoxError;
use pravo_model::BucketLocation;
use pravo_model::meta::Encryption;
use url::form_urlencoded::Serializer;

/// Adds the headers to each PUT, so that no kind of write can lack them.
#[derive(Debug)]
pub(super) struct WriteHeaders(Vec<(&'static str, String)>);

impl WriteHeaders {
    pub(super) fn of(location: &BucketLocation) -> Self {
        const METHOD: &str = "x-amz-server-side-encryption";

        let mut headers = match &location.encryption {
            None => Vec::new(),
            Some(Encryption::Managed) => vec![(METHOD, "AES256".to_owned())],
            Some(Encryption::Kms(key)) => vec![
                (METHOD, "aws:kms".to_owned()),
                ("x-amz-server-side-encryption-aws-kms-key-id", key.clone()),
            ],
        };

        // An object is private anyway, and asking for that needs a further right.
        let acl = location.settings.get("acl").filter(|it| *it != "private");
        headers.extend(acl.map(|it| ("x-amz-acl", it.to_owned())));

        let tags = location.settings.map("state_tags");
        if !tags.is_empty() {
            let text = Serializer::new(String::new()).extend_pairs(tags).finish();
            headers.push(("x-amz-tagging", text));
        }
        Self(headers)
    }
}

impl Intercept for WriteHeaders {
    fn name(&self) -> &'static str {
        "WriteHeaders"
    }

    fn modify_before_signing(
        &self,
        context: &mut BeforeTransmitInterceptorContextMut<'_>,
        _: &RuntimeComponents,
        _: &mut ConfigBag,
    ) -> Result<(), BoxError> {
        let request = context.request_mut();
        if request.method() != "PUT" {
            return Ok(());
        }
        for (name, value) in &self.0 {
            request.headers_mut().try_insert(*name, value.clone())?;
        }
        Ok(())
    }
}
