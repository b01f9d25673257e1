//! Asks the store to encrypt every object that is written. Bucket policies often demand that.

use aws_sdk_s3::config::interceptors::BeforeTransmitInterceptorContextMut;
use aws_sdk_s3::config::{ConfigBag, Intercept, RuntimeComponents};
use aws_sdk_s3::error::BoxError;
use pravo_state::meta::Encryption;

/// Adds the headers to each PUT, so that no kind of write can lack them.
#[derive(Debug)]
pub(super) struct EncryptionHeaders(pub(super) Encryption);

impl Intercept for EncryptionHeaders {
    fn name(&self) -> &'static str {
        "EncryptionHeaders"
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
        let headers = request.headers_mut();
        let method = match &self.0 {
            Encryption::Managed => "AES256",
            Encryption::Kms(key) => {
                headers.try_insert("x-amz-server-side-encryption-aws-kms-key-id", key.clone())?;
                "aws:kms"
            }
        };
        headers.try_insert("x-amz-server-side-encryption", method)?;
        Ok(())
    }
}
